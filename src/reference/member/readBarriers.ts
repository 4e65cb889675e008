/**
 * Linearizable reads: a read may be served once this member has applied everything that was
 * committed when the read arrived (ReadIndex, Raft thesis section 6.4).
 *
 * Reads that arrive during a ReadIndex round share the next round, because the current one may have
 * chosen its index before they arrived. Tokens start at a random value, so that a late response
 * from before a restart, with an old index, cannot confirm a new read.
 */
import type { Index, ReadState } from '../raft/types';
import type { Runtime } from '../../base/runtime/runtime';
import type { ResolvedDriverOptions } from './driverOptions';
import { NotServed } from './notServed';
import { randomSequenceStart } from './proposals';
import { Waiters } from './waiters';

/** The error of a failed read barrier, or undefined if the read may be served now. */
export type BarrierOutcome = NotServed | undefined;

interface ConfirmedReads {
  readonly index: Index;
  readonly reads: readonly number[];
}

export class ReadBarriers {
  private readonly waiters = new Waiters<BarrierOutcome>();
  private unsentReads: number[] = [];
  private inFlight:
    | { readonly first: number; token: number; sentMs: number; readonly reads: readonly number[] }
    | undefined;
  /** Confirmed reads that wait for their read index to be applied, in index order. */
  private confirmed: ConfirmedReads[] = [];
  private nextToken: number;
  private nextReadId = 1;

  constructor(
    private readonly options: ResolvedDriverOptions,
    private readonly runtime: Runtime,
  ) {
    this.nextToken = randomSequenceStart(runtime);
  }

  /** Whether reads are waiting for `flush` and no ReadIndex request is in flight. */
  get canFlush(): boolean {
    return this.inFlight === undefined && this.unsentReads.length > 0;
  }

  /** The lowest index that confirmed reads are waiting for; undefined if there are none. */
  get awaitedIndex(): Index | undefined {
    return this.confirmed[0]?.index;
  }

  add(done: (outcome: BarrierOutcome) => void): void {
    const { waitingRequestsMax, requestTimeoutMs } = this.options;
    if (this.waiters.count >= waitingRequestsMax) {
      const text = `${this.waiters.count} reads are waiting (limit ${waitingRequestsMax})`;
      done(new NotServed('tooManyRequests', true, text));
      return;
    }
    const read = this.nextReadId++;
    this.waiters.add(read, this.runtime.nowMs() + requestTimeoutMs, 0, done);
    this.unsentReads.push(read);
  }

  /** Sends a ReadIndex request if reads are waiting and none is in flight. */
  flush(readIndex: (token: number) => void): void {
    if (this.inFlight !== undefined || this.unsentReads.length === 0) return;
    const token = this.nextToken++;
    const sentMs = this.runtime.nowMs();
    this.inFlight = { first: token, token, sentMs, reads: this.unsentReads };
    this.unsentReads = [];
    readIndex(token);
  }

  confirm(reads: readonly ReadState[], applied: Index): void {
    for (const read of reads) {
      if (this.inFlight === undefined) continue;
      // A response to any retry is valid, since all these reads arrived before the first attempt.
      if (read.token < this.inFlight.first || read.token > this.inFlight.token) continue;
      this.confirmed.push({ index: read.index, reads: this.inFlight.reads });
      this.inFlight = undefined;
    }
    this.applied(applied);
  }

  applied(index: Index): void {
    if (this.confirmed.length === 0) return;
    const stillWaiting: ConfirmedReads[] = [];
    for (const group of this.confirmed) {
      if (group.index > index) stillWaiting.push(group);
      else for (const read of group.reads) this.waiters.settle(read, undefined);
    }
    this.confirmed = stillWaiting;
  }

  /** Times out old reads, and retries a lost ReadIndex request with a new token. */
  tick(nowMs: number, readIndex: (token: number) => void): void {
    const { requestTimeoutMs, readRetryMs } = this.options;
    if (this.waiters.count > 0) {
      const text = `no quorum confirmed the read within ${requestTimeoutMs} ms`;
      this.waiters.expire(nowMs, () => new NotServed('timeout', true, text));
    }
    if (this.waiters.count === 0) {
      this.inFlight = undefined;
      if (this.unsentReads.length > 0) this.unsentReads = [];
      if (this.confirmed.length > 0) this.confirmed = [];
    } else if (this.inFlight !== undefined && nowMs - this.inFlight.sentMs >= readRetryMs) {
      this.inFlight.token = this.nextToken++;
      this.inFlight.sentMs = nowMs;
      readIndex(this.inFlight.token);
    }
  }

  stop(reason: NotServed): void {
    this.inFlight = undefined;
    this.unsentReads = [];
    this.confirmed = [];
    this.waiters.settleAll(reason);
  }
}
