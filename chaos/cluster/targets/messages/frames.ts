/** What the decoders of the peer protocols share: frames, varints and the route of a message. */
import { Transform, type TransformCallback } from 'node:stream';

import type { MessageFields } from '../intercepted';

/** A message whose sender and receiver are still member ids. */
export type WireMessage = MessageFields<bigint>;

/** Decides on the messages that a protocol's proxy has decoded. */
export interface MessageRouter {
  /** Registers the connection that now carries the frames from one member to another. */
  open(from: bigint, to: bigint, outlet: FrameSplitter): void;
  /** Offers a message. `pass` forwards it at once; a later delivery writes `frame` to an outlet. */
  route(message: WireMessage, frame: Buffer, pass: () => void): void;
}

export interface FrameFormat {
  readonly headerBytes: number;
  /** Returns the length of the body that follows this header. */
  readonly bodyBytes: (header: Buffer) => number;
}

/** Cuts a stream into frames. Only the frames that are pushed back reach the other side. */
export class FrameSplitter extends Transform {
  private chunks: Buffer[] = [];
  private bufferedBytes = 0;
  private neededBytes = 0;

  constructor(
    private readonly format: FrameFormat,
    private readonly onFrame: (frame: Buffer) => void,
  ) {
    super();
  }

  /** Sends a frame onward, unless the connection has ended. */
  forward(frame: Buffer): void {
    if (!this.writableEnded && !this.destroyed) this.push(frame);
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    const { headerBytes, bodyBytes } = this.format;
    this.chunks.push(chunk);
    this.bufferedBytes += chunk.length;
    // A large frame is joined only once, when its last chunk has arrived.
    if (this.bufferedBytes < this.neededBytes) return done();
    let rest = Buffer.concat(this.chunks);
    for (;;) {
      this.neededBytes = headerBytes + (rest.length < headerBytes ? 0 : bodyBytes(rest));
      if (rest.length < this.neededBytes) break;
      this.onFrame(rest.subarray(0, this.neededBytes));
      rest = rest.subarray(this.neededBytes);
    }
    this.chunks = [rest];
    this.bufferedBytes = rest.length;
    done();
  }
}

/** Reads base-128 varints. Bytes beyond the end count as zero, so bad input cannot throw. */
export class VarintReader {
  constructor(
    private readonly bytes: Buffer,
    public position = 0,
  ) {}

  get isAtEnd(): boolean {
    return this.position >= this.bytes.length;
  }

  next(): bigint {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.bytes[this.position++] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  }
}
