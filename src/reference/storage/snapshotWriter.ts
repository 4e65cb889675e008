/**
 * Writes a snapshot chunk by chunk under a temporary name. Committing is atomic: sync the file,
 * rename it, then sync the directory. A crash in between leaves only a temporary file.
 */
import type { Checksum } from './crc32';
import type { Disk, DiskFile, SyncDone } from './disk';
import { assertUse, StorageError } from './errors';
import {
  CHUNK_HEADER_BYTES,
  chunkIsIntact,
  chunkPosition,
  encodeChunkHeader,
  encodeFooter,
  type SnapshotFileHeader,
} from './snapshotFormat';

export interface SnapshotTarget {
  readonly disk: Disk;
  readonly directory: string;
  readonly temporary: string;
  readonly final: string;
  readonly checksum: Checksum;
  /** Called when the snapshot is durable under its final name. */
  readonly installed: () => void;
  /** Called once when this writer has finished or was aborted. */
  readonly released: () => void;
}

/** Initial size of the write buffer, unless the chunk size is smaller. */
const INITIAL_BUFFER_BYTES = 4096;

export class SnapshotWriter {
  /** Buffers one chunk. It grows on demand, so that small snapshots stay cheap. */
  private buffer: Uint8Array;
  private buffered = 0;
  private state: 'writing' | 'committing' | 'ended' = 'writing';

  private constructor(
    private readonly target: SnapshotTarget,
    private readonly file: DiskFile,
    private readonly header: SnapshotFileHeader,
    private fullChunks: number,
    /** Expected final payload size; undefined if it is not known in advance. */
    private readonly expectedBytes: number | undefined,
  ) {
    this.buffer = new Uint8Array(Math.min(header.chunkBytes, INITIAL_BUFFER_BYTES));
  }

  static begin(
    target: SnapshotTarget,
    bytes: Uint8Array,
    header: SnapshotFileHeader,
    expectedBytes: number | undefined,
  ): SnapshotWriter {
    try {
      const file = target.disk.create(target.temporary);
      const writer = new SnapshotWriter(target, file, header, 0, expectedBytes);
      writer.abortOnError(() => file.append(bytes));
      return writer;
    } catch (error) {
      throw StorageError.from('beginning a snapshot', error);
    }
  }

  /** Resumes a partial file, keeping its intact full chunks and truncating the rest. */
  static resume(
    target: SnapshotTarget,
    file: DiskFile,
    header: SnapshotFileHeader,
    expectedBytes: number,
  ): SnapshotWriter {
    const { checksum } = target;
    const maxChunks = Math.floor(expectedBytes / header.chunkBytes);
    let chunks = 0;
    while (chunks < maxChunks) {
      const position = chunkPosition(header, chunks);
      const bytes = file.read(position, CHUNK_HEADER_BYTES + header.chunkBytes);
      const isFull = bytes.length === CHUNK_HEADER_BYTES + header.chunkBytes;
      if (!isFull || !chunkIsIntact(header, chunks * header.chunkBytes, bytes, checksum)) break;
      chunks++;
    }
    file.truncate(chunkPosition(header, chunks));
    return new SnapshotWriter(target, file, header, chunks, expectedBytes);
  }

  /** Number of payload bytes appended so far. */
  get offset(): number {
    return this.fullChunks * this.header.chunkBytes + this.buffered;
  }

  /** Appends payload bytes. Throws StorageError if the writer has ended or the disk fails. */
  append(chunk: Uint8Array): void {
    this.assertWriting();
    const limit = this.expectedBytes ?? Infinity;
    assertUse(
      this.offset + chunk.length <= limit,
      this.target.final,
      () => `${chunk.length} bytes at offset ${this.offset} exceed the snapshot size ${limit}`,
    );
    const { chunkBytes } = this.header;
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + chunkBytes - this.buffered);
      this.put(piece);
      at += piece.length;
      if (this.buffered === chunkBytes) this.flush();
    }
  }

  /** Makes the snapshot durable and visible, then calls `done`. */
  commit(done: SyncDone): void {
    this.assertWriting();
    const totalBytes = this.offset;
    assertUse(
      totalBytes === (this.expectedBytes ?? totalBytes),
      this.target.final,
      () => `the snapshot has ${totalBytes} bytes, but ${this.expectedBytes} were expected`,
    );
    if (this.buffered > 0) this.flush();
    const { header, target } = this;
    const footer = { chunks: Math.ceil(totalBytes / header.chunkBytes), totalBytes };
    this.abortOnError(() => this.file.append(encodeFooter(header, footer, target.checksum)));
    this.state = 'committing';
    const onSynced: SyncDone = (error) => {
      try {
        if (error !== undefined) throw error;
        this.rename(done);
      } catch (failure) {
        this.fail(done, failure);
      }
    };
    this.abortOnError(() => this.file.sync(onSynced));
  }

  /** Deletes the partial file. Does nothing after a commit has started or a previous abort. */
  abort(): void {
    if (this.state === 'writing') this.discard();
  }

  /** Closes the writer but keeps the partial file, so that it can be resumed after a restart. */
  suspend(): void {
    if (this.state !== 'writing') return;
    this.state = 'ended';
    this.file.close();
    this.target.released();
  }

  private put(piece: Uint8Array): void {
    const end = this.buffered + piece.length;
    if (end > this.buffer.length) {
      const size = Math.min(this.header.chunkBytes, Math.max(end, 2 * this.buffer.length));
      const larger = new Uint8Array(size);
      larger.set(this.buffer.subarray(0, this.buffered));
      this.buffer = larger;
    }
    this.buffer.set(piece, this.buffered);
    this.buffered = end;
  }

  private flush(): void {
    const payload = this.buffer.subarray(0, this.buffered);
    const { header, target } = this;
    const offset = this.fullChunks * header.chunkBytes;
    const head = encodeChunkHeader(header, offset, payload, target.checksum);
    this.abortOnError(() => this.file.append(head, payload));
    // A partial chunk is the last one. Leave it in `buffered`, so that `offset` stays right.
    if (this.buffered < header.chunkBytes) return;
    this.fullChunks++;
    this.buffered = 0;
  }

  private rename(done: SyncDone): void {
    const { disk, directory, temporary, final } = this.target;
    this.file.close();
    disk.rename(temporary, final);
    disk.syncDirectory(directory, (error) => {
      if (error !== undefined) return this.fail(done, error);
      this.state = 'ended';
      this.target.installed();
      this.target.released();
      done(undefined);
    });
  }

  private fail(done: SyncDone, error: unknown): void {
    this.discard();
    done(StorageError.from(`committing ${this.target.final}`, error));
  }

  private abortOnError(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.discard();
      throw StorageError.from(`writing ${this.target.temporary}`, error);
    }
  }

  private discard(): void {
    this.state = 'ended';
    this.file.close();
    try {
      const { disk, temporary } = this.target;
      if (disk.exists(temporary)) disk.remove(temporary);
    } catch {
      // Ignore the error; the file is removed when the store is next opened.
    }
    this.target.released();
  }

  private assertWriting(): void {
    assertUse(this.state === 'writing', this.target.final, () => `the writer is ${this.state}`);
  }
}
