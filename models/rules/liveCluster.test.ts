/** On a live cluster, the rules tolerate other clients and proxies but still find violations. */
import type { History, Operation, WatchLog } from '../../src/history';
import { checkDurability } from './durability';
import { checkFencing } from './fencing';
import { checkAttached, checkLeases } from './leases';
import { Replay } from '../etcd/replay';
import { checkHeaders, checkRevisions } from './revisions';
import { checkEtcdRules } from './rules';
import { checkSerializable } from './serializable';
import { isLiveCluster } from './subject';
import { violationMessages, operation, progress, put, response, watch } from './testing';
import { checkWatches } from './watch';
import { checkCompactedWatch } from './watchGuarantees';

const endpoints = { target: { target: 'endpoints', how: 'http://a', memberCount: 1 } };
const all = { key: '\0', end: '\0', revision: 2 };

describe('the history of a live cluster', () => {
  it('is recognized by the target in its metadata', () => {
    expect(isLiveCluster({ meta: endpoints })).toBe(true);
    expect(isLiveCluster({ meta: { target: { target: 'etcd' } } })).toBe(false);
    expect(isLiveCluster({ meta: {} })).toBe(false);
    expect(isLiveCluster({})).toBe(false);
  });

  it('passes all rules when other clients leave gaps in the revisions', () => {
    const write = (at: number, key: string, value: string, rev: number) =>
      operation('put', [at, at + 1], { key, input: { value }, output: {}, rev, member: 'm1' });
    const kvs = [
      { key: 'a', value: '2', mod: 90, create: 7, version: 2 },
      { key: 'b', value: '3', mod: 41, create: 41, version: 1 },
    ];
    const history = (returnedKvs: readonly object[]): History => ({
      meta: endpoints,
      faults: [],
      operations: [
        write(0, 'a', '1', 7),
        write(2, 'b', '3', 41),
        write(4, 'a', '2', 90),
        operation('range', [6, 7], {
          key: 'a',
          input: { end: 'c' },
          output: { kvs: returnedKvs, count: 2 },
          rev: 120,
          member: 'm1',
        }),
      ],
      watch: [
        { rev: 7, key: 'a', value: '1' },
        { rev: 41, key: 'b', value: '3' },
        { rev: 90, key: 'a', value: '2' },
      ],
      watches: [watch(all, response(put(7, 'a', '1')), response(put(41, 'b', '3')), progress(80))],
    });
    expect(violationMessages(checkEtcdRules(history(kvs)))).toEqual({});
    // Despite the gaps, the durability check still finds a lost write to the run's own keys.
    const later = history(kvs).operations.slice(0, 3);
    const final = history([{ ...kvs[0]!, value: '1', mod: 7, version: 1 }, kvs[1]!]).operations[3]!;
    const durability = checkDurability({
      operations: later,
      finalReads: [final],
      keys: ['a', 'b'],
    });
    expect(durability.violation?.message).toContain('shows it as it was at revision 7');
  });
});

describe('a missing header revision (0)', () => {
  const write = operation('put', [0, 1], { key: 'a', input: { value: '1' }, output: {}, rev: 5 });
  const read = (fields: Partial<Operation>) =>
    operation('get', [2, 3], { key: 'a', output: '1', rev: 0, mod: 5, ...fields });
  const lost = (final: Operation) =>
    checkDurability({ operations: [write], finalReads: [final], keys: ['a'] }).violation?.message;

  it('does not make the durability check report a lost write', () => {
    expect(lost(read({}))).toBeUndefined();
    expect(lost(read({ rev: 4 }))).toContain('is at revision 4');
    // A returned key counts as present, even if its mod revision is 0.
    expect(lost(read({ rev: 9, mod: 0 }))).toBeUndefined();
    expect(lost(read({ rev: 9, mod: 0, output: null }))).toContain('does not find it');
  });

  it('exempts a range response from being compared with the replayed state', () => {
    const replay = new Replay([{ rev: 2, key: 'a', value: '1' }]);
    const kvs = [{ key: 'a', value: '1', mod: 2, create: 2, version: 1 }];
    const range = (rev: number) =>
      checkSerializable(
        [operation('range', [0, 1], { key: 'a', input: {}, output: { kvs, count: 1 }, rev })],
        replay,
      );
    expect(range(0).violation).toBeUndefined();
    expect(range(1).violation?.message).toContain('returned the key a at revision 1');
  });

  it('in a progress notification is not a violation', () => {
    const replay = new Replay([
      { rev: 2, key: 'a', value: '1' },
      { rev: 3, key: 'a', value: '2' },
    ]);
    const log = (rev: number) =>
      watch(all, response(put(2, 'a', '1')), progress(rev), response(put(3, 'a', '2')));
    expect(violationMessages(checkWatches([log(0)], replay))).toEqual({});
    expect(violationMessages(checkWatches([log(1)], replay))).toHaveProperty('watch-bookmarkable');
  });

  it('in a lease or lock response is not a violation', () => {
    const leased = operation('put', [0, 1], {
      key: 'k',
      input: { value: 'v', lease: '7' },
      output: {},
      rev: 0,
    });
    const kv = { key: 'k', value: 'v', mod: 0, create: 0, version: 1 };
    const shown = operation('range', [2, 3], { key: 'k', output: { kvs: [kv], count: 1 } });
    expect(checkAttached([leased, shown]).verdict).toBe('unknown');
    const acquire = (at: number, process: number, fence: number) =>
      operation('acquire', [at, at + 1], { process, key: 'l', output: { fence, ttlSeconds: 1 } });
    const fences = (...list: readonly number[]) =>
      violationMessages(checkFencing(list.map((fence, i) => acquire(i * 2_000, i, fence))));
    expect(fences(0, 0)).toEqual({});
    expect(fences(6, 5)).toHaveProperty('lock-fence-rises');
  });

  it("in a live cluster's lease response is inconclusive, not a failure", () => {
    const grant = operation('leaseGrant', [0, 1], { output: { lease: '7', ttlSeconds: 2 } });
    const release = operation('release', [4, 5], { key: 'l', input: { by: 'revoke' }, output: {} });
    expect(checkHeaders([write, grant]).verdict).toBe('ok');
    expect(checkHeaders([write, release]).verdict).toBe('fail');
    expect(checkHeaders([write, grant, release], { isInUse: true })).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('the release of l by process 0') as string,
    });
    const noHeader = operation('get', [2, 3], { key: 'a' });
    expect(checkHeaders([write, grant, noHeader], { isInUse: true }).verdict).toBe('fail');
  });
});

