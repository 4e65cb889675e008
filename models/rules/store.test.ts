import type { Operation } from '../../src/history';
import { checkLinearizable } from '../checker/linearizability';
import { lease } from '../etcd/lease';
import { checkAgreement } from './agreement';
import { checkFencing } from './fencing';
import { checkAttached, checkLeases } from './leases';
import { checkMembership } from './membership';
import { checkClusterRevisions, checkHeaders, checkRevisions } from './revisions';
import { checkEtcdRules } from './rules';
import { violationMessages, operation, put, response, watch } from './testing';

const leaseId = (id: string) => ({ input: { lease: id } });
const grant = (at: number, ttlSeconds = 1, id = '7') =>
  operation('leaseGrant', [at, at + 1], {
    input: { lease: id, ttlSeconds },
    output: { lease: id, ttlSeconds },
  });
const keepAlive = (at: number, ttlSeconds: number, fields: Partial<Operation> = {}) =>
  operation('leaseKeepAlive', [at, at + 1], { ...leaseId('7'), output: { ttlSeconds }, ...fields });
const timeToLive = (at: number, ttlSeconds: number) =>
  operation('leaseTimeToLive', [at, at + 1], { ...leaseId('7'), output: { ttlSeconds } });
const revoke = (at: number, fields: Partial<Operation> = {}) =>
  operation('leaseRevoke', [at, at + 1], { ...leaseId('7'), output: {}, ...fields });
const readKey = (at: number) => {
  const kv = { key: 'k', value: 'v', mod: 2, create: 2, version: 1, lease: '7' };
  return operation('range', [at, at + 1], { key: 'k', output: { kvs: [kv], count: 1 } });
};

describe('the lease rules and the lease model', () => {
  const check = (...operations: readonly Operation[]) => violationMessages(checkLeases(operations));
  const model = (...operations: readonly Operation[]) =>
    checkLinearizable(operations, lease()).verdict;
  const gone = { outcome: 'fail', error: 'requested lease not found', output: undefined } as const;

  it('accept a lease that lives while it is renewed and expires afterwards', () => {
    const run = [grant(0), keepAlive(800, 1), keepAlive(1_600, 1), timeToLive(2_700, -1)];
    expect(check(...run)).toEqual({});
    expect(model(...run)).toBe('ok');
  });

  it('fail a lease that is gone before its TTL has elapsed', () => {
    const run = [grant(0), keepAlive(800, 1), timeToLive(1_500, -1)];
    expect(check(...run)).toEqual({
      'lease-alive':
        'the leaseTimeToLive by process 0 found no lease 7, which the leaseKeepAlive by ' +
        'process 0 had renewed at most 701.0 ms earlier with a TTL of 1000 ms',
    });
    expect(model(...run)).toBe('fail');
    expect(model(grant(0), keepAlive(500, 0))).toBe('fail');
    expect(check(grant(0), revoke(500, gone))).toHaveProperty('lease-alive');
    expect(model(grant(0), revoke(500, gone))).toBe('fail');
  });

  it('accept a missing lease after a possible revocation', () => {
    const indeterminate = revoke(100, { outcome: 'info', return: Infinity });
    expect(check(grant(0), indeterminate, timeToLive(500, -1))).toEqual({});
    expect(model(grant(0), indeterminate, timeToLive(500, -1))).toBe('ok');
    expect(model(grant(0), revoke(100), keepAlive(200, 0))).toBe('ok');
  });

  it('fail a lease or its key that is seen after the revocation', () => {
    expect(check(grant(0), readKey(10), revoke(100))).toEqual({});
    expect(check(grant(0), revoke(100), readKey(200))).toHaveProperty('lease-revoked');
    expect(check(grant(0), revoke(100), keepAlive(200, 1))).toHaveProperty('lease-revoked');
    expect(model(grant(0), revoke(100), keepAlive(200, 1))).toBe('fail');
    // A read that overlaps the revocation may still see the key.
    const early = { ...readKey(200), call: 50e6 };
    expect(check(grant(0), revoke(100), early)).toEqual({});
  });

  it('fail a key that outlives its lease by more than the limit', () => {
    expect(check(grant(0), readKey(11_000))).toEqual({});
    expect(check(grant(0), readKey(13_000))).toEqual({
      'lease-expires':
        'the range of k by process 0 shows k with lease 7 at least 12999.0 ms after the last ' +
        'renewal; its TTL is 1000 ms and the limit 12020 ms',
    });
    const renewed = keepAlive(5_000, 1, { outcome: 'info', return: Infinity });
    expect(check(grant(0), renewed, readKey(13_000))).toEqual({});
  });

  it("know a key's lease from the put that attached it, even if reads omit the lease", () => {
    const attach = operation('put', [1, 2], {
      key: 'k',
      input: { value: 'v', lease: '7' },
      rev: 2,
    });
    expect(checkAttached([attach, readKey(10)]).verdict).toBe('ok');
    const kv = { key: 'k', value: 'v', mod: 2, create: 2, version: 1 };
    const unleasedRead = (at: number, shown: object = kv) =>
      operation('range', [at, at + 1], { key: 'k', output: { kvs: [shown], count: 1 } });
    expect(checkAttached([attach, unleasedRead(10)]).violation?.message).toContain(
      'shows k with no lease, but at revision 2 it was put with lease 7',
    );
    expect(check(grant(0), attach, revoke(100), unleasedRead(200))).toHaveProperty('lease-revoked');
    // Histories from etcd's robustness tests do not record the leases of keys.
    const unrecorded = { ...kv, create: undefined };
    expect(checkAttached([attach, unleasedRead(10, unrecorded)]).verdict).toBe('unknown');
    expect(checkAttached([unleasedRead(10)]).verdict).toBe('unknown');
  });

  it('fail a lease that reappears without a grant, or is granted twice', () => {
    expect(model(grant(0), timeToLive(2_000, -1), timeToLive(2_100, 1))).toBe('fail');
    expect(model(grant(0), timeToLive(2_000, -1), grant(2_050), timeToLive(2_100, 1))).toBe('ok');
    expect(model(grant(0), grant(100))).toBe('fail');
    const exists = { outcome: 'fail', error: 'lease already exists' } as const;
    expect(model(grant(0), { ...grant(100), ...exists })).toBe('ok');
    expect(model({ ...grant(100), ...exists })).toBe('fail');
  });
});

