/**
 * The binary encoding of peer messages: a kind byte, flags for the non-zero fields, and numbers as
 * varints (a heartbeat takes about 20 bytes).
 *
 *   crc u32 over the rest | version u8 | kind u8 | body
 *
 * Large entry and chunk data is sent without copying, and decoded as views of the input. The
 * decoder validates every length and count before allocating, and rejects trailing bytes.
 */
import { allNamesOf } from '../bytes/allNamesOf';
import { ByteReader, CorruptData } from '../bytes/byteReader';
import { readConf, writeConf } from '../raft/confCodec';
import {
  entryTypes,
  messageTypes,
  type Entry,
  type Message,
  type SnapshotMetadata,
} from '../raft/types';
import { dataViewOf } from '../storage/bytes';
import { crc32 as portableCrc32 } from '../storage/crc32';
import { INLINE_BYTES_MAX, MessageWriter } from './messageWriter';
import { FRAME_HEADER_BYTES } from './frames';
import type { LeaseResponse, LeaseRequest, PeerMessage } from './transport';

export const WIRE_VERSION = 1;

type Checksum = (bytes: Uint8Array, previous: number) => number;

// Positions in the following lists are the wire encoding, so add new values at the end.
const typeNumbers = new Map(messageTypes.map((type, i) => [type, i]));
const messageKinds = allNamesOf<PeerMessage['kind']>()([
  'raft',
  'snapshotChunk',
  'snapshotAck',
  'call',
  'answer',
  'leaseQuestion',
  'leaseAnswer',
]);
const leaseRequestKinds = allNamesOf<LeaseRequest['ask']>()(['renew', 'timeToLive']);
const leaseOutcomes = allNamesOf<LeaseResponse['outcome']>()(['known', 'missing', 'retry']);

/** The numeric fields in wire order. Bit i of the flags is set if field i is present. */
const numericFields = ['term', 'logTerm', 'index', 'commit', 'rejectHint', 'context'] as const;
const HAS_ENTRIES = 1 << 6;
const HAS_SNAPSHOT = 1 << 7;
const REJECT_FLAG = 1 << 8;
const TRANSFER_FLAG = 1 << 9;
const FLAGS_END = 1 << 10;

/** Minimum encoded size of an entry: one byte each for term, index, type and length. */
const ENTRY_BYTES_MIN = 4;
/** Maximum encoded size of an entry, excluding its data. */
const ENTRY_BYTES_MAX = 24;

/** Encodes a message as a list of buffers. Large data is shared, and must not change until sent. */
export function encodePeerMessage(
  message: PeerMessage,
  checksum: Checksum = portableCrc32,
): Uint8Array[] {
  return encodeParts(message, checksum, 0);
}

/** Like `encodePeerMessage`, with a length prefix (see frames.ts). */
export function encodeFrame(message: PeerMessage, checksum: Checksum): Uint8Array[] {
  const parts = encodeParts(message, checksum, FRAME_HEADER_BYTES);
  const length = bytesOf(parts) - FRAME_HEADER_BYTES;
  dataViewOf(parts[0]!).setUint32(0, length, true);
  return parts;
}

export function bytesOf(parts: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}

/** Encodes a message as a list of buffers, with `prefixBytes` reserved at the start. */
function encodeParts(message: PeerMessage, checksum: Checksum, prefixBytes: number): Uint8Array[] {
  const writer = new MessageWriter(capacityFor(message));
  for (let i = 0; i < prefixBytes; i++) writer.byte(0);
  writer.uint32(0);
  writer.byte(WIRE_VERSION);
  writer.byte(messageKinds.indexOf(message.kind));
  if (message.kind === 'raft') writeMessage(writer, message.message);
  else writeBody(writer, message);
  const parts = writer.finishParts();
  const [first, ...rest] = parts;
  let crc = checksum(first!.subarray(prefixBytes + 4), 0);
  for (const part of rest) crc = checksum(part, crc);
  dataViewOf(first!).setUint32(prefixBytes, crc, true);
  return parts;
}

/** Estimates the buffer size for the fixed fields and copied data, to avoid growing it. */
function capacityFor(message: PeerMessage): number {
  let bytes = 128;
  if (message.kind !== 'raft') return bytes;
  for (const { data } of message.message.entries) {
    if (data.length > INLINE_BYTES_MAX) break;
    bytes += ENTRY_BYTES_MAX + data.length;
  }
  return bytes;
}

/** Decodes exactly one message, or throws CorruptData. Data fields are views of `bytes`. */
export function decodePeerMessage(
  bytes: Uint8Array,
  checksum: Checksum = portableCrc32,
): PeerMessage {
  const reader = new ByteReader(bytes);
  const crc = reader.uint32();
  if (checksum(bytes.subarray(4), 0) !== crc) throw new CorruptData('the checksum does not match');
  const version = reader.byte();
  if (version !== WIRE_VERSION) {
    throw new CorruptData(`unsupported wire version ${version}, expected ${WIRE_VERSION}`);
  }
  const kind = reader.oneOf(messageKinds, 'kind');
  const message = kind === 'raft' ? { kind, message: readMessage(reader) } : readBody(reader, kind);
  reader.finish();
  return message;
}

/** Estimates the memory that a queued message uses. */
export function peerMessageBytes(message: PeerMessage): number {
  const overhead = 128;
  if (message.kind === 'snapshotChunk') return overhead + message.data.length;
  if (message.kind === 'call' || message.kind === 'answer') return overhead + message.body.length;
  if (message.kind !== 'raft') return overhead;
  let bytes = overhead;
  for (const entry of message.message.entries) bytes += 32 + entry.data.length;
  return bytes;
}

