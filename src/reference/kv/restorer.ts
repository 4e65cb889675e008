/**
 * Restores a snapshot (format: `snapshot.ts`) from chunks into a store, in bounded memory.
 *
 * All input is validated: lengths are limited, keys must ascend, each record must match its hash,
 * and the hash sums and the numbers of keys, changes, leases and attachments must match the
 * counters. Corruption throws CorruptData and closes the partial store; the old state stays.
 */

import { ByteReader, CorruptData } from '../bytes/byteReader';
import { equalHashes } from './contentHash';
import {
  decodeCounters,
  decodeSlowCounters,
  encodeCounters,
  encodeSlowCounters,
  readHash,
  type Counters,
  type SlowCounters,
} from './counters';
import { COUNTERS_KEY, SLOW_COUNTERS_KEY } from './layout';
import type { Durability, OrderedStore, StoreOp } from './store/orderedStore';
import { PendingBytes } from './pendingBytes';
import { SNAPSHOT_MAGIC, StreamChecksum } from './snapshot';
import { ContentVerifier } from './contentVerifier';

export interface RestorerOptions {
  /** The largest key or value accepted. Default 64 MiB. */
  readonly entryBytesMax?: number;
}

const ENTRY_BYTES_MAX = 64 * 2 ** 20;
const BATCH_BYTES = 256 * 1024;
/** Upper bound on the size of a snapshot's header or trailer. */
const FRAME_BYTES_MAX = 4096;

interface SnapshotHeader {
  readonly counters: Counters;
  readonly slow: SlowCounters;
}

type RestorePhase = 'open' | 'ended' | 'complete' | 'closed';

export class Restorer {
  private phase: RestorePhase = 'open';
  private readonly pending = new PendingBytes();
  private checksum: StreamChecksum | undefined = undefined;
  private readonly entryBytesMax: number;
  private header: SnapshotHeader | undefined = undefined;
  private verifier: ContentVerifier | undefined = undefined;
  private lastKey = '';
  private ops: StoreOp[] = [];
  private opBytes = 0;

  /** `onAdopt` is called once, when the state machine should switch to the `target` store. */
  constructor(
    private readonly target: OrderedStore,
    private readonly onAdopt: () => void,
    options: RestorerOptions = {},
  ) {
    this.entryBytesMax = options.entryBytesMax ?? ENTRY_BYTES_MAX;
    if (target.size !== 0) {
      throw new Error(`a restore needs an empty store, but its size is ${target.size}`);
    }
  }

  /** The target store's flush state, which the caller uses for backpressure. */
  get durability(): Durability | undefined {
    return this.target.durability;
  }

  /** Consumes the next snapshot chunk, which may end mid-entry. Throws CorruptData. */
  write(chunk: Uint8Array): void {
    this.abortOnError(() => {
      if (this.phase === 'ended' && chunk.length > 0) {
        throw new CorruptData(`${chunk.length} extra bytes after the end of the snapshot`);
      }
      this.pending.push(chunk);
      while (this.phase === 'open' && this.takeFrame());
      if (this.phase === 'ended' && this.pending.length > 0) {
        throw new CorruptData(`${this.pending.length} extra bytes after the end of the snapshot`);
      }
    });
  }

  /** Verifies the snapshot and replaces the state with it. Throws CorruptData. */
  finish(): void {
    this.complete();
    this.adopt();
  }

  /** The first half of `finish`: verifies and fills the store without replacing the state yet. */
  complete(): void {
    this.abortOnError(() => {
      if (this.phase !== 'ended') {
        const count = this.checksum?.count ?? 0;
        throw new CorruptData(`the snapshot is truncated after ${count} entries`);
      }
      const { counters, slow } = this.header!;
      const bytes = this.verifier!.verify(counters, slow);
      this.ops.push(
        { key: COUNTERS_KEY, value: encodeCounters({ ...counters, bytes }) },
        { key: SLOW_COUNTERS_KEY, value: encodeSlowCounters(slow) },
      );
      this.flush();
    });
    this.phase = 'complete';
  }

  /** The second half of `finish`: switches to the restored store in constant time. */
  adopt(): void {
    if (this.phase !== 'complete') throw new Error('the snapshot is not fully restored yet');
    this.phase = 'closed';
    this.onAdopt();
  }

  /** Cancels the restore and leaves the state unchanged. Idempotent. */
  abort(): void {
    if (this.phase === 'closed') return;
    this.phase = 'closed';
    this.target.close();
  }

  private abortOnError(run: () => void): void {
    if (this.phase !== 'open' && this.phase !== 'ended') {
      throw new Error('cannot continue a snapshot restore that has finished or failed');
    }
    try {
      run();
    } catch (error) {
      this.abort();
      throw error;
    }
  }

  /** Consumes one header, entry or trailer. Returns false if it is incomplete or the last one. */
  private takeFrame(): boolean {
    if (this.header === undefined) return this.takeHeader();
    const frame = this.pending.peekPair(this.entryBytesMax);
    if (frame === undefined) return false;
    if (frame.key === '') return this.takeTrailer();
    this.takeEntry(frame.key, frame.value);
    this.pending.drop(frame.length);
    return true;
  }

  private takeHeader(): boolean {
    const parsed = this.tryRead((r) => {
      const magic = r.string();
      if (magic !== SNAPSHOT_MAGIC) {
        throw new CorruptData(`not a snapshot: it begins with ${JSON.stringify(magic)}`);
      }
      return { counters: decodeCounters(r.bytes()), slow: decodeSlowCounters(r.bytes()) };
    });
    if (parsed === undefined) return false;
    if (parsed.value.slow.cursor !== undefined)
      throw new CorruptData('the snapshot header must not contain a compaction cursor');
    this.header = parsed.value;
    this.checksum = new StreamChecksum(parsed.bytes);
    this.verifier = new ContentVerifier(parsed.value.slow.compacted);
    return true;
  }

  private takeTrailer(): boolean {
    const parsed = this.tryRead((r) => {
      r.string();
      return { count: r.varint(), sum: readHash(r) };
    });
    if (parsed === undefined) return false;
    const { count, sum } = this.checksum!;
    if (parsed.value.count !== count || !equalHashes(parsed.value.sum, sum)) {
      throw new CorruptData(`the checksum of the snapshot's ${count} entries does not match`);
    }
    this.phase = 'ended';
    return false;
  }

  /** Reads the header or trailer; returns undefined if it is incomplete. */
  private tryRead<T>(read: (r: ByteReader) => T) {
    const bytes = this.pending.peek(FRAME_BYTES_MAX);
    const r = new ByteReader(bytes);
    try {
      const value = read(r);
      this.pending.drop(r.offset);
      return { value, bytes: bytes.subarray(0, r.offset) };
    } catch (error) {
      if (!(error instanceof CorruptData) || bytes.length >= FRAME_BYTES_MAX) throw error;
      return undefined;
    }
  }

  private takeEntry(key: string, valueView: Uint8Array): void {
    if (key <= this.lastKey) throw new CorruptData(`entry ${this.checksum!.count} is out of order`);
    this.lastKey = key;
    const value = valueView.slice();
    this.checksum!.add(key, value);
    const indexEntry = this.verifier!.add(key, value);
    this.ops.push({ key, value });
    if (indexEntry !== undefined) this.ops.push(indexEntry);
    this.opBytes += key.length + value.length;
    if (this.opBytes >= BATCH_BYTES) this.flush();
  }

  private flush(): void {
    this.target.batch(this.ops);
    this.ops = [];
    this.opBytes = 0;
  }
}
