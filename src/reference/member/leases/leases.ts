/**
 * Renews and expires leases. Only the leader tracks deadlines.
 *
 * Invariants: a lease ends only through a revocation in the log; only the leader proposes one, and
 * only in its own term; and an acknowledged renewal keeps the lease for its TTL under any leader.
 * To guarantee the last one:
 * - a leader starts tracking deadlines only after applying an entry of its own term, so it has seen
 *   every earlier grant, revocation and checkpoint,
 * - it renews only after a quorum confirms its leadership, so a deposed leader cannot renew,
 * - the next leader restarts each lease after that confirmation, from its full TTL or checkpoint,
 *   and a checkpoint is reset in the log before a renewal is acknowledged,
 * - time during which the leader was paused is added to the deadlines, as it received no renewals.
 */
import { Lessor, type Applied, type Command, type LeaseId, type StateMachine } from '../../kv';
import { withoutLogin, KvError, type LeaseCheckpoint } from '../../kv/types';
import type { NodeId, Term } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { LeaseResponse, LeaseRequest } from '../../transport/transport';
import type { ResolvedDriverOptions } from '../driverOptions';
import {
  LeaseRequests,
  missingReply,
  retryReply,
  type LeaseRequestKind,
  type LeaseLookup,
  type LeaseReply,
} from './leaseRequests';
import { NotServed } from '../notServed';
import type { CommandOutcome } from '../proposals';
import type { BarrierOutcome } from '../readBarriers';

/** Maximum number of revocations in flight. Further expired leases wait. */
const REVOCATIONS_MAX = 128;
/** Maximum number of leases in one checkpoint command. */
const CHECKPOINTS_MAX = 1000;
/** If more than this many tick intervals pass without a tick, the process was paused. */
const LATE_TICKS_MAX = 3;
const noLeases: ReadonlySet<LeaseId> = new Set();

/** The parts of a member that lease handling depends on. */
export interface LeaseContext {
  readonly node: { readonly role: string; readonly term: Term; readonly leader: NodeId };
  readonly machine: StateMachine;
  readonly runtime: Runtime;
  /** Proposes a command only if this member is the leader in `term`; never forwards it. */
  propose(command: Command, term: Term, done: (outcome: CommandOutcome) => void): void;
  /** Appends the waiting proposals to the log at once, instead of at the end of the turn. */
  flushProposals(): void;
  unappliedRevocations(): ReadonlySet<LeaseId>;
  readBarrier(done: (outcome: BarrierOutcome) => void): void;
  send(message: LeaseRequest | LeaseResponse): void;
}

export class Leases {
  private readonly lessor: Lessor;
  private readonly requests: LeaseRequests;
  private readonly electionMs: number;
  /** The term in which this member tracks lease deadlines as leader; 0 if it does not. */
  private trackingTerm: Term = 0;
  private lastTickMs: number;
  private pendingRevokes = 0;
  /** Whether a checkpoint proposal is in flight. */
  private isCheckpointPending = false;
  /** Leases that appear in checkpoint proposals which may still be applied. */
  private checkpointing = noLeases;

  constructor(
    private readonly options: ResolvedDriverOptions,
    private readonly member: LeaseContext,
  ) {
    this.electionMs = options.electionTicks * options.tickMs;
    this.lessor = new Lessor({ checkpointIntervalMs: options.leaseCheckpointMs });
    this.lastTickMs = member.runtime.nowMs();
    this.requests = new LeaseRequests(options, member, (kind, id, reply) => {
      this.serve(kind, id, reply);
    });
    this.restored();
  }

  /** The minimum TTL, computed as in etcd: shorter leases would not survive an election. */
  get ttlSecondsMin(): number {
    return Math.ceil((1.5 * this.electionMs) / 1000);
  }

  /** Returns a random, positive, unused lease id. */
  newId(): LeaseId {
    const { runtime, machine } = this.member;
    for (;;) {
      const high = BigInt(runtime.random(2 ** 31));
      const id = (high << 32n) | BigInt(runtime.random(2 ** 32));
      if (id !== 0n && machine.lease(id) === undefined) return id;
    }
  }

