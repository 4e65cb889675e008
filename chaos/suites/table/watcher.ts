/** The watch stream of a row, with the responses that etcd's Go client would deliver. */
import { Event_EventType, KeyValue, type WatchResponse } from '../../../src/api';
import { counted } from '../../../src/base/helpers/words';
import {
  fromWire,
  prefixEnd,
  type WatchEnd,
  type WatchInit,
  type WatchStream,
} from '../../../src/etcd/client';
import { WatchReader } from '../../../src/etcd/client/watchReader';
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import { DELETIONS, PROGRESS, REPLAY } from '../../cluster/targets/flaws';
import { pause, pollUntil } from '../../time/wait';
import { assertThat, ifSupported, isRejection, Late, RequestFailed } from './assertions';
import type { SeenWatch } from './mismatches';
import type { RowDefinition } from './rowDefinition';
import type { RowContext } from './rowContext';

/** The traits of a stream with several watches, and with more than a simple row needs. */
export const SECOND_WATCH = 'watch beside another';
export const MANY_WATCHES = 'watch among many';
const FEW_WATCHES_MAX = 3;

/** For how much responsive time a stream may bring no event, at first and in a second run. */
const silenceMs = { first: 2_500, patient: 10_000 };
/** A store that sends events without end must not keep a row waiting. */
const WAITS_MAX = 6;
/** How long to wait to confirm that no event arrives. */
export const QUIET_MS = 200;

export class Watcher implements Disposable {
  readonly responses: WatchResponse[] = [];
  readonly stream: WatchStream;
  readonly reader = new WatchReader();
  private readonly watches = new Map<bigint, SeenWatch>();
  private readonly uncreated: SeenWatch[] = [];
  private end: WatchEnd | undefined;
  private onCreated: (() => void) | undefined;

  constructor(private readonly ctx: RowContext) {
    this.stream = ctx.client.watch(
      {
        onResponse: (response) => this.receive(response),
        onEnd: (end) => (this.end = end),
      },
      { ...ctx.options, requireLeader: ctx.isKubernetes },
    );
  }

  get events(): readonly OracleEvent[] {
    return this.responses.flatMap(eventsOf);
  }

  get cancellations(): readonly WatchResponse[] {
    return this.responses.filter(({ canceled }) => canceled);
  }

  private receive(message: WatchResponse): void {
    const response = this.reader.read(message);
    if (response === undefined) return;
    this.responses.push(response);
    const { created, canceled: isCanceled, watchId, header, compactRevision } = response;
    const rev = Number(header?.revision ?? 0);
    if (created && this.uncreated.length > 0)
      this.watches.set(watchId, Object.assign(this.uncreated.shift()!, { created: rev }));
    if (created) return this.onCreated?.();
    const { ignoresDeletions } = this.ctx.audit;
    const kept = eventsOf(response).filter(({ type }) => type === 'put' || !ignoresDeletions);
    const events = kept.map(({ type, kv }) => ({ type, key: kv.key, rev: kv.mod }));
    const isProgress = response.events.length === 0 && !isCanceled;
    for (const [id, watch] of this.watches) {
      if (watchId !== id && (watchId !== -1n || isCanceled)) continue;
      watch.events.push(...kept);
      watch.responses.push({
        rev,
        events,
        isProgress,
        isCanceled,
        compacted: Number(compactRevision),
      });
    }
  }

  /** Creates a watch and returns its id. Without a key, it watches all keys of the row. */
  async create(init: Partial<WatchInit> = {}): Promise<bigint> {
    const { ctx, responses } = this;
    const { length } = responses;
    const creation = () => responses.slice(length).find(({ created }) => created);
    const request = { ...(init.key === undefined ? ctx.all : { key: init.key }), ...init };
    if (this.watches.size > 0) ctx.use(SECOND_WATCH);
    if (this.watches.size >= FEW_WATCHES_MAX) ctx.use(MANY_WATCHES);
    // Polling would give a store time to finish a watch that it has confirmed too early.
    const created = new AbortController();
    this.onCreated = () => created.abort();
    const sentMs = performance.now();
    this.stream.create(request);
    const watch = {
      name: 'a watch',
      request,
      events: [],
      responses: [],
      next: ctx.audit.latest + 1,
      sentMs,
    };
    this.uncreated.push(watch);
    ctx.audit.addWatch(watch, ctx.options.endpoint);
    await pause(QUIET_MS, created.signal);
    await this.until('a watch to be created', () => creation() !== undefined);
    return creation()!.watchId;
  }

