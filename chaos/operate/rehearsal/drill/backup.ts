/** Makes a private, unpacked copy of a backup and verifies it. No tool ever sees the original. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, createWriteStream, statfsSync, statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';

import { bytesText } from '../../../../src/etcd/advice';
import { MIB } from '../../../../src/base/helpers/sizes';
import { findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { programEnvironment } from '../../../cluster/targets/processes/programEnvironment';
import { MachineLimit, TargetError } from '../../../cluster/targets/target';
import { BoltFile } from '../boltFile';
import { readMetadata, type EtcdMetadata } from '../records';
import { checkSnapshot } from '../snapshotFile';
import { StepFailure } from './failures';

export interface Backup extends DatabaseDigest {
  /** The path of the copy. */
  readonly snapshot: string;
  readonly databaseBytes: number;
  readonly records: EtcdMetadata;
}

interface DatabaseDigest {
  readonly revision: number;
  /** Covers every stored revision of every key, and the leases, users and roles. */
  readonly checksum: number;
}

/** A format is recognized by its content, since backup jobs name their files freely. */
const formats = [
  { offset: 0, magic: '1f8b', command: ['gzip', '-dcf'] },
  { offset: 0, magic: '28b52ffd', command: ['zstd', '-dcf'] },
  { offset: 0, magic: 'fd377a585a00', command: ['xz', '-dc'] },
  { offset: 0, magic: '425a68', command: ['bzip2', '-dc'] },
  { offset: 0, magic: '504b0304', command: ['unzip', '-P', '', '-p'] },
  { offset: 257, magic: '7573746172', command: ['tar', '-xOf'] },
] as const;

/** Three members, a snapshot that one of them receives, and a database that it replaces. */
const DATABASE_COPIES = 5;
/** Each member allocates two WAL files of 64 MB. */
const WAL_BYTES = 512 * MIB;
/** Reading a database blocks the process, which must still notice Ctrl-C. */
const ENTRIES_PER_TURN = 2_000;

/** @throws StepFailure if the backup is unusable, and MachineLimit if the disk is too small. */
export async function openBackup(
  source: string,
  directory: string,
  signal: AbortSignal,
): Promise<Backup> {
  let snapshot = join(directory, 'backup');
  await unpack(source, snapshot, signal);
  // A compressed archive has a second layer.
  if ((await commandFor(snapshot)) !== undefined) {
    await unpack(snapshot, `${snapshot}.db`, signal);
    await rm(snapshot);
    snapshot += '.db';
  }
  try {
    const databaseBytes = await checkSnapshot(snapshot);
    const digest = await digestOf(snapshot, signal);
    return { ...digest, snapshot, databaseBytes, records: readMetadata(snapshot) };
  } catch (error) {
    signal.throwIfAborted();
    // The message of a parser can quote the data.
    throw new StepFailure(
      error instanceof TargetError
        ? error.message.replace(snapshot, () => source)
        : `${source}: its checksum is right, but the database in it is damaged`,
    );
  }
}

export async function digestOf(database: string, signal: AbortSignal): Promise<DatabaseDigest> {
  using file = new BoltFile(database);
  // A compaction removes the newest revision if that was a deletion.
  let revision = Number(file.bucket('meta')?.get('finishedCompactRev')?.readBigInt64BE() ?? 1);
  let [checksum, count] = [0, 0];
  for (const bucket of ['key', 'lease', 'authUsers', 'authRoles']) {
    for (const [key, value] of file.entries(bucket)) {
      checksum = crc32(value, crc32(key, checksum));
      if (bucket === 'key') revision = Math.max(revision, Number(key.readBigInt64BE()));
      if (++count % ENTRIES_PER_TURN === 0) await setImmediate(undefined, { signal });
    }
  }
  return { revision, checksum };
}

async function commandFor(path: string): Promise<readonly string[] | undefined> {
  await using file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(512), 0, 512, 0);
  return formats.find(({ offset, magic }) => buffer.toString('hex', offset).startsWith(magic))
    ?.command;
}

async function unpack(source: string, copy: string, signal: AbortSignal): Promise<void> {
  const directory = dirname(copy);
  const { bavail, bsize } = statfsSync(directory);
  const assertFits = (databaseBytes: number): void => {
    const neededBytes = DATABASE_COPIES * databaseBytes + WAL_BYTES;
    if (neededBytes <= bavail * bsize) return;
    throw new MachineLimit(
      `too little disk space: the drill needs ${DATABASE_COPIES} times the unpacked backup and ` +
        `${bytesText(WAL_BYTES)}, so at least ${bytesText(neededBytes)}, but ` +
        `${dirname(directory)} has ${bytesText(bavail * bsize)} free; set TMPDIR to a larger disk`,
    );
  };
  assertFits(statSync(source).size);
  async function* limited(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    let bytes = 0;
    for await (const chunk of chunks) {
      assertFits((bytes += chunk.length));
      yield chunk;
    }
  }
  const store = (chunks: AsyncIterable<Buffer>): Promise<void> =>
    pipeline(limited(chunks), createWriteStream(copy, { mode: 0o600 }), { signal });
  const [program, ...flags] = (await commandFor(source)) ?? [];
  if (program === undefined) return store(createReadStream(source, { highWaterMark: MIB }));
  if (findOnPath(program) === undefined)
    throw new MachineLimit(`${source} can be unpacked only by ${program}, which is not on PATH`);
  await using input = await open(source);
  const child = spawn(program, [...flags, '/dev/stdin'], {
    stdio: [input.fd, 'pipe', 'ignore'],
    env: programEnvironment(),
  });
  await Promise.all([once(child, 'close'), store(child.stdout!)]).finally(() => child.kill());
  if (child.exitCode !== 0)
    throw new StepFailure(`${program} cannot unpack the backup: it is truncated or damaged`);
}
