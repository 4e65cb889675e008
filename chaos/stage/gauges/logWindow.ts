/**
 * Finds the first entry in a member's Raft log; a follower that needs an earlier entry needs a
 * snapshot. The reference store exports the index as a gauge. etcd logs it at each compaction, but
 * not after a restart. From 3.6 on, etcd logs only how many entries it retains, and soon discards
 * the rest.
 */

import { fetchMetrics, metricsUrl } from '../../../src/etcd/client';
import type { RunningCluster } from '../../cluster/targets/target';
import { wholeLog } from '../../cluster/targets/logs/logFiles';

const FIRST_INDEX_GAUGE = /^log_first_index (\d+)$/m;
const compactionPatterns = [
  /"msg":"compacted Raft logs".*"compact-index":(\d+)/, // etcd with the zap logger
  /compacted raft log at (\d+)/,
];
const RESTART_LINE = /restarting member|"msg":"restarting local member"/;
/** etcd discards excess entries every 100 entries, and logs that only at debug level. */
const COMPACTION_INTERVAL = 101;
const CATCH_UP_ENTRIES = /"snapshot-catchup-entries":(\d+)/;
const SNAPSHOT_COUNT = /(?:"snapshot-count":|snapshot count = )(\d+)/;
/** etcd skips log compaction for 30 s after it has sent a snapshot. */
const SKIPS_COMPACTION = /"msg":"skip compaction since there is an inflight snapshot"/;
const ETCD36_OR_LATER = /"etcd-version":"(?:3\.(?:[6-9]|\d\d)|[4-9]|\d\d)/;

/** Returns the last index compacted from the member's log, or undefined if it is unknown. */
export async function compactedIndex(
  cluster: RunningCluster,
  name: string,
): Promise<number | undefined> {
  const { clientUrl } = cluster.members().find((member) => member.name === name)!;
  const { tls } = cluster.access;
  // A store without metrics has no gauge to read.
  const metrics = await fetchMetrics(metricsUrl(clientUrl, tls), tls).catch(() => undefined);
  const firstIndex = FIRST_INDEX_GAUGE.exec(metrics?.text ?? '')?.[1];
  if (firstIndex !== undefined) return Number(firstIndex) - 1;
  if (!cluster.description.target.includes('etcd')) return undefined;
  const log = wholeLog(cluster.log(name));
  if (log === undefined) return undefined;
  const loggedIndex = compactedInLog(log);
  if (loggedIndex !== undefined) return loggedIndex;
  const retainedCount = retainedEntries(log);
  if (retainedCount === undefined) return undefined;
  const { raftIndex } = await cluster.status(name);
  return Math.max(0, Number(raftIndex) - retainedCount - COMPACTION_INTERVAL);
}

/** Returns the limits of the Raft log that etcd has logged at its start. */
export function loggedLimits(
  log = '',
): Record<'snapshotCount' | 'catchUpEntries', number | undefined> {
  const valueOf = (pattern: RegExp): number | undefined =>
    Number(pattern.exec(log)?.[1]) || undefined;
  return { snapshotCount: valueOf(SNAPSHOT_COUNT), catchUpEntries: valueOf(CATCH_UP_ENTRIES) };
}

/** Returns how many entries etcd 3.6+ retains; undefined once it restarts or sends a snapshot. */
export function retainedEntries(log: string): number | undefined {
  let retainedCount: number | undefined;
  for (const line of log.split('\n')) {
    if (RESTART_LINE.test(line) || SKIPS_COMPACTION.test(line)) retainedCount = undefined;
    else if (ETCD36_OR_LATER.test(line)) retainedCount = Number(CATCH_UP_ENTRIES.exec(line)?.[1]);
  }
  return Number.isNaN(retainedCount) ? undefined : retainedCount;
}

/** Parses the last compacted index from etcd's log output. */
export function compactedInLog(log: string): number | undefined {
  let lastIndex: number | undefined = 0;
  for (const line of log.split('\n')) {
    if (RESTART_LINE.test(line) || ETCD36_OR_LATER.test(line)) lastIndex = undefined;
    for (const pattern of compactionPatterns) {
      const index = pattern.exec(line)?.[1];
      if (index !== undefined) lastIndex = Number(index);
    }
  }
  return lastIndex;
}
