/**
 * Tests many leases while leaders pause and clocks jump: renewed leases must survive, and the
 * others must expire. Expiry before the last reported TTL has elapsed is always wrong. Late expiry
 * is wrong only long after the last fault, since each new leader resets every TTL.
 */
import { defineCheck, findingKinds, findingOf, type JudgeOptions } from '../../../models';
import { failed, inconclusive, passed, skipped, type CheckResult } from '../../../reports';
import { counted } from '../../../src/basics/words';
import type { RequestOutcome } from '../../../src/client';
import { faults } from '../../faults/faults';
import { inParallel, type Stage } from '../../stage';
import { scriptRules } from '../../stage/recordings';
import { pause } from '../../wait';
import { scenarioOf, type Scenario } from '../scenario';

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

interface Lease {
  readonly id: string;
  readonly key: string;
  /** Whether the lease is renewed until the end of the test. */
  readonly isRenewed: boolean;
  /** Time until which the lease must stay alive, in milliseconds. */
  aliveUntilMs: number;
}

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
  const granted: Lease[] = [];
  const early: string[] = [];
  const stop = new AbortController();
  const renewing = keepAlive(stage, granted, early, stop.signal);
  try {
    const count = stage.cluster.part === undefined ? LEASE_COUNT : LIVE_LEASE_COUNT;
    // The renewal loop is already running, and picks up each lease as soon as it is granted.
    await inParallel(count, CONCURRENCY, async (i) => granted.push(await grant(stage, i)));
    await revokeSome(stage, granted);
    await injectFaults(stage, () => findExpired(stage, granted, early));
    await stage.untilHealed();
    const late = await untilGone(stage, granted);
    const missing = await missingKeys(stage, granted);
    return [checkRenewedSurvive(stage, granted, early, missing), checkExpiry(stage, granted, late)];
  } finally {
    stop.abort();
    await renewing;
  }
}

