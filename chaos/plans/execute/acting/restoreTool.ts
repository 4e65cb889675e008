/** Restores a snapshot with etcd's own tool. */
import { basename, dirname, join } from 'node:path';

import { releaseLineOf } from '../../../../reports/defects/upstreamIssue';
import { isBefore } from '../../../../src/etcd/advice';
import { restore, restoreToolFor } from '../../../cluster/restore';
import { Unsupported } from '../../../stage';
import { isNotCapable, TargetError, type RunningCluster } from '../../../cluster/targets/target';
import { versionOf, type VersionedBinary } from '../../../cluster/targets/processes/binaryVersions';
import type { RebuildStep } from '../../format/plan';

/** Returns the program that a step runs. @throws Unsupported if there is none. */
export function toolFor(cluster: RunningCluster, { f, bump }: RebuildStep): VersionedBinary {
  if (!cluster.capabilities.has('recovery')) throw new Unsupported(`${f} needs processes of etcd`);
  if (f === 'force') return etcdOf(cluster);
  const tool = findRestoreTool(etcdOf(cluster));
  const { command, version } = tool;
  const isOld = isBefore(version, 3, 5, 0)
    ? isBefore(version, 3, 4, 27)
    : isBefore(version, 3, 5, 10);
  if (bump && isOld) throw new Unsupported(`${command} ${version} has no --bump-revision`);
  return tool;
}

/** Returns the members' binary. @throws Unsupported if it only takes etcd's flags. */
function etcdOf(cluster: RunningCluster): VersionedBinary {
  const { command } = cluster.program!(cluster.members()[0]!.name);
  try {
    return { command, version: versionOf(command) };
  } catch (error) {
    throw isNotCapable(error) ? new Unsupported(error.message) : error;
  }
}

/** Finds a tool of etcd's minor version, since that of another may write a different format. */
function findRestoreTool(etcd: VersionedBinary): VersionedBinary {
  const line = releaseLineOf(etcd.version);
  const folder = dirname(etcd.command);
  const candidates = ['etcdutl', 'etcdctl'].flatMap((tool) => [
    join(folder, tool + basename(etcd.command).replace(/^etcd/, '')),
    join(folder, tool),
    tool,
  ]);
  for (const candidate of candidates) {
    try {
      const tool = restoreToolFor({ ...etcd, version: `${line}.0` }, candidate);
      if (releaseLineOf(tool.version) === line) return tool;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
    }
  }
  throw new Unsupported(
    `no etcdutl ${line} (or etcdctl, up to 3.5) is beside ${etcd.command} or on PATH`,
  );
}

/** Replaces the data of stopped members. They keep their URLs and token, and so their first ids. */
export async function restoreMembers(
  cluster: RunningCluster,
  tool: VersionedBinary,
  file: string,
  names: readonly string[],
  extraFlags: readonly string[],
): Promise<void> {
  const initialCluster = names.map((name) => `${name}=${cluster.peerUrl(name)}`).join(',');
  for (const name of names) {
    const { argv } = cluster.program!(name);
    const token = argv[argv.indexOf('--initial-cluster-token') + 1]!;
    const place = { dataDirectory: cluster.dataDirectory!(name), peerUrl: cluster.peerUrl(name) };
    await cluster.wipe(name);

    await restore(tool, file, { ...place, name, initialCluster, token }, extraFlags);
  }
  for (const name of names) await cluster.start(name);
}
