/** Determines which of the store's changes a watch should have delivered. */

import { covers, type WatchEvent, type WatchLog } from '../../src/history';
import type { Replay, ReplayedEvent } from '../etcd/replay';

/** The log of an open watch still grows, so an entry says how many responses it covers. */
const eventCache = new WeakMap<WatchLog, { responses: number; events: readonly WatchEvent[] }>();

/** All events that a watch delivered, in the order of their arrival. */
export function eventsOf(log: WatchLog): readonly WatchEvent[] {
  const cached = eventCache.get(log);
  if (cached?.responses === log.responses.length) return cached.events;
  const events: WatchEvent[] = [];
  for (const response of log.responses) for (const event of response.events) events.push(event);
  eventCache.set(log, { responses: log.responses.length, events });
  return events;
}

export function eventName({ type, key, rev }: Pick<WatchEvent, 'type' | 'key' | 'rev'>): string {
  return `the ${type} of ${key} at revision ${rev}`;
}

export function matchesWatch(
  { request }: WatchLog,
  event: Pick<WatchEvent, 'type' | 'key'>,
): boolean {
  if (!covers(request, event.key)) return false;
  return request.filters === undefined || !request.filters.includes(`no${event.type}`);
}

/** Returns a watch's requested start revision; undefined if it starts at the current one. */
export function startOf({ request }: WatchLog): number | undefined {
  return (request.revision ?? 0) > 0 ? request.revision : undefined;
}

/**
 * Returns the revision from which a watch must deliver all events: the requested one, or else the
 * one after its creation or first response. If its first event is older, that is used instead.
 */
export function expectedStart(log: WatchLog): number | undefined {
  const start = startOf(log);
  if (start !== undefined) return start;
  const first = eventsOf(log)[0]?.rev ?? Infinity;
  if (log.created) return Math.min(first, log.created + 1);
  const firstResponse = log.responses.find(
    ({ rev, events, isProgress }) => events.length > 0 || (isProgress === true && rev > 0),
  );
  if (firstResponse === undefined) return undefined;
  return firstResponse.events.length > 0 ? first : Math.min(first, firstResponse.rev + 1);
}

/** Returns a test for changes that are in the range of a watch, but that it did not deliver. */
export function absentFrom(log: WatchLog): (change: Pick<WatchEvent, 'key' | 'rev'>) => boolean {
  const seen = new Set(eventsOf(log).map(({ rev, key }) => `${rev} ${key}`));
  return ({ key, rev }) => covers(log.request, key) && !seen.has(`${rev} ${key}`);
}

/** Returns the events up to a revision that the watch should have delivered but did not. */
export function missedBy(
  log: WatchLog,
  replay: Replay,
  revision: number,
): readonly ReplayedEvent[] {
  const start = expectedStart(log);
  if (start === undefined) return [];
  return expectedEvents(log, replay, start, revision).filter(absentFrom(log));
}

/** Returns the highest revision in the watch's events and progress notifications. */
export function deliveredUpTo(log: WatchLog): number {
  let last = 0;
  for (const { rev, events, isProgress } of log.responses) {
    if (isProgress === true) last = Math.max(last, rev);
    for (const event of events) last = Math.max(last, event.rev);
  }
  return last;
}

/** Returns the events in [from, upTo] that match the watch's range and filters. */
export function expectedEvents(
  log: WatchLog,
  replay: Replay,
  from: number,
  upTo: number,
  countMax = Infinity,
): readonly ReplayedEvent[] {
  const events: ReplayedEvent[] = [];
  for (let i = replay.firstFrom(from); i < replay.events.length && events.length < countMax; i++) {
    const event = replay.events[i]!;
    if (event.rev > upTo) break;
    if (matchesWatch(log, event)) events.push(event);
  }
  return events;
}
