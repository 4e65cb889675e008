/** The round trips of watches, and of streams that stay open. */
import type { WatchResponse } from '../../../../src/api';
import type { RawStream } from '../../../../src/etcd/client/rawClient';
import { inParallel, Unsupported } from '../../../stage';
import { withTimeout } from '../../../time/wait';
import type { Json } from '../../sampleCalls/forms';
import { base64 } from '../../sampleCalls/samples';
import { CONCURRENCY } from '../clusterSampler';
import { PROOF_COUNT } from '../roundTrip';
import { newId, newKey, times, type Port } from './port';
import { batched, counts, isOfGrpc, type Script } from './script';
import { createAndDelete } from './sequences';

const watchOptions = { prev_kv: true, progress_notify: true, fragment: true };
/** A store that sends no response to a watch for this long lacks that part of the API. */
const RESPONSE_LIMIT_MS = 15_000;
const SILENCE_MS = 300;
/** etcd cancels 512 compacted watches in each of its passes, of which it makes ten a second. */
const WATCHES_AT_ONCE = 500;
/** This is more than the 128 responses that etcd queues for a stream. */
const WATCHES_PER_STREAM = 150;
const LARGE_VALUE = base64('x'.repeat(10_000));

type Kind = 'created' | 'canceled';

/** Waits for responses of one kind as long as they keep coming. Returns the ids of the watches. */
async function receiveUntilSilent(
  stream: RawStream,
  kind: Kind,
  count: number,
  silenceMs: number,
): Promise<readonly string[]> {
  const matching = () => (stream.messages as WatchResponse[]).filter((one) => one[kind]);
  for (let seen = -1; seen < matching().length && matching().length < count;) {
    seen = matching().length;
    const arrival = stream.until(() => matching().length >= count);
    await withTimeout(silenceMs, 'a watch', arrival).catch(() => undefined);
  }
  return matching().map(({ watchId }) => String(watchId));
}

async function receive(stream: RawStream, kind: Kind, count: number): Promise<readonly string[]> {
  const ids = await receiveUntilSilent(stream, kind, count, RESPONSE_LIMIT_MS);
  if (ids.length < count) throw new Unsupported(`a watch was not ${kind}`);
  return ids;
}

function create(stream: RawStream, requests: readonly Json[]): Promise<readonly string[]> {
  stream.messages = [];
  for (const request of requests)
    stream.send(JSON.stringify({ create_request: { ...watchOptions, ...request } }));
  return receive(stream, 'created', requests.length);
}

function cancel(stream: RawStream, ids: readonly string[]): void {
  for (const id of ids) stream.send(JSON.stringify({ cancel_request: { watch_id: id } }));
}

/** A proxy may lose some of these responses, which is for the checks of watches to report. */
async function untilCanceled(stream: RawStream, count: number): Promise<void> {
  await receive(stream, 'canceled', 1);
  await receiveUntilSilent(stream, 'canceled', count, SILENCE_MS);
}

function compacted(): Json {
  return { key: newKey(), start_revision: 1 };
}

function newPrefix(): Json {
  const folder = `|/${newId()}`;
  return { key: base64(`${folder}/`), range_end: base64(`${folder}0`) };
}

async function cancelAfterEvents(port: Port, size: number): Promise<void> {
  const [stream, key] = [await port.lastingStream('canceled', 'Watch'), newKey()];
  // A store may index each of these shapes in a structure of its own.
  const shapes = [() => ({ key, range_end: newKey() }), () => ({ key: newKey() }), newPrefix];
  const requests = Array.from({ length: size }, (_, i) => shapes[i % shapes.length]!());
  const ids = await create(stream, requests);
  await createAndDelete(port, key);
  cancel(stream, ids);
  await untilCanceled(stream, size);
}

async function watchCompacted(port: Port, size: number): Promise<void> {
  const stream = await port.lastingStream('compacted', 'Watch');
  await create(stream, times(size, compacted));
  await untilCanceled(stream, size);
}

/** The watch is never canceled, since that would free what its events have left. */
async function sendEvents(port: Port, count: number): Promise<void> {
  const folder = `w${port.id}`;
  const range = { key: base64(`${folder}/`), range_end: base64(`${folder}0`), prev_kv: false };
  const stream = await port.lastingStream('events', 'Watch', (own) => create(own, [range]));
  await inParallel(count, CONCURRENCY, () => createAndDelete(port, base64(`${folder}/${newId()}`)));
  stream.messages = [];
}

