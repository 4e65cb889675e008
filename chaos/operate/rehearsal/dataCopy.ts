/** Copies a member's data directory. The original is only read, and the copy never links to it. */
import { chmod, copyFile, mkdir, open, readdir, stat, statfs } from 'node:fs/promises';
import { constants, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { bytesText } from '../../../src/etcd/advice';
import { TargetError } from '../../cluster/targets/target';
import { VarintReader } from '../../cluster/targets/messages/frames';
import { readMetadata, type RecordedMember, type EtcdMetadata } from './records';

export interface DataCopy {
  readonly directory: string;
  readonly member: RecordedMember;
  /** Cluster id in hex. */
  readonly clusterId: string;
  readonly databaseBytes: number;
  readonly records: EtcdMetadata;
}

const DATABASE = 'member/snap/db';

/** Lists the files that etcd reads, with size and mtime to detect changes. */
async function filesOf(source: string) {
  const files: { path: string; size: number; mtimeMs: number }[] = [];
  for (const folder of ['member/snap', 'member/wal']) {
    if (!existsSync(join(source, folder))) {
      const walHint = 'with --wal-dir, put that directory or a link to it there';
      const hint = folder.endsWith('wal') ? walHint : "pass etcd's --data-dir directory";
      throw new Error(`the directory has no ${folder}: ${hint}`);
    }
    for (const name of (await readdir(join(source, folder))).sort()) {
      const stats = await stat(join(source, folder, name));
      const { size, mtimeMs } = stats;
      if (stats.isFile()) files.push({ path: join(folder, name), size, mtimeMs });
    }
  }
  return files;
}

/** Copies a data directory. @throws TargetError if it is incomplete or etcd is writing to it. */
export async function copyData(
  source: string,
  directory: string,
  signal: AbortSignal,
): Promise<DataCopy> {
  try {
    const files = await filesOf(source);
    const bytes = files.reduce((sum, { size }) => sum + size, 0);
    const { bavail, bsize } = await statfs(dirname(directory));
    if (bytes > bavail * bsize) {
      const freeText = `${bytesText(bavail * bsize)} are free in ${dirname(directory)} (TMPDIR)`;
      throw new Error(`the copy needs ${bytesText(bytes)}, but only ${freeText}`);
    }
    for (const { path } of files) {
      signal.throwIfAborted();
      await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 });
      await copyFile(join(source, path), join(directory, path), constants.COPYFILE_FICLONE);
      await chmod(join(directory, path), 0o600);
    }
    if (JSON.stringify(await filesOf(source)) !== JSON.stringify(files)) {
      const hint = 'stop the member, or take a snapshot of its file system';
      throw new Error(`the data changed during the copy: ${hint}`);
    }
    return await inspectCopy(directory, files.findLast(({ path }) => path.endsWith('.wal'))?.path);
  } catch (error) {
    if (signal.aborted) throw error;
    // The user knows only the original.
    const reason = (error as Error).message.replace(
      `${join(directory, DATABASE)} `,
      `${DATABASE} `,
    );
    throw new TargetError('notFound', `${source}: ${reason}`);
  }
}

async function inspectCopy(directory: string, log?: string): Promise<DataCopy> {
  const ids = log === undefined ? undefined : await idsIn(join(directory, log));
  if (ids === undefined) throw new Error('member/wal contains no etcd raft log');
  const database = join(directory, DATABASE);
  if (!existsSync(database)) throw new Error(`${DATABASE} is missing`);
  const records = readMetadata(database);
  const member = records.members.find(({ id }) => id === ids.memberId);
  if (member === undefined) {
    throw new Error(`its member ${ids.memberId} was removed from the cluster, or never joined`);
  }
  const databaseBytes = (await stat(database)).size;
  return { directory, member, clusterId: ids.clusterId, databaseBytes, records };
}

/**
 * Reads the ids from a WAL file, which starts with two records, each after an 8-byte length: a
 * checksum, and the protobuf `{ type: 1, crc, data: { memberId, clusterId } }`.
 */
async function idsIn(log: string) {
  await using file = await open(log);
  const { buffer } = await file.read(Buffer.alloc(128), 0, 128, 0);
  const reader = new VarintReader(buffer, 8 + 8 * Math.ceil(buffer[0]! / 8) + 8);
  const readVarint = (tag: number) => (reader.next() === BigInt(tag) ? reader.next() : undefined);
  const [type, , , memberId, clusterId] = [0x08, 0x10, 0x1a, 0x08, 0x10].map(readVarint);
  if (type !== 1n || memberId === undefined || clusterId === undefined) return undefined;
  return { memberId: memberId.toString(16), clusterId: clusterId.toString(16) };
}
