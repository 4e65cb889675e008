/**
 * The leader's side of snapshot transfers. One chunk is in flight per follower, and each is
 * acknowledged with the offset reached, so an interrupted transfer can resume.
 *
 * A transfer delays log compaction only while it makes progress, and then until the follower's log
 * continues from the snapshot. A stalled transfer is aborted and reported to the core, which probes
 * the follower again, so a stalled follower cannot make the leader's log grow.
 */
import type { Index, Message, NodeId } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import { crc32 } from '../../storage/crc32';
import type { SnapshotReader, SnapshotStore } from '../../storage/snapshotStore';
import type { SnapshotAck, SnapshotChunk } from '../../transport/transport';
import type { ResolvedDriverOptions } from '../driverOptions';

interface Transfer {
  readonly to: NodeId;
  readonly term: number;
  readonly snapshot: NonNullable<Message['snapshot']>;
  readonly reader: SnapshotReader;
  offset: number;
  sentMs: number;
  progressMs: number;
}

/** A follower that has received a whole snapshot but has not yet finished installing it. */
interface Installing {
  readonly index: Index;
  readonly untilMs: number;
}

export interface SnapshotSenderHandlers {
  readonly send: (chunk: SnapshotChunk) => void;
  /** Reports the result of a transfer, exactly once for each snapshot message from the core. */
  readonly report: (to: NodeId, ok: boolean) => void;
}

export class SnapshotSender {
  private readonly transfers = new Map<NodeId, Transfer>();
  private readonly installing = new Map<NodeId, Installing>();
  private readonly outcomes = new Map<NodeId, { sent: number; failed: number }>();

  constructor(
    private readonly id: NodeId,
    private readonly store: SnapshotStore,
    private readonly runtime: Runtime,
    private readonly options: ResolvedDriverOptions,
    private readonly handlers: SnapshotSenderHandlers,
  ) {}

  get active(): number {
    return this.transfers.size;
  }

  /** Returns the number of successful and failed snapshot transfers to a member. */
  outcomesOf(to: NodeId): { readonly sent: number; readonly failed: number } {
    return this.outcomes.get(to) ?? { sent: 0, failed: 0 };
  }

  isSendingTo(to: NodeId): boolean {
    return this.transfers.has(to);
  }

  /** Returns the index of the oldest snapshot being sent. The log after it should be kept. */
  holdIndex(): Index | undefined {
    let oldest = Infinity;
    for (const { snapshot } of this.transfers.values()) oldest = Math.min(oldest, snapshot.index);
    for (const { index } of this.installing.values()) oldest = Math.min(oldest, index);
    return oldest === Infinity ? undefined : oldest;
  }

  /** Starts the transfer for a `snapshot` message, replacing any earlier one to that follower. */
  start(message: Message): void {
    const { to, term, snapshot } = message;
    if (snapshot === undefined) throw new Error('the snapshot message has no metadata');
    this.close(to);
    let reader: SnapshotReader;
    try {
      reader = this.store.open(snapshot);
    } catch {
      this.report(to, false);
      return;
    }
    const now = this.runtime.nowMs();
    const transfer = { to, term, snapshot, reader, offset: 0, sentMs: now, progressMs: now };
    this.transfers.set(to, transfer);
    this.sendChunk(transfer);
  }

  acknowledged(ack: SnapshotAck): void {
    const transfer = this.transfers.get(ack.from);
    if (transfer === undefined || ack.index !== transfer.snapshot.index) return;
    const { totalBytes } = transfer.reader;
    const nowMs = this.runtime.nowMs();
    if (ack.done) {
      const untilMs = nowMs + this.options.snapshotStallMs;
      this.installing.set(ack.from, { index: ack.index, untilMs });
      this.close(ack.from);
      this.report(ack.from, true);
      return;
    }
    // A repeated final acknowledgement counts as progress: the receiver is still installing.
    if (ack.offset === totalBytes) transfer.progressMs = nowMs;
    // Ignore duplicate acknowledgements; the retry timer resends lost chunks.
    if (ack.offset === transfer.offset) return;
    if (ack.offset > totalBytes) return;
    if (ack.offset > transfer.offset) transfer.progressMs = nowMs;
    transfer.offset = ack.offset;
    this.sendChunk(transfer);
  }

  /** Resends lost chunks and aborts stalled transfers. `matchOf` returns a peer's match index. */
  tick(nowMs: number, matchOf: (member: NodeId) => Index): void {
    if (this.installing.size === 0 && this.transfers.size === 0) return;
    for (const [to, { index, untilMs }] of this.installing) {
      if (matchOf(to) >= index || nowMs >= untilMs) this.installing.delete(to);
    }
    for (const transfer of [...this.transfers.values()]) {
      if (nowMs - transfer.progressMs >= this.options.snapshotStallMs) {
        this.close(transfer.to);
        this.report(transfer.to, false);
      } else if (nowMs - transfer.sentMs >= this.options.snapshotRetryMs) {
        this.sendChunk(transfer);
      }
    }
  }

  /** Aborts all transfers without reporting them, because this member is no longer the leader. */
  stop(): void {
    // Followers call this on every tick, so it must be cheap when idle.
    if (this.transfers.size > 0) for (const to of [...this.transfers.keys()]) this.close(to);
    if (this.installing.size > 0) this.installing.clear();
  }

  private sendChunk(transfer: Transfer): void {
    const { reader, offset, to, term, snapshot } = transfer;
    transfer.sentMs = this.runtime.nowMs();
    let data: Uint8Array;
    try {
      data = reader.read(offset, this.options.snapshotChunkBytes);
    } catch {
      // An unreadable snapshot fails the transfer, not the leader. The store has noted the damage.
      this.close(to);
      this.report(to, false);
      return;
    }
    this.handlers.send({
      kind: 'snapshotChunk',
      from: this.id,
      to,
      term,
      snapshot,
      offset,
      totalBytes: reader.totalBytes,
      data,
      crc: crc32(data),
    });
  }

  private report(to: NodeId, ok: boolean): void {
    const { sent, failed } = this.outcomesOf(to);
    this.outcomes.set(to, ok ? { sent: sent + 1, failed } : { sent, failed: failed + 1 });
    this.handlers.report(to, ok);
  }

  private close(to: NodeId): void {
    const transfer = this.transfers.get(to);
    if (transfer === undefined) return;
    this.transfers.delete(to);
    transfer.reader.close();
  }
}
