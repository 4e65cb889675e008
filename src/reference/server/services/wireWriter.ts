/**
 * Encodes the most frequent responses directly from state machine results. The generated encoder
 * needs a bigint for every 64-bit number, which dominates the cost of a 1,000-key range. A property
 * test checks that the output matches the generated encoder byte for byte.
 */
import { varintLength } from '../../bytes/byteWriter';
import type { KeyValue, KvEvent, PutResult, Revision } from '../../kv/types';

/** Protobuf tags: wire type 0 is a varint, and 2 is length-delimited. */
const varintTag = (field: number): number => field << 3;
const lengthTag = (field: number): number => (field << 3) | 2;

const INITIAL_BYTES = 256;

/** A protobuf writer whose buffer grows by doubling. Default values are omitted, as in proto3. */
export class WireWriter {
  private buffer: Buffer;
  private size = 0;

  /** Creates a writer on the given buffer, or on a new buffer of the given size. */
  constructor(initial: Buffer | number = INITIAL_BYTES) {
    this.buffer = typeof initial === 'number' ? Buffer.allocUnsafe(initial) : initial;
  }

  /** The current underlying buffer, which is replaced when the writer grows. */
  get backing(): Buffer {
    return this.buffer;
  }

  /** Moves the write position to `size`, leaving the bytes before it as they are. */
  moveTo(size: number): void {
    this.reserve(size - this.size);
    this.size = size;
  }

  /** Writes an integer from 0 to 2^53 - 1. */
  number(field: number, value: number): void {
    if (value === 0) return;
    this.reserve(12);
    this.buffer[this.size++] = varintTag(field);
    this.varint(value);
  }

  /** Writes a 64-bit integer; negative values are encoded as int64. */
  bigint(field: number, value: bigint): void {
    if (value === 0n) return;
    this.reserve(12);
    this.buffer[this.size++] = varintTag(field);
    let rest = BigInt.asUintN(64, value);
    for (; rest > 0x7fn; rest >>= 7n) this.buffer[this.size++] = Number(rest & 0x7fn) | 0x80;
    this.buffer[this.size++] = Number(rest);
  }

  flag(field: number, value: boolean): void {
    this.number(field, value ? 1 : 0);
  }

  bytes(field: number, value: Uint8Array): void {
    if (value.length > 0) this.message(field, value);
  }

  /** Writes a binary string (one character per byte). */
  latin1(field: number, value: string): void {
    if (value.length === 0) return;
    this.length(field, value.length);
    this.size += this.buffer.write(value, this.size, 'latin1');
  }

  /** Writes an encoded message, even if it is empty. */
  message(field: number, encoded: Uint8Array): void {
    this.length(field, encoded.length);
    this.buffer.set(encoded, this.size);
    this.size += encoded.length;
  }

  /** Writes the tag and length of a field, and reserves space for the content that follows. */
  length(field: number, length: number): void {
    this.reserve(length + 12);
    this.buffer[this.size++] = lengthTag(field);
    this.varint(length);
  }

  finish(from = 0): Buffer {
    return this.buffer.subarray(from, this.size);
  }

  private varint(value: number): void {
    let rest = value;
    while (rest > 0x7f) {
      this.buffer[this.size++] = (rest % 128) | 0x80;
      rest = rest < 0x8000_0000 ? rest >>> 7 : Math.floor(rest / 128);
    }
    this.buffer[this.size++] = rest;
  }

  private reserve(extraBytes: number): void {
    const neededBytes = this.size + extraBytes;
    if (neededBytes <= this.buffer.length) return;
    const largerBuffer = Buffer.allocUnsafe(Math.max(neededBytes, 2 * this.buffer.length));
    this.buffer.copy(largerBuffer, 0, 0, this.size);
    this.buffer = largerBuffer;
  }
}

function numberBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintLength(value);
}

function blobBytes(length: number): number {
  return length === 0 ? 0 : 1 + varintLength(length) + length;
}

function bigintBytes(value: bigint): number {
  if (value === 0n) return 0;
  let bytes = 2;
  for (let rest = BigInt.asUintN(64, value); rest > 0x7fn; rest >>= 7n) bytes++;
  return bytes;
}

function keyValueBytes(kv: KeyValue): number {
  return (
    blobBytes(kv.key.length) +
    numberBytes(kv.createRevision) +
    numberBytes(kv.modRevision) +
    numberBytes(kv.version) +
    blobBytes(kv.value.length) +
    bigintBytes(kv.lease)
  );
}

export function writeKeyValue(writer: WireWriter, field: number, kv: KeyValue): void {
  writer.length(field, keyValueBytes(kv));
  writer.latin1(1, kv.key);
  writer.number(2, kv.createRevision);
  writer.number(3, kv.modRevision);
  writer.number(4, kv.version);
  writer.bytes(5, kv.value);
  writer.bigint(6, kv.lease);
}

/** Encodes the response headers of one member; the ids are encoded only once. */
export class HeaderWriter {
  private readonly encodedIds: Buffer;
  private revision = -1;
  private raftTerm = -1;
  private encoded = Buffer.alloc(0);

  constructor(clusterId: bigint, memberId: bigint) {
    const writer = new WireWriter();
    writer.bigint(1, clusterId);
    writer.bigint(2, memberId);
    this.encodedIds = writer.finish();
  }

  /** Returns the encoded header, which is cached until the revision or term changes. */
  encodeAt(revision: Revision, raftTerm: number): Buffer {
    if (revision !== this.revision || raftTerm !== this.raftTerm) {
      const writer = new WireWriter(64);
      writer.number(3, revision);
      writer.number(4, raftTerm);
      this.encoded = Buffer.concat([this.encodedIds, writer.finish()]);
      this.revision = revision;
      this.raftTerm = raftTerm;
    }
    return this.encoded;
  }
}

export function encodePutResponse(header: Buffer, { prevKv }: PutResult): Buffer {
  const writer = new WireWriter(64 + (prevKv === undefined ? 0 : keyValueBytes(prevKv)));
  writer.message(1, header);
  if (prevKv !== undefined) writeKeyValue(writer, 2, prevKv);
  return writer.finish();
}

export function encodeWatchEvent({ type, kv, prevKv }: KvEvent): Buffer {
  const writer = new WireWriter(
    16 + keyValueBytes(kv) + (prevKv === undefined ? 0 : keyValueBytes(prevKv) + 12),
  );
  writer.number(1, type === 'put' ? 0 : 1);
  writeKeyValue(writer, 2, kv);
  if (prevKv !== undefined) writeKeyValue(writer, 3, prevKv);
  return writer.finish();
}
