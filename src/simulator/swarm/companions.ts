/**
 * Companion plans: short runs that combine features which the plan of a plain seed leaves out. They
 * have seeds of their own, such as `17+access`, so that the plan of seed 17 stays what it was.
 */
import { accessPlan } from './accessPlan';
import type { SwarmOptions } from './randomPlan';
import { transferPlan } from './transferPlan';
import type { SimPlan } from '../plan/plan';
import { prng } from '../plan/prng';

const companions = { access: accessPlan, transfer: transferPlan } as const;

export type CompanionKind = keyof typeof companions;

export const companionKinds = Object.keys(companions) as readonly CompanionKind[];

/** The share of a sweep's seeds that are followed by a companion plan. */
const COMPANION_SHARE = 0.16;

export function companionSeed(seed: string, kind: CompanionKind): string {
  return `${seed}+${kind}`;
}

/** Returns the plan of a companion seed; undefined for any other seed. */
export function companionPlan(seed: string, options: SwarmOptions): SimPlan | undefined {
  const kind = companionKinds.find((name) => seed.endsWith(companionSeed('', name)));
  return kind && companions[kind](seed, options);
}

/** Returns the companion seed that a sweep runs after `seed`, if there is one. */
export function drawCompanionSeed(seed: string, options: SwarmOptions = {}): string | undefined {
  const isRestricted = options.profile !== undefined || options.faults !== undefined;
  if (isRestricted || seed.includes('+')) return undefined;
  const random = prng(seed, 'companion');
  if (!random.chance(COMPANION_SHARE)) return undefined;
  return companionSeed(seed, random.pick(companionKinds));
}
