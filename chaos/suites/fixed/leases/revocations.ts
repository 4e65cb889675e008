/** Tests that a lease is gone on every member once its revocation has been acknowledged. */
import { checkLeases } from '../../../../models/rules/leases';
import { violationsOf } from '../../../../models/rules/rule';
import { isUnsupported } from '../../../../src/etcd/client';
import { op, type Operation, type OutputOf } from '../../../../src/history';
import {
  allOf,
  inParallel,
  pass,
  suspiciousVerdict,
  Unsupported,
  violation,
  unlessUnsupported,
  type FailVerdict,
  type Stage,
  type TestVerdict,
  type StepMark,
} from '../../../stage';
import { fillKeys } from '../filling';
import type { Situation } from '../../harness/situation';
import { valueAt, grant } from './leasedKeys';
import { listedLease } from './listedLease';

const LEASE_COUNT = 60;
const RETRY_LIMIT_MS = 30_000;
/** A transaction with this many reads of this many keys outlasts a revocation by far. */
const SLOW_READ_COUNT = 50;
const SLOW_KEY_COUNT = 1_000;
const SLOW_ROUNDS = 3;

/** Tests renewals that race with a revocation; any later renewal must find the lease gone. */
export const revokedWhileRenewed: Situation = {
  name: 'leases-revoked-while-renewed',
  promise: 'Once a revocation is acknowledged, no member renews the lease, and its keys are gone',
  failureTitle: 'A lease or its key still existed after its revocation was acknowledged',
  category: 'locks',
  trigger: 'client',
  needs: ['ownStore'],
  seconds: 6,
  runs: 2,
  run: async (stage) => {
    // A failure that is already in the history counts even if a later request gets no response.
    const verdict = revokeMany(stage);
    await verdict.catch(() => undefined);
    return seenAfterRevocation(stage) ?? verdict;
  },
};

async function revokeMany(stage: Stage): Promise<TestVerdict> {
  const { client, names, random } = stage;
  const revokedIds: string[] = [];
  let doubt: TestVerdict | undefined;
  await inParallel(LEASE_COUNT, 6, async (i) => {
    const { id, key } = await grant(stage, `revoked-${i}`, { ttlSeconds: 60 }, RETRY_LIMIT_MS);
    if ((await valueAt(stage, key, 0)) === 'nothing')
      doubt ??= suspiciousVerdict(`a read missed "${key}" right after its put`);
    // If another lane has ended the test, the client is closed, and nobody awaits these.
    const renewals = Promise.allSettled(
      names.map((_, endpoint) => client.leaseKeepAlive(id, { endpoint })),
    );
    const revoked = await client.leaseRevoke(id, { endpoint: random.integer(names.length) });
    if (revoked.type === 'ok') revokedIds.push(id);
    else if (isUnsupported(revoked)) throw new Unsupported(revoked.error);
    for (const endpoint of names.keys()) {
      await client.leaseKeepAlive(id, { endpoint });
      await valueAt(stage, key, endpoint);
    }
    await renewals;
  });
  if (doubt !== undefined) return doubt;
  await revokeBehindSlowLeader(stage);
  return (await listedLease(stage, revokedIds)) ?? pass({ revocations: revokedIds.length });
}

function seenAfterRevocation({ recorder }: Stage): FailVerdict | undefined {
  const results = checkLeases(recorder.history().operations);
  const sights = violationsOf(results.find(({ rule }) => rule === 'lease-revoked')!);
  return allOf(sights.map(({ operations }) => failureAt(operations.at(-1)!)));
}

function failureAt(sight: Operation): FailVerdict {
  const step: StepMark = ({ id }) => id === sight.id;
  if (sight.f !== 'leaseKeepAlive') return violation('the key still exists', 'no key', { step });
  const title = 'A member renewed a lease after its revocation was acknowledged';
  const details = { step, title, cause: 'renewal', traits: ['renewal after revocation'] };
  const { ttlSeconds } = sight.output as OutputOf<'leaseKeepAlive'>;
  return violation(`renewed for ${ttlSeconds} s`, 'no such lease', details);
}

/**
 * Revokes a lease at a follower while the leader is still applying an earlier transaction. In etcd,
 * only the member that received a transaction executes its reads, so only the leader falls behind.
 */
async function revokeBehindSlowLeader(stage: Stage): Promise<void> {
  const { client, cluster, names } = stage;
  if (!cluster.capabilities.has('leader') || names.length < 2) return;
  const filling = fillKeys(stage, { prefix: 'read/', count: SLOW_KEY_COUNT });
  if ((await filling.catch(unlessUnsupported)) === undefined) return;
  // The order makes a member read every key, although it returns only one.
  const read = op.range('read/', {
    end: 'read0',
    limit: 1,
    sortOrder: 'descend',
    sortTarget: 'value',
  });
  const reads = Array.from({ length: SLOW_READ_COUNT }, () => read);
  for (let round = 0; round < SLOW_ROUNDS; round += 1) {
    const { leader, followers } = await stage.roles();
    const { lease } = (await stage.retried(() => client.leaseGrant({ ttlSeconds: 60 }))).value;
    const key = `slow-${round}`;
    let isCommitted = false;
    const slow = client
      .txn({ success: [op.put(key, '1'), ...reads] }, { endpoint: leader })
      .finally(() => (isCommitted = true));
    // Once the follower has the key, the revocation is sure to follow the transaction in the log.
    while (!isCommitted) {
      const seen = await client.range({ key, serializable: true }, { endpoint: followers[0]! });
      isCommitted ||= seen.type !== 'ok' || seen.value.kvs.length > 0;
    }
    await client.leaseRevoke(lease, { endpoint: followers[0]! });
    await client.leaseKeepAlive(lease, { endpoint: leader });
    await slow;
  }
}
