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
import type { EtcdKeyValue } from '../../../src/history';
import { pause, pollUntil } from '../../time/wait';
import { assertEqual, assertThat, isRejection, Late, RequestFailed } from './assertions';
import type { SeenWatch } from './mismatches';
import type { RowDefinition } from './rowDefinition';
import type { RowContext } from './rowContext';

export interface SeenEvent {
  readonly isPut: boolean;
  readonly kv: EtcdKeyValue;
  readonly prevKv: EtcdKeyValue | undefined;
  readonly watchId: bigint;
}

/** For how much responsive time a stream may bring no event, at first and in a second run. */
const silenceMs = { first: 2_500, patient: 10_000 };
/** A store that sends events without end must not keep a row waiting. */
const WAITS_MAX = 6;
/** How long to wait to confirm that no event arrives. */
export const QUIET_MS = 200;
const PROGRESS_REQUESTS_MAX = 15;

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

  get events(): readonly SeenEvent[] {
    return this.responses.flatMap(eventsOf);
  }

  get cancellations(): readonly WatchResponse[] {
    return this.responses.filter(({ canceled }) => canceled);
  }

  private receive(message: WatchResponse): void {
    const response = this.reader.read(message);
    if (response === undefined) return;
    this.responses.push(response);
    const { created, canceled, watchId, events, header } = response;
    if (created && this.uncreated.length > 0) this.watches.set(watchId, this.uncreated.shift()!);
    if (created) return this.onCreated?.();
    for (const [id, watch] of this.watches) {
      if (canceled || (watchId !== id && watchId !== -1n)) continue;
      for (const { isPut, kv, prevKv } of eventsOf(response))
        watch.events.push({ type: isPut ? 'put' : 'delete', kv, prevKv });
      if (events.length === 0)
        watch.progress.push({ revision: Number(header?.revision), count: watch.events.length });
    }
  }

  /** Creates a watch and returns its id. Without a key, it watches all keys of the row. */
  async create(init: Partial<WatchInit> = {}): Promise<bigint> {
    const { length } = this.responses;
    const creation = () => this.responses.slice(length).find(({ created }) => created);
    const request = { ...(init.key === undefined ? this.ctx.all : { key: init.key }), ...init };
    const watch = { request, events: [], progress: [] };
    this.uncreated.push(watch);
    this.ctx.audit.watches.push(watch);
    // Polling would give a store time to finish a watch that it has confirmed too early.
    const created = new AbortController();
    this.onCreated = () => created.abort();
    this.stream.create(request);
    await pause(QUIET_MS, created.signal);
    await this.until('a watch to be created', () => creation() !== undefined);
    return creation()!.watchId;
  }

  /** Watches a key, a folder such as `a/` or all keys, as an informer does after a list. */
  createAfter(revision: number, name = ''): Promise<bigint> {
    const key = this.ctx.key + name;
    const range = key.endsWith('/') && { end: prefixEnd(key) };
    return this.create({ key, ...range, revision: revision + 1, prevKv: true });
  }

  /** Cancels a watch without waiting for the confirmation, and expects no more events of it. */
  cancel(id: bigint): void {
    this.watches.delete(id);
    this.stream.cancel(id);
  }

  /** Waits until each watch has reached its last event. The model checks the events. */
  async complete(): Promise<void> {
    const ends = [...this.watches.values()].map(({ request, events }) => {
      const expected = this.ctx.audit.eventsFor(request);
      return (): boolean =>
        events.length >= expected.length || events.at(-1)?.kv.mod === expected.at(-1)!.kv.mod;
    });
    await this.until('the events of all writes', () => ends.every((isReached) => isReached()));
    await pause(QUIET_MS);
  }

  /** Writes a watched key and another one, and expects a progress notification for both. */
  async expectProgress(): Promise<void> {
    await this.ctx.requireProgress();
    await this.ctx.write('watched/a=1');
    await this.first(1);
    const revision = await this.ctx.write('unwatched=1');
    const progress = () => this.responses.filter((one) => !one.created && one.events.length === 0);
    const isCurrent = (): boolean =>
      progress().some(({ header }) => (header?.revision ?? 0) >= revision);
    // A store may ignore a request while the watch is behind, so Kubernetes repeats it too.
    for (let count = 0; count < PROGRESS_REQUESTS_MAX && !isCurrent(); count++) {
      this.stream.requestProgress();
      await pause(QUIET_MS);
    }
    await this.until('a progress notification with the latest revision', isCurrent);
    const next = await this.ctx.write('watched/a=2');
    assertThat(
      (progress()[0]!.header?.revision ?? 0) < next,
      'reports progress beyond a later write',
    );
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

  /** A missing response is wrong only if the stream shows that it will never come. */
  private giveUp(what: string): never {
    const { flaw } = this.reader;
    const end = this.cancellations.find(({ watchId }) => this.watches.has(watchId));
    assertThat(!flaw, `etcd's client would wait in vain for ${what}: ${flaw}`);
    assertThat(!end, `canceled (${end?.cancelReason || 'no reason'}) before ${what}`);
    throw new Late(`timed out waiting for ${what}, while the member served reads`);
  }

  async first(count: number): Promise<readonly SeenEvent[]> {
    await this.until(counted(count, 'event'), () => this.events.length >= count);
    return this.events.slice(0, count);
  }

  /** Waits for `count` events and for any excess ones. Returns them as `put a=1, delete b`. */
  async eventsAfter(count: number): Promise<string> {
    await this.first(count);
    await pause(QUIET_MS);
    return this.texts.join(', ');
  }

  private get texts(): readonly string[] {
    const { ctx } = this;
    return this.events.map(({ isPut, kv }) =>
      isPut ? `put ${ctx.formatKvs([kv])}` : `delete ${kv.key.slice(ctx.key.length)}`,
    );
  }

  /** Expects exactly these events, and no cancellation. */
  async expect(...expected: readonly string[]): Promise<void> {
    const isDecided = (): boolean =>
      this.texts.length >= expected.length ||
      this.texts.some((text, i) => text !== expected[i]) ||
      this.cancellations.length > 0;
    await this.until(`the events "${expected.join(', ')}"`, isDecided);
    const events = await this.eventsAfter(0);
    const [end] = this.cancellations;
    const suffix = end ? `, then canceled (${end.cancelReason || 'no reason'})` : '';
    assertEqual(`${events || 'no event'}${suffix}`, expected.join(', ') || 'no event');
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function eventsOf({ events, watchId }: WatchResponse): readonly SeenEvent[] {
  return events.map(({ type, kv = KeyValue.create(), prevKv }) => ({
    isPut: type === Event_EventType.PUT,
    kv: fromWire.kv(kv),
    prevKv: prevKv && fromWire.kv(prevKv),
    watchId,
  }));
}

export function watching(
  run: (ctx: RowContext, watcher: Watcher) => Promise<void>,
): RowDefinition['run'] {
  return async (ctx) => {
    using watcher = new Watcher(ctx);
    return await run(ctx, watcher);
  };
}
