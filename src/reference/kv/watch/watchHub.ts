/**
 * Delivers events to all watches of a member, either as they are applied or from history.
 *
 * A watch is either synced (it has all events up to the published revision) or behind (`next` is
 * its first missing revision). Synced watches get events directly. If a stream is full, its watch
 * falls behind, and `pump` catches it up later in bounded reads. The hub goes by the published
 * revision, not the store's, so no event is sent twice or overtaken by a progress response.
 */

import { HeldEvents } from './heldEvents';
import type { HistoryOptions, HistoryPage } from '../history';
import {
  eventsFor,
  NO_WATCH,
  watchResponse,
  watchedKeys,
  type WatchId,
  type KvWatchRequest,
} from './watch';
import { WatcherIndex } from './watcherIndex';
import {
  KvWatchStream,
  type StreamOwner,
  type Watcher,
  type WatchStreamLimits,
} from './watchStream';
import type { KvEvent, Revision } from '../types';

/** The part of the state machine that watches use. */
export interface WatchSource {
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  history(from: Revision, options: HistoryOptions): HistoryPage;
  /** Registers a predicate that returns whether any watch currently needs previous values. */
  setPrevKvPredicate(wanted: () => boolean): void;
}

export interface WatchHubOptions {
  /** Limit on the bytes of queued events per stream. Default 4 MiB; one response may exceed it. */
  readonly streamBytesMax?: number;
  /** Limit on the number of queued events per stream. Default 128. */
  readonly streamEventsMax?: number;
  /**
   * Limit on queued and in-flight bytes across all streams. Above it, the slowest streams drop
   * their queues and reread the events later. Default 64 MiB; one response may exceed it.
   */
  readonly totalBytesMax?: number;
  /**
   * Bytes of one stream's responses that its connection may buffer; these cannot be dropped under
   * memory pressure. Default 128 KiB, which one response may exceed.
   */
  readonly sendingBytesMax?: number;
  /** Maximum number of watches per stream; more are rejected. Default 100,000. */
  readonly streamWatchersMax?: number;
  /** Responses above this size are split, if the watch allows fragments. Default 1.5 MiB. */
  readonly fragmentBytes?: number;
  /** Limits on one history read for lagging watches. Default 1,000 revisions and 4 MiB. */
  readonly catchUpRevisions?: number;
  readonly catchUpBytes?: number;
  /** Maximum number of lagging watches that one history read serves. Default 512. */
  readonly catchUpWatchers?: number;
  /** Called when lagging watches need a call of `pump`. May be called repeatedly before that. */
  readonly onPumpDue?: () => void;
}

export class WatchHub {
  private published: Revision;
  private readonly synced = new WatcherIndex();
  /** Watches that are behind, in the order in which they are served. */
  private readonly behind = new Set<Watcher>();
  private readonly queued = new HeldEvents();
  private readonly streams = new Set<KvWatchStream>();
  /** Streams whose progress response is delayed because a watch starts at a future revision. */
  private readonly awaitingStart = new Set<KvWatchStream>();
  private watchCount = 0;
  /** Number of watches that requested previous values. */
  private prevKvWatchers = 0;
  private createdCount = 0;
  private takeCount = 0;
  private inflightBytes = 0;
  private readonly limits: WatchStreamLimits;
  readonly totalBytesMax: number;
  private readonly streamWatchersMax: number;
  private readonly catchUp: Required<Pick<HistoryOptions, 'revisionsMax' | 'bytesMax'>>;
  private readonly catchUpWatchers: number;
  private readonly onPumpDue: () => void;
  private readonly owner: StreamOwner = {
    create: (stream, request) => this.create(stream, request),
    cancel: (stream, id) => this.cancel(stream, id),
    progress: (stream) => this.requestProgress(stream),
    closed: (stream) => this.closed(stream),
    hold: (events) => this.queued.hold(events),
    release: (events) => this.queued.release(events),
    nextTurn: () => ++this.takeCount,
    sending: (bytes) => {
      this.inflightBytes += bytes;
    },
    onCapacity: (stream) => {
      if (stream.behind > 0) this.onPumpDue();
    },
  };

  constructor(
    private readonly source: WatchSource,
    options: WatchHubOptions = {},
  ) {
    this.published = source.revision;
    source.setPrevKvPredicate(() => this.prevKvWatchers > 0);
    const sendingBytesMax = options.sendingBytesMax ?? 128 * 2 ** 10;
    this.limits = {
      sendingBytesMax,
      responseBytes: sendingBytesMax,
      bytesMax: options.streamBytesMax ?? 4 * 2 ** 20,
      eventsMax: options.streamEventsMax ?? 128,
      fragmentBytes: options.fragmentBytes ?? 1.5 * 2 ** 20,
    };
    this.totalBytesMax = options.totalBytesMax ?? 64 * 2 ** 20;
    this.streamWatchersMax = options.streamWatchersMax ?? 100_000;
    this.catchUp = {
      revisionsMax: options.catchUpRevisions ?? 1000,
      // A page of history must fit in the queues, or it would be dropped and reread forever.
      bytesMax: Math.min(
        options.catchUpBytes ?? 4 * 2 ** 20,
        this.limits.bytesMax,
        this.totalBytesMax / 2,
      ),
    };
    this.catchUpWatchers = options.catchUpWatchers ?? 512;
    this.onPumpDue = options.onPumpDue ?? (() => undefined);
  }

