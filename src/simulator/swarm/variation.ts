/**
 * Variations of a plan: the same cluster with a similar schedule and other random draws. Seed
 * `17~3` is variation 3 of seed 17, and `17~3~1` is a variation of that; each is reproducible.
 */
import { type SimFault, durationOf } from '../plan/faults';
import type { SimPlan } from '../plan/plan';
import { prng, type Prng } from '../plan/prng';

/** Returns the seed that a variation derives from; undefined if `seed` is not a variation. */
export function parentSeedOf(seed: string): string | undefined {
  return /^(.+)~\d+$/.exec(seed)?.[1];
}

/** Maximum shift of a fault's start time. */
const SHIFT_MS = 300;
/** Jitter when a fault is moved to the end of another fault. */
const JITTER_MS = 40;
const FAULTS_MAX = 20;

/** Whether plans cap the number of such faults, so that a variation must not duplicate one. */
function isCountCapped(fault: SimFault): boolean {
  if (fault.kind === 'hunt') return fault.action === 'change';
  return fault.kind === 'damage' || fault.kind === 'membership';
}

type Mutation = (
  faults: readonly SimFault[],
  random: Prng,
  safetyMs: number,
) => readonly SimFault[];

const mutations: readonly Mutation[] = [
  (faults) => faults,
  (faults, random) =>
    faults.map((fault) => ({ ...fault, atMs: fault.atMs + random.between(-SHIFT_MS, SHIFT_MS) })),
  (faults, random) => faults.filter(() => random.chance(0.75)),
  chainTwoFaults,
  repeatOneFault,
];

export function varyPlan(plan: SimPlan, seed: string): SimPlan {
  const random = prng(seed, 'variation');
  const { safetyMs } = plan.options;
  const faults = random
    .pick(mutations)(plan.faults, random, safetyMs)
    .map((fault) => ({ ...fault, atMs: Math.min(Math.max(fault.atMs, 0), safetyMs - 1) }))
    .sort((a, b) => a.atMs - b.atMs);
  return { ...plan, seed, faults };
}

/** Moves one fault so that it starts as another ends. */
function chainTwoFaults(faults: readonly SimFault[], random: Prng): readonly SimFault[] {
  if (faults.length < 2) return faults;
  const [movedIndex, anchor] = [random.below(faults.length), faults[random.below(faults.length)]!];
  const endMs = anchor.atMs + durationOf(anchor);
  const atMs = endMs + random.between(-JITTER_MS, JITTER_MS);
  return faults.map((fault, i) => (i === movedIndex ? { ...fault, atMs } : fault));
}

function repeatOneFault(
  faults: readonly SimFault[],
  random: Prng,
  safetyMs: number,
): readonly SimFault[] {
  const repeatable = faults.filter((fault) => !isCountCapped(fault));
  if (repeatable.length === 0 || faults.length >= FAULTS_MAX) return faults;
  return [...faults, { ...random.pick(repeatable), atMs: random.below(safetyMs) }];
}
