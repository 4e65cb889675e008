/** Tests that a lease is gone on every member once its revocation has been acknowledged. */
import { isUnsupported } from '../../../src/client';
import { op } from '../../../src/history';
import { inParallel, pass, suspiciousVerdict, Unsupported, violation } from '../../stage';
import type { FailVerdict, Stage, TestVerdict } from '../../stage';
import { fillKeys } from '../filling';
import { listedLease } from '../resources/aftermath';
import type { Situation } from '../situation';
import { readValue, valueAt } from './leasedKeys';

/** A transaction with this many reads of this many keys outlasts a revocation by far. */
const SLOW_READ_COUNT = 50;
const SLOW_KEY_COUNT = 1_000;
const SLOW_HEAD_START_MS = 10;
const SLOW_ROUNDS = 3;

/** Tests renewals that race with a revocation; any later renewal must find the lease gone. */
export const revokedWhileRenewed: Situation = {
  name: 'leases-revoked-while-renewed',
  promise: 'Once a revocation is acknowledged, no member renews the lease, and its keys are gone',
  failureTitle: 'A lease or its key still existed after its revocation was acknowledged',
  category: 'locks',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  seconds: 6,
  runs: 2,
  run: async (stage) => {
    const { client, names, random } = stage;
    const count = 60;
    const revokedIds: string[] = [];
    const problems: TestVerdict[] = [];
    await inParallel(count, 6, async (i) => {
      if (problems.length > 0) return;
      const key = `revoked-${i}`;
      const { value } = await stage.retried(() => client.leaseGrant({ ttlSeconds: 60 }));
      const id = value.lease;
      await stage.retried(() => client.put({ key, value: '1', lease: id }));
      if ((await valueAt(stage, key, 0)) === 'nothing') {
        problems.push(suspiciousVerdict(`a read missed "${key}" right after its put`));
        return;
      }
      const renewals = [...names.keys()].map((endpoint) => client.leaseKeepAlive(id, { endpoint }));
      const endpoint = random.integer(names.length);
      const revoked = await client.leaseRevoke(id, { endpoint });
      if (revoked.type === 'ok') revokedIds.push(id);
      else if (isUnsupported(revoked)) throw new Unsupported(revoked.error);
      const problem = revoked.type === 'ok' ? await checkRevoked(stage, id, key) : undefined;
      await Promise.all(renewals);
      if (problem !== undefined) problems.push(problem);
    });
    return (
      problems[0] ??
      (await revokeBehindSlowLeader(stage)) ??
      (await listedLease(stage, revokedIds)) ??
      pass({ revocations: revokedIds.length })
    );
  },
};

async function checkNotRenewed(
  stage: Stage,
  id: string,
  endpoint: number,
): Promise<FailVerdict | undefined> {
  const step = await stage.client.leaseKeepAlive(id, { endpoint });
  if (step.type !== 'ok' || step.value.ttlSeconds <= 0) return undefined;
  // A kind of its own would change the signature by which known.yaml files accept this failure.
  const title = 'A member renewed a lease after its revocation was acknowledged';
  const details = { step, title, traits: ['renewal after revocation'] };
  return violation(`renewed for ${step.value.ttlSeconds} s`, 'no such lease', details);
}

/**
 * Revokes a lease at a follower while the leader is still applying an earlier transaction. In etcd,
 * only the member that received a transaction executes its reads, so only the leader falls behind.
 */
async function revokeBehindSlowLeader(stage: Stage): Promise<FailVerdict | undefined> {
  const { client, cluster, names } = stage;
  if (!cluster.capabilities.has('leader') || names.length < 2) return undefined;
  try {
    await fillKeys(stage, { prefix: 'read/', count: SLOW_KEY_COUNT });
  } catch (error) {
    if (error instanceof Unsupported) return undefined;
    throw error;
  }
  // The order makes a member read every key, although it returns only one.
  const read = op.range('read/', {
    end: 'read0',
    limit: 1,
    sortOrder: 'descend',
    sortTarget: 'value',
  });
  const success = [op.put('slow', '1'), ...Array.from({ length: SLOW_READ_COUNT }, () => read)];
  for (let round = 0; round < SLOW_ROUNDS; round += 1) {
    const { leader, followers } = await stage.roles();
    const { lease } = (await stage.retried(() => client.leaseGrant({ ttlSeconds: 60 }))).value;
    const slow = client.txn({ success }, { endpoint: leader });
    await stage.sleep(SLOW_HEAD_START_MS);
    const revoked = await client.leaseRevoke(lease, { endpoint: followers[0]! });
    const problem = revoked.type === 'ok' ? await checkNotRenewed(stage, lease, leader) : undefined;
    await slow;
    if (problem !== undefined) return problem;
  }
  return undefined;
}

async function checkRevoked(
  stage: Stage,
  id: string,
  key: string,
): Promise<TestVerdict | undefined> {
  for (const endpoint of stage.names.keys()) {
    const renewal = await checkNotRenewed(stage, id, endpoint);
    if (renewal !== undefined) return renewal;
    const { value, step } = await readValue(stage, key, endpoint);
    if (value !== 'nothing') return violation('the key still exists', 'no key', { step });
  }
  return undefined;
}
