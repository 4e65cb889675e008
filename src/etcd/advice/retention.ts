/**
 * Decides whether a member's Raft log or database is out of proportion to the live data. Both keep
 * overwritten values long after the writes have stopped, so this works on an idle store too.
 */
import { KIB, MIB } from '../../base/helpers/sizes';
import { writtenBytesOf, type KeyFacts, type RewrittenKey } from './keys';
import { entriesInMemory } from './logWindow';
import { revisionsKept, type MemoryEstimate } from './memory';
import { numberIn, type Scrape } from './scrape';

/** `unknown`: the keys that were read do not explain the size, but the others might. */
export type Proportion = 'normal' | 'excessive' | 'unknown';

/** Live keys that fill a database, so that a compaction would not help. */
export interface LiveKeys {
  /** The prefix of most of their bytes; undefined if there is none, or it is not known. */
  readonly prefix: string | undefined;
}

export interface Retention {
  readonly log: Proportion;
  readonly database: Proportion;
  /** Size of the live keys and values; an estimate unless all were read, undefined if none was. */
  readonly liveBytes: number | undefined;
  readonly isLiveExact: boolean;
  /** The key that contributes most to the size, if its share is significant. */
  readonly culprit: RewrittenKey | undefined;
  /** Mean size of the entries that the log holds now. */
  readonly meanEntryBytes: number;
  /** Set if live keys account for the size of the database file. */
  readonly liveKeys?: LiveKeys | undefined;
}

/** A log or database below this size is never worth a restart or a search. */
export const RETAINED_BYTES_MIN = 64 * MIB;
/** The same for small values, of which a healthy etcd before 3.6 keeps up to 105,001. */
const SMALL_VALUES_BYTES_MIN = 256 * MIB;
export const LARGE_VALUE_BYTES = 16 * KIB;
export const LARGE_ENTRY_BYTES = 32 * KIB;
export const REQUEST_BYTES_MAX = 1.5 * MIB;
/** Half-empty pages and a few versions of each key stay below this multiple of the live data. */
const RATIO_MAX = 4;
/** What bbolt and the revision's metadata add to each key. */
export const KEY_OVERHEAD_BYTES = 64;
const OVERSHOOT_MAX = 2;
const CULPRIT_SHARE_MIN = 0.05;

/** Whether nearly every put since the member's start created a key that still exists. */
function hasFewOverwrites(scrape: Scrape, keyCount: number): boolean {
  const overwrites = (numberIn(scrape, 'etcd_mvcc_put_total') ?? 0) - keyCount;
  return keyCount > 0 && overwrites >= 0 && overwrites * REQUEST_BYTES_MAX < RETAINED_BYTES_MIN;
}

/** Estimates the live data: its `bytes`, and its `expected` and largest size on disk. */
function liveDataOf(keys: KeyFacts, keyCount: number, unexplainedBytes: number) {
  const { isComplete, keysRead, bytesRead, typicalBytes, recentBytes, rewritten } = keys;
  if (isComplete) {
    const stored = bytesRead + keysRead * KEY_OVERHEAD_BYTES;
    return { bytes: bytesRead, expected: stored, most: stored };
  }
  const rewrittenBytes = rewritten.reduce((sum, { valueBytes }) => sum + valueBytes, 0);
  const most = Math.max(bytesRead, rewrittenBytes, unexplainedBytes);
  if (keysRead === 0) return { bytes: undefined, expected: 0, most };
  const extrapolate = (keyBytes: number): number =>
    Math.max(bytesRead, rewrittenBytes) + Math.max(0, keyCount - keysRead) * keyBytes;
  // Keys that predict more data than the database can hold are not representative of the others.
  const isPlausible = extrapolate(recentBytes) <= OVERSHOOT_MAX * most;
  const expected = extrapolate(isPlausible ? recentBytes : 0) + keyCount * KEY_OVERHEAD_BYTES;
  return { bytes: Math.min(most, extrapolate(typicalBytes)), expected, most };
}

/** bbolt's pages may be half empty, so live data needs only this share of the pages in use. */
export const PAGE_FILL_MIN = 0.4;
/** With this share of live data, neither a compaction nor a defragmentation frees much. */
export const LIVE_SHARE_MIN = 0.7;

