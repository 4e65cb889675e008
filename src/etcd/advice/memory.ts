/**
 * Estimates the components of an etcd member's memory from two scrapes of its metrics.
 *
 * No metric gives the size of the Raft log, so it is the live heap minus all other components. The
 * mean size of the entries applied between the scrapes then predicts how large the log will grow.
 * The constants were measured on etcd 3.4.
 */
import {
  entriesInMemory,
  isBefore,
  logWindow,
  type LogWindow,
  type WindowOptions,
} from './logWindow';
import { numberIn, type Scrape } from './scrape';

/** Heap of a member without keys, clients and other members. */
const IDLE_HEAP_BYTES = 4 * 2 ** 20;
/** Heap per peer by etcd version; mostly channels preallocated for 4,096 messages. */
const peerBytes = [
  { beforeMinor: 5, bytes: 8.1e6 },
  { beforeMinor: 6, bytes: 6.6e6 },
  { beforeMinor: 7, bytes: 4.8e6 },
];
const PEER_BYTES_NEWEST = 2.3e6;
/** Untouched pages are not resident, so a new member may use only this share of the peer heap. */
const PEER_SHARE_MIN = 0.25;
const ENTRY_OVERHEAD_BYTES = 120;
/** Bytes of etcd's key index per key of typical length, plus `REVISION_BYTES` per revision. */
const KEY_BYTES = 180;
const REVISION_BYTES = 20;
const WATCHER_BYTES = 441;
const WATCH_STREAM_BYTES = 28_700;
/** Heap of a client connection. Nearly all open files of a busy member are connections. */
const CONNECTION_BYTES = 100_000;
const FILES_OF_A_MEMBER = 50;
/** Relative error of the estimated size of the key index, since keys differ in length. */
const INDEX_ERROR = 0.3;
const HEAP_ERROR = 0.1;
/** Fewer entries give a mean size only if they rewrite a large value, which is no chance event. */
const ENTRIES_MIN = 20;

/** An estimate in bytes, with its lower and upper bounds. */
export interface Estimate {
  readonly bytes: number;
  readonly leastBytes: number;
  readonly mostBytes: number;
}

export interface MemoryParts {
  readonly log: Estimate;
  readonly index: Estimate;
  readonly watchers: Estimate;
  /** Buffers that the member keeps for its peers. */
  readonly peers: Estimate;
  /** Go GC overhead: uncollected garbage, and free heap that the runtime keeps. */
  readonly garbage: Estimate;
  /** Memory-mapped database pages, which the OS reclaims when it needs memory. */
  readonly pages: Estimate;
  readonly rest: Estimate;
}

export interface MemoryEstimate {
  /** Resident set size of the process; undefined if the store does not report it. */
  readonly residentBytes: number | undefined;
  /** The breakdown by component; undefined if the store reports no heap metrics. */
  readonly parts: MemoryParts | undefined;
  readonly window: LogWindow;
  /** Mean size of the log entries applied between the scrapes; undefined if there were too few. */
  readonly entryBytes: number | undefined;
  /** Applied entries per second. */
  readonly entryRate: number;
  /** Memory that the Raft log needs with its maximum number of entries, each of `entryBytes`. */
  readonly fullLog: Estimate | undefined;
  /** Resident bytes per live heap byte; above 1, because garbage waits for collection. */
  readonly heapFactor: number;
  /** When the quota will stop all writes; undefined if not within the next few hours. */
  readonly quota: QuotaForecast | undefined;
  /** Expected peak memory of the Raft log: `fullLog`, or less if the quota stops writes first. */
  readonly comingLog: Estimate | undefined;
}

