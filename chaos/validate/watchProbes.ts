/** Probes of the watch API, each on its own stream. */
import { Event_EventType, type WatchResponse } from '../../src/api';
import { fromWire, type WatchEnd, type WatchInit, type WatchStream } from '../../src/client';
import { op } from '../../src/history';
import { untilIdle } from '../stage/untilIdle';
import { pause, WaitTimeout } from '../wait';
import {
  differs,
  RequestFailed,
  type ProbeContext,
  type ProbeResult,
  type Probes,
} from './probeContext';

/** Time limit for responses from a busy member; an idle member gets only 2.5 s. */
const LIMIT_MS = 15_000;
/** How long to wait to confirm that no event arrives. */
const QUIET_MS = 200;

/** A stream with all its responses so far. */
class Watcher implements Disposable {
  readonly responses: WatchResponse[] = [];
  readonly stream: WatchStream;
  private end: WatchEnd | undefined;

  constructor(private readonly ctx: ProbeContext) {
    this.stream = ctx.client.watch({
      onResponse: (response) => this.responses.push(response),
      onEnd: (end) => (this.end = end),
    });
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
    const { client, key, options } = this.ctx;
    const outcome = await untilIdle({
      isDone: () => condition() || this.end !== undefined,
      count: () => this.responses.length,
      ping: async () => (await client.range({ key }, options)).type !== 'info',
      limitMs: LIMIT_MS,
      rounds: 1,
    });
    if (condition()) return true;
    if (this.end) throw new RequestFailed(this.end, `the stream ended before ${what}: `);
    if (outcome === 'still') return false;
    const error = `timed out after ${LIMIT_MS / 1_000} s waiting for ${what}; reads were also slow`;
    throw new RequestFailed({ code: 'deadlineExceeded', error });
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    if (!(await this.reaches(what, condition))) throw new WaitTimeout(what, LIMIT_MS);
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
    return differs(events + suffix, expected.join(' '));
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function watching(run: (ctx: ProbeContext, watcher: Watcher) => Promise<ProbeResult>) {
  return async (ctx: ProbeContext): Promise<ProbeResult> => {
    using watcher = new Watcher(ctx);
    return await run(ctx, watcher);
  };
}

export const watchProbes: Probes = {
  'changes of a key': watching(async (ctx, watcher) => {
    await watcher.create({ key: `${ctx.key}a` });
    await ctx.write('b=0 a=1');
    await ctx.remove('a');
    return watcher.expect('put a=1', 'delete a');
  }),
  'changes of a range': watching(async (ctx, watcher) => {
    await watcher.create();
    await ctx.write('a=1 b=2');
    return watcher.expect('put a=1', 'put b=2');
  }),
  'from a past revision': watching(async (ctx, watcher) => {
    const revision = await ctx.write('a=1 a=2');
    await ctx.write('a=3');
    await watcher.create({ revision });
    return watcher.expect('put a=2', 'put a=3');
  }),
  'from a future revision': watching(async (ctx, watcher) => {
    const revision = (await ctx.write('a=1')) + 2;
    await watcher.create({ revision });
    // Writes by other clients shift the revisions, so the watch may start at an earlier put.
    const due: string[] = [];
    for (const pair of ['a=2', 'a=3', 'a=4'])
      if ((await ctx.write(pair)) >= revision) due.push(`put ${pair}`);
    return watcher.expect(...(due.length > 0 ? due : ['put a=3', 'put a=4']));
  }),
  'previous values': watching(async (ctx, watcher) => {
    await ctx.write('a=1');
    await watcher.create({ prevKv: true });
    await ctx.write('a=2');
    await watcher.eventsAfter(1);
    const prevKv = watcher.events[0]?.prevKv;
    return differs(prevKv === undefined ? '' : ctx.formatKvs([fromWire.kv(prevKv)]), 'a=1');
  }),
  'filters: without puts, without deletions': watching(async (ctx, deletions) => {
    using puts = new Watcher(ctx);
    await deletions.create({ filters: ['noput'] });
    await puts.create({ filters: ['nodelete'] });
    await ctx.write('a=1');
    await ctx.remove('a');
    await ctx.write('a=2');
    return (await deletions.expect('delete a')) ?? (await puts.expect('put a=1', 'put a=2'));
  }),
  'one response for all changes of a revision': watching(async (ctx, watcher) => {
    await watcher.create();
    await ctx.send(op.txn({ success: ['a', 'b'].map((name) => op.put(ctx.key + name, '1')) }));
    await watcher.eventsAfter(2);
    return differs(watcher.responses.map(({ events }) => events.length).filter(Boolean), [2]);
  }),
  'progress on request': watching(async (ctx, watcher) => {
    await watcher.create();
    const revision = await ctx.write('a=1');
    await watcher.eventsAfter(1);
    const isProgress = ({ created, events, header }: WatchResponse): boolean =>
      !created && events.length === 0 && Number(header?.revision ?? 0) >= revision;
    watcher.stream.requestProgress();
    const hasProgress = (): boolean => watcher.responses.some(isProgress);
    if (await watcher.reaches('a progress notification', hasProgress)) return undefined;
    return 'ignores progress requests, unlike etcd';
  }),
  'several watches on a stream, each with its id': watching(async (ctx, watcher) => {
    for (const name of ['a', 'b']) await watcher.create({ key: ctx.key + name });
    await ctx.write('a=1 b=2');
    await watcher.eventsAfter(2);
    const ids = watcher.responses.filter(({ created }) => created).map(({ watchId }) => watchId);
    const withEvents = watcher.responses.filter(({ events }) => events.length > 0);
    return differs([new Set(ids).size, withEvents.map(({ watchId }) => watchId)], [2, ids]);
  }),
  'a client-chosen watch id': watching(async (_, watcher) =>
    differs(await watcher.create({ watchId: 77n }), 77n),
  ),
  'cancel: no events afterwards': watching(async (ctx, watcher) => {
    watcher.stream.cancel(await watcher.create());
    await watcher.until('the cancellation', () => watcher.cancellations.length > 0);
    await ctx.write('a=1');
    return differs(await watcher.eventsAfter(0), '');
  }),
  'from a compacted revision: canceled, with that revision': {
    needs: 'compaction',
    run: watching(async (ctx, watcher) => {
      const start = await ctx.write('a=1');
      const revision = await ctx.write('a=2 a=3');
      await ctx.send({ f: 'compact', value: { revision } });
      await watcher.create({ revision: start });
      await watcher.until('the cancellation', () => watcher.cancellations.length > 0);
      await pause(QUIET_MS);
      const ends = watcher.cancellations;
      if (ends.length > 1) return `canceled ${ends.length} times; etcd cancels the watch once`;
      return differs(ends[0]?.compactRevision, revision);
    }),
  },
};
