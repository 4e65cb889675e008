/** The read-only view of a node's state. RaftNode in node.ts adds the methods that change it. */
import type { ConfState, Entry, Index, NodeId, ProgressStatus, Role, Term } from './types';
import { isLeaseValid } from './reads';
import type { RaftCoreState } from './state';

export class NodeStatus {
  constructor(protected readonly raft: RaftCoreState) {}

  get id(): NodeId {
    return this.raft.id;
  }

  get term(): Term {
    return this.raft.term;
  }

  /** The candidate that this node voted for in its term, or NOBODY. */
  get vote(): NodeId {
    return this.raft.vote;
  }

  /** The known leader of the current term, or NOBODY. */
  get leader(): NodeId {
    return this.raft.leader;
  }

  get role(): Role {
    return this.raft.role;
  }

  get commitIndex(): Index {
    return this.raft.log.committed;
  }

  get appliedIndex(): Index {
    return this.raft.log.applied;
  }

  get firstIndex(): Index {
    return this.raft.log.firstIndex;
  }

  get lastIndex(): Index {
    return this.raft.log.lastIndex;
  }

  /** Term of the entry at `index`; undefined outside the log. */
  termAt(index: Index): Term | undefined {
    return this.raft.log.term(index);
  }

  /** Returns at least one entry from `index` on, and up to `bytesMax`; undefined if compacted. */
  entriesFrom(index: Index, bytesMax: number): readonly Entry[] | undefined {
    return this.raft.log.slice(index, this.lastIndex + 1, bytesMax);
  }

  /** The active membership configuration. */
  get conf(): ConfState {
    return this.raft.tracker.conf;
  }

  /** The voter that leadership is being transferred to, or NOBODY. */
  get transferee(): NodeId {
    return this.raft.transferee;
  }

  /** Whether a member needs a snapshot that the caller should take. Reset once one is sent. */
  get snapshotWanted(): boolean {
    return this.raft.snapshotWanted;
  }

  /** Whether a snapshot from the leader was accepted but is not yet persisted. */
  get isRestoring(): boolean {
    return this.raft.log.unstable.snapshot !== undefined;
  }

  /** Data bytes proposed in this leader's term and not applied. */
  get uncommittedBytes(): number {
    return this.raft.uncommittedBytes;
  }

  /** Bytes of entries handed to the state machine and not yet acknowledged as applied. */
  get applyingBytes(): number {
    return this.raft.log.bytesApplying;
  }

  /** Whether this node is a leader that can currently serve reads without a quorum round. */
  get hasLease(): boolean {
    const { raft } = this;
    return raft.role === 'leader' && raft.committedInTerm && isLeaseValid(raft);
  }

  /** Number of reads awaiting confirmation. */
  get pendingReads(): number {
    return this.raft.reads.size;
  }

  /** The progress of all members, sorted by id. Meaningful only on the leader. */
  get progress(): readonly ProgressStatus[] {
    return this.raft.tracker.members.map((progress) => progress.status());
  }

  /** Returns a member's match index, or undefined if it is not a member. */
  matchIndexOf(id: NodeId): Index | undefined {
    return this.raft.tracker.get(id)?.matchIndex;
  }

  progressOf(id: NodeId): ProgressStatus | undefined {
    return this.raft.tracker.get(id)?.status();
  }

  /** The randomized election timeout, in ticks. Tests set it to control elections. */
  get electionTimeoutTicks(): number {
    return this.raft.electionTimeout;
  }

  set electionTimeoutTicks(ticks: number) {
    this.raft.electionTimeout = ticks;
  }
}
