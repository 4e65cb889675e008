/** Scripted lease tests: paused leaders and leader changes. */
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type FailVerdict,
  type TestVerdict,
  type StepMark,
  type Stage,
} from '../../stage';
import type { Situation } from '../situation';
import { cutOff } from '../snapshots/leftBehind';
import { leaseExpirySituations } from './expiry';
import { grant, valueAt, type LeasedKey } from './leasedKeys';
import { revokedWhileRenewed } from './revocations';

const RENEW_EVERY_MS = 500;
/** etcd revokes 16 leases at a time, and turns to the others when those requests time out. */
const LEASE_COUNT = 20;
const REVOKE_TIMEOUT_MS = 8_000;
/** etcd looks for expired leases every 500 ms, and once right after it resumes. */
const EARLY_MS = 300;
const ISOLATED_MS = 1_200;

interface EarlyExpiry {
  readonly key: string;
  readonly leftMs: number;
  readonly step: StepMark;
}

/** Renews a lease once. Returns the details if the response proves an early expiry. */
async function renew(
  { client }: Stage,
  lease: LeasedKey,
  ttlSeconds: number,
  endpoint: number,
): Promise<EarlyExpiry | undefined> {
  const sentMs = performance.now();
  const renewed = await client.leaseKeepAlive(lease.id, { endpoint, timeoutMs: 1_500 });
  if (renewed.type !== 'ok') return undefined;
  if (renewed.value.ttlSeconds > 0) {
    lease.aliveUntilMs = Math.max(lease.aliveUntilMs, sentMs + ttlSeconds * 1_000);
    return undefined;
  }
  const leftMs = Math.round(lease.aliveUntilMs - performance.now());
  return leftMs > 0 ? { key: lease.key, leftMs, step: renewed } : undefined;
}

/** Renews the leases at these endpoints until stopped. Returns the first early expiry. */
async function keepAlive(
  stage: Stage,
  leases: readonly LeasedKey[],
  { ttlSeconds, endpoints, stop }: KeepAliveOptions,
): Promise<EarlyExpiry | undefined> {
  const early: EarlyExpiry[] = [];
  const keepRenewing = async (lease: LeasedKey, i: number): Promise<void> => {
    for (let turn = i; !stop.aborted && early.length === 0; turn += 1) {
      const endpoint = endpoints[turn % endpoints.length]!;
      const problem = await renew(stage, lease, ttlSeconds, endpoint);
      if (problem !== undefined) early.push(problem);
      await stage.sleep(RENEW_EVERY_MS);
    }
  };
  await Promise.all(leases.map(keepRenewing));
  return early[0];
}

interface KeepAliveOptions {
  readonly ttlSeconds: number;
  readonly endpoints: readonly number[];
  readonly stop: AbortSignal;
}

/** Confirms an early expiry: the lease is certainly gone only if its key is gone too. */
async function confirm(stage: Stage, early: EarlyExpiry, endpoint: number): Promise<TestVerdict> {
  const value = await valueAt(stage, early.key, endpoint);
  const actual = `the lease of "${early.key}" is gone ${early.leftMs} ms before its TTL ends`;
  if (value !== 'nothing') return suspiciousVerdict(`${actual}, but its key still exists`);
  return violation(actual, 'a live lease, because it was renewed in time', { step: early.step });
}

