/** Detects snapshots in the logs of etcd (both log formats) and the reference store. */

import type { RunningCluster } from '../../cluster/targets/target';
import { wholeLog } from '../../cluster/targets/logs/logFiles';
import { withoutProof, type TestVerdict } from '../verdict';

const installLines = [
  /"msg":"applied snapshot"/, // etcd with the zap logger
  /raft\.node: applied snapshot|applied snapshot at index|finished applying incoming snapshot/,
  /installed a snapshot/, // the reference store
];

/** Counts the snapshot installs in the member's log file; undefined without a whole log. */
export function snapshotsInstalled(cluster: RunningCluster, name: string): number | undefined {
  const text = wholeLog(cluster.log(name));
  return text?.split('\n').filter((line) => installLines.some((regex) => regex.test(line))).length;
}

const TRANSFER_LINE =
  /\b(receiving|received|failed to save) (?:a|(?:and saved |incoming )?database|KV) snapshot/g;

/** Whether the last snapshot in this part of a log has begun to arrive, and is still incomplete. */
export function isReceivingSnapshot(log: string): boolean {
  return [...log.matchAll(TRANSFER_LINE)].at(-1)?.[1] === 'receiving';
}

/** etcd logs an install only at this level, in either of its formats. */
const INFO_LINE = /"level":"info","ts":"[^"]+","caller":"etcdserver\/| I \| etcdserver/;

/** Qualifies a pass unless some member has logged that it installed a snapshot. */
export function withSnapshotProof(verdict: TestVerdict, cluster: RunningCluster): TestVerdict {
  const names = cluster.members().map(({ name }) => name);
  if (names.some((name) => snapshotsInstalled(cluster, name))) return verdict;
  const isReference = cluster.description.target === 'reference';
  const wouldLog = names
    .map((name) => wholeLog(cluster.log(name)))
    .every((log) => log && (isReference || INFO_LINE.test(log)));
  return withoutProof(verdict, 'a member installed a snapshot', wouldLog);
}
