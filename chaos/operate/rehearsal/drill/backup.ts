/**
 * Finds the newest backup in a file or a folder, and verifies a private, unpacked copy of it.
 *
 * Invariant: a newer backup is never passed over because it is damaged or cannot be read.
 */
import { statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';

import { TargetError } from '../../../cluster/targets/target';
import { Undecided } from '../../../time/errors';
import { BoltFile } from '../boltFile';
import { readMetadata, type EtcdMetadata } from '../records';
import { checkSnapshot } from '../snapshotFile';
import {
  accompanies,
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
  /** The size of all stored revisions, without free pages. */
  readonly revisionBytes: number;
}

/** Reading a database blocks the process, which must still notice Ctrl-C. */
export const ENTRIES_PER_TURN = 2_000;
const NO_DATABASE = 'it holds no etcd database: it is damaged or another file type';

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
  const unreadable = new Map<FolderFile, string>();
  let outcome: Backup | StepFailure | undefined;
  for (const file of candidates) {
    outcome = file.isBrokenLink ? undefined : await backupIn(file.path, unpacker, signal);
    if (outcome !== undefined) break;
    others.push(file);
    if (!file.isBrokenLink && unpacker.unreadable) unreadable.set(file, unpacker.unreadable);
  }
  const found = candidates[others.length];
  const damaged = others.find((file) =>
    unreadable.has(file) ? !accompanies(file, found) : isFile || isMeantAsBackup(file, found),
  );
  const chosen = damaged ?? found;
  if (chosen === undefined) throw new StepFailure(absenceOf(source, files));
  onChoice(chosen, files.slice(0, files.indexOf(chosen)));
  if (damaged !== undefined)
    throw new StepFailure(`${damaged.path}: ${unreadable.get(damaged) ?? defectOf(damaged)}`);
  if (outcome instanceof StepFailure) throw outcome;
  return outcome!;
}

function defectOf({ bytes, isBrokenLink }: FolderFile): string {
  if (isBrokenLink) return 'it is a link to a file that does not exist';
  return bytes === 0 ? 'the file is empty' : NO_DATABASE;
}

function absenceOf(source: string, [newest]: readonly FolderFile[]): string {
  const stats = statSync(source, { throwIfNoEntry: false });
  if (stats === undefined) return `there is no file or folder ${source}`;
  if (!stats.isDirectory()) return `${source} is a pipe or a device; save the backup to a file`;
  const content = newest ? `; its newest file is ${newest.path}` : '';
  return `${source} holds no etcd snapshot${content}`;
}

export function deniedText(path: string): string {
  return (
    `this user may not read ${path}. etcdctl makes a snapshot readable only by its owner, so ` +
    'have the backup job hand it over, as with chown'
  );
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
    if ((error as NodeJS.ErrnoException).code === 'EACCES') throw new Undecided(deniedText(source));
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
  let [checksum, count, revisionBytes] = [0, 0, 0];
  for (const bucket of ['key', 'lease', 'authUsers', 'authRoles']) {
    for (const [key, value] of file.entries(bucket)) {
      checksum = crc32(value, crc32(key, checksum));
      if (bucket === 'key') {
        revision = Math.max(revision, Number(key.readBigInt64BE()));
        revisionBytes += key.length + value.length;
      }
      if (++count % ENTRIES_PER_TURN === 0) await setImmediate(undefined, { signal });
    }
  }
  return { revision, checksum, revisionBytes };
}
