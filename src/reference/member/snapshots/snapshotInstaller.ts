/**
 * Installs a snapshot from the leader in the background. It is loaded into a second store, one
 * chunk per event loop turn. Only then is the Raft core told, so switching stores is instant.
 *
 * A crash leaves the old state or the new one. The new store is durable before the core may accept
 * the snapshot, and becomes the one that a restart opens only after the log records the snapshot.
 * Until then, the snapshot file is kept so that recovery can start again from it.
 */
import type { Restorer, StateMachine } from '../../kv';
import type { Index, SnapshotMetadata } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { SnapshotReader, SnapshotStore } from '../../storage/snapshotStore';
import { SNAPSHOTS_KEPT } from './snapshotTaker';

/** Bytes loaded into the new store per event loop turn. */
const READ_BYTES = 256 * 1024;

interface Preparation {
  readonly snapshot: SnapshotMetadata;
  readonly reader: SnapshotReader;
  readonly restorer: Restorer;
  readonly done: () => void;
  offset: number;
  isReady: boolean;
}

export class SnapshotInstaller {
  private current: Preparation | undefined;

  constructor(
    private readonly machine: StateMachine,
    private readonly snapshots: SnapshotStore,
    private readonly runtime: Runtime,
    private readonly failed: (error: unknown) => void,
  ) {}

  /** Loads a snapshot, discarding any earlier one. Calls `done` when `install` may be called. */
  prepare(snapshot: SnapshotMetadata, done: () => void): void {
    this.drop();
    try {
      const reader = this.snapshots.open(snapshot);
      const restorer = this.machine.restorer();
      this.current = { snapshot, reader, restorer, done, offset: 0, isReady: false };
    } catch (error) {
      this.failed(error);
      return;
    }
    this.scheduleStep(this.current);
  }

  /** Replaces the state with the prepared snapshot. */
  install(snapshot: SnapshotMetadata): void {
    const { current } = this;
    if (current?.isReady !== true || current.snapshot.index !== snapshot.index) {
      throw new Error(`the snapshot at index ${snapshot.index} was not prepared`);
    }
    this.current = undefined;
    current.restorer.adopt();
  }

  /** Makes the new store permanent and prunes files. Call once the log has the snapshot. */
  settle({ index }: SnapshotMetadata): void {
    this.machine.durability?.claim();
    this.pruneFiles(index);
  }

  /**
   * Discards a snapshot that the core did not install, because the log caught up meanwhile or its
   * sender no longer leads. Only that file is removed, as the log still depends on an older one.
   * `isOwn` says that the member took the same snapshot itself, and therefore needs the file.
   */
  discard(snapshot: SnapshotMetadata, isOwn = false): void {
    if (this.current?.snapshot.index === snapshot.index) this.drop();
    if (isOwn) return;
    try {
      this.snapshots.remove(snapshot);
    } catch (error) {
      this.failed(error);
    }
  }

  stop(): void {
    this.drop();
  }

  private pruneFiles(index: Index): void {
    try {
      this.snapshots.retain(this.machine.durability === undefined ? SNAPSHOTS_KEPT : 0, index);
    } catch (error) {
      this.failed(error);
    }
  }

  private drop(): void {
    const { current } = this;
    this.current = undefined;
    if (current === undefined) return;
    if (!current.isReady) current.reader.close();
    current.restorer.abort();
  }

  /** Schedules loading the next chunk, after waiting for the store to flush if it is behind. */
  private scheduleStep(preparation: Preparation): void {
    const next = (): void => this.runtime.defer(() => this.step(preparation));
    const { durability } = preparation.restorer;
    if (durability?.backlogged === true) durability.whenDrained(next);
    else next();
  }

  private step(preparation: Preparation): void {
    if (this.current !== preparation) return;
    const { reader, restorer, offset } = preparation;
    try {
      if (offset < reader.totalBytes) {
        const chunk = reader.read(offset, READ_BYTES);
        restorer.write(chunk);
        preparation.offset += chunk.length;
        this.scheduleStep(preparation);
        return;
      }
      restorer.complete();
      if (restorer.durability === undefined) this.ready(preparation);
      else {
        restorer.durability.sync((error) => {
          if (error === undefined) this.ready(preparation);
          else if (this.current === preparation) this.failed(error);
        });
      }
    } catch (error) {
      this.drop();
      this.failed(error);
    }
  }

  private ready(preparation: Preparation): void {
    if (this.current !== preparation) return;
    preparation.reader.close();
    preparation.isReady = true;
    preparation.done();
  }
}
