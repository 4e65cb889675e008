/** The etcd v3 API over gRPC, for any implementation of `Backend`. */

export { CallCounts } from './callCounts';
export { listenOn, type ListenAddress, type ClientTls } from './clientPort';
export { startGrpcServer } from './grpcServer';
export type { RunningGrpcServer } from './grpcServer';
export type {
  AlarmName,
  Backend,
  HashKv,
  LeaseBackend,
  LeaseTime,
  MemberAdded,
  MemberInfo,
  MemberStatus,
  MembershipBackend,
  ReadView,
  SnapshotFile,
} from './backend';
