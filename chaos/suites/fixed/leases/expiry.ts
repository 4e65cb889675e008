/** Tests that leases that are not renewed expire, even if members restart or leaders change. */
import { profiles } from '../../../stage/workloads/profile';
import { violation, pass, suspiciousVerdict, noVerdict, type StepMark } from '../../../stage';
import { create } from '../kubernetes';
import { withinResponsiveTime } from '../responsiveWait';
import type { Situation } from '../../harness/situation';
import { untilServes } from '../snapshots/leftBehind';
import { grant, valueAt, withRequestedTtl } from './leasedKeys';
import { listedLease } from './listedLease';

/** Kubernetes attaches leases to its events. */
const PREFIX = '/registry/events/';
const EXPIRY_LIMIT_MS = 45_000;

/** A lease that is not renewed must still expire when the members restart. */
const leaseExpires: Situation = {
  name: 'leases-end-after-a-restart',
  promise: 'Leases that are not renewed expire, even if all members restart',
  failureTitle: 'Leases that were not renewed did not expire after all members restarted',
  category: 'locks',
  trigger: 'fault',
  needs: ['kill', 'ownStore'],
  seconds: 12,
  tags: ['kubernetes'],
  run: async (stage, { profile }) => {
    const ttlSeconds = 3;
    const count = 5;
    const { client } = stage;
    await stage.done(create(client, `${PREFIX}stays`, { value: '1' }));
    const ids: string[] = [];
    let aliveUntilMs = 0;
    for (let i = 0; i < count; i += 1) {
      aliveUntilMs = performance.now() + ttlSeconds * 1_000;
      const { lease } = withRequestedTtl(
        (await stage.done(client.leaseGrant({ ttlSeconds }))).value,
        ttlSeconds,
      );
      await stage.done(create(client, `${PREFIX}leased-${i}`, { value: '1', lease }));
      ids.push(lease);
    }
    if (performance.now() > aliveUntilMs) return noVerdict('the leases ended before the restart');
    await stage.restart(stage.names, 'kill');
    await stage.untilHealed();
    await untilServes(stage, 0);
    const term = await stage.highest('raftTerm');
    const left = ids.map((_, i) => `${PREFIX}leased-${i}`);
    const areGone = async (): Promise<boolean> => {
      while (left.length > 0 && (await valueAt(stage, left[0]!, 0)) === 'nothing') left.shift();
      return left.length === 0;
    };
    if (!(await withinResponsiveTime(stage, EXPIRY_LIMIT_MS, areGone))) {
      // Each new leader resets a lease to its full TTL.
      if ((await stage.highest('raftTerm')) !== term) return noVerdict('the leader changed');
      const actual = `the key still exists after ${EXPIRY_LIMIT_MS / 1_000} s`;
      const step: StepMark = (read) => read.key === left[0];
      return violation(actual, `the key expires after ${ttlSeconds} s`, { step });
    }
    // Rule out a store that simply lost all its keys in the restart.
    if ((await valueAt(stage, `${PREFIX}stays`, 0)) !== '1')
      return suspiciousVerdict('the restart also removed a key that had no lease');
    const leftover = profiles[profile].usesFullApi ? await listedLease(stage, ids) : undefined;
    return leftover ?? pass({ leases: count });
  },
};

/** etcd's interval for checkpointing the remaining TTL; no flag changes it. */
const CHECKPOINT_SECONDS = 300;

/** Without checkpoints, each new leader resets the TTL, so a lease may never expire. */
const leaseCheckpoints: Situation = {
  name: 'lease-checkpoints',
  promise: 'With checkpoints, a new leader does not reset a long lease to its full TTL',
  failureTitle: 'A new leader extended a lease although checkpoints were enabled',
  category: 'locks',
  trigger: 'administrator',
  needs: ['moveLeader', 'leader', 'ownStore'],
  clusterOptions: { leaseCheckpoints: true },
  seconds: CHECKPOINT_SECONDS + 30,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    const ttlSeconds = CHECKPOINT_SECONDS + 100 + random.integer(200);
    const { id } = await grant(stage, 'leased', { ttlSeconds });
    const term = await stage.highest('raftTerm');
    await stage.sleep((CHECKPOINT_SECONDS + 10) * 1_000);
    if ((await stage.highest('raftTerm')) !== term) return noVerdict('the leader changed');
    const { leader, followers } = await stage.roles();
    const newLeader = random.pick(followers);
    const { memberId } = await cluster.status(names[newLeader]!);
    const move = () => client.moveLeader(memberId, { endpoint: leader });
    await stage.retried(move);
    await stage.untilHealed();
    const query = () => client.leaseTimeToLive({ lease: id }, { endpoint: newLeader });
    const step = await stage.retried(query);
    const left = step.value.ttlSeconds;
    if (left <= 0) return suspiciousVerdict('the lease is gone before its TTL has elapsed');
    const secondsMax = ttlSeconds - CHECKPOINT_SECONDS;
    // Allow 10 s of slack, since a new leader extends each lease by one election timeout.
    if (left <= secondsMax + 10) return pass({ 'seconds left': left });
    return violation(`${left} of ${ttlSeconds} s left`, `${secondsMax} s at most`, { step });
  },
};

export const leaseExpirySituations: readonly Situation[] = [leaseExpires, leaseCheckpoints];
