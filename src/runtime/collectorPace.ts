/**
 * How much garbage may come together in a member, whose live heap is a dozen megabytes.
 *
 * V8 lets so small a heap grow to four times its size, and its young generation to 32 MiB or more:
 * under a light load that is a quarter of a member's memory, and saves no time. Many clients need
 * that room. V8 counts buffers, which lie outside of its heap, towards the growth that starts a
 * full collection: a few values of 1 MiB, and everything is collected again, in a fifth of the
 * processor time. So the room is measured in bytes here, and follows the load.
 *
 * Invariant: a heap of `ALLOWANCE_BYTES_MAX` or more is collected as V8 thinks best. A smaller one
 * grows by the allowance, or by V8's own least step where that is more. Sizes are looked at between
 * collections, so one that has grown a lot since may be measured once by its former size: the
 * largest factor bounds what that can come to.
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';

const MIB = 2 ** 20;
const LOOK_EVERY_MS = 250;
/** More saves no time, with values of 1 MiB either. */
export const ALLOWANCE_BYTES_MAX = 48 * MIB;
/** Large values on their way take as much anyway: with less, memory would follow their size. */
export const ALLOWANCE_BYTES_MIN = 24 * MIB;
/** Of an allowance after one look: a load is seen by samples, and some fall between its waves. */
const KEPT_SHARE = 0.95;
/** Four times the heap as V8's own largest factor, and the heap itself. */
const PERCENT_MAX = 400;

/** What V8 is told: by how many percent of itself a heap may grow; 0 leaves it to V8. */
export function growthPercent(heapBytes: number, allowanceBytes: number): number {
  if (heapBytes >= ALLOWANCE_BYTES_MAX) return 0;
  return Math.min(PERCENT_MAX, Math.floor((100 * allowanceBytes) / heapBytes));
}

/**
 * For the whole process; `wantedBytes` is the allowance that the load calls for at the moment.
 * Ends when the returned function is called; keeps nothing running.
 */
export function paceCollector(wantedBytes: () => number): () => void {
  const tellPercent = flag('--heap-growing-percent', 0);
  // The largest size of the young generation is fixed when a process starts; its growth is not.
  const tellFactor = flag('--semi-space-growth-factor', 2);
  let allowanceBytes = 0;
  const look = (): void => {
    const keptBytes = Math.max(ALLOWANCE_BYTES_MIN, KEPT_SHARE * allowanceBytes);
    allowanceBytes = Math.min(ALLOWANCE_BYTES_MAX, Math.max(keptBytes, wantedBytes()));
    const percent = growthPercent(getHeapStatistics().used_heap_size, allowanceBytes);
    // The halves of the young generation double until then: to 8 MiB under a light load.
    const hasRoom = youngRoomBytes() > allowanceBytes / 4;
    tellPercent(percent);
    tellFactor(percent > 0 && hasRoom ? 1 : 2);
  };
  look();
  const timer = setInterval(look, LOOK_EVERY_MS);
  timer.unref();
  return () => {
    clearInterval(timer);
    tellPercent(0);
    tellFactor(2);
  };
}

function youngRoomBytes(): number {
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}

/** Sets a flag of V8 when its value changes. */
function flag(name: string, usual: number): (value: number) => void {
  let told = usual;
  return (value) => {
    if (value !== told) setFlagsFromString(`${name}=${value}`);
    told = value;
  };
}
