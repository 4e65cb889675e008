/** Computes changes in a member's counters, to reveal events that a short observation misses. */
import { numberIn, type Scrape } from './scrape';

export interface Counts {
  /** When the counters were read (server time in seconds); in a delta, the length of the period. */
  readonly seconds: number;
  readonly leaderChanges: number;
  readonly writes: number;
  readonly failedProposals: number;
  readonly syncs: number;
  readonly slowSyncs: number;
  readonly commits: number;
  readonly slowCommits: number;
}

/** Thresholds for slow disks: the histogram buckets nearest to etcd's 0.5 s and 0.25 s alerts. */
export const SLOW_SYNC_SECONDS = 0.512;
export const SLOW_COMMIT_SECONDS = 0.256;

export function countsOf(scrape: Scrape): Counts {
  const count = (name: string): number => numberIn(scrape, name) ?? 0;
  const countAbove = (histogram: string, bound: number): number => {
    const countBelow = numberIn(scrape, `${histogram}_bucket{le="${bound}"}`);
    return countBelow === undefined ? 0 : count(`${histogram}_count`) - countBelow;
  };
  const sync = 'etcd_disk_wal_fsync_duration_seconds';
  const commit = 'etcd_disk_backend_commit_duration_seconds';
  return {
    seconds: scrape.serverSeconds ?? 0,
    // The first leader that a member sees does not count as a change.
    leaderChanges: Math.max(0, count('etcd_server_leader_changes_seen_total') - 1),
    writes: count('etcd_mvcc_put_total') + count('etcd_mvcc_delete_total'),
    failedProposals: count('etcd_server_proposals_failed_total'),
    syncs: count(`${sync}_count`),
    slowSyncs: countAbove(sync, SLOW_SYNC_SECONDS),
    commits: count(`${commit}_count`),
    slowCommits: countAbove(commit, SLOW_COMMIT_SECONDS),
  };
}

export function countsBetween(before: Counts, now: Counts): Counts {
  const names = Object.keys(now) as (keyof Counts)[];
  return { ...now, ...Object.fromEntries(names.map((name) => [name, now[name] - before[name]])) };
}

/** Returns how much the counters grew since `earlier`, or since a later restart of the member. */
export function countsSince(earlier: Counts | undefined, last: Scrape): Counts | undefined {
  const startSeconds = numberIn(last, 'process_start_time_seconds');
  const now = countsOf(last);
  if (startSeconds === undefined || now.seconds < startSeconds) return undefined;
  const isSameRun = earlier !== undefined && earlier.seconds >= startSeconds;
  return isSameRun ? countsBetween(earlier, now) : { ...now, seconds: now.seconds - startSeconds };
}
