/** The files of a member that its undo log refers to. A descriptor keeps each of them alive. */
import * as fs from 'node:fs';

import { PAGE_BYTES, zeroPage, type Page } from '../../../../src/base/disk/changes';

/** A file, directory or symbolic link. While the descriptor is open, its number is unique. */
export interface OpenInode {
  readonly number: bigint;
  descriptor: number;
  readonly isDirectory: boolean;
  readonly linkTarget: Buffer | undefined;
}

const O_PATH = 0x200000;
const chunk = Buffer.alloc(64 * PAGE_BYTES);

/** `name` has one character for each byte. */
export function pathOf({ descriptor }: OpenInode, name?: string): Buffer {
  return Buffer.from(`/proc/self/fd/${descriptor}${name ? `/${name}` : ''}`, 'latin1');
}

/** Reads the pages of a range with their offsets. All pages of zeros are `zeroPage`. */
export function* pagesOf({ descriptor }: OpenInode, from: number, to: number): Iterable<Page> {
  for (let start = from - (from % PAGE_BYTES); start < to; start += chunk.length) {
    const length = Math.min(chunk.length, Math.ceil((to - start) / PAGE_BYTES) * PAGE_BYTES);
    chunk.fill(0, fs.readSync(descriptor, chunk, 0, length, start), length);
    for (let at = 0; at < length; at += PAGE_BYTES) {
      const page = chunk.subarray(at, at + PAGE_BYTES);
      yield [start + at, page.equals(zeroPage) ? zeroPage : Buffer.from(page)];
    }
  }
}

export class OpenInodes {
  readonly byNumber = new Map<bigint, OpenInode>();

  /** Returns undefined for a path that is missing, or is a socket, a pipe or a device. */
  at(path: fs.PathLike, followsLink: boolean): OpenInode | undefined {
    const { byNumber } = this;
    const options = { bigint: true, throwIfNoEntry: false } as const;
    const seen = followsLink ? fs.statSync(path, options) : fs.lstatSync(path, options);
    if (seen === undefined || byNumber.has(seen.ino)) return seen && byNumber.get(seen.ino);
    const isDirectory = seen.isDirectory();
    const linkTarget = seen.isSymbolicLink() ? fs.readlinkSync(path, 'buffer') : undefined;
    if (!seen.isFile() && !isDirectory && !linkTarget) return undefined;
    const descriptor = fs.openSync(path, linkTarget ? O_PATH | fs.constants.O_NOFOLLOW : 'r');
    // Another thread may have replaced the file meanwhile.
    if (fs.fstatSync(descriptor, options).ino !== seen.ino) {
      fs.closeSync(descriptor);
      return this.at(path, followsLink);
    }
    byNumber.set(seen.ino, { number: seen.ino, descriptor, isDirectory, linkTarget });
    return byNumber.get(seen.ino);
  }

  closeAllBut(needed: ReadonlySet<OpenInode | undefined>): void {
    for (const inode of this.byNumber.values()) {
      if (needed.has(inode)) continue;
      fs.closeSync(inode.descriptor);
      this.byNumber.delete(inode.number);
    }
  }

  /** Returns a text that changes whenever one of the files does. */
  fingerprint(): string {
    const stats = [...this.byNumber.values()].map((inode) => fs.statSync(pathOf(inode)));
    return stats.flatMap(({ ctimeMs, size, nlink }) => [ctimeMs, size, nlink]).join();
  }
}
