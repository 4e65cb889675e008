/**
 * A watch client that compares what it receives with the naive model's history: each requested
 * event once and in order, unsplit revisions, accurate progress, and previous values if requested
 * and not compacted.
 *
 * Like a server, it reads a stream only after `onReady`, so a missing callback is detected.
 */
import { covers } from '../../src/history';
import {
  NO_WATCH,
  type KvEvent,
  type KvWatchRequest,
  type KvWatchResponse,
  type KvWatchStream,
} from '../../src/reference/kv';
import { assertTrue, assertSame } from '../checks/assertions';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import type { MachineModel } from './machineModel';

/** The client's side of a watch stream, connected to the watch hub directly or through gRPC. */
export type ClientStream = Pick<
  KvWatchStream,
  'create' | 'cancel' | 'requestProgress' | 'take' | 'waitingBytes' | 'sending' | 'close'
>;
export interface WatchOpener {
  open(onReady: () => void): ClientStream;
  /** Lets lagging watches catch up by one step; true if more remains. Default: `WatchHub.pump`. */
  turn?(): boolean;
  /** Lets one progress notification interval pass. Default: `WatchHub.notifyProgress`. */
  pause?(): void;
}

/** What the client has requested and received on one watch. */
interface WatchRecord {
  readonly request: KvWatchRequest;
  /** The first revision that the watch must receive. */
  readonly start: number;
  readonly events: string[];
  /** Highest revision received; every further event must have a later one. */
  lastRevision: number;
  inFragments: boolean;
}

export class WatchClient {
  ready = false;
  readonly stream: ClientStream;
  private readonly watches = new Map<bigint, WatchRecord>();
  /** Whether a progress request is waiting for its response. */
  private isProgressPending = false;
  /** Create requests without a response yet, each with the revision at which it was sent. */
  private readonly pendingCreates: { readonly request: KvWatchRequest; readonly at: number }[] = [];

  constructor(
    hub: WatchOpener,
    private readonly model: MachineModel,
  ) {
    this.stream = hub.open(() => {
      this.ready = true;
    });
  }

  create(request: KvWatchRequest): void {
    this.pendingCreates.push({ request, at: this.model.revision });
    this.stream.create(request);
  }

  take(max: number): void {
    for (let i = 0; i < max && this.ready; i++) {
      const response = this.stream.take();
      if (response === undefined) this.ready = false;
      else this.receive(response);
    }
  }

  requestProgress(): void {
    this.isProgressPending = true;
    this.stream.requestProgress();
  }

  /** Disconnects abruptly, with responses still buffered or in flight. */
  disconnect(): void {
    this.stream.sending(100);
    this.stream.close();
    this.ready = false;
    this.isProgressPending = false;
    this.pendingCreates.length = 0;
    this.watches.clear();
  }

  /** Whether a watch starts at a future revision, which delays stream-wide progress responses. */
  get hasFutureWatch(): boolean {
    return [...this.watches.values()].some(({ start }) => start > this.model.revision + 1);
  }

  /** Checks that every watch has received all its events and every request has a response. */
  checkComplete(): void {
    for (const watch of this.watches.values()) this.compare(watch, this.model.revision);
    assertTrue(
      !this.isProgressPending || this.hasFutureWatch,
      'a progress request got no response',
    );
    assertTrue(this.pendingCreates.length === 0, 'a watch create request got no response');
  }

  /** Checks that every `progressNotify` watch is up to date after an interval without events. */
  checkProgress(): void {
    const { revision } = this.model;
    for (const [id, { request, start, lastRevision }] of this.watches) {
      if (!request.progressNotify || start > revision + 1) continue;
      assertTrue(
        lastRevision === revision,
        `watch ${id} reported progress ${lastRevision}, expected ${revision}`,
      );
    }
  }

  private compare(watch: WatchRecord, upTo: number): void {
    assertSame('the list of received events', watch.events, this.expected(watch, upTo));
  }

  /** Returns the events that the watch must have received up to revision `upTo`. */
  private expected({ request, start }: WatchRecord, upTo: number): string[] {
    return this.model.events.flatMap((events, revision) =>
      revision < start || revision > upTo
        ? []
        : events
            .filter((event) => (event.type === 'put' ? !request.noPut : !request.noDelete))
            .filter((event) =>
              covers({ key: request.key || '\0', end: request.rangeEnd }, event.kv.key),
            )
            .map((event) => canonicalJson({ ...event, prevKv: undefined })),
    );
  }

