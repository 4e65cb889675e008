/** Tests how `compareMembers` tells a diverged member from one that only lags. */
import type { EtcdClient, Failure } from '../../../../src/etcd/client';
import { wholeStoreScope } from '../../../cluster/targets/storeScope';
import { compareMembers } from './memberComparison';

const ok = { type: 'ok', memberId: 1n, clusterId: 1n, raftTerm: 1 } as const;
const futureRevisionError: Failure = {
  type: 'fail',
  code: 'outOfRange',
  error: 'etcdserver: mvcc: required revision is a future revision',
  reason: 'futureRevision',
};
const timeout: Failure = { type: 'info', code: 'deadlineExceeded', error: 'no response' };

interface Member {
  /** The member's revision when it gets its n-th request. */
  readonly revisionAt: (request: number) => number;
  readonly servesLinearizable: boolean;
}

/** Runs `compareMembers` at revision 9 on a stub member, and returns that member's result. */
async function compareStub({ revisionAt, servesLinearizable }: Member) {
  let requestCount = 0;
  const client: Pick<EtcdClient, 'hashKv' | 'range' | 'endpoints'> = {
    endpoints: ['m1'],
    hashKv: () => Promise.resolve(futureRevisionError),
    range: ({ revision: requested = 0, serializable }) => {
      const revision = revisionAt((requestCount += 1));
      if (!serializable && !servesLinearizable) return Promise.resolve(timeout);
      if (requested > revision) return Promise.resolve(futureRevisionError);
      return Promise.resolve({ ...ok, revision, value: { kvs: [], more: false, count: 0 } });
    },
  };
  const { signal } = new AbortController();
  const options = { client, scope: wholeStoreScope, revision: 9, mayHash: false, limitMs: 1_000 };
  const comparison = compareMembers({ ...options, signal });
  await jest.advanceTimersByTimeAsync(2_000);
  return (await comparison).members[0]!;
}

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

it('a member that keeps serving linearizable reads at an old revision has diverged', async () => {
  const member = await compareStub({ revisionAt: () => 7, servesLinearizable: true });
  expect(member).toMatchObject({ divergedAt: 7, fingerprint: undefined });
});

it('a member that serves no linearizable read is treated as lagging, not diverged', async () => {
  const member = await compareStub({ revisionAt: () => 7, servesLinearizable: false });
  expect(member.stuckAt).toBe(7);
  expect(member.divergedAt).toBeUndefined();
});

it('a member that served a stale read and then caught up is not reported as diverged', async () => {
  const member = await compareStub({
    revisionAt: (n) => (n < 6 ? 7 : 9),
    servesLinearizable: true,
  });
  expect(member.fingerprint).toBe('');
});
