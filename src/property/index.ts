/** `raft-crucible/property`: fast-check tests for your store. See `linearizable.ts`. */

export type { ValueArbitrary } from './arbitrary';
export type { Answers, Reached } from './evidence';
export type { ClusterEvent } from './clusterEvents';
export type { RunView } from './invariants';
export { linearizable } from './linearizable';
export type { ClientOptions, NodeOptions, PropertyOptions, StoreOptions } from './exportedOptions';
export { checkGoNode } from './go/checkGoNode';
export type { GoNodeOptions, NodesOptions, OwnFault, RaftOptions } from './exportedOptions';
export { NoEvidence, PropertyFailure } from './failure';
export { Refused } from './methods';
export { raftInvariants } from './raftInvariants';
export type { RaftEntry, RaftInvariants, RaftState } from './raftInvariants';
export type { RaftPromise } from './raftPromises';
export type { BuiltInFault, Faults } from './faults';
export type { Environment, Start } from './inProcess';
export type { MakeClient, RealFaults } from './inRealTime';
export type { LeaderClient } from './leaderClient';
export type { Member } from './members';
export type { Self } from './memberViews';
export type { Argument, Plan, PlannedFault, PlannedOperation, PlanSizes } from './plan';
export type { PlannedCluster } from './plan';
export type { Request } from './vocabulary';
export type { WrittenFault, WrittenOperation, WrittenPlan } from './writtenPlan';
export type { LeaderLoss } from './leaderLoss';
export type { MemberChange } from './operator';
export type { NodeAnswer } from './nodeRequests';
export type { AsyncNode, Emit, NodeStart, Output, SansIoNode } from './sansIo';
