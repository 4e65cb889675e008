/** Keeps one watch of a range of keys open at every member, and records all that they deliver. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import type { OracleEvent } from '../../../../models/oracle/naiveModel';
import type { WatchResponse } from '../../../../src/api';
import { fromInt64, type WatchEnd, type WatchStream } from '../../../../src/etcd/client';
import { WatchReader } from '../../../../src/etcd/client/watchReader';
import { mapFields, type RequestOf } from '../../../../src/history';
import { pause } from '../../../time/wait';
import type { RecordedWatch } from '../checking/replay/recording';
import { REQUEST_MS, type Execution } from '../execution';
import type { Sender } from './sender';
import { eventsIn } from './watches';

const RETRY_MS = 100;

/** How far the watches at one member have come. */
export interface WatchPosition {
  /** The last revision that they have delivered, or that a compaction has made them skip. */
  revision: number;
  /** The last revision that they have skipped; 0 if there is none. */
  skippedTo: number;
  /** Whether the newest of them has delivered an event. */
  hasDelivered: boolean;
  /** Why the last of them has ended, if it has. */
  error?: string | undefined;
}

export interface WatchedRange {
  readonly sender: Sender;
  readonly allKeys: RequestOf<'range'>;
  /** Whether a new watch may go to a member. One with a fault could serve damaged data. */
  readonly isHealthy: (member: number) => boolean;
}

export class ChangeWatches implements AsyncDisposable {
  readonly recorded: RecordedWatch[] = [];
  /** By member. It is empty until the watches start, and if the store has no watches. */
  readonly positions: WatchPosition[] = [];
  /** The newest known state of each key, from which clients take what they compare. */
  readonly latest = new Map<string, OracleEvent>();
  private readonly closing = new AbortController();
  private readonly streams = new Set<WatchStream>();
  private followers: readonly Promise<void>[] = [];

  constructor(
    private readonly execution: Execution,
    private readonly range: WatchedRange,
  ) {}

  /** Starts the watches with the changes after this revision. */
  startAfter(revision: number): void {
    const { sender, allKeys } = this.range;
    const value = { end: allKeys.value.end, revision, prevKv: true };
    if (sender.client.leftOut({ f: 'watch', key: allKeys.key, value })) return;
    this.followers = this.execution.names.map((_, member) => {
      this.positions[member] = { revision, skippedTo: 0, hasDelivered: false };
      return this.follow(member);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.closing.abort();
    for (const stream of this.streams) stream.close();
    await Promise.all(this.followers);
  }

  /** A store without watches has no events that could be late. */
  private giveUp(): void {
    this.closing.abort();
    this.positions.length = 0;
  }

  private async follow(member: number): Promise<void> {
    const { sender, isHealthy } = this.range;
    const { signal } = this.closing;
    for (; !signal.aborted; await pause(RETRY_MS, signal)) {
      if (!isHealthy(member)) continue;
      // Authentication may have been switched on by a request that only the plan's sender saw.
      const needsLogin = this.execution.uses('auth', 'calls');
      const token = needsLogin ? await sender.validToken(ROOT_ROLE, member, REQUEST_MS) : undefined;
      if (!signal.aborted) await this.watchOnce(member, token);
    }
  }

  private watchOnce(endpoint: number, token: string | undefined): Promise<void> {
    const { sender, allKeys } = this.range;
    const position = this.positions[endpoint]!;
    const member = this.execution.names[endpoint]!;
    const watch: RecordedWatch = { member, start: position.revision + 1, batches: [] };
    const reader = new WatchReader();
    return new Promise((resolve) => {
      const onResponse = (message: WatchResponse): void => {
        const response = reader.read(message);
        if (response === undefined) return;
        position.error = response.canceled ? response.cancelReason || 'cancelled' : undefined;
        if (response.canceled) this.skipCompacted(position, response, stream);
        else if (response.events.length > 0) this.record(watch, position, response);
      };
      const onEnd = ({ code, error }: WatchEnd): void => {
        if (code === 'unimplemented') this.giveUp();
        position.error ??= error;
        this.streams.delete(stream);
        resolve();
      };
      const options = { endpoint, requireLeader: sender.isKubernetes, ...(token && { token }) };
      const stream = sender.client.watch({ onResponse, onEnd }, options);
      this.streams.add(stream);
      position.hasDelivered = false;
      const init = { key: allKeys.key, end: allKeys.value.end!, revision: watch.start };
      stream.create({ ...mapFields(init, sender.namespace.toStore), prevKv: true });
    });
  }

  /** A store may omit the deletions at the compacted revision, so the next watch skips that. */
  private skipCompacted(position: WatchPosition, end: WatchResponse, stream: WatchStream): void {
    const compacted = end.compactRevision > 0n ? this.revisionOf(end.compactRevision) : 0;
    if (compacted > position.revision) position.revision = position.skippedTo = compacted;
    stream.close();
  }

  private record(watch: RecordedWatch, position: WatchPosition, response: WatchResponse): void {
    const events = eventsIn(response, this.range.sender.namespace);
    if (watch.batches.length === 0) this.recorded.push(watch);
    const revision = this.revisionOf(response.header?.revision);
    watch.batches.push({ revision, events, atMs: performance.now() });
    position.hasDelivered = true;
    for (const event of events) {
      const { key, mod } = event.kv;
      position.revision = Math.max(position.revision, mod);
      if (mod > (this.latest.get(key)?.kv.mod ?? 0)) this.latest.set(key, event);
    }
  }

  private revisionOf(inStore = 0n): number {
    return this.range.sender.namespace.fromStore.revision!(fromInt64(inStore));
  }
}