  /** The last revision published to watches. Lagging watches read its events from history. */
  get revision(): Revision {
    return this.published;
  }

  get watcherCount(): number {
    return this.watchCount;
  }

  /** Bytes of queued events, with shared events counted once. */
  get waitingBytes(): number {
    return this.queued.bytes;
  }

  /** Bytes of responses buffered by connections, across all streams. */
  get sendingBytes(): number {
    return this.inflightBytes;
  }

  get streamCount(): number {
    return this.streams.size;
  }

  get behindCount(): number {
    return this.behind.size;
  }

  /** Whether `pump` has work: some watch is behind and its stream can accept events. */
  get pumpDue(): boolean {
    for (const watcher of this.behind) if (watcher.stream.acceptsCatchUp) return true;
    return false;
  }

  /**
   * Opens a stream. `onReady` is called when a response arrives after `take` returned none. It
   * should take that response at once: at the memory limit, two streams could otherwise drop each
   * other's only response forever.
   */
  open(onReady: () => void): KvWatchStream {
    const stream = new KvWatchStream(this.owner, this.limits, onReady);
    this.streams.add(stream);
    return stream;
  }

  /**
   * Publishes a command's events. Call it for each command in order, before responding to the
   * proposer. Already published revisions are ignored; skipped ones (after a snapshot) are read
   * from history.
   */
  publish(revision: Revision, events: readonly KvEvent[]): void {
    if (revision <= this.published) return;
    if (revision > this.published + 1) this.skipTo(revision - 1);
    this.published = revision;
    for (const [watcher, wanted] of this.synced.matching(revision, events)) {
      if (watcher.stream.offer(watcher, revision, revision, wanted)) continue;
      this.fallBehind(watcher, revision);
    }
    for (const stream of this.awaitingStart) this.sendProgress(stream);
    this.dropOverLimit();
  }

  /** Call after a snapshot replaced the state, so that watches read missed events from history. */
  restored(): void {
    if (this.source.revision <= this.published) return;
    this.skipTo(this.source.revision);
    for (const stream of this.awaitingStart) this.sendProgress(stream);
  }

  /** Reads one page of history for lagging watches. Returns true if more work remains. */
  pump(): boolean {
    const served = this.pickLagging();
    if (served.length === 0) return false;
    const from = Math.min(...served.map((watcher) => watcher.next));
    const prevKv = served.some(({ request }) => request.prevKv);
    const { revisionsMax, bytesMax } = this.catchUp;
    const options = { revisionsMax, bytesMax, to: this.published, prevKv };
    const page = this.source.history(from, options);
    for (const watcher of served) this.deliverPage(watcher, page);
    this.dropOverLimit();
    return this.pumpDue;
  }

  /** Sends progress notifications to idle watches that want them. Call it once per interval. */
  notifyProgress(): void {
    for (const stream of this.streams) {
      for (const watcher of stream.watchers.values()) {
        if (!watcher.request.progressNotify || watcher.behind) continue;
        // A watch with a future start revision gets no progress before that revision.
        if (watcher.quiet && watcher.next <= this.published + 1) {
          stream.progress(watcher.id, this.published, false);
        }
        watcher.quiet = true;
      }
    }
  }

  private create(stream: KvWatchStream, request: KvWatchRequest): void {
    const keys = watchedKeys(request);
    const cancelReason =
      request.refusal ??
      (keys === undefined
        ? 'mvcc: watcher range is empty'
        : stream.watchers.size >= this.streamWatchersMax
          ? 'etcdserver: too many requests'
          : stream.watchers.has(request.watchId) && request.watchId !== 0n
            ? 'mvcc: duplicate watch ID provided on the WatchStream'
            : undefined);
    if (keys === undefined || cancelReason !== undefined) {
      stream.control(
        watchResponse(NO_WATCH, this.published, {
          created: true,
          canceled: true,
          cancelReason: cancelReason ?? '',
        }),
      );
      return;
    }
    const { startRevision } = request;
    const id = request.watchId === 0n ? stream.newId() : request.watchId;
    const next = startRevision === 0 ? this.published + 1 : startRevision;
    const behind = next <= this.published;
    const number = ++this.createdCount;
    const watcher = { id, number, request, keys, stream, next, behind, quiet: true };
    stream.watchers.set(id, watcher);
    this.watchCount++;
    if (request.prevKv) this.prevKvWatchers++;
    stream.control(watchResponse(id, this.published, { created: true }));
    if (behind) this.addLagging(watcher);
    else this.synced.add(watcher);
  }