  /** Watches a key, a folder such as `a/` or all keys, as an informer does after a list. */
  createAfter(revision: number, name = '', init?: Partial<WatchInit>): Promise<bigint> {
    const { ctx } = this;
    const key = ctx.key + name;
    return this.create({
      key,
      ...(key.endsWith('/') && { end: prefixEnd(key) }),
      ...((revision < ctx.audit.latest || ctx.mayUse(REPLAY)) && { revision: revision + 1 }),
      ...(init?.prevKv !== false && ctx.mayUse('watch with prevKv') && { prevKv: true }),
      ...init,
    });
  }

  /** Adds such a watch of past events, unless the store cannot replay them. */
  async replayAfter(...given: Parameters<Watcher['createAfter']>): Promise<void> {
    await ifSupported(this.createAfter(...given));
  }

  requestProgress(): void {
    this.ctx.use(PROGRESS);
    this.stream.requestProgress();
  }

  /** Cancels a watch without waiting for the confirmation, and expects no more events of it. */
  cancel(id: bigint): void {
    this.watches.delete(id);
    this.stream.cancel(id);
  }

  /** Waits until each watch has reached its last event. The model checks the events. */
  async complete(): Promise<void> {
    const { audit } = this.ctx;
    const isComplete = (watch: SeenWatch): boolean => {
      const expected = audit.eventsFor(watch);
      const last = expected.at(-1)?.kv.mod;
      const countIn = (events: readonly OracleEvent[]): number =>
        events.filter(({ kv }) => kv.mod === last).length;
      return watch.events.length >= expected.length || countIn(watch.events) >= countIn(expected);
    };
    const watches = [...this.watches.values()];
    await this.until('the events of all writes', () => watches.every(isComplete));
    await pause(QUIET_MS);
    // A compaction may end a watch that has no events to wait for.
    if (this.cancellations.every((one) => one.compactRevision === 0n))
      this.assertOpen('the end of the row');
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    const { client, options, settings, latencyMs } = this.ctx;
    const limitMs = silenceMs[settings.isPatient ? 'patient' : 'first'] + latencyMs;
    const received = (): number => this.events.length + this.reader.fragmentCount;
    const isOver = (): boolean => condition() || this.end !== undefined;
    for (let waits = 0; waits < WAITS_MAX && !isOver(); waits++) {
      const before = received();
      await pollUntil(isOver, { limitMs, intervalMs: 20 });
      if (!settings.isPatient || received() === before) break;
    }
    const read = isOver() ? undefined : await client.range({ key: client.healthKey }, options);
    if (condition()) return;
    if (this.end) throw new RequestFailed(this.end, `the stream ended before ${what}: `);
    if (read && read.type !== 'ok' && !isRejection(read))
      throw new RequestFailed(read, `waiting for ${what}, and for reads: `);
    this.giveUp(what);
  }

  private assertOpen(what: string): void {
    const end = this.cancellations.find(({ watchId }) => this.watches.has(watchId));
    assertThat(!end, `canceled (${end?.cancelReason || 'no reason'}) before ${what}`);
  }

  /** A missing response is wrong only if the stream shows that it will never come. */
  private giveUp(what: string): never {
    const { flaw } = this.reader;
    assertThat(!flaw, `etcd's client would wait in vain for ${what}: ${flaw}`);
    this.assertOpen(what);
    throw new Late(`timed out waiting for ${what}, while the member served reads`);
  }

  /** Waits for the deletions that a lease causes, of which the model knows no revision. */
  async untilDeleted(count: number): Promise<void> {
    this.ctx.use(DELETIONS);
    const keys = () =>
      new Set(this.events.flatMap(({ type, kv }) => (type === 'put' ? [] : kv.key)));
    await this.until(counted(count, 'delete event'), () => keys().size === count);
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function eventsOf({ events }: WatchResponse): readonly OracleEvent[] {
  return events.map(({ type, kv = KeyValue.create(), prevKv }) => ({
    type: type === Event_EventType.PUT ? 'put' : 'delete',
    kv: fromWire.kv(kv),
    prevKv: prevKv && fromWire.kv(prevKv),
  }));
}

/** Gives a row a stream. At its end, the row waits for all events that are due. */
export function watching(
  run: (ctx: RowContext, watcher: Watcher) => Promise<void>,
): RowDefinition['run'] {
  return async (ctx) => {
    using watcher = new Watcher(ctx);
    await run(ctx, watcher);
    await watcher.complete();
  };
}
