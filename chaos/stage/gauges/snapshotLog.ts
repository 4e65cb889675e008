/** Detects snapshot installs in the logs of etcd (both log formats) and the reference store. */

import type { RunningCluster } from '../../target';
import { tryReadFile } from '../../targets/systemFiles';

const installLines = [
  /"msg":"applied snapshot"/, // etcd with the zap logger
  /raft\.node: applied snapshot|applied snapshot at index|finished applying incoming snapshot/,
  /installed a snapshot/, // the reference store
];

/** Counts the snapshot installs in the member's log file; undefined if there is no log. */
export function snapshotsInstalled(cluster: RunningCluster, name: string): number | undefined {
  const file = cluster.log(name);
  if (file === undefined) return undefined;
  const text = tryReadFile(file);
  return text?.split('\n').filter((line) => installLines.some((regex) => regex.test(line))).length;
}