describe('the lock rules', () => {
  const acquire = (process: number, at: number, fence: number) =>
    operation('acquire', [at, at + 10], { process, key: 'l', output: { fence } });
  const release = (process: number, at: number) =>
    operation('release', [at, at + 10], { process, key: 'l' });
  const guarded = (process: number, at: number, fence: number, fields: Partial<Operation> = {}) =>
    operation('guarded', [at, at + 10], { process, key: 'r', input: { fence }, ...fields });
  const check = (operations: readonly Operation[], ttlMs?: number) =>
    violationMessages(checkFencing(operations, ttlMs === undefined ? {} : { ttlMs }));

  it('fail two clients that hold a lock at the same time', () => {
    expect(check([acquire(1, 0, 5), release(1, 20), acquire(2, 25, 6)])).toEqual({});
    expect(check([acquire(1, 0, 5), acquire(2, 25, 6), release(1, 50)])).toEqual({
      'lock-exclusive':
        'the acquire of l by process 2 succeeded while process 1 held the lock ' +
        '(since 0.010000 s, until at least 0.050000 s)',
    });
  });

  it('treat a lock as held only for the TTL that the acquire returned', () => {
    const short = { process: 1, key: 'l', output: { fence: 5, ttlSeconds: 1 } };
    const first = operation('acquire', [0, 10], short);
    expect(check([first, acquire(2, 500, 6)])).toHaveProperty('lock-exclusive');
    expect(check([first, acquire(2, 1_000, 6)])).toEqual({});
  });

  it("accept a second holder after the first one's lease has expired", () => {
    expect(check([acquire(1, 0, 5), acquire(2, 120, 6)], 100)).toEqual({});
    expect(check([acquire(1, 0, 5), acquire(2, 60, 6)], 100)).toHaveProperty('lock-exclusive');
  });

  it('fail a fencing token that does not increase', () => {
    const repeatedToken = [acquire(1, 0, 5), release(1, 20), acquire(2, 40, 5)];
    expect(check(repeatedToken)).toEqual({
      'lock-fence-rises':
        'process 2 acquired l with fencing token 5 after process 1 had acquired with token 5',
    });
  });

  it('fail a write that is accepted with an old fencing token', () => {
    const late = { outcome: 'fail', error: 'stale fence' } as const;
    expect(check([guarded(1, 0, 5), guarded(2, 20, 6), guarded(1, 40, 5, late)])).toEqual({});
    expect(check([guarded(2, 20, 6), guarded(1, 40, 5)])).toEqual({
      'lock-fenced':
        'process 1 wrote r with fencing token 5 after process 2 had written with token 6',
    });
    expect(check([guarded(2, 20, 6), guarded(1, 25, 5)])).toEqual({});
  });
});

