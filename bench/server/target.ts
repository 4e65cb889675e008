/**
 * Starts the clusters that benchmarks compare. A target is `etcd` (from PATH), `etcd:PATH`,
 * `reference`, or `NAME=[SCRIPT] [FLAG...] [VARIABLE=VALUE...]`, which is the reference from
 * another build, with Node.js flags, or with environment variables.
 */
import { readFileSync } from 'node:fs';
import type { RunningCluster } from '../../chaos/cluster/targets/target';
import { etcdProcess } from '../../chaos/cluster/targets/processes/etcdProcess';
import { referenceProcess } from '../../chaos/cluster/targets/processes/referenceProcess';

/** CPU times in /proc/PID/stat are in clock ticks, whose rate is the same on all Linux systems. */
const TICKS_PER_SECOND = 100;
const etcdFlags = ['--quota-backend-bytes', String(8 * 2 ** 30)];

export function nameOf(target: string): string {
  return target.split('=')[0]!;
}

/** Starts three members, with their data under `parent` (default: the temporary directory). */
export function startTarget(target: string, parent: string | undefined): Promise<RunningCluster> {
  const name = nameOf(target);
  const directory = parent && { directory: `${parent}/${encodeURIComponent(name)}` };
  // Disable the partition proxies between members, whose overhead would distort the measurement.
  const common = { partitions: false, ...directory };
  const [store, binary = 'etcd'] = name.split(/:(.*)/s);
  if (store === 'etcd') return etcdProcess({ ...common, binary, argvExtra: etcdFlags }).start();
  const [script = '', ...words] = target.slice(name.length + 1).split(' ');
  const isVariable = (word: string): boolean => /^[A-Z_]+=/.test(word);
  const variables = words.filter(isVariable).map((word) => word.split(/=(.*)/s, 2));
  return referenceProcess({
    ...common,
    ...(script !== '' && { script }),
    nodeArgv: words.filter((word) => !isVariable(word)),
    environment: Object.fromEntries(variables) as Record<string, string>,
  }).start();
}

/** Stops the members gracefully, so that flags such as `--cpu-prof` get to write their output. */
export async function stopTarget(cluster: RunningCluster): Promise<void> {
  for (const { name, state } of cluster.members()) {
    if (state === 'running') await cluster.stop(name);
  }
  await cluster[Symbol.asyncDispose]();
}

/** Returns the CPU seconds that all threads of a process have used so far. */
export function cpuSecondsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** Returns the CPU seconds that all members have used so far. */
export function cpuSeconds(cluster: RunningCluster): number {
  return cluster.members().reduce((sum, { pid }) => sum + cpuSecondsOf(pid!), 0);
}
