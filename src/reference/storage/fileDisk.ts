/**
 * The Disk on a real file system. Appends are synchronous vectored writes, which the page cache
 * takes in microseconds; only fdatasync uses the thread pool. Files are not preallocated: that
 * measured slower (0.21 ms vs 0.14 ms per synced append) and would make the log's end ambiguous.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { crc32 } from 'node:zlib';
import { makeDirectories } from '../../base/runtime/makeDirectories';
import { DiskError, type Disk, type DiskFile, type SyncDone } from './disk';

/** Maximum number of buffers in one vectored write (IOV_MAX). */
const PARTS_MAX = 1024;

export class FileDisk implements Disk {
  readonly crc32 = (bytes: Uint8Array, previous: number): number => crc32(bytes, previous);

  list(directory: string): readonly string[] {
    return wrapErrors(directory, () => fs.readdirSync(directory).sort());
  }

  exists(name: string): boolean {
    return fs.existsSync(name);
  }

  createDirectory(directory: string, mode?: number): void {
    // An earlier process may have been killed between creating the directory and syncing it.
    const first = wrapErrors(directory, () => makeDirectories(directory, mode)) ?? directory;
    // A new directory is durable only once its parent directory is synced.
    const existingParent = path.dirname(path.resolve(first));
    for (let parent = path.dirname(path.resolve(directory)); ; parent = path.dirname(parent)) {
      this.syncDirectoryNow(parent);
      if (parent === existingParent || parent === path.dirname(parent)) return;
    }
  }

  create(name: string): DiskFile {
    return new RealFile(
      name,
      wrapErrors(name, () => fs.openSync(name, 'w+')),
      0,
    );
  }

  open(name: string): DiskFile {
    const fd = wrapErrors(name, () => fs.openSync(name, 'r+'));
    return new RealFile(
      name,
      fd,
      wrapErrors(name, () => fs.fstatSync(fd).size),
    );
  }

  rename(from: string, to: string): void {
    wrapErrors(from, () => fs.renameSync(from, to));
  }

  remove(name: string): void {
    wrapErrors(name, () => fs.unlinkSync(name));
  }

  syncDirectory(directory: string, done: SyncDone): void {
    const fd = wrapErrors(directory, () => fs.openSync(directory, 'r'));
    fs.fsync(fd, (error) => {
      fs.closeSync(fd);
      done(error === null ? undefined : diskError(directory, error));
    });
  }

  syncDirectoryNow(directory: string): void {
    const fd = wrapErrors(directory, () => fs.openSync(directory, 'r'));
    try {
      wrapErrors(directory, () => fs.fsyncSync(fd));
    } finally {
      fs.closeSync(fd);
    }
  }
}

class RealFile implements DiskFile {
  private pendingSyncs = 0;
  private closed = false;

  constructor(
    readonly path: string,
    private readonly fd: number,
    private end: number,
  ) {}

  get size(): number {
    return this.end;
  }

  append(...parts: readonly Uint8Array[]): void {
    this.assertOpen();
    for (let i = 0; i < parts.length; i += PARTS_MAX) this.write(parts.slice(i, i + PARTS_MAX));
  }

  read(offset: number, length: number): Uint8Array {
    this.assertOpen();
    const byteCount = Math.max(0, Math.min(length, this.end - offset));
    const bytes = Buffer.allocUnsafeSlow(byteCount);
    let bytesRead = 0;
    while (bytesRead < byteCount) {
      const n = wrapErrors(this.path, () =>
        fs.readSync(this.fd, bytes, bytesRead, byteCount - bytesRead, offset + bytesRead),
      );
      if (n === 0) break;
      bytesRead += n;
    }
    return new Uint8Array(bytes.buffer, 0, bytesRead);
  }

  truncate(size: number): void {
    this.assertOpen();
    wrapErrors(this.path, () => fs.ftruncateSync(this.fd, size));
    this.end = Math.min(this.end, size);
  }

  sync(done: SyncDone): void {
    this.assertOpen();
    this.pendingSyncs++;
    fs.fdatasync(this.fd, (error) => {
      this.pendingSyncs--;
      if (this.closed && this.pendingSyncs === 0) fs.closeSync(this.fd);
      done(error === null ? undefined : diskError(this.path, error));
    });
  }

  syncNow(): void {
    this.assertOpen();
    wrapErrors(this.path, () => fs.fdatasyncSync(this.fd));
  }

  /** Closes the file. If syncs are pending, waits for them so their descriptor is not reused. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    if (this.pendingSyncs === 0) fs.closeSync(this.fd);
  }

  private assertOpen(): void {
    if (this.closed) throw new DiskError('EBADF', this.path, `${this.path} is closed`);
  }

  private write(parts: readonly Uint8Array[]): void {
    let rest = parts;
    while (rest.length > 0) {
      const byteCount = rest.reduce((sum, part) => sum + part.length, 0);
      // A single buffer is the common case, and a plain write is cheaper than a vectored one.
      const written = wrapErrors(this.path, () =>
        rest.length === 1
          ? fs.writeSync(this.fd, rest[0]!, 0, byteCount, this.end)
          : fs.writevSync(this.fd, rest, this.end),
      );
      this.end += written;
      if (written === byteCount) return;
      rest = partsAfter(rest, written);
    }
  }
}

function partsAfter(parts: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let skip = written;
  let first = 0;
  while (first < parts.length && skip >= parts[first]!.length) skip -= parts[first++]!.length;
  const rest = parts.slice(first);
  if (skip > 0) rest[0] = rest[0]!.subarray(skip);
  return rest;
}

function wrapErrors<T>(name: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw diskError(name, error as NodeJS.ErrnoException);
  }
}

function diskError(name: string, error: NodeJS.ErrnoException): DiskError {
  return new DiskError(error.code ?? 'UNKNOWN', name, error.message);
}