function liveKeysOf(scrape: Scrape, keys: KeyFacts, liveBytes = 0): LiveKeys | undefined {
  const metric = (name: string): number => numberIn(scrape, name) ?? 0;
  const keyCount = metric('etcd_debugging_mvcc_keys_total');
  const usedBytes = metric('etcd_mvcc_db_total_size_in_use_in_bytes');
  const fileBytes = metric('etcd_mvcc_db_total_size_in_bytes');
  if (usedBytes === 0 || usedBytes < LIVE_SHARE_MIN * fileBytes) return undefined;
  const liveShare = (liveBytes + keyCount * KEY_OVERHEAD_BYTES) / usedBytes;
  // One revision can hold many writes, and all of them remain until the first compaction.
  const isCompacted = metric('etcd_debugging_mvcc_compact_revision') > 0;
  const writes = Math.max(revisionsKept(scrape), isCompacted ? 0 : metric('etcd_mvcc_put_total'));
  const hasLittleHistory = writes <= 1.2 * keyCount && keys.rewritten.length === 0;
  // If every put has created a key that still exists, no key needs to be read.
  const isLive =
    (keyCount > 0 && keyCount === metric('etcd_mvcc_put_total')) ||
    (keys.isComplete && liveShare >= LIVE_SHARE_MIN) ||
    (hasLittleHistory && liveShare >= PAGE_FILL_MIN);
  return isLive ? { prefix: keys.largestPrefix } : undefined;
}

export function retentionOf(scrape: Scrape, memory: MemoryEstimate, keys: KeyFacts): Retention {
  const metric = (name: string): number => numberIn(scrape, name) ?? 0;
  const keyCount = metric('etcd_debugging_mvcc_keys_total');
  const usedBytes = metric('etcd_mvcc_db_total_size_in_use_in_bytes');
  // The heap of a store that only emulates etcd is not a Raft log.
  const logBytes = usedBytes === 0 ? 0 : (memory.parts?.log.bytes ?? 0);
  const entries = entriesInMemory(memory.window, metric('etcd_server_proposals_applied_total'));
  const meanEntryBytes = logBytes / Math.max(1, entries);
  const historyOf = (some: readonly RewrittenKey[]): number =>
    some.reduce((sum, { historyBytes }) => sum + historyBytes, 0);
  const oldestInLog = metric('etcd_debugging_mvcc_current_revision') - entries;
  const keysInLog = keys.rewritten.filter(({ modRevision }) => modRevision > oldestInLog);
  const live = liveDataOf(keys, keyCount, usedBytes - historyOf(keys.rewritten));
  // A key with many versions is innocent if they have left both the log and the database.
  const culpritBytesMin = CULPRIT_SHARE_MIN * Math.max(logBytes, usedBytes);
  const culprit = keys.rewritten.find(
    (key) => (keysInLog.includes(key) ? writtenBytesOf(key) : key.historyBytes) >= culpritBytesMin,
  );
  const hasLargeEntries = meanEntryBytes > LARGE_ENTRY_BYTES;
  const hasLargeValues = hasLargeEntries || (culprit?.valueBytes ?? 0) >= LARGE_VALUE_BYTES;
  const bytesMin = hasLargeValues ? RETAINED_BYTES_MIN : SMALL_VALUES_BYTES_MIN;
  const proportionOf = (bytes: number, historyBytes: number): Proportion => {
    if (bytes < RETAINED_BYTES_MIN) return 'normal';
    const isHistory = historyBytes >= Math.max(bytesMin, bytes / RATIO_MAX);
    if (bytes >= bytesMin && (isHistory || bytes > RATIO_MAX * live.most)) return 'excessive';
    if (keys.isComplete || bytes <= RATIO_MAX * live.expected) return 'normal';
    return hasFewOverwrites(scrape, keyCount) ? 'normal' : 'unknown';
  };
  return {
    log: proportionOf(logBytes, historyOf(keysInLog)),
    database: proportionOf(usedBytes, historyOf(keys.rewritten)),
    liveBytes: live.bytes,
    isLiveExact: keys.isComplete,
    culprit,
    meanEntryBytes,
    liveKeys: liveKeysOf(scrape, keys, live.bytes),
  };
}

/** Whether reading more keys could decide a proportion, or name the key behind an excess. */
export function needsMoreKeys({ log, database, culprit }: Retention): boolean {
  const proportions = [log, database];
  return proportions.includes('excessive')
    ? culprit === undefined
    : proportions.includes('unknown');
}
