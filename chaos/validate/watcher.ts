/** The watch stream of a probe, with all its responses so far. */
import { Event_EventType, type WatchResponse } from '../../src/api';
import { fromWire, type WatchEnd, type WatchInit, type WatchStream } from '../../src/client';
import { untilIdle } from '../stage/untilIdle';
import { pause } from '../wait';
import {
  differs,
  RequestFailed,
  type Probe,
  type ProbeContext,
  type ProbeResult,
} from './probeContext';

/** Time limit for responses from a busy member; an idle member gets only 2.5 s. */
const LIMIT_MS = 15_000;
/** How long to wait to confirm that no event arrives. */
export const QUIET_MS = 200;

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

  get events(): WatchResponse['events'] {
    return this.responses.flatMap(({ events }) => events);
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

  /** Requests progress after a write, and expects a notification that covers it. */
  async expectProgress(revision: number): Promise<ProbeResult> {
    await this.eventsAfter(1);
    const isProgress = ({ created, events, header }: WatchResponse): boolean =>
      !created && events.length === 0 && Number(header?.revision ?? 0) >= revision;
    this.stream.requestProgress();
    if (await this.reaches('a progress notification', () => this.responses.some(isProgress)))
      return undefined;
    return 'ignores progress requests, unlike etcd';
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    if (await this.reaches(what, condition)) return;
    throw new Error(`waited in vain for ${what}, while the member served reads`);
  }

  /** Waits for `count` events and for any excess ones. Returns them as `put a=1 delete b`. */
  async eventsAfter(count: number): Promise<string> {
    await this.reaches(`${count} events`, () => this.events.length >= count);
    await pause(QUIET_MS);
    const texts = this.events.map(({ type, kv }) => {
      const pair = kv === undefined ? '?' : this.ctx.formatKvs([fromWire.kv(kv)]);
      return type === Event_EventType.PUT ? `put ${pair}` : `delete ${pair.replace(/=$/, '')}`;
    });
    return texts.join(' ');
  }

  /** Expects exactly these events, and no cancellation. */
  async expect(...expected: readonly string[]): Promise<ProbeResult> {
    const events = await this.eventsAfter(expected.length);
    const [end] = this.cancellations;
    const suffix = end ? `, then canceled (${end.cancelReason || 'no reason'})` : '';
    return differs(`${events || 'no event'}${suffix}`, expected.join(' ') || 'no event');
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

export function watching(
  run: (ctx: ProbeContext, watcher: Watcher) => Promise<ProbeResult>,
): Probe['run'] {
  return async (ctx) => {
    using watcher = new Watcher(ctx);
    return await run(ctx, watcher);
  };
}
