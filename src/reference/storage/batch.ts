/**
 * Encodes the records of one append. Only the last record has the end-of-batch flag, so recovery
 * discards a partially written batch entirely.
 *
 * Headers and small payloads are copied into a reused buffer; large payloads are not copied.
 */
import type { Entry } from '../raft/types';
import type { Checksum } from './crc32';
import { dataViewOf } from './bytes';
import type { LazyBytes } from './disk';
import {
  putRecordHeader,
  RECORD_HEADER_BYTES,
  sealRecord,
  typeOfEntry,
  type RecordHeader,
} from './record';

/** Payloads up to this size are copied, which is cheaper than a separate `writev` buffer. */
const INLINE_BYTES_MAX = 4096;
/** Initial buffer size, which is enough for a log with only small writes. */
const FIRST_SCRATCH_BYTES = 4096;
const SCRATCH_BYTES = 64 * 1024;
/** If a huge batch grows the encoding buffer beyond this size, it is not kept for reuse. */
const SCRATCH_KEPT_MAX = 1024 * 1024;

const noBytes = new Uint8Array(0);

/** A record to append to the log that is not an entry, such as a hard state. */
export interface NewRecord {
  readonly type: number;
  readonly index: number;
  readonly term: number;
  readonly payload: Uint8Array;
}

/** A batch's position: segment number, offset, and the number of durable bytes in the segment. */
export interface BatchPosition {
  readonly segment: number;
  readonly offset: number;
  readonly synced: number;
}

/** A batch of log records that is encoded only if it is read back, for in-memory disks. */
export class LazyBatch implements LazyBytes {
  private constructor(
    private readonly encoder: BatchEncoder,
    private readonly records: readonly NewRecord[],
    private readonly entries: readonly Entry[],
    private readonly position: BatchPosition,
    readonly length: number,
  ) {}

  /** Creates a lazy batch; undefined for a large one, whose parts a crash must be able to tear. */
  static of(
    encoder: BatchEncoder,
    records: readonly NewRecord[],
    entries: readonly Entry[],
    position: BatchPosition,
  ): LazyBatch | undefined {
    let length = (records.length + entries.length) * RECORD_HEADER_BYTES;
    for (const { payload } of records) length += payload.length;
    for (const { data } of entries) length += data.length;
    if (length > INLINE_BYTES_MAX) return undefined;
    return new LazyBatch(encoder, records, entries, position, length);
  }

  parts(): readonly Uint8Array[] {
    return this.encoder.encode(this.records, this.entries, this.position);
  }
}

export class BatchEncoder {
  private scratch = noBytes;
  private view = dataViewOf(noBytes);
  private parts: Uint8Array[] = [];
  /** Start and end offset of the part of `scratch` that is being filled. */
  private partStart = 0;
  private partEnd = 0;

  constructor(private readonly checksum: Checksum) {}

  /** Encodes the records followed by the entries. The result is valid until the next call. */
  encode(
    records: readonly NewRecord[],
    entries: readonly Entry[],
    { segment, offset, synced }: BatchPosition,
  ): readonly Uint8Array[] {
    this.ensureCapacity(records, entries);
    this.parts = [];
    this.partStart = 0;
    this.partEnd = 0;
    let remaining = records.length + entries.length;
    let at = offset;
    for (const { type, index, term, payload } of records) {
      const { length } = payload;
      this.put(
        { type, endOfBatch: --remaining === 0, synced, index, term, length },
        payload,
        segment,
        at,
      );
      at += RECORD_HEADER_BYTES + length;
    }
    for (const { type, index, term, data } of entries) {
      const { length } = data;
      const header = {
        type: typeOfEntry[type],
        endOfBatch: --remaining === 0,
        synced,
        index,
        term,
        length,
      };
      this.put(header, data, segment, at);
      at += RECORD_HEADER_BYTES + length;
    }
    if (this.partEnd === this.partStart) return this.parts;
    const last = this.scratch.subarray(this.partStart, this.partEnd);
    return this.parts.length === 0 ? [last] : [...this.parts, last];
  }

  private put(header: RecordHeader, payload: Uint8Array, segment: number, offset: number): void {
    const { scratch, view, partEnd } = this;
    const isInline = header.length <= INLINE_BYTES_MAX;
    const end = partEnd + RECORD_HEADER_BYTES + (isInline ? header.length : 0);
    putRecordHeader(view, partEnd, header);
    if (isInline) scratch.set(payload, partEnd + RECORD_HEADER_BYTES);
    const largePayload = isInline ? undefined : payload;
    sealRecord(scratch, view, partEnd, end, largePayload, segment, offset, this.checksum);
    this.partEnd = end;
    if (largePayload === undefined) return;
    this.parts.push(scratch.subarray(this.partStart, end), largePayload);
    this.partStart = end;
  }

  private ensureCapacity(records: readonly NewRecord[], entries: readonly Entry[]): void {
    let neededBytes = 0;
    for (const { payload } of records) neededBytes += RECORD_HEADER_BYTES + inlineBytes(payload);
    for (const { data } of entries) neededBytes += RECORD_HEADER_BYTES + inlineBytes(data);
    const size = this.scratch.length;
    if (neededBytes <= size && (size <= SCRATCH_KEPT_MAX || neededBytes > SCRATCH_KEPT_MAX)) return;
    const minSize = size === 0 ? FIRST_SCRATCH_BYTES : SCRATCH_BYTES;
    this.scratch = new Uint8Array(Math.max(neededBytes, minSize));
    this.view = dataViewOf(this.scratch);
  }
}

/** Returns the number of payload bytes that are copied into the scratch buffer. */
function inlineBytes({ length }: Uint8Array): number {
  return length <= INLINE_BYTES_MAX ? length : 0;
}
