/**
 * Pending requests by sequence number. All share one timeout, so the oldest expires first and
 * checking the head of the queue on each tick replaces per-request timers.
 */

interface Waiter<Result> {
  readonly sequence: number;
  readonly deadlineMs: number;
  readonly bytes: number;
  readonly done: (result: Result) => void;
}

export class Waiters<Result> {
  /** Pending requests by sequence number, in order of arrival (the Map's insertion order). */
  private readonly waiting = new Map<number, Waiter<Result>>();
  private bytesWaiting = 0;

  get count(): number {
    return this.waiting.size;
  }

  get bytes(): number {
    return this.bytesWaiting;
  }

  add(sequence: number, deadlineMs: number, bytes: number, done: (result: Result) => void): void {
    this.waiting.set(sequence, { sequence, deadlineMs, bytes, done });
    this.bytesWaiting += bytes;
  }

  /** Completes one request, if it is still pending. */
  settle(sequence: number, result: Result): void {
    const waiter = this.waiting.get(sequence);
    if (waiter === undefined) return;
    this.remove(waiter);
    waiter.done(result);
  }

  /** Completes every request whose deadline has passed. */
  expire(nowMs: number, result: () => Result): void {
    if (this.waiting.size === 0) return;
    for (const waiter of this.waiting.values()) {
      if (waiter.deadlineMs > nowMs) return;
      this.remove(waiter);
      waiter.done(result());
    }
  }

  settleAll(result: Result): void {
    const waiters = [...this.waiting.values()];
    this.waiting.clear();
    this.bytesWaiting = 0;
    for (const waiter of waiters) waiter.done(result);
  }

  private remove(waiter: Waiter<Result>): void {
    this.waiting.delete(waiter.sequence);
    this.bytesWaiting -= waiter.bytes;
  }
}
