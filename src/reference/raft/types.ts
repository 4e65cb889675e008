/**
 * The types of the Raft core: plain immutable records, shared by reference.
 *
 * Indices and terms are plain numbers (exact up to 2^53). Index 0 and term 0 mean "before the first
 * entry". Entries are never copied: the log and messages share the same objects. For speed, terms
 * and indices must stay V8 small integers; `node --log-maps --log-ic` shows where they do not.
 */

/** A member id: a positive safe integer. 0 means no member. */
export type NodeId = number;
export type Term = number;
export type Index = number;

export const NOBODY: NodeId = 0;

/** The types of log entries. Their positions are the wire encoding, so add new ones at the end. */
export const entryTypes = ['normal', 'change', 'changeV2'] as const;
export type EntryType = (typeof entryTypes)[number];

export interface Entry {
  readonly term: Term;
  readonly index: Index;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** State that must be durable before any message that depends on it is sent. */
export interface HardState {
  readonly term: Term;
  /** The candidate this node voted for in `term`, or NOBODY. */
  readonly vote: NodeId;
  readonly commit: Index;
}

/** A membership configuration; `votersOutgoing` is empty unless the configuration is joint. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

/** The metadata of a snapshot. The Raft core never sees the data, which is sent separately. */
export interface SnapshotMetadata {
  readonly index: Index;
  readonly term: Term;
  readonly conf: ConfState;
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

export interface SoftState {
  readonly leader: NodeId;
  readonly role: Role;
}

export const messageTypes = [
  'propose',
  'append',
  'appendResponse',
  'vote',
  'voteResponse',
  'preVote',
  'preVoteResponse',
  'heartbeat',
  'heartbeatResponse',
  'snapshot',
  'readIndex',
  'readIndexResponse',
  'transferLeader',
  'timeoutNow',
  'forgetLeader',
  /** A local acknowledgement that all entries up to (index, logTerm) are on disk. */
  'persisted',
  /** A local acknowledgement that all entries up to `index` are applied. */
  'applied',
] as const;
export type MessageType = (typeof messageTypes)[number];

/**
 * A Raft message. All fields are always present, so that messages share one V8 hidden class. Fields
 * that `type` does not use hold their zero value.
 */
export interface Message {
  readonly type: MessageType;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term; 0 for local messages and for forwarded proposals and reads. */
  readonly term: Term;
  /** Term of the entry at `index`: the entry before `entries`, or a candidate's last entry. */
  readonly logTerm: Term;
  readonly index: Index;
  readonly entries: readonly Entry[];
  /** In a heartbeat, at most the match index. A removed voter adds it to its vote response. */
  readonly commit: Index;
  readonly reject: boolean;
  /** On a rejected append: the largest index that may still match (its term is `logTerm`). */
  readonly rejectHint: Index;
  /** Identifies a ReadIndex request, or numbers a heartbeat so that it can confirm reads. */
  readonly context: number;
  /** Set on a vote request that results from a leader transfer. */
  readonly transfer: boolean;
  readonly snapshot: SnapshotMetadata | undefined;
}

/** A confirmed read: serve it once everything up to `index` is applied. */
export interface ReadState {
  readonly token: number;
  readonly index: Index;
}

/** Data to persist, in order. Once it is durable, deliver `acks` (some to this node itself). */
export interface PersistWork {
  readonly hard: HardState | undefined;
  readonly entries: readonly Entry[];
  /** A snapshot that replaces the whole log. It must be installed before `entries`. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** False if no fsync is needed, because only the commit index changed. */
  readonly sync: boolean;
  readonly acks: readonly Message[];
}

/** Entries to apply, in order. Once they are applied, step `ack` on this node. */
export interface ApplyWork {
  readonly entries: readonly Entry[];
  readonly ack: Message;
}

/** The pending work for network, disk and state machine; each is acknowledged separately. */
export interface Ready {
  readonly soft: SoftState | undefined;
  readonly reads: readonly ReadState[];
  /** Messages that can be sent immediately. */
  readonly send: readonly Message[];
  readonly persist: PersistWork | undefined;
  readonly apply: ApplyWork | undefined;
}

/** The persisted state that a node starts from. */
export interface InitialState {
  readonly hard: HardState;
  readonly conf: ConfState;
  /** The log index that `conf` reflects (default: the applied index). Later ones are replayed. */
  readonly confIndex?: Index;
}

/** The stable log as the core reads it. Every method is synchronous. */
export interface LogReader {
  initialState(): InitialState;
  /** Index of the first entry still in the log; at most `snapshot().index + 1`. */
  firstIndex(): Index;
  /** Index of the last entry, or `firstIndex() - 1` when there is none. */
  lastIndex(): Index;
  /** Returns the term at an index from `firstIndex() - 1` to `lastIndex()`, else undefined. */
  term(index: Index): Term | undefined;
  /**
   * Entries in [low, high), at most `bytesMax` bytes of data but at least one.
   * Undefined when `low` is compacted away or `high - 1` is past the end.
   */
  entries(low: Index, high: Index, bytesMax: number): readonly Entry[] | undefined;
  /** The newest snapshot that can be sent, or undefined while none is ready. */
  snapshot(): SnapshotMetadata | undefined;
}

/**
 * The outcome of a proposal. `accepted`: in this leader's log. `forwarded`: sent to the leader,
 * which may still drop it. All other values are reasons why it was definitely not proposed.
 */
export type ProposalOutcome =
  | 'accepted'
  | 'forwarded'
  /** No leader is known, or forwarding is disabled. */
  | 'noLeader'
  /** Leadership is being transferred away. */
  | 'transferring'
  /** The proposal would exceed `maxUncommittedBytes`. */
  | 'tooManyBytes'
  /** This leader is no longer a member. */
  | 'removed'
  /** An earlier membership change may still be unapplied. */
  | 'changePending'
  /** The joint configuration must be left first. */
  | 'mustLeaveJoint'
  /** An empty change would leave a joint configuration, but the configuration is not joint. */
  | 'notJoint'
  /** The change removes or demotes this leader, see `allowSelfRemoval`. */
  | 'selfRemoval'
  /** The data of a forwarded change cannot be decoded. */
  | 'malformedChange';

/** The outcome of stepping a message. Only `stepped` means that it was processed. */
export type StepOutcome = 'stepped' | 'misaddressed' | 'unknownPeer' | ProposalOutcome;

/** The result of a ReadIndex call. An accepted read can still be lost, so use a timeout. */
export type ReadOutcome = 'accepted' | 'noLeader' | 'tooManyReads';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** A copy of the leader's view of one member's progress. */
export interface ProgressStatus {
  readonly id: NodeId;
  readonly state: ProgressState;
  readonly matchIndex: Index;
  readonly nextIndex: Index;
  readonly learner: boolean;
  /** Whether appends are paused until an append or heartbeat response arrives. */
  readonly paused: boolean;
  /** Index of the snapshot in flight; 0 if there is none. */
  readonly pendingSnapshot: Index;
  /** Whether the member has responded since the last CheckQuorum. */
  readonly recentActive: boolean;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly inflightsFull: boolean;
}
