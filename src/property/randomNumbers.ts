/** Seeded random numbers for stores, and the draws that the generators of plans share. */

import type { Random } from 'fast-check';

/** Deterministic random numbers for a store. They only spread timeouts, so splitmix32 is enough. */
export function randomNumbers(seed: number): () => number {
  let state = seed | 0;
  return () => {
    state = (state + SPLITMIX_STEP) | 0;
    return mixBits(state);
  };
}

const SPLITMIX_STEP = 0x9e3779b9;

/** Returns the first random number for a seed without creating a generator. */
export function firstRandomNumber(seed: number): number {
  return mixBits(((seed | 0) + SPLITMIX_STEP) | 0);
}

function mixBits(state: number): number {
  let bits = state ^ (state >>> 16);
  bits = Math.imul(bits, 0x21f0aaad);
  bits ^= bits >>> 15;
  bits = Math.imul(bits, 0x735a2d97);
  return ((bits ^ (bits >>> 15)) >>> 0) / 2 ** 32;
}

export function oneIn(random: Random, count: number): boolean {
  return random.nextInt(1, count) === 1;
}

export function pick<T>(random: Random, from: readonly T[]): T {
  return from[random.nextInt(0, from.length - 1)]!;
}

/** Returns a number from 1 to `max`: uniform half of the time, otherwise log-uniform. */
export function randomDuration(random: Random, max: number): number {
  if (random.nextInt(0, 1) === 0) return random.nextInt(1, Math.max(1, max));
  const magnitude = random.nextInt(0, Math.floor(Math.log2(Math.max(1, max))));
  return Math.min(Math.max(1, max), random.nextInt(2 ** magnitude, 2 ** (magnitude + 1) - 1));
}
