/**
 * Maps every error of a member to the gRPC status code and text that etcd returns.
 *
 * Clients use these texts to decide whether a request can be retried and whether it may have taken
 * effect, so they are copied verbatim from the `rpctypes` of etcd's v3 API.
 */
import { status as Status } from '@grpc/grpc-js';
import { KvError, type StatusCode } from '../kv/types';
import { NotServed, type NotServedReason } from '../member/notServed';

/** The status sent in the trailers of a call. */
export interface GrpcStatus {
  readonly code: Status;
  readonly details: string;
}

const rejectionCodes: Readonly<Record<StatusCode, Status>> = {
  invalidArgument: Status.INVALID_ARGUMENT,
  notFound: Status.NOT_FOUND,
  outOfRange: Status.OUT_OF_RANGE,
  failedPrecondition: Status.FAILED_PRECONDITION,
  resourceExhausted: Status.RESOURCE_EXHAUSTED,
  unavailable: Status.UNAVAILABLE,
  dataLoss: Status.DATA_LOSS,
  permissionDenied: Status.PERMISSION_DENIED,
  unauthenticated: Status.UNAUTHENTICATED,
  unknown: Status.UNKNOWN,
};

const notServedStatuses: Readonly<Record<NotServedReason, GrpcStatus>> = {
  noLeader: { code: Status.UNAVAILABLE, details: 'etcdserver: no leader' },
  notCapable: { code: Status.UNAVAILABLE, details: 'etcdserver: not capable' },
  tooManyRequests: { code: Status.RESOURCE_EXHAUSTED, details: 'etcdserver: too many requests' },
  tooLarge: { code: Status.INVALID_ARGUMENT, details: 'etcdserver: request is too large' },
  timeout: { code: Status.UNAVAILABLE, details: 'etcdserver: request timed out' },
  transferTimeout: {
    code: Status.UNAVAILABLE,
    details: 'etcdserver: request timed out, leader transfer took too long',
  },
  stopped: { code: Status.UNAVAILABLE, details: 'etcdserver: server stopped' },
};

/** Errors raised by the gRPC services. The state machine's errors are in src/reference/kv. */
export const serviceRejections = {
  requestTooLarge: (): NotServed => new NotServed('tooLarge', true, 'request is too large'),
  noLeader: (): NotServed => new NotServed('noLeader', true, 'a leader is required'),
  notJoined: (): NotServed =>
    new NotServed('notCapable', true, 'this member has not joined the cluster yet'),
  /** Rejection by a learner. Uses etcd 3.6's status code, so that clients try another member. */
  learner: (): KvError =>
    new KvError('failedPrecondition', 'etcdserver: rpc not supported for learner'),
  badMemberUrls: (): KvError =>
    new KvError('invalidArgument', 'etcdserver: given member URLs are invalid'),
  unhealthy: (): KvError => new KvError('unavailable', 'etcdserver: unhealthy cluster'),
  learnerNotReady: (): KvError =>
    new KvError(
      'failedPrecondition',
      'etcdserver: can only promote a learner member which is in sync with leader',
    ),
  notLeader: (): KvError => new KvError('failedPrecondition', 'etcdserver: not leader'),
  badTransferee: (): KvError =>
    new KvError('failedPrecondition', 'etcdserver: bad leader transferee'),
  invalidSort: (): KvError => new KvError('invalidArgument', 'etcdserver: invalid sort option'),
  invalidCompare: (detail: string): KvError =>
    new KvError('invalidArgument', `etcdserver: invalid compare in txn request: ${detail}`),
} as const;

/** The member does not support this call, so the call had no effect. */
export class Unimplemented extends Error {
  constructor(feature: string) {
    super(`etcdserver: ${feature} is not implemented`);
    this.name = 'Unimplemented';
  }
}

/** Returns the gRPC status for an error. An unexpected error is a bug and maps to `unknown`. */
export function toGrpcStatus(error: unknown): GrpcStatus {
  if (error instanceof KvError) return { code: rejectionCodes[error.code], details: error.message };
  if (error instanceof NotServed) return notServedStatuses[error.reason];
  if (error instanceof Unimplemented) {
    return { code: Status.UNIMPLEMENTED, details: error.message };
  }
  const text = error instanceof Error ? error.message : String(error);
  return { code: Status.UNKNOWN, details: `etcdserver: ${text}` };
}

/** Whether an error is an intended response to the client rather than a bug. */
export function isExpected(error: unknown): boolean {
  return error instanceof KvError || error instanceof NotServed || error instanceof Unimplemented;
}
