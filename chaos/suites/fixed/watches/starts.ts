/** Bursts of watches from past and compacted revisions, on a stream that is read slowly. */
import { findingKinds } from '../../../../models';
import {
  allOf,
  violation,
  pass,
  watchMark,
  type FailVerdict,
  type Stage,
  type TestVerdict,
} from '../../../stage';
import { nthKey } from '../filling';
import { ignoredCompaction } from '../ignoredCompaction';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { Listener, wholeKeyspace } from './listener';

async function putSome(stage: Stage, count: number, value = '1'): Promise<number> {
  let newest = 0;
  for (let i = 0; i < count; i += 1) {
    const key = nthKey('k', i);
    newest = (await stage.done(stage.client.put({ key, value }))).revision;
  }
  return newest;
}

/** Tests more watches than etcd syncs in one batch, on a stream that is read slowly. */
const manyWatches: Situation = {
  name: 'hundreds-of-watches',
  promise: 'Each of hundreds of watches on one stream gets every event once, in order',
  failureTitle:
    'One of hundreds of watches on a stream did not receive exactly its events, in order',
  category: 'events',
  ...oneMemberAndClients,
  seconds: 8,
  run: async (stage) => {
    const { random } = stage;
    const count = 600 + random.integer(600);
    const keys = 10;
    const newest = await putSome(stage, keys);
    using listener = new Listener(stage);
    const starts = Array.from({ length: count }, () => 1 + random.integer(newest + 3));
    listener.request(count, (i) => ({ ...wholeKeyspace, revision: starts[i]! }));
    listener.stream.pause();
    await putSome(stage, keys, 'x'.repeat(500));
    listener.stream.resume();
    await listener.requireWatch(1);
    const last = newest + keys;
    const total = starts.reduce((sum, start) => sum + last + 1 - Math.max(2, start), 0);
    await listener.receives('event', total);
    await listener.settle();
    const failures = new Map<string | undefined, FailVerdict>();
    for (const [i, start] of starts.entries()) {
      const due = Array.from({ length: last + 1 - Math.max(2, start) }, (_, back) => last - back);
      const { actual, expected, step, kind } = listener.failureOf(i + 1, due, true) ?? {};
      const cause = kind === findingKinds.missed ? undefined : kind?.kind;
      if (actual !== undefined && !failures.has(cause))
        failures.set(cause, violation(actual, expected!, { step, cause }));
    }
    return allOf([...failures.values()]) ?? pass({ watches: count, events: total });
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
  listener.request(BURST_SIZE, () => ({ key: 'late', revision: 2 }));
  await stage.sleep(500);
  listener.stream.resume();
  await listener.requireWatch(1);
  await listener.receives('created', BURST_SIZE);
  await listener.settle();
  // A watch that lost its cancellation stays open, and proves that by delivering this put.
  await stage.retried(() => stage.client.put({ key: 'late', value: '1' }));
  const canceledIds = () => new Set(listener.of('canceled').map(({ watchId }) => watchId));
  const isFaulty = () => listener.of('event').length > 0 || listener.audit.hasExcess;
  await listener.untilOrIdle(() => isFaulty() || canceledIds().size >= BURST_SIZE);
  await listener.settle();
  const canceled = canceledIds();
  const excess = listener.audit.firstFailure();
  const ids = Array.from({ length: BURST_SIZE }, (_, i) => i + 1);
  const event = listener.of('event').find(({ watchId }) => !canceled.has(watchId));
  // While cancellations repeat, they crowd out the first cancellations of the other watches.
  const openId = event?.watchId ?? (excess ? undefined : ids.find((id) => !canceled.has(id)));
  if (openId === undefined) return excess;
  const others = excess ? [excess] : [];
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
  ...oneMemberAndClients,
  needs: ['ownStore', 'compaction'],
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

export const watchStartSituations: readonly Situation[] = [manyWatches, manyCompactedWatches];
