/**
 * RaftNode: the synchronous API of the Raft core, similar to etcd's RawNode.
 *
 * It takes ticks, messages and proposals. `ready()` returns work for three independent queues,
 * called lanes. The caller runs each in order, and acknowledges by stepping the attached messages.
 *
 *            send ----------> network            may be sent at once
 *   ready()  persist -------> disk    --acks---> peers, and step() of this node
 *            apply ---------> machine --ack----> step() of this node
 *
 * The core never blocks, and gets time and randomness only through its options. A RaftError means
 * an invariant was violated (by a bug, or a disk that lost synced data), and the node must stop.
 */
import {
  NOBODY,
  type ConfState,
  type Entry,
  type Index,
  type Message,
  type NodeId,
  type PersistWork,
  type ProposalOutcome,
  type ReadOutcome,
  type Ready,
  type ReadState,
  type Role,
  type SoftState,
  type StepOutcome,
  type Term,
} from './types';
import type { RaftOptions } from './options';
import { fail } from './assert';
import { decodeChange, encodeChange } from './changeCodec';
import { applyChange } from './configuration';
import { timeOut } from './election';
import { votersOf, type ConfChange } from './membership';
import { changeRejection, propose } from './proposals';
import { step, tick } from './raft';
import { readIndex } from './reads';
import { receiveSnapshotReport, receiveUnreachable } from './replication';
import { becomeFollower } from './roles';
import { RaftCoreState } from './state';
import { NodeStatus } from './status';
import { requestTransfer } from './transfer';

const noReads: readonly ReadState[] = [];

/** The immediate result of a leader transfer request. If `forwarded`, it may yet be ignored. */
export type TransferOutcome = 'accepted' | 'forwarded' | 'noLeader' | 'notVoter';

export class RaftNode extends NodeStatus {
  // The state reported in the last Ready, used to detect changes.
  private prevLeader: NodeId;
  private prevRole: Role;
  private prevTerm: Term;
  private prevVote: NodeId;
  private prevCommit: Index;

  constructor(options: RaftOptions) {
    const raft = new RaftCoreState(options);
    super(raft);
    becomeFollower(raft, raft.term, NOBODY);
    raft.trace?.({
      kind: 'started',
      voters: votersOf(raft.tracker.conf),
      term: raft.term,
      commitIndex: raft.log.committed,
      appliedIndex: raft.log.applied,
      lastIndex: raft.log.lastIndex,
      lastTerm: raft.log.lastTerm,
    });
    this.prevLeader = raft.leader;
    this.prevRole = raft.role;
    this.prevTerm = raft.term;
    this.prevVote = raft.vote;
    this.prevCommit = raft.log.committed;
  }

  /** Advances the logical clock. After a long pause, deliver at most `electionTicks` ticks. */
  tick(): void {
    tick(this.raft);
  }

  /** Processes a message from a peer, or a local acknowledgement of a disk write or an apply. */
  step(message: Message): StepOutcome {
    return step(this.raft, message);
  }

  /** Proposes a batch as consecutive entries. Either all are accepted or none. */
  propose(batch: readonly Uint8Array[]): ProposalOutcome {
    if (batch.length === 0) return 'accepted';
    return propose(
      this.raft,
      batch.map((data) => ({ type: 'normal', data })),
    );
  }

  /**
   * Proposes a membership change. `version` 1 takes exactly one change and never uses joint
   * consensus. If the leader rejects the change, it appends an empty entry instead.
   */
  proposeChange(change: ConfChange, version: 1 | 2 = 2): ProposalOutcome {
    if (version === 1 && (change.changes.length !== 1 || change.transition !== 'auto')) {
      fail(`invalid v1 conf change: ${change.changes.length} changes, ${change.transition}`);
    }
    const type = version === 1 ? 'change' : 'changeV2';
    return propose(this.raft, [{ type, data: encodeChange(change) }]);
  }

  /** Whether this node is the leader and would replace the change with an empty entry now. */
  wouldRejectChange(change: ConfChange): boolean {
    return this.raft.role === 'leader' && changeRejection(this.raft, change) !== undefined;
  }

  /**
   * Applies a conf change entry. Call it in log order, before acknowledging the entry as applied.
   * Returns the configuration at that index, which the caller stores with its state. Malformed or
   * invalid changes are ignored, identically on every member.
   */
  applyChange(change: ConfChange | Uint8Array, index: Index): ConfState {
    const decoded = change instanceof Uint8Array ? decodeChange(change) : change;
    return decoded === undefined ? this.raft.appliedConf : applyChange(this.raft, decoded, index);
  }

  /** Requests a read index. The result appears in `Ready.reads` with the same token. */
  readIndex(token: number): ReadOutcome {
    return readIndex(this.raft, token);
  }

  /** Transfers leadership to a voter. This takes up to an election timeout and may fail. */
  transferLeader(id: NodeId): TransferOutcome {
    const { raft } = this;
    if (raft.role === 'leader') return requestTransfer(raft, id) ? 'accepted' : 'notVoter';
    if (raft.leader === NOBODY) {
      raft.trace?.({ kind: 'transferDropped', term: raft.term });
      return 'noLeader';
    }
    const message = raft.draft('transferLeader', raft.leader);
    message.from = id;
    raft.send.push(message);
    return 'forwarded';
  }

