/**
 * A raw watch stream, with no resuming, reordering or merging. etcd's own clients hide a broken
 * watch by reopening it, but a test needs to see that. Here every response is delivered as
 * received, and the end of the stream is reported once, with its cause.
 */
import type { ServiceError } from '@grpc/grpc-js';
import {
  WatchService,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../api';
import type { WatchRequest as RecordedWatchRequest } from '../../history';
import { ok } from './connection';
import type { FailureCode } from './etcdErrors';
import { reasonIn, type FailureReason } from './failureReason';
import { toBuffer } from './keys';
import type { OnCompleted, OperationRequest } from './observers';
import { failureCode, type RequestOutcome } from './outcome';
import { blocked, type RequestGate } from './requestGate';

export interface WatchInit extends RecordedWatchRequest {
  /** Use `end` and `revision` instead: these protobuf field names would be silently ignored. */
  readonly rangeEnd?: never;
  readonly startRevision?: never;
  readonly fragment?: boolean;
  /** The watch id. Default 0, which lets the server choose. */
  readonly watchId?: bigint;
}

/** The reason why a stream ended. `cancelled` without an error means `close` was called. */
export interface WatchEnd {
  readonly code: FailureCode | 'ok';
  readonly error: string;
  readonly reason?: FailureReason;
}

export interface WatchHandlers {
  /** Called for every response in order: created, canceled, progress and events. */
  onResponse(response: WatchResponse): void;
  /** Called once when the stream ends. No responses follow. */
  onEnd(end: WatchEnd): void;
}

/** The part of a gRPC stream that a `WatchStream` uses. */
export interface WatchCall {
  on(event: 'data', listener: (response: WatchResponse) => void): unknown;
  on(event: 'error', listener: (error: ServiceError) => void): unknown;
  on(event: 'end', listener: () => void): unknown;
  write(request: WatchRequest): unknown;
  pause(): unknown;
  resume(): unknown;
  cancel(): void;
}

export const progressRequest = { f: 'progress request' } as const;

export function watchCreateRequest(init: WatchInit): WatchCreateRequest {
  return {
    key: toBuffer(init.key),
    rangeEnd: toBuffer(init.end),
    startRevision: BigInt(init.revision ?? 0),
    progressNotify: init.progressNotify ?? false,
    filters: (init.filters ?? []).map((filter) => (filter === 'noput' ? 0 : 1)),
    prevKv: init.prevKv ?? false,
    watchId: init.watchId ?? 0n,
    fragment: init.fragment ?? false,
  };
}

function createOutcomeOf(response: WatchResponse): RequestOutcome<unknown> {
  if (!response.canceled) return { ...ok(response), value: {} };
  return { type: 'fail', code: 'aborted', error: response.cancelReason };
}

export class WatchStream {
  private hasEnded = false;
  /** Observer callbacks of the create requests that await a response, in request order. */
  private readonly creations: OnCompleted[] = [];
  private readonly end: (cause: WatchEnd) => void;

  constructor(
    private readonly stream: WatchCall,
    handlers: WatchHandlers,
    private readonly gate?: RequestGate,
    private readonly invoke?: (request: OperationRequest) => OnCompleted | undefined,
    private readonly leftOut?: (request: OperationRequest) => WatchEnd | undefined,
  ) {
    const end = (cause: WatchEnd) => {
      if (this.hasEnded) return;
      this.hasEnded = true;
      const code = cause.code === 'ok' ? 'unknown' : cause.code;
      for (const finish of this.creations) finish({ type: 'info', code, error: cause.error });
      handlers.onEnd(cause);
    };
    this.end = end;
    stream.on('data', (response: WatchResponse) => {
      if (this.hasEnded) return;
      if (response.created) this.creations.shift()?.(createOutcomeOf(response));
      handlers.onResponse(response);
    });
    stream.on('error', (error: ServiceError) => {
      end({ code: failureCode(error.code), error: error.details, ...reasonIn(error.details) });
    });
    stream.on('end', () => end({ code: 'ok', error: 'ended by the server' }));
  }

  /** Creates a watch on this stream. The response has `created` and the `watchId`. */
  create(watch: WatchInit): void {
    if (this.hasEnded) return;
    const { key, watchId, ...options } = watch;
    const value = watchId ? { ...options, watchId: String(watchId) } : options;
    const failure = this.leftOut?.({ f: 'watch', key, value });
    if (failure !== undefined) return this.abandon(failure);
    const finish = this.invoke?.({ f: 'watch', key, value });
    if (finish !== undefined) this.creations.push(finish);
    this.send({ $case: 'createRequest', value: watchCreateRequest(watch) });
  }

  cancel(watchId: bigint): void {
    this.send({ $case: 'cancelRequest', value: { watchId } });
  }

  /** Requests a progress notification: the revision up to which all events were delivered. */
  requestProgress(): void {
    const failure = this.leftOut?.(progressRequest);
    if (failure !== undefined) return this.abandon(failure);
    this.send({ $case: 'progressRequest', value: {} });
  }

  /** Sends a raw request, for cases that `create` cannot express. */
  send(requestUnion: WatchRequest['requestUnion']): void {
    if (this.hasEnded) return;
    const admission = this.gate?.admit(WatchService.watch.path, { requestUnion });
    if (admission?.refusal !== undefined) return this.abandon(blocked(admission.refusal));
    this.stream.write(admission?.request ?? { requestUnion });
  }

  /** Stops reading, like a slow client. The server sees backpressure once the buffers fill. */
  pause(): void {
    this.stream.pause();
  }

  resume(): void {
    this.stream.resume();
  }

  /** Cancels the stream; `onEnd` is called afterwards. */
  close(): void {
    this.stream.cancel();
  }

  private abandon(cause: WatchEnd): void {
    this.stream.cancel();
    this.end(cause);
  }
}
