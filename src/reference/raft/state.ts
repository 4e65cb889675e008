/**
 * The state of one Raft node, including its outgoing messages.
 *
 * The algorithm is implemented as functions on this state, in one file per topic (election.ts,
 * replication.ts, reads.ts, ...). Callers use only node.ts.
 */
import {
  NOBODY,
  type ConfState,
  type Entry,
  type Index,
  type MessageType,
  type NodeId,
  type ReadState,
  type Role,
  type Term,
} from './types';
import type { RaftOptions } from './options';
import { fail } from './assert';
import { decodeChange } from './changeCodec';
import { RaftLog } from './log';
import { changeConf, normalizeConf } from './membership';
import { emptyMessage, type MessageDraft } from './message';
import { Outbox } from './outbox';
import { ReadQueue } from './readQueue';
import type { RaftTracer } from './trace';
import { Tracker } from './tracker';
import { MIB } from '../../base/helpers/sizes';

/** Bytes of entries per read when the log is scanned at startup. */
const SCAN_BYTES = MIB;
/** The fraction by which a lease is shortened, to allow for clock drift. */
const LEASE_DRIFT = 0.1;

/** The options with all defaults filled in. */
export interface RaftSettings {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly random: (n: number) => number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly leaseReads: boolean;
  readonly nowMs: () => number;
  /** Duration of the leader's lease, from the sending of a heartbeat that a quorum answered. */
  readonly leaseMs: number;
  readonly stepDownOnRemoval: boolean;
  readonly allowSelfRemoval: boolean;
  readonly validateChanges: boolean;
  readonly forwardProposals: boolean;
  readonly applyUnstable: boolean;
  readonly maxMessageBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxApplyingBytes: number;
  readonly maxPendingReads: number;
}

function settingsOf(options: RaftOptions): RaftSettings {
  const { electionTicks, heartbeatTicks } = options;
  if (heartbeatTicks < 1) fail(`heartbeatTicks ${heartbeatTicks} is below 1`);
  if (electionTicks <= heartbeatTicks) {
    fail(`electionTicks ${electionTicks} must exceed heartbeatTicks ${heartbeatTicks}`);
  }
  const checkQuorum = options.checkQuorum ?? true;
  const leaseReads = options.readOnly === 'lease';
  if (leaseReads && !checkQuorum) fail('lease reads need checkQuorum');
  if (leaseReads && (options.nowMs === undefined || options.electionTimeoutMs === undefined)) {
    fail('lease reads need nowMs and electionTimeoutMs');
  }
  // A follower's first tick may come right after a heartbeat, so the lease is one tick shorter.
  const minTimeoutFraction = (electionTicks - 1) / electionTicks;
  return {
    electionTicks,
    heartbeatTicks,
    random: options.random,
    preVote: options.preVote ?? true,
    checkQuorum,
    leaseReads,
    nowMs: options.nowMs ?? (() => 0),
    leaseMs: (options.electionTimeoutMs ?? 0) * minTimeoutFraction * (1 - LEASE_DRIFT),
    stepDownOnRemoval: options.stepDownOnRemoval ?? true,
    allowSelfRemoval: options.allowSelfRemoval ?? false,
    validateChanges: options.validateChanges ?? true,
    forwardProposals: options.forwardProposals ?? true,
    applyUnstable: options.applyUnstable ?? false,
    maxMessageBytes: options.maxMessageBytes ?? MIB,
    maxUncommittedBytes: options.maxUncommittedBytes ?? 64 * MIB,
    maxApplyingBytes: options.maxApplyingBytes ?? 16 * MIB,
    maxPendingReads: options.maxPendingReads ?? 65_536,
  };
}

export class RaftCoreState {
  readonly id: NodeId;
  readonly settings: RaftSettings;
  readonly trace: RaftTracer | undefined;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly reads: ReadQueue;

  term: Term;
  vote: NodeId;
  leader: NodeId = NOBODY;
  role: Role = 'follower';

  /** Ticks since the election timer was reset. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** The randomized election timeout, in [electionTicks, 2 * electionTicks). */
  electionTimeout = 0;
  /** Ticks since the last contact with a leader. Used only for lease reads. */
  ticksSinceLeader: number;
  readonly votes = new Map<NodeId, boolean>();

