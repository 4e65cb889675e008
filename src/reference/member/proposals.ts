/**
 * Proposes commands, and returns each result to its request.
 *
 * All commands of one event loop turn form one batch. An applied command is matched to its request
 * by origin and sequence number. Sequence numbers start at a random value below 2^52, so an entry
 * proposed before a restart is not mistaken for a new request.
 */
import { encodeCommand, type Applied, type Command } from '../kv';
import type { NodeId, Term } from '../raft/types';
import type { Runtime } from '../../base/runtime/runtime';
import type { ResolvedDriverOptions } from './driverOptions';
import { NotServed } from './notServed';
import { Waiters } from './waiters';

export type CommandOutcome = Applied | NotServed;

/** Returns a random first sequence number, unlikely to repeat one from before a restart. */
export function randomSequenceStart(runtime: Runtime): number {
  return runtime.random(2 ** 26) * 2 ** 26 + runtime.random(2 ** 26);
}

interface BatchItem {
  readonly sequence: number;
  readonly data: Uint8Array;
  readonly leaderTerm: Term | undefined;
}

export class Proposals {
  private readonly waiters = new Waiters<CommandOutcome>();
  private batch: BatchItem[] = [];
  private nextSequence: number;
  private failures = 0;

  constructor(
    private readonly origin: NodeId,
    private readonly options: ResolvedDriverOptions,
    private readonly runtime: Runtime,
  ) {
    this.nextSequence = randomSequenceStart(runtime);
  }

  get waiting(): { readonly count: number; readonly bytes: number } {
    return { count: this.waiters.count, bytes: this.waiters.bytes };
  }

  /** The sequence number that identifies the next proposal in the log. */
  get upcomingSequence(): number {
    return this.nextSequence;
  }

  /** Whether any commands are waiting for `flush`. */
  get hasBatch(): boolean {
    return this.batch.length > 0;
  }

  /** Number of proposals that were rejected or timed out. */
  get failed(): number {
    return this.failures;
  }

  /**
   * Adds a command to the next batch. If the queue is full, calls `done` and returns false. With
   * `leaderTerm`, it is proposed only if this member leads in that term, and is never forwarded.
   */
  add(
    command: Command,
    done: (outcome: CommandOutcome) => void,
    leaderTerm: Term | undefined = undefined,
  ): boolean {
    const { waitingRequestsMax, waitingBytesMax, requestTimeoutMs } = this.options;
    const sequence = this.nextSequence++;
    const data = encodeCommand({ origin: this.origin, sequence, command });
    if (
      this.waiters.count >= waitingRequestsMax ||
      this.waiters.bytes + data.length > waitingBytesMax
    ) {
      const { count, bytes } = this.waiters;
      this.failures++;
      done(
        new NotServed(
          'tooManyRequests',
          true,
          `${count} requests with ${bytes} bytes are waiting for the log ` +
            `(limits ${waitingRequestsMax} and ${waitingBytesMax})`,
        ),
      );
      return false;
    }
    this.waiters.add(sequence, this.runtime.nowMs() + requestTimeoutMs, data.length, done);
    this.batch.push({ sequence, data, leaderTerm });
    return true;
  }

  /** Proposes the queued commands as one batch. `leadingTerm` is undefined on a non-leader. */
  flush(
    leadingTerm: Term | undefined,
    propose: (batch: readonly Uint8Array[]) => NotServed | undefined,
  ): void {
    if (this.batch.length === 0) return;
    const items = this.batch;
    this.batch = [];
    const batch = items.filter(({ leaderTerm }) => isTermAllowed(leaderTerm, leadingTerm));
    if (batch.length < items.length) this.rejectWrongTerm(items, leadingTerm);
    if (batch.length === 0) return;
    const rejection = propose(batch.map((item) => item.data));
    if (rejection === undefined) return;
    this.failures += batch.length;
    for (const item of batch) this.waiters.settle(item.sequence, rejection);
  }

  applied(origin: NodeId, sequence: number, outcome: Applied): void {
    if (origin === this.origin) this.waiters.settle(sequence, outcome);
  }

  tick(nowMs: number): void {
    if (this.waiters.count === 0) return;
    const { requestTimeoutMs } = this.options;
    this.waiters.expire(nowMs, () => {
      this.failures++;
      return new NotServed(
        'timeout',
        false,
        `not applied within ${requestTimeoutMs} ms; it may still be applied later`,
      );
    });
  }

  stop(reason: NotServed): void {
    this.batch = [];
    this.waiters.settleAll(reason);
  }

  private rejectWrongTerm(items: readonly BatchItem[], leadingTerm: Term | undefined): void {
    for (const { sequence, leaderTerm } of items) {
      if (isTermAllowed(leaderTerm, leadingTerm)) continue;
      const text = `this member is no longer the leader of term ${leaderTerm}`;
      this.waiters.settle(sequence, new NotServed('noLeader', true, text));
    }
  }
}

function isTermAllowed(leaderTerm: Term | undefined, leadingTerm: Term | undefined): boolean {
  return leaderTerm === undefined || leaderTerm === leadingTerm;
}
