/**
 * The follower's side of a snapshot transfer. Appends chunks to a partial file, acknowledges each
 * with the offset reached, and passes the snapshot to the core once it is durable and loaded.
 *
 * The partial file survives a disconnect or leader change: all senders have the same snapshot for
 * one index and term.
 */
import { emptyMessage } from '../../raft';
import type { Index, Message, SnapshotMetadata } from '../../raft/types';
import { crc32 } from '../../storage/crc32';
import type { DiskError } from '../../storage/disk';
import type {
  ResumableWriter as PartialSnapshot,
  SnapshotStore,
} from '../../storage/snapshotStore';
import type { SnapshotAck, SnapshotChunk } from '../../transport/transport';
import type { DriverHooks } from '../driverParts';

export interface SnapshotReceiverHandlers {
  readonly send: (ack: SnapshotAck) => void;
  readonly transfer?: DriverHooks['transfer'];
  /** Loads the durable snapshot into a second store, next to the active one. */
  readonly prepare: (snapshot: SnapshotMetadata, done: () => void) => void;
  /** Passes the prepared snapshot to the Raft core, which decides whether to install it. */
  readonly deliver: (message: Message) => void;
  /** Called if the Raft core did not accept the delivered snapshot. */
  readonly discard: (snapshot: SnapshotMetadata) => void;
  readonly core: {
    /** Whether the Raft core has accepted a snapshot that is not yet installed. */
    readonly isRestoring: boolean;
    /** The commit index. Snapshots at or below it are acknowledged but not installed. */
    readonly commitIndex: Index;
  };
  readonly failed: (error: DiskError) => void;
}

interface IncomingSnapshot {
  readonly snapshot: SnapshotMetadata;
  readonly partial: PartialSnapshot;
  /** The latest chunk from the most recent leader that sent part of this snapshot. */
  latest: SnapshotChunk;
  committing: boolean;
}

export class SnapshotReceiver {
  private incoming: IncomingSnapshot | undefined;

  constructor(
    private readonly store: SnapshotStore,
    private readonly handlers: SnapshotReceiverHandlers,
  ) {}

  /** Whether a fully received snapshot is being installed. */
  get isInstalling(): boolean {
    return this.incoming?.committing ?? false;
  }

  receive(chunk: SnapshotChunk): void {
    if (this.isOutdated(chunk.snapshot)) {
      this.finished(chunk);
      return;
    }
    const incoming = this.incomingFor(chunk);
    if (incoming === undefined) return;
    if (incoming.committing) {
      // Acknowledge while installing, so that the leader does not abort the transfer.
      this.handlers.send(ackFor(chunk, chunk.totalBytes, false));
      return;
    }
    const { partial } = incoming;
    const isComplete = (): boolean => partial.offset === chunk.totalBytes;
    if (!isComplete() && chunk.offset === partial.offset && crc32(chunk.data) === chunk.crc) {
      partial.append(chunk.data);
    }
    if (!isComplete()) {
      this.handlers.send(ackFor(chunk, partial.offset, false));
      return;
    }
    this.handlers.transfer?.('received', chunk.snapshot.index);
    incoming.committing = true;
    partial.commit((error) => {
      if (this.incoming !== incoming) return;
      if (error !== undefined) {
        this.handlers.failed(error);
        return;
      }
      const finish = (): void => {
        if (this.incoming !== incoming) return;
        this.incoming = undefined;
        this.finished(incoming.latest);
        if (!this.handlers.core.isRestoring) this.handlers.discard(incoming.snapshot);
      };
      // The log may have caught up meanwhile, and a local snapshot may have replaced the file.
      if (this.isOutdated(incoming.snapshot)) finish();
      else this.handlers.prepare(incoming.snapshot, finish);
    });
  }

  /** Deletes a partial snapshot that is no longer needed because the log has caught up. */
  tick(): void {
    const { incoming } = this;
    if (incoming === undefined || incoming.committing || !this.isOutdated(incoming.snapshot))
      return;
    this.incoming = undefined;
    incoming.partial.abort();
  }

  stop(): void {
    this.incoming = undefined;
  }

  private isOutdated(snapshot: SnapshotMetadata): boolean {
    return snapshot.index <= this.handlers.core.commitIndex;
  }

  private incomingFor(chunk: SnapshotChunk): IncomingSnapshot | undefined {
    const { snapshot } = chunk;
    // Ignore chunks while a snapshot awaits installation: a new one would discard its store.
    if (this.handlers.core.isRestoring) return undefined;
    const current = this.incoming;
    if (current !== undefined) {
      const isSame =
        current.snapshot.index === snapshot.index && current.snapshot.term === snapshot.term;
      if (isSame) {
        if (chunk.term >= current.latest.term) current.latest = chunk;
        return current;
      }
      if (current.committing) return undefined;
      // Ignore an older snapshot from the same leader: it is a delayed message. Accept one from a
      // newer leader, because the sender of the current snapshot may never come back.
      const isLate = chunk.term <= current.latest.term;
      if (isLate && snapshot.index < current.snapshot.index) return undefined;
    }
    const partial = this.store.receive(snapshot, chunk.totalBytes);
    this.incoming = { snapshot, partial, latest: chunk, committing: false };
    this.handlers.transfer?.('receiving', snapshot.index);
    return this.incoming;
  }

  private finished(chunk: SnapshotChunk): void {
    this.handlers.send(ackFor(chunk, chunk.totalBytes, true));
    const message = emptyMessage('snapshot', chunk.from, chunk.to, chunk.term);
    message.snapshot = chunk.snapshot;
    this.handlers.deliver(message);
  }
}

function ackFor(chunk: SnapshotChunk, offset: number, done: boolean): SnapshotAck {
  return {
    kind: 'snapshotAck',
    from: chunk.to,
    to: chunk.from,
    term: chunk.term,
    index: chunk.snapshot.index,
    offset,
    done,
  };
}
