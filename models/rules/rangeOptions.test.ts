import fc from 'fast-check';
import {
  op,
  type Operation,
  type RangeInput,
  type RangeOutput,
  type TxnOperation,
} from '../../src/history';
import { NaiveModel } from '../oracle/naiveModel';
import { rangeRequests } from '../oracle/requests';
import { findDivergence } from './causes/finalReads';
import { COMPACTION_KEY } from './kubernetes/requests';
import { checkEtcdRules, runRules } from './rules';
import { ruleInputOf } from './subject';
import { operation, put, response, violationMessages, watch } from './testing';

/** Runs requests on the oracle after five puts, of which the last has revision 6. */
function historyOf(...requests: readonly TxnOperation[]) {
  const model = new NaiveModel();
  const puts = ['b2', 'c1', 'a3', 'd0', 'b4'].map(([key, value]) => op.put(key!, value!));
  const operations = [...puts, ...requests].map((request, i) => {
    const [{ f, key, value: input }, output] = [request, model.apply(request)];
    const fields = { key, input, output, rev: model.revision, process: Number(i >= puts.length) };
    return operation(
      f,
      [2 * i, 2 * i + 1],
      output instanceof Error ? { outcome: 'fail', key, input } : fields,
    );
  });
  const events = model.states.flatMap((state, rev) =>
    state.filter(({ mod }) => mod === rev).map(({ key, value }) => put(rev, key, value)),
  );
  const watches = [watch({ key: '\0', end: '\0', revision: 1 }, response(...events))];
  return { operations, watches, faults: [], meta: {} };
}

const facts = { keys: ['a', 'b', 'c', 'd'], firstFinalProcess: 1 };
const all = (input: RangeInput) => op.range('a', { end: 'z', ...input });

function failuresOf(history: ReturnType<typeof historyOf>) {
  const { rules } = runRules(ruleInputOf(history, facts), ['durable', 'kubernetes'], []);
  return violationMessages([...checkEtcdRules(history), ...rules]);
}

/** Makes the range of the last request return these keys, as they were at revision 6. */
function returning(request: TxnOperation, keys: string, fields: Partial<RangeOutput> = {}) {
  const history = historyOf(all({}), request);
  const [plain, read] = history.operations.splice(-2) as [Operation, Operation];
  const stored = (plain.output as RangeOutput).kvs;
  const kvs = keys.split('').map((key) => stored.find((kv) => kv.key === key));
  const change = (output: object): object =>
    'results' in output
      ? { ...output, results: (output.results as object[]).map(change) }
      : { ...output, ...('kvs' in output && { kvs, ...fields }) };
  history.operations.push({ ...read, output: change(read.output as object) });
  return history;
}

it('no rule fails a correct range, whatever its options and its place in a transaction', () => {
  const [guard] = op.txn({ compare: [{ key: 'a', target: 'mod', result: 'equal', value: 0 }] })
    .value.compare;
  const property = fc.property(rangeRequests, (read) => {
    const history = historyOf(
      read,
      op.txn({ compare: [guard!], success: [op.put('a', '5')], failure: [read] }),
      op.txn({
        success: [read, op.put('a', '6'), read, op.put('c', '6'), op.txn({ success: [read] })],
      }),
    );
    expect(violationMessages(checkEtcdRules(history))).toEqual({});
    expect(failuresOf({ ...history, operations: history.operations.slice(0, -1) })).toEqual({});
  });
  fc.assert(property, { numRuns: 60, seed: 1 });
});

describe.each<[RangeInput, string, string]>([
  [{ sortOrder: 'descend' }, 'dcba', 'abcd'],
  [{ sortOrder: 'descend', limit: 2 }, 'dc', 'ba'],
  [{ sortOrder: 'descend', keysOnly: true }, 'dcba', 'dca'],
  [{ sortOrder: 'ascend', sortTarget: 'value' }, 'dcab', 'abcd'],
  [{ sortOrder: 'ascend', sortTarget: 'create' }, 'bcad', 'cadb'],
  [{ sortOrder: 'descend', sortTarget: 'mod', limit: 1 }, 'b', 'd'],
  [{ sortOrder: 'ascend', sortTarget: 'version', limit: 2 }, 'da', 'dd'],
  [{ sortTarget: 'value' }, 'dcab', 'bacd'],
  [{ sortTarget: 'value' }, 'abcd', 'abc'],
  [{ sortTarget: 'value', limit: 2 }, 'ca', 'cb'],
  [{ minModRevision: 5 }, 'bd', 'abd'],
  [{ maxModRevision: 4 }, 'ac', 'a'],
  [{ minCreateRevision: 4, limit: 1 }, 'a', 'd'],
  [{ maxCreateRevision: 3 }, 'bc', 'c'],
  [{ revision: 4, minCreateRevision: 3, sortOrder: 'descend' }, 'ca', 'dca'],
])('a range with %j may return %s, but not %s', (input, good, bad) => {
  const read = all(input);
  it.each([
    ['alone', read],
    ['in a transaction', op.txn({ success: [read] })],
    ['before a write', op.txn({ success: [read, op.put('a', '5')] })],
    ['after a write', op.txn({ success: [op.put('z', '5'), op.txn({ success: [read] })] })],
  ])('%s', (_, request) => {
    const failed = (keys: string) => violationMessages(checkEtcdRules(returning(request, keys)));
    expect(failed(good)).toEqual({});
    expect(failed(bad)).toHaveProperty('serializable');
  });
});

it.each<[RangeInput, string, Partial<RangeOutput>, string]>([
  [{ countOnly: true, minModRevision: 5 }, '', { count: 2 }, 'serializable'],
  [{ minModRevision: 5, limit: 2 }, 'bd', { more: true }, 'serializable'],
  [{ sortOrder: 'descend' }, 'dca', {}, 'durable'],
  [{ keysOnly: true }, 'acd', {}, 'durable'],
  [{ limit: 2 }, 'ac', {}, 'durable'],
])('a range with %j that returns "%s" and %j fails the rule %s', (input, keys, fields, rule) => {
  expect(failuresOf(returning(all(input), keys, fields))).toHaveProperty(rule);
});

it.each<RangeInput>([{ sortOrder: 'descend' }, { maxCreateRevision: 2 }])(
  "Kubernetes' rules find an outdated object in a range with %j",
  (input) => {
    const history = returning(all(input), '', {
      kvs: [{ key: 'b', value: '2', mod: 2 }],
      count: 1,
    });
    const { rules } = runRules(ruleInputOf(history), ['kubernetes'], undefined);
    expect(Object.keys(violationMessages(rules))).not.toEqual([]);
  },
);

it.each<RangeInput>([{ countOnly: true }, { minModRevision: 99 }, { revision: 2 }])(
  'a read with %j says nothing about a guard or the compaction key',
  (input) => {
    const write = (key: string, target: 'mod' | 'version') =>
      op.txn({
        compare: [{ key, target, result: 'equal', value: 0 }],
        success: [op.put(key, '7')],
        failure: [op.range(key, input)],
      });
    const round = write(COMPACTION_KEY, 'version');
    const history = historyOf(write('a', 'mod'), round, round, op.range(COMPACTION_KEY, input));
    const { rules } = runRules(ruleInputOf(history), ['kubernetes'], undefined);
    expect(violationMessages(rules)).toEqual({});
  },
);

it('members do not diverge because one final read has only keys', () => {
  const history = historyOf(all({}), all({ keysOnly: true }));
  const operations = history.operations.map((one, i) => ({ ...one, member: `m${i % 2}` }));
  expect(findDivergence(ruleInputOf({ ...history, operations }, facts))).toBeUndefined();
});
