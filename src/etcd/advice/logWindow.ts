/**
 * Models how many Raft log entries etcd keeps in memory. etcd limits the number of entries, not
 * their bytes, so its memory use depends on their size.
 *
 * Before 3.6, the in-memory log is truncated only at a snapshot, every `--snapshot-count` entries,
 * down to `--snapshot-catchup-entries`. Since 3.6 it is truncated every 100 entries.
 */

export const CATCH_UP_ENTRIES_DEFAULT = 5_000;
const TRUNCATION_INTERVAL = 100;

export interface WindowOptions {
  /** The version that the server reports, such as `3.5.16`. */
  readonly version: string;
  /** The value of `--snapshot-count`; defaults to the version's default. */
  readonly snapshotCount?: number | undefined;
  /** The value of `--snapshot-catchup-entries`; default 5,000. */
  readonly catchUpEntries?: number | undefined;
}

export interface LogWindow {
  readonly snapshotCount: number;
  /** Number of log entries in memory just after a truncation (`mostEntries`: just before). */
  readonly leastEntries: number;
  readonly mostEntries: number;
}

export function isBefore(version: string, major: number, minor: number, patch = 0): boolean {
  const [a = 0, b = 0, c = 0] = version.split(/[.-]/).map((part) => Number.parseInt(part, 10) || 0);
  return a !== major ? a < major : b !== minor ? b < minor : c < patch;
}

export function logWindow(options: WindowOptions): LogWindow {
  const { version, catchUpEntries = CATCH_UP_ENTRIES_DEFAULT } = options;
  const snapshotCount = options.snapshotCount ?? (isBefore(version, 3, 6) ? 100_000 : 10_000);
  const truncationInterval = isBefore(version, 3, 6) ? snapshotCount : TRUNCATION_INTERVAL;
  return {
    snapshotCount,
    leastEntries: catchUpEntries,
    mostEntries: catchUpEntries + truncationInterval + 1,
  };
}

/**
 * Estimates the entries in memory at index `applied`. A member that was restarted can hold fewer,
 * and a member that is sending a snapshot can hold more.
 */
export function entriesInMemory(window: LogWindow, applied: number): number {
  const cycle = window.mostEntries - window.leastEntries;
  return applied < cycle ? applied : Math.min(applied, window.leastEntries + (applied % cycle));
}
