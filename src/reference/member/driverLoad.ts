/** Measures the work in progress in a member, for its metrics. */
import type { RaftNode } from '../raft';
import type { ResolvedDriverOptions } from './driverOptions';
import type { Proposals } from './proposals';
import type { SnapshotReceiver } from './snapshots/snapshotReceiver';
import type { SnapshotSender } from './snapshots/snapshotSender';

/** The work in progress in a member, and its limits. */
export interface DriverLoad {
  readonly proposalsPending: number;
  readonly proposalsFailed: number;
  /** Bytes of requests waiting for the log and of entries being applied. */
  readonly inflightBytes: number;
  readonly inflightBytesMax: number;
  readonly isInstalling: boolean;
}

interface LoadedParts {
  readonly node: RaftNode;
  readonly proposals: Proposals;
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
}

export function loadOf(parts: LoadedParts, options: ResolvedDriverOptions): DriverLoad {
  const { node, proposals, sender, receiver } = parts;
  const { count, bytes } = proposals.waiting;
  const { waitingBytesMax, maxUncommittedBytes, maxApplyingBytes } = options;
  const chunkBytes = sender.active * options.snapshotChunkBytes;
  return {
    proposalsPending: count,
    proposalsFailed: proposals.failed,
    // Use the maximum, not the sum: on the leader, waiting proposals are also uncommitted.
    inflightBytes: Math.max(bytes, node.uncommittedBytes) + node.applyingBytes + chunkBytes,
    inflightBytesMax:
      Math.max(waitingBytesMax, maxUncommittedBytes) + maxApplyingBytes + chunkBytes,
    isInstalling: receiver.isInstalling,
  };
}