describe('a proxy in front of a live cluster', () => {
  const at = (time: number, f: string, rev: number, input?: object) =>
    operation(f, [time, time + 1], { rev, member: 'm1', input });

  it('may serve serializable reads and keep-alives at an older revision', () => {
    const judge = (later: Operation, isInUse: boolean) =>
      checkRevisions([at(0, 'put', 9), later], [], { isInUse });
    const cached = at(2, 'range', 4, { serializable: true });
    expect(judge(cached, false).verdict).toBe('fail');
    expect(judge(cached, true).verdict).toBe('ok');
    expect(judge(at(2, 'leaseKeepAlive', 4), true).verdict).toBe('ok');
    expect(judge(at(2, 'range', 4), true).verdict).toBe('fail');
  });

  it('may route a watch to a member that has not compacted yet', () => {
    const compact = operation('compact', [0, 1], { input: { revision: 5 }, member: 'm1' });
    const served: WatchLog = {
      ...watch({ key: 'a', revision: 3 }, response(put(3, 'a', '1'))),
      member: 'm1',
      call: 20e6,
    };
    const judge = (isInUse: boolean) => checkCompactedWatch([served], [compact], [], { isInUse });
    expect(judge(false).verdict).toBe('fail');
    expect(judge(true)).toMatchObject({ verdict: 'unknown', looked: 1 });
    const unnamed = { ...watch(served.request, ...served.responses), call: 20e6 };
    const unnamedCompact = operation('compact', [0, 1], { input: { revision: 5 } });
    expect(checkCompactedWatch([unnamed], [unnamedCompact], []).looked).toBe(0);
  });
});

describe('lease rules on a live cluster', () => {
  const grant = operation('leaseGrant', [0, 1], { output: { lease: '7', ttlSeconds: 2 } });
  const timeToLive = (ttlSeconds: number, grantedTtlSeconds: number) =>
    operation('leaseTimeToLive', [500, 501], {
      input: { lease: '7' },
      output: { ttlSeconds, grantedTtlSeconds },
    });

  it('accept a negative remaining TTL as alive if the granted TTL is also returned', () => {
    expect(violationMessages(checkLeases([grant, timeToLive(-1, 2)]))).toEqual({});
    expect(violationMessages(checkLeases([grant, timeToLive(-1, 0)]))).toHaveProperty(
      'lease-alive',
    );
  });

  it('report a late expiry as inconclusive, because etcd sets no limit', () => {
    const kv = { key: 'k', value: 'v', mod: 2, create: 2, version: 1, lease: '7' };
    const late = operation('range', [60_000, 60_001], { output: { kvs: [kv], count: 1 } });
    const expiryResult = (isInUse: boolean) =>
      checkLeases([grant, late], { isInUse }).find(({ rule }) => rule === 'lease-expires');
    expect(expiryResult(false)?.verdict).toBe('fail');
    expect(expiryResult(true)).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('etcd sets no limit') as string,
    });
  });

  it("allow a revoked lease's key in a transaction that reads a past revision", () => {
    const revoke = operation('leaseRevoke', [10, 11], { input: { lease: '7' }, output: {} });
    const kv = { key: 'k', value: 'v', mod: 2, create: 2, version: 1, lease: '7' };
    const txn = (revision: number) =>
      operation('txn', [20, 21], {
        input: {
          compare: [],
          success: [{ f: 'range', key: 'k', value: { revision } }],
          failure: [],
        },
        output: { succeeded: true, results: [{ kvs: [kv], count: 1 }] },
      });
    expect(violationMessages(checkLeases([grant, revoke, txn(2)]))).toEqual({});
    expect(violationMessages(checkLeases([grant, revoke, txn(0)]))).toHaveProperty('lease-revoked');
  });
});

describe('watch rules on a live cluster', () => {
  const replay = new Replay([{ rev: 2, key: 'a', value: '1' }]);

  it("ignore events newer than the last revision that the run's final reads saw", () => {
    const later = watch(all, response(put(2, 'a', '1')), response(put(9, 'a', '2')));
    const resumed = watch({ ...all, revision: 9 }, response(put(9, 'a', '2')));
    const judge = (knownUpTo: number) =>
      violationMessages(checkWatches([later, resumed], replay, { knownUpTo }));
    expect(judge(8)).toEqual({});
    expect(Object.keys(judge(9))).toEqual(['watch-resumable', 'watch-reliable']);
  });
});
