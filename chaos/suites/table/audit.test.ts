/** Tests the comparison of a row with the model, and which row a mismatch fails. */
import { op, type EtcdKeyValue, type EtcdRequest } from '../../../src/history';
import { create } from '../../../src/etcd/kubernetes/requests';
import { Audit } from './audit';
import { unexplainedSetUp, withBlame } from './blame';
import { mismatchOf, type SeenWatch } from './mismatches';
import type { Row } from './profiles';
import type { Outcome } from './validation';

const a = { key: 'r/a', value: '1', mod: 70, create: 70, version: 1 };
const b = { key: 'r/b', value: '2', mod: 90, create: 90, version: 1 };
const list = (options?: object) => op.range('r/', { end: 'r/z', ...options });
const found = (...kvs: EtcdKeyValue[]) => ({ kvs, count: kvs.length, more: false });
const fieldsOf = ({ mismatches }: Audit) => mismatches.map(({ topic }) => topic[0]);

/** Returns the function that completes the request. */
function send(audit: Audit, request: EtcdRequest): (value: object, revision: number) => void {
  const complete = audit.observer(request, 0);
  return (value, revision) => complete({ type: 'ok' }, { type: 'ok', value, revision } as never);
}

function afterWrites(isKubernetes = false): Audit {
  const audit = new Audit('r/', isKubernetes);
  for (const { key, value, mod } of [a, b]) send(audit, op.put(key, value))({}, mod);
  return audit;
}

describe('the audit', () => {
  it.each([
    ['a right list', list(), found(a, b), 95, []],
    ['a list between two writes', list({ revision: 80 }), found(a), 95, []],
    ['a bound between two writes', list({ minModRevision: 71 }), { ...found(b), count: 2 }, 95, []],
    ['a read of the keys of another row', op.range('s/a'), found(a), 95, []],
    ['a get that returns another key', op.range('r/'), found(a), 95, ['wrong kvs']],
    ['a count of today', list({ revision: 80 }), { ...found(a), count: 2 }, 95, ['wrong count']],
    ['an old header', list(), found(a, b), 80, ['wrong revision']],
  ])('decides %s', (_, request, response, revision, fields) => {
    const audit = afterWrites();
    send(audit, request)(response, revision);
    expect(fieldsOf(audit)).toEqual(fields);
  });

  it.each([
    [true, []],
    [false, ['wrong version']],
  ])('ignores a version only for Kubernetes (%s)', (isKubernetes, fields) => {
    const audit = afterWrites(isKubernetes);
    send(audit, op.range(a.key))(found({ ...a, version: 0 }), 90);
    expect(fieldsOf(audit)).toEqual(fields);
  });

  it.each([
    [90, []],
    [91, ['wrong kvs']],
  ])('orders overlapping requests by their revisions (a list at %d)', (revision, fields) => {
    const audit = afterWrites();
    const [write, read] = [create('r/c', '3'), list()].map((request) => send(audit, request));
    write!({ succeeded: true, results: [{}] }, 91);
    read!(found(a, b), revision);
    expect(fieldsOf(audit)).toEqual(fields);
  });

  it.each([
    [2, []],
    [300, ['wrong kvs']],
  ])('lets only the key of a short lease disappear (%d s)', (ttlSeconds, fields) => {
    const audit = afterWrites();
    send(audit, { f: 'leaseGrant', value: { ttlSeconds } })({ lease: '7', ttlSeconds }, 90);
    send(audit, op.put('r/c', '3', { lease: '7' }))({}, 91);
    send(audit, op.range('r/c'))(found(), 92);
    expect(fieldsOf(audit)).toEqual(fields);
  });

  it.each<[string, EtcdKeyValue[], SeenWatch['progress'], string[]]>([
    ['all events', [a, b], [{ revision: 89, count: 1 }], []],
    ['an event still to come', [a], [], []],
    ['a gap', [b], [], ['wrong events']],
    ['a duplicate', [a, b, b], [], ['wrong events']],
    ['another value', [{ ...a, value: '' }], [], ['wrong value']],
    ['early progress', [a, b], [{ revision: 90, count: 1 }], ['wrong progress']],
  ])('decides a watch with %s', (_, kvs, progress, fields) => {
    const audit = afterWrites();
    const events = kvs.map((kv) => ({ type: 'put', kv }) as const);
    audit.watches.push({ request: { key: 'r/', end: 'r/z', revision: 70 }, events, progress });
    expect(fieldsOf(audit)).toEqual(fields);
  });
});

describe('the blame', () => {
  const ofPast = mismatchOf(list({ revision: 1 }), 'kvs');
  const ofPastPage = mismatchOf(list({ revision: 1, limit: 1 }), 'count');
  const ofGet = mismatchOf(op.range('a'), 'kvs');
  const entry = (title: string, outcome: Partial<Outcome>, row?: Partial<Row>) =>
    [{ title, ...row } as Row, { result: 'works', ...outcome }] as const;
  const wrongOf = (...all: readonly (readonly [Row, Outcome])[]) =>
    withBlame(all).flatMap(([{ title }, { result }]) => (result === 'wrong' ? title : []));
  const page = entry('page', { mismatches: [ofPastPage] });
  const get = entry('get', { mismatches: [ofGet] });

  it('goes to the row whose own assertion fails, but not for another defect', () => {
    const past = entry('past', { result: 'wrong', mismatches: [ofPast] });
    expect(wrongOf(page, get, past)).toEqual(['get', 'past']);
  });

  it('goes to the first row if no assertion fails', () => {
    expect(wrongOf(page, entry('later', page[1]))).toEqual(['page']);
  });

  it('goes to a row about keys only if ordinary keys work', () => {
    const keys = entry('keys', get[1], { control: 'ordinary' });
    expect(wrongOf(get, entry('ordinary', {}), keys)).toEqual(['keys']);
    expect(wrongOf(get, entry('ordinary', get[1]), keys)).toEqual(['get']);
  });

  it('leaves the table incomplete after a failed set-up that no row reports', () => {
    const setUp = entry('a', { result: 'notTested', isOfSetUp: true, code: 'internal', how: 'x' });
    expect(unexplainedSetUp([setUp, entry('b', { result: 'wrong' })])).toBe('in "a", x');
    const reporting = entry('b', { result: 'wrong', code: 'internal' });
    expect(unexplainedSetUp([setUp, reporting])).toBeUndefined();
  });
});
