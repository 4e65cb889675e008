/**
 * Serializes the whole state as a byte stream. `restorer.ts` verifies and restores the stream.
 *
 * A snapshot reads a consistent view of the store, one chunk at a time, while commands continue. It
 * omits versions that await compaction, so members send the same bytes regardless of their
 * compaction progress. The stream is a header (magic, counters), the entries in key order, and a
 * trailer (count, checksum). It can be split anywhere, so chunks have exactly the requested size.
 */

import { CorruptData } from '../bytes/byteReader';
import { ByteWriter } from '../bytes/byteWriter';
import { addHashes, Hasher, type Hash64 } from './contentHash';
import {
  encodeCounters,
  encodeSlowCounters,
  writeHash,
  type Counters,
  type SlowCounters,
} from './counters';
import {
  ATTACHMENT_PREFIX,
  CHANGE_PREFIX,
  CLUSTER_KEY,
  isTombstone,
  isVersionOf,
  kindEnd,
  LEASE_PREFIX,
  prefixOfVersion,
  revisionOfChange,
  revisionOfVersion,
  VERSION_PREFIX,
} from './layout';
import type { StoreEntry, StoreView } from './store/orderedStore';
import type { Revision } from './types';
import type { Index } from '../raft/types';

export interface SnapshotSource {
  /** The applied index at which the snapshot was taken. */
  readonly index: Index;
  /** Yields the snapshot in chunks of `bytesMax` (the last may be shorter). Can be repeated. */
  chunks(bytesMax: number): Iterable<Uint8Array>;
  /** Releases the store view; idempotent. `chunks` must not be used afterwards. */
  release(): void;
}

/** The first bytes of every snapshot: name and version of the format. */
export const SNAPSHOT_MAGIC = 'CRKV1';

/** The kinds of entries in a snapshot, in the order of their keys. */
const snapshotKinds = [
  ATTACHMENT_PREFIX,
  CLUSTER_KEY,
  VERSION_PREFIX,
  LEASE_PREFIX,
  CHANGE_PREFIX,
] as const;

const ENTRIES_PER_PAGE = 512;
/** Minimum number of bytes read from the store at once. Smaller chunks are sliced from them. */
const READ_BYTES_MIN = 16 * 1024;

export class StoreSnapshot implements SnapshotSource {
  readonly index: Index;

  constructor(
    private readonly view: StoreView,
    private readonly counters: Counters,
    private readonly slowCounters: SlowCounters,
  ) {
    this.index = counters.appliedIndex;
  }

  *chunks(bytesMax: number): Iterable<Uint8Array> {
    if (!(bytesMax >= 1)) throw new RangeError(`chunk size must be at least 1, not ${bytesMax}`);
    const readBytes = Math.max(bytesMax, READ_BYTES_MIN);
    const header = encodeHeader(this.counters, this.slowCounters);
    const checksum = new StreamChecksum(header);
    // Start with a small buffer, so that snapshots of small states stay cheap.
    let stream = new ByteWriter(4096);
    stream.raw(header);
    for (const page of this.pages(readBytes)) {
      for (const { key, value } of page) {
        checksum.add(key, value);
        stream.string(key);
        stream.bytes(value);
      }
      if (stream.length < readBytes) continue;
      const leftover = yield* fullChunks(stream.release(), bytesMax);
      stream = new ByteWriter(readBytes);
      stream.raw(leftover);
    }
    writeTrailer(stream, checksum);
    const leftover = yield* fullChunks(stream.release(), bytesMax);
    if (leftover.length > 0) yield leftover;
  }

  /** Yields the snapshot's entries in pages of bounded size. */
  *pages(bytesMax: number): Iterable<readonly StoreEntry[]> {
    const filter = snapshotFilter(this.slowCounters.compacted);
    for (const kind of snapshotKinds) {
      let from: string | undefined = kind;
      while (from !== undefined) {
        const { entries, next } = this.read(from, kindEnd(kind), bytesMax, filter);
        yield entries;
        from = next;
      }
    }
  }

  release(): void {
    this.view.release();
  }

  private read(from: string, to: string, bytesMax: number, filter: EntryFilter) {
    const entries: StoreEntry[] = [];
    let count = 0;
    let bytes = 0;
    let next: string | undefined;
    this.view.scan(from, to, (key, value) => {
      if (filter(key, value)) entries.push({ key, value });
      count++;
      bytes += key.length + value.length;
      if (bytes < bytesMax && count < ENTRIES_PER_PAGE) return true;
      next = `${key}\0`;
      return false;
    });
    return { entries, next };
  }
}

type EntryFilter = (key: string, value: Uint8Array) => boolean;

/** Selects the entries that belong in a snapshot. Throws for an entry of unknown kind. */
export function snapshotFilter(compacted: Revision): EntryFilter {
  const versions = retainedVersions(compacted);
  return (key, value) => {
    const kind = key[0]!;
    if (kind === VERSION_PREFIX) return versions(key, value);
    if (kind === CHANGE_PREFIX) return revisionOfChange(key).revision >= compacted;
    if (kind === ATTACHMENT_PREFIX || kind === CLUSTER_KEY || kind === LEASE_PREFIX) return true;
    throw new CorruptData(`unknown entry kind ${JSON.stringify(kind)} in a snapshot`);
  };
}

/**
 * Selects the versions that compaction keeps: all from the compacted revision on, and the newest
 * earlier one unless it is a tombstone. Expects store order (newest first within a key).
 */
function retainedVersions(compacted: Revision): EntryFilter {
  let prefix = '';
  let isKeyResolved = false;
  return (key, record) => {
    if (prefix === '' || !isVersionOf(key, prefix)) {
      prefix = prefixOfVersion(key);
      isKeyResolved = false;
    }
    const revision = revisionOfVersion(key);
    const isKept = revision >= compacted || (!isKeyResolved && !isTombstone(record));
    if (revision <= compacted) isKeyResolved = true;
    return isKept;
  };
}

function encodeHeader(counters: Counters, slowCounters: SlowCounters): Uint8Array {
  const w = new ByteWriter(256);
  w.string(SNAPSHOT_MAGIC);
  // The byte count depends on compaction progress, so write 0 and let the receiver recount.
  w.bytes(encodeCounters({ ...counters, bytes: 0 }));
  w.bytes(encodeSlowCounters({ ...slowCounters, cursor: undefined }));
  return w.finish();
}

/** Writes the entry count and checksum after an empty key, which marks the end of the entries. */
function writeTrailer(w: ByteWriter, checksum: StreamChecksum): void {
  w.string('');
  w.varint(checksum.count);
  writeHash(w, checksum.sum);
}

/** Yields all full chunks and returns the remaining bytes. */
function* fullChunks(bytes: Uint8Array, chunkBytes: number): Generator<Uint8Array, Uint8Array> {
  let from = 0;
  for (; from + chunkBytes <= bytes.length; from += chunkBytes) {
    yield bytes.subarray(from, from + chunkBytes);
  }
  return bytes.subarray(from);
}

/** An order-sensitive checksum over a snapshot's header and entries. */
export class StreamChecksum {
  count = 0;
  sum: Hash64;
  private readonly hasher = new Hasher();

  constructor(header: Uint8Array) {
    this.sum = this.hasher.bytes(header).finish();
  }

  add(key: string, value: Uint8Array): void {
    const hash = this.hasher.reset().number(this.count).string(key).bytes(value).finish();
    this.sum = addHashes(this.sum, hash);
    this.count++;
  }
}
