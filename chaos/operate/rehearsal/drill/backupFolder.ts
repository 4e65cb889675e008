/** Lists the files of a backup folder, and tells a damaged backup from the other files there. */
import { lstatSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';

import { listed } from '../../../../src/base/helpers/words';
import { durationText } from '../../../../src/etcd/advice';
import { MachineLimit } from '../../../cluster/targets/target';

export interface FolderFile {
  readonly path: string;
  readonly modifiedMs: number;
  readonly bytes: number;
  /** Set for a symbolic link whose target does not exist. */
  readonly isBrokenLink?: true;
}

const FILES_MAX = 200_000;
const NAMES_SHOWN = 3;
/** Hidden files are metadata, as that of k3s. Only root reads lost+found. */
const IGNORED_NAME = /^\.|^lost\+found$/;
/** rsync hides a file during its transfer, and appends six random characters to its name. */
const IN_TRANSFER = /^\..+\.(?!sha\d+$)[A-Za-z\d]{6}$/;
/** etcdctl and most transfers write to such a name, and rename the file once it is complete. */
const UNFINISHED = /\.(?:part|partial|tmp)$/;
const OF_MEMBER = /(?:^|\/)member\/(?:snap|wal)\/[^/]+$/;
const PACKED = /(?:\.(?:t?gz|zstd?|t?xz|t?bz2|lz4|zip|tar|7z|br|gpg|pgp|age|enc|aes))+$/;
const DATABASE_NAME = /\.(?:db|snap|snapshot|backup)$/;
/** A job may save the cluster's keys and settings too, and should encrypt those. */
const SETTINGS_NAME = /pki|cert|tls|key|token|secret|conf|resources/i;
/** The files of one run of a backup job are written within this time. */
const RUN_MS = 3_600_000;
const WEEKDAYS = '(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?';
const MONTHS = 'jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec';
/** The parts in which the names of one job's backups differ: times, revisions and hashes. */
const varying = RegExp(`[\\da-f]*\\d[\\da-z]*|(?<![a-z])(?:${WEEKDAYS}|${MONTHS})(?![a-z])`, 'gi');

/** Returns a file itself, or the files in a folder and its subfolders, newest first. */
export function filesIn(source: string): readonly FolderFile[] {
  const files: FolderFile[] = [];
  const visited = new Set<string>();
  const visit = (path: string): void => {
    // The backup job may remove a file meanwhile.
    const stats = statSync(path, { throwIfNoEntry: false });
    const link = stats ? undefined : lstatSync(path, { throwIfNoEntry: false });
    if (link) files.push({ path, modifiedMs: link.mtimeMs, bytes: 0, isBrokenLink: true });
    if (stats?.isFile()) files.push({ path, modifiedMs: stats.mtimeMs, bytes: stats.size });
    if (files.length > FILES_MAX)
      throw new MachineLimit(`${source} has over ${FILES_MAX} files; name a subfolder of it`);
    if (!stats?.isDirectory() || visited.has(realpathSync(path))) return;
    visited.add(realpathSync(path));
    for (const name of readdirSync(path))
      if (!IGNORED_NAME.test(name) || IN_TRANSFER.test(name)) visit(join(path, name));
  };
  visit(source);
  const byName = new Intl.Collator('en', { numeric: true });
  return files.sort((a, b) => b.modifiedMs - a.modifiedMs || byName.compare(b.path, a.path));
}

export function isUnfinished({ path }: FolderFile): boolean {
  return UNFINISHED.test(path) || IN_TRANSFER.test(basename(path));
}

/** Whether a file belongs to the data directory of a member, or to a copy of one. */
export function isOfMember(path: string): boolean {
  return OF_MEMBER.test(path);
}

/** A snapshot in a data directory is the backup, even if the member's own database is newer. */
export function withSnapshotsFirst(files: readonly FolderFile[]): readonly FolderFile[] {
  const ordered = files.flatMap((file) => {
    if (!isOfMember(file.path)) return file;
    if (basename(file.path) !== 'db') return [];
    const directory = file.path.slice(0, file.path.lastIndexOf('member/'));
    const beside = files.filter(({ path }) => path.startsWith(directory) && !isOfMember(path));
    return [...beside, file];
  });
  return [...new Set(ordered)];
}

/**
 * Whether a file without a database was meant to hold one. A failed job leaves an empty file or an
 * error message, which only its name or its emptiness tells from a log or a list of checksums.
 */
export function isMeantAsBackup({ path, bytes }: FolderFile, older?: FolderFile): boolean {
  const shapeOf = (file: string): string => file.replaceAll(varying, '#');
  return (
    DATABASE_NAME.test(path.replace(PACKED, '')) ||
    (bytes === 0 && PACKED.test(path)) ||
    (older !== undefined && shapeOf(older.path) === shapeOf(path))
  );
}

/** Whether a file came with a readable backup: as its encrypted copy, or with the settings. */
export function accompanies(file: FolderFile, backup: FolderFile | undefined): boolean {
  if (backup === undefined || file.modifiedMs - backup.modifiedMs > RUN_MS) return false;
  if (file.path.replace(PACKED, '') === backup.path.replace(PACKED, '')) return true;
  return SETTINGS_NAME.test(basename(file.path)) && !isMeantAsBackup(file, backup);
}

const namesOf = (files: readonly FolderFile[]): string =>
  listed(
    files.map(({ path }) => path),
    NAMES_SHOWN,
  );

/** Says which files the choice has passed over, and what may have misled it. */
export function choiceNotes(
  chosen: FolderFile,
  newer: readonly FolderFile[],
  nowMs: number,
): readonly string[] {
  const aheadMs = chosen.modifiedMs - nowMs;
  return [
    newer.length > 0 && `Newer, but no readable snapshot: ${namesOf(newer)}.`,
    aheadMs > RUN_MS &&
      `The backup is dated ${durationText(aheadMs / 1_000)} in the future, so its age is ` +
        'unknown, and it may hide newer backups; check the clocks.',
  ].flatMap((note) => note || []);
}

/** A job that dies each night leaves only such files, while the last good backup grows old. */
export function choiceWarnings(newer: readonly FolderFile[]): readonly string[] {
  const unfinished = newer.filter(isUnfinished);
  return unfinished.length > 0 ? [`a later backup was not finished: ${namesOf(unfinished)}`] : [];
}