describe('the membership rules', () => {
  const change = (f: string, at: number, id: string, fields: Partial<Operation> = {}) =>
    operation(f, [at, at + 5], { input: { id }, output: {}, ...fields });
  const list = (at: number, ...members: readonly object[]) =>
    operation('memberList', [at, at + 5], { input: null, output: { members } });
  const check = (...operations: readonly Operation[]) =>
    violationMessages(checkMembership(operations));
  const [a, b] = [{ id: 'a' }, { id: 'b' }];

  it('require member lists to reflect acknowledged additions and removals', () => {
    const add = change('memberAdd', 0, 'b');
    expect(check(add, list(10, a, b), change('memberRemove', 20, 'b'), list(30, a))).toEqual({});
    expect(check(add, list(2, a))).toEqual({});
    expect(check(add, list(10, a))).toHaveProperty('membership-changes');
    expect(check(change('memberRemove', 0, 'b'), list(10, a, b))).toEqual({
      'membership-changes':
        'the memberList by process 0 shows member b despite its removal, which the ' +
        'memberRemove by process 0 had already completed',
    });
    const indeterminate = change('memberRemove', 5, 'b', { outcome: 'info', return: Infinity });
    expect(check(add, indeterminate, list(10, a))).toEqual({});
  });

  it('fail a promoted member that is listed as a learner', () => {
    const learner = { id: 'b', isLearner: true };
    const asLearner = { input: { isLearner: true }, output: { id: 'b' } };
    const add = change('memberAdd', 0, 'b', asLearner);
    expect(check(add, list(10, a, learner))).toEqual({});
    const promote = change('memberPromote', 20, 'b');
    expect(check(add, promote, list(30, a, b))).toEqual({});
    expect(check(add, promote, list(30, a, learner))).toHaveProperty('membership-changes');
  });

  it('fail a member list without a voter or with a duplicate member', () => {
    expect(check(list(0, { id: 'a', isLearner: true }))).toHaveProperty('membership-lists');
    expect(check(list(0, a, a))).toHaveProperty('membership-lists');
    const urls = { peerUrls: ['http://x'] };
    expect(check(list(0, { ...a, ...urls }, { ...b, ...urls }))).toEqual({
      'membership-lists': 'the memberList by process 0 shows peer URL http://x twice',
    });
  });
});

describe('checkAgreement', () => {
  const memberHash = (member: string, revision: number, hash: string, compacted = 0) => {
    return { member, revision, hash, compacted };
  };

  it('passes equal hashes, and fails a different hash or a lagging member', () => {
    const first = memberHash('m1', 9, 'x');
    expect(checkAgreement([first, memberHash('m2', 9, 'x')]).verdict).toBe('ok');
    expect(checkAgreement([first, memberHash('m2', 9, 'y')]).violation?.message).toBe(
      'm1 and m2 differ at revision 9: x and y',
    );
    expect(checkAgreement([first, memberHash('m2', 8, 'y')]).violation?.message).toBe(
      'm2 stays at revision 8, others are at 9',
    );
  });

  it('is inconclusive for an unresponsive member or different compact revisions', () => {
    const first = memberHash('m1', 9, 'x');
    expect(checkAgreement([first, { member: 'm2', reason: 'down' }])).toMatchObject({
      verdict: 'unknown',
      reason: 'm2 could not be compared: down',
    });
    expect(checkAgreement([first, memberHash('m2', 9, 'y', 5)]).verdict).toBe('unknown');
    expect(checkAgreement([]).verdict).toBe('unknown');
  });
});

