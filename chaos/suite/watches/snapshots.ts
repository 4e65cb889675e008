/** Situations with watches at a follower that is partitioned and then receives a snapshot. */
import { FROM_KEY } from '../../../src/client';
import { violation, pass, watchMark, type TestVerdict, type Stage } from '../../stage';
import { putRepeatedly } from '../filling';
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { cutOff, leaveBehind, shortLog, untilRevision, untilServes } from '../snapshots/leftBehind';
import { disorderIn, Listener } from './listener';

const allKeys = { key: '\0', end: FROM_KEY } as const;

interface WatchSpec {
  readonly start: number;
  /** The watched key. Default: all keys. */
  readonly key?: string;
  /** Revisions of the events that the watch must receive. */
  readonly revisions: readonly number[];
}

const disorderTitles = {
  'before-start':
    'A watch received events from before its start when its member received a snapshot',
  repeated: 'A watch received events again when its member received a snapshot',
  'out-of-order': 'A watch received events out of order when its member received a snapshot',
} as const;

/** Returns a failure for the first watch that did not receive exactly its events. */
function checkWatches(listener: Listener, watches: readonly WatchSpec[]): TestVerdict | undefined {
  for (const [i, { start, key, revisions }] of watches.entries()) {
    const events = listener.of('event', i + 1);
    const step = watchMark(i + 1);
    const disorder = disorderIn(events, start);
    if (disorder !== undefined) {
      const details = { step, title: disorderTitles[disorder.trait], traits: [disorder.trait] };
      return violation(
        disorder.text,
        'each event once and in order, from the start revision',
        details,
      );
    }
    const received = new Set(events.map(({ revision }) => revision));
    const missed = revisions.find((revision) => !received.has(revision));
    if (missed !== undefined) {
      const actual = `${events.length} events, none of revision ${missed}`;
      return violation(actual, `${revisions.length} events`, { step, traits: ['missed'] });
    }
    const extra = events.find((event) => key !== undefined && event.key !== key);
    if (extra !== undefined) {
      const title = 'A watch received an event of another key';
      const details = { step, title, traits: ['extra'] };
      return violation(`${extra.text} at revision ${extra.revision}`, 'no such event', details);
    }
  }
  return undefined;
}

async function putIdleKey(stage: Stage, count: number): Promise<readonly number[]> {
  const revisions: number[] = [];
  for (let i = 0; i < count; i += 1) {
    const put = () => stage.client.put({ key: 'quiet', value: String(i) });
    revisions.push((await stage.retried(put)).revision);
  }
  return revisions;
}

/** Tests that watches survive a snapshot: on an idle key, on all keys, at a future revision. */
const watchesOverSnapshot: Situation = {
  name: 'watches-over-a-snapshot',
  promise: 'Watches at a follower that receives a snapshot get every event once, in order',
  failureTitle: 'A watch missed events when its member received a snapshot',
  category: 'events',
  trigger: 'fault',
  isSentByKubernetes: true,
  needs: ['partition', 'reset', 'stop', 'ownStore', 'leader'],
  clusterOptions: shortLog,
  seconds: 15,
  run: async (stage) => {
    const { cluster, random } = stage;
    const { leader, followers } = await stage.roles();
    const follower = random.pick(followers);
    const pastPuts = await putIdleKey(stage, 5 + random.integer(20));
    const newest = pastPuts.at(-1)!;
    await untilRevision(stage, follower, newest);
    using listener = new Listener(stage, follower);
    const futureRevision = newest + 400;
    await listener.create(1, { key: 'quiet', revision: 2 });
    await listener.create(2, { ...allKeys, revision: 2 });
    await listener.create(3, { ...allKeys, revision: futureRevision });
    await listener.until(() => listener.of('event').length >= 2 * pastPuts.length, 5_000);
    // etcd tracks historical and live events differently, so send some live events too.
    const livePuts = await putIdleKey(stage, 5);
    const total = 2 * (pastPuts.length + livePuts.length);
    await listener.untilOrIdle(() => listener.of('event').length >= total);
    // This control keeps a defect of every watch from being blamed on the snapshot.
    const early = { start: 2, revisions: [...pastPuts, ...livePuts] };
    const control = checkWatches(listener, [{ ...early, key: 'quiet' }, early]);
    if (control?.verdict === 'fail') {
      const title = 'A watch at a follower did not get each of its events once and in order';
      return { ...control, title, traits: ['before the snapshot'] };
    }
    await cutOff(stage, follower);
    const missed = await leaveBehind(stage, follower);
    await cluster.mendAll();
    await untilRevision(stage, follower, missed);
    await untilServes(stage, leader);
    const latePuts = await putIdleKey(stage, 5);
    const count = Math.max(1, futureRevision + 5 - latePuts.at(-1)!);
    const last = await putRepeatedly(stage, { key: 'last', count, endpoint: leader });
    const from = (start: number): readonly number[] =>
      Array.from({ length: last + 1 - start }, (_, i) => start + i);
    const watches: readonly WatchSpec[] = [
      { start: 2, key: 'quiet', revisions: [...pastPuts, ...livePuts, ...latePuts] },
      { start: 2, revisions: from(2) },
      { start: futureRevision, revisions: from(futureRevision) },
    ];
    const isComplete = (): boolean =>
      watches.every(({ revisions }, i) =>
        listener.of('event', i + 1).some(({ revision }) => revision === revisions.at(-1)),
      );
    await listener.untilOrIdle(isComplete);
    await listener.settle();
    return checkWatches(listener, watches) ?? pass({ events: listener.of('event').length });
  },
};

export const watchSnapshotSituations: readonly Situation[] = [watchesOverSnapshot].map(
  withAftermathChecks,
);
