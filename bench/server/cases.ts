/** The cases of the `server` benchmark. Requests are encoded before the clock starts. */
import { PutRequest, RangeRequest } from '../../src/api';
import { frame } from './grpcConnection';
import { KIB, MIB } from '../../src/base/helpers/sizes';

export const KEY_COUNT = 10_000;

/** Closed-loop clients: each sends its next request when the previous one completes. */
export interface UnaryCase {
  readonly kind: 'unary';
  readonly clients: number;
  readonly path: string;
  /** Returns the requests, already encoded as gRPC frames. Clients pick among them at random. */
  readonly requests: () => readonly Buffer[];
}

/** A case in which many watchers watch one key. Each delivered event counts as one operation. */
export interface WatchCase {
  readonly kind: 'watch';
  readonly streams: number;
  readonly watchersPerStream: number;
  /** Number of puts that may be on their way to the watchers at the same time. */
  readonly putsInFlight: number;
}

export type Case = UnaryCase | WatchCase;

export const PUT = '/etcdserverpb.KV/Put';
export const RANGE = '/etcdserverpb.KV/Range';

/** Keys sort in numeric order, so a range over n numbers contains exactly n keys. */
export function keyOf(number: number): Buffer {
  return Buffer.from(`bench/${String(number).padStart(8, '0')}`);
}

export function putRequest(key: Buffer, value: Buffer): Buffer {
  const request = PutRequest.create({ key, value });
  return frame(PutRequest.encode(request).finish());
}

function putRequests(keys: number, bytes: number): readonly Buffer[] {
  const value = Buffer.alloc(bytes, 'v');
  return Array.from({ length: keys }, (_, i) => putRequest(keyOf(i), value));
}

function rangeRequests(keys: number, serializable: boolean): readonly Buffer[] {
  return Array.from({ length: 1000 }, (_, i) => {
    const first = Math.floor((i * (KEY_COUNT - keys)) / 1000);
    const request = RangeRequest.create({
      key: keyOf(first),
      rangeEnd: keys === 1 ? Buffer.alloc(0) : keyOf(first + keys),
      serializable,
    });
    return frame(RangeRequest.encode(request).finish());
  });
}

function putCase(clients: number, keys: number, bytes: number): UnaryCase {
  return { kind: 'unary', clients, path: PUT, requests: () => putRequests(keys, bytes) };
}

function readCase(clients: number, keys: number, serializable: boolean): UnaryCase {
  return { kind: 'unary', clients, path: RANGE, requests: () => rangeRequests(keys, serializable) };
}

/** Writes every key once, so that reads have data. */
export const fillCase: UnaryCase = putCase(64, KEY_COUNT, KIB);

export const serverCases: Readonly<Record<string, Case>> = {
  'put-1KiB-1': putCase(1, KEY_COUNT, KIB),
  'put-1KiB-16': putCase(16, KEY_COUNT, KIB),
  'put-1KiB-64': putCase(64, KEY_COUNT, KIB),
  'put-1KiB-256': putCase(256, KEY_COUNT, KIB),
  'put-1MiB-4': putCase(4, 8, MIB),
  'read-linearizable-64': readCase(64, 1, false),
  'read-serializable-64': readCase(64, 1, true),
  'range-1000': readCase(4, 1000, false),
  'watch-fanout-1000': { kind: 'watch', streams: 10, watchersPerStream: 100, putsInFlight: 4 },
};
