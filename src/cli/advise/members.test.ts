import type { EtcdClient } from '../../etcd/client';
import { readClusterStatus } from './members';

it.each([
  [1n, 2n, true],
  [0n, 2n, false],
  [0n, 0n, undefined],
])('a status with leader %p in term %p means hasLeader: %p', async (leader, raftTerm, expected) => {
  const value = { leader, raftTerm, errors: [] };
  const outcome = { type: 'ok', memberId: 1n, clusterId: 1n, revision: 1, value };
  const client = { status: () => Promise.resolve(outcome) } as unknown as EtcdClient;
  expect((await readClusterStatus(client, ['m1'], new Map())).hasLeader).toBe(expected);
});
