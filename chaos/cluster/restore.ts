/** Restores a member's data directory from a snapshot, using etcd's own tool. */
import { basename, dirname, join } from 'node:path';

import { isBefore } from '../../src/etcd/advice';
import { runProgram } from '../../src/base/runtime/runProgram';
import { TargetError } from './targets/target';
import { findOnPath } from './targets/processes/etcdProcess';
import { numbersOf, query, type VersionedBinary } from './targets/processes/binaryVersions';
import type { DataLocation } from './targets/clusterOptions';
import { flagsOf } from './targets/memberSetup';
import { programEnvironment } from './targets/processes/programEnvironment';

/** Matches `etcdutl version: 3.5.36`. */
const VERSION_PATTERN = /version:\s*v?(\d+\.\d+\.\S+)/i;
/** Before 3.4, etcdctl defaults to the v2 API. */
const v3Api = { ETCDCTL_API: '3' };

/**
 * Finds the restore tool: `etcdutl` next to the etcd binary with the same suffix (`etcd-3.6.17`,
 * `etcdutl-3.6.17`), or else on PATH. Up to 3.5, etcdctl can restore too.
 *
 * Older tools are rejected: that of 3.4 leaves the old cluster's members in the database.
 */
export function restoreToolFor(etcd: VersionedBinary, explicitPath?: string): VersionedBinary {
  const sibling = join(dirname(etcd.command), basename(etcd.command).replace(/^etcd/, 'etcdutl'));
  const candidates = explicitPath === undefined ? [sibling, 'etcdutl', 'etcdctl'] : [explicitPath];
  const rejections: string[] = [];
  for (const candidate of candidates) {
    const command = findOnPath(candidate);
    if (command === undefined) continue;
    const version = VERSION_PATTERN.exec(query(command, ['version'], v3Api).stdout)?.[1];
    if (version === undefined) rejections.push(`${command} does not print its version`);
    else if (isBefore(version, ...numbersOf(etcd.version)))
      rejections.push(`${command} is ${version}, too old`);
    else if (basename(command).startsWith('etcdctl') && !isBefore(version, 3, 6))
      rejections.push(`${command} ${version} cannot restore snapshots`);
    else return { command, version };
  }
  const searched = explicitPath ?? `etcdutl beside ${etcd.command} or on PATH`;
  const details = rejections.length === 0 ? `there is no ${searched}` : rejections.join('; ');
  throw new TargetError(
    'notFound',
    `found no tool to restore a snapshot of etcd ${etcd.version}: ${details}. ` +
      `Use etcdutl ${etcd.version}, which comes with that etcd (--etcdutl PATH)`,
  );
}

export async function restore(
  { command }: VersionedBinary,
  snapshot: string,
  location: DataLocation,
  extraFlags: readonly string[] = [],
): Promise<void> {
  const args = flagsOf({
    name: location.name,
    'data-dir': location.dataDirectory,
    'initial-cluster': location.initialCluster,
    'initial-cluster-token': location.token,
    'initial-advertise-peer-urls': location.peerUrl,
  });
  const argv = ['snapshot', 'restore', snapshot, ...args, ...extraFlags];
  const { exit, stderr, error } = await runProgram(command, argv, {
    env: programEnvironment(v3Api),
  });
  if (exit === 0) return;
  const reason = error?.message ?? stderr.trim().split('\n').at(-1);
  throw new TargetError('notReady', `${command} cannot restore ${snapshot}: ${reason}`, {
    cause: stderr,
  });
}