export function memoryOf(
  first: Scrape,
  last: Scrape,
  options: Omit<WindowOptions, 'version'> & { readonly isRewriting?: boolean },
): MemoryEstimate {
  const applied = numberIn(last, 'etcd_server_proposals_applied_total') ?? 0;
  const snapshotCount = options.snapshotCount ?? inferSnapshotCount(last, applied);
  const { catchUpEntries } = options;
  const window = logWindow({ catchUpEntries, snapshotCount, version: last.version });
  const entries = applied - (numberIn(first, 'etcd_server_proposals_applied_total') ?? applied);
  const written = writtenBytes(first, last);
  const entriesMin = options.isRewriting ? 1 : ENTRIES_MIN;
  const entryBytes = entries >= entriesMin && written !== undefined ? written / entries : undefined;
  const heapFactor = 1 + 0.85 * (gcPercent(last) / 100);
  const seconds = (last.atMs - first.atMs) / 1_000;
  const entryRate = seconds > 0 ? entries / seconds : 0;
  const walRate = written === undefined || seconds <= 0 ? 0 : written / seconds;
  const parts = partsOf(last, walRate, { window, applied });
  const quota = quotaForecast(first, last);
  const logMemoryOf = (count: number): Estimate | undefined =>
    entryBytes === undefined ? undefined : fullLogOf(count, entryBytes, heapFactor);
  const fullLog = logMemoryOf(window.mostEntries);
  const logNow = (parts?.log.bytes ?? 0) * heapFactor;
  const extra = quota === undefined ? undefined : logMemoryOf(entryRate * quota.fullSeconds);
  return {
    window,
    entryBytes,
    heapFactor,
    entryRate,
    parts,
    fullLog,
    quota,
    residentBytes: numberIn(last, 'process_resident_memory_bytes'),
    comingLog: extra === undefined ? fullLog : smaller(fullLog!, addBytes(extra, logNow)),
  };
}

function smaller(a: Estimate, b: Estimate): Estimate {
  return a.bytes <= b.bytes ? a : b;
}

function addBytes({ bytes, leastBytes, mostBytes }: Estimate, extra: number): Estimate {
  return { bytes: bytes + extra, leastBytes: leastBytes + extra, mostBytes: mostBytes + extra };
}

/** Estimates the memory for this many entries of this size, including GC overhead. */
export function fullLogOf(entries: number, entryBytes: number, heapFactor: number): Estimate {
  const bytes = entries * (entryBytes + ENTRY_OVERHEAD_BYTES) * heapFactor;
  return { bytes, leastBytes: bytes * 0.8, mostBytes: bytes * 1.2 };
}

/** Infers a lower `--snapshot-count` if snapshots are more frequent than by default. */
function inferSnapshotCount(scrape: Scrape, applied: number): number | undefined {
  const snapshots = numberIn(scrape, 'etcd_snap_fsync_duration_seconds_count') ?? 0;
  const { snapshotCount } = logWindow({ version: scrape.version });
  if (snapshots < 2 || applied / snapshots > 0.8 * snapshotCount) return undefined;
  return Math.round(applied / snapshots);
}

/** Returns GOGC, or Go's default if the process does not report it. */
function gcPercent(scrape: Scrape): number {
  return numberIn(scrape, 'go_gc_gogc_percent') ?? 100;
}