/** Overwrites a key whose events go to a stream that nobody reads. Their queue needs a limit. */
function stalled(rpc: string, key: string, request: Json): Script {
  const hasEvent = ({ messages }: RawStream): boolean => messages.length > 1;
  const repeat = async (port: Port, count: number): Promise<number> => {
    const put = (value: string) => port.ask('Put', { key, value });
    const unread = await port.lastingStream(`stalled ${rpc}`, rpc, async (stream) => {
      await put(key);
      stream.send(JSON.stringify(request));
      const hasResponded = (): boolean => stream.hasEnded || stream.messages.length > 0;
      await port.stage.becomesTrue(RESPONSE_LIMIT_MS, hasResponded);
      if (stream.messages.length === 0) throw new Unsupported(`${rpc} is not served`);
      // A stream that gets no events has no queue, and must not pass for one with a limit.
      await put(key);
      await port.stage.becomesTrue(RESPONSE_LIMIT_MS, () => hasEvent(stream));
      stream.pause();
      // These values fill the buffers of the connection.
      await inParallel(CONCURRENCY, CONCURRENCY, () => put(LARGE_VALUE));
    });
    await inParallel(count, CONCURRENCY, () => put(key));
    return hasEvent(unread) ? count : 0;
  };
  const what = `event that the client of its ${rpc} stream does not read`;
  // It runs alone, because the undoing of another round trip would delete its key.
  const alone = { ...counts.rare, proofCount: PROOF_COUNT, comesFirst: true };
  return { id: `stalled-${rpc}`, what, canTake: isOfGrpc, takesOneWay: true, ...alone, repeat };
}

async function leaveUnread(port: Port, size: number): Promise<void> {
  using own = port.reconnected();
  const key = newKey();
  const streams = times(size, () => own.open('Watch'));
  const requests = times(WATCHES_PER_STREAM, () => ({ key }));
  const ids = await Promise.all(streams.map((stream) => create(stream, requests)));
  for (const stream of streams) stream.pause();
  await createAndDelete(port, key, LARGE_VALUE);
  // The store needs a moment for each of these steps, and nothing that we read could show its end.
  await port.stage.sleep(100);
  for (const [i, stream] of streams.entries()) cancel(stream, ids[i]!);
  await port.stage.sleep(100);
}

/** The events are more than the buffers of the connection take, so the store must queue them. */
async function leaveBehind(port: Port): Promise<void> {
  using own = port.reconnected();
  const [stream, key] = [own.open('Watch'), newKey()];
  await create(stream, [{ key }]);
  stream.pause();
  await inParallel(CONCURRENCY, CONCURRENCY, () => port.ask('Put', { key, value: LARGE_VALUE }));
  await port.ask('DeleteRange', { key });
}

async function leaveCompacted(port: Port, size: number): Promise<void> {
  using own = port.reconnected();
  await inParallel(size, size, async (i) => {
    const stream = own.open('Watch');
    await create(stream, times(4, compacted));
    await receive(stream, 'canceled', i % 4);
    stream.cancel();
  });
}

export const streamScripts: readonly Script[] = [
  {
    id: 'canceled-watch',
    what: 'watch that is created and canceled on a stream that stays open',
    ...counts.usual,
    canTake: isOfGrpc,
    repeat: batched(cancelAfterEvents, 100),
  },
  {
    id: 'event',
    what: 'key whose creation and deletion are sent to a watch',
    ...counts.rare,
    canTake: isOfGrpc,
    // A leak of every event must not be blamed on the stalled streams.
    comesFirst: true,
    repeat: sendEvents,
  },
  {
    id: 'compacted-watch',
    what: 'watch that is canceled as compacted, while its stream stays open',
    ...counts.usual,
    canTake: isOfGrpc,
    repeat: batched(watchCompacted, WATCHES_AT_ONCE),
  },
  {
    id: 'slow-watch',
    what: 'watch stream whose client falls behind and leaves',
    ...counts.slow,
    canTake: isOfGrpc,
    takesOneWay: true,
    repeat: (port, count) => inParallel(count, 1, () => leaveBehind(port)),
  },
  stalled('Watch', base64('s'), { create_request: { key: base64('s') } }),
  stalled('Observe', base64('o/1'), { name: base64('o') }),
];

export const unreadStreams: Script = {
  id: 'abandoned-watch-streams',
  what: 'watch stream that is abandoned with unread responses',
  ...counts.slow,
  canTake: isOfGrpc,
  takesOneWay: true,
  repeat: leaveUnread,
};

export const leftWhileCompacted: Script = {
  id: 'late-watches-that-are-left',
  what: 'stream that is closed while its watches are being canceled as compacted',
  ...counts.rare,
  canTake: isOfGrpc,
  takesOneWay: true,
  repeat: batched(leaveCompacted, 100),
};
