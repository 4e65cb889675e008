/** The options of a Raft node. */
import type { TraceEvent } from './trace';
import type { Index, LogReader, NodeId } from './types';

export interface RaftOptions {
  readonly id: NodeId;
  readonly log: LogReader;
  /** The state machine's applied index after a restart. Default 0. */
  readonly applied?: Index;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The core's only source of randomness. Returns an integer in [0, n). */
  readonly random: (n: number) => number;
  /** Enables the PreVote phase. Default true. */
  readonly preVote?: boolean;
  /** Makes a leader step down when it has not heard from a quorum. Default true. */
  readonly checkQuorum?: boolean;
  /** Whether reads are confirmed by a quorum ('safe', the default) or by the leader's lease. */
  readonly readOnly?: 'safe' | 'lease';
  /** Monotonic clock in milliseconds. Required only for lease reads. */
  readonly nowMs?: () => number;
  /** The election timeout in milliseconds. Required only for lease reads. */
  readonly electionTimeoutMs?: number;
  /** Makes a leader step down when it is removed or demoted. Default true. */
  readonly stepDownOnRemoval?: boolean;
  /**
   * Accepts a change that removes or demotes the leader itself. Default false: the caller should
   * transfer leadership first, or a shrinking cluster can deadlock (see README.md).
   */
  readonly allowSelfRemoval?: boolean;
  /** Rejects conf changes while one is pending, or that misuse joint consensus. Default true. */
  readonly validateChanges?: boolean;
  /** Makes followers forward proposals to the leader. Default true. */
  readonly forwardProposals?: boolean;
  /**
   * Allows applying committed entries that are not yet stable locally. Default false. The caller
   * must then finish a Ready's `persist` before starting its `apply`.
   */
  readonly applyUnstable?: boolean;
  /** Maximum bytes of entries per append message (always at least one entry). Default 1 MiB. */
  readonly maxMessageBytes?: number;
  /** Maximum number of unacknowledged append messages per follower. Default 256. */
  readonly maxInflightMessages?: number;
  /** Maximum unacknowledged append bytes per follower. Default 8 MiB. */
  readonly maxInflightBytes?: number;
  /**
   * Maximum bytes of proposals that the leader has accepted but not applied. One batch is always
   * accepted if nothing is pending. Default 64 MiB.
   */
  readonly maxUncommittedBytes?: number;
  /** Maximum bytes of entries that are being applied at one time. Default 16 MiB. */
  readonly maxApplyingBytes?: number;
  /** Maximum number of reads awaiting confirmation; more are rejected. Default 65,536. */
  readonly maxPendingReads?: number;
  /** Receives an event for each decision. If unset, tracing costs one comparison per event. */
  readonly trace?: (event: TraceEvent) => void;
}
