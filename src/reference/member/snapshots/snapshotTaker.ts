/**
 * Compacts the Raft log, after first making the applied state durable.
 *
 * This is triggered by the number of entries or log bytes since the last time. An on-disk state
 * only needs a sync (a checkpoint), and writes a snapshot only for a follower; an in-memory state
 * always writes one. The log kept for slow followers is limited in bytes (disk space) and entries
 * (replay time). A snapshot reads a consistent view, chunk by chunk, while writes continue. It is
 * written at disk speed, so a slow follower cannot pin the view.
 */
import type { Durability, Revision, SnapshotSource, StateMachine } from '../../kv';
import type { ConfState, Index, SnapshotMetadata } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { DiskError } from '../../storage/disk';
import type { LogStore } from '../../storage/logStore';
import type { SnapshotStore, SnapshotWriter } from '../../storage/snapshotStore';
import type { ResolvedDriverOptions } from '../driverOptions';

export interface SnapshotTakerHandlers {
  /** The membership at the applied index. */
  readonly conf: () => ConfState;
  /** Returns the index of the oldest snapshot being sent, or undefined if there is none. */
  readonly holdIndex: () => Index | undefined;
  readonly failed: (error: unknown) => void;
}

/** Number of snapshot files kept for an in-memory state, which needs one to restart. */
export const SNAPSHOTS_KEPT = 2;

/** Receives the snapshot and its store revision, or undefined if the member stopped first. */
export type SnapshotRequestDone = (
  snapshot: (SnapshotMetadata & { readonly revision: Revision }) | undefined,
) => void;

export class SnapshotTaker {
  /** Index of the snapshot that is being written. */
  private writingIndex: Index | undefined;
  /** The state view being written to a file. Unless it is released, its store cannot close. */
  private source: SnapshotSource | undefined;
  /** Index and revision of the most recently started snapshot. */
  private lastStarted: { readonly index: Index; readonly revision: Revision } | undefined;
  private checkpointing = false;
  /** A snapshot waiting to be sent to a follower. Later log entries are kept until it is sent. */
  private unsent: { readonly index: Index; readonly untilMs: number } | undefined;
  /** Index of the newest snapshot that was sent. */
  private lastSentIndex: Index = 0;
  /** Callers waiting for a snapshot at or after `index`. */
  private requests: { readonly index: Index; readonly done: SnapshotRequestDone }[] = [];
  private stopped = false;
  private newBytes = 0;

  constructor(
    private readonly log: LogStore,
    private readonly store: SnapshotStore,
    private readonly machine: StateMachine,
    private readonly runtime: Runtime,
    private readonly options: ResolvedDriverOptions,
    private readonly handlers: SnapshotTakerHandlers,
  ) {}

  /** Call after each applied entry. */
  applied(entryBytes: number): void {
    this.newBytes += entryBytes;
    const newEntries = this.machine.appliedIndex - (this.log.snapshot()?.index ?? 0);
    if (this.checkpointing || this.stopped) return;
    const { snapshotEntries, snapshotBytes } = this.options;
    if (newEntries < snapshotEntries && this.newBytes < snapshotBytes) return;
    const { durability } = this.machine;
    if (durability !== undefined) this.checkpoint(durability);
    else if (this.writingIndex === undefined) this.take();
  }

  /** Compacts the log, and takes a snapshot if `isWanted` says that a follower needs a new one. */
  tick(isWanted: boolean): void {
    const isIdle = this.writingIndex === undefined && !this.stopped;
    const newest = isWanted ? (this.store.newest()?.index ?? 0) : Infinity;
    if (isIdle && this.machine.appliedIndex > newest) this.take();
    this.endOffer();
    this.compact();
  }

  /** Calls `done` once there is a snapshot at or after the current applied index. */
  request(done: SnapshotRequestDone): void {
    this.requests.push({ index: this.machine.appliedIndex, done });
    this.resolveRequests();
  }

  /**
   * Call when all snapshot transfers have succeeded. With an on-disk state, deletes the sent file,
   * which restarts do not need. A newer snapshot received from a new leader is kept.
   */
  sent(): void {
    if (this.machine.durability === undefined || this.writingIndex !== undefined) return;
    this.retain(0, this.lastSentIndex);
  }

  /** Whether this member is writing that snapshot, or would restart from its file. */
  needsFile({ index }: SnapshotMetadata): boolean {
    if (index === this.writingIndex) return true;
    return this.machine.durability === undefined && index === this.log.snapshot()?.index;
  }

  private retain(count: number, index: Index): void {
    try {
      this.store.retain(count, index);
    } catch (error) {
      this.handlers.failed(error);
    }
  }

  private resolveRequests(): void {
    const newest = this.store.newest();
    const waiting = this.requests;
    this.requests = [];
    for (const request of waiting) {
      if (newest !== undefined && newest.index >= request.index) {
        // Use the revision recorded when the snapshot was started here, or else the current one.
        const { revision } =
          this.lastStarted?.index === newest.index ? this.lastStarted : this.machine;
        request.done({ ...newest, revision });
      } else this.requests.push(request);
    }
    if (this.requests.length > 0 && this.writingIndex === undefined && !this.stopped) this.take();
  }