describe('the revision rules', () => {
  const read = (at: number, rev: number, member: string, fields: Partial<Operation> = {}) =>
    operation('range', [at, at + 5], { rev, member, ...fields });

  it('fail a revision that decreases at one member, even across a restart', () => {
    const run = [read(0, 5, 'm1'), read(10, 4, 'm2'), read(20, 5, 'm1')];
    expect(checkRevisions(run).verdict).toBe('ok');
    const restart = { fault: 'kill', phase: 'injected', targets: ['m1'], time: 10e6 } as const;
    expect(checkRevisions([read(0, 5, 'm1'), read(20, 4, 'm1')], [restart]).violation).toEqual({
      message: 'm1 responded with revision 4 after revision 5 (with the fault kill in between)',
      culprit: expect.objectContaining({ rev: 4 }) as unknown,
      operations: [expect.objectContaining({ rev: 5 }), expect.objectContaining({ rev: 4 })],
    });
  });

  it('allow an older revision in a keep-alive only after the member restarted', () => {
    const restart = { fault: 'kill', phase: 'injected', targets: ['m1'], time: 10e6 } as const;
    const renewed = [read(0, 5, 'm1'), { ...read(20, 4, 'm1'), f: 'leaseKeepAlive' }];
    expect(checkRevisions(renewed, [restart]).verdict).toBe('ok');
    expect(checkRevisions(renewed, []).verdict).toBe('fail');
  });

  it('allow an older revision in a serializable read only after the member restarted', () => {
    const restart = { fault: 'kill', phase: 'injected', targets: ['m1'], time: 10e6 } as const;
    const stale = (member: string) => [
      read(0, 5, member),
      read(20, 4, member, { input: { serializable: true } }),
    ];
    expect(checkRevisions(stale('m1'), [restart]).verdict).toBe('ok');
    expect(checkRevisions(stale('m2'), [restart]).verdict).toBe('fail');
    expect(checkRevisions(stale('m1')).verdict).toBe('fail');
  });

  it('fail a revision that decreases across members in linearizable responses', () => {
    const run = [read(0, 5, 'm1'), read(10, 4, 'm2')];
    expect(checkClusterRevisions(run).verdict).toBe('fail');
    const stale = read(10, 4, 'm2', { input: { serializable: true } });
    expect(checkClusterRevisions([read(0, 5, 'm1'), stale]).verdict).toBe('ok');
    // A keep-alive response need not reflect the latest writes.
    const renewal = operation('leaseKeepAlive', [10, 15], { rev: 4, member: 'm2' });
    expect(checkClusterRevisions([read(0, 5, 'm1'), renewal]).verdict).toBe('ok');
  });

  it('fail a successful response without a header revision', () => {
    const noHeader = operation('range', [10, 15], { key: 'k' });
    expect(checkHeaders([read(0, 5, 'm1')]).verdict).toBe('ok');
    expect(checkHeaders([read(0, 5, 'm1'), noHeader]).violation?.message).toContain(
      'has no header',
    );
    expect(checkHeaders([{ ...noHeader, outcome: 'info' }]).verdict).toBe('unknown');
  });
});

describe('checkEtcdRules', () => {
  it('runs only the rules that apply to the history', () => {
    const base = { meta: {}, faults: [] };
    const rules = (operations: readonly Operation[]) =>
      checkEtcdRules({ ...base, operations }).map(({ rule }) => rule);
    expect(rules([operation('read', [0, 1])])).toEqual([]);
    expect(rules([grant(0)])).toEqual(['lease-alive', 'lease-revoked', 'lease-expires']);
    const watches = [watch({ key: 'a', revision: 2 }, response(put(2, 'a', '1')))];
    const watchResults = checkEtcdRules({ ...base, operations: [], watches });
    expect(watchResults).toHaveLength(12);
    const changes = [{ rev: 2, key: 'a', value: null }];
    expect(
      violationMessages(checkEtcdRules({ ...base, operations: [], watch: changes })),
    ).toHaveProperty('full-history');
  });
});

it.each([
  ['leaseLeases', 'ok'],
  ['range', 'fail'],
])('an old revision in the response to %s at another member is %s', (f, verdict) => {
  const puts = [2, 3].map((rev) => operation('put', [rev, rev + 0.5], { rev, member: 'm1' }));
  const late = operation(f, [5, 6], { rev: 2, member: 'm2' });
  expect(checkClusterRevisions([...puts, late], []).verdict).toBe(verdict);
});
