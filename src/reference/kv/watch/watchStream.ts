/**
 * One client's watch stream: an ordered, bounded queue of responses.
 *
 * Queued events are only a copy of history. If the queue is full or the hub needs memory, they are
 * dropped, and the watch catches up from the store once the client reads again. A stalled client
 * thus uses bounded memory and misses nothing. Responses already passed to the connection cannot be
 * dropped, so they are counted and kept small.
 */

import { bytesOfEvent } from '../history';
import {
  watchResponse,
  type WatchedKeys,
  type WatchId,
  type KvWatchRequest,
  type KvWatchResponse,
} from './watch';
import type { KvEvent, Revision } from '../types';

/** The server-side state of one watch. */
export interface Watcher {
  readonly id: WatchId;
  /** Sequence number that gives the order in which watches were created, across all streams. */
  readonly number: number;
  readonly request: KvWatchRequest;
  readonly keys: WatchedKeys;
  readonly stream: KvWatchStream;
  /** The next revision to deliver. While the watch is synced, this is only a lower bound. */
  next: Revision;
  behind: boolean;
  /** Whether nothing was delivered during the current progress interval. */
  quiet: boolean;
}

interface EventItem {
  readonly kind: 'events';
  readonly watcher: Watcher;
  /** The revision from which the watch must resume if this queued response is dropped. */
  readonly from: Revision;
  readonly revision: Revision;
  readonly events: readonly KvEvent[];
  readonly bytes: number;
}

type QueueItem =
  | EventItem
  /** A progress response. `whole` is true if it is for the whole stream, not for one watch. */
  | { readonly kind: 'progress'; readonly response: KvWatchResponse; readonly isForStream: boolean }
  | { readonly kind: 'control'; readonly response: KvWatchResponse };

export interface WatchStreamLimits {
  readonly bytesMax: number;
  readonly eventsMax: number;
  readonly fragmentBytes: number;
  readonly sendingBytesMax: number;
  /** Target size of responses read from history. A revision is never split across two. */
  readonly responseBytes: number;
}

/** The callbacks from a watch stream to the WatchHub that owns it. */
export interface StreamOwner {
  create(stream: KvWatchStream, request: KvWatchRequest): void;
  cancel(stream: KvWatchStream, id: WatchId): void;
  progress(stream: KvWatchStream): void;
  closed(stream: KvWatchStream): void;
  /** Called when events enter (`hold`) and leave (`release`) a stream's queue. */
  hold(events: readonly KvEvent[]): void;
  release(events: readonly KvEvent[]): void;
  /** Advances a logical clock that counts `take` calls across all streams. */
  nextTurn(): number;
  /** Adjusts the number of bytes in flight to clients; `bytes` may be negative. */
  sending(bytes: number): void;
  /** Called when the stream can accept catch-up events again. */
  onCapacity(stream: KvWatchStream): void;
}

export class KvWatchStream {
  /** The stream's watches by id, in creation order. */
  readonly watchers = new Map<WatchId, Watcher>();
  /** Number of this stream's watches that lag and must catch up from history. */
  behind = 0;
  progressWanted = false;
  /** Logical time of the client's last read, comparable across all streams. */
  takenAt = 0;

  private items: QueueItem[] = [];
  private headIndex = 0;
  private fragments: KvWatchResponse[] = [];
  private bytes = 0;
  private events = 0;
  private sendingBytes = 0;
  private isDrained = true;
  private isOpen = true;
  /** Whether queued events were dropped and the client has not drained the stream since. */
  private hasDroppedEvents = false;
  private lastId = -1n;

  constructor(
    private readonly owner: StreamOwner,
    private readonly limits: WatchStreamLimits,
    private readonly onReady: () => void,
  ) {}

  /** Bytes of queued events. */
  get waitingBytes(): number {
    return this.bytes;
  }

  /** Whether the connection's buffer is full. Do not call `take` until some of it is sent. */
  get full(): boolean {
    return this.sendingBytes >= this.limits.sendingBytesMax;
  }

  /** Whether lagging watches may queue events: no events are queued and the client is reading. */
  get acceptsCatchUp(): boolean {
    return this.events === 0 && !this.hasDroppedEvents;
  }

  /** Returns a watch id that is unused in this stream. */
  newId(): WatchId {
    do this.lastId++;
    while (this.watchers.has(this.lastId));
    return this.lastId;
  }

  /** Creates a watch. A rejected request gets a response with both `created` and `canceled`. */
  create(request: KvWatchRequest): void {
    if (this.isOpen) this.owner.create(this, request);
  }

  /** Cancels a watch and queues a `canceled` response. An unknown id is ignored. */
  cancel(id: WatchId): void {
    if (this.isOpen) this.owner.cancel(this, id);
  }

  /** Queues a progress response once every watch of the stream is synced. */
  requestProgress(): void {
    if (this.isOpen) this.owner.progress(this);
  }

  /** Returns the next response. If there is none, `onReady` is called when one arrives. */
  take(): KvWatchResponse | undefined {
    this.takenAt = this.owner.nextTurn();
    const fragment = this.fragments.shift();
    if (fragment !== undefined) return fragment;
    const item = this.items[this.headIndex];
    if (item === undefined) {
      this.isDrained = true;
      if (this.hasDroppedEvents) {
        this.hasDroppedEvents = false;
        this.owner.onCapacity(this);
      }
      return undefined;
    }
    this.headIndex++;
    if (this.headIndex * 2 >= this.items.length) {
      this.items = this.items.slice(this.headIndex);
      this.headIndex = 0;
    }
    if (item.kind !== 'events') return item.response;
    this.uncount(item);
    this.fragments = this.toFragments(item);
    if (this.events === 0) this.owner.onCapacity(this);
    return this.fragments.shift();
  }

