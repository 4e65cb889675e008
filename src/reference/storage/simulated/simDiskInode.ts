/**
 * One simulated file: its visible content and an undo log of unsynced changes. A power failure
 * undoes a random suffix of the changes and may tear the remaining ones at sector boundaries.
 */
import type { LazyBytes } from '../disk';

export const SECTOR_BYTES = 512;
/** Initial buffer size of a file, large enough for most snapshots of a simulated member. */
const INITIAL_CAPACITY = 2 * 1024;

interface FileChange {
  /** The byte range of an append. */
  readonly start: number;
  readonly end: number;
  /** For a truncation, the bytes that were removed. */
  readonly removed: Uint8Array | undefined;
}

/** Durable changes are dropped from the undo log once this many have accumulated. */
const DURABLE_CHANGES_MAX = 64;

export class SimInode {
  private content = new Uint8Array(0);
  private length = 0;
  /** Appends that are not yet encoded and copied into `content`. They start at `lazyStart`. */
  private lazy: LazyBytes[] = [];
  private lazyStart = 0;
  /** The undo log of file changes. The first `durableInLog` of them are already durable. */
  private changes: FileChange[] = [];
  private durableInLog = 0;
  /** Total number of changes made durable so far. */
  private durableChanges = 0;
  /** Set after a failed sync: the OS marks the pages clean, so no later sync writes them. */
  poisoned = false;

  get size(): number {
    return this.length;
  }

  get changeCount(): number {
    return this.durableChanges + this.changes.length - this.durableInLog;
  }

  get isSynced(): boolean {
    return this.changes.length === this.durableInLog;
  }

  append(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.flushLazy();
    const start = this.length;
    this.write(bytes);
    this.changes.push({ start, end: this.length, removed: undefined });
  }

  appendLazy(bytes: LazyBytes): void {
    const start = this.length;
    if (this.lazy.length === 0) this.lazyStart = start;
    this.lazy.push(bytes);
    this.length += bytes.length;
    this.changes.push({ start, end: this.length, removed: undefined });
  }

  /** Copies the pending lazy appends into `content`. */
  flushLazy(): void {
    const { lazy } = this;
    if (lazy.length === 0) return;
    this.lazy = [];
    this.length = this.lazyStart;
    for (const bytes of lazy) for (const part of bytes.parts()) this.write(part);
  }

  read(offset: number, length: number): Uint8Array {
    this.flushLazy();
    const end = Math.min(this.length, offset + length);
    return this.content.slice(Math.min(offset, end), end);
  }

  truncate(size: number): void {
    if (size >= this.length) return;
    this.flushLazy();
    const removed = this.content.slice(size, this.length);
    this.changes.push({ start: size, end: size, removed });
    this.length = size;
  }

  /** Marks the file's first `upTo` changes as durable. */
  makeDurable(upTo: number): void {
    if (this.poisoned || upTo <= this.durableChanges) return;
    this.durableInLog += upTo - this.durableChanges;
    this.durableChanges = upTo;
    if (this.durableInLog < DURABLE_CHANGES_MAX) return;
    this.changes = this.changes.slice(this.durableInLog);
    this.durableInLog = 0;
  }

  /** Durably replaces the content. Tests and nemeses use this to inject corruption. */
  replace(bytes: Uint8Array): void {
    this.lazy = [];
    this.content = bytes.slice();
    this.length = bytes.length;
    this.durableChanges = this.changeCount;
    this.forgetChanges();
  }

  flipBit(offset: number, bit: number): void {
    this.flushLazy();
    if (offset < this.length) this.content[offset]! ^= 1 << bit;
  }

  /**
   * Simulates a power failure: a random prefix of the unsynced changes survives. The last surviving
   * append may be torn. Sometimes all are torn, as if pages were written out of order.
   */
  losePower(random: (n: number) => number): void {
    const changes = this.changes.slice(this.durableInLog);
    const count = changes.length;
    this.poisoned = false;
    if (count === 0) return;
    this.flushLazy();
    const survivingCount = [0, count, random(count + 1), random(count + 1)][random(4)]!;
    for (let i = count - 1; i >= survivingCount; i--) this.undo(changes[i]!);
    const survivors = changes.slice(0, survivingCount).filter(isAppend);
    const tearsAll = random(4) === 0;
    if (tearsAll) for (const change of survivors) this.tear(change, random);
    else if (random(2) === 0 && survivingCount > 0 && isAppend(changes[survivingCount - 1]!)) {
      this.tear(survivors[survivors.length - 1]!, random);
    }
    this.durableChanges += count;
    this.forgetChanges();
  }

  private forgetChanges(): void {
    this.changes = [];
    this.durableInLog = 0;
  }

  private undo({ start, removed }: FileChange): void {
    if (removed === undefined) this.length = start;
    else this.write(removed);
  }

  /** Zeroes random sectors of an append. A lost tail may or may not shrink the file. */
  private tear(append: { start: number; end: number }, random: (n: number) => number): void {
    const end = Math.min(append.end, this.length);
    let survivingEnd = append.start;
    let from = append.start;
    while (from < end) {
      const to = Math.min(end, (Math.floor(from / SECTOR_BYTES) + 1) * SECTOR_BYTES);
      if (random(3) === 0) this.content.fill(0, from, to);
      else survivingEnd = to;
      from = to;
    }
    if (end === this.length && random(2) === 0) this.length = survivingEnd;
  }

  private write(bytes: Uint8Array): void {
    const end = this.length + bytes.length;
    if (end > this.content.length) {
      const larger = new Uint8Array(Math.max(end, this.content.length * 2, INITIAL_CAPACITY));
      larger.set(this.content.subarray(0, this.length));
      this.content = larger;
    }
    this.content.set(bytes, this.length);
    this.length = end;
  }
}

function isAppend({ removed }: FileChange): boolean {
  return removed === undefined;
}
