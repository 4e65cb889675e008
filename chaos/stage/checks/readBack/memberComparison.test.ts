/** Tests that members are compared at one revision despite concurrent writes and compactions. */
import type { EtcdClient, Failure, RequestOutcome } from '../../../../src/etcd/client';
import type { HashKVResponse } from '../../../../src/api';
import { reasonIn } from '../../../../src/etcd/client/failureReason';
import type { RangeOutput } from '../../../../src/history';
import { compareMembers, type ComparisonOptions } from './memberComparison';
import { wholeStoreScope } from '../../../cluster/targets/storeScope';
import { checkMembersAgree } from '../agreement';

const ok = { type: 'ok', memberId: 1n, clusterId: 1n, raftTerm: 1 } as const;
const rejection = (text: string): Failure => {
  const error = `etcdserver: mvcc: required revision ${text}`;
  return { type: 'fail', code: 'outOfRange', error, ...reasonIn(error) };
};
const compacted = rejection('has been compacted');
const liveScope = { keyPrefix: 'crucible/x/', root: 'crucible/', revisionOffset: 100 };

/** Scripted responses of two members, by endpoint and call number. */
interface Responses {
  readonly hash?: (endpoint: number, call: number) => Partial<HashKVResponse> | Failure;
  /** Value of the only key on each endpoint. */
  readonly value?: (endpoint: number, revision: number) => string | Failure;
  /** Revision in the response headers, which other clients keep raising. */
  readonly newest?: () => number;
}

async function compare(
  { hash, value = () => 'v', newest = () => 9 }: Responses,
  scope: ComparisonOptions['scope'] = wholeStoreScope,
) {
  const calls = [0, 0];
  const client: Pick<EtcdClient, 'hashKv' | 'range' | 'endpoints'> = {
    endpoints: ['a', 'b'],
    hashKv: (_, { endpoint = 0 } = {}): Promise<RequestOutcome<HashKVResponse>> => {
      const response = hash?.(endpoint, (calls[endpoint]! += 1));
      if (response === undefined) throw new Error('HashKV must not be called on this store');
      if ('code' in response) return Promise.resolve(response);
      const defaults = { header: undefined, hash: 7, compactRevision: 2n, hashRevision: 0n };
      return Promise.resolve({ ...ok, revision: newest(), value: { ...defaults, ...response } });
    },
    range: ({ revision = 0 }, { endpoint = 0 } = {}): Promise<RequestOutcome<RangeOutput>> => {
      const storedValue = value(endpoint, revision);
      if (typeof storedValue !== 'string') return Promise.resolve(storedValue);
      const kv = { key: 'crucible/x/k', value: storedValue, mod: 102 };
      const response = { kvs: [kv], more: false, count: 1 };
      return Promise.resolve({ ...ok, revision: newest(), value: response });
    },
  };
  const { signal } = new AbortController();
  const comparison = await compareMembers({
    client,
    scope,
    revision: 5,
    limitMs: 100,
    signal,
    mayHash: scope.keyPrefix === '',
  });
  const finalStates = comparison.members.map((data, i) => ({
    member: `m${i + 1}`,
    answeredMs: 1,
    hasReadAll: true,
    replay: { reason: '' },
    ...data,
  }));
  const { by: comparedBy, revision: comparedAt } = comparison;
  const isInUse = scope.keyPrefix !== '';
  const { verdict, reason, title } = checkMembersAgree({
    finalStates,
    revision: 5,
    comparedAt,
    comparedBy,
    isInUse,
    isAborted: false,
  });
  return { verdict, reason, title, comparedAt, comparedBy };
}

