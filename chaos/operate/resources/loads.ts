/** The loads for comparing two stores: a fixed amount of work, not a fixed duration. */
import type { WatchResponse } from '../../../src/api';
import { KIB, MIB } from '../../../src/base/helpers/sizes';
import type { EtcdClient, WatchInit } from '../../../src/etcd/client';
import type { Stage } from '../../stage';
import { storeClient } from '../../cluster/targets/storeClient';
import { Background } from '../../stage/background';

export interface ComparisonLoad {
  readonly name: string;
  /** Description for the help text. */
  readonly description: string;
  /** Runs the load. `share` is the fraction of the full amount of work to do. */
  run(stage: Stage, share: number): Promise<void>;
}

/** Overwrites of `keys` keys in turn, with `bytes` in all. */
interface Writes {
  readonly keys: number;
  readonly valueBytes: number;
  readonly bytes: number;
}

const STREAM_COUNT = 10;
const CLIENT_COUNT = 20;
const RECONNECT_EVERY_MS = 50;
const COMPACT_BYTES = 64 * MIB;
const LIMIT_MS = 60_000;

export const loads = [
  {
    name: 'memory',
    description: 'repeated overwrites of large values: 512 MiB in 128 KiB values',
    run: (stage, share) =>
      write(stage, { keys: 50, valueBytes: 128 * KIB, bytes: 512 * MIB * share }, COMPACT_BYTES),
  },
  {
    name: 'easegress',
    description: 'overwrites of one large key, as in Easegress: 512 MiB in 1.5 MiB values',
    run: (stage, share) =>
      write(stage, { keys: 1, valueBytes: 1.46 * MIB, bytes: 512 * MIB * share }, COMPACT_BYTES),
  },
  {
    name: 'watchers',
    description: '10 streams that watch all keys and pause 3 s at a time: 128 MiB in 64 KiB values',
    run: (stage, share) => {
      const writes = { keys: 50, valueBytes: 64 * KIB, bytes: 128 * MIB * share };
      return runWatchLoad(stage, writes, [{ key: keyOf(0), end: '/registry/pods0' }], 3_000);
    },
  },
  {
    name: 'kubernetes',
    description:
      '1,000 watches on 10 streams that are paused half of the time: 64 MiB in 100 KiB values',
    run: (stage, share) => {
      const writes = { keys: 100, valueBytes: 100 * KIB, bytes: 64 * MIB * share };
      const watches = Array.from({ length: writes.keys }, (_, i) => ({ key: keyOf(i) }));
      return runWatchLoad(stage, writes, watches, 500);
    },
  },
  {
    name: 'reconnects',
    description: '20 reconnecting watches on idle keys: 128 MiB in 100 KiB values',
    run: (stage, share) => runReconnectLoad(stage, 128 * MIB * share),
  },
] as const satisfies readonly ComparisonLoad[];

function write(stage: Stage, writes: Writes, compactBytes = Infinity): Promise<void> {
  const count = Math.ceil(writes.bytes / writes.valueBytes);
  const key = (i: number): string => keyOf(i % writes.keys);
  return stage.write({ count, key, valueBytes: Math.floor(writes.valueBytes), compactBytes });
}

function keyOf(number: number, kind = 'pods'): string {
  return `/registry/${kind}/${String(number).padStart(3, '0')}`;
}

/** Each stream has all `watches`, and is read and paused in turn, for `pauseMs` each. */
async function runWatchLoad(
  stage: Stage,
  writes: Writes,
  watches: readonly WatchInit[],
  pauseMs: number,
): Promise<void> {
  const watchers = Array.from({ length: STREAM_COUNT }, (_, i) => {
    const counts = { created: 0, events: 0 };
    const onResponse = ({ created, events }: WatchResponse): void => {
      counts.created += Number(created);
      counts.events += events.length;
    };
    // Each stream gets its own connection, since streams on one connection share buffers.
    const client = stage.connect({ isRecorded: false });
    const endpoint = i % stage.names.length;
    const stream = client.watch({ onResponse, onEnd: () => undefined }, { endpoint });
    for (const watch of watches) stream.create({ ...watch, prevKv: true });
    return { counts, stream };
  });
  const until = (what: string, name: 'created' | 'events', count: number): Promise<void> =>
    stage.until(what, () => watchers.every(({ counts }) => counts[name] >= count), LIMIT_MS);
  await using pauses = new Background(stage, { count: STREAM_COUNT, pauseMs }, (i, turn) =>
    watchers[i]!.stream[turn > 0 && (i + turn) % 2 === 0 ? 'pause' : 'resume'](),
  );
  await until('the watches to be created', 'created', watches.length);
  await write(stage, writes);
  await until('the watches to deliver all events', 'events', stage.writer.writes);
  await pauses.stop();
  for (const { stream } of watchers) stream.close();
}

const quietKeyOf = (number: number): string => keyOf(number, 'nodes');

/** Clients keep reconnecting to watch idle keys, from a start revision that gets ever older. */
async function runReconnectLoad(stage: Stage, bytes: number): Promise<void> {
  const { cluster, names } = stage;
  await stage.write({ count: CLIENT_COUNT, valueBytes: 100, key: quietKeyOf, concurrency: 1 });
  const startRevision = stage.writer.revision + 1;
  const connect = (i: number): EtcdClient => {
    const member = cluster.members()[i % names.length]!;
    const client = storeClient([member.clientUrl], cluster.access);
    const stream = client.watch({ onResponse: () => undefined, onEnd: () => undefined });
    stream.create({ key: quietKeyOf(i), revision: startRevision });
    return client;
  };
  const clients = Array.from({ length: CLIENT_COUNT }, (_, i) => connect(i));
  let reconnectCount = 0;
  const timer = setInterval(() => {
    const i = reconnectCount++ % CLIENT_COUNT;
    clients[i]!.close();
    clients[i] = connect(i);
  }, RECONNECT_EVERY_MS);
  try {
    await write(stage, { keys: 100, valueBytes: 100 * KIB, bytes });
  } finally {
    clearInterval(timer);
    for (const client of clients) client.close();
  }
}
