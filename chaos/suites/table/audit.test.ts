/** Tests the comparison of a row with the model, and which row a mismatch fails. */
import { op, type EtcdKeyValue, type EtcdRequest } from '../../../src/history';
import { create } from '../../../src/etcd/kubernetes/requests';
import { Audit } from './audit';
import { withOwners } from './owners';
import { unexplainedSetUp } from './results';
import { mismatchOf } from './mismatches';
import type { Row } from './profiles';
import type { Outcome } from './validation';

const a = { key: 'r/a', value: '1', mod: 70, create: 70, version: 1 };
const b = { key: 'r/b', value: '2', mod: 90, create: 90, version: 1 };
const list = (options?: object) => op.range('r/', { end: 'r/z', ...options });
const found = (...kvs: EtcdKeyValue[]) => ({ kvs, count: kvs.length, more: false });
const fieldsOf = ({ mismatches }: Audit) => mismatches.map(({ field }) => `wrong ${field}`);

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

  const progress = (rev: number) => ({ rev, events: [], isProgress: true });
  const eventOf = ({ key, mod: rev }: EtcdKeyValue) => ({
    rev,
    events: [{ type: 'put', key, rev } as const],
  });

  it.each<[string, (EtcdKeyValue | number)[], string[]]>([
    ['all events', [a, 89, b], []],
    ['an event still to come', [a], []],
    ['a gap', [b], ['wrong events']],
    ['a duplicate', [a, b, b], ['wrong events']],
    ['another value', [{ ...a, value: '' }], ['wrong value']],
    ['another revision', [{ ...a, mod: 71 }], ['wrong mod']],
    ['another change of its key', [{ ...a, value: '', mod: 71 }], ['wrong events']],
    ['early progress', [a, 90, b], ['wrong watch-bookmarkable']],
    ['progress with revision 0', [a, 0, b], ['wrong watch-progress']],
  ])('decides a watch with %s', (_, received, fields) => {
    const audit = afterWrites();
    audit.watches.push({
      name: 'a watch',
      request: { key: 'r/', end: 'r/z', revision: 70 },
      next: 0,
      sentMs: 0,
      events: received.flatMap((kv) => (typeof kv === 'number' ? [] : { type: 'put', kv })),
      responses: received.map((one) => (typeof one === 'number' ? progress(one) : eventOf(one))),
    });
    expect(fieldsOf(audit)).toEqual(fields);
  });
});

describe('a mismatch', () => {
  const ofPast = mismatchOf(list({ revision: 1 }), 'kvs');
  const ofPastPage = mismatchOf(list({ revision: 1, limit: 1 }), 'count');
  const ofGet = mismatchOf(op.range('a'), 'kvs');
  const entry = (title: string, outcome: Partial<Outcome>, row?: Partial<Row>) =>
    [{ title, ...row } as Row, { result: 'works', ...outcome }] as const;
  const wrongOf = (...all: readonly (readonly [Row, Outcome])[]) =>
    withOwners(all).flatMap(([{ title }, { result }]) => (result === 'wrong' ? title : []));
  const page = entry('page', { mismatches: [ofPastPage] });
  const get = entry('get', { mismatches: [ofGet] });

  it('goes to the row that has asked for it, but not for another defect', () => {
    const past = entry('past', { mismatches: [{ ...ofPast, isOwn: true }] });
    expect(wrongOf(page, get, past)).toEqual(['get', 'past']);
  });

  it('goes to the row that is about its field, and not beyond the call that has it', () => {
    const [inRange, inPut] = [op.range('a'), op.put('a', '1')].map((request) => ({
      mismatches: [mismatchOf(request, 'version')],
    }));
    const about = { fields: ['version'] };
    expect(wrongOf(entry('first', inPut!), entry('read', inRange!, about))).toEqual(['read']);
    expect(wrongOf(entry('put', inPut!, about), entry('read', inRange!))).toContain('read');
  });

  it('stays with each row that has lost events', () => {
    const lost = { mismatches: [mismatchOf({ f: 'watch' }, 'events')] };
    expect(wrongOf(entry('a', lost), entry('b', lost))).toEqual(['a', 'b']);
  });

  it('goes to the first row if none is about it', () => {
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
