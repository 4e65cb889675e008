/**
 * A member's snapshot files: finished, being written, and at most one being received. A snapshot
 * becomes visible, and is complete, once its file is durable under its final name.
 *
 * Receiving can resume after a disconnect or restart, even from another member. A snapshot's bytes
 * must therefore depend only on its index, term, configuration and size.
 */
import type { Index, SnapshotMetadata } from '../raft/types';
import { sameConf } from './confCodec';
import { checksumOf, type Checksum } from './crc32';
import type { Disk } from './disk';
import { assertUse, CorruptionError, StorageError } from './errors';
import {
  CHUNK_BYTES_LIMIT,
  decodeSnapshotHeader,
  encodeSnapshotHeader,
  type SnapshotFileHeader,
} from './snapshotFormat';
import { SnapshotReader } from './snapshotReader';
import { SnapshotWriter, type SnapshotTarget } from './snapshotWriter';

export type { SnapshotReader, SnapshotWriter };

export const SNAPSHOT_CHUNK_BYTES = 256 * 1024;

export interface SnapshotStoreOptions {
  /** Called for each corrupt file that is found when the store is opened. */
  readonly onDamage?: ((error: CorruptionError) => void) | undefined;
  /** Payload bytes per checksummed chunk; a writer buffers one chunk. Default 256 KiB. */
  readonly chunkBytes?: number | undefined;
}

/** A snapshot writer that continues where an interrupted transfer of the snapshot stopped. */
export type ResumableWriter = SnapshotWriter;

interface Receiving {
  readonly metadata: SnapshotMetadata;
  readonly totalBytes: number;
  readonly writer: SnapshotWriter;
}

export class SnapshotStore {
  /** Finished snapshots that are not known to be corrupt, oldest first. */
  private finished: SnapshotMetadata[] = [];
  private readonly damagedFiles: CorruptionError[] = [];
  private readonly activeWriters = new Set<SnapshotWriter>();
  private receiving: Receiving | undefined;
  private readonly checksum: Checksum;

  private constructor(
    private readonly disk: Disk,
    private readonly directory: string,
    private readonly chunkBytes: number,
  ) {
    this.checksum = checksumOf(disk);
  }

  /**
   * Opens or creates `directory` and verifies the newest snapshot, falling back to older ones if it
   * is corrupt. Throws StorageError if the disk fails.
   */
  static open(disk: Disk, directory: string, options: SnapshotStoreOptions = {}): SnapshotStore {
    const chunkBytes = options.chunkBytes ?? SNAPSHOT_CHUNK_BYTES;
    assertUse(
      chunkBytes > 0 && chunkBytes <= CHUNK_BYTES_LIMIT,
      directory,
      () => `chunkBytes ${chunkBytes} is not in 1..${CHUNK_BYTES_LIMIT}`,
    );
    const store = new SnapshotStore(disk, directory, chunkBytes);
    try {
      disk.createDirectory(directory);
      store.scan();
    } catch (error) {
      throw StorageError.from(`opening the snapshots in ${directory}`, error);
    }
    for (const damage of store.damagedFiles) options.onDamage?.(damage);
    return store;
  }

  /** The snapshot files that were found corrupt at startup. They are kept for inspection. */
  get damaged(): readonly CorruptionError[] {
    return this.damagedFiles;
  }

  /** Bytes of all files in the directory. */
  get bytes(): number {
    return this.disk.list(this.directory).reduce((sum, name) => sum + this.sizeOf(name), 0);
  }

  /** Returns the newest finished snapshot, optionally among those that `matches` accepts. */
  newest(matches?: (snapshot: SnapshotMetadata) => boolean): SnapshotMetadata | undefined {
    if (matches !== undefined) return this.finished.filter(matches).pop();
    return this.finished[this.finished.length - 1];
  }

  /** Starts writing a snapshot of this member's own state. */
  create(metadata: SnapshotMetadata): SnapshotWriter {
    const { bytes, header } = this.headerOf(metadata);
    const temporary = this.path(metadata, 'creating');
    return this.track(metadata, temporary, (target) =>
      SnapshotWriter.begin(target, bytes, header, undefined),
    );
  }

  /** Opens a snapshot. Throws StorageError if it is missing, CorruptionError if it is corrupt. */
  open(metadata: SnapshotMetadata): SnapshotReader {
    try {
      return this.readerOf(this.path(metadata, 'snap'));
    } catch (error) {
      throw StorageError.from(`opening the snapshot at ${metadata.index}`, error);
    }
  }

  /** Starts or resumes receiving a snapshot, and discards any other partly received one. */
  receive(metadata: SnapshotMetadata, totalBytes: number): ResumableWriter {
    const current = this.receiving;
    if (current && current.totalBytes === totalBytes && isSameSnapshot(current.metadata, metadata))
      return current.writer;
    current?.writer.abort();
    const temporary = this.path(metadata, `${totalBytes}.receiving`);
    try {
      this.removeWhere((name) => name.endsWith('.receiving') && !temporary.endsWith(`/${name}`));
      const writer = this.track(metadata, temporary, (target) => {
        const { bytes, header } = this.headerOf(metadata);
        return (
          this.resume(target, header, totalBytes) ??
          SnapshotWriter.begin(target, bytes, header, totalBytes)
        );
      });
      this.receiving = { metadata, totalBytes, writer };
      return writer;
    } catch (error) {
      throw StorageError.from(`receiving the snapshot at ${metadata.index}`, error);
    }
  }

