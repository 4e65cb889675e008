/**
 * Reads versioned keys, and implements etcd's range request: limits, filters and sort orders.
 *
 * All reads go through a `VersionSource`, so a transaction can overlay its own writes on the store.
 */

import type { Handles } from '../../base/helpers/handles';
import { compareBytes, noBytes } from '../bytes/byteStrings';
import {
  decodePutRecord,
  keyOfPrefix,
  kindEnd,
  lastOfPrefix,
  versionPrefix,
  VERSION_PREFIX,
} from './layout';
import type { NewestCache } from './newestCache';
import { NewestCursor } from './newestCursor';
import type { OrderedReader } from './store/orderedStore';
import { PastCursor } from './pastCursor';
import type { Key, KeyValue, RangeRequest, RangeResult, Revision, RevisionFilter } from './types';
import {
  newestVersion,
  versionAt,
  visitSingle,
  type KeyRange,
  type LiveCursor,
  type ScanBudget,
  type StoredVersion,
  type VisitVersion,
} from './versions';

/** A view of the keys at one point in time. */
export interface VersionSource {
  /** Returns a key's newest version. For a deleted key, returns a tombstone or undefined. */
  newest(prefix: string): StoredVersion | undefined;
  /** Visits the live keys of the range in key order. */
  scanLive(range: KeyRange, visit: VisitVersion): void;
}

/** Converts an etcd range to store keys. An end of '' means one key, '\0' all from `key` on. */
export function keyRange(key: Key, rangeEnd: Key): KeyRange {
  const from = versionPrefix(key);
  if (rangeEnd === '') return { from, to: lastOfPrefix(from), single: true };
  if (rangeEnd === '\0') return { from, to: kindEnd(VERSION_PREFIX), single: false };
  return { from, to: versionPrefix(rangeEnd), single: false };
}

export function toKeyValue(version: StoredVersion): KeyValue {
  return decodePutRecord(keyOfPrefix(version.prefix), version.storeKey, version.record);
}

/** Reads the current state, checking the cache of recent writes before the store. */
export class NewestSource implements VersionSource {
  constructor(
    private readonly reader: OrderedReader,
    private readonly cache: NewestCache,
  ) {}

  newest(prefix: string): StoredVersion | undefined {
    return this.cache.get(prefix) ?? newestVersion(this.reader, prefix);
  }

  scanLive(range: KeyRange, visit: VisitVersion): void {
    if (range.single) visitSingle(this.newest(range.from), visit);
    else liveCursor(range, undefined, visit).advance(this.reader, unlimitedBudget);
  }
}

/** Reads the state at a past revision. */
export class PastSource implements VersionSource {
  constructor(
    private readonly reader: OrderedReader,
    private readonly revision: Revision,
  ) {}

  newest(prefix: string): StoredVersion | undefined {
    return versionAt(this.reader, prefix, this.revision);
  }

  scanLive(range: KeyRange, visit: VisitVersion): void {
    liveCursor(range, this.revision, visit).advance(this.reader, unlimitedBudget);
  }
}

const unlimitedBudget: ScanBudget = { entries: Infinity, bytes: Infinity };

/** Returns a cursor over the live keys at `revision`, or at the newest one if undefined. */
export function liveCursor(
  range: KeyRange,
  revision: Revision | undefined,
  visit: VisitVersion,
  isZeroCopy = false,
): LiveCursor {
  return revision === undefined
    ? new NewestCursor(range, visit, isZeroCopy)
    : new PastCursor(range, revision, visit);
}

/** Serves a range request from `source`, which must be at the request's validated revision. */
export function readRange(source: VersionSource, request: RangeRequest): RangeResult {
  const collector = new RangeCollector(request, undefined);
  source.scanLive(keyRange(request.key, request.rangeEnd), collector.visit);
  return collector.finish();
}

/** Receives the keys of a range response one at a time, which avoids building a list. */
export interface KeySink {
  /** Starts a new response and discards any keys added earlier. */
  begin(): void;
  /** Adds a key to the response. `kv.value` is valid only during the call. */
  add(kv: KeyValue): void;
}

/** The fields that select the keys to visit, and those that the collector applies to them. */
type Scope = 'key' | 'rangeEnd' | 'revision';
type Applied = 'limit' | 'sortOrder' | 'sortTarget' | 'keysOnly' | 'countOnly' | RevisionFilter;

/** Builds the result of a range request from the live keys of its range, visited in key order. */
export class RangeCollector {
  /** Keys buffered for sorting or for the result. */
  private readonly buffered: KeyValue[] = [];
  /** Number of matching keys; at most limit + 1 if the scan can stop at the limit. */
  private matchCount = 0;
  /** Whether keys are streamed to the sink as they are found, without buffering. */
  readonly isStreaming: boolean;
  private last: Key | undefined;
  private readonly scanKeysMax: number;
  private readonly filter: ((kv: KeyValue) => boolean) | undefined;
  /** Whether the response holds the first keys of the range in order, so that paging can go on. */
  readonly isPage: boolean;
  private readonly isWithoutValues: boolean;
  private count = 0;

