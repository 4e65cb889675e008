/** Keeps leases alive until the lag test wants a certain member to expire one. */
import type { TestCluster } from '../api';
import { moveLeader } from '../cluster/faults/adminFaults';
import { clientOf } from '../cluster/targets/storeClient';

/** A short lease keeps the test fast. If a busy machine lets it lapse, the next one is used. */
const ttlsSeconds = [2, 2, 4, 4, 8, 8, 16, 32, 64, 128];
const RENEWAL_MS = 500;
const EXPIRY_SLACK_MS = 30_000;

interface Reading {
  readonly term: bigint;
  readonly hasKey: boolean;
}

export interface HeldLeases {
  /** Makes the member the leader, stops renewing a lease, and waits until its key is deleted. */
  expireOneUnderLeader(member: string): Promise<void>;
}

/** Grants leases with one key each, and renews them until the test ends. */
export async function holdLeases(cluster: TestCluster): Promise<HeldLeases> {
  const { control, members, signal } = cluster;
  // This client is not recorded, or its renewals would crowd out the last steps of a failed test.
  const client = clientOf(control, { timeoutMs: 10_000 });
  const held: { readonly lease: string; readonly key: string; readonly ttlSeconds: number }[] = [];
  const timer = setInterval(() => {
    for (const endpoint of members.keys())
      for (const { lease } of held) void client.leaseKeepAlive(lease, { endpoint });
  }, RENEWAL_MS);
  signal.addEventListener('abort', () => {
    clearInterval(timer);
    client.close();
  });

  const atRunning = { endpoint: members.findIndex(({ state }) => state === 'running') };
  for (const ttlSeconds of ttlsSeconds) {
    await cluster.until('a lease with a key', async () => {
      const grant = await client.leaseGrant({ ttlSeconds }, atRunning);
      if (grant.type !== 'ok') return false;
      const { lease } = grant.value;
      const key = `leased/${lease}`;
      const { type } = await client.put({ key, value: 'held', lease }, atRunning);
      if (type === 'ok') held.push({ lease, key, ttlSeconds });
      return type === 'ok';
    });
  }

  /** Makes the member the leader if it is not, and returns its term and whether it has the key. */
  async function readAsLeader(member: string, key: string): Promise<Reading> {
    const endpoint = members.findIndex(({ name }) => name === member);
    let reading: Reading | undefined;
    await cluster.until(`${member} to lead and serve a read`, async () => {
      const before = await control.status(member);
      if (before.leaderId !== before.memberId) await moveLeader().inject(control, [member]);
      else {
        const read = await client.range({ key }, { endpoint });
        const { raftTerm: term } = await control.status(member);
        if (read.type === 'ok' && term === before.raftTerm)
          reading = { term, hasKey: read.value.kvs.length > 0 };
      }
      return reading !== undefined;
    });
    return reading!;
  }

  return {
    async expireOneUnderLeader(member) {
      for (const { key, ttlSeconds } of [...held]) {
        const first = await readAsLeader(member, key);
        held.shift();
        let last = first;
        const isOver = async (): Promise<boolean> => {
          last = await readAsLeader(member, key);
          return !last.hasKey || last.term !== first.term;
        };
        const what = `the leader ${member} to expire a lease of ${ttlSeconds} s and delete its key`;
        await cluster.until(what, isOver, 1_000 * ttlSeconds + EXPIRY_SLACK_MS);
        // After an election, another leader may have expired the lease.
        if (first.hasKey && last.term === first.term) return;
      }
      throw new Error(`${member} lost each renewed lease or its leadership before an expiry`);
    },
  };
}
