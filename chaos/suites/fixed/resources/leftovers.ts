/** Tests that a member's gauges return to their previous values after clients have left. */
import {
  violation,
  pass,
  inParallel,
  noVerdict,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { ignoredCompaction } from '../ignoredCompaction';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { Listener, wholeKeyspace } from '../watches/listener';
import { unrecoveredGauges } from './aftermath';
import { gaugesOf, type Gauges } from './gauges';

/** The gauges that must return to their previous values, each with its allowed excess. */
const gaugeSlack: Readonly<Record<string, number>> = {
  go_goroutines: 15,
  process_open_fds: 10,
  etcd_debugging_mvcc_watcher_total: 0,
  etcd_debugging_mvcc_slow_watcher_total: 0,
  etcd_debugging_mvcc_watch_stream_total: 0,
};

function isWrong(name: string, growth: number): boolean {
  const slack = gaugeSlack[name];
  // A gauge with no slack must not fall either, which would mean a double decrement.
  return slack !== undefined && (growth > slack || (slack === 0 && growth < 0));
}

async function expectRecovery(stage: Stage, before: Gauges): Promise<TestVerdict> {
  const names = Object.keys(gaugeSlack).filter((name) => before.has(name));
  if (names.length === 0) return noVerdict('the store exports no gauge that shows a leak');
  const changes = await unrecoveredGauges(stage, 0, before, isWrong);
  return changes === undefined
    ? pass({ gauges: names.length })
    : violation(changes, 'the earlier values');
}

/** Waits until a metric stops changing, since a busy member takes long to fill its buffers. */
async function untilSteady(stage: Stage, name: string): Promise<void> {
  for (let [i, previous] = [0, -1]; i < 20; i += 1) {
    await stage.sleep(300);
    const value = (await gaugesOf(stage, 0)).get(name) ?? 0;
    if (value === previous) return;
    previous = value;
  }
}

/** More streams than the slack of goroutines, since each may leak one. */
const STREAM_COUNT = 25;
/** More cancellations than the 128 responses that etcd queues for a stream. */
const WATCH_COUNT = 150;

/** Tests clients that disconnect while their requests and responses are still in flight. */
const abandonedStreams: Situation = {
  name: 'abandoned-watch-streams',
  promise: 'Watch streams that clients abandon leave nothing behind in a member',
  failureTitle:
    'The gauges of a member did not return to normal after clients abandoned their watch streams',
  category: 'resources',
  ...oneMemberAndClients,
  seconds: 20,
  run: async (stage) => {
    const before = await gaugesOf(stage, 0);
    const listeners = Array.from({ length: STREAM_COUNT }, () => new Listener(stage));
    for (const listener of listeners) listener.request(WATCH_COUNT, () => ({ key: 'big' }));
    for (const listener of listeners) await listener.mustReceive('created', WATCH_COUNT);
    for (const { stream } of listeners) stream.pause();
    // Use another connection, where the response is not queued behind the unread events.
    await stage.done(stage.connect().put({ key: 'big', value: 'x'.repeat(50_000) }));
    await untilSteady(stage, 'grpc_server_msg_sent_total');
    for (const { stream } of listeners) {
      for (let id = 1; id <= WATCH_COUNT; id += 1) stream.cancel(BigInt(id));
    }
    await untilSteady(stage, 'etcd_debugging_mvcc_watcher_total');
    for (const { stream } of listeners) stream.close();
    return expectRecovery(stage, before);
  },
};

/** A watch canceled by compaction must be released once, even if its client leaves just then. */
const compactedWatchesLeft: Situation = {
  name: 'late-watches-that-are-left',
  promise: 'Watches from a compacted revision are freed exactly once when their client disconnects',
  failureTitle:
    'The gauges of a member did not return to normal after clients left compacted watches',
  category: 'resources',
  ...oneMemberAndClients,
  needs: ['ownStore', 'compaction'],
  seconds: 8,
  run: async (stage) => {
    const { client, random } = stage;
    for (let i = 0; i < 5; i += 1) await stage.done(client.put({ key: 'a', value: '1' }));
    await stage.done(client.compact({ revision: 5, physical: true }));
    const before = await gaugesOf(stage, 0);
    const streams = 60;
    const watches = 100;
    let canceledCount = 0;
    let isResponsive = true;
    await inParallel(streams, 3, async (i) => {
      using listener = new Listener(stage);
      listener.request(watches, () => ({ ...wholeKeyspace, revision: 1 }));
      // Leave at any point between the first request and the last cancellation.
      const awaited = i % 2 === 0 ? 'created' : 'canceled';
      const count = 1 + random.integer(watches);
      if (isResponsive) isResponsive = await listener.receives(awaited, count);
      canceledCount += listener.of('canceled').length;
    });
    if (canceledCount === 0) {
      return (await ignoredCompaction(stage, 5)) ?? noVerdict('no watch was canceled as compacted');
    }
    return expectRecovery(stage, before);
  },
};

export const leftoverSituations: readonly Situation[] = [abandonedStreams, compactedWatchesLeft];