function partsOf(
  scrape: Scrape,
  walRate: number,
  { window, applied }: { readonly window: LogWindow; readonly applied: number },
): MemoryParts | undefined {
  const nextGc = numberIn(scrape, 'go_memstats_next_gc_bytes');
  const allocated = numberIn(scrape, 'go_memstats_heap_alloc_bytes');
  const resident = numberIn(scrape, 'process_resident_memory_bytes');
  if (nextGc === undefined || allocated === undefined || resident === undefined) return undefined;
  // The live heap is its size at the last GC plus the growth of the log since then.
  const isFilling = entriesInMemory(window, applied + 1) > entriesInMemory(window, applied);
  const lastGcSeconds = numberIn(scrape, 'go_memstats_last_gc_time_seconds') ?? 0;
  const now = scrape.serverSeconds ?? lastGcSeconds;
  const growthBytes = isFilling ? Math.max(0, now - lastGcSeconds) * walRate : 0;
  const heapAtGc = nextGc / (1 + gcPercent(scrape) / 100);
  const index = estimate(indexBytes(scrape), INDEX_ERROR);
  const watchers = estimate(watchBytes(scrape), HEAP_ERROR);
  const peerHeap = scrape.peers * peerBytesOf(scrape.version);
  const connections = Math.max(0, (numberIn(scrape, 'process_open_fds') ?? 0) - FILES_OF_A_MEMBER);
  const otherBytes =
    IDLE_HEAP_BYTES + index.bytes + watchers.bytes + peerHeap + connections * CONNECTION_BYTES;
  const heapMax = Math.min(allocated, resident);
  // A log that fits into the heap with all its entries has probably never been truncated.
  const wholeLog = wholeLogBytes(scrape, window, applied) ?? Infinity;
  const heapMin = wholeLog <= heapMax ? wholeLog + otherBytes : 0;
  const liveBytes = Math.min(heapMax, Math.max(heapMin, heapAtGc + growthBytes));
  const log = Math.max(0, liveBytes - otherBytes);
  const logError = HEAP_ERROR * liveBytes + INDEX_ERROR * index.bytes;
  const goBytes =
    (numberIn(scrape, 'go_memstats_sys_bytes') ?? allocated) -
    (numberIn(scrape, 'go_memstats_heap_released_bytes') ?? 0);
  const anonymous = Math.min(resident, goBytes);
  const garbage = Math.max(0, anonymous - liveBytes - IDLE_HEAP_BYTES);
  const databaseBytes = numberIn(scrape, 'etcd_mvcc_db_total_size_in_bytes') ?? 0;
  const pages = Math.min(databaseBytes, Math.max(0, resident - goBytes));
  const sum = log + index.bytes + watchers.bytes + garbage + pages;
  const peers = Math.min(peerHeap, Math.max(0, resident - sum));
  const rest = Math.max(0, resident - sum - peers);
  return {
    peers: { bytes: peers, leastBytes: peers * PEER_SHARE_MIN, mostBytes: peers },
    log: {
      bytes: log,
      leastBytes: Math.max(0, log - logError),
      mostBytes: Math.min(resident, log + logError),
    },
    index,
    watchers,
    garbage: estimate(garbage, HEAP_ERROR),
    pages: estimate(pages, HEAP_ERROR),
    rest: estimate(rest, HEAP_ERROR),
  };
}

/**
 * Returns the size of all entries ever written, if the member has counted every write and is not
 * due to truncate its log yet. The live heap misses the writes since the last GC.
 */
function wholeLogBytes(scrape: Scrape, window: LogWindow, applied: number): number | undefined {
  const putBytes = numberIn(scrape, 'etcd_debugging_mvcc_total_put_size_in_bytes');
  const revision = numberIn(scrape, 'etcd_debugging_mvcc_current_revision') ?? Infinity;
  const writes = ['put', 'delete'].map((kind) => numberIn(scrape, `etcd_mvcc_${kind}_total`) ?? 0);
  const hasCountedAll = putBytes !== undefined && writes[0]! + writes[1]! >= revision - 1;
  const isUntruncated = entriesInMemory(window, applied) === applied;
  return hasCountedAll && isUntruncated ? putBytes + applied * ENTRY_OVERHEAD_BYTES : undefined;
}

function peerBytesOf(version: string): number {
  const entry = peerBytes.find(({ beforeMinor }) => isBefore(version, 3, beforeMinor));
  return entry?.bytes ?? PEER_BYTES_NEWEST;
}

function indexBytes(scrape: Scrape): number {
  const keys = numberIn(scrape, 'etcd_debugging_mvcc_keys_total') ?? 0;
  return keys * KEY_BYTES + revisionsKept(scrape) * REVISION_BYTES;
}

