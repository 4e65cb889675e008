/**
 * The files and directories of one process, on its member's simulated disk.
 *
 * As on ext4, a sync makes the data of one file durable, together with all earlier changes to
 * directories. So a new file needs no sync of its directory, but a rename needs a later sync.
 */

import { constants } from 'node:fs';
import { posix } from 'node:path';

import type { Self } from '../memberViews';
import type { Bytes } from './runtime';

interface Inode {
  readonly ino: number;
  readonly mode: number;
  readonly isDirectory: boolean;
  /** The name of the file's data on the disk. */
  readonly name: string;
}

interface OpenFile {
  readonly inode: Inode;
  readonly flags: number;
  position: number;
}

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY } = constants;
const { S_IFDIR, S_IFIFO, S_IFREG } = constants;
const TREE = 'directories';
const FILE_BYTES_MAX = 2 ** 28;

function fail(code: string): never {
  throw Object.assign(new Error(code), { code });
}

export class Files {
  cwd = '/';
  hasWritten = false;
  /** Whether the process has synced or looked for data, which it would not do for a debug log. */
  expectsData = false;
  private readonly tree: Map<string, Inode>;
  private readonly opened: (OpenFile | undefined)[];

  constructor(private readonly self: Pick<Self<unknown>, 'disk' | 'storage'>) {
    const saved = self.disk.read(TREE) as { entries: [string, Inode][] } | undefined;
    const initial = ['/', '/tmp'].map((at) => [at, this.newInode(at, S_IFDIR | 0o755)] as const);
    this.tree = new Map(saved?.entries ?? initial);
    const stream = { inode: this.newInode('pipe', S_IFIFO), flags: 0, position: 0 };
    this.opened = [stream, stream, stream];
  }

  /** The functions of `node:fs` that Go calls, but synchronous. They throw errors with a `code`. */
  readonly calls: Readonly<Record<string, (...args: never[]) => unknown>> = {
    open: (path: string, flags: number, mode: number) => this.open(path, flags, mode),
    close: (fd: number) => (this.opened[fd] = undefined),
    read: (fd: number, into: Bytes, _: number, length: number, at: number | null): number => {
      const file = this.file(fd);
      if (file.flags & O_WRONLY) fail('EBADF');
      this.expectsData = true;
      const start = at ?? file.position;
      into.text = this.data(file.inode).slice(start, start + length);
      if (at === null) file.position += into.text.length;
      return into.text.length;
    },
    write: (fd: number, { text }: Bytes, _: number, length: number, at: number | null): number => {
      const file = this.file(fd);
      if (!(file.flags & (O_WRONLY | O_RDWR))) fail('EBADF');
      const old = this.data(file.inode);
      const start = file.flags & O_APPEND ? old.length : (at ?? file.position);
      this.cut(file.inode, start, start < old.length ? text + old.slice(start + length) : text);
      if (at === null) file.position = start + length;
      return length;
    },
    stat: (path: string) => this.stat(this.find(path)),
    lstat: (path: string) => this.stat(this.find(path)),
    fstat: (fd: number) => this.stat(this.file(fd).inode),
    truncate: (path: string, size: number) => this.cut(this.find(path), size),
    ftruncate: (fd: number, size: number) => this.cut(this.file(fd).inode, size),
    chmod: (path: string) => void this.find(path),
    fchmod: (fd: number) => void this.file(fd),
    utimes: (path: string) => void this.find(path),
    mkdir: (path: string, mode: number) => this.link(path, this.newInode(path, S_IFDIR | mode)),
    readdir: (path: string) => this.list(path),
    link: (from: string, to: string) => this.link(to, this.find(from)),
    unlink: (path: string) => (this.find(path).isDirectory ? fail('EISDIR') : this.remove(path)),
    rmdir: (path: string) => (this.list(path).length > 0 ? fail('ENOTEMPTY') : this.remove(path)),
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

  /** Returns the names on the disk that a sync of the file makes durable. */
  namesToSync(fd: number): readonly string[] {
    this.expectsData = true;
    return [this.file(fd).inode.name, TREE];
  }

  private open(path: string, flags: number, mode: number): number {
    if (flags & O_CREAT && (flags & O_EXCL || !this.tree.has(this.resolve(path))))
      this.link(path, this.newInode(path, S_IFREG | mode));
    const inode = this.find(flags & O_DIRECTORY ? this.directory(path) : path);
    if (inode.isDirectory && flags & (O_WRONLY | O_RDWR)) fail('EISDIR');
    if (flags & O_TRUNC) this.cut(inode, 0);
    return this.opened.push({ inode, flags, position: 0 }) - 1;
  }

  /** Numbers are never used again, or a new file could inherit data from before a crash. */
  private newInode(path: string, mode: number): Inode {
    const ino = ++this.self.storage('inodes', () => ({ count: 0 })).count;
    return { ino, mode, isDirectory: (mode & S_IFDIR) !== 0, name: `${path} (inode ${ino})` };
  }

  private file(fd: number): OpenFile {
    return this.opened[fd] ?? fail('EBADF');
  }

  private find(path: string): Inode {
    const inode = this.tree.get(this.resolve(path));
    if (inode !== undefined) return inode;
    this.expectsData = true;
    this.directory(`${path}/..`);
    return fail('ENOENT');
  }

  private data(inode: Inode): string {
    if (inode.isDirectory) fail('EISDIR');
    return (this.self.disk.read(inode.name) ?? '') as string;
  }

  /** Truncates or extends a file to `size`, and appends `tail`. */
  private cut(inode: Inode, size: number, tail = ''): void {
    if (size < 0 || size > FILE_BYTES_MAX) fail(size < 0 ? 'EINVAL' : 'EFBIG');
    this.hasWritten = true;
    this.self.disk.write(inode.name, this.data(inode).slice(0, size).padEnd(size, '\0') + tail);
  }

  private stat(inode: Inode): object {
    const size = inode.isDirectory ? 0 : this.data(inode).length;
    const fixed = { dev: 0, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, blocks: 0 };
    const times = { atimeMs: 0, mtimeMs: 0, ctimeMs: 0 };
    return { ...inode, ...fixed, ...times, size, isDirectory: () => inode.isDirectory };
  }

  private list(path: string): readonly string[] {
    const parent = this.directory(path);
    this.expectsData = true;
    const paths = [...this.tree.keys()].filter((at) => at !== '/' && posix.dirname(at) === parent);
    return paths.map((at) => posix.basename(at));
  }

  private link(path: string, inode: Inode): void {
    if (this.tree.has(this.resolve(path))) fail('EEXIST');
    this.directory(`${path}/..`);
    this.tree.set(this.resolve(path), inode);
    this.saveTree();
  }

  private remove(path: string): void {
    if (this.resolve(path) === '/') fail('EBUSY');
    this.tree.delete(this.resolve(path));
    this.saveTree();
  }

  private rename(from: string, to: string): void {
    const source = this.find(from);
    if (from === to) return;
    if (from === '/' || to.startsWith(`${from}/`)) fail('EINVAL');
    this.directory(`${to}/..`);
    if (this.tree.has(to)) this.calls[source.isDirectory ? 'rmdir' : 'unlink']!(to as never);
    for (const [path, inode] of [...this.tree]) {
      if (path !== from && !path.startsWith(`${from}/`)) continue;
      this.tree.delete(path);
      this.tree.set(to + path.slice(from.length), inode);
    }
    this.saveTree();
  }

  private saveTree(): void {
    this.self.disk.write(TREE, { entries: [...this.tree] });
  }
}
