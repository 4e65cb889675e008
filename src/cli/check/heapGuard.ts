/** Stops reading a history before the heap is full and V8 aborts with a cryptic error. */

import { HistoryError } from '../../history';
import { collectGarbage } from '../../base/runtime/collectGarbage';
import { heapUse } from '../../base/runtime/heapUse';
import { MIB } from '../../base/helpers/sizes';

/** The share of the heap that reading may fill; the rest is for checking the operations. */
const READ_SHARE = 0.75;
/** Heap to keep free: V8 aborts about 10 MiB below its limit, and one chunk can add 10 MiB. */
const FREE_BYTES_MIN = 24 * MIB;
/** Checking a history needs this multiple of the memory that reading it takes. */
const GROWTH_FACTOR = 2.5;

/** There is not enough memory for a history. The message does not include the file name. */
export class HeapLimitError extends HistoryError {
  constructor(message: string) {
    super('limit', message);
  }
}

/** Returns the heap budget for reading a history: at least half, so that tiny heaps still work. */
function liveBytesMax(limitBytes: number): number {
  return Math.max(limitBytes / 2, Math.min(READ_SHARE * limitBytes, limitBytes - FREE_BYTES_MIN));
}

export class HeapGuard {
  private lines = 0;
  private characters = 0;
  /** Heap usage above which a GC is forced, to find out how much of the heap is live. */
  private gcThreshold = 0;

  /** `bytes` is the size of the file, if it is known. */
  constructor(private readonly bytes: number | undefined) {}

  /** Call after each chunk. Throws a `HeapLimitError` with a suggested size if the heap is full. */
  checkHeap(characters: number, lineEnds: number): void {
    this.lines += lineEnds;
    this.characters += characters;
    const { usedBytes, limitBytes } = heapUse();
    const bytesMax = liveBytesMax(limitBytes);
    if (usedBytes <= Math.max(bytesMax, this.gcThreshold)) return;
    collectGarbage();
    const liveBytes = heapUse().usedBytes;
    this.gcThreshold = Math.min((liveBytes + limitBytes) / 2, limitBytes - FREE_BYTES_MIN);
    if (liveBytes > bytesMax) throw this.limitError(liveBytes, limitBytes);
  }

  private limitError(liveBytes: number, limit: number): HeapLimitError {
    const [used, most] = [liveBytes, limit].map((bytes) => Math.round(bytes / MIB));
    const shareRead = this.bytes === undefined ? 1 : Math.min(1, this.characters / this.bytes);
    const neededMib = Math.ceil((GROWTH_FACTOR * liveBytes) / shareRead / MIB / 100) * 100;
    const hint = this.bytes === undefined ? 'MIB' : neededMib;
    return new HeapLimitError(
      `the history does not fit into memory: the heap holds ${used} of at most ${most} ` +
        `MiB at line ${this.lines + 1}; raise the limit: NODE_OPTIONS=--max-old-space-size=${hint}`,
    );
  }
}
