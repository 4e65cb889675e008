/**
 * Undoes changes in the data directory of a member that is down, newest first. Every path starts at
 * a descriptor that the log holds, so no symbolic link can lead out of that directory.
 */
import * as fs from 'node:fs';

import { groupBy } from '../../../src/basics/lists';
import {
  isSamePlace,
  pathOf,
  touchesPageOf,
  type Change,
  type DataChange,
  type Edit,
  type Inode,
  type NameChange,
  type Place,
  type Unit,
} from './changes';

export function inodeNumberAt({ parent, name }: Place): bigint | undefined {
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
export function explainsDirectory(changes: readonly Change[], directory: string): boolean {
  if (!fs.existsSync(directory)) return false;
  const edits = changes.flatMap((change) => (change.type === 'name' ? change.edits : []));
  const isInSequence = (edit: Edit, i: number): boolean => {
    const next = edits.slice(i + 1).find((other) => isSamePlace(edit, other));
    return edit.after?.number === (next ? next.before?.number : inodeNumberAt(edit));
  };
  const names = groupBy(entriesIn(Buffer.from(directory)), ([number]) => number);
  const files = new Set(changes.flatMap((change) => (change.type === 'name' ? [] : change.inode)));
  const isInside = ({ descriptor, number }: Inode): boolean =>
    fs.fstatSync(descriptor).nlink === (names.get(number)?.length ?? 0);
  return edits.every(isInSequence) && [...files].every(isInside);
}

function undoData(descriptor: number, newestFirst: readonly Unit[]): void {
  let { size } = fs.fstatSync(descriptor);
  /** Set once a newer change that survives has determined the length. */
  let isSizeFinal = false;
  const keptResizes: DataChange[] = [];
  for (const unit of newestFirst) {
    const change = unit.change as DataChange;
    if (change.type === 'write') {
      const { offset, length, isLost } = unit;
      const sizeBefore = Math.max(change.sizeBefore, offset > change.from ? offset : 0);
      // A call may have written less than it asked for.
      if (change.to > change.sizeBefore && sizeBefore < size) {
        // After a failed sync, ext4 keeps the new length.
        isSizeFinal ||= !isLost || change.failedAt !== undefined;
        if (!isSizeFinal) size = sizeBefore;
      }
      if (!isLost || keptResizes.some((resize) => touchesPageOf(resize, change))) continue;
      const [pageOffset, page] = change.pages[0]!;
      fs.writeSync(descriptor, page, offset - pageOffset, length, offset);
    } else if (unit.isLost) {
      if (change.to === Infinity) fs.ftruncateSync(descriptor, Math.min(size, change.from));
      for (const [at, page] of change.pages) fs.writeSync(descriptor, page, 0, page.length, at);
      size = change.sizeBefore;
    } else {
      isSizeFinal ||= change.to === Infinity || change.sizeBefore !== size;
      keptResizes.push(change);
    }
  }
  fs.ftruncateSync(descriptor, size);
}

/** Gives an inode a name again. One that has no name left is replaced by a copy. */
function restore(inode: Inode, path: Buffer, directory: string): void {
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

function undoNames({ edits }: NameChange, directory: string): void {
  // The directory has gone with one above it whose name was lost.
  if (edits.some(({ parent }) => fs.fstatSync(parent.descriptor).nlink === 0)) return;
  const target = edits.at(-1)!;
  const path = pathOf(target.parent, target.name);
  if (edits.length === 1) fs.rmSync(path, { recursive: true, force: true });
  else {
    const [{ parent, name, after }] = edits as [Edit];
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

export function undo(units: readonly Unit[], directory: string): void {
  const byInode = groupBy(units.toReversed(), ({ change }) =>
    change.type === 'name' ? undefined : change.inode,
  );
  for (const [inode, own] of byInode) {
    if (inode === undefined || !own.some(({ isLost }) => isLost)) continue;
    // The store may have made the file read-only.
    const { mode } = fs.fstatSync(inode.descriptor);
    fs.fchmodSync(inode.descriptor, mode | fs.constants.S_IWUSR);
    const descriptor = fs.openSync(pathOf(inode), fs.constants.O_WRONLY);
    try {
      fs.fchmodSync(descriptor, mode);
      undoData(descriptor, own);
    } finally {
      fs.closeSync(descriptor);
    }
  }
  for (const { change, isLost } of byInode.get(undefined) ?? [])
    if (isLost) undoNames(change as NameChange, directory);
}
