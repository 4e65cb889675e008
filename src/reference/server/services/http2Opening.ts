/**
 * Reads the first frames of an HTTP/2 connection before Node's implementation takes over.
 *
 * etcd 3.4 clients (including etcdctl) send a full URL as the `:authority` of single-endpoint
 * requests: `endpoint status`, `endpoint hashkv`, `defrag`, `move-leader`. etcd accepts that, but
 * Node always resets the stream with PROTOCOL_ERROR. These clients open a connection per request,
 * so it is enough to replace the first request's authority, which no service reads.
 *
 * A client sends its first request only after the server's SETTINGS, so empty SETTINGS are sent
 * from here. Invariant: the bytes handed over look like a fresh connection; in particular, they
 * omit the client's acknowledgement of those SETTINGS.
 */
import { FRAME_HEAD_BYTES, FrameType, PREFACE_BYTES } from './http2Frames';

/** The largest HTTP/2 frame that a client may send before SETTINGS allow larger ones. */
const FRAME_BYTES_MAX = 16_384;
const Flag = { ack: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;
/** Index of `:authority` in the static table of HPACK. */
const AUTHORITY_INDEX = 1;
/**
 * The replacement authority. It is as short as possible, because the server's HPACK table must
 * never evict an entry before the client's table, which holds the longer original.
 */
const shortAuthority = Buffer.concat([Buffer.from([1]), Buffer.from('m')]);

/** Buffer limit before the gRPC server takes over. A client that obeys flow control sends less. */
const OPENING_BYTES_MAX = 128 * 1024;

export const emptySettings: Buffer = frame(FrameType.settings, 0, Buffer.alloc(0));

export interface OpeningResult {
  /** Bytes to write to the client now. */
  readonly reply: Buffer;
  /** Bytes that the gRPC server must read first; undefined until the opening is complete. */
  readonly handOver: Buffer | undefined;
}

/** Reads a new connection's first frames. The caller must first send `emptySettings`. */
export class Http2Opening {
  private unreadBytes = Buffer.alloc(0);
  private readonly bufferedFrames: Buffer[] = [];
  private bufferedBytes = 0;
  private reply: Buffer[] = [];
  private hasPreface = false;
  private hasRequest = false;
  private isAcknowledged = false;

  feed(bytes: Buffer): OpeningResult {
    this.unreadBytes = Buffer.concat([this.unreadBytes, bytes]);
    this.reply = [];
    const isComplete = this.readFrames();
    const reply = Buffer.concat(this.reply);
    return {
      reply,
      handOver: isComplete ? Buffer.concat([...this.bufferedFrames, this.unreadBytes]) : undefined,
    };
  }

  /** Reads buffered frames. Returns true after the first request, or on oversized input. */
  private readFrames(): boolean {
    if (!this.hasPreface) {
      if (this.unreadBytes.length < PREFACE_BYTES) return false;
      this.bufferFrame(this.take(PREFACE_BYTES));
      this.hasPreface = true;
    }
    while (!(this.hasRequest && this.isAcknowledged)) {
      if (this.unreadBytes.length < FRAME_HEAD_BYTES) return false;
      const length = this.unreadBytes.readUIntBE(0, 3);
      if (length > FRAME_BYTES_MAX || this.bufferedBytes > OPENING_BYTES_MAX) return true;
      if (this.unreadBytes.length < FRAME_HEAD_BYTES + length) return false;
      this.readFrame(this.take(FRAME_HEAD_BYTES + length));
    }
    return true;
  }

  private readFrame(frameBytes: Buffer): void {
    const type = frameBytes[3];
    const flags = frameBytes[4]!;
    const isAck = (flags & Flag.ack) !== 0;
    if (type === FrameType.settings && isAck && !this.isAcknowledged) {
      this.isAcknowledged = true;
    } else if (type === FrameType.ping && !isAck) {
      this.reply.push(frame(FrameType.ping, Flag.ack, frameBytes.subarray(FRAME_HEAD_BYTES)));
    } else if (type === FrameType.headers && !this.hasRequest) {
      this.hasRequest = true;
      this.bufferFrame(withShortAuthority(frameBytes));
    } else {
      this.bufferFrame(frameBytes);
    }
  }

  private bufferFrame(bytes: Buffer): void {
    this.bufferedFrames.push(bytes);
    this.bufferedBytes += bytes.length;
  }

  private take(length: number): Buffer {
    const taken = this.unreadBytes.subarray(0, length);
    this.unreadBytes = this.unreadBytes.subarray(length);
    return taken;
  }
}

/** Builds a connection-level frame (stream 0). */
function frame(type: number, flags: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  return Buffer.concat([head, payload]);
}

/** Returns the HEADERS frame with its authority replaced, or unchanged if it has none. */
function withShortAuthority(frameBytes: Buffer): Buffer {
  const flags = frameBytes[4]!;
  if ((flags & Flag.endHeaders) === 0) return frameBytes;
  const isPadded = (flags & Flag.padded) !== 0;
  const begin = FRAME_HEAD_BYTES + (isPadded ? 1 : 0) + ((flags & Flag.priority) !== 0 ? 5 : 0);
  const end = frameBytes.length - (isPadded ? (frameBytes[FRAME_HEAD_BYTES] ?? 0) : 0);
  const span = authorityIn(frameBytes, begin, end);
  if (span === undefined) return frameBytes;
  const rewritten = Buffer.concat([
    frameBytes.subarray(0, span.from),
    shortAuthority,
    frameBytes.subarray(span.to),
  ]);
  rewritten.writeUIntBE(rewritten.length - FRAME_HEAD_BYTES, 0, 3);
  return rewritten;
}

/**
 * Locates the value of a literal `:authority` in a header block (RFC 7541, section 6). Only the
 * block's structure is parsed, so no HPACK table is needed. Malformed blocks are left to Node.
 */
function authorityIn(
  bytes: Buffer,
  begin: number,
  end: number,
): { readonly from: number; readonly to: number } | undefined {
  let pos = begin;
  while (pos < end) {
    const firstByte = bytes[pos]!;
    const isIndexed = (firstByte & 0x80) !== 0;
    const isTableSize = (firstByte & 0xe0) === 0x20;
    const prefixBits = isIndexed ? 7 : (firstByte & 0x40) !== 0 ? 6 : isTableSize ? 5 : 4;
    const index = integerAt(bytes, pos, prefixBits);
    pos = index.next;
    if (isIndexed || isTableSize) continue;
    if (index.value === 0) pos = afterString(bytes, pos);
    const to = afterString(bytes, pos);
    if (to > end) return undefined;
    if (index.value === AUTHORITY_INDEX) return to === pos + 1 ? undefined : { from: pos, to };
    pos = to;
  }
  return undefined;
}

function afterString(bytes: Buffer, pos: number): number {
  const length = integerAt(bytes, pos, 7);
  return length.next + length.value;
}

/** Decodes an HPACK prefix integer (RFC 7541, section 5.1). */
function integerAt(
  bytes: Buffer,
  pos: number,
  prefixBits: number,
): { readonly value: number; readonly next: number } {
  const max = 2 ** prefixBits - 1;
  let value = (bytes[pos] ?? 0) & max;
  let next = pos + 1;
  if (value < max) return { value, next };
  for (let factor = 1; next < bytes.length && factor < 2 ** 28; factor *= 128) {
    const byte = bytes[next++]!;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) break;
  }
  return { value, next };
}
