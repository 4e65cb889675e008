/**
 * Detects text encodings: UTF-8 or UTF-16, with or without a BOM, optionally gzipped.
 * `decodeText.ts` of `crucible check` uses the same detection for files of any length.
 *
 * Binary files are rejected with their type and a remedy. Invalid UTF-8 is rejected too, because
 * two different undecodable values would become the same replacement character.
 */

import { constants } from 'node:buffer';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { TextDecoder } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';

/** The input is not decodable text. The message does not include the file name. */
export class UndecodableText extends Error {}

const UNPACK_HINT = 'unpack it first';
/** Magic numbers of known unsupported formats, in hex, with their error messages. */
const unsupportedFormats: readonly (readonly [start: string, what: string])[] = [
  ['4a455053454e', 'is a binary Jepsen file: pass the history.edn or jepsen.log next to it'],
  ['504b0304', `is a zip archive: ${UNPACK_HINT}`],
  ['fd377a585a00', `is compressed with xz: ${UNPACK_HINT}`],
  ['28b52ffd', `is compressed with zstd: ${UNPACK_HINT}`],
  ['425a68', `is compressed with bzip2: ${UNPACK_HINT}`],
  ['fffe0000', 'is UTF-32: save it as UTF-8'],
  ['0000feff', 'is UTF-32: save it as UTF-8'],
];

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

export function encodingOf(head: Buffer): Encoding {
  if (head[0] === 0xff && head[1] === 0xfe) return 'utf-16le';
  if (head[0] === 0xfe && head[1] === 0xff) return 'utf-16be';
  // Input files start with ASCII, so in UTF-16 without a BOM every other byte is zero.
  if (head.length >= 4 && head[1] === 0 && head[3] === 0 && head[0] !== 0) return 'utf-16le';
  if (head.length >= 4 && head[0] === 0 && head[2] === 0 && head[1] !== 0) return 'utf-16be';
  return 'utf-8';
}

/** @throws UndecodableText if `head` is the start of a known binary format. */
export function rejectBinary(head: Buffer): void {
  const start = head.subarray(0, 8).toString('hex');
  const binary = unsupportedFormats.find(([magic]) => start.startsWith(magic));
  if (binary !== undefined) throw new UndecodableText(binary[1]);
  if (head.subarray(257, 262).toString('latin1') === 'ustar') {
    throw new UndecodableText(`is a tar archive: ${UNPACK_HINT}`);
  }
}

export function isGzip(head: Buffer): boolean {
  return head[0] === 0x1f && head[1] === 0x8b;
}

/** Returns the error for invalid UTF-8. `line` is the 1-based line on which `bytes` starts. */
export function invalidUtf8Error(bytes: Buffer, line: number): UndecodableText {
  const text = new TextDecoder('utf-8').decode(bytes);
  const badLine = line + text.slice(0, text.indexOf('\ufffd')).split('\n').length - 1;
  return new UndecodableText(`line ${badLine} is not valid UTF-8: save the file as UTF-8`);
}

const CHUNK_BYTES = 65_536;

function tooLarge(size: string, bytesMax: number): Error {
  return new Error(`the file has ${size} bytes; the limit is ${bytesMax}`);
}

/** Reads in chunks, since a pipe or a device has no size, and may have no end. */
function readBytes(path: string, bytesMax: number): Buffer {
  const descriptor = openSync(path, 'r');
  try {
    const { size } = fstatSync(descriptor);
    if (size > bytesMax) throw tooLarge(String(size), bytesMax);
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const chunks: Buffer[] = [];
    for (let total = 0; total <= bytesMax; total += chunks.at(-1)!.length) {
      const length = readSync(descriptor, chunk);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, length)));
    }
    throw tooLarge(`more than ${bytesMax}`, bytesMax);
  } finally {
    closeSync(descriptor);
  }
}

function unzipped(bytes: Buffer, bytesMax: number): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: bytesMax });
  } catch (error) {
    const isTooLarge = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE';
    throw isTooLarge ? tooLarge(`more than ${bytesMax} unpacked`, bytesMax) : error;
  }
}

/** Reads a small text file, without its BOM. Error messages do not include the file name. */
export function readText(
  path: string,
  bytesMax = constants.MAX_STRING_LENGTH,
  invalidBytes: 'reject' | 'replace' = 'reject',
): string {
  const bytes = readBytes(path, bytesMax);
  const content = isGzip(bytes) ? unzipped(bytes, bytesMax) : bytes;
  rejectBinary(content);
  const encoding = encodingOf(content);
  try {
    return new TextDecoder(encoding, {
      fatal: encoding === 'utf-8' && invalidBytes === 'reject',
    }).decode(content);
  } catch {
    throw invalidUtf8Error(content, 1);
  }
}

/** Returns the line end that a text uses throughout; undefined if it has none, or mixes them. */
export function lineEndOf(text: string): string | undefined {
  const [first, other] = new Set(text.match(/\r\n?|\n/g));
  return other === undefined ? first : undefined;
}

/** Encodes a text in the form of the file that it replaces, including its BOM and line ends. */
export function encodedLike(old: Buffer, text: string): Buffer {
  if (isGzip(old)) return gzipSync(encodedLike(gunzipSync(old), text));
  const encoding = encodingOf(old);
  const oldText = new TextDecoder(encoding, { ignoreBOM: true }).decode(old);
  const lineEnd = lineEndOf(oldText);
  const lines = lineEnd === undefined ? text : text.replaceAll(/\r\n?|\n/g, lineEnd);
  const content = oldText.startsWith('\ufeff') ? `\ufeff${lines}` : lines;
  const bytes = Buffer.from(content, encoding === 'utf-8' ? 'utf8' : 'utf16le');
  return encoding === 'utf-16be' ? bytes.swap16() : bytes;
}
