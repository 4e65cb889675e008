/** The watch stream of a probe, with all its responses so far. */
import { Event_EventType, KeyValue, type WatchResponse } from '../../src/api';
import { counted } from '../../src/basics/words';
import { fromWire, type WatchEnd, type WatchInit, type WatchStream } from '../../src/client';
import type { EtcdKeyValue } from '../../src/history';
import { untilIdle } from '../stage/untilIdle';
import { pause } from '../waits/wait';
import { assertEqual, assertThat, RequestFailed } from './assertions';
import type { Probe } from './probe';
import type { ProbeContext } from './probeContext';

export interface SeenEvent {
  readonly isPut: boolean;
  readonly kv: EtcdKeyValue;
  readonly prevKv: EtcdKeyValue | undefined;
  readonly watchId: bigint;
}

/** Time limit for responses from a busy member; an idle member gets only 2.5 s. */
const LIMIT_MS = 15_000;
/** How long to wait to confirm that no event arrives. */
export const QUIET_MS = 200;
const PROGRESS_REQUESTS_MAX = 15;

export class Watcher implements Disposable {
  readonly responses: WatchResponse[] = [];
  readonly stream: WatchStream;
  private end: WatchEnd | undefined;

  constructor(private readonly ctx: ProbeContext) {
    this.stream = ctx.client.watch(
      {
        onResponse: (response) => this.responses.push(response),
        onEnd: (end) => (this.end = end),
      },
      { requireLeader: ctx.isKubernetes },
    );
  }

  get events(): readonly SeenEvent[] {
    return this.responses.flatMap(({ events, watchId }) =>
      events.map(({ type, kv = KeyValue.create(), prevKv }) => ({
        isPut: type === Event_EventType.PUT,
        kv: fromWire.kv(kv),
        prevKv: prevKv && fromWire.kv(prevKv),
        watchId,
      })),
    );
  }

  get cancellations(): readonly WatchResponse[] {
    return this.responses.filter(({ canceled }) => canceled);
  }

  /** Creates a watch and returns its id. Without a key, it watches all keys of the probe. */
  async create(init: Partial<WatchInit> = {}): Promise<bigint> {
    const { length } = this.responses;
    const creation = () => this.responses.slice(length).find(({ created }) => created);
    this.stream.create({ ...(init.key === undefined ? this.ctx.all : { key: init.key }), ...init });
    await this.until('a watch to be created', () => creation() !== undefined);
    return creation()!.watchId;
  }

  /** Waits for a condition, and returns false if the member is idle without meeting it. */
  async reaches(what: string, condition: () => boolean): Promise<boolean> {
    const { client, options } = this.ctx;
    const outcome = await untilIdle({
      isDone: () => condition() || this.end !== undefined,
      count: () => this.responses.length,
      ping: async () => (await client.range({ key: client.healthKey }, options)).type !== 'info',
      pingMs: this.ctx.latencyMs,
      limitMs: LIMIT_MS,
      rounds: 1,
    });
    if (condition()) return true;
    if (this.end) throw new RequestFailed(this.end, `the stream ended before ${what}: `);
    if (outcome === 'still') return false;
    throw new RequestFailed(
      { code: 'deadlineExceeded', error: '' },
      `waiting for ${what}, and for reads: `,
    );
  }

  /** Writes a watched key and another one, and expects a progress notification for both. */
  async expectProgress(): Promise<void> {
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
    const isReached = await this.reaches(what, condition);
    assertThat(isReached, `waited in vain for ${what}, while the member served reads`);
  }

  async first(count: number): Promise<readonly SeenEvent[]> {
    await this.until(counted(count, 'event'), () => this.events.length >= count);
    return this.events.slice(0, count);
  }

  /** Waits for `count` events and for any excess ones. Returns them as `put a=1, delete b`. */
  async eventsAfter(count: number): Promise<string> {
    await this.reaches(counted(count, 'event'), () => this.events.length >= count);
    await pause(QUIET_MS);
    const { ctx } = this;
    const textOf = ({ isPut, kv }: SeenEvent): string =>
      isPut ? `put ${ctx.formatKvs([kv])}` : `delete ${kv.key.slice(ctx.key.length)}`;
    return this.events.map(textOf).join(', ');
  }

  /** Expects exactly these events, and no cancellation. */
  async expect(...expected: readonly string[]): Promise<void> {
    const events = await this.eventsAfter(expected.length);
    const [end] = this.cancellations;
    const suffix = end ? `, then canceled (${end.cancelReason || 'no reason'})` : '';
    assertEqual(`${events || 'no event'}${suffix}`, expected.join(', ') || 'no event');
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

export function watching(
  run: (ctx: ProbeContext, watcher: Watcher) => Promise<void>,
): Probe['run'] {
  return async (ctx) => {
    using watcher = new Watcher(ctx);
    return await run(ctx, watcher);
  };
}
