/** Test cases for watch responses: periodic progress and watch ids. */
import { findingKinds } from '../../../../models';
import {
  allOf,
  violation,
  pass,
  inParallel,
  noVerdict,
  Unsupported,
  watchMark,
  type FailVerdict,
  type StepMark,
} from '../../../stage';
import { progressIntervalMsOf } from '../../../cluster/targets/progressInterval';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { Listener, wholeKeyspace } from './listener';

/** Notifications that may still be outdated after a write, because they were already queued. */
const OUTDATED_MAX = 20;

/** Tests periodic progress notifications. Clients resume from them, so they must be correct. */
const periodicProgress: Situation = {
  name: 'progress-at-intervals',
  promise: 'Idle watches get periodic progress notifications if and only if they request them',
  failureTitle: 'Periodic progress notifications were missing or out of date',
  category: 'events',
  ...oneMemberAndClients,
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
    listener.stream.create({ key: 'quiet', watchId: 2n });
    listener.stream.create({ ...wholeKeyspace, revision: 1, progressNotify: true, watchId: 3n });
    await listener.receives('created', 3);
    const progressOf = (id: number): number => listener.of('progress', id).length;
    if (!(await listener.receives('progress', 1, 1))) {
      if (progressIntervalMsOf(stage.cluster) === 1_000)
        return violation('no notification', 'one each second', {
          step: watchMark(1),
          cause: 'missing',
        });
      throw new Unsupported('the store sent no periodic progress notification while it was idle');
    }
    const newest = await put();
    const hasProgressed = (id: number): boolean =>
      listener.of('progress', id).some(({ revision }) => revision >= newest);
    const haveArrived = (): boolean => hasProgressed(1) && hasProgressed(3);
    // A store that repeats an outdated notification is never idle, so limit their number too.
    const countMax = progressOf(1) + OUTDATED_MAX;
    await listener.untilOrIdle(() => haveArrived() || progressOf(1) > countMax);
    const failures: FailVerdict[] = [];
    const disorder = listener.audit.failureOf(3n);
    if (disorder?.kind?.kind === findingKinds.progress.kind) {
      const details = { step: watchMark(3), title: disorder.kind.failureTitle };
      failures.push(violation(disorder.actual, disorder.expected, details));
    }
    if (!haveArrived()) {
      const id = hasProgressed(1) ? 3 : 1;
      const actual = listener.of('progress', id).at(-1)?.text ?? 'no progress';
      const details = { step: watchMark(id), cause: 'outdated' };
      failures.push(violation(actual, `progress to ${newest}`, details));
    }
    if (progressOf(2) > 0) {
      const title = 'A watch received progress notifications that it had not requested';
      const details = { step: watchMark(2), title, cause: 'unrequested' };
      failures.push(violation('a progress notification', 'none', details));
    }
    return allOf(failures) ?? pass({ notifications: progressOf(1) + progressOf(3) });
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
  ...oneMemberAndClients,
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
      if (!(await listener.receives('canceled'))) return noVerdict('the watch was not canceled');
      const oldCount = listener.of('event').length;
      stream.create({ key: 'barrier', watchId: 1n });
      const isCreated = await listener.receives('created', 2);
      if (!isCreated) return noVerdict('the second watch was not created');
      const { revision } = await stage.done(writer.put({ key: 'barrier', value: '' }));
      await listener.receives('event', oldCount + 1);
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

export const watchResponseSituations: readonly Situation[] = [periodicProgress, reusedIds];
