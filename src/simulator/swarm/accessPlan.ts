/**
 * A plan in which users with different permissions use keys, leases, watches and transactions while
 * root changes the rules. The log is short and members fall behind, so they learn of users and
 * leases from snapshots, check requests against old rules, and restart. They also defragment.
 */
import { directedPlan } from './directedPlan';
import { drawTarget, type SwarmOptions } from './randomPlan';
import { drawSetup, drawUserRequest } from './userWorkload';
import type { SimFault } from '../plan/faults';
import type { SimPlan } from '../plan/plan';
import { prng, type Prng } from '../plan/prng';
import type { PlannedUserRequest } from '../plan/userRequests';

/** By this time the first leader has usually been elected, and has enabled auth. */
const SETUP_MS = 550;
const REQUESTS_PER_SECOND = 120;
const DEFRAGMENT_CHANCE = 0.02;

export function accessPlan(seed: string, options: SwarmOptions): SimPlan {
  const random = prng(seed, 'nemesis');
  const members = options.members ?? 3;
  const safetyMs = options.safetyMs ?? 2_500;
  const faults = Array.from({ length: random.between(1, 4) }, () =>
    drawFault(random, members, random.between(SETUP_MS, Math.max(SETUP_MS, safetyMs - 500))),
  );
  if (random.chance(0.3)) {
    // This member misses the setup, and so takes auth to be disabled, but its proposals get out.
    const target = random.between(1, members);
    const forMs = random.between(SETUP_MS, 1_500);
    faults.push({ kind: 'catch', atMs: 0, target, message: 'append', count: 100, forMs });
  }
  if (random.chance(0.4)) faults.push(...drawKillDuringSync(random, members, safetyMs));
  const plan = directedPlan(seed, options, {
    members,
    safetyMs,
    faults: faults.slice(0, options.faultsMax),
    world: {
      livenessMs: 10_000,
      network: { delayUsMax: random.pick([1_000, 10_000]), ordered: random.chance(0.5) },
      disk: { syncUsMin: 100, syncUsMax: 2_000, transactionMs: random.pick([1, 10, 50]) },
      member: {
        snapshotEntries: random.pick([20, 50]),
        catchUpEntries: random.pick([1, 10]),
        snapshotRetryMs: 100,
        snapshotStallMs: 1_000,
        leaseCheckpointMs: random.pick([300, 300_000]),
      },
    },
    clients: {},
  });
  const rate = options.operationsPerSecond ?? REQUESTS_PER_SECOND;
  const userRequests = drawRequests(prng(seed, 'users'), members, safetyMs, rate);
  return { ...plan, operations: [], userRequests };
}

function drawFault(random: Prng, members: number, atMs: number): SimFault {
  const target = drawTarget(random, members);
  const forMs = random.between(100, 700);
  const kind = random.pick(['crash', 'kill', 'partition', 'powerLoss', 'pause', 'transfer']);
  if (kind === 'crash' || kind === 'kill') return { kind, atMs, target, downMs: forMs };
  if (kind === 'partition') return { kind, atMs, shape: 'split', group: [target], forMs };
  if (kind === 'powerLoss') return { kind, atMs, downMs: 50 };
  if (kind === 'pause') return { kind, atMs, target, forMs };
  return { kind: 'transfer', atMs, target: random.between(1, members), forMs: 0 };
}

/** Kills a member with a slow disk, so that its next process finds files that are not synced. */
function drawKillDuringSync(random: Prng, members: number, safetyMs: number): SimFault[] {
  const target = random.between(1, members);
  const atMs = random.between(SETUP_MS, Math.max(SETUP_MS, safetyMs - 1_000));
  return [
    { kind: 'slowDisk', atMs, target, syncMs: 150, forMs: 1_000 },
    { kind: 'kill', atMs: atMs + random.between(300, 1_000), target, downMs: 20 },
  ];
}

function drawRequests(
  random: Prng,
  members: number,
  safetyMs: number,
  perSecond: number,
): PlannedUserRequest[] {
  const setup = drawSetup(random).map((call) => ({ atMs: 0, member: 'leader' as const, ...call }));
  const durationMs = Math.max(0, safetyMs - SETUP_MS);
  const requests = Array.from({ length: Math.round((perSecond * durationMs) / 1000) }, () => ({
    atMs: SETUP_MS + random.below(durationMs),
    member: random.between(1, members),
    ...(random.chance(DEFRAGMENT_CHANCE)
      ? { user: 'root', request: { f: 'defragment' } as const }
      : drawUserRequest(random)),
  }));
  return [...setup, ...requests.sort((a, b) => a.atMs - b.atMs)];
}