  /**
   * If `knownCount` (the number of keys in the range) is given, the scan can stop early. If `sink`
   * is given, it receives the keys and the result contains none.
   */
  constructor(
    private readonly request: Handles<RangeRequest, Scope | Applied>,
    private readonly knownCount: number | undefined,
    private readonly sink?: KeySink,
  ) {
    const { limit, sortOrder, sortTarget } = request;
    this.filter = filterOf(request);
    this.isWithoutValues = request.keysOnly && !needsValues(request);
    // With an order or a filter, all keys are read before the limit applies.
    const isInKeyOrder = sortOrder === 'none' && sortTarget === 'key';
    this.isPage = isInKeyOrder && this.filter === undefined && limit > 0;
    this.scanKeysMax = request.countOnly ? 0 : this.isPage ? limit + 1 : Infinity;
    this.isStreaming = sink !== undefined && sortTarget === 'key' && sortOrder !== 'descend';
    sink?.begin();
  }

  /** The last key of the finished response, if any. */
  get lastKey(): Key | undefined {
    return this.last;
  }

  /** Number of keys in the finished response. */
  get keys(): number {
    const { limit } = this.request;
    return this.hasMore ? limit : this.matchCount;
  }

  /** Whether visiting more keys can no longer change the response. */
  get isComplete(): boolean {
    return this.knownCount !== undefined && this.matchCount >= this.scanKeysMax;
  }

  readonly visit: VisitVersion = (prefix, storeKey, load, head) => {
    this.count++;
    if (this.matchCount >= this.scanKeysMax) return !this.isComplete;
    const record = this.isWithoutValues ? head() : load();
    const kv = decodePutRecord(keyOfPrefix(prefix), storeKey, record);
    if (this.filter === undefined || this.filter(kv)) this.take(kv);
    return !this.isComplete;
  };

  finish(): RangeResult {
    const { buffered, request, sink, hasMore: more } = this;
    let kvs = buffered;
    if (!this.isStreaming) {
      sortBy(buffered, request);
      if (more) kvs = buffered.slice(0, request.limit);
      this.last = kvs.at(-1)?.key;
      if (request.keysOnly && needsValues(request)) {
        kvs = kvs.map((kv) => ({ ...kv, value: noBytes }));
      }
    }
    const count = this.knownCount ?? this.count;
    if (sink === undefined) return { kind: 'range', kvs, more, count };
    for (const kv of kvs) sink.add(kv);
    return { kind: 'range', kvs: [], more, count };
  }

  private get hasMore(): boolean {
    const { limit } = this.request;
    return limit > 0 && this.matchCount > limit;
  }

  private take(match: KeyValue): void {
    this.matchCount++;
    const dropsValue = this.isWithoutValues && match.value.length > 0;
    const kv = dropsValue ? { ...match, value: noBytes } : match;
    if (!this.isStreaming) this.buffered.push(kv);
    else if (!this.hasMore) {
      this.last = kv.key;
      this.sink!.add(kv);
    }
  }
}

/** Whether values must be read even for a keys-only response, because it is sorted by value. */
function needsValues({ sortTarget }: RangeRequest): boolean {
  return sortTarget === 'value';
}

function filterOf(request: RangeRequest): ((kv: KeyValue) => boolean) | undefined {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (
    minModRevision === 0 &&
    maxModRevision === 0 &&
    minCreateRevision === 0 &&
    maxCreateRevision === 0
  ) {
    return undefined;
  }
  return (kv) =>
    (minModRevision === 0 || kv.modRevision >= minModRevision) &&
    (maxModRevision === 0 || kv.modRevision <= maxModRevision) &&
    (minCreateRevision === 0 || kv.createRevision >= minCreateRevision) &&
    (maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision);
}

/** A stable sort: keys arrive in ascending order, and ties keep that order. */
function sortBy(kvs: KeyValue[], { sortOrder, sortTarget }: RangeRequest): void {
  if (sortTarget === 'key') {
    if (sortOrder === 'descend') kvs.reverse();
    return;
  }
  const ascending = comparators[sortTarget];
  kvs.sort(sortOrder === 'descend' ? (a, b) => ascending(b, a) : ascending);
}

const comparators = {
  version: (a: KeyValue, b: KeyValue) => a.version - b.version,
  create: (a: KeyValue, b: KeyValue) => a.createRevision - b.createRevision,
  mod: (a: KeyValue, b: KeyValue) => a.modRevision - b.modRevision,
  value: (a: KeyValue, b: KeyValue) => compareBytes(a.value, b.value),
} as const;
