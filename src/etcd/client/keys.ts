/** Lossless conversion between strings and bytes, and namespaces for keys under a prefix. */
import { isUtf8 } from 'node:buffer';
import type { FieldMappings } from '../../history';

/** The range end that selects all keys from the given key onwards. */
export const FROM_KEY = '\0';

const ESCAPE_BASE = 0xdc00;
/** Matches escaped bytes. The `u` flag excludes the second half of a surrogate pair. */
const ESCAPED_BYTES = /([\udc80-\udcff]+)/u;

/** Encodes as UTF-8, except that a lone surrogate becomes a raw byte (src/history/etcd.ts). */
export function toBuffer(text = ''): Buffer {
  if (!ESCAPED_BYTES.test(text)) return Buffer.from(text);
  const parts = text.split(ESCAPED_BYTES);
  return Buffer.concat(parts.map((part, i) => Buffer.from(part, i % 2 === 0 ? 'utf8' : 'latin1')));
}

/** Decodes bytes to a string; the inverse of `toBuffer`. */
export function toText(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  const utf16 = Buffer.allocUnsafe(2 * bytes.length);
  let utf16Bytes = 0;
  for (let offset = 0; offset < bytes.length;) {
    const byte = bytes[offset]!;
    const end = offset + (byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4);
    if (byte >= 0xc2 && isUtf8(bytes.subarray(offset, end))) {
      utf16Bytes += utf16.write(bytes.toString('utf8', offset, end), utf16Bytes, 'utf16le');
      offset = end;
    } else {
      utf16Bytes = utf16.writeUInt16LE(byte < 0x80 ? byte : ESCAPE_BASE + byte, utf16Bytes);
      offset += 1;
    }
  }
  return utf16.toString('utf16le', 0, utf16Bytes);
}

/** Returns the range end that selects all keys starting with `prefix`. */
export function prefixEnd(prefix: string): string {
  const end = toBuffer(prefix);
  const lastIndex = end.findLastIndex((byte) => byte < 0xff);
  if (lastIndex < 0) return FROM_KEY;
  end[lastIndex]! += 1;
  return toText(end.subarray(0, lastIndex + 1));
}

/** The mappings that the client applies to outgoing requests and incoming responses. */
export interface Namespace {
  readonly toStore: FieldMappings;
  readonly fromStore: FieldMappings;
}

/** Returns a namespace that prefixes keys and offsets revisions. Ranges stay in the prefix. */
export function namespaceOf(prefix: string, revisionOffset = 0): Namespace {
  return {
    toStore: {
      key: (key) => prefix + key,
      end: (end) => (end === FROM_KEY ? prefixEnd(prefix) : prefix + end),
      revision: (revision) => (revision > 0 ? revision + revisionOffset : revision),
    },
    fromStore: {
      // A key outside the prefix keeps its full name, so that the checker notices it.
      key: (key) => (key.startsWith(prefix) ? key.slice(prefix.length) : key),
      revision: (revision) => withoutOffset(revision, revisionOffset),
    },
  };
}

/** 0 means "no revision", so a real revision that the offset would turn into 0 becomes -1. */
export function withoutOffset(revision: number, offset: number): number {
  return revision - offset || (revision > 0 ? -1 : 0);
}
