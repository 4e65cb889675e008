/**
 * V8 heap settings for threads that run many simulations in a row.
 *
 * A simulation lives for about 0.1 s and produces about 20 MB of garbage. With V8's defaults, one
 * or two minor GCs copy its live objects, on helper threads that compete with other simulations.
 * With a larger young generation most simulations finish first, which saves 10% of the CPU time.
 *
 * Full GCs are made rarer too, because each discards the optimized code of closures that do not
 * exist at that moment, which then run interpreted until they are recompiled.
 */
import { setFlagsFromString } from 'node:v8';

/** Node command-line flags that let a 15 MB heap grow to 165 MB, plus the young generation. */
export const heapRoomFlags: readonly string[] = [
  '--heap-growing-percent=1000',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--no-parallel-scavenge',
];

const defaultFlags: readonly string[] = [
  '--heap-growing-percent=0',
  '--min-semi-space-size=0',
  '--max-semi-space-size=0',
  '--parallel-scavenge',
];

/** Gives new threads larger heaps, until the returned function is called. */
export function enlargeThreadHeaps(): () => void {
  for (const flag of heapRoomFlags) setFlagsFromString(flag);
  return () => {
    for (const flag of defaultFlags) setFlagsFromString(flag);
  };
}
