/**
 * Ends the reading of a history before the heap is full: V8 would end the process without a word
 * that a user understands.
 */

import { HistoryError } from '../../history';
import { collectGarbage } from '../../runtime/collectGarbage';
import { heapUse } from '../../runtime/heapUse';

const mib = 1024 * 1024;
/** What is read must leave room to pair the operations, and to judge them. */
const shareMax = 0.75;
/** V8 ends a process some 10 MiB below its limit, and one piece of a file can add as much. */
const freeBytesMin = 24 * mib;
/** A history that fits needs this much more than it holds while it is read. */
const spare = 1.6;

/** There is not enough memory for a history; the message has no name of the file. */
export class NoRoom extends HistoryError {
  constructor(message: string) {
    super('limit', message);
  }
}

/** Half of the smallest heaps stays usable, so that short histories are still read there. */
function aliveBytesMax(limitBytes: number): number {
  return Math.max(limitBytes / 2, Math.min(shareMax * limitBytes, limitBytes - freeBytesMin));
}

export class ReadingRoom {
  private lines = 0;
  private characters = 0;
  /** Above this the heap may be full, of garbage or not. */
  private doubtfulBytes = 0;

  /** `bytes`: the size of the file, where it is known. */
  constructor(private readonly bytes: number | undefined) {}

  /** After each piece. @throws NoRoom that says how much would do. */
  look(characters: number, lineEnds: number): void {
    this.lines += lineEnds;
    this.characters += characters;
    const { usedBytes, limitBytes } = heapUse();
    const mostBytes = aliveBytesMax(limitBytes);
    if (usedBytes <= Math.max(mostBytes, this.doubtfulBytes)) return;
    collectGarbage();
    const alive = heapUse().usedBytes;
    this.doubtfulBytes = Math.min((alive + limitBytes) / 2, limitBytes - freeBytesMin);
    if (alive > mostBytes) throw this.full(alive, limitBytes);
  }

  private full(alive: number, limit: number): NoRoom {
    const [held, most] = [alive, limit].map((bytes) => Math.round(bytes / mib));
    const share = this.bytes === undefined ? 1 : Math.min(1, this.characters / this.bytes);
    const wanted = Math.ceil((spare * alive) / share / mib / 100) * 100;
    const hint = this.bytes === undefined ? 'MIB' : wanted;
    return new NoRoom(
      `it is too large for the memory of this process: the heap holds ${held} of at most ${most} ` +
        `MiB at line ${this.lines + 1}; give Node more: NODE_OPTIONS=--max-old-space-size=${hint}`,
    );
  }
}
