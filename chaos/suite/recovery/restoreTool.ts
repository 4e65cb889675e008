/** Saves a member's snapshot, and restores it with etcd's own tool. */
import { writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { releaseLineOf } from '../../../reports/diagnosis/upstreamIssue';
import { restore, restoreToolFor } from '../../rehearsal/restore';
import { Unsupported, type Stage } from '../../stage';
import { isNotCapable, TargetError } from '../../target';
import { versionOf, type VersionedBinary } from '../../targets/binaryVersions';
import type { Access } from './contents';

/** Returns the members' binary. @throws Unsupported if it only takes etcd's flags. */
export function etcdOf({ cluster, names }: Stage): VersionedBinary {
  const { command } = cluster.program!(names[0]!);
  try {
    return { command, version: versionOf(command) };
  } catch (error) {
    throw isNotCapable(error) ? new Unsupported(error.message) : error;
  }
}

/** Finds a tool of etcd's minor version, since that of another may write a different format. */
export function findRestoreTool(etcd: VersionedBinary): VersionedBinary {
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

/** Saves a snapshot beside the member's data, where it is removed with the cluster. */
export async function saveSnapshot(stage: Stage, access: Access): Promise<string> {
  const chunks: Buffer[] = [];
  await stage.done(stage.client.snapshot(access, (chunk) => chunks.push(chunk)));
  const file = `${stage.cluster.dataDirectory!(stage.names[access.endpoint]!)}.snapshot`;
  await writeFile(file, Buffer.concat(chunks));
  return file;
}

/** Replaces the data of stopped members. They keep their URLs and token, and so their first ids. */
export async function restoreMembers(
  stage: Stage,
  tool: VersionedBinary,
  file: string,
  names: readonly string[],
  extraFlags: readonly string[],
): Promise<void> {
  const { cluster } = stage;
  const initialCluster = names.map((name) => `${name}=${cluster.peerUrl(name)}`).join(',');
  for (const name of names) {
    const { argv } = cluster.program!(name);
    const token = argv[argv.indexOf('--initial-cluster-token') + 1]!;
    const place = { dataDirectory: cluster.dataDirectory!(name), peerUrl: cluster.peerUrl(name) };
    await cluster.wipe(name);
    stage.note(
      [basename(tool.command), 'snapshot restore', ...extraFlags, `for ${name}`].join(' '),
    );
    await restore(tool, file, { ...place, name, initialCluster, token }, extraFlags);
  }
  for (const name of names) await cluster.start(name);
}
