/** The arbitraries that a test passes in. */

import type { Arbitrary } from 'fast-check';

/**
 * A fast-check arbitrary, typed structurally rather than by its class.
 *
 * A test may use a different fast-check version than this package, or load it as ESM instead of
 * CommonJS. The classes have private members, so TypeScript treats them as different types even
 * though they are compatible.
 */
export interface ValueArbitrary<T> {
  /** Generates a value. Any fast-check arbitrary also has the other methods that are needed. */
  generate(random: never, biasFactor: number | undefined): { readonly value: T };
}

/** A fixed value, or an arbitrary from which each plan draws one. */
export type Drawable<T> = T | ValueArbitrary<T>;

export function isArbitrary(value: unknown): value is ValueArbitrary<unknown> {
  return typeof (value as Partial<Arbitrary<unknown>> | undefined)?.generate === 'function';
}

/** Returns the value, unless plans draw it. */
export function fixedOf<T>(value: Drawable<T> | undefined): T | undefined {
  return isArbitrary(value) ? undefined : value;
}

/** Checks that the given values are fast-check arbitraries, from any copy of the library. */
export function requireArbitraries<T>(
  arbitraries: Readonly<Record<string, ValueArbitrary<T>>>,
): Readonly<Record<string, Arbitrary<T>>> {
  for (const [name, arbitrary] of Object.entries(arbitraries)) {
    if (isArbitrary(arbitrary)) continue;
    throw new TypeError(`"${name}" needs a fast-check arbitrary, got ${typeof arbitrary}`);
  }
  return arbitraries as unknown as Readonly<Record<string, Arbitrary<T>>>;
}