/** The messages that do not come from the Raft core. Each starts with its sender and receiver. */
type MemberMessage = Exclude<PeerMessage, { kind: 'raft' }>;

function writeBody(writer: MessageWriter, message: MemberMessage): void {
  const numbers = (...values: number[]): void => values.forEach((value) => writer.varint(value));
  numbers(message.from, message.to);
  switch (message.kind) {
    case 'snapshotChunk':
      numbers(message.term, message.offset, message.totalBytes);
      writer.uint32(message.crc);
      writeMetadata(writer, message.snapshot);
      numbers(message.data.length);
      return writer.data(message.data);
    case 'snapshotAck':
      numbers(message.term, message.index, message.offset);
      return writer.byte(message.done ? 1 : 0);
    case 'call':
    case 'answer':
      numbers(message.id, message.body.length);
      return writer.data(message.body);
    case 'leaseQuestion':
      numbers(message.term, message.sequence);
      writer.byte(leaseRequestKinds.indexOf(message.ask));
      // Write the lease id little-endian, like all fixed-size fields on the wire.
      writer.uint32(Number(BigInt.asUintN(32, message.id)));
      return writer.uint32(Number(BigInt.asUintN(32, message.id >> 32n)));
    case 'leaseAnswer':
      numbers(message.sequence);
      writer.byte(leaseOutcomes.indexOf(message.outcome));
      return numbers(message.grantedSeconds, message.remainingSeconds);
  }
}

function readBody(reader: ByteReader, kind: MemberMessage['kind']): MemberMessage {
  const next = (): number => reader.varint();
  const [from, to] = [next(), next()];
  switch (kind) {
    case 'snapshotChunk': {
      const [term, offset, totalBytes] = [next(), next(), next()];
      const crc = reader.uint32();
      const snapshot = readMetadata(reader);
      const data = reader.view(next());
      const end = offset + data.length;
      if (end > totalBytes) {
        throw new CorruptData(`chunk end ${end} exceeds snapshot size ${totalBytes}`);
      }
      return { kind, from, to, term, snapshot, offset, totalBytes, data, crc };
    }
    case 'snapshotAck':
      return { kind, from, to, term: next(), index: next(), offset: next(), done: reader.flag() };
    case 'call':
    case 'answer':
      return { kind, from, to, id: next(), body: reader.view(next()) };
    case 'leaseQuestion': {
      const [term, sequence] = [next(), next()];
      const ask = reader.oneOf(leaseRequestKinds, 'lease request');
      const low = BigInt(reader.uint32());
      const id = BigInt.asIntN(64, (BigInt(reader.uint32()) << 32n) | low);
      return { kind, from, to, term, sequence, ask, id };
    }
    case 'leaseAnswer': {
      const sequence = next();
      const outcome = reader.oneOf(leaseOutcomes, 'lease response');
      const ttls = { grantedSeconds: next(), remainingSeconds: next() };
      return { kind, from, to, sequence, outcome, ...ttls };
    }
  }
}

function writeMessage(writer: MessageWriter, message: Message): void {
  let flags = 0;
  for (let i = 0; i < numericFields.length; i++)
    if (message[numericFields[i]!] !== 0) flags |= 1 << i;
  if (message.entries.length > 0) flags |= HAS_ENTRIES;
  if (message.snapshot !== undefined) flags |= HAS_SNAPSHOT;
  if (message.reject) flags |= REJECT_FLAG;
  if (message.transfer) flags |= TRANSFER_FLAG;
  writer.byte(typeNumbers.get(message.type)!);
  writer.varint(flags);
  writer.varint(message.from);
  writer.varint(message.to);
  for (const name of numericFields) if (message[name] !== 0) writer.varint(message[name]);
  if (message.snapshot !== undefined) writeMetadata(writer, message.snapshot);
  if (message.entries.length === 0) return;
  writer.varint(message.entries.length);
  for (const { term, index, type, data } of message.entries) {
    writer.varint(term);
    writer.varint(index);
    writer.byte(entryTypes.indexOf(type));
    writer.varint(data.length);
    writer.data(data);
  }
}

function readMessage(reader: ByteReader): Message {
  const type = reader.oneOf(messageTypes, 'message type');
  const flags = reader.varint();
  if (flags >= FLAGS_END) throw new CorruptData(`unknown flags ${flags}`);
  const from = reader.varint();
  const to = reader.varint();
  const [term, logTerm, index, commit, rejectHint, context] = numericFields.map((_, i) =>
    flags & (1 << i) ? reader.varint() : 0,
  );
  const snapshot = flags & HAS_SNAPSHOT ? readMetadata(reader) : undefined;
  const entries = flags & HAS_ENTRIES ? readEntries(reader) : [];
  return {
    type,
    from,
    to,
    term: term!,
    logTerm: logTerm!,
    index: index!,
    entries,
    commit: commit!,
    reject: (flags & REJECT_FLAG) !== 0,
    rejectHint: rejectHint!,
    context: context!,
    transfer: (flags & TRANSFER_FLAG) !== 0,
    snapshot,
  };
}

function readEntries(reader: ByteReader): readonly Entry[] {
  return reader.list(() => {
    const term = reader.varint();
    const index = reader.varint();
    const type = reader.oneOf(entryTypes, 'entry type');
    return { term, index, type, data: reader.view(reader.varint()) };
  }, ENTRY_BYTES_MIN);
}

function writeMetadata(writer: MessageWriter, { index, term, conf }: SnapshotMetadata): void {
  writer.varint(index);
  writer.varint(term);
  writeConf(writer, conf);
}

function readMetadata(reader: ByteReader): SnapshotMetadata {
  return { index: reader.varint(), term: reader.varint(), conf: readConf(reader) };
}
