/**
 * Finds the newest backup in a file or a folder, and verifies a private, unpacked copy of it.
 *
 * Invariant: a newer backup is never passed over because it is damaged or cannot be read.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';

import { TargetError } from '../../../cluster/targets/target';
import { BoltFile } from '../boltFile';
import { readMetadata, type EtcdMetadata } from '../records';
import { checkSnapshot } from '../snapshotFile';
import {
  filesIn,
  isMeantAsBackup,
  isOfMember,
  isUnfinished,
  withSnapshotsFirst,
  type FolderFile,
} from './backupFolder';
import { StepFailure } from './failures';
import { Unpacker, type Copy } from './unpack';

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

/** Reading a database blocks the process, which must still notice Ctrl-C. */
export const ENTRIES_PER_TURN = 2_000;
const NO_DATABASE = 'it holds no etcd database: it is damaged, encrypted or another file type';

/** The file that counts as the backup, and the newer files that do not. */
export type OnChoice = (file: FolderFile, newer: readonly FolderFile[]) => void;

/** @throws StepFailure if the backup is unusable, and MachineLimit if this machine cannot tell. */
export async function openBackup(
  source: string,
  directory: string,
  signal: AbortSignal,
  onChoice: OnChoice,
): Promise<Backup> {
  const files = filesIn(source);
  const isFile = files[0]?.path === source;
  const candidates = isFile ? files : withSnapshotsFirst(files.filter((one) => !isUnfinished(one)));
  const unpacker = new Unpacker(directory, signal);
  const others: FolderFile[] = [];
  let outcome: Backup | StepFailure | undefined;
  for (const file of candidates) {
    outcome = await backupIn(file.path, unpacker, signal);
    if (outcome !== undefined) break;
    others.push(file);
  }
  const found = candidates[others.length];
  const damaged = others.find((file) => isFile || isMeantAsBackup(file, found));
  const chosen = damaged ?? found;
  if (chosen === undefined) throw new StepFailure(absenceOf(source, files));
  onChoice(chosen, files.slice(0, files.indexOf(chosen)));
  if (damaged !== undefined)
    throw new StepFailure(`${damaged.path}: ${damaged.bytes ? NO_DATABASE : 'the file is empty'}`);
  if (outcome instanceof StepFailure) throw outcome;
  return outcome!;
}

function absenceOf(source: string, [newest]: readonly FolderFile[]): string {
  if (!existsSync(source)) return `there is no file or folder ${source}`;
  const content = newest ? `; its newest file is ${newest.path}` : '';
  return `${source} holds no etcd snapshot${content}`;
}

/** An archive is one backup. All its snapshots must be intact, and the highest revision counts. */
async function backupIn(
  source: string,
  unpacker: Unpacker,
  signal: AbortSignal,
): Promise<Backup | StepFailure | undefined> {
  let newest: Backup | undefined;
  let ofMember: Copy | undefined;
  try {
    for await (const copy of unpacker.databasesIn(source)) {
      if (isOfMember(copy.entry)) {
        ofMember = copy;
        continue;
      }
      const backup = await verified(copy, signal);
      const isNewer = backup.revision > (newest?.revision ?? -1);
      const older = isNewer ? newest : backup;
      if (isNewer) newest = backup;
      if (older) await rm(older.snapshot);
    }
    return newest ?? (ofMember && (await verified(ofMember, signal)));
  } catch (error) {
    if (error instanceof StepFailure) return new StepFailure(`${source}: ${error.message}`);
    throw error;
  }
}

async function verified({ path: snapshot }: Copy, signal: AbortSignal): Promise<Backup> {
  try {
    const databaseBytes = await checkSnapshot(snapshot);
    const digest = await digestOf(snapshot, signal);
    return { ...digest, snapshot, databaseBytes, records: readMetadata(snapshot) };
  } catch (error) {
    signal.throwIfAborted();
    // The message of a parser can quote the data.
    throw new StepFailure(
      error instanceof TargetError
        ? error.message.replace(`${snapshot}: `, '').replace(snapshot, 'it')
        : 'its checksum is right, but the database in it is damaged',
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