  /** Sends a renewal or TTL query to the leader, which may be this member. Calls `done` once. */
  sendRequest(
    kind: LeaseRequestKind,
    id: LeaseId,
    done: (outcome: LeaseLookup | NotServed) => void,
  ): void {
    this.requests.add(kind, id, done);
  }

  /** Reloads the leases after the state was loaded or replaced by a snapshot. */
  restored(): void {
    this.lessor.restore(this.member.machine.leases(), this.member.runtime.nowMs());
  }

  /** Call after applying each entry, with the entry's term and its command, if any. */
  applied(term: Term, command?: Command, outcome?: Applied): void {
    if (command !== undefined && outcome !== undefined && !(outcome.result instanceof KvError)) {
      this.updateLessor(command);
    }
    const { node, runtime } = this.member;
    if (node.role !== 'leader' || term !== node.term || term === this.trackingTerm) return;
    this.compensateForPause(runtime.nowMs());
    this.lessor.demote();
    this.lessor.promote(runtime.nowMs(), this.electionMs);
    this.trackingTerm = term;
    this.pendingRevokes = 0;
    this.isCheckpointPending = false;
    this.checkpointing = noLeases;
  }

  leaderChanged(): void {
    if (this.trackingTerm !== 0 && !this.isTrackingIn(this.trackingTerm)) {
      this.lessor.demote();
      this.trackingTerm = 0;
    }
    this.requests.leaderChanged();
  }

  tick(nowMs: number): void {
    this.compensateForPause(nowMs);
    this.lastTickMs = nowMs;
    if (this.trackingTerm !== 0 && this.isTrackingIn(this.trackingTerm)) {
      this.revokeExpired(nowMs);
      this.writeCheckpoint(nowMs);
    }
    this.requests.tick(nowMs);
  }

  receive(message: LeaseRequest | LeaseResponse): void {
    if (message.kind === 'leaseAnswer') {
      this.requests.handleResponse(message.sequence, message);
      return;
    }
    const { from, to, sequence, ask: kind, id, term } = message;
    const reply = (response: LeaseReply): void =>
      this.member.send({ kind: 'leaseAnswer', from: to, to: from, sequence, ...response });
    if (term === this.member.node.term) this.serve(kind, id, reply);
    else reply(retryReply);
  }

  stop(reason: NotServed): void {
    this.requests.stop(reason);
  }

  private isTrackingIn(term: Term): boolean {
    const { node } = this.member;
    return term === this.trackingTerm && node.role === 'leader' && node.term === term;
  }

  private updateLessor(applied: Command): void {
    const command = withoutLogin(applied);
    const nowMs = this.member.runtime.nowMs();
    if (command.kind === 'leaseGrant') {
      // Account for any process pause first, so that it does not extend the lease granted now.
      this.compensateForPause(nowMs);
      this.lessor.grant(command.id, command.ttlSeconds, nowMs);
    } else if (command.kind === 'leaseRevoke') {
      this.lessor.revoke(command.id);
    } else if (command.kind === 'leaseCheckpoint') {
      for (const checkpoint of command.checkpoints) this.lessor.checkpoint(checkpoint);
    }
  }

  /** Serves a request as the leader, after a quorum has confirmed its leadership. */
  private serve(kind: LeaseRequestKind, id: LeaseId, reply: (reply: LeaseReply) => void): void {
    const { node, runtime } = this.member;
    if (node.role !== 'leader') return reply(retryReply);
    const { term } = node;
    const startMs = runtime.nowMs();
    this.member.readBarrier((outcome) => {
      const nowMs = runtime.nowMs();
      // A confirmation older than an election timeout is void: a new leader may exist by now.
      const isLate = nowMs - startMs > this.electionMs;
      if (outcome !== undefined || isLate || !this.isTrackingIn(term)) return reply(retryReply);
      this.compensateForPause(nowMs);
      if (kind === 'renew') this.renew(id, nowMs, reply);
      else reply(this.lookupReply(id, nowMs));
    });
  }