  private cancel(stream: KvWatchStream, id: WatchId): void {
    const watcher = stream.watchers.get(id);
    if (watcher === undefined) return;
    this.remove(watcher);
    stream.control(watchResponse(id, this.published, { canceled: true }));
    this.sendProgress(stream);
  }

  private requestProgress(stream: KvWatchStream): void {
    stream.progressWanted = true;
    this.sendProgress(stream);
  }

  private sendProgress(stream: KvWatchStream): void {
    if (!stream.progressWanted || stream.behind > 0) return;
    // Hold back progress while a watch has a future start revision, or it would resume too early.
    const startsInFuture = ({ next }: Watcher): boolean => next > this.published + 1;
    if ([...stream.watchers.values()].some(startsInFuture)) {
      this.awaitingStart.add(stream);
      return;
    }
    this.awaitingStart.delete(stream);
    stream.progressWanted = false;
    stream.progress(NO_WATCH, this.published, true);
  }

  private closed(stream: KvWatchStream): void {
    for (const watcher of [...stream.watchers.values()]) this.remove(watcher);
    this.streams.delete(stream);
    this.awaitingStart.delete(stream);
  }

  /** Advances to `to` without publishing the skipped revisions; watches read them from history. */
  private skipTo(to: Revision): void {
    const from = this.published + 1;
    this.published = to;
    for (const stream of this.streams) {
      for (const watcher of stream.watchers.values()) {
        if (!watcher.behind && watcher.next <= to) {
          this.fallBehind(watcher, Math.max(from, watcher.next));
        }
      }
    }
  }

  private pickLagging(): readonly Watcher[] {
    const served: Watcher[] = [];
    for (const watcher of [...this.behind]) {
      if (served.length >= this.catchUpWatchers) break;
      if (!watcher.stream.acceptsCatchUp) continue;
      if (watcher.next < this.source.compactedRevision) this.cancelCompacted(watcher);
      else served.push(watcher);
    }
    // Round-robin: served watches move to the end of the queue.
    for (const watcher of served) {
      this.behind.delete(watcher);
      this.behind.add(watcher);
    }
    return served;
  }

  private deliverPage(watcher: Watcher, page: HistoryPage): void {
    if (watcher.next >= page.next) return;
    const events = eventsFor(watcher.request, watcher.keys, page.revisions, watcher.next);
    const upTo = page.next - 1;
    if (events.length > 0 && !watcher.stream.offerPage(watcher, upTo, events)) return;
    watcher.next = page.next;
    if (watcher.next <= this.published) return;
    this.removeLagging(watcher);
    this.synced.add(watcher);
    this.sendProgress(watcher.stream);
  }

  private cancelCompacted(watcher: Watcher): void {
    const { stream, id } = watcher;
    const compactRevision = this.source.compactedRevision;
    this.remove(watcher);
    stream.control(watchResponse(id, this.published, { canceled: true, compactRevision }));
    this.sendProgress(stream);
  }

  private dropOverLimit(): void {
    const isOverLimit = (): boolean => this.queued.bytes + this.inflightBytes > this.totalBytesMax;
    if (!isOverLimit()) return;
    // Drop from the least recently read streams first, so that active clients are still served.
    const stalestFirst = [...this.streams]
      .filter((stream) => stream.waitingBytes > 0)
      .sort((a, b) => a.takenAt - b.takenAt);
    const last = stalestFirst.at(-1);
    for (const stream of stalestFirst) {
      if (!isOverLimit()) return;
      // Keep one response even if it exceeds the limit, or it could never be delivered.
      for (const [watcher, next] of stream.shed(stream === last ? 1 : 0)) {
        if (stream.watchers.get(watcher.id) === watcher) this.fallBehind(watcher, next);
      }
      this.sendProgress(stream);
    }
  }

  private fallBehind(watcher: Watcher, next: Revision): void {
    watcher.next = next;
    if (watcher.behind) return;
    this.synced.remove(watcher);
    watcher.behind = true;
    this.addLagging(watcher);
  }

  private addLagging(watcher: Watcher): void {
    this.behind.add(watcher);
    watcher.stream.behind++;
    if (watcher.stream.acceptsCatchUp) this.onPumpDue();
  }

  private removeLagging(watcher: Watcher): void {
    this.behind.delete(watcher);
    watcher.stream.behind--;
    watcher.behind = false;
  }

  private remove(watcher: Watcher): void {
    if (watcher.behind) this.removeLagging(watcher);
    else this.synced.remove(watcher);
    watcher.stream.watchers.delete(watcher.id);
    this.watchCount--;
    if (watcher.request.prevKv) this.prevKvWatchers--;
  }
}
