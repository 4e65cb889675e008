/**
 * Paces garbage collection in a member, whose live heap is about a dozen megabytes.
 *
 * V8 lets such a small heap grow fourfold, and its young generation to 32 MiB or more. Under light
 * load that wastes a quarter of a member's memory, but many clients need the headroom. V8 also
 * counts off-heap buffers, so a few 1 MiB values trigger a full GC, costing a fifth of the CPU
 * time. The growth allowance is therefore set in bytes, and follows the load.
 *
 * Heaps of `ALLOWANCE_BYTES_MAX` or more are left to V8. Smaller ones grow by the allowance, or by
 * V8's minimum step if larger. The heap size is sampled, so it may be outdated for one GC;
 * `PERCENT_MAX` bounds the resulting error.
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { MIB } from '../helpers/sizes';

const SAMPLE_INTERVAL_MS = 250;
/** Most that the heap may grow between GCs. More saves no CPU time, even with 1 MiB values. */
export const ALLOWANCE_BYTES_MAX = 48 * MIB;
/** Least that the heap may grow between GCs. With less, memory would vary with value size. */
export const ALLOWANCE_BYTES_MIN = 24 * MIB;
/** Factor by which the allowed growth shrinks per sample; slow, to bridge gaps between bursts. */
const DECAY_FACTOR = 0.95;
/** Maximum heap growth in percent, based on V8's own largest growth factor of four. */
const PERCENT_MAX = 400;

/** Returns the value for V8's `--heap-growing-percent`; 0 selects V8's default. */
export function growthPercent(heapBytes: number, allowanceBytes: number): number {
  if (heapBytes >= ALLOWANCE_BYTES_MAX) return 0;
  return Math.min(PERCENT_MAX, Math.floor((100 * allowanceBytes) / heapBytes));
}

/**
 * Tunes garbage collection on an unreferenced timer until the returned function is called.
 * `wantedBytes` returns how much heap growth between two GCs the current load needs.
 */
export function paceCollector(wantedBytes: () => number): () => void {
  const setPercent = flagSetter('--heap-growing-percent', 0);
  // The young generation's maximum size is fixed at startup, but its growth factor is not.
  const setFactor = flagSetter('--semi-space-growth-factor', 2);
  let allowanceBytes = 0;
  const sample = (): void => {
    const decayedBytes = Math.max(ALLOWANCE_BYTES_MIN, DECAY_FACTOR * allowanceBytes);
    allowanceBytes = Math.min(ALLOWANCE_BYTES_MAX, Math.max(decayedBytes, wantedBytes()));
    const percent = growthPercent(getHeapStatistics().used_heap_size, allowanceBytes);
    // Stop growing the young generation at a quarter of the allowance (8 MiB under light load).
    const hasHeadroom = youngCapacityBytes() > allowanceBytes / 4;
    setPercent(percent);
    setFactor(percent > 0 && hasHeadroom ? 1 : 2);
  };
  sample();
  const timer = setInterval(sample, SAMPLE_INTERVAL_MS);
  timer.unref();
  return () => {
    clearInterval(timer);
    setPercent(0);
    setFactor(2);
  };
}

function youngCapacityBytes(): number {
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}

/** Returns a setter for a V8 flag, which skips unchanged values. */
function flagSetter(name: string, defaultValue: number): (value: number) => void {
  let current = defaultValue;
  return (value) => {
    if (value !== current) setFlagsFromString(`${name}=${value}`);
    current = value;
  };
}
