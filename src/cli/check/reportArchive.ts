/**
 * Unpacks a report of etcd's robustness suite from a `.tar.gz` into a temporary directory.
 *
 * Only the needed files are written, under paths that cannot escape the directory, and without the
 * megabytes of zeros that etcd preallocates at the end of a WAL.
 */

import { appendFileSync, createReadStream, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createGunzip } from 'node:zlib';
import { GUNZIP_CHUNK_BYTES } from './decodeText';
import { UsageError } from '../../base/runtime/command/usageError';
import { scratchDirectory } from '../scratchDirectory';

const BLOCK_BYTES = 512;
const filePatterns = [
  String.raw`client-\d+/(?:operations|watch)\.json`,
  String.raw`traffic\.json`,
  String.raw`server-[^/]+/member/wal/[\w-]+\.wal`,
];
const NEEDED_PATH = new RegExp(`(?:^|/)(${filePatterns.join('|')})$`);

/** Calls `use` with the directory of the unpacked files, and removes it afterwards. */
export async function withUnpacked<T>(file: string, use: (path: string) => Promise<T>): Promise<T> {
  using directory = scratchDirectory('report');
  const unpacker = new Unpacker(directory.path);
  try {
    const source = createReadStream(file);
    const unzipped = createGunzip({ chunkSize: GUNZIP_CHUNK_BYTES });
    source.on('error', (error) => unzipped.destroy(error));
    for await (const chunk of source.pipe(unzipped)) unpacker.push(chunk as Buffer);
  } catch (error) {
    throw new UsageError(`${file}: ${(error as Error).message}`);
  }
  return await use(directory.path);
}

class Unpacker {
  private pendingBytes = Buffer.alloc(0);
  private path: string | undefined;
  /** Bytes of the current file that are still to be read; `padding` bytes follow them. */
  private bytesLeft = 0;
  private padding = 0;
  /** The type of the current tar entry if it holds a long file name (`L` or `x`); else empty. */
  private longNameType = '';
  private nameParts: Buffer[] = [];
  private longName = '';
  /** The directory in the archive that contains the client directories. */
  private run: string | undefined;

  constructor(private readonly directory: string) {}

  push(chunk: Buffer): void {
    let data = this.pendingBytes.length === 0 ? chunk : Buffer.concat([this.pendingBytes, chunk]);
    for (;;) {
      const length = Math.min(this.bytesLeft, data.length);
      if (length > 0) this.write(data.subarray(0, length));
      this.bytesLeft -= length;
      data = data.subarray(length);
      if (this.bytesLeft > 0) break;
      const skipped = Math.min(this.padding, data.length);
      this.padding -= skipped;
      data = data.subarray(skipped);
      if (this.padding > 0 || data.length < BLOCK_BYTES) break;
      this.beginEntry(data.subarray(0, BLOCK_BYTES));
      data = data.subarray(BLOCK_BYTES);
    }
    this.pendingBytes = Buffer.from(data);
  }

  private beginEntry(header: Buffer): void {
    const text = (from: number, to: number): string =>
      header.toString('utf8', from, to).replace(/\0.*$/s, '');
    if (this.longNameType !== '') this.endName();
    this.bytesLeft = Number.parseInt(text(124, 136).trim(), 8) || 0;
    this.padding = (BLOCK_BYTES - (this.bytesLeft % BLOCK_BYTES)) % BLOCK_BYTES;
    const kind = text(156, 157);
    this.path = undefined;
    if (kind === 'L' || kind === 'x') {
      this.longNameType = kind;
      return;
    }
    const headerName = [text(345, 500), text(0, 100)].filter((part) => part !== '').join('/');
    const name = this.longName === '' ? headerName : this.longName;
    const match = NEEDED_PATH.exec(name);
    this.longName = '';
    if (match === null || (kind !== '0' && kind !== '')) return;
    const run = name.slice(0, match.index);
    this.run ??= run;
    if (run !== this.run) {
      throw new Error(
        `contains several reports, including ${this.run} and ${run}: unpack it and check each`,
      );
    }
    this.path = join(this.directory, match[1]!);
    mkdirSync(dirname(this.path), { recursive: true });
    appendFileSync(this.path, '');
  }

  private endName(): void {
    const text = Buffer.concat(this.nameParts).toString('utf8');
    const path = this.longNameType === 'L' ? text : (/ path=([^\n]*)\n/.exec(text)?.[1] ?? '');
    this.longName = path.replace(/\0+$/, '');
    this.nameParts = [];
    this.longNameType = '';
  }

  private write(data: Buffer): void {
    if (this.longNameType !== '') this.nameParts.push(Buffer.from(data));
    else if (this.path !== undefined) {
      appendFileSync(this.path, data);
      // In a WAL, everything after a block of zeros is preallocated space.
      const last = data.subarray(-BLOCK_BYTES);
      const isEmpty = data.length >= 2 * BLOCK_BYTES && last.every((byte) => byte === 0);
      if (isEmpty && this.path.endsWith('.wal')) this.path = undefined;
    }
  }
}
