/**
 * Takes a client's RST_STREAM frames out of an HTTP/2 connection, and reports them instead.
 *
 * nghttp2 ends a connection after 1,000 resets in quick succession, and before version 22.10 Node
 * cannot change that limit. Streams that the server closes itself do not count.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { FRAME_HEAD_BYTES, FrameType, PREFACE_BYTES } from './http2Frames';

/** The first resets pass, since nghttp2 frees a stream's slot sooner than we can. */
const PASSED_RESETS_MAX = 900;
const RESET_PAYLOAD_BYTES = 4;
const STREAM_ID_MASK = 0x7fff_ffff;

/** Finds the resets in the bytes that a client sends, wherever those are split. */
export class ResetScanner {
  /** The start of a frame's head, whose end has not arrived yet. */
  private partialHead: Buffer = Buffer.alloc(0);
  /** Bytes until the next frame's head, and whether they belong to a frame that is taken out. */
  private remainingBytes = PREFACE_BYTES;
  private isRemoving = false;
  private lastOpenedId = 0;
  private passedResets = 0;

  constructor(
    private readonly pass: (bytes: Buffer) => void,
    private readonly onReset: (streamId: number) => void,
  ) {}

  feed(received: Buffer): void {
    const { partialHead } = this;
    const bytes = partialHead.length === 0 ? received : Buffer.concat([partialHead, received]);
    let [at, passFrom] = [0, 0];
    for (;;) {
      const skipped = Math.min(this.remainingBytes, bytes.length - at);
      this.remainingBytes -= skipped;
      at += skipped;
      if (this.isRemoving) passFrom = at;
      if (bytes.length - at < FRAME_HEAD_BYTES) break;
      const streamId = bytes.readUInt32BE(at + 5) & STREAM_ID_MASK;
      const payloadBytes = bytes.readUIntBE(at, 3);
      this.remainingBytes = FRAME_HEAD_BYTES + payloadBytes;
      this.isRemoving = this.removes(bytes[at + 3]!, streamId, payloadBytes);
      if (!this.isRemoving) continue;
      if (at > passFrom) this.pass(bytes.subarray(passFrom, at));
      this.onReset(streamId);
    }
    if (at > passFrom) this.pass(bytes.subarray(passFrom, at));
    // The copy lets go of the large buffer that the socket has read into.
    this.partialHead = Buffer.from(bytes.subarray(at));
  }

  /** A malformed reset passes, so that nghttp2 rejects it. */
  private removes(type: number, streamId: number, payloadBytes: number): boolean {
    if (type === FrameType.headers) this.lastOpenedId = Math.max(this.lastOpenedId, streamId);
    if (type !== FrameType.reset || payloadBytes !== RESET_PAYLOAD_BYTES) return false;
    const wasOpened = streamId > 0 && streamId <= this.lastOpenedId;
    return wasOpened && ++this.passedResets > PASSED_RESETS_MAX;
  }
}

/** Returns a stream that stands for the socket, without the resets that `onReset` gets. */
export function withoutResets(socket: Socket, onReset: (streamId: number) => void): Duplex {
  const filtered = new Duplex({
    read: () => void socket.resume(),
    write: (bytes: Buffer, _, done) => void socket.write(bytes, done),
    writev(chunks, done) {
      socket.cork();
      for (const [i, { chunk }] of chunks.entries()) {
        socket.write(chunk as Buffer, i === chunks.length - 1 ? done : undefined);
      }
      socket.uncork();
    },
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  const pass = (bytes: Buffer): void => {
    if (!filtered.push(bytes)) socket.pause();
  };
  const scanner = new ResetScanner(pass, onReset);
  const destroy = (): void => void filtered.destroy();
  socket.on('data', (bytes: Buffer) => scanner.feed(bytes));
  socket.on('end', destroy).on('error', destroy).on('close', destroy);
  return filtered;
}
