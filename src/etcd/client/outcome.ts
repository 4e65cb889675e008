/**
 * The outcome of a request: succeeded, definitely had no effect, or indeterminate.
 *
 * Checkers treat `fail` as "never happened", so it is used only if the request provably never left
 * this process, or the error can only come from a server that rejected it up front. etcd's errors
 * are recognized by message (`etcdErrors.ts`), those of other stores by code. All else is `info`,
 * in particular codes that the gRPC library can generate itself after sending a request.
 */
import { status as Status } from '@grpc/grpc-js';
import type { RecordedCompletion } from '../../history';
import { etcdErrors, failureCodes, type FailureCode } from './etcdErrors';
import { reasonIn, type FailureReason } from './failureReason';

export interface Ok<T> {
  readonly type: 'ok';
  readonly value: T;
  /** The store's revision from the response header; 0 if there is no header. */
  readonly revision: number;
  /** Id of the member that responded; 0 if the response does not include it. */
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly raftTerm: number;
}

export interface Failure {
  /** `fail`: the request definitely had no effect. `info`: its effect is indeterminate. */
  readonly type: 'fail' | 'info';
  /** The gRPC code. For an etcd error sent as UNKNOWN, the code that etcd's client assigns. */
  readonly code: FailureCode;
  /** The gRPC status message. */
  readonly error: string;
  /** What the message says, if it is one that tests react to. */
  readonly reason?: FailureReason;
  /** Set if an error of the API came as UNKNOWN, so that `code` is not the one on the wire. */
  readonly lacksCode?: true;
}

export type RequestOutcome<T> = Ok<T> | Failure;

/** Maximum response size: 64 MiB. */
export const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

/** Returns the name of a gRPC code. As in gRPC, numbers outside 1..16 are `unknown`. */
export function failureCode(code: number): FailureCode {
  return failureCodes[code - 1] ?? 'unknown';
}

/** Codes that only a server sends, and only for a request that it did not execute. */
const rejectionCodes: ReadonlySet<Status> = new Set([
  Status.INVALID_ARGUMENT,
  Status.NOT_FOUND,
  Status.ALREADY_EXISTS,
  Status.FAILED_PRECONDITION,
  Status.OUT_OF_RANGE,
]);

/** The error from a Go server for a request that is too large. */
const REQUEST_TOO_LARGE = 'grpc: received message larger than max';

/** Matches grpc-js's size error, whose limit reveals if the request or response was too big. */
const LARGER_THAN_MAX = /^Received message larger than max \(\d+ vs (\d+)\)/;

/** Messages with which grpc-js reports a malformed response as `unimplemented`. */
const malformedResponses = ['No message received', 'Too many responses received'];

function isRejectedByServer(code: Status, error: string): boolean {
  if (rejectionCodes.has(code)) return true;
  switch (code) {
    case Status.UNIMPLEMENTED:
    case Status.PERMISSION_DENIED:
    case Status.UNAUTHENTICATED:
      // Not a rejection if it is a plain HTTP status: a proxy may have lost the real response.
      return !error.startsWith('Received HTTP status code') && !malformedResponses.includes(error);
    case Status.RESOURCE_EXHAUSTED: {
      const limit = LARGER_THAN_MAX.exec(error)?.[1];
      if (limit !== undefined) return Number(limit) !== RESPONSE_BYTES_MAX;
      return error.startsWith(REQUEST_TOO_LARGE);
    }
    default:
      return false;
  }
}

/** A store may word its errors in its own way, but these codes have only one meaning. */
const reasonsOfCodes: Partial<Record<Status, Pick<Failure, 'reason'>>> = {
  [Status.PERMISSION_DENIED]: { reason: 'denied' },
  [Status.UNAUTHENTICATED]: { reason: 'staleToken' },
};

/** Classifies a failed request. `sent` is false only if the request provably was never sent. */
export function failure(code: Status, error: string, sent: boolean): Failure {
  const etcdError = etcdErrors.get(error);
  const isRejection = etcdError?.isRejection ?? isRejectedByServer(code, error);
  const lacksCode = etcdError !== undefined && code === Status.UNKNOWN;
  return {
    type: !sent || isRejection ? 'fail' : 'info',
    code: lacksCode ? etcdError.code : failureCode(code),
    error,
    ...(isRejection && reasonsOfCodes[code]),
    ...reasonIn(error),
    ...(lacksCode && error.startsWith('etcdserver:') && { lacksCode }),
  };
}

export function mapOutcome<T, U>(
  outcome: RequestOutcome<T>,
  map: (value: T) => U,
): RequestOutcome<U> {
  return outcome.type === 'ok' ? { ...outcome, value: map(outcome.value) } : outcome;
}

/** Returns the completion event of a failed write. */
export function failedWrite(failure: Failure): RecordedCompletion {
  return { type: failure.type, error: `${failure.code}: ${failure.error}` };
}

/** Returns the completion event of a failed read, which is always `fail`: it has no effect. */
export function failedRead(failure: Failure): RecordedCompletion {
  return { type: 'fail', error: `${failure.code}: ${failure.error}` };
}
