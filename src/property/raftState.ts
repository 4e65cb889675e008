/** What the checks of a Raft know about its nodes. */

/** The state of a node, in the terms of the Raft paper. */
export interface RaftState {
  readonly id: number;
  readonly term: number;
  readonly isLeader: boolean;
  /** The log entries, oldest first. */
  readonly log: readonly RaftEntry[];
  /** Number of entries compacted away before the first entry of `log`. Default 0. */
  readonly dropped?: number;
  /** The node's commit index: the number of committed entries, including compacted ones. */
  readonly committed: number;
  /** Number of entries applied to the state machine, including those in a snapshot. */
  readonly applied?: number | undefined;
  /** The data of the state machine. Nodes with the same `applied` must have equal data. */
  readonly stateMachine?: unknown;
  /** For `raft`: the node that it voted for in `term`, or null. Default: not checked. */
  readonly vote?: number | null | undefined;
  /** For `raft`: the voters, if they change. In a joint configuration, the new ones. */
  readonly voters?: readonly number[] | undefined;
  /** For `raft`: the old voters of a joint configuration. Otherwise empty or undefined. */
  readonly oldVoters?: readonly number[] | undefined;
  /** For `raft`: whether each read waits for a majority, and so relies on no lease. */
  readonly confirmsReads?: boolean | undefined;
}

export interface RaftEntry {
  readonly term: number;
}

/** What became of the requests that a node received as the leader. */
export type RequestEvent = 'received' | 'served' | 'rejected';

export interface ServingNode {
  readonly state: RaftState;
  readonly requests: ReadonlySet<RequestEvent>;
  /** Whether the nodes that should serve are a majority of this node's voters. */
  readonly hasQuorum: boolean;
}
