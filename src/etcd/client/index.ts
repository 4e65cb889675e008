/** Exports of the client for testing etcd-compatible stores. */

export { EtcdClient } from './etcdClient';
export type { EtcdClientOptions, Keyed, RequestOptions } from './etcdClient';
export type { KeepAliveStream } from './streams';
export { Login } from './login';
export { HttpTimeout } from './http';
export { fetchMetrics, metricsUrl } from './metrics';
export { OperationClient } from './operationClient';
export { decodeRegister } from './registerOperations';
export type { AcquireOutput } from './coordinationOperations';
export type { OperationClientOptions, Vocabulary } from './operation';
export type { Failure, Ok, RequestOutcome } from './outcome';
export { isWithin, usageOf } from './reach';
export type { Interval, RequestUsage } from './reach';
export { denials, isUnsupported, reasonIn, type FailureReason } from './failureReason';
export type { Admission, RequestGate } from './requestGate';
export { FROM_KEY, prefixEnd, toBuffer, toText } from './keys';
export type { Namespace } from './keys';
export type { OperationRequest } from './observers';
export { fromInt64, fromWire, isDefault, plainMessage, toWire } from './wire';
export { WatchStream } from './watchStream';
export type { WatchEnd, WatchHandlers, WatchInit } from './watchStream';
export type { Method } from './connection';
export type { FailureCode } from './etcdErrors';
export type { TlsOptions } from './tlsCredentials';
export { Latency } from './latency';