/** Pauses the leader for half a TTL, then shifts clocks for a full TTL, if the target can. */
async function injectFaults(stage: Stage, check: () => Promise<void>): Promise<void> {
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

/** Sends a request to each member in turn until it succeeds. */
async function retryOnMembers<T>(
  stage: Stage,
  send: (index: number) => Promise<RequestOutcome<T>>,
): Promise<T> {
  return (await stage.retried((attempt) => send(attempt % stage.names.length), RETRY_LIMIT_MS))
    .value;
}

async function grant(stage: Stage, i: number): Promise<Lease> {
  const { client } = stage;
  const key = stage.storeKey(`lease-${i}`);
  let sentMs = 0;
  const { lease } = await retryOnMembers(stage, (endpoint) => {
    sentMs = performance.now();
    return client.leaseGrant({ ttlSeconds: TTL_SECONDS }, { endpoint });
  });
  await retryOnMembers(stage, (endpoint) => client.put({ key, value: 'x', lease }, { endpoint }));
  return { id: lease, key, isRenewed: i % 2 === 0, aliveUntilMs: sentMs + TTL_SECONDS * 1_000 };
}

/** Renews the leases with `isRenewed` until `stop` aborts, rotating through the members. */
async function keepAlive(
  stage: Stage,
  granted: readonly Lease[],
  early: string[],
  stop: AbortSignal,
): Promise<void> {
  await Promise.all(
    Array.from({ length: CONCURRENCY }, async (_, worker) => {
      for (let turn = 0; !stop.aborted; turn += 1) {
        const renewed = granted.filter(({ isRenewed }) => isRenewed);
        for (let i = worker; i < renewed.length && !stop.aborted; i += CONCURRENCY) {
          const lease = renewed[i]!;
          const sentMs = performance.now();
          const endpoint = (i + turn) % stage.names.length;
          const outcome = await stage.client.leaseKeepAlive(lease.id, { endpoint, timeoutMs: 500 });
          if (outcome.type !== 'ok') continue;
          const ttl = outcome.value.ttlSeconds;
          if (ttl > 0) lease.aliveUntilMs = sentMs + ttl * 1_000;
          // The lease is gone. It expired too early if this response arrived before its deadline.
          else if (performance.now() < lease.aliveUntilMs) {
            early.push(`${lease.key} expired too early`);
          }
        }
        await pause(200, stop);
      }
    }),
  );
}

/** Adds to `early` every key that was deleted before its lease could have expired. */
async function findExpired(
  stage: Stage,
  granted: readonly Lease[],
  early: string[],
): Promise<void> {
  const sentMs = performance.now();
  const goneKeys = new Set(await missingKeys(stage, granted));
  const now = performance.now();
  for (const { key, aliveUntilMs } of granted) {
    if (goneKeys.has(key) && now < aliveUntilMs && sentMs < aliveUntilMs) {
      early.push(`${key} was deleted ${Math.round(aliveUntilMs - now)} ms too early`);
    }
  }
}

async function missingKeys(stage: Stage, granted: readonly Lease[]): Promise<readonly string[]> {
  const range = { key: stage.storeKey('lease-'), end: stage.storeKey('lease.') };
  const { kvs } = await retryOnMembers(stage, (endpoint) =>
    stage.client.range(range, { endpoint, timeoutMs: 1_000 }),
  );
  const presentKeys = new Set(kvs.map(({ key }) => key));
  return granted.map(({ key }) => key).filter((key) => !presentKeys.has(key));
}

/** Revokes some of the leases that are not renewed, before they expire. */
async function revokeSome(stage: Stage, granted: readonly Lease[]): Promise<void> {
  const { client } = stage;
  const unrenewed = granted.filter(({ isRenewed }) => !isRenewed);
  for (const lease of unrenewed.filter((_, i) => i % REVOKED_EVERY === 1)) {
    // From now on, the lease may disappear at any time.
    lease.aliveUntilMs = 0;
    let turn = 0;
    await stage.until(`lease ${lease.id} to be revoked`, async () => {
      const outcome = await client.leaseRevoke(lease.id, { endpoint: turn++ % stage.names.length });
      // The lease may have expired, or been revoked by an attempt whose response was lost.
      return outcome.type === 'ok' || outcome.reason === 'leaseNotFound';
    });
  }
}

async function untilGone(stage: Stage, granted: readonly Lease[]): Promise<readonly string[]> {
  const unrenewed = granted.filter(({ isRenewed }) => !isRenewed).map(({ key }) => key);
  const endMs = performance.now() + EXPIRY_LIMIT_MS;
  for (;;) {
    const goneKeys = new Set(await missingKeys(stage, granted));
    const left = unrenewed.filter((key) => !goneKeys.has(key));
    if (left.length === 0 || performance.now() > endMs) return left;
    await stage.sleep(250);
  }
}

const leasesLive = defineCheck({
  ...findingKinds.earlyExpiry,
  id: 'leases-live',
  title: 'Renewed leases stay alive, and no lease expires early',
  evidence: { leases: 1 },
});

function checkRenewedSurvive(
  { faults: { count: faultCount } }: Stage,
  granted: readonly Lease[],
  early: readonly string[],
  missing: readonly string[],
): CheckResult {
  const now = performance.now();
  const renewed = granted.filter(({ isRenewed, aliveUntilMs }) => isRenewed && aliveUntilMs > now);
  const goneKeys = new Set(missing);
  const lost = renewed
    .filter(({ key }) => goneKeys.has(key))
    .map(({ id, key, aliveUntilMs }) => {
      const left = `${Math.round(aliveUntilMs - now)} ms left by its last acknowledged renewal`;
      return `${key} is gone, though its lease ${id} has ${left}`;
    });
  const problems = [...early, ...lost];
  const evidence = {
    ...(faultCount === 0 ? {} : { faults: faultCount }),
    counts: { leases: renewed.length },
  };
  const [observed] = problems;
  if (observed !== undefined) {
    const counterexample = { title: observed, lines: problems.slice(0, 20) };
    return failed(leasesLive, evidence, findingOf(leasesLive, { observed }), counterexample);
  }
  if (renewed.length > 0) return passed(leasesLive, evidence);
  return inconclusive(leasesLive, evidence, 'no lease could be kept alive');
}

function checkExpiry(
  stage: Stage,
  granted: readonly Lease[],
  late: readonly string[],
): CheckResult {
  const after = stage.faults.count === 0 ? '' : ' of the last fault';
  const check = defineCheck({
    ...findingKinds.noExpiry,
    id: 'leases-end',
    title: `A lease that is not renewed expires within ${EXPIRY_LIMIT_MS / 1_000} s${after}`,
    evidence: { leases: 1 },
  });
  const evidence = { counts: { leases: granted.filter(({ isRenewed }) => !isRenewed).length } };
  if (late.length === 0) return passed(check, evidence);
  const keys = `${counted(late.length, 'key')} with a TTL of ${TTL_SECONDS} s`;
  const observed = `${keys} still existed after ${EXPIRY_LIMIT_MS / 1_000} s`;
  if (stage.cluster.part !== undefined) {
    const reason = `${observed}; no store guarantees a limit, and other clients share this store`;
    return inconclusive(check, evidence, reason);
  }
  const finding = findingOf(check, { observed, counts: { keys: late.length } });
  return failed(check, evidence, finding, { title: observed, lines: late.slice(0, 20) });
}
