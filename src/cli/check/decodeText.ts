/** Decodes a history file of any length chunk by chunk, from gzip, UTF-8 or UTF-16. */

import { isAscii } from 'node:buffer';
import { Readable } from 'node:stream';
import { TextDecoder } from 'node:util';
import { createGunzip } from 'node:zlib';
import {
  encodingOf,
  isGzip,
  invalidUtf8Error,
  rejectBinary,
  UndecodableText,
  type Encoding,
} from '../../base/runtime/textFile';

const HEAD_BYTES = 512;

/** Size of the chunks that gunzip emits; small chunks would add too much overhead. */
export const GUNZIP_CHUNK_BYTES = 1 << 20;

/** Passes chunks through, making the first one long enough to detect the file type. */
async function* withFullHeader(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of bytes) {
    if (head === undefined) {
      yield chunk;
      continue;
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    if (head.length < HEAD_BYTES) continue;
    yield head;
    head = undefined;
  }
  if (head !== undefined) yield head;
}

export interface TextChunk {
  readonly text: string;
  readonly lineEnds: number;
}

export async function* decodeText(bytes: AsyncIterable<Buffer>): AsyncGenerator<TextChunk> {
  let decoder: LineDecoder | undefined;
  const chunks = withFullHeader(bytes);
  for await (const chunk of chunks) {
    if (decoder === undefined && isGzip(chunk)) {
      yield* decodeText(gunzipChunks(chunk, chunks));
      return;
    }
    if (decoder === undefined) {
      rejectBinary(chunk);
      decoder = new LineDecoder(encodingOf(chunk));
    }
    yield decoder.decode(chunk);
  }
  if (decoder !== undefined) yield decoder.end();
}

async function* gunzipChunks(first: Buffer, rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  async function* allChunks(): AsyncGenerator<Buffer> {
    yield first;
    yield* rest;
  }
  const source = Readable.from(allChunks());
  const gunzip = createGunzip({ chunkSize: GUNZIP_CHUNK_BYTES });
  source.on('error', (error) => gunzip.destroy(error));
  try {
    for await (const chunk of source.pipe(gunzip)) yield chunk as Buffer;
  } catch (error) {
    if (!/^(?:Z_|ERR_)/.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
    throw new UndecodableText(`is a corrupt gzip file: ${(error as Error).message}`);
  }
}

/** Decodes chunks, and tracks the line number for decoding errors. */
class LineDecoder {
  private readonly decoder: TextDecoder;
  private lines = 1;
  private isAsciiSoFar: boolean;

  constructor(encoding: Encoding) {
    // JavaScript strings allow unpaired surrogates, so UTF-16 errors are not fatal.
    this.decoder = new TextDecoder(encoding, { fatal: encoding === 'utf-8' });
    this.isAsciiSoFar = encoding === 'utf-8';
  }

  decode(chunk: Buffer): TextChunk {
    try {
      // Most histories are ASCII, which needs no decoding and leaves no partial character.
      this.isAsciiSoFar &&= isAscii(chunk);
      const text = this.isAsciiSoFar
        ? chunk.toString('latin1')
        : this.decoder.decode(chunk, { stream: true });
      const lineEnds = lineEndsIn(chunk);
      this.lines += lineEnds;
      return { text, lineEnds };
    } catch {
      throw invalidUtf8Error(chunk, this.lines);
    }
  }

  /** Flushes the decoder. A killed run may have left a partial character in the last line. */
  end(): TextChunk {
    try {
      return { text: this.decoder.decode(), lineEnds: 0 };
    } catch {
      return { text: '\ufffd', lineEnds: 0 };
    }
  }
}

/**
 * Counts newline bytes. In UTF-16 that can overcount, which is fine for error messages. Files are
 * long, so this handles four bytes at a time, with one sum per byte and no branches.
 */
function lineEndsIn(bytes: Buffer): number {
  let count = 0;
  let at = 0;
  for (; (bytes.byteOffset + at) & 3 && at < bytes.length; at++) if (bytes[at] === 10) count++;
  const words = new Uint32Array(bytes.buffer, bytes.byteOffset + at, (bytes.length - at) >> 2);
  for (let i = 0; i < words.length;) {
    let sums = 0;
    // Stop after 127 words, so that `sums` never sets its sign bit and stays a small integer.
    for (const end = Math.min(i + 127, words.length); i < end; i++) {
      const xored = words[i]! ^ 0x0a0a0a0a;
      // Adds 1 to each byte of `sums` for which the input byte is a newline.
      sums += (~(((xored & 0x7f7f7f7f) + 0x7f7f7f7f) | xored | 0x7f7f7f7f) >>> 7) & 0x01010101;
    }
    count += (sums & 255) + ((sums >>> 8) & 255) + ((sums >>> 16) & 255) + (sums >>> 24);
  }
  for (at += 4 * words.length; at < bytes.length; at++) if (bytes[at] === 10) count++;
  return count;
}
