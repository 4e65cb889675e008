/**
 * Clients that watch while others write. Each picks a random member and request (key or range;
 * current, past or future revision; previous values, filters, fragments, progress), and keeps
 * canceling, closing and reopening its watches.
 *
 * A watch's responses are recorded when it ends. The last watches stay open after the workload: a
 * watch that survived the faults must eventually deliver every event.
 */
import { FROM_KEY, type WatchInit } from '../../../../src/etcd/client';
import { progressRequest } from '../../../../src/etcd/client/watchStream';
import type { WatchFilter, WatchLog, WatchRequest } from '../../../../src/history';
import { historyRevision } from '../../../cluster/targets/storeScope';
import { pause } from '../../../time/wait';
import { Watcher, WatcherGroup, type OpenLog, type WatcherOptions } from './watchingClients';
import { responseOf, type StreamResponse } from './watchShapes';

/** Average lifetime of a stream; `REOPEN_MS` is the pause before the next one. */
const STREAM_MS = 1_200;
const REOPEN_MS = 50;
/** How many revisions in the past a watch may start; `FUTURE_MAX` is the same for the future. */
const PAST_MAX = 200;
const FUTURE_MAX = 20;
const WATCHES_PER_STREAM_MAX = 3;
const DRAWS_MAX = 1_000;

export class WatchClients extends WatcherGroup<Watcher> {
  constructor(options: WatcherOptions) {
    const length = options.count;
    super(Array.from({ length }, (_, i) => new RandomWatcher(options, `watcher ${i}`)));
  }
}

/** One watch of a stream. */
interface OpenWatch {
  readonly log: OpenLog;
  id?: bigint;
  isOver?: boolean;
}

class RandomWatcher extends Watcher {
  private watches: OpenWatch[] = [];
  /** Number of watches still to be created on the stream. */
  private toCreate = 0;
  /** The newest revision seen. `lastEvent` is the last delivered event, to resume a watch from. */
  private revision = 1;
  private lastEvent: { readonly request: WatchRequest; readonly rev: number } | undefined;
  /** Newest compact revision seen. Some watches start at it, a case that stores often get wrong. */
  private compacted = 0;

  openLogs(): readonly WatchLog[] {
    return this.watches.flatMap(({ isOver, id, log }) => (!isOver && id !== undefined ? log : []));
  }

  protected async takeTurn(stop: AbortSignal): Promise<void> {
    this.endStream();
    this.switchMember();
    const ended = this.openStream();
    this.toCreate = 1 + this.random.integer(WATCHES_PER_STREAM_MAX);
    this.createNext();
    await this.driveStream(AbortSignal.any([ended, stop]));
    if (this.stream === undefined) await pause(this.random.around(REOPEN_MS), stop);
  }

  /** Requests progress and cancels watches at random, until it is time for a new stream. */
  private async driveStream(until: AbortSignal): Promise<void> {
    const { random } = this;
    // Right after creation, a progress notification is most likely to overtake pending events.
    if (random.chance(0.3)) this.requestProgress();
    for (let leftMs = random.around(STREAM_MS); leftMs > 0 && !until.aborted;) {
      const waitMs = random.around(STREAM_MS / 6);
      leftMs -= waitMs;
      await pause(waitMs, until);
      if (until.aborted) return;
      if (random.chance(0.3)) this.requestProgress();
      if (random.chance(0.1)) this.cancelOne();
    }
  }

  private requestProgress(): void {
    if (!this.client.leftOut(progressRequest)) this.stream?.requestProgress();
  }

  private cancelOne(): void {
    const open = this.watches.filter(({ isOver, id }) => !isOver && id !== undefined);
    if (open.length === 0) return;
    const watch = this.random.pick(open);
    watch.log.cancelCall ??= this.options.clock();
    this.stream?.cancel(watch.id!);
  }

  /** Creates one watch at a time, as etcd's client does: confirmations cannot be told apart. */
  private createNext(): void {
    if (this.toCreate === 0) return;
    this.toCreate -= 1;
    let init = this.nextRequest();
    // If no watch is left, the store counts as one without watches.
    for (
      let draws = 1;
      draws < DRAWS_MAX && this.client.leftOut({ f: 'watch', value: init });
      draws++
    )
      init = this.nextRequest();
    const { fragment, ...request } = init;
    this.watches.push({ log: this.newLog(request) });
    this.create({ ...request, ...(fragment && { fragment }) });
  }

  private nextRequest(): WatchInit {
    const { random, lastEvent } = this;
    const request =
      lastEvent !== undefined && random.chance(0.15)
        ? { ...lastEvent.request, revision: lastEvent.rev + 1 }
        : this.randomRequest();
    return { ...request, fragment: random.chance(0.2) };
  }

  private randomRequest(): WatchRequest {
    const { random, revision } = this;
    const { keys } = this.options;
    const keyIndex = random.integer(keys.length);
    const interval = random.weighted([
      [4, { key: keys[keyIndex]! }],
      [4, { key: FROM_KEY, end: FROM_KEY }],
      [2, { key: keys[keyIndex]!, end: keys[keyIndex + 2] ?? FROM_KEY }],
    ] as const);
    const from = random.weighted([
      [3, 0],
      [5, Math.max(1, revision - random.integer(PAST_MAX))],
      [1, revision <= PAST_MAX * 10 ? 1 : revision],
      [1, revision + 1 + random.integer(FUTURE_MAX)],
      [this.compacted === 0 ? 0 : 2, this.compacted],
    ] as const);
    const filter = random.weighted<WatchFilter | undefined>([
      [8, undefined],
      [1, 'noput'],
      [1, 'nodelete'],
    ]);
    return {
      ...interval,
      ...(from === 0 ? {} : { revision: from }),
      ...(random.chance(0.5) ? { prevKv: true } : {}),
      ...(random.chance(0.3) ? { progressNotify: true } : {}),
      ...(filter === undefined ? {} : { filters: [filter] }),
    };
  }

  protected onResponse(response: StreamResponse): void {
    const { watchId, created, canceled } = response;
    const rev = historyRevision(this.options.scope, response.header?.revision ?? 0n);
    this.revision = Math.max(this.revision, rev);
    const waiting = this.watches.find(({ id, isOver }) => id === undefined && !isOver);
    if (created && waiting !== undefined) {
      waiting.id = watchId;
      if (rev > 0) waiting.log.created = rev;
      this.createNext();
      if (!canceled && response.events.length === 0) return;
    }
    const isBroadcast = watchId < 0n && !created;
    // Rejected watches all have the same negative id, so match only the one being created.
    const isAddressedTo = (watch: OpenWatch): boolean =>
      watch.id === watchId && (watchId >= 0n || watch === waiting);
    for (const watch of this.watches) {
      if (!isBroadcast && !isAddressedTo(watch)) continue;
      // Skip stream-wide responses for canceled watches, and for watches not yet confirmed.
      if (isBroadcast && (watch.isOver || watch.id === undefined)) continue;
      const recorded = responseOf(response, this.options.scope, this.options.clock());
      watch.log.responses.push(recorded);
      if (canceled) watch.isOver = true;
      this.compacted = Math.max(this.compacted, recorded.compacted ?? 0);
      const lastRev = recorded.events.at(-1)?.rev;
      if (lastRev !== undefined) this.lastEvent = { request: watch.log.request, rev: lastRev };
    }
  }

  protected recordWatches(): void {
    for (const { id, log } of this.watches.splice(0))
      if (id !== undefined) this.options.record(log);
  }
}