  private receive(response: KvWatchResponse): void {
    if (response.created) return this.onCreated(response);
    if (response.watchId === NO_WATCH) {
      this.isProgressPending = false;
      for (const watch of this.watches.values()) {
        this.onProgress(watch, response.revision);
        assertNotBeforeStart(watch, response);
      }
      return;
    }
    const watch = this.watches.get(response.watchId);
    assertTrue(watch !== undefined, `received a response for unknown watch ${response.watchId}`);
    if (response.canceled) {
      this.canceled(watch, response);
      this.watches.delete(response.watchId);
    } else if (response.events.length === 0) {
      this.onProgress(watch, response.revision);
      assertTrue(watch.request.progressNotify, 'received an unrequested progress notification');
      assertNotBeforeStart(watch, response);
    } else this.onEvents(watch, response);
  }

  private onCreated(response: KvWatchResponse): void {
    const { request, at } = this.pendingCreates.shift()!;
    const { watchId, canceled, cancelReason, revision } = response;
    // The watch may be created at a later revision if the service had paused reading requests.
    assertTrue(revision >= at, `a watch requested at revision ${at} was created at ${revision}`);
    if (canceled) {
      assertTrue(watchId === NO_WATCH, `a rejected watch has the id ${watchId}`);
      const isExpectedReason = /watcher range is empty|duplicate watch ID/.test(cancelReason);
      assertTrue(
        isExpectedReason,
        `a watch was rejected with the unexpected reason "${cancelReason}"`,
      );
      return;
    }
    const isRequestedId = request.watchId === 0n || watchId === request.watchId;
    assertTrue(isRequestedId && !this.watches.has(watchId), `a watch got the wrong id ${watchId}`);
    const start = request.startRevision === 0 ? revision + 1 : request.startRevision;
    this.watches.set(watchId, { request, start, events: [], lastRevision: 0, inFragments: false });
  }

  private onEvents(
    watch: WatchRecord,
    { events, revision: upTo, fragment }: KvWatchResponse,
  ): void {
    const first = events[0]!.kv.modRevision;
    // A revision is never split across responses, except between fragments.
    const isNew = watch.inFragments ? first >= watch.lastRevision : first > watch.lastRevision;
    assertTrue(isNew, `revision ${first} was delivered after revision ${watch.lastRevision}`);
    assertTrue(!fragment || watch.request.fragment, 'received an unrequested fragment');
    for (const event of events) {
      const revision = event.kv.modRevision;
      const isInOrder = revision >= watch.lastRevision && revision <= upTo;
      assertTrue(
        isInOrder,
        `revision ${revision} is out of order: ` +
          `after ${watch.lastRevision}, with header revision ${upTo}`,
      );
      watch.lastRevision = revision;
      watch.events.push(canonicalJson({ ...event, prevKv: undefined }));
      this.checkPrevKv(watch.request, event);
    }
    watch.inFragments = fragment;
    if (!fragment) watch.lastRevision = Math.max(watch.lastRevision, upTo);
  }

  private checkPrevKv({ prevKv: isWanted }: KvWatchRequest, { kv, prevKv }: KvEvent): void {
    const { key, modRevision } = kv;
    if (!isWanted) {
      assertTrue(prevKv === undefined, `received an unrequested previous value of ${key}`);
      return;
    }
    const mayBeCompacted = modRevision <= this.model.compacted;
    if (prevKv === undefined && mayBeCompacted) return;
    const candidates = this.model.events[modRevision]!.filter((event) => event.kv.key === key);
    const isCorrect = candidates.some(
      (event) => canonicalJson(event.prevKv) === canonicalJson(prevKv),
    );
    assertTrue(
      isCorrect,
      `revision ${modRevision} of ${key} has the wrong previous value ${canonicalJson(prevKv)}`,
    );
  }

  private onProgress(watch: WatchRecord, revision: number): void {
    assertTrue(!watch.inFragments, 'received progress between two fragments');
    assertTrue(
      revision >= watch.lastRevision,
      `progress went back from ${watch.lastRevision} to ${revision}`,
    );
    this.compare(watch, revision);
    watch.lastRevision = Math.max(watch.lastRevision, revision);
  }

  private canceled(watch: WatchRecord, { compactRevision }: KvWatchResponse): void {
    // The received events must be a prefix of the expected events.
    const expected = this.expected(watch, Infinity).slice(0, watch.events.length);
    assertSame('the event list of a canceled watch', watch.events, expected);
    const isCorrect = compactRevision <= Math.max(0, this.model.compacted);
    assertTrue(
      isCorrect,
      `a watch was canceled with the wrong compact revision ${compactRevision}`,
    );
  }
}

/** Throws on progress below the watch's start: resuming there would deliver earlier events. */
function assertNotBeforeStart({ start }: WatchRecord, { revision }: KvWatchResponse): void {
  assertTrue(revision >= start - 1, `progress revision ${revision} is below the start, ${start}`);
}
