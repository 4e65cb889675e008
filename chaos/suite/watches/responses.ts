/** Test cases for watch responses: progress, fragments, watch ids and previous values. */
import { findingKinds } from '../../../models';
import { FROM_KEY } from '../../../src/client';
import {
  violation,
  pass,
  inParallel,
  noVerdict,
  Unsupported,
  watchMark,
  type StepMark,
} from '../../stage';
import { nthKey } from '../filling';
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { Listener, overtakenEvent } from './listener';

const allKeys = { key: '\0', end: FROM_KEY } as const;

/** Notifications that may still be outdated after a write, because they were already queued. */
const OUTDATED_MAX = 20;

/** Tests periodic progress notifications. Clients resume from them, so they must be correct. */
const periodicProgress: Situation = {
  name: 'progress-at-intervals',
  promise: 'Idle watches get periodic progress notifications if and only if they request them',
  failureTitle: 'Periodic progress notifications were missing or out of date',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1, progressSeconds: 1 },
  seconds: 8,
  run: async (stage) => {
    const { client } = stage;
    const put = async (): Promise<number> =>
      (await stage.done(client.put({ key: 'busy', value: '1' }))).revision;
    await put();
    using listener = new Listener(stage);
    listener.stream.create({ key: 'quiet', progressNotify: true, watchId: 1n });
    await listener.requireWatch(1);
    await listener.create(2, { key: 'quiet' });
    await listener.create(3, { ...allKeys, revision: 1, progressNotify: true });
    const progressOf = (id: number): number => listener.of('progress', id).length;
    if (!(await listener.untilOrIdle(() => progressOf(1) > 0))) {
      // The notification interval is known only for an etcd that this run started.
      const isIntervalKnown = stage.cluster.description.target === 'etcd';
      if (isIntervalKnown)
        return violation('no notification', 'one each second', { step: watchMark(1) });
      throw new Unsupported('the store sent no periodic progress notification while it was idle');
    }
    const newest = await put();
    const hasProgressed = (id: number): boolean =>
      listener.of('progress', id).some(({ revision }) => revision >= newest);
    const haveArrived = (): boolean => hasProgressed(1) && hasProgressed(3);
    // A store that repeats an outdated notification is never idle, so limit their number too.
    const countMax = progressOf(1) + OUTDATED_MAX;
    await listener.untilOrIdle(() => haveArrived() || progressOf(1) > countMax);
    if (!haveArrived()) {
      const id = hasProgressed(1) ? 3 : 1;
      const last = listener.of('progress', id).at(-1);
      return violation(last?.text ?? 'no progress', `progress to ${newest}`, {
        step: watchMark(id),
      });
    }
    if (progressOf(2) > 0) {
      const title = 'A watch received progress notifications that it had not requested';
      return violation('a progress notification', 'none', { step: watchMark(2), title });
    }
    return overtakenEvent(listener, 3) ?? pass({ notifications: progressOf(1) + progressOf(3) });
  },
};

/** Tests fragments: etcd splits responses above its 1.5 MiB request limit if the client asks. */
const fragments: Situation = {
  name: 'fragmented-watch-answers',
  promise: 'A fragmented watch delivers all events of a large response, once and in order',
  failureTitle: 'A fragmented watch did not deliver each event once and in order',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 5,
  run: async (stage) => {
    const { client, random } = stage;
    const count = 8 + random.integer(5);
    const value = 'x'.repeat(400_000 + random.integer(500_000));
    for (let i = 0; i < count; i += 1) {
      const key = nthKey('k', i);
      await stage.done(client.put({ key, value }));
    }
    using listener = new Listener(stage);
    listener.stream.create({ ...allKeys, revision: 2, fragment: true, watchId: 1n });
    await listener.requireWatch(1);
    await listener.untilOrIdle(() => listener.of('event').length >= count);
    const isLastIncomplete = listener.of('event').at(-1)?.isFragment;
    const responses = listener.eventResponses;
    const barrier = await listener.untilBarrier(1);
    const received = listener
      .of('event')
      .filter(({ revision }) => revision !== barrier)
      .map(({ text }) => text);
    const expected = Array.from(
      { length: count },
      (_, i) => `put "${nthKey('k', i)}" = ${value.length} bytes`,
    );
    const step = watchMark(1);
    if (received.join() !== expected.join()) {
      return violation(received.join(', ') || 'no event', expected.join(', '), { step });
    }
    if (isLastIncomplete) {
      const title = 'The last response of a fragmented watch was marked as incomplete';
      return violation('the fragment flag on the final response', 'none', { step, title });
    }
    // A store may send each revision separately, and then needs no fragments.
    return pass({ events: count, 'answers after the first': responses - 1 });
  },
};

interface RecordedWrite {
  readonly revision: number;
  readonly key: string;
  /** The key's previous value; undefined if it did not exist. */
  readonly before: string | undefined;
  readonly isDeletion: boolean;
}

