/**
 * Proposes membership changes, and puts them into effect when they are applied.
 *
 * A change is a Raft conf change entry that carries the member's record. The leader accepts one at
 * a time and silently drops the others, so a change is retried until it is applied or times out.
 * Duplicates are safe, because the state machine rejects them. A change is validated at apply time,
 * against replicated state only; a rejected change affects neither the state nor the core.
 *
 * A leader cannot remove itself, so it transfers leadership first.
 */
import {
  decodeMembershipChange,
  encodeMembershipChange,
  type MemberRecord,
  type MembershipChange,
  type KvError,
  type StateMachine,
} from '../../kv';
import { decodeChange, type ConfChange, type MemberChangeType, type RaftNode } from '../../raft';
import type { ConfState, Entry, NodeId } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { ResolvedDriverOptions } from '../driverOptions';
import { NotServed } from '../notServed';
import { randomSequenceStart } from '../proposals';
import { nextLeaderOf } from './successor';

/** The members after the change, or the error. */
export type MembershipOutcome = readonly MemberRecord[] | KvError | NotServed;

interface PendingChange {
  readonly sequence: number;
  readonly change: MembershipChange;
  readonly deadlineMs: number;
  readonly done: (outcome: MembershipOutcome) => void;
  /** Whether the change may be in a log, in which case a timeout is indeterminate. */
  proposed: boolean;
  /** The term in which this member, as leader, appended the change to its own log. */
  acceptedTerm: number;
  retryAtMs: number;
}

export interface MembershipChangesParts {
  readonly node: RaftNode;
  readonly machine: StateMachine;
  readonly runtime: Runtime;
  readonly options: ResolvedDriverOptions;
}

/** Maximum number of pending changes; Raft applies only one at a time anyway. */
const WAITING_MAX = 64;

const changeTypes: Readonly<Record<Exclude<MembershipChange['kind'], 'add'>, MemberChangeType>> = {
  promote: 'addVoter',
  remove: 'remove',
  update: 'update',
};

export class MembershipChanges {
  private readonly pending = new Map<number, PendingChange>();
  private nextSequence: number;

  constructor(private readonly parts: MembershipChangesParts) {
    this.nextSequence = randomSequenceStart(parts.runtime);
  }

  /** Proposes a change. Calls `done` once: when it is applied here, is rejected or times out. */
  propose(change: MembershipChange, done: (outcome: MembershipOutcome) => void): void {
    const { runtime, options } = this.parts;
    if (this.pending.size >= WAITING_MAX) {
      const text = `${this.pending.size} membership changes are waiting (limit ${WAITING_MAX})`;
      done(new NotServed('tooManyRequests', true, text));
      return;
    }
    const now = runtime.nowMs();
    const pending: PendingChange = {
      sequence: this.nextSequence++,
      change,
      deadlineMs: now + options.requestTimeoutMs,
      done,
      proposed: false,
      acceptedTerm: 0,
      retryAtMs: now,
    };
    this.pending.set(pending.sequence, pending);
    this.attempt(pending, now);
  }

  tick(nowMs: number): void {
    if (this.pending.size === 0) return;
    const { requestTimeoutMs } = this.parts.options;
    for (const pending of [...this.pending.values()]) {
      if (nowMs >= pending.deadlineMs) {
        const text = `the membership change was not applied within ${requestTimeoutMs} ms`;
        this.settle(pending, new NotServed('timeout', !pending.proposed, text));
      } else if (nowMs >= pending.retryAtMs) {
        this.attempt(pending, nowMs);
      }
    }
  }

  stop(reason: (certain: boolean) => NotServed): void {
    for (const pending of [...this.pending.values()]) {
      this.settle(pending, reason(!pending.proposed));
    }
  }

  /** Applies a conf change entry and returns the resulting Raft configuration. */
  apply(entry: Entry): ConfState {
    const { node, machine, options } = this.parts;
    const confChange = decodeChange(entry.data);
    if (confChange === undefined || confChange.context.length === 0) {
      const conf = node.applyChange(entry.data, entry.index);
      machine.applyMembership(entry.index, undefined, conf);
      return conf;
    }
    const { origin, sequence, change } = decodeMembershipChange(confChange.context);
    const rejection = machine.membershipRejection(change);
    const conf = node.applyChange(rejection === undefined ? confChange : noOpChange, entry.index);
    machine.applyMembership(entry.index, rejection === undefined ? change : undefined, conf);
    const pending = origin === options.id ? this.pending.get(sequence) : undefined;
    if (pending !== undefined) this.settle(pending, rejection ?? machine.cluster.members);
    return conf;
  }

  private attempt(pending: PendingChange, nowMs: number): void {
    const { node, options } = this.parts;
    const { change } = pending;
    // The change is already in this leader's log, and will be applied unless leadership is lost.
    if (node.role === 'leader' && pending.acceptedTerm === node.term) return;
    pending.retryAtMs = nowMs;
    if (change.kind === 'remove' && change.id === node.leader && this.transferLeadership()) return;
    const { id } = options;
    const context = encodeMembershipChange({ origin: id, sequence: pending.sequence, change });
    const confChange = coreChange(change, context);
    // Wait instead of proposing: each rejected proposal would leave an empty entry in the log.
    if (node.wouldRejectChange(confChange)) return;
    const outcome = node.proposeChange(confChange, 1);
    if (outcome === 'accepted') pending.acceptedTerm = node.term;
    if (outcome !== 'accepted' && outcome !== 'forwarded') return;
    pending.proposed = true;
    pending.retryAtMs = nowMs + options.readRetryMs;
  }

  /** Transfers leadership to another voter. Returns false if there is none. */
  private transferLeadership(): boolean {
    const { node } = this.parts;
    const successor = nextLeaderOf(node);
    if (successor === undefined) return false;
    if (node.transferee !== successor) node.transferLeader(successor);
    return true;
  }

  private settle(pending: PendingChange, outcome: MembershipOutcome): void {
    this.pending.delete(pending.sequence);
    pending.done(outcome);
  }
}

const noContext = new Uint8Array(0);
const noOpChange: ConfChange = {
  transition: 'auto',
  changes: [{ type: 'update', id: 0 }],
  context: noContext,
};

function coreChange(change: MembershipChange, context: Uint8Array): ConfChange {
  return { transition: 'auto', changes: [coreMemberChange(change)], context };
}

function coreMemberChange(change: MembershipChange): { type: MemberChangeType; id: NodeId } {
  if (change.kind !== 'add') return { type: changeTypes[change.kind], id: change.id };
  const { id, isLearner } = change.member;
  return { type: isLearner ? 'addLearner' : 'addVoter', id };
}
