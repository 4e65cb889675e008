/**
 * Counts and paces the operations of a workload, so that it does the same work on any machine.
 *
 * Each fault has an equal share of the operations. Part of a share is released at once, so that the
 * fault hits clients at full speed. The rest is spread over the time of the fault and the recovery.
 * A request without a response is not counted, because it shows nothing about the store.
 */
import { isHeldBack } from '../../../time/quiet';

/** The part of a share that is released just before the fault, which comes halfway through it. */
const BURST_SHARE = 0.3;
/** The rest is released in this many portions, each large enough for requests to overlap. */
const PORTION_COUNT = 16;
const PORTION_MS = 180;

interface Waiter {
  readonly isReady: () => boolean;
  readonly resolve: () => void;
}

export class Quota implements Disposable {
  /** The number of operations that got a response. */
  answered = 0;
  unanswered = 0;
  private inFlight = 0;
  /** Clients wait while this many operations are answered or in flight. */
  private limit = 0;
  /** The end of the current share, up to which the limit rises with time. */
  private shareEnd = 0;
  private burstEnd = 0;
  private portion = 0;
  private isEnded = false;
  private readonly waiters = new Set<Waiter>();
  private readonly timer = setInterval(() => this.release(this.portion), PORTION_MS);

  /** Resolves when a client may send a request. The client must then call `settle`. */
  take(): Promise<void> {
    return this.until(() => {
      const isFree = this.answered + this.inFlight < this.limit && !isHeldBack();
      if (isFree) this.inFlight += 1;
      return isFree;
    });
  }

  settle(hasResponse: boolean): void {
    this.inFlight -= 1;
    if (hasResponse) this.answered += 1;
    else this.unanswered += 1;
    this.wake();
  }

  /** Begins a share of the operations. Resolves while its first part is being sent. */
  async beginShare(count: number): Promise<void> {
    const burst = Math.ceil(BURST_SHARE * count);
    const start = this.shareEnd;
    this.shareEnd += count;
    this.portion = Math.ceil((count - burst) / PORTION_COUNT);
    this.burstEnd = start + burst;
    this.limit = start;
    this.release(burst);
    await this.until(() => this.answered >= start + burst / 2);
  }

  /** Whether the clients are idle, because they are held back or have used up the quota. */
  get isIdle(): boolean {
    return this.answered >= this.limit || (this.inFlight === 0 && isHeldBack());
  }

  /** Whether the store has responded since the first part of the current share. */
  get hasProgressed(): boolean {
    return this.answered >= this.burstEnd + this.portion;
  }

  /** Lets the clients work at full speed until `total` operations are answered, or forever. */
  allow(total: number): void {
    this.shareEnd = Math.max(this.shareEnd, total);
    this.release(Infinity);
  }

  /** Resolves once `total` operations, and all shares so far, are answered. */
  untilAnswered(total: number): Promise<void> {
    const count = this.shareEnd === Infinity ? total : Math.max(total, this.shareEnd);
    return this.until(() => this.answered >= count);
  }

  /** Ends all waits, now and later. */
  [Symbol.dispose](): void {
    clearInterval(this.timer);
    this.isEnded = true;
    this.wake();
  }

  private release(count: number): void {
    this.limit = Math.min(this.shareEnd, this.limit + count);
    this.wake();
  }

  private until(isReady: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.waiters.add({ isReady, resolve });
      this.wake();
    });
  }

  /** Serves the waiters in their order, so that the clients of every member get their turn. */
  private wake(): void {
    for (const waiter of this.waiters) {
      if (!this.isEnded && !waiter.isReady()) continue;
      this.waiters.delete(waiter);
      waiter.resolve();
    }
  }
}
