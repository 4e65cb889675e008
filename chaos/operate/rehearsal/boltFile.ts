/**
 * Reads buckets from a bbolt file (an etcd database or snapshot) without starting etcd. Only
 * the pages on the path to a bucket are read, so the file's size does not matter.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

import { TargetError } from '../../cluster/targets/target';

const MAGIC = 0xed0cdaed;
const FORMAT_VERSION = 2;
const PAGE_HEADER_BYTES = 16;
const ELEMENT_BYTES = 16;
/** etcd uses the machine's page size: usually 4 KiB, but 64 KiB on some ARM and POWER systems. */
const pageSizes = [4_096, 16_384, 65_536, 8_192, 32_768];
const BRANCH_PAGE = 1;
const LEAF_PAGE = 2;
/** A tree of 4 KiB pages that is deeper than this must be corrupt. */
const DEPTH_MAX = 32;

export type BoltBucket = ReadonlyMap<string, Buffer>;
type BoltEntry = readonly [key: Buffer, value: Buffer];

/** This much of a file includes both copies of its header, whatever the page size. */
export const HEAD_BYTES = Math.max(...pageSizes) + PAGE_HEADER_BYTES + 4;

/** Whether a file with this beginning is a database, however damaged the rest of it may be. */
export function beginsLikeDatabase(head: Buffer): boolean {
  return [0, ...pageSizes]
    .map((page) => page + PAGE_HEADER_BYTES)
    .some((offset) => offset + 4 <= head.length && head.readUInt32LE(offset) === MAGIC);
}

export class BoltFile implements Disposable {
  private readonly descriptor: number;
  private readonly pageBytes: number;
  private readonly root: bigint;
  private readonly fileBytes: number;
  /** The size of the database according to its header. A truncated file is smaller. */
  readonly bytes: number;

  /** Opens a database file. @throws TargetError `notFound` if it is not a bbolt database. */
  constructor(private readonly path: string) {
    this.descriptor = openSync(path, 'r');
    const metaPages = pageSizes.flatMap((size) => [this.metaAt(0, size), this.metaAt(size, size)]);
    const [newestMeta] = metaPages
      .filter((meta) => meta !== undefined)
      .sort((a, b) => Number(b.transaction - a.transaction));
    if (newestMeta === undefined) {
      closeSync(this.descriptor);
      throw this.damagedError('it has no etcd database header');
    }
    this.pageBytes = newestMeta.pageBytes;
    this.root = newestMeta.root;
    this.bytes = Number(newestMeta.pageCount) * this.pageBytes;
    this.fileBytes = fstatSync(this.descriptor).size;
  }

  [Symbol.dispose](): void {
    closeSync(this.descriptor);
  }

  /** Returns the entries of a small bucket, or undefined if there is no such bucket. */
  bucket(name: string): BoltBucket | undefined {
    if (this.rootOf(name) === undefined) return undefined;
    return new Map([...this.entries(name)].map(([key, value]) => [key.toString('latin1'), value]));
  }

  /** Yields the entries of a bucket of any size, in the order of their keys. */
  *entries(name: string): Iterable<BoltEntry> {
    const root = this.rootOf(name);
    if (root !== undefined) yield* this.entriesOf(root, 0);
  }

  private rootOf(name: string): Buffer | undefined {
    const buckets = [...this.entriesOf(this.page(this.root), 0)];
    const value = buckets.find(([key]) => key.toString('latin1') === name)?.[1];
    if (value === undefined) return undefined;
    const page = value.readBigUInt64LE(0);
    // A small bucket is stored inline, after its page id and sequence number.
    return page === 0n ? value.subarray(16) : this.page(page);
  }

  private metaAt(offset: number, pageBytes: number) {
    const page = Buffer.alloc(80);
    readSync(this.descriptor, page, 0, page.length, offset);
    const meta = page.subarray(PAGE_HEADER_BYTES);
    const isMeta = meta.readUInt32LE(0) === MAGIC && meta.readUInt32LE(4) === FORMAT_VERSION;
    if (!isMeta || meta.readUInt32LE(8) !== pageBytes) return undefined;
    return {
      pageBytes,
      root: meta.readBigUInt64LE(16),
      pageCount: meta.readBigUInt64LE(40),
      transaction: meta.readBigUInt64LE(48),
    };
  }

  private page(id: bigint): Buffer {
    const offset = Number(id) * this.pageBytes;
    const header = this.read(offset, PAGE_HEADER_BYTES);
    return this.read(offset, this.pageBytes * (1 + header.readUInt32LE(12)));
  }

  private read(offset: number, bytes: number): Buffer {
    if (offset + bytes > this.fileBytes)
      throw this.damagedError('it refers to a page past the end of the file');
    const buffer = Buffer.alloc(bytes);
    readSync(this.descriptor, buffer, 0, bytes, offset);
    return buffer;
  }

  private *entriesOf(page: Buffer, depth: number): Iterable<BoltEntry> {
    const kind = page.readUInt16LE(8);
    const count = page.readUInt16LE(10);
    if ((kind !== BRANCH_PAGE && kind !== LEAF_PAGE) || depth > DEPTH_MAX) {
      throw this.damagedError('it has a page of an unknown type');
    }
    for (let i = 0; i < count; i++) {
      const offset = PAGE_HEADER_BYTES + i * ELEMENT_BYTES;
      if (kind === BRANCH_PAGE) {
        yield* this.entriesOf(this.page(page.readBigUInt64LE(offset + 8)), depth + 1);
        continue;
      }
      const key = offset + page.readUInt32LE(offset + 4);
      const value = key + page.readUInt32LE(offset + 8);
      const end = value + page.readUInt32LE(offset + 12);
      yield [page.subarray(key, value), page.subarray(value, end)];
    }
  }

  private damagedError(reason: string): TargetError {
    return new TargetError('notFound', `${this.path} can't be read: ${reason}`);
  }
}
