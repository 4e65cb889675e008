/**
 * Histories without what a broken rule has found wrong in watches or leases: others stumble over
 * the same events, notifications and leases.
 */

import type {
  Operation,
  PutInput,
  WatchedChange,
  WatchEvent,
  WatchLog,
} from '../../../src/history';
import type { Subject } from '../subject';
import { Replay } from '../replay';
import { wants } from '../watchDue';
import { withAnswers } from './answers';
import type { Part } from './part';
import { putsOf } from './puts';

function withWatches(subject: Subject, change: (log: WatchLog) => WatchLog): Subject {
  return { ...subject, watches: (subject.watches ?? []).map(change) };
}

function withoutEvents(log: WatchLog, isMeant: (event: WatchEvent) => boolean): WatchLog {
  const responses = log.responses.flatMap((response) => {
    const events = response.events.filter((event) => !isMeant(event));
    return events.length === 0 && response.events.length > 0 ? [] : [{ ...response, events }];
  });
  return { ...log, responses };
}

function byRevision(a: { readonly rev: number }, b: { readonly rev: number }): number {
  return a.rev - b.rev;
}

function changesOf({ events }: Replay): WatchedChange[] {
  return events.map(({ rev, key, value = null }) => ({ rev, key, value }));
}

/** The full history was read by a watch as well. */
function inOrder(subject: Subject): Subject {
  const { replay } = subject;
  const sorted = withWatches(subject, (log) => ({
    ...log,
    responses: log.responses.map((one) => ({ ...one, events: one.events.toSorted(byRevision) })),
  }));
  return { ...sorted, replay: replay && new Replay(changesOf(replay).sort(byRevision)) };
}

/** With the acknowledged puts that the full history lacks: then it began too late, or has gaps. */
function withAllPuts(subject: Subject): Subject {
  const { replay, operations } = subject;
  if (replay === undefined) return subject;
  const lacking = operations.flatMap(putsOf).filter(({ key, rev }) => {
    return rev > 0 && rev <= replay.revision && replay.change(key, rev) === undefined;
  });
  if (lacking.length === 0) return subject;
  return { ...subject, replay: new Replay([...changesOf(replay), ...lacking].sort(byRevision)) };
}

export const watchParts: readonly Part[] = [
  {
    name: 'changes in the watch of everything',
    fault: 'are missing',
    rules: ['watch-complete'],
    needsRule: true,
    without: withAllPuts,
  },
  {
    name: 'notifications of progress',
    rules: ['watch-bookmarkable', 'kubernetes-progress', 'kubernetes-progress-order'],
    needsRule: true,
    without: (subject) =>
      withWatches(subject, (log) => {
        return { ...log, responses: log.responses.filter(({ isProgress }) => isProgress !== true) };
      }),
  },
  {
    name: 'events',
    fault: 'come twice',
    rules: ['watch-unique'],
    needsRule: true,
    without: (subject) =>
      withWatches(subject, (log) => {
        const seen = new Set<string>();
        return withoutEvents(log, ({ rev, key }) => {
          const isAgain = seen.has(`${rev} ${key}`);
          seen.add(`${rev} ${key}`);
          return isAgain;
        });
      }),
  },
  {
    name: 'events',
    fault: 'come unasked',
    rules: ['watch-filter'],
    needsRule: true,
    without: (subject) =>
      withWatches(subject, (log) => withoutEvents(log, (event) => !wants(log, event))),
  },
  {
    name: 'events',
    fault: 'come out of order',
    rules: ['watch-ordered'],
    needsRule: true,
    without: inOrder,
  },
];

/** A lock is held as long as its lease is sure to last: without that, for no time. */
function withoutTerms(operation: Operation): Operation {
  const { f, output } = operation;
  if (f !== 'acquire' || typeof output !== 'object' || output === null) return operation;
  return { ...operation, output: { ...output, ttlSeconds: 0 } };
}

function withoutLease(operation: Operation): Operation {
  const { f, input } = operation;
  if (f !== 'put' || typeof input !== 'object') return operation;
  return { ...operation, input: { value: (input as PutInput).value } };
}

export const leaseParts: readonly Part[] = [
  {
    name: 'leases',
    fault: 'end too early',
    rules: ['lease-alive'],
    needsRule: true,
    without: (subject) => ({ ...subject, operations: subject.operations.map(withoutTerms) }),
  },
  {
    name: 'leases of keys',
    rules: ['lease-attached'],
    needsRule: true,
    without: (subject) => {
      const bare = withAnswers(subject.operations, { ofKey: ({ lease: _, ...kv }) => kv });
      return { ...subject, operations: bare.map(withoutLease) };
    },
  },
];
