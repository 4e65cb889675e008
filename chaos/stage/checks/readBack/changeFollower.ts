/**
 * Watches all changes during the faults, for workloads that compact. Old changes are gone by the
 * end of such a run, so indeterminate operations could not be resolved afterwards.
 *
 * One watch is not enough: while its member is partitioned, the others compact events that it has
 * not delivered. So every member is watched, and the first copy of each event is used. A closed
 * stream resumes after the newest revision seen; a revision's events arrive together, so none is
 * missed or duplicated. A change that is compacted on every member stays unknown.
 */
import type {
  EtcdClient,
  Vocabulary,
  WatchHandlers,
  WatchStream,
} from '../../../../src/etcd/client';
import {
  ChangeCollector,
  FIRST_CHANGE,
  REOPEN_MS,
  type ChangesRead,
  type RawWatchEvents,
} from './changeLog';
import { storeClient } from '../../../cluster/targets/storeClient';
import {
  historyRevision,
  revisionInStore,
  wholeStoreScope,
  writeMarker,
  type StoreScope,
} from '../../../cluster/targets/storeScope';
import type { StoreAccess } from '../../../cluster/targets/target';
import { waitFor } from '../../../time/wait';

/** A partitioned member keeps its stream open but silent, so reopen after this much silence. */
const SILENT_MS = 3_000;

export interface FollowOptions {
  /** The key range and revision offset of the run. Default: the whole store. */
  readonly scope?: StoreScope;
  readonly access?: StoreAccess;
  /** How many members to watch at once (default all). With fewer, the watches rotate among them. */
  readonly watches?: number;
}

/** A watch of all changes on one member. */
interface MemberWatch {
  endpoint: number;
  stream?: WatchStream | undefined;
  reopenTimer?: NodeJS.Timeout;
  /** Newest revision that this watch has delivered. */
  lastRevision: number;
  revisionAtLastCheck: number;
  /** The error with which the member rejected this watch, if it has delivered nothing since. */
  rejection?: string | undefined;
}

export class ChangeFollower {
  private readonly collector: ChangeCollector;
  private readonly client: EtcdClient;
  private readonly scope: StoreScope;
  private readonly watchers: readonly MemberWatch[];
  /** The watch that delivered the newest change. */
  private leadingWatch: MemberWatch | undefined;
  private lossReason: string | undefined;
  private isClosed = false;
  private readonly watchdog: NodeJS.Timeout;

  constructor(
    private readonly endpoints: readonly string[],
    vocabulary: Vocabulary,
    { scope = wholeStoreScope, access = {}, watches = endpoints.length }: FollowOptions = {},
  ) {
    this.scope = scope;
    this.collector = new ChangeCollector(vocabulary, scope);
    this.client = storeClient(endpoints, access);
    this.watchers = Array.from({ length: Math.min(watches, endpoints.length) }, (_, endpoint) => ({
      endpoint,
      lastRevision: 0,
      revisionAtLastCheck: 0,
    }));
    for (const watch of this.watchers) this.open(watch);
    this.watchdog = setInterval(() => this.reopenStalled(), SILENT_MS);
  }

  /** Returns all changes up to a revision, or the reason why they are unavailable. */
  async upTo(atLeast: number, limitMs: number, signal: AbortSignal): Promise<ChangesRead> {
    const { collector, client, scope } = this;
    // On a shared store the newest revision may be outside our range, so write a marker key.
    const markerRevision = scope.root === '' ? undefined : await writeMarker(client, scope, 0);
    const revision = markerRevision ?? atLeast;
    const isDone = (): true | undefined =>
      this.lossReason !== undefined || collector.lastRevision >= revision || undefined;
    const what = `the watch of all changes to reach revision ${revision}`;
    try {
      await waitFor(isDone, { what, limitMs, signal });
    } catch (error) {
      return { reason: (error as Error).message };
    }
    return this.lossReason === undefined ? collector.read() : { reason: this.lossReason };
  }

  /** Describes the first change by another client up to a revision; undefined if there is none. */
  findForeignChange(revision: number): string | undefined {
    const { revisions } = this.collector;
    for (let rev = FIRST_CHANGE; rev <= revision; rev += 1) {
      if (revisions.has(rev)) continue;
      const storeRevision = revisionInStore(this.scope, rev);
      return `other clients write to this store: revision ${storeRevision} is not from this run`;
    }
    return undefined;
  }

  close(): void {
    this.isClosed = true;
    clearInterval(this.watchdog);
    for (const watch of this.watchers) {
      clearTimeout(watch.reopenTimer);
      watch.stream?.close();
    }
    this.client.close();
  }

  private open(watch: MemberWatch): void {
    const { collector } = this;
    const handlers: WatchHandlers = {
      onResponse: ({ events, canceled, compactRevision, cancelReason }) => {
        if (stream !== watch.stream) return;
        if (events.length > 0) this.collect(watch, events);
        if (!canceled) return;
        if (compactRevision !== 0n) {
          const loss = `history after revision ${collector.lastRevision} is compacted`;
          watch.rejection = `${loss} ${cancelReason}`.trim();
          if (this.watchers.every(({ rejection }) => rejection))
            this.lossReason ??= watch.rejection;
        }
        this.reopen(watch);
      },
      onEnd: ({ code, error }) => {
        if (stream !== watch.stream) return;
        if (code === 'unimplemented')
          this.lossReason ??= `the store does not support watches: ${error}`;
        else this.reopen(watch);
      },
    };
    const stream = this.client.watch(handlers, { endpoint: watch.endpoint });
    watch.stream = stream;
    watch.lastRevision = collector.lastRevision;
    stream.create(collector.nextWatch());
  }

  /** Collects new events. Those already delivered by another watch are only checked for order. */
  private collect(watch: MemberWatch, events: RawWatchEvents): void {
    const { collector } = this;
    const newest = collector.lastRevision;
    const revisions = events.map(({ kv }) =>
      kv ? historyRevision(this.scope, kv.modRevision) : 0,
    );
    if (revisions[0]! < watch.lastRevision)
      collector.violation ??= `revision ${revisions[0]} came after revision ${watch.lastRevision}`;
    // Drop events already seen, unless this watch delivered them: then they are real duplicates.
    const taken = events.filter((_, i) => this.leadingWatch === watch || revisions[i]! > newest);
    if (taken.length > 0) this.leadingWatch = watch;
    collector.add(taken);
    watch.lastRevision = Math.max(watch.lastRevision, ...revisions);
    watch.rejection = undefined;
  }

  private reopen(watch: MemberWatch): void {
    if (this.isClosed || this.lossReason !== undefined) return;
    const { stream } = watch;
    watch.stream = undefined;
    stream?.close();
    clearTimeout(watch.reopenTimer);
    // Move on to an unwatched member. If every member is watched, the endpoint stays the same.
    watch.endpoint = (watch.endpoint + this.watchers.length) % this.endpoints.length;
    watch.reopenTimer = setTimeout(() => this.open(watch), REOPEN_MS);
  }

  private reopenStalled(): void {
    for (const watch of this.watchers) {
      if (watch.lastRevision === watch.revisionAtLastCheck && watch.stream) this.reopen(watch);
      watch.revisionAtLastCheck = watch.lastRevision;
    }
  }
}
