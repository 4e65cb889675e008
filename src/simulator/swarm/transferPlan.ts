/**
 * A plan in which each membership change meets a leadership transfer, usually to the very member
 * that is added, promoted, demoted or removed. The transfer comes just before or after the change,
 * and a delay keeps one of them pending until the other arrives.
 */
import { directedPlan } from './directedPlan';
import { SPARE_MEMBERS, type SwarmOptions } from './randomPlan';
import type { MembershipFault, SimFault } from '../plan/faults';
import type { SimPlan } from '../plan/plan';
import { prng, type Prng } from '../plan/prng';

/** The first leader is elected within this time. */
const FIRST_ROUND_MS = 900;
const ROUND_MS = 600;
/** A little longer than the election timeout, after which a leader abandons a transfer. */
const TIMED_OUT_MS = 300;

type Change = MembershipFault['change'];

export function transferPlan(seed: string, options: SwarmOptions): SimPlan {
  const random = prng(seed, 'nemesis');
  const members = options.members ?? random.pick([2, 3, 3, 4, 5]);
  const safetyMs = options.safetyMs ?? FIRST_ROUND_MS + 4 * ROUND_MS;
  const faults: SimFault[] = [];
  let newest = members;
  // A demotion leaves the member records unchanged, so they cannot protect the last voter.
  let votersLeft = members;
  let change: Change | undefined;
  for (let atMs = FIRST_ROUND_MS; atMs + ROUND_MS <= safetyMs; atMs += ROUND_MS) {
    change = drawChange(random, change, votersLeft > 1);
    if (change === 'remove' || change === 'demote') votersLeft--;
    const isAdded = change === 'add' || change === 'addLearner' || change === 'replace';
    if (isAdded) newest = Math.min(newest + 1, members + SPARE_MEMBERS);
    const target = random.between(1, newest);
    const isNewestAffected = change === 'replace' ? random.chance(0.5) : isAdded;
    const affected = isNewestAffected || change === 'promote' ? newest : target;
    const transferee = random.chance(0.75) ? affected : random.between(1, newest);
    const asked = random.chance(0.8) ? 'leader' : random.between(1, members);
    faults.push(
      { kind: 'membership', atMs, change, target, asked, forMs: 0 },
      ...drawOverlap(random, transferee, members, atMs),
    );
  }
  const plan = directedPlan(seed, options, {
    members,
    safetyMs,
    faults: faults.slice(0, options.faultsMax),
    world: {
      network: { delayUsMax: random.pick([1_000, 5_000]), ordered: random.chance(0.5) },
      disk: { syncUsMin: 200, syncUsMax: random.pick([500, 8_000]) },
      member: { preVote: random.chance(0.5), requestTimeoutMs: 1_000 },
    },
    clients: { operationsPerSecond: random.pick([2, 20]) },
  });
  return { ...plan, spares: SPARE_MEMBERS };
}

function drawChange(random: Prng, previous: Change | undefined, mayShrink: boolean): Change {
  if (previous === 'addLearner' && random.chance(0.6)) return 'promote';
  if (mayShrink && random.chance(0.5)) return random.pick(['remove', 'demote']);
  return random.pick(['add', 'addLearner', 'addLearner', 'replace']);
}

/** Draws a transfer that overlaps the change at `changeMs`, and the delay that makes it so. */
function drawOverlap(random: Prng, target: number, members: number, changeMs: number): SimFault[] {
  const how = random.pick([{}, {}, { retries: true }, { asked: random.between(1, members) }]);
  const transfer = { kind: 'transfer', target, ...how, forMs: 0 } as const;
  const lateTimeoutNow = { kind: 'catch', target, message: 'timeoutNow', count: 5 } as const;
  if (random.chance(0.2)) {
    // The transfer times out before the change, and its TimeoutNow arrives during or after it.
    const atMs = changeMs - TIMED_OUT_MS;
    const forMs = TIMED_OUT_MS + random.pick([5, 20, 100]);
    return [
      { ...lateTimeoutNow, atMs, forMs },
      { ...transfer, atMs: atMs + 1 },
    ];
  }
  const [atMs, forMs] = [changeMs - 5, random.between(20, 400)];
  const delay = random.pick<SimFault[]>([
    [],
    [{ kind: 'hold', atMs, target, direction: random.pick(['from', 'to']), forMs }],
    [{ ...lateTimeoutNow, atMs, forMs }],
    [{ kind: 'slowDisk', atMs, target, syncMs: 50, forMs }],
    [{ kind: 'crash', atMs, target, downMs: forMs }],
  ]);
  const offsetMs = random.pick([-2, 0.1, 0.1, 0.1, 1, 3, 10, 60]);
  return [...delay, { ...transfer, atMs: changeMs + offsetMs }];
}
