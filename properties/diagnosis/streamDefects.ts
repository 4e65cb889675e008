/** Injectable defects of watches, and of members that crash or hang. */
import type { WatchEvent } from '../../src/history';
import {
  changesOf,
  deliveries,
  isFinal,
  isUntouched,
  replaceResponses,
  withOperations,
  hasSucceeded,
  type Delivery,
  type Injection,
} from './injection';
import { checkerMetaOf, members, type RecordedRun } from './recordedRuns';

const changeLogWorkloads = ['register', 'kv', 'txn', 'compaction', 'coordination'];

/** Returns the watch responses with events that are neither the first nor the last of a watch. */
function innerDeliveries(run: RecordedRun): readonly Delivery[] {
  const all = deliveries(run);
  const { readUpTo } = checkerMetaOf(run.history);
  return all.filter(({ log }, i) => {
    return all[i - 1]?.log === log && all[i + 1]?.log === log && all[i + 1]!.event.rev <= readUpTo;
  });
}

function withEvent(run: RecordedRun, delivery: Delivery, change: Partial<WatchEvent>): RecordedRun {
  const { response, event } = delivery;
  const events = [{ ...event, ...change }, ...response.events.slice(1)];
  return replaceResponses(run, delivery, [{ ...response, events }]);
}

/** Removes a member from the final reads of a run. */
function withSilentMember(run: RecordedRun, member: string, isDown: boolean): RecordedRun {
  const operations = run.history.operations.filter(
    (one) => !isFinal(run, one) || one.member !== member,
  );
  const silent = { answeredMs: undefined, hasReadAll: false, fingerprint: undefined, isDown };
  const endings = run.finalStates.map((one) =>
    one.member === member ? { ...one, ...silent } : one,
  );
  return { ...withOperations(run, operations, member), finalStates: endings };
}

/** Returns the members whose final reads are not yet changed by an injected defect. */
function untouchedMembers(run: RecordedRun): readonly string[] {
  const finalReads = run.history.operations.filter((op) => isFinal(run, op));
  return members.filter((member) => {
    const ids = finalReads.filter((op) => op.member === member).map(({ id }) => `operation ${id}`);
    return isUntouched(run, member, ...ids);
  });
}

const PANIC_LOG =
  'panic: it broke\n\ngoroutine 7 [running]:\nmain.apply(0x1)\n\t/src/main.go:12 +0x1d\n';

export const streamDefects: readonly Injection[] = [
  {
    name: 'a watch drops a response',
    kind: 'missed',
    inject(run, pick) {
      const { operations, watch } = run.history;
      const isKnown = ({ event }: Delivery) =>
        watch || operations.some((one) => hasSucceeded(one) && one.rev === event.rev);
      return replaceResponses(run, pick(innerDeliveries(run).filter(isKnown)), []);
    },
  },
  {
    name: 'a watch delivers a value that was not written',
    kind: 'missed',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      return withEvent(
        run,
        pick(innerDeliveries(run).filter(({ event }) => event.type === 'put')),
        { value: 'garbage' },
      );
    },
  },
  {
    name: 'a watch repeats a response',
    kind: 'duplicates',
    inject(run, pick) {
      const delivery = pick(innerDeliveries(run));
      const { response, log, at } = delivery;
      const next = log.responses[at + 1]!;
      const repeated = { ...response, time: next.time! };
      const isLate = pick([false, true]);
      return replaceResponses(
        run,
        delivery,
        isLate ? [response, next, repeated] : [response, repeated, next],
        2,
      );
    },
  },
  {
    name: 'a watch swaps two responses',
    kind: 'disorder',
    inject(run, pick) {
      const delivery = pick(
        innerDeliveries(run).filter(({ log, at }) => log.responses[at + 1]!.events.length),
      );
      const { response, log, at } = delivery;
      const next = log.responses[at + 1]!;
      return replaceResponses(run, delivery, [next, { ...response, time: next.time! }], 2);
    },
  },
  {
    name: 'a watch splits the events of one revision',
    kind: 'split',
    workloads: ['txn', 'compaction'],
    inject(run, pick) {
      const delivery = pick(
        deliveries(run).filter(({ response, event }) => response.events[1]?.rev === event.rev),
      );
      const { response, event } = delivery;
      const parts = [[event], response.events.slice(1)].map((events) => ({ ...response, events }));
      return replaceResponses(run, delivery, parts);
    },
  },
  {
    name: 'a progress notification overtakes an event',
    kind: 'progress',
    inject(run, pick) {
      const delivery = pick(innerDeliveries(run));
      const { response, event } = delivery;
      const progress = { rev: event.rev, time: response.time!, events: [], isProgress: true };
      return replaceResponses(run, delivery, [progress, response]);
    },
  },
  {
    name: 'an event has the wrong previous value',
    kind: 'previous',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      const delivery = pick(innerDeliveries(run).filter(({ event }) => event.prev !== undefined));
      return withEvent(run, delivery, { prev: { ...delivery.event.prev!, value: 'garbage' } });
    },
  },
  {
    name: 'an update is delivered as a creation',
    kind: 'creations',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      const delivery = pick(innerDeliveries(run).filter(({ event }) => event.isCreate === false));
      return withEvent(run, delivery, { isCreate: true, create: delivery.event.rev });
    },
  },
  {
    name: 'a watch of one key delivers the event of another',
    kind: 'unasked',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      const before = ({ event }: Delivery) =>
        changesOf(run).find(({ rev, key }) => rev === event.rev - 1 && key !== event.key);
      const delivery = pick(deliveries(run).filter((one) => !one.log.request.end && before(one)));
      const { response } = delivery;
      return replaceResponses(run, delivery, [
        { ...response, events: [before(delivery)!] },
        response,
      ]);
    },
  },
  {
    name: 'an open watch stops delivering',
    kind: 'stalled',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      const { openWatches } = checkerMetaOf(run.history);
      const delivery = pick(
        innerDeliveries(run).filter(({ log }) => openWatches.includes(log.name)),
      );
      return replaceResponses(run, delivery, [], Infinity);
    },
  },
  {
    name: 'a watch continues after it was canceled',
    kind: 'watch-ended',
    workloads: changeLogWorkloads,
    inject(run, pick) {
      const delivery = pick(innerDeliveries(run));
      const { response } = delivery;
      return replaceResponses(run, delivery, [
        { ...response, events: [], isCanceled: true },
        response,
      ]);
    },
  },
  {
    name: 'a member hangs',
    kind: 'hang',
    inject: (run, pick) => withSilentMember(run, pick(untouchedMembers(run)), false),
  },
  {
    name: 'a member crashes and stays down',
    kind: 'crash',
    inject(run, pick) {
      const member = pick(untouchedMembers(run));
      const exits = [{ member, exitCode: 2, signal: null, logTail: PANIC_LOG }];
      return { ...withSilentMember(run, member, true), exits };
    },
  },
];
