/** The etcd v3 state machine: its public exports. */
export { emptyCluster, findMember } from './membership';
export { decodeMembershipChange, encodeMembershipChange } from './membership';
export type { ClusterState } from './membership';
export { StateMachine } from './stateMachine';
export { decodeCommand, decodeOrigin, encodeCommand } from './command';
export type { Envelope } from './command';
export { CorruptData } from '../bytes/byteReader';
export { bytesOfString } from '../bytes/byteStrings';
export { kvErrors } from './kvErrors';
export type { RangeCursor } from './rangeReader';
export type { KeySink } from './reads';
export type { ScanBudget } from './versions';
export { MemoryStore } from './store/memoryStore';
export { MemoryTables } from './store/memoryTable';
export { OverlayStore } from './store/overlayStore';
export type { DurableTable, TableView, WriteDone } from './store/durableTable';
export type {
  Durability,
  OrderedReader,
  OrderedStore,
  StoreEntry,
  StoreOp,
  StoreView,
  Visit,
  KeyVisitor,
} from './store/orderedStore';
export { spaceNeeded } from './space';
export type { SnapshotSource } from './snapshot';
export type { StateAudit } from './stateAudit';
export { SharedApplyCache } from './sharedApplyCache';
export { Restorer } from './restorer';
export { defaultWatch, NO_WATCH } from './watch/watch';
export type { KvWatchRequest, KvWatchResponse } from './watch/watch';
export { WatchHub } from './watch/watchHub';
export type { KvWatchStream } from './watch/watchStream';
export { Lessor } from './lease';
export { withoutLogin, isOpResult, NO_LEASE, KvError } from './types';
export type {
  AlarmMember,
  Applied,
  ClusterCommand,
  Command,
  CommandResult,
  Compare,
  Key,
  KeyCommand,
  KeyValue,
  KvEvent,
  LeaseCheckpoint,
  LeaseId,
  LeaseState,
  MemberRecord,
  MembershipChange,
  OpResult,
  PutRequest,
  RangeRequest,
  RangeResult,
  RequestOp,
  Revision,
  StatusCode,
  TxnRequest,
  TxnResult,
} from './types';
