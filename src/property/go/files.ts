/** The system calls with which one process reaches its disk. They respond as those of Linux do. */

import { constants } from 'node:fs';
import { posix } from 'node:path';

import type { Place } from '../../base/disk/changes';
import { Inode, type Disk } from './disk';
import type { Bytes } from './runtime';

interface OpenFile {
  readonly inode: Inode;
  readonly flags: number;
  position: number;
}

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY } = constants;
const { S_IFDIR, S_IFIFO, S_IFREG } = constants;
export const FILE_BYTES_MAX = 2 ** 28;

function fail(code: string): never {
  throw Object.assign(new Error(code), { code });
}

export class Files {
  cwd = '/';
  /** The standard streams are pipes. */
  private readonly pipe = new Inode(0, 0o600, false, 'pipe');
  private readonly opened: (OpenFile | undefined)[];

  constructor(private readonly disk: Disk) {
    const stream = { inode: this.pipe, flags: 0, position: 0 };
    this.opened = [stream, stream, stream];
  }

  /** The functions of `node:fs` that Go calls, but synchronous. They throw errors with a `code`. */
  readonly calls: Readonly<Record<string, (...args: never[]) => unknown>> = {
    open: (path: string, flags: number, mode: number) => this.open(path, flags, mode),
    close: (fd: number) => (this.opened[fd] = undefined),
    read: (fd: number, into: Bytes, _: number, length: number, at: number | null): number => {
      const file = this.file(fd);
      if (file.flags & O_WRONLY) fail('EBADF');
      if (file.inode.isDirectory) fail('EISDIR');
      into.text = this.disk.read(file.inode, at ?? file.position, length);
      if (at === null) file.position += into.text.length;
      return into.text.length;
    },
    write: (fd: number, { text }: Bytes, _: number, length: number, at: number | null): number => {
      const file = this.file(fd);
      if (!(file.flags & (O_WRONLY | O_RDWR))) fail('EBADF');
      const start = file.flags & O_APPEND ? file.inode.size : (at ?? file.position);
      if (start + length > FILE_BYTES_MAX) fail('EFBIG');
      this.disk.write(file.inode, start, text);
      if (at === null) file.position = start + length;
      return length;
    },
    stat: (path: string) => this.stat(this.find(path)),
    lstat: (path: string) => this.stat(this.find(path)),
    fstat: (fd: number) => this.stat(this.file(fd).inode),
    truncate: (path: string, size: number) => this.truncate(this.find(path), size),
    ftruncate: (fd: number, size: number) => {
      const { inode, flags } = this.file(fd);
      this.truncate(inode, flags & (O_WRONLY | O_RDWR) ? size : fail('EINVAL'));
    },
    chmod: (path: string) => void this.find(path),
    fchmod: (fd: number) => void this.file(fd),
    utimes: (path: string) => void this.find(path),
    mkdir: (path: string, mode: number) => this.create(path, mode, true),
    readdir: (path: string) => [...this.find(this.directory(path)).entries.keys()],
    link: (from: string, to: string) => {
      const inode = this.find(from);
      this.link('link', to, inode.isDirectory ? fail('EPERM') : inode);
    },
    unlink: (path: string) => this.remove(path, false),
    rmdir: (path: string) => this.remove(path, true),
    rename: (from: string, to: string) => this.rename(this.resolve(from), this.resolve(to)),
    readlink: () => fail('EINVAL'),
    symlink: () => fail('ENOSYS'),
    chown: () => fail('ENOSYS'),
    fchown: () => fail('ENOSYS'),
  };

  resolve(path: string): string {
    return posix.resolve(this.cwd, path);
  }

  /** Returns the absolute path of a directory, which must exist. */
  directory(path: string): string {
    return this.find(path).isDirectory ? this.resolve(path) : fail('ENOTDIR');
  }

  /** Returns a function that completes the sync. A pipe cannot be synced. */
  startSync(fd: number): () => void {
    const { inode } = this.file(fd);
    return inode === this.pipe ? fail('EINVAL') : this.disk.startSync(inode);
  }

  private open(path: string, flags: number, mode: number): number {
    const isNew = flags & O_CREAT && (flags & O_EXCL || this.lookUp(path) === undefined);
    if (isNew) this.create(path, mode, false);
    const inode = this.find(flags & O_DIRECTORY ? this.directory(path) : path);
    if (inode.isDirectory && flags & (O_WRONLY | O_RDWR)) fail('EISDIR');
    if (flags & O_TRUNC && !isNew) this.truncate(inode, 0);
    return this.opened.push({ inode, flags, position: 0 }) - 1;
  }

  private file(fd: number): OpenFile {
    return this.opened[fd] ?? fail('EBADF');
  }

  /** Returns the entry for a path, whose directory must exist. */
  private placeOf(path: string): Place<Inode> {
    const { dir, base } = posix.parse(this.resolve(path));
    const parent = this.find(dir);
    return parent.isDirectory ? { parent, name: base } : fail('ENOTDIR');
  }

  private lookUp(path: string): Inode | undefined {
    if (this.resolve(path) === '/') return this.disk.root;
    const { parent, name } = this.placeOf(path);
    return parent.entries.get(name);
  }

  private find(path: string): Inode {
    return this.lookUp(path) ?? fail('ENOENT');
  }

  private truncate(inode: Inode, size: number): void {
    if (inode.isDirectory) fail('EISDIR');
    if (size < 0 || size > FILE_BYTES_MAX) fail(size < 0 ? 'EINVAL' : 'EFBIG');
    this.disk.truncate(inode, size);
  }

  private stat(inode: Inode): object {
    const { ino, size, isDirectory } = inode;
    const type = inode === this.pipe ? S_IFIFO : isDirectory ? S_IFDIR : S_IFREG;
    const fixed = { dev: 0, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, blocks: 0 };
    const times = { atimeMs: 0, mtimeMs: 0, ctimeMs: 0 };
    return {
      ...fixed,
      ...times,
      ino,
      size,
      mode: type | inode.mode,
      isDirectory: () => isDirectory,
    };
  }

  private create(path: string, mode: number, isDirectory: boolean): void {
    this.link('create', path, this.disk.newInode(this.resolve(path), mode, isDirectory));
  }

  private link(change: string, path: string, after: Inode): void {
    if (this.lookUp(path) !== undefined) fail('EEXIST');
    this.disk.edit(change, this.resolve(path), [
      { ...this.placeOf(path), before: undefined, after },
    ]);
  }

  private requireRemovable(inode: Inode, asDirectory: boolean): void {
    if (inode.isDirectory !== asDirectory) fail(asDirectory ? 'ENOTDIR' : 'EISDIR');
    if (inode === this.disk.root) fail('EBUSY');
    if (inode.entries.size > 0) fail('ENOTEMPTY');
  }

  private remove(path: string, asDirectory: boolean): void {
    const before = this.find(path);
    this.requireRemovable(before, asDirectory);
    this.disk.edit('delete', this.resolve(path), [
      { ...this.placeOf(path), before, after: undefined },
    ]);
  }

  private rename(from: string, to: string): void {
    const [source, replaced] = [this.find(from), this.lookUp(to)];
    if (source === replaced) return;
    if (from === '/' || to.startsWith(`${from}/`)) fail('EINVAL');
    if (replaced !== undefined) this.requireRemovable(replaced, source.isDirectory);
    source.path = to;
    this.disk.edit('rename', to, [
      { ...this.placeOf(from), before: source, after: undefined },
      { ...this.placeOf(to), before: replaced, after: source },
    ]);
  }
}
