/** Detects snapshot installs in the logs of etcd (both log formats) and the reference store. */

import type { RunningCluster } from '../../target';
import { wholeLog } from '../../targets/logFiles';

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
