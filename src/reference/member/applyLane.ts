/**
 * Applies committed entries in order, a bounded number per event loop turn, so that heartbeats and
 * requests are still served during a long catch-up.
 *
 * It pauses while the state store is backlogged; the core then hands out no more entries, which
 * slows down followers and clients. Entries at or below the applied index are skipped, because
 * queued work may overlap an installed snapshot.
 */
import type { ApplyWork, Entry, Message } from '../raft/types';
import type { Runtime } from '../../base/runtime/runtime';

export interface ApplyLaneHandlers {
  readonly apply: (entry: Entry) => void;
  readonly acknowledge: (ack: Message) => void;
  /** Whether the state store is backlogged and cannot accept more writes. */
  readonly isBacklogged: () => boolean;
  /** Calls `run` once the state store accepts writes again. */
  readonly whenDrained: (run: () => void) => void;
  readonly failed: (error: unknown) => void;
}

export class ApplyLane {
  private queue: ApplyWork[] = [];
  /** Number of already applied entries in the first queued batch. */
  private position = 0;
  private isScheduled = false;
  private isStopped = false;
  private readonly onTurn = (): void => {
    this.isScheduled = false;
    this.applyBatch();
  };

  constructor(
    private readonly runtime: Runtime,
    private readonly batchEntries: number,
    private readonly handlers: ApplyLaneHandlers,
  ) {}

  push(work: ApplyWork): void {
    this.queue.push(work);
    this.schedule();
  }

  /** Resumes applying entries, e.g. after a snapshot replaced a backlogged state store. */
  resume(): void {
    if (this.queue.length > 0) this.schedule();
  }

  /** Whether no entries are queued and the state store can accept background work. */
  get isIdle(): boolean {
    return !this.isStopped && this.queue.length === 0 && !this.handlers.isBacklogged();
  }

  stop(): void {
    this.isStopped = true;
    this.queue = [];
  }

  private schedule(): void {
    if (this.isScheduled || this.isStopped) return;
    this.isScheduled = true;
    this.runtime.defer(this.onTurn);
  }

  private applyBatch(): void {
    let budget = this.batchEntries;
    while (budget > 0 && !this.isStopped) {
      const work = this.queue[0];
      if (work === undefined) return;
      const start = this.position;
      if (!this.applyUntil(work, Math.min(work.entries.length, start + budget))) return;
      budget -= this.position - start;
      if (this.position < work.entries.length) break;
      this.queue.shift();
      this.position = 0;
      this.handlers.acknowledge(work.ack);
    }
    if (this.queue.length === 0) return;
    if (this.handlers.isBacklogged()) this.handlers.whenDrained(() => this.resume());
    else this.schedule();
  }

  private applyUntil(work: ApplyWork, end: number): boolean {
    try {
      for (; this.position < end && !this.handlers.isBacklogged(); this.position++) {
        this.handlers.apply(work.entries[this.position]!);
      }
      return true;
    } catch (error) {
      this.stop();
      this.handlers.failed(error);
      return false;
    }
  }
}