/** Counts the revisions that have not been compacted yet. */
export function revisionsKept(scrape: Scrape): number {
  const revision = numberIn(scrape, 'etcd_debugging_mvcc_current_revision') ?? 0;
  return Math.max(0, revision - (numberIn(scrape, 'etcd_debugging_mvcc_compact_revision') ?? 0));
}

export function watchBytes(scrape: Scrape): number {
  const watchers = numberIn(scrape, 'etcd_debugging_mvcc_watcher_total') ?? 0;
  const streams = numberIn(scrape, 'etcd_debugging_mvcc_watch_stream_total') ?? 0;
  return watchers * WATCHER_BYTES + streams * WATCH_STREAM_BYTES;
}

/**
 * Returns the bytes written between two scrapes. The size of puts is preferred, because before 3.6
 * etcd counts most WAL bytes twice: once for the buffer and once for the file.
 */
function writtenBytes(first: Scrape, last: Scrape): number | undefined {
  return (
    difference(first, last, 'etcd_debugging_mvcc_total_put_size_in_bytes') ??
    difference(first, last, 'etcd_disk_wal_write_bytes_total')
  );
}

function difference(first: Scrape, last: Scrape, name: string): number | undefined {
  const before = numberIn(first, name);
  const after = numberIn(last, name);
  return before === undefined || after === undefined ? undefined : after - before;
}

function estimate(bytes: number, error: number): Estimate {
  return { bytes, leastBytes: bytes * (1 - error), mostBytes: bytes * (1 + error) };
}

/** How far ahead to forecast, as in etcd's alerts. A short sample cannot predict days ahead. */
const HORIZON_SECONDS = 4 * 3_600;
/** A store that compacts regularly keeps at most this many retention periods of history. */
const PERIODS_MAX = 2;

export interface QuotaForecast {
  /** Growth rate of the database. */
  readonly bytesPerSecond: number;
  readonly fullSeconds: number;
}

/** Forecasts a full quota; undefined without a quota or growth, or if a compaction comes first. */
export function quotaForecast(
  first: Scrape,
  last: Scrape,
  horizonSeconds = HORIZON_SECONDS,
): QuotaForecast | undefined {
  const seconds = (last.atMs - first.atMs) / 1_000;
  const quota = numberIn(last, 'etcd_server_quota_backend_bytes') ?? 0;
  if (seconds <= 0 || quota <= 0) return undefined;
  const isCompacted = (numberIn(last, 'etcd_debugging_mvcc_compact_revision') ?? 0) > 0;
  // Size in use predicts file growth only without compaction, which keeps freeing pages.
  const sizes = ['etcd_mvcc_db_total_size_in_bytes'];
  if (!isCompacted) sizes.push('etcd_mvcc_db_total_size_in_use_in_bytes');
  const forecasts = sizes.flatMap((name): readonly QuotaForecast[] => {
    const [before, now] = [numberIn(first, name), numberIn(last, name)];
    if (before === undefined || now === undefined || now <= before) return [];
    const bytesPerSecond = (now - before) / seconds;
    return [{ bytesPerSecond, fullSeconds: Math.max(0, quota - now) / bytesPerSecond }];
  });
  const [soonest] = forecasts.sort((a, b) => a.fullSeconds - b.fullSeconds);
  const most = isCompacted ? PERIODS_MAX * historySeconds(first, last, seconds) : Infinity;
  const isSoon = soonest !== undefined && soonest.fullSeconds <= Math.min(horizonSeconds, most);
  return isSoon ? soonest : undefined;
}

/** Estimates how many seconds of history the store retains at the current write rate. */
function historySeconds(first: Scrape, last: Scrape, seconds: number): number {
  const revisionMetric = 'etcd_debugging_mvcc_current_revision';
  const [before, now] = [numberIn(first, revisionMetric) ?? 0, numberIn(last, revisionMetric) ?? 0];
  const keptRevisions = now - (numberIn(last, 'etcd_debugging_mvcc_compact_revision') ?? 0);
  return now > before ? (keptRevisions * seconds) / (now - before) : 0;
}