  /** The voter that leadership is being transferred to, or NOBODY. */
  transferee: NodeId = NOBODY;
  /** Whether TimeoutNow was sent in this term, which invalidates the leader's lease. */
  leaseBroken = false;
  /** Index of the latest possibly unapplied conf change. No other is accepted until it applies. */
  pendingChangeIndex: Index = 0;
  /** Data bytes of the entries from this leader's term that are not yet applied. */
  uncommittedBytes = 0;
  /** Index of the leader's first entry in this term. Earlier entries commit only along with it. */
  termStart: Index = 0;
  /** Index of the change or snapshot that the active configuration reflects. */
  confIndex: Index;
  /**
   * The configuration at the last applied conf change. It lags behind the active one only while a
   * snapshot is being persisted and older entries are still being applied.
   */
  appliedConf: ConfState;
  appliedConfIndex: Index;

  /** Whether a member needs a snapshot and no suitable one is available. */
  snapshotWanted = false;
  /** Messages that can be sent immediately. */
  readonly send = new Outbox();
  /** Messages that may be sent only once the current state is durable on disk. */
  readonly afterPersist = new Outbox();
  readStates: ReadState[] = [];

  constructor(options: RaftOptions) {
    if (!Number.isSafeInteger(options.id) || options.id <= 0)
      fail(`${options.id} is not a valid node id`);
    this.id = options.id;
    this.settings = settingsOf(options);
    this.trace = options.trace;
    this.log = new RaftLog(options.log, this.settings.maxApplyingBytes, options.trace);
    this.tracker = new Tracker(
      options.maxInflightMessages ?? 256,
      options.maxInflightBytes ?? 8 * MIB,
    );
    this.reads = new ReadQueue(this.settings.random);
    const { hard, conf, confIndex } = options.log.initialState();
    // A snapshot's index is committed, even if the stored commit index is lower.
    const commit = Math.max(hard.commit, options.log.snapshot()?.index ?? 0);
    this.log.resume(commit, options.applied ?? 0);
    this.term = hard.term;
    this.vote = hard.vote;
    // Before a restart, this node may have acknowledged a leader lease that is still valid.
    this.ticksSinceLeader = hard.term === 0 ? Infinity : 0;
    this.confIndex = this.log.applied;
    this.appliedConf = confAt(this.log, normalizeConf(conf), confIndex ?? this.log.applied);
    this.appliedConfIndex = this.log.applied;
    this.installConf(this.appliedConf, []);
  }

  /** Activates a configuration. New members' progress starts at the end of the log. */
  installConf(conf: ConfState, added: readonly NodeId[]): void {
    this.tracker.install(conf, added, Math.max(this.log.lastIndex, 1));
    this.trace?.({ kind: 'switchedConfiguration', conf });
  }

  /** Creates a message from this node with its current term. */
  draft(type: MessageType, to: NodeId): MessageDraft {
    return emptyMessage(type, this.id, to, this.term);
  }

  /** Whether this node may become leader: it is a voter and is not installing a snapshot. */
  get promotable(): boolean {
    const ownProgress = this.tracker.get(this.id);
    return (
      ownProgress !== undefined && !ownProgress.learner && this.log.unstable.snapshot === undefined
    );
  }

  /** Whether the leader has committed an entry in its term, so its commit index is up to date. */
  get committedInTerm(): boolean {
    return this.log.committed >= this.termStart;
  }

  /** Acknowledges to `leader` that everything up to `index` is in the log. */
  acknowledge(leader: NodeId, index: Index): void {
    const message = this.draft('appendResponse', leader);
    message.index = index;
    this.afterPersist.push(message);
  }

  /** Subtracts applied entries from `uncommittedBytes`, which counts only the current term. */
  releaseUncommitted(entries: readonly Entry[]): void {
    if (this.uncommittedBytes === 0) return;
    for (const entry of entries) {
      if (entry.term === this.term) this.uncommittedBytes -= entry.data.length;
    }
    if (this.uncommittedBytes < 0) fail(`uncommittedBytes is negative: ${this.uncommittedBytes}`);
  }
}

/** Returns the configuration at the applied index, by replaying the changes after `confIndex`. */
function confAt(log: RaftLog, conf: ConfState, confIndex: Index): ConfState {
  let current = conf;
  let low = confIndex + 1;
  while (low <= log.applied) {
    const entries = log.slice(low, log.applied + 1, SCAN_BYTES);
    if (entries === undefined)
      fail(`cannot replay conf changes after index ${confIndex}: entry ${low} is compacted`);
    for (const entry of entries) {
      const change = entry.type === 'normal' ? undefined : decodeChange(entry.data);
      const result = change && changeConf(current, change);
      if (result?.ok) current = result.conf;
    }
    low += entries.length;
  }
  return current;
}
