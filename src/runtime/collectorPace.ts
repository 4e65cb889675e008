/**
 * How much garbage may come together in a member, whose live heap is a dozen megabytes.
 *
 * V8 lets so small a heap grow to four times its size, and its young generation to 32 MiB or more:
 * under a light load that is half of a member's memory, and saves no time. A heavy load needs that
 * room and more. V8 counts buffers, which lie outside of its heap, towards the growth that starts a
 * full collection: a few values of 1 MiB, and everything is collected again, in a fifth of the
 * processor time. So the room is measured in bytes here, and follows the load.
 *
 * Invariant: a heap of `ALLOWANCE_BYTES_MAX` or more is collected as V8 thinks best. A smaller one
 * grows by the allowance, by a third of itself, or by V8's own least step, whichever is most. Sizes
 * are looked at between collections, so one that has grown a lot since may be measured once by its
 * former size: the largest factor bounds what that can come to.
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';

const MIB = 2 ** 20;
const LOOK_EVERY_MS = 250;
/** More saves no time, with values of 1 MiB either. */
export const ALLOWANCE_BYTES_MAX = 48 * MIB;
/** Of an allowance after one look: a load is seen by samples, and some fall between its waves. */
const KEPT_SHARE = 0.95;
/** A collection takes time by the size of the heap, so the growth keeps in step with it. */
const PERCENT_MIN = 33;
/** Four times the heap as V8's own largest factor, and the heap itself. */
const PERCENT_MAX = 400;
/** The halves of the young generation double until they have more room than this: to 4 MiB. */
const YOUNG_BYTES_MIN = 3 * MIB;

/** What V8 is told: by how many percent of itself a heap may grow; 0 leaves it to V8. */
export function growthPercent(heapBytes: number, allowanceBytes: number): number {
  if (heapBytes >= ALLOWANCE_BYTES_MAX) return 0;
  const percent = Math.floor((100 * allowanceBytes) / heapBytes);
  return Math.max(PERCENT_MIN, Math.min(PERCENT_MAX, percent));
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
    const keptBytes = KEPT_SHARE * allowanceBytes;
    allowanceBytes = Math.min(ALLOWANCE_BYTES_MAX, Math.max(keptBytes, wantedBytes()));
    const percent = growthPercent(getHeapStatistics().used_heap_size, allowanceBytes);
    const hasRoom = youngRoomBytes() > Math.max(YOUNG_BYTES_MIN, allowanceBytes / 4);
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
