/** Test cases for a watch's start revision: past, negative, compacted or future. */
import { findingKinds } from '../../../models';
import { FROM_KEY } from '../../../src/client';
import {
  violation,
  pass,
  inParallel,
  noVerdict,
  watchMark,
  type Stage,
  type TestVerdict,
} from '../../stage';
import { nthKey } from '../filling';
import { ignoredCompaction } from '../ignoredCompaction';
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { disorderIn, Listener, overtakenEvent } from './listener';

const allKeys = { key: '\0', end: FROM_KEY } as const;

async function putSome(stage: Stage, count: number): Promise<number> {
  let newest = 0;
  for (let i = 0; i < count; i += 1) {
    const key = nthKey('k', i);
    newest = (await stage.done(stage.client.put({ key, value: '1' }))).revision;
  }
  return newest;
}

/** Tests that a watch from revision -1, whether or not it is rejected, harms no other watch. */
const negativeStart: Situation = {
  name: 'watch-from-minus-one',
  promise: 'A watch from revision -1 does not affect the events of other watches',
  failureTitle: 'A watch missed events after another watch started from revision -1',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 5,
  run: async (stage) => {
    const count = 3 + stage.random.integer(10);
    const newest = await putSome(stage, count);
    using listener = new Listener(stage);
    listener.stream.create({ key: 'k000000', revision: -1, watchId: 1n });
    listener.stream.create({ ...allKeys, revision: 2, watchId: 2n });
    await listener.requireWatch(2);
    // Wait for the past events first, since a write could make the store catch up differently.
    await listener.until(() => listener.of('event', 2).length >= count, 1_000);
    const barrier = await listener.untilBarrier(2);
    const received = (): number =>
      listener.of('event', 2).filter(({ revision }) => revision !== barrier).length;
    if (received() === count) return pass({ events: count });
    const title = 'A watch received extra events after another watch started from revision -1';
    const details = { step: watchMark(2), ...(received() > count && { title }) };
    return violation(`${received()} events`, `${count} events, up to revision ${newest}`, details);
  },
};

/** Progress must not precede a watch's start: a client resuming there would get older events. */
const progressBeforeStart: Situation = {
  name: 'progress-before-the-start',
  promise: 'A watch from a future revision gets no progress notification for earlier revisions',
  failureTitle: 'A watch received a progress notification from before its start revision',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 5,
  run: async (stage) => {
    const newest = await putSome(stage, 2 + stage.random.integer(5));
    const start = newest + 5 + stage.random.integer(20);
    using listener = new Listener(stage);
    listener.stream.create({ ...allKeys, revision: start, watchId: 1n });
    await listener.requireWatch(1);
    for (let i = 0; i < 5; i += 1) {
      listener.stream.requestProgress();
      await stage.sleep(100);
    }
    const earlyProgress = listener.of('progress').find(({ revision }) => revision < start - 1);
    if (earlyProgress !== undefined) {
      return violation(earlyProgress.text, `no progress notification below revision ${start - 1}`, {
        step: watchMark(1),
      });
    }
    // A stream that delivers nothing at all would pass trivially, so require an event.
    const puts: number[] = [];
    for (let i = newest; i <= start; i += 1) puts.push(await putSome(stage, 1));
    const barrier = await listener.untilBarrier(1);
    const revisions = listener.of('event').map(({ revision }) => revision);
    if (revisions.length === 0)
      return noVerdict(`the watch got no event up to revision ${barrier}`);
    const expected = [...puts.filter((revision) => revision >= start), barrier];
    if (String(revisions) === String(expected)) return pass({ events: revisions.length });
    const title = 'A watch from a future revision did not receive exactly its events';
    const details = { step: watchMark(1), title, kind: findingKinds.missed };
    return violation(`revisions ${revisions.join(', ')}`, expected.join(', '), details);
  },
};

const progressInTime: Situation = {
  name: 'progress-while-behind',
  promise: 'Progress notifications do not overtake the events of a watch',
  failureTitle: 'A progress notification overtook events',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 6,
  run: async (stage) => {
    const { client, random } = stage;
    // etcd reads historical events in batches of 1,000 revisions.
    const count = 1_001 + random.integer(1_500);
    await inParallel(count, 32, (i) =>
      stage.done(client.put({ key: nthKey('k', i % 100), value: String(i) })),
    );
    using listener = new Listener(stage);
    listener.stream.create({ ...allKeys, revision: 2, watchId: 1n });
    const requestRepeatedly = async (): Promise<void> => {
      for (let i = 0; i < 100 && listener.of('event').length < count; i += 1) {
        listener.stream.requestProgress();
        await stage.sleep(10);
      }
    };
    await requestRepeatedly();
    await listener.requireWatch(1);
    await listener.untilOrIdle(() => listener.of('event').length >= count);
    const failure = overtakenEvent(listener, 1);
    if (failure !== undefined) return failure;
    listener.stream.requestProgress();
    await listener.untilOrIdle(() => listener.of('progress').length > 0);
    const notifications = listener.of('progress').length;
    const barrier = await listener.untilBarrier(1);
    const events = listener.of('event').filter(({ revision }) => revision !== barrier).length;
    if (events === count) return overtakenEvent(listener, 1) ?? pass({ events, notifications });
    const details = { step: watchMark(1), kind: findingKinds.missed };
    return violation(`${events} events`, `${count} events`, details);
  },
};

