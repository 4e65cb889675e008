/**
 * Defines a watch, and which events belong to it: keys, filters, start revision.
 *
 * The hub (`watchHub.ts`) guarantees that events arrive in revision order, exactly once and without
 * gaps, with each revision in one response (or its fragments). No event at or before revision R
 * follows a progress response for R. A watch that cannot continue is canceled with a reason.
 */

import type { RevisionEvents } from '../history';
import type { Key, KvEvent, Revision } from '../types';

/** Identifies a watch within its stream. Chosen by the client, or counted up from 0. */
export type WatchId = bigint;

/** The watch id in responses without a watch: a rejected create, or stream-wide progress. */
export const NO_WATCH: WatchId = -1n;

export interface KvWatchRequest {
  /** The first key of the watched range. If empty, the range starts at the smallest key. */
  readonly key: Key;
  /** The end of the watched range: '' means only `key`, and '\0' all keys from `key` on. */
  readonly rangeEnd: Key;
  /** The first revision to deliver, which may be in the future. 0 means only new events. */
  readonly startRevision: Revision;
  /** Requests periodic progress notifications while there are no events. */
  readonly progressNotify: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
  /** The id that the client chose for the watch, or 0 to have one assigned. */
  readonly watchId: WatchId;
  /** Allows large responses to be split into fragments. */
  readonly fragment: boolean;
  /** If set, the watch is rejected with this cancel reason. */
  readonly refusal?: string | undefined;
}

export interface KvWatchResponse {
  readonly watchId: WatchId;
  /** All events up to this revision have been delivered, counting this response. */
  readonly revision: Revision;
  readonly created: boolean;
  readonly canceled: boolean;
  /** The store's compacted revision, if the watch was canceled due to compaction; otherwise 0. */
  readonly compactRevision: Revision;
  readonly cancelReason: string;
  /** More fragments of the same response follow. */
  readonly fragment: boolean;
  readonly events: readonly KvEvent[];
}

export function watchResponse(
  watchId: WatchId,
  revision: Revision,
  overrides: Partial<KvWatchResponse> = {},
): KvWatchResponse {
  return {
    watchId,
    revision,
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events: [],
    ...overrides,
  };
}

/** The watched key range [from, to). An undefined `to` is unbounded. */
export interface WatchedKeys {
  readonly from: Key;
  readonly to: Key | undefined;
  readonly isSingleKey: boolean;
}

/** Returns the key range of a watch request; undefined if it is empty, which etcd rejects. */
export function watchedKeys({ key, rangeEnd }: KvWatchRequest): WatchedKeys | undefined {
  const from = key === '' ? '\0' : key;
  if (rangeEnd === '') return { from, to: `${from}\0`, isSingleKey: true };
  if (rangeEnd === '\0') return { from, to: undefined, isSingleKey: false };
  return from < rangeEnd ? { from, to: rangeEnd, isSingleKey: false } : undefined;
}

export function isKeyWatched(keys: WatchedKeys, key: Key): boolean {
  return keys.isSingleKey
    ? key === keys.from
    : key >= keys.from && (keys.to === undefined || key < keys.to);
}

/** Returns the events from revision `from` on that match the watch's range and filters. */
export function eventsFor(
  request: KvWatchRequest,
  keys: WatchedKeys,
  revisions: readonly RevisionEvents[],
  from: Revision,
): readonly KvEvent[] {
  const matching: KvEvent[] = [];
  for (const { revision, events } of revisions) {
    if (revision < from) continue;
    for (const event of events) {
      if (event.type === 'put' ? request.noPut : request.noDelete) continue;
      if (!isKeyWatched(keys, event.kv.key)) continue;
      const keepsPrevKv = request.prevKv || event.prevKv === undefined;
      matching.push(keepsPrevKv ? event : { ...event, prevKv: undefined });
    }
  }
  return matching;
}

export const defaultWatch: KvWatchRequest = {
  key: '',
  rangeEnd: '',
  startRevision: 0,
  watchId: 0n,
  progressNotify: false,
  noPut: false,
  noDelete: false,
  prevKv: false,
  fragment: false,
};
