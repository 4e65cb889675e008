/**
 * Undoes changes in the data directory of a member that is down, newest first. Every path starts at
 * a descriptor that the log holds, so no symbolic link can lead out of that directory.
 */
import * as fs from 'node:fs';

import {
  isSamePlace,
  type Change,
  type Edit,
  type NameChange,
  type Place,
  type Unit,
} from '../../../../src/base/disk/changes';
import { undoData } from '../../../../src/base/disk/undoData';
import { pathOf, type OpenInode } from './inodes';

export function inodeNumberAt({ parent, name }: Place<OpenInode>): bigint | undefined {
  return fs.lstatSync(pathOf(parent, name), { bigint: true, throwIfNoEntry: false })?.ino;
}

/** Lists everything below a directory, with its inode number. */
function entriesIn(directory: Buffer): (readonly [number: bigint, path: Buffer])[] {
  return fs.readdirSync(directory, 'buffer').flatMap((name) => {
    const path = Buffer.concat([directory, Buffer.from('/'), name]);
    const stats = fs.lstatSync(path, { bigint: true });
    return [[stats.ino, path] as const, ...(stats.isDirectory() ? entriesIn(path) : [])];
  });
}

/**
 * Whether the logged names lead to the real ones, and no changed file has a name outside the
 * directory. Such a file may be the user's, and may have been synced under that name.
 */
export function explainsDirectory(
  changes: readonly Change<OpenInode>[],
  directory: string,
): boolean {
  if (!fs.existsSync(directory)) return false;
  const edits = changes.flatMap((change) => (change.type === 'name' ? change.edits : []));
  const isInSequence = (edit: Edit<OpenInode>, i: number): boolean => {
    const next = edits.slice(i + 1).find((other) => isSamePlace(edit, other));
    return edit.after?.number === (next ? next.before?.number : inodeNumberAt(edit));
  };
  const names = Map.groupBy(entriesIn(Buffer.from(directory)), ([number]) => number);
  const files = new Set(changes.flatMap((change) => (change.type === 'name' ? [] : change.inode)));
  const isInside = ({ descriptor, number }: OpenInode): boolean =>
    fs.fstatSync(descriptor).nlink === (names.get(number)?.length ?? 0);
  return edits.every(isInSequence) && [...files].every(isInside);
}

/** Gives an inode a name again. One that has no name left is replaced by a copy. */
function restore(inode: OpenInode, path: Buffer, directory: string): void {
  if (inode.linkTarget) return fs.symlinkSync(inode.linkTarget, path);
  const { ino, nlink, mode, uid, gid } = fs.fstatSync(inode.descriptor, { bigint: true });
  const other = nlink > 0 && entriesIn(Buffer.from(directory)).find(([number]) => number === ino);
  if (other) return fs.linkSync(other[1], path);
  if (inode.isDirectory) fs.mkdirSync(path, Number(mode));
  else fs.copyFileSync(pathOf(inode), path, fs.constants.COPYFILE_EXCL);
  if (process.getuid!() === 0) fs.chownSync(path, Number(uid), Number(gid));
  const copy = fs.openSync(path, 'r');
  fs.closeSync(inode.descriptor);
  inode.descriptor = copy;
}

function undoNames({ edits }: NameChange<OpenInode>, directory: string): void {
  // The directory has gone with one above it whose name was lost.
  if (edits.some(({ parent }) => fs.fstatSync(parent.descriptor).nlink === 0)) return;
  const target = edits.at(-1)!;
  const path = pathOf(target.parent, target.name);
  if (edits.length === 1) fs.rmSync(path, { recursive: true, force: true });
  else {
    const [{ parent, name, after }] = edits as [Edit<OpenInode>];
    if (after !== undefined) {
      // The two names were exchanged.
      const spare = pathOf(parent, '.crucible-exchange');
      fs.renameSync(path, spare);
      fs.renameSync(pathOf(parent, name), path);
      return fs.renameSync(spare, pathOf(parent, name));
    }
    fs.renameSync(path, pathOf(parent, name));
  }
  if (target.before) restore(target.before, path, directory);
}

export function undo(units: readonly Unit<OpenInode>[], directory: string): void {
  const byInode = Map.groupBy(units.toReversed(), ({ change }) =>
    change.type === 'name' ? undefined : change.inode,
  );
  for (const [inode, own] of byInode) {
    if (inode === undefined || !own.some(({ isLost, isLengthLost }) => isLost || isLengthLost))
      continue;
    // The store may have made the file read-only.
    const { mode, size } = fs.fstatSync(inode.descriptor);
    fs.fchmodSync(inode.descriptor, mode | fs.constants.S_IWUSR);
    const descriptor = fs.openSync(pathOf(inode), fs.constants.O_WRONLY);
    try {
      fs.fchmodSync(descriptor, mode);
      const write = (bytes: Uint8Array, offset: number): void =>
        void fs.writeSync(descriptor, bytes, 0, bytes.length, offset);
      undoData({ size, write, truncate: (to) => fs.ftruncateSync(descriptor, to) }, own);
    } finally {
      fs.closeSync(descriptor);
    }
  }
  for (const { change, isLost } of byInode.get(undefined) ?? [])
    if (isLost) undoNames(change as NameChange<OpenInode>, directory);
}