/** Tests more watches than etcd syncs in one batch, on a stream that is read slowly. */
const manyWatches: Situation = {
  name: 'hundreds-of-watches',
  promise: 'Each of hundreds of watches on one stream gets every event once, in order',
  failureTitle:
    'One of hundreds of watches on a stream did not receive exactly its events, in order',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 8,
  run: async (stage) => {
    const { client, random } = stage;
    const count = 600 + random.integer(600);
    const keys = 10;
    const newest = await putSome(stage, keys);
    using listener = new Listener(stage);
    const starts = Array.from({ length: count }, () => 1 + random.integer(newest + 3));
    for (const [i, startRevision] of starts.entries()) {
      listener.stream.create({ ...allKeys, revision: startRevision, watchId: BigInt(i + 1) });
    }
    listener.stream.pause();
    for (let i = 0; i < keys; i += 1) {
      await stage.done(client.put({ key: nthKey('k', i), value: 'x'.repeat(500) }));
    }
    listener.stream.resume();
    await listener.requireWatch(1);
    const last = newest + keys;
    const total = starts.reduce((sum, start) => sum + last + 1 - Math.max(2, start), 0);
    await listener.untilOrIdle(() => listener.of('event').length >= total);
    await listener.settle();
    const byWatch = new Map(starts.map((_, i) => [i + 1, [] as Listener['messages']]));
    for (const event of listener.of('event')) byWatch.get(event.watchId)?.push(event);
    for (const [i, start] of starts.entries()) {
      const events = byWatch.get(i + 1)!;
      const disorder = disorderIn(events, start);
      const step = watchMark(i + 1);
      if (disorder !== undefined)
        return violation(disorder.text, 'each event once, in order', { step });
      const expected = last + 1 - Math.max(2, start);
      if (events.length !== expected) {
        return violation(`${events.length} events`, `${expected}, up to revision ${last}`, {
          step,
        });
      }
    }
    return pass({ watches: count, events: total });
  },
};

/** etcd catches up at most 512 watches in one pass, so a burst has several times as many. */
const BURST_SIZE = 2_500;
/** Bursts to try, since on a busy machine one may arrive too slowly to overload the stream. */
const BURST_COUNT = 3;

/** Creates a burst of watches from a compacted revision, and checks their cancellations. */
async function checkBurst(stage: Stage, compacted: number): Promise<TestVerdict | undefined> {
  using listener = new Listener(stage);
  listener.stream.pause();
  for (let i = 1; i <= BURST_SIZE; i += 1) {
    listener.stream.create({ key: 'late', revision: 2, watchId: BigInt(i) });
  }
  await stage.sleep(500);
  listener.stream.resume();
  await listener.requireWatch(1);
  await listener.untilOrIdle(() => listener.of('created').length >= BURST_SIZE);
  await listener.settle();
  // A watch that lost its cancellation stays open, and proves that by delivering this put.
  await stage.retried(() => stage.client.put({ key: 'late', value: '1' }));
  const canceledIds = () => new Set(listener.of('canceled').map(({ watchId }) => watchId));
  const isFaulty = () => listener.of('event').length > 0 || listener.excess !== undefined;
  await listener.untilOrIdle(() => isFaulty() || canceledIds().size >= BURST_SIZE);
  await listener.settle();
  const canceled = canceledIds();
  const ids = Array.from({ length: BURST_SIZE }, (_, i) => i + 1);
  const event = listener.of('event').find(({ watchId }) => !canceled.has(watchId));
  // While cancellations repeat, they crowd out the first cancellations of the other watches.
  const openId =
    event?.watchId ?? (listener.excess ? undefined : ids.find((id) => !canceled.has(id)));
  if (openId === undefined) return listener.excess;
  const others = listener.excess ? [listener.excess] : [];
  const details = { step: watchMark(openId), traits: ['not-canceled'], others };
  const actual = event === undefined ? 'not canceled' : `not canceled, and then ${event.text}`;
  return (
    (await ignoredCompaction(stage, compacted)) ??
    violation(actual, 'canceled as compacted', details)
  );
}

const manyCompactedWatches: Situation = {
  name: 'hundreds-of-late-watches',
  promise: 'Every watch from a compacted revision is canceled once, even on an overloaded stream',
  failureTitle: 'Watches that started before the compacted revision were not canceled',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore', 'compaction'],
  clusterOptions: { memberCount: 1 },
  seconds: 8,
  run: async (stage) => {
    const newest = await putSome(stage, 10);
    await stage.done(stage.client.compact({ revision: newest, physical: true }));
    for (let i = 0; i < BURST_COUNT; i += 1) {
      const failure = await checkBurst(stage, newest);
      if (failure !== undefined) return failure;
    }
    return pass({ watches: BURST_COUNT * BURST_SIZE });
  },
};

export const watchStartSituations: readonly Situation[] = [
  negativeStart,
  progressBeforeStart,
  progressInTime,
  manyWatches,
  manyCompactedWatches,
].map(withAftermathChecks);