  /** Call when a snapshot starts being sent. From then on, the sender holds back compaction. */
  transferBegan(index: Index): void {
    this.lastSentIndex = index;
    if (this.unsent !== undefined && index >= this.unsent.index) this.unsent = undefined;
  }

  /** Call after the state store was replaced, as a pending sync of the old one is ignored. */
  replaced(): void {
    this.checkpointing = false;
    this.newBytes = 0;
  }

  /** Compacts the log up to the newest snapshot, keeping what slow followers may still need. */
  private compact(): void {
    const snapshot = this.log.snapshot();
    if (snapshot === undefined || snapshot.index < this.log.firstIndex()) return;
    const { catchUpEntries, catchUpBytes, snapshotHoldBytes } = this.options;
    let target = Math.min(snapshot.index, this.log.windowStart(catchUpEntries, catchUpBytes));
    if (this.log.retainedBytes <= snapshotHoldBytes) target = Math.min(target, this.hold());
    if (target >= this.log.firstIndex()) this.log.compact(target);
  }

  stop(): void {
    this.stopped = true;
    this.releaseSource();
    for (const { done } of this.requests.splice(0)) done(undefined);
  }

  /** Stops keeping the log and the file for a snapshot that no follower fetched in time. */
  private endOffer(): void {
    const { unsent: offered } = this;
    if (offered === undefined || this.runtime.nowMs() < offered.untilMs) return;
    this.unsent = undefined;
    const isUnused = this.writingIndex === undefined && this.handlers.holdIndex() === undefined;
    if (isUnused && this.machine.durability !== undefined) this.retain(0, offered.index);
  }

  private hold(): Index {
    return Math.min(
      this.handlers.holdIndex() ?? Infinity,
      this.writingIndex ?? Infinity,
      this.unsent?.index ?? Infinity,
    );
  }

  /** Syncs the applied state, after which a restart no longer needs the earlier log. */
  private checkpoint(durability: Durability): void {
    const metadata = this.metadata();
    if (metadata === undefined) return;
    this.checkpointing = true;
    this.newBytes = 0;
    durability.sync((error) => {
      if (this.stopped || this.machine.durability !== durability) return;
      this.checkpointing = false;
      if (error !== undefined) this.handlers.failed(error);
      else this.compactAt(metadata);
    });
  }

  /** Returns snapshot metadata for the applied index; undefined if that is not in the log. */
  private metadata(): SnapshotMetadata | undefined {
    const index = this.machine.appliedIndex;
    const term = this.log.term(index);
    return term === undefined ? undefined : { index, term, conf: this.handlers.conf() };
  }

  private compactAt(metadata: SnapshotMetadata): void {
    try {
      // A snapshot from the leader may have been installed meanwhile; keep the newer one.
      if (metadata.index > (this.log.snapshot()?.index ?? 0)) this.log.setSnapshot(metadata);
      this.compact();
    } catch (error) {
      this.handlers.failed(error);
    }
  }

  private take(): void {
    const metadata = this.metadata();
    if (metadata === undefined) return;
    this.writingIndex = metadata.index;
    this.lastStarted = { index: metadata.index, revision: this.machine.revision };
    if (this.machine.durability === undefined) this.newBytes = 0;
    const source = this.machine.snapshot();
    this.source = source;
    try {
      const writer = this.store.create(metadata);
      const chunks = source.chunks(this.options.snapshotChunkBytes)[Symbol.iterator]();
      this.writeChunks(chunks, writer, (error) => {
        this.releaseSource();
        this.writingIndex = undefined;
        if (this.stopped) return;
        if (error !== undefined) {
          this.handlers.failed(error);
          return;
        }
        this.stored(metadata);
      });
    } catch (error) {
      this.releaseSource();
      this.handlers.failed(error);
    }
  }

  private releaseSource(): void {
    this.source?.release();
    this.source = undefined;
  }

  private stored(metadata: SnapshotMetadata): void {
    const untilMs = this.runtime.nowMs() + this.options.snapshotStallMs;
    this.unsent = { index: metadata.index, untilMs };
    if (this.machine.durability === undefined) this.compactAt(metadata);
    this.retain(this.machine.durability === undefined ? SNAPSHOTS_KEPT : 1, metadata.index);
    this.resolveRequests();
  }

  private writeChunks(
    chunks: Iterator<Uint8Array>,
    writer: SnapshotWriter,
    done: (error: DiskError | undefined) => void,
  ): void {
    if (this.stopped) return;
    try {
      const next = chunks.next();
      if (next.done === true) {
        writer.commit(done);
        return;
      }
      writer.append(next.value);
    } catch (error) {
      this.releaseSource();
      this.handlers.failed(error);
      return;
    }
    this.runtime.defer(() => this.writeChunks(chunks, writer, done));
  }
}