/** Tests that a resumed leader does not expire leases that its successor kept renewing. */
const pausedLeader: Situation = {
  name: 'leases-while-the-leader-sleeps',
  promise: 'Leases that are renewed at other members survive a pause of the leader',
  failureTitle: 'A lease that was renewed in time expired after the leader was paused',
  category: 'locks',
  trigger: 'fault',
  isSentByKubernetes: false,
  needs: ['pause', 'leader', 'ownStore'],
  seconds: 17,
  run: async (stage) => {
    const { cluster, random } = stage;
    const ttlSeconds = 5;
    const canCut = cluster.capabilities.has('partition');
    const rounds = canCut ? 1 : 2;
    const leases = await Promise.all(
      Array.from({ length: LEASE_COUNT }, (_, i) => grant(stage, ttlSeconds, `leased-${i}`)),
    );
    for (let round = 0; round < rounds; round += 1) {
      const { leader, followers } = await stage.roles();
      const name = stage.names[leader]!;
      await Promise.all(leases.map((lease) => renew(stage, lease, ttlSeconds, leader)));
      // If it can be cut off, the leader resumes just before the leases expire by its own clock. It
      // then finds them expired while it is running normally, and has not heard of its successor.
      const pauseMs = ttlSeconds * 1_000 + (canCut ? -EARLY_MS : random.integer(1_500));
      const resumeMs = performance.now() + pauseMs;
      await Promise.all([cluster.pause(name), canCut && cutOff(stage, leader)]);
      const stop = new AbortController();
      const options = { ttlSeconds, endpoints: followers, stop: stop.signal };
      const renewing = keepAlive(stage, leases, options);
      await stage.sleep(resumeMs - performance.now());
      await cluster.resume(name);
      if (canCut) await stage.sleep(ISOLATED_MS).then(() => cluster.mendAll());
      await Promise.race([renewing, stage.sleep(canCut ? REVOKE_TIMEOUT_MS : 1_500)]);
      stop.abort();
      const early = await renewing;
      if (early !== undefined) return confirm(stage, early, followers[0]!);
      const now = performance.now();
      if (leases.every(({ aliveUntilMs }) => aliveUntilMs < now)) {
        return noVerdict('no renewal succeeded while the leader was paused');
      }
    }
    const now = performance.now();
    const renewed = leases.filter(({ aliveUntilMs }) => aliveUntilMs > now).length;
    return pass({ 'renewed leases': renewed, pauses: rounds });
  },
};

/** Tests that the reported TTL stays near the granted TTL; a leader change adds one election. */
const remainingTtlTest: Situation = {
  name: 'remaining-time-while-leaders-change',
  promise: 'No member reports a remaining TTL longer than the granted TTL',
  failureTitle: 'A lease reported an impossible remaining TTL during a leader change',
  category: 'api',
  trigger: 'administrator',
  isSentByKubernetes: false,
  needs: ['moveLeader', 'leader', 'ownStore'],
  seconds: 8,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    const ttlSeconds = 60 + random.integer(100);
    const { id } = await grant(stage, ttlSeconds, 'leased');
    const stop = new AbortController();
    const failures: FailVerdict[] = [];
    let [answers, moves] = [0, 0];
    const polling = Array.from({ length: 3 * names.length }, async (_, i) => {
      const endpoint = i % names.length;
      while (!stop.signal.aborted) {
        const query = await client.leaseTimeToLive({ lease: id }, { endpoint, timeoutMs: 2_000 });
        if (query.type !== 'ok') continue;
        answers += 1;
        const seconds = query.value.ttlSeconds;
        if (seconds >= 0 && seconds <= 2 * ttlSeconds) continue;
        const expected = `at most ${ttlSeconds} s plus one election timeout`;
        failures.push(violation(`${seconds} s left`, expected, { step: query }));
      }
    });
    for (let i = 0; i < 12 && failures.length === 0; i += 1) {
      const { leader, followers } = await stage.roles();
      if (followers.length === 0) break;
      const next = names[random.pick(followers)]!;
      const { memberId } = await cluster.status(next);
      const outcome = await client.moveLeader(memberId, { endpoint: leader });
      if (outcome.type === 'ok') moves += 1;
      await stage.sleep(100);
    }
    stop.abort();
    await Promise.all(polling);
    return failures[0] ?? pass({ answers, 'changes of the leader': moves });
  },
};

export const leaseSituations: readonly Situation[] = [
  pausedLeader,
  remainingTtlTest,

  revokedWhileRenewed,
  ...leaseExpirySituations,
];