/** Tests that an event has its previous value, which may be absent only if it was compacted. */
const previousValues: Situation = {
  name: 'previous-values-after-a-compaction',
  promise: 'Watch events include their previous value unless it was compacted',
  failureTitle: 'An event after a compaction had a missing or wrong previous value',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore', 'compaction'],
  clusterOptions: { memberCount: 1 },
  seconds: 5,
  run: async (stage) => {
    const { client, random } = stage;
    const currentValues = new Map<string, string>();
    const written: RecordedWrite[] = [];
    for (let i = 0; i < 30; i += 1) {
      const key = random.pick(['a', 'b', 'c']);
      const before = currentValues.get(key);
      const isDeletion = before !== undefined && random.chance(0.3);
      const { revision } = isDeletion
        ? await stage.done(client.deleteRange({ key }))
        : await stage.done(client.put({ key, value: String(i) }));
      if (isDeletion) currentValues.delete(key);
      else currentValues.set(key, String(i));
      written.push({ revision, key, before, isDeletion });
    }
    // Compact at a put, since `watch-from-compaction` reports a deletion that is lost there.
    const compacted = random.pick(written.slice(5, 25).filter((one) => !one.isDeletion)).revision;
    await stage.done(client.compact({ revision: compacted, physical: true }));
    const expected = written.filter(({ revision }) => revision >= compacted);
    using listener = new Listener(stage);
    listener.stream.create({ ...allKeys, revision: compacted, prevKv: true });
    const barrier = await listener.untilBarrier();
    const events = listener.of('event').filter(({ revision }) => revision !== barrier);
    if (events.length === 0) return noVerdict('the watch got no event');
    const [revisions, expectedRevisions] = [events, expected].map((list) =>
      list.map(({ revision }) => revision).join(', '),
    );
    if (revisions !== expectedRevisions) {
      const details = { step: watchMark(), kind: findingKinds.missed };
      return violation(`revisions ${revisions}`, expectedRevisions!, details);
    }
    for (const [i, { revision, previousValue: received }] of events.entries()) {
      const { key, before } = expected[i]!;
      if (received === before || (received === undefined && revision <= compacted)) continue;
      const format = (value: string | undefined): string => (value === undefined ? 'none' : value);
      const actual = `"${key}" at revision ${revision} has the previous value ${format(received)}`;
      return violation(actual, format(before), { step: watchMark() });
    }
    return pass({ events: events.length });
  },
};

const REUSE_ROUNDS = 2;
/** Enough events to fill the buffers of a stream that is not read. */
const BACKLOG_COUNT = 64;
const BACKLOG_VALUE_BYTES = 20_000;

/** An event in flight when its watch is canceled must not reach the next watch with that id. */
const reusedIds: Situation = {
  name: 'watch-ids-used-again',
  promise: 'A watch that reuses the id of a canceled watch gets only its own events',
  failureTitle: 'A watch received an event of an earlier watch with the same id',
  category: 'events',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 12,
  run: async (stage) => {
    const writer = stage.connect();
    const put = () =>
      stage.done(writer.put({ key: 'old', value: 'x'.repeat(BACKLOG_VALUE_BYTES) }));
    let events = 0;
    for (let round = 0; round < REUSE_ROUNDS; round += 1) {
      using listener = new Listener(stage);
      const { stream } = listener;
      stream.create({ key: 'old', watchId: 1n });
      await listener.requireWatch(1);
      // Stop reading, so that the cancellation finds events that are still queued in the member.
      stream.pause();
      await inParallel(BACKLOG_COUNT, 16, put);
      const writing = inParallel(8, 8, put);
      stream.cancel(1n);
      await Promise.all([writing, stage.sleep(100)]);
      stream.resume();
      const isCanceled = await listener.untilOrIdle(() => listener.of('canceled').length > 0);
      if (!isCanceled) return noVerdict('the watch was not canceled');
      const oldCount = listener.of('event').length;
      stream.create({ key: 'barrier', watchId: 1n });
      const isCreated = await listener.untilOrIdle(() => listener.of('created').length > 1);
      if (!isCreated) return noVerdict('the second watch was not created');
      const { revision } = await stage.done(writer.put({ key: 'barrier', value: '' }));
      await listener.untilOrIdle(() => listener.of('event').length > oldCount);
      const first = listener.of('event')[oldCount];
      if (first === undefined) return noVerdict('the second watch got no event');
      if (first.revision !== revision) {
        const step: StepMark = ({ f, key }) => f === 'watch' && key === 'barrier';
        return violation(`${first.text} at revision ${first.revision}`, 'no such event', { step });
      }
      events += oldCount + 1;
    }
    return pass({ watches: 2 * REUSE_ROUNDS, events });
  },
};

export const watchResponseSituations: readonly Situation[] = [
  periodicProgress,
  fragments,
  previousValues,
  reusedIds,
].map(withAftermathChecks);