  private renew(id: LeaseId, nowMs: number, reply: (reply: LeaseReply) => void): void {
    const renewal = this.lessor.renew(id, nowMs);
    if (renewal.outcome !== 'renewed') {
      return reply(renewal.outcome === 'notFound' ? missingReply : retryReply);
    }
    const response = this.lookupReply(id, nowMs);
    // An in-flight checkpoint would undo this renewal, just like an applied one.
    if (renewal.checkpoint === undefined && !this.checkpointing.has(id)) return reply(response);
    const checkpoints = [{ id, remainingSeconds: 0 }];
    this.member.propose({ kind: 'leaseCheckpoint', checkpoints }, this.trackingTerm, (outcome) =>
      reply(outcome instanceof NotServed ? retryReply : response),
    );
  }

  private lookupReply(id: LeaseId, nowMs: number): LeaseReply {
    const times = this.lessor.times(id, nowMs);
    return times === undefined || times.remainingSeconds === 0
      ? missingReply
      : { outcome: 'known', ...times };
  }

  private compensateForPause(nowMs: number): void {
    const { tickMs } = this.options;
    const gapMs = nowMs - this.lastTickMs;
    if (gapMs <= LATE_TICKS_MAX * tickMs) return;
    this.lessor.extend(gapMs - tickMs);
    this.lastTickMs = nowMs;
  }

  /**
   * Lets `propose` act on those of the leases that the log does not revoke yet.
   *
   * A command names a lease only by its id. After a revocation, it could hit a lease that was
   * granted with that id in between. Proposals are flushed on both sides, so that no other one
   * comes between this check of the log and the command.
   */
  private proposeAbout<Lease extends { readonly id: LeaseId }>(
    leases: readonly Lease[],
    propose: (unrevoked: readonly Lease[]) => void,
  ): void {
    if (leases.length === 0) return;
    this.member.flushProposals();
    const beingRevoked = this.member.unappliedRevocations();
    const unrevoked = leases.filter(({ id }) => !beingRevoked.has(id));
    if (unrevoked.length > 0) propose(unrevoked);
    this.member.flushProposals();
  }

  private revokeExpired(nowMs: number): void {
    const ids = this.lessor.expired(nowMs, REVOCATIONS_MAX - this.pendingRevokes);
    const expired = ids.map((id) => ({ id }));
    this.proposeAbout(expired, (leases) => this.proposeRevocations(leases));
  }

  private proposeRevocations(leases: readonly { readonly id: LeaseId }[]): void {
    const term = this.trackingTerm;
    for (const { id } of leases) {
      this.pendingRevokes++;
      this.member.propose({ kind: 'leaseRevoke', id }, term, () => {
        if (term === this.trackingTerm) this.pendingRevokes--;
      });
    }
  }

  private writeCheckpoint(nowMs: number): void {
    if (this.isCheckpointPending) return;
    const due = this.lessor.dueCheckpoints(nowMs, CHECKPOINTS_MAX);
    this.proposeAbout(due, (checkpoints) => this.proposeCheckpoints(checkpoints));
  }

  private proposeCheckpoints(checkpoints: readonly LeaseCheckpoint[]): void {
    const term = this.trackingTerm;
    const previousIds = this.checkpointing;
    this.isCheckpointPending = true;
    this.checkpointing = new Set([...previousIds, ...checkpoints.map(({ id }) => id)]);
    this.member.propose({ kind: 'leaseCheckpoint', checkpoints }, term, (outcome) => {
      if (term !== this.trackingTerm) return;
      this.isCheckpointPending = false;
      // Clear the leases in flight, unless the proposal timed out and may still be applied.
      if (!(outcome instanceof NotServed)) this.checkpointing = noLeases;
      else if (outcome.certain) this.checkpointing = previousIds;
    });
  }
}
