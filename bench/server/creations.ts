/**
 * Creates objects as two Kubernetes API servers would. Each object is one transaction that requires
 * the key to be absent, sent to the members in turn. Two watches with `prevKv` follow the changes.
 */
import { randomBytes } from 'node:crypto';
import {
  Compare_CompareTarget,
  KVService,
  TxnRequest,
  WatchRequest,
  WatchService,
} from '../../src/api';
import { inParallel } from '../memory/store';
import { frame, GrpcConnection } from './grpcConnection';
import { readWatchResponse } from './watchLoad';

const PREFIX = '/registry/configmaps/';
const PREFIX_END = '/registry/configmaps0';
const VALUE_BYTES = 1024;
const WATCHES = 2;

function createTxn(value: Buffer): Buffer {
  const key = Buffer.from(`${PREFIX}default/object-${randomBytes(8).toString('hex')}`);
  const targetUnion = { $case: 'modRevision', value: 0n } as const;
  const request = TxnRequest.fromPartial({
    compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
    success: [{ request: { $case: 'requestPut', value: { key, value } } }],
  });
  return frame(TxnRequest.encode(request).finish());
}

/** Opens a watch. `created` settles once it exists, and `complete` after `events` events. */
function follow(connection: GrpcConnection, events: number) {
  const value = { key: Buffer.from(PREFIX), rangeEnd: Buffer.from(PREFIX_END), prevKv: true };
  const request = WatchRequest.fromPartial({ requestUnion: { $case: 'createRequest', value } });
  let onCreated = (): void => undefined;
  const created = new Promise<void>((resolve) => (onCreated = resolve));
  const complete = new Promise<void>((resolve, reject) => {
    let missingEvents = events;
    const event = (): void => {
      if (--missingEvents === 0) resolve();
    };
    const onMessage = (message: Buffer): void =>
      readWatchResponse(message, { created: onCreated, event });
    const stream = connection.open(WatchService.watch.path, onMessage, reject);
    stream.write(frame(WatchRequest.encode(request).finish()));
  });
  return { created: Promise.race([created, complete]), complete };
}

/** Creates `count` objects, and resolves when all are acknowledged and seen by both watches. */
export async function createObjects(
  urls: readonly string[],
  count: number,
  clients: number,
): Promise<void> {
  const connections = await Promise.all(urls.map((url) => GrpcConnection.open(url)));
  const value = randomBytes(VALUE_BYTES);
  const create = (i: number): Promise<void> =>
    new Promise((resolve, reject) => {
      connections[i % connections.length]!.unary(KVService.txn.path, createTxn(value), (error) =>
        error === undefined ? resolve() : reject(error),
      );
    });
  try {
    const watches = connections.slice(0, WATCHES).map((connection) => follow(connection, count));
    await Promise.all(watches.map(({ created }) => created));
    const watchesComplete = watches.map(({ complete }) => complete);
    await Promise.all([inParallel(count, clients, create), ...watchesComplete]);
  } finally {
    for (const connection of connections) connection.close();
  }
}
