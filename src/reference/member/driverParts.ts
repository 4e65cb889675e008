/** The dependencies, hooks and status types of the Driver, which runs one member. */
import type { Runtime } from '../../base/runtime/runtime';
import type { Applied, ClusterState, StateMachine } from '../kv';
import type { Entry, NodeId, SoftState } from '../raft/types';
import type { LogStore } from '../storage/logStore';
import type { SnapshotStore } from '../storage/snapshotStore';
import type { Transport } from '../transport/transport';
import type { DriverOptions } from './driverOptions';

export interface DriverParts {
  readonly options: DriverOptions;
  readonly log: LogStore;
  readonly snapshots: SnapshotStore;
  /** The state machine, empty or loaded from disk. The driver restores a snapshot if needed. */
  readonly machine: StateMachine;
  readonly transport: Transport;
  readonly runtime: Runtime;
  readonly hooks?: DriverHooks;
}

/** Callbacks through which the simulator and the metrics observe a member. */
export interface DriverHooks {
  /** Called after an entry is applied, before its response is sent. Only commands have outcomes. */
  readonly applied?: (entry: Entry, outcome: Applied | undefined) => void;
  /** Called when the first and the last chunk of a snapshot from the leader arrive. */
  readonly transfer?: (phase: 'receiving' | 'received', index: number) => void;
  /** Called after a snapshot from the leader replaced the state. */
  readonly installed?: (index: number) => void;
  /** Called when the known leader or this member's role changes. */
  readonly leaderChanged?: (softState: SoftState, term: number) => void;
  /** Called with the duration of each log sync. */
  readonly synced?: (durationMs: number) => void;
  /**
   * Called after an entry or a snapshot changed the membership. If the remaining voters may still
   * need a removed member's vote, the call is delayed until the change is durable.
   */
  readonly membershipChanged?: (cluster: ClusterState) => void;
  /** Called when this member was removed, but keeps running in case its vote is still needed. */
  readonly removalPending?: () => void;
  /** Called when this member has stopped because it was removed from the cluster. */
  readonly removed?: () => void;
  /** Called when this member has stopped after a fatal error (a disk failure or a bug). */
  readonly failed?: (error: unknown) => void;
}

export interface DriverStatus {
  readonly id: NodeId;
  readonly leader: NodeId;
  readonly role: string;
  readonly term: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly revision: number;
  readonly logBytes: number;
  readonly stateBytes: number;
  readonly failed: boolean;
}
