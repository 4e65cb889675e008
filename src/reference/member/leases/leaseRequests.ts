/**
 * Forwards lease renewals and TTL queries to the leader, and returns the responses.
 *
 * Pending requests are limited in number and time. They are idempotent, and are resent after a
 * leader change or a retry interval; `done` is called exactly once. Sequence numbers start at a
 * random value, so a response from before a restart cannot match a new request.
 */
import type { LeaseId } from '../../kv';
import type { NodeId, Term } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { LeaseResponse, LeaseRequest } from '../../transport/transport';
import type { ResolvedDriverOptions } from '../driverOptions';
import { NotServed } from '../notServed';
import { randomSequenceStart } from '../proposals';

export type LeaseRequestKind = LeaseRequest['ask'];

/** The leader's response to a lease request. */
export type LeaseReply = Pick<LeaseResponse, 'outcome' | 'grantedSeconds' | 'remainingSeconds'>;

/** The final result of a lease request: the lease's TTLs, or that it does not exist. */
export type LeaseLookup = LeaseReply & { readonly outcome: 'known' | 'missing' };

export const missingReply: LeaseReply = {
  outcome: 'missing',
  grantedSeconds: 0,
  remainingSeconds: 0,
};
export const retryReply: LeaseReply = { outcome: 'retry', grantedSeconds: 0, remainingSeconds: 0 };

interface PendingRequest {
  readonly sequence: number;
  readonly ask: LeaseRequestKind;
  readonly id: LeaseId;
  readonly deadlineMs: number;
  readonly done: (outcome: LeaseLookup | NotServed) => void;
  sentMs: number;
}

interface MemberContext {
  readonly node: { readonly term: Term; readonly leader: NodeId };
  readonly runtime: Runtime;
  send(message: LeaseRequest): void;
}

/** Serves a request locally, when this member is the leader. */
type Serve = (kind: LeaseRequestKind, id: LeaseId, reply: (reply: LeaseReply) => void) => void;

export class LeaseRequests {
  /** Pending requests by sequence number. All share one timeout, so they expire in this order. */
  private readonly waiting = new Map<number, PendingRequest>();
  private nextSequence: number | undefined;
  private stopReason: NotServed | undefined;

  constructor(
    private readonly options: ResolvedDriverOptions,
    private readonly member: MemberContext,
    private readonly serve: Serve,
  ) {}

  add(ask: LeaseRequestKind, id: LeaseId, done: PendingRequest['done']): void {
    const { waitingRequestsMax, requestTimeoutMs } = this.options;
    if (this.stopReason !== undefined) return done(this.stopReason);
    if (this.waiting.size >= waitingRequestsMax) {
      const text = `${this.waiting.size} lease requests are waiting (limit ${waitingRequestsMax})`;
      done(new NotServed('tooManyRequests', true, text));
      return;
    }
    const { runtime } = this.member;
    const sequence = this.nextSequence ?? randomSequenceStart(runtime);
    this.nextSequence = sequence + 1;
    const deadlineMs = runtime.nowMs() + requestTimeoutMs;
    const request: PendingRequest = { sequence, ask, id, deadlineMs, done, sentMs: -Infinity };
    this.waiting.set(sequence, request);
    this.dispatch(request);
  }

  handleResponse(
    sequence: number,
    { outcome, grantedSeconds, remainingSeconds }: LeaseReply,
  ): void {
    const request = this.waiting.get(sequence);
    if (request === undefined) return;
    if (outcome === 'retry') {
      // Retry on the next tick, so that members who disagree about the leader do not busy-loop.
      request.sentMs = -Infinity;
      return;
    }
    this.waiting.delete(sequence);
    request.done({ outcome, grantedSeconds, remainingSeconds });
  }

  leaderChanged(): void {
    for (const request of [...this.waiting.values()]) this.dispatch(request);
  }

  tick(nowMs: number): void {
    if (this.waiting.size === 0) return;
    const { requestTimeoutMs, readRetryMs } = this.options;
    for (const request of [...this.waiting.values()]) {
      if (request.deadlineMs <= nowMs) {
        this.waiting.delete(request.sequence);
        const hasLeader = this.member.node.leader !== 0;
        const text = `the leader did not respond to the lease request in ${requestTimeoutMs} ms`;
        request.done(new NotServed(hasLeader ? 'timeout' : 'noLeader', false, text));
      } else if (nowMs - request.sentMs >= readRetryMs) this.dispatch(request);
    }
  }

  stop(reason: NotServed): void {
    const requests = [...this.waiting.values()];
    this.stopReason = reason;
    this.waiting.clear();
    for (const request of requests) request.done(reason);
  }

  private dispatch(request: PendingRequest): void {
    const { node, runtime } = this.member;
    const { leader, term } = node;
    if (leader === 0) return;
    const { sequence, ask, id } = request;
    request.sentMs = runtime.nowMs();
    if (leader === this.options.id) {
      this.serve(ask, id, (reply) => this.handleResponse(sequence, reply));
    } else {
      const from = this.options.id;
      this.member.send({ kind: 'leaseQuestion', from, to: leader, term, sequence, ask, id });
    }
  }
}
