/** Reads a snapshot file at any offset, buffering one chunk and verifying each chunk's checksum. */
import type { SnapshotMetadata } from '../raft/types';
import type { Checksum } from './crc32';
import type { DiskFile } from './disk';
import { CorruptionError } from './errors';
import {
  CHUNK_HEADER_BYTES,
  chunkIsIntact,
  chunkPosition,
  decodeFooter,
  decodeSnapshotHeader,
  FOOTER_BYTES,
  footerPosition,
  type SnapshotFileHeader,
} from './snapshotFormat';

export class SnapshotReader {
  /** Caches the last chunk read, which serves most small sequential reads. */
  private cachedChunk: { readonly n: number; readonly payload: Uint8Array } | undefined;

  private constructor(
    private readonly file: DiskFile,
    private readonly header: SnapshotFileHeader,
    /** Payload size in bytes. */
    readonly totalBytes: number,
    private readonly checksum: Checksum,
  ) {}

  /** Opens a snapshot file and validates its header, footer and size. Throws CorruptionError. */
  static open(file: DiskFile, checksum: Checksum): SnapshotReader {
    const header = decodeSnapshotHeader((offset, length) => file.read(offset, length), checksum);
    if (typeof header === 'string') throw new CorruptionError(file.path, 0, header);
    const at = Math.max(0, file.size - FOOTER_BYTES);
    const footer = decodeFooter(header, file.read(at, FOOTER_BYTES), checksum);
    if (footer === undefined) throw new CorruptionError(file.path, at, 'no valid footer');
    if (footerPosition(header, footer.totalBytes) !== at) {
      const reason = `the file size does not match the footer's ${footer.totalBytes} payload bytes`;
      throw new CorruptionError(file.path, at, reason);
    }
    return new SnapshotReader(file, header, footer.totalBytes, checksum);
  }

  get metadata(): SnapshotMetadata {
    return this.header.metadata;
  }

  /** Reads up to `lengthMax` payload bytes from `offset`. Throws CorruptionError. */
  read(offset: number, lengthMax: number): Uint8Array {
    const { chunkBytes } = this.header;
    const end = Math.min(this.totalBytes, offset + lengthMax);
    if (offset >= end) return new Uint8Array(0);
    const result = new Uint8Array(end - offset);
    for (let at = offset; at < end;) {
      const n = Math.floor(at / chunkBytes);
      const payload = this.chunk(n);
      const from = at - n * chunkBytes;
      const piece = payload.subarray(from, Math.min(payload.length, end - n * chunkBytes));
      result.set(piece, at - offset);
      at += piece.length;
    }
    return result;
  }

  /** Reads the whole payload. Throws CorruptionError at the first corrupt chunk. */
  verify(): void {
    const chunks = Math.ceil(this.totalBytes / this.header.chunkBytes);
    for (let n = 0; n < chunks; n++) this.chunk(n);
  }

  close(): void {
    this.cachedChunk = undefined;
    this.file.close();
  }

  private chunk(n: number): Uint8Array {
    if (this.cachedChunk?.n !== n) this.cachedChunk = { n, payload: this.load(n) };
    return this.cachedChunk.payload;
  }

  private load(n: number): Uint8Array {
    const { header, file } = this;
    const offset = n * header.chunkBytes;
    const length = Math.min(header.chunkBytes, this.totalBytes - offset);
    const position = chunkPosition(header, n);
    const bytes = file.read(position, CHUNK_HEADER_BYTES + length);
    const isComplete = bytes.length === CHUNK_HEADER_BYTES + length;
    if (!isComplete || !chunkIsIntact(header, offset, bytes, this.checksum)) {
      throw new CorruptionError(file.path, position, `chunk ${n} fails its checksum`);
    }
    return bytes.subarray(CHUNK_HEADER_BYTES);
  }
}
