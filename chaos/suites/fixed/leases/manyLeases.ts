/**
 * Tests many leases while leaders pause and clocks jump: renewed leases must survive, and the
 * others must expire. Expiry before the last reported TTL has elapsed is always wrong. Late expiry
 * is wrong only long after the last fault, since each new leader resets every TTL.
 */
import { defineCheck, findingKinds, type JudgeOptions } from '../../../../models';
import { inconclusive, passed, skipped, type CheckResult } from '../../../../reports';
import { counted } from '../../../../src/base/helpers/words';
import type { RequestOptions } from '../../../../src/etcd/client';
import { faults } from '../../../cluster/faults/faults';
import { inParallel, type Stage } from '../../../stage';
import { scriptRules } from '../../../stage/recordings';
import { Background } from '../../../stage/background';
import { scenarioOf, decided, type Scenario } from '../../harness/scenario';
import { renew, grant, countAlive, noteGone, type LeasedKey } from './leasedKeys';

const LEASE_COUNT = 300;
/** Number of leases on a live cluster, where the load is limited and fewer are enough. */
const LIVE_LEASE_COUNT = 60;
/** Number of concurrent requests; sent one by one, the first leases would expire meanwhile. */
const CONCURRENCY = 8;
const TTL_SECONDS = 3;
/** Time limit for leases to expire after the last fault: two TTLs plus a few elections. */
const EXPIRY_LIMIT_MS = 30_000;
const PAUSE_ROUNDS = 3;
/** One in this many unrenewed leases is revoked explicitly. */
const REVOKED_EVERY = 5;
const RETRY_LIMIT_MS = 60_000;

/** Tolerates very late expiry, because each leader change resets every lease to its full TTL. */
export const leaseCheckOptions: JudgeOptions = {
  rules: ['leases', 'lease-attached', ...scriptRules],
  leaseOutliveMsMax: PAUSE_ROUNDS * EXPIRY_LIMIT_MS,
};

export const leases: Scenario = scenarioOf({
  name: 'leases',
  promise:
    'Renewed leases survive and all others expire, even while leaders are paused and ' +
    'clocks jump',
  needs: [],
  clusterOptions: { fakeClock: true },
  seconds: 90,
  healLimitMs: 60_000,
  run: async (stage) => {
    const { capabilities, missing } = stage.target;
    stage.recorder.addMeta({ judge: leaseCheckOptions });
    const properties = await runLeaseTest(stage);
    if (capabilities.has('clock')) return properties;
    const reason = missing?.get('clock') ?? 'the clocks of the target cannot be changed';
    const title = 'A wall clock jump does not expire a lease early';
    return [...properties, skipped({ id: 'clock', title }, reason)];
  },
});

async function runLeaseTest(stage: Stage): Promise<readonly CheckResult[]> {
  const probe = await stage.client.leaseGrant({ ttlSeconds: TTL_SECONDS });
  if (probe.type !== 'ok' && probe.code === 'unimplemented') {
    return [
      skipped({ id: 'leases', title: leases.promise }, `the store has no leases: ${probe.error}`),
    ];
  }
  const [renewed, unrenewed]: [LeasedKey[], LeasedKey[]] = [[], []];
  // These clients pick up each lease as soon as it is granted.
  const pace = { count: CONCURRENCY, pauseMs: 200 };
  await using renewers = new Background(stage, pace, async (first, turn, stop) => {
    for (let i = first; i < renewed.length && !stop.aborted; i += CONCURRENCY) {
      const endpoint = (i + turn) % stage.names.length;
      await renew(stage, renewed[i]!, { endpoint, timeoutMs: 500 });
    }
  });
  const count = stage.cluster.part === undefined ? LEASE_COUNT : LIVE_LEASE_COUNT;
  await inParallel(count, CONCURRENCY, async (i) => {
    const key = stage.storeKey(`lease-${i}`);
    const lease = await grant(stage, key, { ttlSeconds: TTL_SECONDS }, RETRY_LIMIT_MS);
    (i % 2 === 0 ? renewed : unrenewed).push(lease);
  });
  const all = [...renewed, ...unrenewed];
  for (const lease of unrenewed.filter((_, i) => i % REVOKED_EVERY === 1))
    await revoke(stage, lease);
  await injectFaults(stage, () => readKeys(stage, all));
  await stage.untilHealed();
  let late: readonly string[] = [];
  await stage.becomesTrue(EXPIRY_LIMIT_MS, async () => {
    await stage.sleep(250);
    const present = await readKeys(stage, all);
    late = unrenewed.map(({ key }) => key).filter((key) => present.has(key));
    return late.length === 0;
  });
  const alive = countAlive(renewed);
  await renewers.stop();
  return [checkSurvival(stage, all, alive), checkExpiry(stage, unrenewed, late)];
}