  /**
   * Keeps only the newest `count` snapshots at or below `index`; open readers are unaffected. Later
   * snapshots are kept, because they were received and may be about to be installed.
   */
  retain(count: number, index: Index): void {
    assertUse(count >= 0, this.directory, () => `cannot retain ${count} snapshots`);
    const candidates = this.finished.filter((metadata) => metadata.index <= index);
    const newest = candidates[candidates.length - 1];
    if (newest === undefined) return;
    const retained = this.finished.slice(Math.max(0, candidates.length - count));
    const keptNames = new Set(retained.map((metadata) => fileName(metadata)));
    try {
      this.removeWhere(
        (name) => name.endsWith('.snap') && !keptNames.has(name) && name <= fileName(newest),
      );
    } catch (error) {
      throw StorageError.from('removing old snapshots', error);
    }
    this.finished = retained;
  }

  /** Removes one finished snapshot, if it exists; open readers are unaffected. */
  remove(metadata: SnapshotMetadata): void {
    const removedName = fileName(metadata);
    try {
      this.removeWhere((name) => name === removedName);
    } catch (error) {
      throw StorageError.from(`removing the snapshot at ${metadata.index}`, error);
    }
    this.finished = this.finished.filter((other) => fileName(other) !== removedName);
  }

  /** Closes all writers. A partly received snapshot stays on disk and can be resumed. */
  close(): void {
    this.receiving?.writer.suspend();
    for (const writer of [...this.activeWriters]) writer.abort();
  }

  private scan(): void {
    this.removeWhere((name) => name.endsWith('.creating'));
    const names = this.disk.list(this.directory).filter((name) => SNAPSHOT_NAME.test(name));
    // A killed process may have renamed a snapshot without syncing its new name.
    if (names.length > 0) this.disk.syncDirectoryNow(this.directory);
    // File names sort by (index, term). Only the newest intact snapshot is fully verified.
    for (const name of [...names].reverse()) {
      try {
        const reader = this.readerOf(`${this.directory}/${name}`);
        try {
          if (this.finished.length === 0) reader.verify();
        } finally {
          reader.close();
        }
        this.finished.unshift(reader.metadata);
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        this.damagedFiles.push(error);
      }
    }
  }

  private readerOf(path: string): SnapshotReader {
    const file = this.disk.open(path);
    try {
      const reader = SnapshotReader.open(file, this.checksum);
      if (path.endsWith(`/${fileName(reader.metadata)}`)) return reader;
      throw new CorruptionError(path, 0, `its name does not match index ${reader.metadata.index}`);
    } catch (error) {
      file.close();
      throw error;
    }
  }

  private track(
    metadata: SnapshotMetadata,
    temporary: string,
    makeWriter: (target: SnapshotTarget) => SnapshotWriter,
  ): SnapshotWriter {
    const { disk, directory, checksum } = this;
    const final = this.path(metadata, 'snap');
    // A writer that fails during creation is released before this variable is assigned.
    let writer: SnapshotWriter | undefined = undefined;
    writer = makeWriter({
      disk,
      directory,
      temporary,
      final,
      checksum,
      installed: () => this.install(metadata),
      released: () => writer && this.release(writer),
    });
    this.activeWriters.add(writer);
    return writer;
  }

  private resume(
    target: SnapshotTarget,
    header: SnapshotFileHeader,
    totalBytes: number,
  ): SnapshotWriter | undefined {
    if (!this.disk.exists(target.temporary)) return undefined;
    const file = this.disk.open(target.temporary);
    const existing = decodeSnapshotHeader((at, length) => file.read(at, length), this.checksum);
    if (typeof existing === 'string' || existing.crc !== header.crc) {
      file.close();
      return undefined;
    }
    return SnapshotWriter.resume(target, file, header, totalBytes);
  }

  private install(metadata: SnapshotMetadata): void {
    const name = fileName(metadata);
    this.finished = this.finished
      .filter((other) => fileName(other) !== name)
      .concat(metadata)
      .sort((a, b) => a.index - b.index || a.term - b.term);
  }

  private release(writer: SnapshotWriter): void {
    this.activeWriters.delete(writer);
    if (this.receiving?.writer === writer) this.receiving = undefined;
  }

  private headerOf(metadata: SnapshotMetadata): ReturnType<typeof encodeSnapshotHeader> {
    return encodeSnapshotHeader(metadata, this.chunkBytes, this.checksum);
  }

  private path(metadata: SnapshotMetadata, extension: string): string {
    return `${this.directory}/${baseName(metadata)}.${extension}`;
  }

  private sizeOf(name: string): number {
    const file = this.disk.open(`${this.directory}/${name}`);
    const { size } = file;
    file.close();
    return size;
  }

  private removeWhere(shouldRemove: (name: string) => boolean): void {
    for (const name of this.disk.list(this.directory)) {
      if (shouldRemove(name)) this.disk.remove(`${this.directory}/${name}`);
    }
  }
}

const SNAPSHOT_NAME = /^[0-9a-f]{14}-[0-9a-f]{14}\.snap$/;

function baseName({ index, term }: SnapshotMetadata): string {
  const hex = (value: number): string => value.toString(16).padStart(14, '0');
  return `${hex(index)}-${hex(term)}`;
}

function fileName(metadata: SnapshotMetadata): string {
  return `${baseName(metadata)}.snap`;
}

function isSameSnapshot(a: SnapshotMetadata, b: SnapshotMetadata): boolean {
  return a.index === b.index && a.term === b.term && sameConf(a.conf, b.conf);
}
