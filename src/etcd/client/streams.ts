/** The streaming calls other than watches: lease renewals, ranges and snapshots. */
import { status as Status, type ServiceError } from '@grpc/grpc-js';

import {
  LeaseService,
  KVService,
  MaintenanceService,
  type LeaseKeepAliveResponse,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponse,
  type ResponseHeader,
  type SnapshotResponse,
} from '../../api';
import { ok, type CallSettings, type Connection } from './connection';
import { failure, type RequestOutcome } from './outcome';
import { blocked, type RequestGate } from './requestGate';

/**
 * Renews a lease once, on a stream that carries one request and one response.
 *
 * In etcd, renewals on one stream queue up (a forwarded one can block the rest), so a lease could
 * expire although its owner renewed it. A stream per renewal avoids this and gives a precise
 * outcome. The stream stays open until the response: etcd's gRPC proxy cancels it otherwise.
 */
export function keepAliveOnce(
  connection: Connection,
  request: { readonly ID: bigint },
  settings: CallSettings,
): Promise<RequestOutcome<LeaseKeepAliveResponse>> {
  const { stream, sent } = connection.stream(LeaseService.leaseKeepAlive, settings);
  return new Promise((resolve) => {
    stream.on('data', (response: LeaseKeepAliveResponse) => {
      resolve(ok(response));
      stream.cancel();
    });
    stream.on('error', (error: ServiceError) => {
      resolve(failure(error.code, error.details, sent()));
    });
    stream.on('end', () => {
      resolve(failure(Status.UNKNOWN, 'the stream ended without a response', sent()));
    });
    stream.write(request);
  });
}

export interface KeepAliveHandlers {
  /** Called for every response. The TTL is 0 if the lease does not exist. */
  onResponse(lease: string, ttlSeconds: number): void;
  /** Called at least once when the stream ends. */
  onEnd(error: string): void;
}

export interface KeepAliveStream {
  renew(lease: string): void;
  close(): void;
}

/** A raw keep-alive stream that carries many renewals, as the streams of etcd's own clients do. */
export function openKeepAliveStream(
  connection: Connection,
  { metadata }: CallSettings,
  handlers: KeepAliveHandlers,
  gate: RequestGate | undefined,
): KeepAliveStream {
  const { leaseKeepAlive } = LeaseService;
  const { stream } = connection.stream(leaseKeepAlive, { metadata });
  stream.on('data', ({ ID, TTL }: LeaseKeepAliveResponse) => {
    handlers.onResponse(String(ID), Number(TTL));
  });
  stream.on('error', (error: ServiceError) => handlers.onEnd(error.details));
  stream.on('end', () => handlers.onEnd('ended by the server'));
  return {
    renew: (lease) => {
      const request = { ID: BigInt(lease) };
      const refusal = gate?.admit(leaseKeepAlive.path, request).refusal;
      if (refusal === undefined) stream.write(request);
      else handlers.onEnd(blocked(refusal).error);
    },
    close: () => stream.cancel(),
  };
}

/**
 * Reassembles a streamed range (etcd 3.7) into the response that a plain range would return. A
 * stream that ends without a header was cut off: its data is discarded and an error is returned.
 */
export function streamedRange(
  connection: Connection,
  request: RangeRequest,
  settings: CallSettings,
): Promise<RequestOutcome<RangeResponse>> {
  const { stream, sent } = connection.stream(KVService.rangeStream, settings);
  return new Promise((resolve) => {
    const kvs: KeyValue[] = [];
    let finalChunk: RangeResponse | undefined;
    stream.on('data', ({ rangeResponse }: RangeStreamResponse) => {
      if (rangeResponse === undefined) return;
      for (const kv of rangeResponse.kvs) kvs.push(kv);
      // Kubernetes takes the first header, and `count` and `more` from the last chunk.
      finalChunk = { ...rangeResponse, header: finalChunk?.header ?? rangeResponse.header };
    });
    stream.on('error', (error: ServiceError) => {
      resolve(failure(error.code, error.details, sent()));
    });
    stream.on('end', () => {
      if (finalChunk?.header !== undefined) resolve(ok({ ...finalChunk, kvs }));
      else resolve(failure(Status.UNKNOWN, 'the stream ended without a header', sent()));
    });
    stream.write(request);
    stream.end();
  });
}

export interface SnapshotSize {
  readonly header: ResponseHeader | undefined;
  readonly bytes: number;
  /** Remaining bytes according to the last chunk; 0 if the snapshot is complete. */
  readonly missingBytes: number;
}

/** Streams a member's snapshot, counting its bytes and passing each chunk to the caller. */
export function streamSnapshot(
  connection: Connection,
  settings: CallSettings,
  onChunk?: (chunk: Buffer) => void,
): Promise<RequestOutcome<SnapshotSize>> {
  const { stream, sent } = connection.stream(MaintenanceService.snapshot, settings);
  return new Promise((resolve) => {
    let bytes = 0;
    let lastChunk: SnapshotResponse | undefined;
    stream.on('data', (chunk: SnapshotResponse) => {
      bytes += chunk.blob.length;
      onChunk?.(chunk.blob);
      lastChunk = chunk;
    });
    stream.on('error', (error: ServiceError) => {
      resolve(failure(error.code, error.details, sent()));
    });
    stream.on('end', () => {
      const missingBytes = Number(lastChunk?.remainingBytes ?? 0);
      resolve(ok({ header: lastChunk?.header, bytes, missingBytes }));
    });
    stream.write({});
    stream.end();
  });
}
