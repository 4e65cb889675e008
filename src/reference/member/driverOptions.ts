/** The tuning options of a member, with their defaults. */
import type { Index, LogReader, NodeId } from '../raft/types';
import type { RaftOptions } from '../raft/options';
import type { Runtime } from '../../base/runtime/runtime';
import { MIB } from '../../base/helpers/sizes';

export interface DriverOptions {
  readonly id: NodeId;
  /** Duration of one Raft tick. Default 100 ms, etcd's heartbeat interval. */
  readonly tickMs?: number;
  /** Ticks between heartbeats. Default 1. */
  readonly heartbeatTicks?: number;
  /** Ticks without a leader before an election. Default 10. */
  readonly electionTicks?: number;
  /** Timeout for requests that go through Raft. Default 5 s + two election timeouts, as in etcd. */
  readonly requestTimeoutMs?: number;
  /** Maximum number of pending requests. Default 10,000; more would only add latency. */
  readonly waitingRequestsMax?: number;
  /** Maximum total size of pending requests. Default 64 MiB. */
  readonly waitingBytesMax?: number;
  /** Delay before a ReadIndex request without a response is retried. Default 500 ms, as in etcd. */
  readonly readRetryMs?: number;
  /** Entries applied per event loop turn before yielding to other work. Default 256. */
  readonly applyBatchEntries?: number;
  /** Old changes compacted per tick while nothing is being applied. Default 250 (a few ms). */
  readonly compactedPerTick?: number;

  /** A snapshot is triggered after this many applied entries. Default 10,000. */
  readonly snapshotEntries?: number;
  /** A snapshot is triggered after this many log bytes. Default 64 MiB. */
  readonly snapshotBytes?: number;
  /** Log entries retained after compaction so that slow followers can catch up. Default 5,000. */
  readonly catchUpEntries?: number;
  /** Byte limit on the log entries retained for slow followers. Default 256 MiB. */
  readonly catchUpBytes?: number;
  /** Bytes of one snapshot chunk, on the wire and in memory. Default 1 MiB. */
  readonly snapshotChunkBytes?: number;
  /** An unacknowledged snapshot chunk is resent after this time. Default 1 s. */
  readonly snapshotRetryMs?: number;
  /** A snapshot transfer is aborted after this long without progress. Default 10 s. */
  readonly snapshotStallMs?: number;
  /** Log bytes that a snapshot transfer may hold back from compaction. Default 512 MiB. */
  readonly snapshotHoldBytes?: number;

  /**
   * Interval for checkpointing the remaining TTL of long leases. Default 300,000, as in etcd.
   * Infinity disables checkpoints; a new leader then resets every lease to its full TTL.
   */
  readonly leaseCheckpointMs?: number;

  /** This and the undocumented options below go to the Raft core; see RaftOptions. */
  readonly preVote?: boolean;
  readonly checkQuorum?: boolean;
  /**
   * Serves linearizable reads from a leader lease (shorter than an election timeout) instead of a
   * quorum round. Requires checkQuorum and clock drift below 10%. Default false.
   */
  readonly leaseReads?: boolean;
  readonly maxMessageBytes?: number;
  readonly maxInflightMessages?: number;
  readonly maxInflightBytes?: number;
  readonly maxUncommittedBytes?: number;
  readonly maxApplyingBytes?: number;
}

export type ResolvedDriverOptions = Required<DriverOptions>;

/** Fills in the defaults field by field, because a spread would make V8 read the result slowly. */
export function resolveDriverOptions(options: DriverOptions): ResolvedDriverOptions {
  const tickMs = options.tickMs ?? 100;
  const electionTicks = options.electionTicks ?? 10;
  return {
    id: options.id,
    tickMs,
    electionTicks,
    heartbeatTicks: options.heartbeatTicks ?? 1,
    requestTimeoutMs: options.requestTimeoutMs ?? 5_000 + 2 * tickMs * electionTicks,
    waitingRequestsMax: options.waitingRequestsMax ?? 10_000,
    waitingBytesMax: options.waitingBytesMax ?? 64 * MIB,
    readRetryMs: options.readRetryMs ?? 500,
    applyBatchEntries: options.applyBatchEntries ?? 256,
    compactedPerTick: options.compactedPerTick ?? 250,
    snapshotEntries: options.snapshotEntries ?? 10_000,
    snapshotBytes: options.snapshotBytes ?? 64 * MIB,
    catchUpEntries: options.catchUpEntries ?? 5_000,
    catchUpBytes: options.catchUpBytes ?? 256 * MIB,
    snapshotChunkBytes: options.snapshotChunkBytes ?? MIB,
    snapshotRetryMs: options.snapshotRetryMs ?? 1_000,
    snapshotStallMs: options.snapshotStallMs ?? 10_000,
    snapshotHoldBytes: options.snapshotHoldBytes ?? 512 * MIB,
    leaseCheckpointMs: options.leaseCheckpointMs ?? 300_000,
    preVote: options.preVote ?? true,
    checkQuorum: options.checkQuorum ?? true,
    leaseReads: options.leaseReads ?? false,
    maxMessageBytes: options.maxMessageBytes ?? MIB,
    maxInflightMessages: options.maxInflightMessages ?? 256,
    maxInflightBytes: options.maxInflightBytes ?? 8 * MIB,
    maxUncommittedBytes: options.maxUncommittedBytes ?? 64 * MIB,
    maxApplyingBytes: options.maxApplyingBytes ?? 16 * MIB,
  };
}

/** Builds the Raft core's options. Avoids a spread, so that V8 reads the fields quickly. */
export function coreOptions(
  options: ResolvedDriverOptions,
  log: LogReader,
  applied: Index,
  runtime: Runtime,
): RaftOptions {
  return {
    id: options.id,
    log,
    applied,
    electionTicks: options.electionTicks,
    heartbeatTicks: options.heartbeatTicks,
    random: (n) => runtime.random(n),
    preVote: options.preVote,
    checkQuorum: options.checkQuorum,
    readOnly: options.leaseReads ? 'lease' : 'safe',
    nowMs: () => runtime.nowMs(),
    electionTimeoutMs: options.tickMs * options.electionTicks,
    maxMessageBytes: options.maxMessageBytes,
    maxInflightMessages: options.maxInflightMessages,
    maxInflightBytes: options.maxInflightBytes,
    maxUncommittedBytes: options.maxUncommittedBytes,
    maxApplyingBytes: options.maxApplyingBytes,
  };
}