/** Pauses the leader for half a TTL, then shifts clocks for a full TTL, if the target can. */
async function injectFaults(stage: Stage, check: () => Promise<unknown>): Promise<void> {
  const { capabilities } = stage.cluster;
  const hasLeader = capabilities.has('leader');
  const checkAfter = (ttls: number) => stage.sleep(ttls * TTL_SECONDS * 1_000).then(check);
  for (let round = 1; round <= PAUSE_ROUNDS; round += 1) {
    stage.progress(`renewing some leases while others expire, round ${round} of ${PAUSE_ROUNDS}`);
    if (capabilities.has('pause'))
      await stage.during(faults.pause(hasLeader ? 'leader' : 'random'), () => checkAfter(0.5));
    await checkAfter(capabilities.has('pause') ? 0 : 1);
  }
  if (!capabilities.has('clock')) return;
  stage.progress('shifting clocks');
  for (const fault of [
    faults.clockJump(hasLeader ? 'leader' : 'random'),
    faults.clockJump(hasLeader ? 'follower' : 'random', -3_600_000),
  ]) {
    await stage.during(fault, () => check().then(() => checkAfter(1)));
    await check();
  }
}

/** Returns the keys that exist, and notes each lease whose key is gone. */
async function readKeys(stage: Stage, all: readonly LeasedKey[]): Promise<ReadonlySet<string>> {
  const range = { key: stage.storeKey('lease-'), end: stage.storeKey('lease.') };
  const send = (via: RequestOptions) => stage.client.range(range, { ...via, timeoutMs: 1_000 });
  const read = await stage.atAnyMember(send, RETRY_LIMIT_MS);
  const present = new Set(read.value.kvs.map(({ key }) => key));
  for (const lease of all) if (!present.has(lease.key)) noteGone(lease, lease.key, read);
  return present;
}

async function revoke(stage: Stage, lease: LeasedKey): Promise<void> {
  const { client, names } = stage;
  // From now on, the lease may disappear at any time.
  lease.aliveUntilMs = 0;
  let turn = 0;
  await stage.until(`lease ${lease.id} to be revoked`, async () => {
    const outcome = await client.leaseRevoke(lease.id, { endpoint: turn++ % names.length });
    // The lease may have expired, or been revoked by an attempt whose response was lost.
    return (
      outcome.type === 'ok' || outcome.reason === 'leaseNotFound' || outcome.code === 'notFound'
    );
  });
}

const leasesLive = defineCheck({
  ...findingKinds.earlyExpiry,
  id: 'leases-live',
  title: 'Renewed leases stay alive, and no lease expires early',
  evidence: { leases: 1 },
});

function checkSurvival(stage: Stage, all: readonly LeasedKey[], alive: number): CheckResult {
  const { count } = stage.faults;
  const evidence = { ...(count > 0 && { faults: count }), counts: { leases: alive } };
  const lines = all.flatMap(({ early }) => early?.actual ?? []);
  const problem = lines.length > 0 && { observed: lines[0]!, lines };
  return decided(leasesLive, evidence, problem, alive === 0 && 'no lease could be kept alive');
}

function checkExpiry(
  stage: Stage,
  due: readonly LeasedKey[],
  late: readonly string[],
): CheckResult {
  const after = stage.faults.count === 0 ? '' : ' of the last fault';
  const check = defineCheck({
    ...findingKinds.noExpiry,
    id: 'leases-end',
    title: `A lease that is not renewed expires within ${EXPIRY_LIMIT_MS / 1_000} s${after}`,
    evidence: { leases: 1 },
  });
  const evidence = { counts: { leases: due.length } };
  if (late.length === 0) return passed(check, evidence);
  const keys = `${counted(late.length, 'key')} with a TTL of ${TTL_SECONDS} s`;
  const observed = `${keys} still existed after ${EXPIRY_LIMIT_MS / 1_000} s`;
  if (stage.cluster.part !== undefined) {
    const reason = `${observed}; no store guarantees a limit, and other clients share this store`;
    return inconclusive(check, evidence, reason);
  }
  return decided(check, evidence, { observed, counts: { keys: late.length }, lines: late });
}
