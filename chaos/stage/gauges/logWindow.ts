/**
 * The first entry that a member still has in its log, seen from outside: a follower that lacks an
 * earlier one needs a snapshot. The reference has a gauge for it; etcd prints it, and only for as
 * long as a process lives: a restarted one begins behind a snapshot that it does not name. From
 * version 3.6 on it prints only how many entries it keeps, and forgets the others soon.
 */

import { fetchMetrics, metricsUrl, type TlsOptions } from '../../../src/client';
import type { RunningCluster } from '../../target';
import { textIn } from '../../targets/systemFiles';

const gauge = /^log_first_index (\d+)$/m;
const compacted = [
  /"msg":"compacted Raft logs".*"compact-index":(\d+)/, // etcd, zap
  /compacted raft log at (\d+)/,
];
const restarted = /restarting member|"msg":"restarting local member"/;
/** Every hundred entries it forgets what is over; that is said to debuggers only. */
const entriesBetween = 101;
const keeps = /"snapshot-catchup-entries":(\d+)/;
/** For half a minute after a snapshot was sent it forgets nothing. */
const holds = /"msg":"skip compaction since there is an inflight snapshot"/;
const silent = /"etcd-version":"(?:3\.(?:[6-9]|\d\d)|[4-9]|\d\d)/;

/** The last index that is not in the member's log any more; undefined where nothing tells. */
export async function compactedIndex(
  cluster: RunningCluster,
  name: string,
): Promise<number | undefined> {
  const { clientUrl } = cluster.members().find((member) => member.name === name)!;
  const first = gauge.exec(await metricsOf(clientUrl, cluster.access.tls))?.[1];
  if (first !== undefined) return Number(first) - 1;
  if (!cluster.description.target.includes('etcd')) return undefined;
  const file = cluster.log(name);
  if (file === undefined) return undefined;
  const log = textIn(file) ?? '';
  const printed = compactedInLog(log);
  if (printed !== undefined) return printed;
  const kept = keptEntries(log);
  if (kept === undefined) return undefined;
  const { raftIndex } = await cluster.status(name);
  return Math.max(0, Number(raftIndex) - kept - entriesBetween);
}

/** How many entries an etcd keeps from 3.6 on, until it restarts or sends a snapshot. */
export function keptEntries(log: string): number | undefined {
  let kept: number | undefined;
  for (const line of log.split('\n')) {
    if (restarted.test(line) || holds.test(line)) kept = undefined;
    else if (silent.test(line)) kept = Number(keeps.exec(line)?.[1]);
  }
  return Number.isNaN(kept) ? undefined : kept;
}

/** The same from what an etcd has printed. */
export function compactedInLog(log: string): number | undefined {
  let found: number | undefined = 0;
  for (const line of log.split('\n')) {
    if (restarted.test(line) || silent.test(line)) found = undefined;
    for (const words of compacted) {
      const index = words.exec(line)?.[1];
      if (index !== undefined) found = Number(index);
    }
  }
  return found;
}

async function metricsOf(clientUrl: string, tls: TlsOptions | undefined): Promise<string> {
  try {
    return (await fetchMetrics(metricsUrl(clientUrl, tls), tls)).text;
  } catch {
    // A store without metrics tells nothing.
    return '';
  }
}