describe('comparing the members of a test cluster', () => {
  it("compares hashes at a fixed revision while the store's revision rises", async () => {
    let revision = 9;
    const newest = (): number => (revision += 1);
    const sameData = await compare({ hash: () => ({}), newest });
    expect(sameData).toMatchObject({ verdict: 'ok', comparedBy: 'HashKV', comparedAt: 5 });
    const differentData = await compare({ hash: (endpoint) => ({ hash: endpoint }), newest });
    expect(differentData).toMatchObject({
      verdict: 'fail',
      reason: expect.stringContaining('m1 and m2 differ at revision 5') as string,
    });
  });

  it('reports the differing keys rather than the differing hashes', async () => {
    const hash = (endpoint: number) => ({ hash: endpoint });
    const value = (endpoint: number): string => 'ab'[endpoint]!;
    expect((await compare({ hash, value })).reason).toBe(
      'm1 and m2 differ at revision 5: "crucible/x/k": ' +
        'm1 has "a" (revision 102), m2 has "b" (revision 102)',
    );
    const oldRevisionsDiffer = await compare({ hash });
    expect(oldRevisionsDiffer.reason).toBe(
      'm1 and m2 differ at revision 5 in old revisions only; their keys match',
    );
  });

  it('retries when a compaction happens between the responses of two members', async () => {
    const compactedLate = await compare({
      hash: (endpoint, call) =>
        endpoint === 1 || call > 1 ? { hash: 8, compactRevision: 4n } : { hash: 7 },
    });
    expect(compactedLate).toMatchObject({ verdict: 'ok', comparedAt: 9 });
    const compactedAway = await compare({
      hash: (endpoint, call) => (endpoint === 1 && call === 1 ? compacted : {}),
    });
    expect(compactedAway).toMatchObject({ verdict: 'ok', comparedAt: 9 });
  });

  it('is inconclusive when the members never have the same compact revision', async () => {
    const neverEqual = await compare({
      hash: (endpoint, call) => ({ hash: endpoint, compactRevision: BigInt(endpoint + call) }),
    });
    expect(neverEqual).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('their hashes are not comparable') as string,
    });
  });

  describe('when comparing at exactly the compacted revision', () => {
    const newest = () => 5;
    // A member that has not restarted returns the hash that it computed during the compaction.
    const hash = (endpoint: number) =>
      endpoint === 0 ? { hash: 1, compactRevision: -1n } : { hash: 2, compactRevision: 5n };

    it('compares keys, not hashes, because a restarted member hashes differently', async () => {
      const sameData = await compare({ hash, newest });
      expect(sameData).toMatchObject({ verdict: 'ok', comparedBy: 'range', comparedAt: 5 });
      const differentData = await compare({ hash, newest, value: (endpoint) => `${endpoint}` });
      expect(differentData).toMatchObject({ verdict: 'fail', comparedBy: 'range' });
    });

    it('compares keys instead of hashes when a member refuses to hash that revision', async () => {
      const rejected = (endpoint: number) => (endpoint === 0 ? compacted : {});
      const sameData = await compare({ hash: rejected, newest });
      expect(sameData).toMatchObject({ verdict: 'ok', comparedBy: 'range' });
    });
  });

  it('is inconclusive when a member hashes a different revision', async () => {
    const hash = (endpoint: number) => ({ hash: endpoint, hashRevision: endpoint === 0 ? 5n : 6n });
    expect((await compare({ hash })).verdict).toBe('unknown');
  });
});

describe('comparing the members of a live cluster', () => {
  it("compares only the run's keys and never calls HashKV", async () => {
    const sameData = await compare({}, liveScope);
    expect(sameData).toMatchObject({
      verdict: 'ok',
      comparedBy: 'range',
      title: 'All members hold the same data for the keys of this run',
    });
    expect((await compare({ value: (endpoint) => `${endpoint}` }, liveScope)).verdict).toBe('fail');
  });

  it('retries at a newer revision when the first one is compacted', async () => {
    const value = (_: number, revision: number) => (revision === 105 ? compacted : 'v');
    const retried = await compare({ value, newest: () => 300 }, liveScope);
    expect(retried).toMatchObject({ verdict: 'ok', comparedAt: 200 });
  });

  it('fails if a member serves linearizable reads at a stale revision', async () => {
    const futureError = rejection('is a future revision');
    const value = (endpoint: number, revision: number) =>
      endpoint === 1 && revision > 0 ? futureError : 'v';
    const diverged = await compare({ value, newest: () => 103 }, liveScope);
    expect(diverged).toMatchObject({
      verdict: 'fail',
      reason: expect.stringContaining('m2 serves linearizable reads at revision 3') as string,
    });
  });
});
