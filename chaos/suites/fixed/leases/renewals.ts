/** Scripted lease tests: paused leaders and leader changes. */
import {
  allOf,
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type FailVerdict,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { Background } from '../../../stage/background';
import type { Situation } from '../../harness/situation';
import { cutOff } from '../snapshots/leftBehind';
import { grant, valueAt, renew, countAlive, type LeasedKey } from './leasedKeys';

/** etcd revokes 16 leases at a time, and turns to the others when those requests time out. */
const LEASE_COUNT = 20;
const renewalPace = { count: LEASE_COUNT, pauseMs: 500 };
const REVOKE_TIMEOUT_MS = 8_000;
/** etcd looks for expired leases every 500 ms, and once right after it resumes. */
const EARLY_MS = 300;
const ISOLATED_MS = 1_200;

const isEarly = ({ early }: LeasedKey): boolean => early !== undefined;

/** Confirms an early expiry: the lease is certainly gone only if its key is gone too. */
async function confirm(stage: Stage, lease: LeasedKey, endpoint: number): Promise<TestVerdict> {
  const { actual, step } = lease.early!;
  const value = await valueAt(stage, lease.key, endpoint);
  if (value !== 'nothing') return suspiciousVerdict(`${actual}, but its key still exists`);
  return violation(actual, 'a live lease, because it was renewed in time', { step });
}

/** Tests that a resumed leader does not expire leases that its successor kept renewing. */
const pausedLeader: Situation = {
  name: 'leases-while-the-leader-sleeps',
  promise: 'Leases that are renewed at other members survive a pause of the leader',
  failureTitle: 'A lease that was renewed in time expired after the leader was paused',
  category: 'locks',
  trigger: 'fault',
  needs: ['pause', 'leader', 'ownStore'],
  seconds: 17,
  run: async (stage) => {
    const { cluster, random } = stage;
    const ttlSeconds = 5;
    const canCut = cluster.capabilities.has('partition');
    const rounds = canCut ? 1 : 2;
    const leases = await Promise.all(
      Array.from({ length: LEASE_COUNT }, (_, i) => grant(stage, `leased-${i}`, { ttlSeconds })),
    );
    const renewAt = (endpoint: number, lease: LeasedKey): Promise<void> =>
      renew(stage, lease, { endpoint, timeoutMs: 1_500 });
    let takenOver = 0;
    for (let round = 0; round < rounds; round += 1) {
      const { leader, followers } = await stage.roles();
      const name = stage.names[leader]!;
      await Promise.all(leases.map((lease) => renewAt(leader, lease)));
      // If it can be cut off, the leader resumes just before the leases expire by its own clock. It
      // then finds them expired while it is running normally, and has not heard of its successor.
      const pauseMs = ttlSeconds * 1_000 + (canCut ? -EARLY_MS : random.integer(1_500));
      const resumeMs = performance.now() + pauseMs;
      await Promise.all([cluster.pause(name), canCut && cutOff(stage, leader)]);
      const oldEndMs = performance.now() + ttlSeconds * 1_000;
      await using renewers = new Background(stage, renewalPace, (i, turn) =>
        renewAt(followers[(i + turn) % followers.length]!, leases[i]!),
      );
      await stage.sleep(resumeMs - performance.now());
      await cluster.resume(name);
      if (canCut) await stage.sleep(ISOLATED_MS);
      takenOver += leases.filter(({ aliveUntilMs }) => aliveUntilMs > oldEndMs).length;
      if (canCut) await cluster.mendAll();
      await stage.becomesTrue(canCut ? REVOKE_TIMEOUT_MS : 1_500, () => leases.some(isEarly));
      await renewers.stop();
      const expired = leases.find(isEarly);
      if (expired !== undefined) return confirm(stage, expired, followers[0]!);
      if (countAlive(leases) === 0)
        return noVerdict('no renewal succeeded while the leader was paused');
    }
    return pass({
      'renewed leases': countAlive(leases),
      'renewals by a successor': takenOver,
      pauses: rounds,
    });
  },
};

/** Tests that the reported TTL stays near the granted TTL; a leader change adds one election. */
const remainingTtlTest: Situation = {
  name: 'remaining-time-while-leaders-change',
  promise: 'No member reports a remaining TTL longer than the granted TTL',
  failureTitle: 'A lease reported an impossible remaining TTL during a leader change',
  category: 'api',
  trigger: 'administrator',
  needs: ['moveLeader', 'leader', 'ownStore'],
  seconds: 8,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    const ttlSeconds = 60 + random.integer(100);
    const { id } = await grant(stage, 'leased', { ttlSeconds });
    let gone: FailVerdict | undefined;
    let tooLong: FailVerdict | undefined;
    let answers = 0;
    let moves = 0;
    await using pollers = new Background(stage, { count: 3 * names.length }, async (i) => {
      const options = { endpoint: i % names.length, timeoutMs: 2_000 };
      const step = await client.leaseTimeToLive({ lease: id }, options);
      if (step.type !== 'ok') return;
      answers += 1;
      const seconds = step.value.ttlSeconds;
      if (seconds >= 0 && seconds <= 2 * ttlSeconds) return;
      const expected = `at most ${ttlSeconds} s plus one election timeout`;
      if (seconds < 0) gone ??= violation(`${seconds} s left`, expected, { step });
      else tooLong ??= violation(`${seconds} s left`, expected, { step, cause: 'too-long' });
    });
    for (let i = 0; i < 12 && names.length > 1 && gone === undefined; i += 1) {
      const { leader, followers } = await stage.roles();
      const { memberId } = await cluster.status(names[random.pick(followers)]!);
      if ((await client.moveLeader(memberId, { endpoint: leader })).type === 'ok') moves += 1;
      await stage.sleep(100);
    }
    await pollers.stop();
    return allOf([gone, tooLong]) ?? pass({ answers, 'changes of the leader': moves });
  },
};

export const renewalSituations: readonly Situation[] = [pausedLeader, remainingTtlTest];
