/** Tests that the etcd model accepts the responses of the naive reference state machine. */
import { op, type Operation, type TxnOperation } from '../../src/history';
import { checkLinearizable } from '../checker/linearizability';
import { etcd } from './etcd';
import { NaiveModel } from '../oracle/naiveModel';

/** Checks the requests as a single client's history; `last` replaces the last response. */
function verdict(requests: readonly TxnOperation[], last?: object): string {
  const oracle = new NaiveModel();
  const operations = requests.map((request, id): Operation => {
    const response = oracle.apply(request);
    const output = request === requests.at(-1) ? (last ?? response) : response;
    const { f, key, value: input } = request;
    const timing = { call: 2 * id, return: 2 * id + 1, rev: oracle.revision };
    return { id, process: 0, f, key, input, output, outcome: 'ok', ...timing };
  });
  return checkLinearizable({ meta: {}, operations, faults: [] }, etcd()).verdict;
}

it('the etcd model evaluates nested compares against the state before the outer txn', () => {
  const inner = op.txn({ compare: [op.compare('a', 'value', '1')] });
  const requests = [op.put('a', '1'), op.txn({ success: [op.put('a', '2'), inner] })];
  expect(verdict(requests)).toBe('ok');
  const wrongResponse = { succeeded: true, results: [{}, { succeeded: false, results: [] }] };
  expect(verdict(requests, wrongResponse)).toBe('fail');
});

it('the etcd model throws on unsupported request options unless they have default values', () => {
  const puts = [op.put('a', '1'), op.put('b', '2')];
  const sortedRange = op.range('a', { end: 'c', sortOrder: 'descend' });
  expect(() => verdict([...puts, sortedRange])).toThrow('cannot check a range with sortOrder');
  const ignoreValueTxn = op.txn({ success: [op.put('a', '', { ignoreValue: true })] });
  expect(() => verdict([...puts, ignoreValueTxn])).toThrow('cannot check a put with ignoreValue');
  const defaultsRange = op.range('a', { end: 'c', sortOrder: 'ascend', minModRevision: 0 });
  expect(verdict([...puts, defaultsRange])).toBe('ok');
});

it.each([op.delete('a'), op.txn({})])('a rejected $f is a no-op in the model', (request) => {
  const { f, key, value: input } = request;
  const operation = { id: 0, process: 0, f, key, input, output: null, call: 0, return: 1 };
  expect(etcd().effect!({ ...operation, outcome: 'fail' })).toBe('observe');
});

describe('the etcd model, given unusual or malformed responses,', () => {
  const exchange = (id: number, fields: Partial<Operation>): Operation => ({
    id,
    process: 0,
    f: 'txn',
    key: undefined,
    input: undefined,
    output: undefined,
    call: 2 * id,
    return: 2 * id + 1,
    outcome: 'ok',
    ...fields,
  });
  const putAt = (rev: number) =>
    exchange(0, { f: 'put', key: 'a', input: { value: '1' }, output: {}, rev });
  const verdictOf = (...operations: Operation[]) =>
    checkLinearizable({ meta: {}, faults: [], operations }, etcd()).verdict;
  const reads = { compare: [], success: [{ f: 'range', key: 'b', value: {} }], failure: [] };
  const nested = { ...reads, success: [{ f: 'txn', value: reads }] };

  it.each([
    [reads, { succeeded: true, results: [{ deleted: 0 }] }],
    [nested, { succeeded: true, results: [{ succeeded: true }] }],
    [nested, { succeeded: true, results: [{}] }],
    [reads, null],
  ])('fails a transaction whose results do not match its operation types (%#)', (input, output) => {
    expect(verdictOf(putAt(2), exchange(1, { input, output, rev: 2 }))).toBe('fail');
    expect(verdictOf(putAt(9), exchange(1, { input, output, rev: 9 }))).not.toBe('ok');
  });

  it('fails a negative revision that does not fit in 32 bits', () => {
    expect(verdictOf(putAt(-1e12))).toBe('fail');
  });

  it('accepts a history that starts at a very large revision', () => {
    expect(verdictOf(putAt(2 ** 40))).toBe('ok');
  });
});

describe('two indeterminate writes that fit one watched revision', () => {
  const guarded = (key: string) =>
    op.txn({ compare: [op.compare(key, 'version', 0)], success: [op.put('b', '1')] });
  const [putA, putB] = [op.put('a', '0'), op.put('b', '0')];

  /** The lost writes are called first, and leave `value` in the key b at revisions 3 and 6. */
  function verdictWith(lost: readonly TxnOperation[], value: string | undefined): string {
    const known = [putB, putA, putB, putA];
    const revisions = [2, 4, 5, 7];
    const operations = [...lost, ...known].map(({ f, key, value: input }, id): Operation => {
      const request = { id, process: id, f, key, input, call: 2 * id };
      const rev = revisions[id - lost.length];
      return rev === undefined
        ? { ...request, output: undefined, outcome: 'info', return: Infinity }
        : { ...request, output: {}, outcome: 'ok', return: 2 * id + 1, rev };
    });
    const watch = [
      ...known.map(({ key }, i) => ({ rev: revisions[i]!, key, value: '0' })),
      ...[3, 6].map((rev) => ({ rev, key: 'b', value })),
    ].sort((a, b) => a.rev - b.rev);
    return checkLinearizable({ meta: {}, operations, faults: [] }, etcd({ watch })).verdict;
  }

  it.each([
    ['deletes', op.delete('b'), op.delete('a', { end: 'c' }), undefined],
    ['transactions', guarded('z'), guarded('a'), '1'],
  ])('are tried in both orders if they are different %s', (_, anyTime, onlyFirst, value) => {
    expect(verdictWith([anyTime, onlyFirst], value)).toBe('ok');
    expect(verdictWith([onlyFirst, anyTime], value)).toBe('ok');
    expect(verdictWith([onlyFirst, onlyFirst], value)).toBe('fail');
  });
});

it('a transaction reads the keys that existed at a past revision, not the present ones', () => {
  const pastRange = op.txn({ success: [op.range('a', { end: 'z', revision: 2 })] });
  const requests = [op.put('a', '1'), op.delete('a'), op.put('b', '2'), pastRange];
  expect(verdict(requests)).toBe('ok');
  const noKeys = { succeeded: true, results: [{ kvs: [], count: 0, more: false }] };
  expect(verdict(requests, noKeys)).toBe('fail');
});

it.each([
  [true, 'ok'],
  [false, 'fail'],
])(
  'a read of a compacted revision with serializable: %s is judged %s',
  (serializable, expected) => {
    const kvs = [{ key: 'a', value: '1', mod: 2, create: 2, version: 1 }];
    const steps = [
      { f: 'put', key: 'a', input: { value: '1' }, output: {}, rev: 2 },
      { f: 'put', key: 'a', input: { value: '2' }, output: {}, rev: 3 },
      { f: 'compact', key: undefined, input: { revision: 3 }, output: {}, rev: 3 },
      { f: 'range', key: 'a', input: { revision: 2, serializable }, output: { kvs }, rev: 3 },
    ];
    const operations = steps.map((step, id): Operation => {
      return { ...step, id, process: 0, call: 2 * id, return: 2 * id + 1, outcome: 'ok' };
    });
    expect(checkLinearizable({ meta: {}, operations, faults: [] }, etcd()).verdict).toBe(expected);
  },
);