  /** Records that a response of this size was passed to the connection. */
  sending(bytes: number): void {
    if (!this.isOpen) return;
    this.sendingBytes += bytes;
    this.owner.sending(bytes);
  }

  /** Records that the connection has sent a response of this size. */
  sent(bytes: number): void {
    this.sending(-bytes);
  }

  /** Closes the stream and removes all its watches. Idempotent. */
  close(): void {
    if (!this.isOpen) return;
    this.sent(this.sendingBytes);
    this.isOpen = false;
    for (const item of this.items.slice(this.headIndex)) this.uncount(item);
    this.items = [];
    this.headIndex = 0;
    this.fragments = [];
    this.owner.closed(this);
  }

  /** Whether more events fit in the queue. An empty queue accepts them regardless of the limits. */
  private hasCapacity(bytes: number, events: number): boolean {
    if (this.events === 0) return true;
    const { bytesMax, eventsMax } = this.limits;
    return this.bytes + bytes <= bytesMax && this.events + events <= eventsMax;
  }

  /** Queues events for a watch. Returns false if the queue is full. */
  offer(watcher: Watcher, from: Revision, revision: Revision, events: readonly KvEvent[]): boolean {
    const bytes = events.reduce((sum, event) => sum + bytesOfEvent(event), 0);
    if (!this.hasCapacity(bytes, events.length)) return false;
    watcher.quiet = false;
    this.bytes += bytes;
    this.events += events.length;
    this.owner.hold(events);
    this.push({ kind: 'events', watcher, from, revision, events, bytes });
    return true;
  }

  /** Queues a page of history as several small responses. Returns false if the queue is full. */
  offerPage(watcher: Watcher, upTo: Revision, events: readonly KvEvent[]): boolean {
    const bytes = events.reduce((sum, event) => sum + bytesOfEvent(event), 0);
    if (!this.hasCapacity(bytes, events.length)) return false;
    watcher.quiet = false;
    this.bytes += bytes;
    this.events += events.length;
    this.owner.hold(events);
    let from = watcher.next;
    for (const batch of splitIntoBatches(events, this.limits.responseBytes)) {
      const isLast = batch.end === events.length;
      const revision = isLast ? upTo : batch.events.at(-1)!.kv.modRevision;
      this.push({
        kind: 'events',
        watcher,
        from,
        revision,
        events: batch.events,
        bytes: batch.bytes,
      });
      from = revision + 1;
    }
    return true;
  }

  control(controlResponse: KvWatchResponse): void {
    this.push({ kind: 'control', response: controlResponse });
  }

  progress(id: WatchId, revision: Revision, isForStream: boolean): void {
    this.push({ kind: 'progress', response: watchResponse(id, revision), isForStream });
  }

  /**
   * Drops queued events and progress responses, except the first `keep` event responses. Returns
   * the revision from which each affected watch must resume.
   */
  shed(keep: number): ReadonlyMap<Watcher, Revision> {
    const resumeRevisions = new Map<Watcher, Revision>();
    const retained: QueueItem[] = [];
    let keepCount = keep;
    for (const item of this.items.slice(this.headIndex)) {
      if (item.kind === 'events' && keepCount-- > 0) {
        retained.push(item);
        continue;
      }
      this.uncount(item);
      if (item.kind === 'control') retained.push(item);
      else if (item.kind === 'progress') this.progressWanted ||= item.isForStream;
      else if (!resumeRevisions.has(item.watcher)) resumeRevisions.set(item.watcher, item.from);
    }
    this.items = retained;
    this.headIndex = 0;
    this.hasDroppedEvents = true;
    return resumeRevisions;
  }

  private push(item: QueueItem): void {
    if (!this.isOpen) return;
    this.items.push(item);
    if (!this.isDrained) return;
    this.isDrained = false;
    this.onReady();
  }

  private uncount(item: QueueItem): void {
    if (item.kind !== 'events') return;
    this.bytes -= item.bytes;
    this.events -= item.events.length;
    this.owner.release(item.events);
  }

  private toFragments(item: EventItem): KvWatchResponse[] {
    const { watcher, revision, events } = item;
    if (!watcher.request.fragment || item.bytes <= this.limits.fragmentBytes) {
      return [watchResponse(watcher.id, revision, { events })];
    }
    const parts: KvEvent[][] = [];
    let bytes = Infinity;
    for (const event of events) {
      const eventBytes = bytesOfEvent(event);
      if (bytes + eventBytes > this.limits.fragmentBytes) {
        parts.push([]);
        bytes = 0;
      }
      parts.at(-1)!.push(event);
      bytes += eventBytes;
    }
    return parts.map((batch, i) =>
      watchResponse(watcher.id, revision, { events: batch, fragment: i < parts.length - 1 }),
    );
  }
}

interface EventBatch {
  readonly events: KvEvent[];
  bytes: number;
  /** Index just after this batch's last event in the list that was split. */
  end: number;
}

/** Splits events into batches of about `bytesMax`, keeping each revision together. */
function splitIntoBatches(events: readonly KvEvent[], bytesMax: number): readonly EventBatch[] {
  const parts: EventBatch[] = [];
  let revision = -1;
  events.forEach((event, i) => {
    const bytes = bytesOfEvent(event);
    let batch = parts.at(-1);
    if (!batch || (event.kv.modRevision !== revision && batch.bytes + bytes > bytesMax)) {
      batch = { events: [], bytes: 0, end: 0 };
      parts.push(batch);
    }
    revision = event.kv.modRevision;
    batch.events.push(event);
    batch.bytes += bytes;
    batch.end = i + 1;
  });
  return parts;
}