  /** Starts an election now, with a pre-vote if PreVote is enabled. */
  campaign(): void {
    timeOut(this.raft);
  }

  /**
   * Makes a follower forget a leader known to be dead, so that it grants pre-votes at once. Does
   * nothing in other roles, or with lease reads, whose safety depends on remembering the leader.
   */
  forgetLeader(): void {
    const { raft } = this;
    if (raft.role !== 'follower') return;
    if (raft.settings.leaseReads) {
      raft.trace?.({ kind: 'forgetLeaderRefused' });
    } else if (raft.leader !== NOBODY) {
      raft.trace?.({ kind: 'leaderForgotten', leader: raft.leader, term: raft.term });
      raft.leader = NOBODY;
    }
  }

  /** Reports that messages to a member were lost. */
  reportUnreachable(id: NodeId): void {
    if (this.raft.role !== 'leader') return;
    const progress = this.raft.tracker.get(id);
    if (progress === undefined) this.raft.trace?.({ kind: 'noProgress', from: id });
    else receiveUnreachable(this.raft, progress);
  }

  /** Reports the result of a snapshot transfer. Must be called for every `snapshot` message. */
  reportSnapshot(id: NodeId, ok: boolean): void {
    if (this.raft.role !== 'leader') return;
    const progress = this.raft.tracker.get(id);
    if (progress === undefined) this.raft.trace?.({ kind: 'noProgress', from: id });
    else receiveSnapshotReport(this.raft, progress, ok);
  }

  /** Whether `ready()` would return any work. */
  get hasReady(): boolean {
    const { raft } = this;
    return (
      raft.send.length > 0 ||
      raft.afterPersist.length > 0 ||
      raft.log.unstable.hasWork ||
      raft.log.hasCommitted(raft.settings.applyUnstable) ||
      raft.readStates.length > 0 ||
      this.hardChanged ||
      raft.leader !== this.prevLeader ||
      raft.role !== this.prevRole
    );
  }

  /** Returns the pending work exactly once. Queue all of it before calling this node again. */
  ready(): Ready {
    const { raft } = this;
    const soft = this.takeSoftState();
    const reads = raft.readStates.length === 0 ? noReads : raft.readStates;
    if (reads !== noReads) raft.readStates = [];
    const send = raft.send.take();
    // The queued heartbeats are being sent now, so later reads need new ones to confirm them.
    raft.reads.openRound = 0;
    // Take the entries to apply before the entries to persist, which are not yet stable.
    const entries = raft.log.takeCommitted(raft.settings.applyUnstable);
    const persist = this.takePersist();
    const apply = entries.length === 0 ? undefined : { entries, ack: this.applyAck(entries) };
    return { soft, reads, send, persist, apply };
  }

  private get hardChanged(): boolean {
    const { raft } = this;
    return (
      raft.term !== this.prevTerm ||
      raft.vote !== this.prevVote ||
      raft.log.committed !== this.prevCommit
    );
  }

  private takeSoftState(): SoftState | undefined {
    const { leader, role } = this.raft;
    if (leader === this.prevLeader && role === this.prevRole) return undefined;
    this.prevLeader = leader;
    this.prevRole = role;
    return { leader, role };
  }

  private takePersist(): PersistWork | undefined {
    const { raft } = this;
    const { unstable } = raft.log;
    const hardChanged = this.hardChanged;
    if (!hardChanged && raft.afterPersist.length === 0 && !unstable.hasWork) return undefined;
    const { term, vote } = raft;
    const commit = raft.log.committed;
    const voteChanged = term !== this.prevTerm || vote !== this.prevVote;
    const hard = hardChanged ? { term, vote, commit } : undefined;
    this.prevTerm = term;
    this.prevVote = vote;
    this.prevCommit = commit;
    const entries = unstable.pending();
    const snapshot = unstable.hasSnapshotWork ? unstable.snapshot : undefined;
    unstable.handedOut();
    if (unstable.length > 0 || snapshot !== undefined) {
      // Acknowledge the whole log, since a term change may have invalidated an earlier ack.
      const ack = raft.draft('persisted', raft.id);
      if (unstable.length > 0) {
        ack.index = raft.log.lastIndex;
        ack.logTerm = raft.log.lastTerm;
      }
      ack.snapshot = snapshot;
      raft.afterPersist.push(ack);
    }
    const sync = voteChanged || entries.length > 0 || snapshot !== undefined;
    return { hard, entries, snapshot, sync, acks: raft.afterPersist.take() };
  }

  private applyAck(entries: readonly Entry[]): Message {
    const ack = this.raft.draft('applied', this.raft.id);
    ack.term = 0;
    ack.index = entries[entries.length - 1]!.index;
    // Attach the entries so that their bytes can be released. This message stays on the node.
    ack.entries = entries;
    return ack;
  }
}
