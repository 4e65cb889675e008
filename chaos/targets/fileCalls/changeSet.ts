/**
 * The unsynced changes of one member, and the files that they keep open.
 *
 * Invariant: memory and descriptors are bounded. Beyond the limits the oldest changes count as
 * durable, as they would be after the kernel's own writeback.
 */
import * as fs from 'node:fs';

import { diskModels } from '../../crashState';
import {
  dependsOn,
  isAtRisk,
  PAGE_BYTES,
  pathOf,
  touchesPageOf,
  unitCountOf,
  type Change,
  type DataChange,
  type Inode,
  type NameChange,
} from './changes';

/** The most changes of names, and the most files with unsynced data. */
const FILES_MAX = 256;
const O_PATH = 0x200000;
export const zeroPage = Buffer.alloc(PAGE_BYTES);
const chunk = Buffer.alloc(64 * PAGE_BYTES);

/** Reads the pages of a range with their offsets. All pages of zeros are `zeroPage`. */
export function* pagesOf({ descriptor }: Inode, from: number, to: number) {
  for (let start = from - (from % PAGE_BYTES); start < to && from < to; start += chunk.length) {
    const length = Math.min(chunk.length, Math.ceil((to - start) / PAGE_BYTES) * PAGE_BYTES);
    chunk.fill(0, fs.readSync(descriptor, chunk, 0, length, start), length);
    for (let at = 0; at < length; at += PAGE_BYTES) {
      const page = chunk.subarray(at, at + PAGE_BYTES);
      yield [start + at, page.equals(zeroPage) ? zeroPage : Buffer.from(page)] as const;
    }
  }
}

export class ChangeSet {
  /** In the order of their calls. */
  readonly all = new Set<Change>();
  /** The changes of names and lengths that the journal has not committed. */
  readonly uncommitted = new Set<Change>();
  readonly inodes = new Map<bigint, Inode>();
  /** How many units of each label a power failure can take. */
  readonly counts = { journal: new Map<string, number>(), posix: new Map<string, number>() };
  private readonly names = new Set<NameChange>();
  private bytes = 0;

  constructor(private readonly bytesMax: number) {}

  /** Returns undefined for a path that is missing, or is a socket, a pipe or a device. */
  inodeAt(path: fs.PathLike, followsLink: boolean): Inode | undefined {
    const options = { bigint: true, throwIfNoEntry: false } as const;
    const seen = followsLink ? fs.statSync(path, options) : fs.lstatSync(path, options);
    if (seen === undefined || this.inodes.has(seen.ino)) return seen && this.inodes.get(seen.ino);
    const isDirectory = seen.isDirectory();
    const linkTarget = seen.isSymbolicLink() ? fs.readlinkSync(path, 'buffer') : undefined;
    if (!seen.isFile() && !isDirectory && !linkTarget) return undefined;
    const descriptor = fs.openSync(path, linkTarget ? O_PATH | fs.constants.O_NOFOLLOW : 'r');
    // Another thread may have replaced the file meanwhile.
    if (fs.fstatSync(descriptor, options).ino !== seen.ino) {
      fs.closeSync(descriptor);
      return this.inodeAt(path, followsLink);
    }
    const changes = new Set<DataChange>();
    this.inodes.set(seen.ino, { number: seen.ino, descriptor, isDirectory, linkTarget, changes });
    return this.inodes.get(seen.ino);
  }

  add(change: Change): void {
    this.all.add(change);
    this.count(change, 1);
    if (change.type !== 'write') this.uncommitted.add(change);
    if (change.type === 'name') this.names.add(change);
    else change.inode.changes.add(change);
    this.retireWhile(() => this.bytes > this.bytesMax || this.names.size > FILES_MAX);
  }

  retire(change: Change): void {
    if (!this.all.delete(change)) return;
    this.count(change, -1);
    this.uncommitted.delete(change);
    if (change.type === 'name') this.names.delete(change);
    else change.inode.changes.delete(change);
  }

  update(change: Change, fields: Partial<DataChange>): void {
    this.count(change, -1);
    Object.assign(change, fields);
    this.count(change, 1);
  }

  commit(): void {
    for (const change of this.uncommitted) this.update(change, { isCommitted: true });
    this.uncommitted.clear();
  }

  /** Whether an fdatasync commits the journal, as the file is new, resized or newly filled. */
  needsCommit(inode: Inode): boolean {
    const creates = (change: Change): boolean =>
      change.type === 'name' && change.edits[0]!.after === inode;
    const isGrown = [...inode.changes].some(({ needsCommit }) => needsCommit);
    return inode.isDirectory || isGrown || [...this.uncommitted].some(creates);
  }

  /** Returns what a sync through this descriptor of the member makes durable on any system. */
  syncedWith(inode: Inode, descriptor: number | undefined): readonly Change[] {
    if (inode.isDirectory) {
      const synced: NameChange[] = [];
      for (const change of [...this.names].reverse()) {
        const isOwn = change.edits.some(({ parent }) => parent === inode);
        if (isOwn || synced.some((later) => dependsOn(later, change))) synced.push(change);
      }
      return synced;
    }
    const changes = [...inode.changes];
    const dirty = changes.filter(({ failedAt }) => failedAt === undefined);
    // A page whose sync failed is clean until it is written again. But Linux would report that
    // error to other descriptors too, which the gate does not, so their syncs must count.
    const isSkipped = (change: DataChange): boolean =>
      descriptor !== undefined &&
      change.failedAt === descriptor &&
      !dirty.some((other) => touchesPageOf(other, change));
    return changes.filter((change) => !isSkipped(change));
  }

  /** Closes the files that neither a change nor the caller needs. */
  release(needed: readonly (Inode | undefined)[]): void {
    const inodes = [...this.inodes.values()];
    this.retireWhile(() => inodes.filter(({ changes }) => changes.size > 0).length > FILES_MAX);
    const used = new Set(needed);
    for (const { edits } of this.names)
      for (const { parent, before, after } of edits) used.add(parent).add(before).add(after);
    for (const inode of inodes) {
      if (inode.changes.size > 0 || used.has(inode)) continue;
      fs.closeSync(inode.descriptor);
      this.inodes.delete(inode.number);
    }
  }

  /** Treats everything as durable. */
  clear(): void {
    this.retireWhile(() => true);
    this.release([]);
  }

  /** Returns a text that changes whenever one of the files does. */
  fingerprint(): string {
    const stats = [...this.inodes.values()].map((inode) => fs.statSync(pathOf(inode)));
    return stats.flatMap(({ ctimeMs, size, nlink }) => [ctimeMs, size, nlink]).join();
  }

  private count(change: Change, sign: 1 | -1): void {
    this.bytes += sign * change.bytes;
    for (const model of diskModels) {
      if (!isAtRisk(change, model)) continue;
      const counts = this.counts[model];
      const count = (counts.get(change.label) ?? 0) + sign * unitCountOf(change, model);
      if (count > 0) counts.set(change.label, count);
      else counts.delete(change.label);
    }
  }

  private retireWhile(isTooMuch: () => boolean): void {
    if (!isTooMuch()) return;
    for (const oldest of this.all) {
      this.retire(oldest);
      if (!isTooMuch()) return;
    }
  }
}
