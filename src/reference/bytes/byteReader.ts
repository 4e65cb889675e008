/** Decodes binary data. Never reads out of bounds, and validates lengths before allocating. */
import { sliceBytes, stringOfBytes } from './byteStrings';

/** Thrown when encoded data is corrupt. The message says what is wrong and where. */
export class CorruptData extends Error {
  override readonly name = 'CorruptData';
}

/** Decodes the output of a `ByteWriter`. Throws CorruptData for malformed input. */
export class ByteReader {
  constructor(
    private readonly source: Uint8Array,
    private at = 0,
    private readonly end: number = source.length,
  ) {}

  get offset(): number {
    return this.at;
  }

  get remaining(): number {
    return this.end - this.at;
  }

  byte(): number {
    if (this.at >= this.end) throw this.truncatedError('a byte');
    return this.source[this.at++]!;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new CorruptData(`invalid boolean ${value} at byte ${this.at - 1}`);
    return value === 1;
  }

  /** Reads four bytes, little-endian. */
  uint32(): number {
    if (this.remaining < 4) throw this.truncatedError('a 32-bit number');
    const { source, at } = this;
    this.at += 4;
    const low = source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16);
    return (low | (source[at + 3]! << 24)) >>> 0;
  }

  varint(): number {
    const first = this.byte();
    if (first < 0x80) return first;
    let value = first & 0x7f;
    let scale = 0x80;
    for (let i = 1; i < 8; i++) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0) throw new CorruptData(`overlong number at byte ${this.at - 1}`);
        if (!Number.isSafeInteger(value)) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new CorruptData(`number above 2^53 at byte ${this.at}`);
  }

  signed(): number {
    const value = this.varint();
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  int64(): bigint {
    if (this.remaining < 8) throw this.truncatedError('a 64-bit number');
    const view = new DataView(this.source.buffer, this.source.byteOffset + this.at, 8);
    this.at += 8;
    return view.getBigInt64(0);
  }

  string(): string {
    const length = this.readLength('a string');
    const text = stringOfBytes(this.source, this.at, this.at + length);
    this.at += length;
    return text;
  }

  /** Reads length-prefixed bytes: a copy if they are small, otherwise a view of the source. */
  bytes(): Uint8Array {
    const length = this.readLength('bytes');
    const bytes = sliceBytes(this.source, this.at, this.at + length);
    this.at += length;
    return bytes;
  }

  /** Reads `length` bytes as a view of the source, without copying. */
  view(length: number): Uint8Array {
    if (length > this.remaining) throw this.truncatedError(`a part of ${length} bytes`);
    const bytes = this.source.subarray(this.at, this.at + length);
    this.at += length;
    return bytes;
  }

  /**
   * Reads a length-prefixed list. Each item takes at least `bytesMin` bytes, so a corrupt count
   * cannot cause a large allocation or a long loop.
   */
  list<T>(read: () => T, bytesMin = 1): T[] {
    const count = this.varint();
    if (count * bytesMin > this.remaining) {
      throw new CorruptData(`a list of ${count} items does not fit in ${this.remaining} bytes`);
    }
    const items: T[] = [];
    for (let i = 0; i < count; i++) items.push(read());
    return items;
  }

  /** Reads one byte and returns the element of `names` at that index. */
  oneOf<T>(names: readonly T[], label: string): T {
    const number = this.byte();
    const name = names[number];
    if (name === undefined) throw new CorruptData(`unknown ${label} code ${number}`);
    return name;
  }

  /** Throws if any bytes remain unread. */
  finish(): void {
    if (this.at !== this.end) {
      throw new CorruptData(`${this.remaining} unexpected trailing bytes after byte ${this.at}`);
    }
  }

  private readLength(label: string): number {
    const length = this.varint();
    if (length > this.remaining) {
      throw new CorruptData(
        `${label} of ${length} bytes at byte ${this.at} exceeds the remaining ${this.remaining}`,
      );
    }
    return length;
  }

  private truncatedError(label: string): CorruptData {
    return new CorruptData(`${label} is missing at byte ${this.at} of ${this.end}`);
  }
}
