/**
 * One direction of a proxied connection, which can be open, delayed, throttled or cut.
 *
 * Invariant: bytes arrive complete and in order, as TCP guarantees. At most `HELD_BYTES_MAX` are
 * buffered here, so the sender sees the same backpressure as on a real slow link.
 */
import type { Socket } from 'node:net';

import type { LinkShape } from '../target';

/** The kinds of traffic shaping that a TCP proxy can implement. */
export type FlowShape = Pick<LinkShape, 'delayMs' | 'jitterMs' | 'bytesPerSecond'>;

interface QueuedChunk {
  readonly chunk: Buffer;
  dueMs: number;
}

/** Most bytes to buffer: roughly the bandwidth-delay product of a long, fast link. */
export const HELD_BYTES_MAX = 1_048_576;

export function latencyMs({ delayMs = 0, jitterMs = 0 }: FlowShape, random: () => number): number {
  return Math.max(0, delayMs + (2 * random() - 1) * jitterMs);
}

export class LinkFlow {
  private readonly queue: QueuedChunk[] = [];
  private heldBytes = 0;
  private isOpen = false;
  private hasEnded = false;
  private hasDelayedBytes = false;
  private shape: FlowShape = {};
  /** Time at which the link will have transmitted all bytes accepted so far. */
  private freeAtMs = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly source: Socket,
    private readonly sink: Socket,
    /** Returns a random number in [0, 1). */
    private readonly random: () => number,
  ) {
    source.on('data', (chunk: Buffer) => this.accept(chunk));
    source.on('end', () => {
      this.hasEnded = true;
      this.flush();
    });
    sink.on('drain', () => this.flush());
    source.pause();
  }

  /** Whether the fault affected traffic: bytes are blocked by a cut, or were delayed. */
  get hasAffectedTraffic(): boolean {
    return this.isOpen ? this.hasDelayedBytes : this.heldBytes + this.source.readableLength > 0;
  }

  /** Opens or cuts the link and sets its delay and bandwidth. */
  set(isOpen: boolean, shape: FlowShape): void {
    this.isOpen = isOpen;
    if (shape === this.shape) return this.flush();
    this.hasDelayedBytes = false;
    this.shape = shape;
    this.freeAtMs = 0;
    // Shorten the delay of queued bytes to what the new settings allow.
    const latestMs = performance.now() + (shape.delayMs ?? 0) + (shape.jitterMs ?? 0);
    for (const queued of this.queue) queued.dueMs = Math.min(queued.dueMs, latestMs);
    this.flush();
  }

  close(): void {
    clearTimeout(this.timer);
    this.queue.length = 0;
    this.heldBytes = 0;
  }

  private accept(chunk: Buffer): void {
    const nowMs = performance.now();
    const { delayMs = 0, jitterMs = 0, bytesPerSecond = Infinity } = this.shape;
    this.hasDelayedBytes ||= delayMs + jitterMs > 0 || bytesPerSecond < Infinity;
    const latency = latencyMs(this.shape, this.random);
    this.freeAtMs = Math.max(this.freeAtMs, nowMs) + (chunk.length / bytesPerSecond) * 1_000;
    // Preserve order: no chunk is delivered before its predecessor.
    const dueMs = Math.max(this.freeAtMs + latency, this.queue.at(-1)?.dueMs ?? 0);
    this.queue.push({ chunk, dueMs });
    this.heldBytes += chunk.length;
    this.flush();
  }

  private flush(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    const nowMs = performance.now();
    while (this.isOpen && this.queue.length > 0) {
      const { chunk, dueMs } = this.queue[0]!;
      if (dueMs > nowMs) {
        this.timer = setTimeout(() => this.flush(), dueMs - nowMs);
        break;
      }
      if (this.sink.writableNeedDrain || this.sink.destroyed) break;
      this.queue.shift();
      this.heldBytes -= chunk.length;
      this.sink.write(chunk);
    }
    if (this.isOpen && this.hasEnded && this.queue.length === 0) this.sink.end();
    if (this.isOpen && this.heldBytes < HELD_BYTES_MAX) this.source.resume();
    else this.source.pause();
  }
}
