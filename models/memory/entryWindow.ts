/**
 * Models the newest log entries that etcd keeps in memory, bounded by count but not by bytes.
 *
 * Until this window is full, which takes gigabytes, it looks like unbounded growth. The two are
 * distinguished by the expected cost of the window.
 */

export interface EntryWindow {
  /** Entries in memory right after the log is compacted. */
  readonly least: number;
  /** Entries in memory right before the log is compacted. */
  readonly most: number;
}

/** Entries kept for lagging followers (`--snapshot-catchup-entries`, where that flag exists). */
const CATCH_UP_ENTRIES = 5_000;
const SNAPSHOT_COUNT_DEFAULT = 100_000;
/** Since 3.6, etcd compacts the in-memory log after this many entries. */
const COMPACTION_INTERVAL = 100;

/** Returns how many log entries an etcd version keeps in memory with these settings. */
export function etcdWindow(
  version: string,
  snapshotCount = SNAPSHOT_COUNT_DEFAULT,
  catchUpEntries = CATCH_UP_ENTRIES,
): EntryWindow {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const compactsOften = major > 3 || (major === 3 && minor >= 6);
  return {
    least: catchUpEntries,
    most: catchUpEntries + (compactsOften ? COMPACTION_INTERVAL : snapshotCount),
  };
}

/** Measured memory per byte of in-memory log while that log still grows, with GC overhead. */
export const MEMORY_PER_BYTE = 1.85;
/** Measured memory per byte of in-memory log once it is full and old entries await GC. */
const MEMORY_PER_BYTE_FULL = 2.3;
/** Tolerance factor on the expected memory, since a GC cycle may be pending. */
const TOLERANCE_FACTOR = 1.2;
const BASE_BYTES = 100 * 2 ** 20;

/** Returns etcd's expected memory when its in-memory log is full of entries of this size. */
export function fullWindowBytes({ most }: EntryWindow, entryBytes: number): number {
  return most * entryBytes * MEMORY_PER_BYTE_FULL;
}

export interface WrittenEntries {
  readonly entries: number;
  readonly entryBytes: number;
  /** Peak memory of the member. */
  readonly peakBytes: number;
}

/** Whether the log entries that etcd keeps in memory account for the member's peak memory. */
export function isExplainedByWindow({ most }: EntryWindow, written: WrittenEntries): boolean {
  const { entries, entryBytes, peakBytes } = written;
  const windowBytes = Math.min(entries, most) * entryBytes;
  const costBytes = windowBytes * MEMORY_PER_BYTE_FULL * TOLERANCE_FACTOR;
  // The member must be large enough to hold the log, and the log must be the greater part of it.
  return peakBytes >= windowBytes && peakBytes <= costBytes + Math.min(BASE_BYTES, costBytes);
}
