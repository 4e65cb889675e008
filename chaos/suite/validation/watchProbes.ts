/** Probes of the watch API, each on its own stream. */
import { Event_EventType, type WatchResponse } from '../../../src/api';
import {
  fromWire,
  type RequestOutcome,
  type WatchEnd,
  type WatchInit,
  type WatchStream,
} from '../../../src/client';
import { op } from '../../../src/history';
import { untilIdle } from '../../stage/untilIdle';
import { WaitTimeout } from '../../wait';
import { differs, RequestFailed, type ProbeContext, type Probes } from './probeContext';

/** Time limit for responses from a busy member; an idle member gets only 2.5 s. */
const LIMIT_MS = 15_000;
/** How long to wait to confirm that no event arrives. */
const QUIET_MS = 200;

interface WatchHandle {
  readonly stream: WatchStream;
  readonly responses: readonly WatchResponse[];
  /** Resolves once the responses so far satisfy the condition. */
  until(what: string, condition: (responses: readonly WatchResponse[]) => boolean): Promise<void>;
  /** Returns the events so far in delivery order, as text: `put a=1 delete b`. */
  events(): string;
}

/** Creates the watches on a new stream, runs `work`, and closes the stream. */
async function withWatches<T>(
  ctx: ProbeContext,
  watches: readonly WatchInit[],
  work: (withWatches: WatchHandle) => Promise<T>,
): Promise<T> {
  const responses: WatchResponse[] = [];
  let end: WatchEnd | undefined;
  const stream = ctx.client.watch({
    onResponse: (response) => responses.push(response),
    onEnd: (reason) => (end = reason),
  });
  const until: WatchHandle['until'] = async (what, condition) => {
    const outcome = await untilIdle({
      isDone: () => condition(responses) || end !== undefined,
      count: () => responses.length,
      ping: async () => isDefinite(await ctx.client.range({ key: ctx.key }, ctx.options)),
      limitMs: LIMIT_MS,
      rounds: 1,
    });
    if (condition(responses)) return;
    if (end !== undefined) throw new RequestFailed(end, `the stream ended before ${what}: `);
    if (outcome === 'still') throw new WaitTimeout(what, LIMIT_MS);
    const error = `timed out after ${LIMIT_MS / 1_000} s waiting for ${what}; reads were also slow`;
    throw new RequestFailed({ code: 'deadlineExceeded', error });
  };
  try {
    for (const [i, watch] of watches.entries()) {
      stream.create(watch);
      await until('a watch to be created', (all) => all.filter(isCreated).length > i);
    }
    return await work({ stream, responses, until, events: () => eventsOf(ctx, responses) });
  } finally {
    stream.close();
  }
}

function isDefinite({ type }: RequestOutcome<unknown>): boolean {
  return type !== 'info';
}

const isCreated = ({ created }: WatchResponse): boolean => created;

function eventsOf(ctx: ProbeContext, responses: readonly WatchResponse[]): string {
  const all = responses.flatMap(({ events }) => events);
  return all
    .map(({ type, kv }) => {
      const kvText = kv === undefined ? '?' : ctx.formatKvs([fromWire.kv(kv)]);
      return type === Event_EventType.PUT ? `put ${kvText}` : `delete ${kvText.replace(/=$/, '')}`;
    })
    .join(' ');
}

function countOf(responses: readonly WatchResponse[]): number {
  return responses.reduce((sum, { events }) => sum + events.length, 0);
}

/** Waits for `count` events and then for any excess ones, and returns all that arrived. */
async function eventsAfter(watch: WatchHandle, count: number): Promise<string> {
  try {
    await watch.until(`${count} events`, (all) => countOf(all) >= count);
  } catch (error) {
    if (!(error instanceof WaitTimeout)) throw error;
  }
  await quiet();
  const end = watch.responses.find(({ canceled }) => canceled);
  if (end !== undefined)
    return `${watch.events()}, then canceled (${end.cancelReason || 'no reason'})`;
  return watch.events();
}

const quiet = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, QUIET_MS));

export const watchProbes: Probes = {
  'changes of a key': (ctx) =>
    withWatches(ctx, [{ key: `${ctx.key}a` }], async (watch) => {
      await ctx.write(['b', '0'], ['a', '1']);
      await ctx.remove('a');
      return differs(await eventsAfter(watch, 2), 'put a=1 delete a');
    }),
  'changes of a range': (ctx) =>
    withWatches(ctx, [ctx.all], async (watch) => {
      await ctx.write(['a', '1'], ['b', '2']);
      return differs(await eventsAfter(watch, 2), 'put a=1 put b=2');
    }),
  'from a past revision': async (ctx) => {
    await ctx.write(['a', '1']);
    const startRevision = await ctx.write(['a', '2']);
    await ctx.write(['a', '3']);
    return withWatches(ctx, [{ ...ctx.all, revision: startRevision }], async (watch) =>
      differs(await eventsAfter(watch, 2), 'put a=2 put a=3'),
    );
  },
  'from a future revision': async (ctx) => {
    const startRevision = (await ctx.write(['a', '1'])) + 2;
    return withWatches(ctx, [{ ...ctx.all, revision: startRevision }], async (watch) => {
      // Writes by other clients shift the revisions, so the watch may start at an earlier put.
      const expected: string[] = [];
      for (const value of ['2', '3', '4']) {
        if ((await ctx.write(['a', value])) >= startRevision) expected.push(`put a=${value}`);
      }
      return differs(
        await eventsAfter(watch, expected.length),
        expected.join(' ') || 'put a=3 put a=4',
      );
    });
  },
  'previous values': async (ctx) => {
    await ctx.write(['a', '1']);
    return withWatches(ctx, [{ ...ctx.all, prevKv: true }], async (watch) => {
      await ctx.write(['a', '2']);
      await eventsAfter(watch, 1);
      const prevKv = watch.responses.flatMap(({ events }) => events)[0]?.prevKv;
      return differs(prevKv === undefined ? '' : ctx.formatKvs([fromWire.kv(prevKv)]), 'a=1');
    });
  },
  'filters: without puts, without deletions': (ctx) =>
    withWatches(ctx, [{ ...ctx.all, filters: ['noput'] }], (deletions) =>
      withWatches(ctx, [{ ...ctx.all, filters: ['nodelete'] }], async (puts) => {
        await ctx.write(['a', '1']);
        await ctx.remove('a');
        await ctx.write(['a', '2']);
        const actual = [await eventsAfter(deletions, 1), await eventsAfter(puts, 2)];
        return differs(actual, ['delete a', 'put a=1 put a=2']);
      }),
    ),
  'one response for all changes of a revision': (ctx) =>
    withWatches(ctx, [ctx.all], async (watch) => {
      const success = ['a', 'b'].map((name) => {
        return op.put(ctx.key + name, '1');
      });
      await ctx.served(ctx.client.txn({ success }, ctx.options));
      await eventsAfter(watch, 2);
      const counts = watch.responses
        .map(({ events }) => events.length)
        .filter((count) => count > 0);
      return differs(counts, [2]);
    }),
  'progress on request': (ctx) =>
    withWatches(ctx, [ctx.all], async (watch) => {
      const revision = await ctx.write(['a', '1']);
      await eventsAfter(watch, 1);
      const isProgress = ({ created, events, header }: WatchResponse): boolean =>
        !created && events.length === 0 && Number(header?.revision ?? 0) >= revision;
      try {
        watch.stream.requestProgress();
        await watch.until('a progress notification', (all) => all.some(isProgress));
        return undefined;
      } catch (error) {
        if (error instanceof WaitTimeout) return 'ignores progress requests, unlike etcd';
        throw error;
      }
    }),
  'several watches on a stream, each with its id': (ctx) =>
    withWatches(ctx, [{ key: `${ctx.key}a` }, { key: `${ctx.key}b` }], async (watch) => {
      await ctx.write(['a', '1'], ['b', '2']);
      await eventsAfter(watch, 2);
      const ids = watch.responses.filter(isCreated).map(({ watchId }) => watchId);
      const withEvents = watch.responses.filter(({ events }) => events.length > 0);
      return differs([new Set(ids).size, withEvents.map(({ watchId }) => watchId)], [2, ids]);
    }),
  'a client-chosen watch id': (ctx) =>
    withWatches(ctx, [{ ...ctx.all, watchId: 77n }], (watch) =>
      Promise.resolve(differs(watch.responses.find(isCreated)?.watchId, 77n)),
    ),
  'cancel: no events afterwards': (ctx) =>
    withWatches(ctx, [ctx.all], async (watch) => {
      watch.stream.cancel(watch.responses.find(isCreated)!.watchId);
      await watch.until('the cancellation', (all) => all.some(({ canceled }) => canceled));
      await ctx.write(['a', '1']);
      await quiet();
      return differs(watch.events(), '');
    }),
  'from a compacted revision: canceled, with that revision': {
    needs: 'compaction',
    run: async (ctx) => {
      const startRevision = await ctx.write(['a', '1']);
      const revision = await ctx.write(['a', '2'], ['a', '3']);
      await ctx.served(ctx.client.compact({ revision }, ctx.options));
      return withWatches(ctx, [{ ...ctx.all, revision: startRevision }], async (watch) => {
        await watch.until('the cancellation', (all) => all.some(({ canceled }) => canceled));
        await quiet();
        const ends = watch.responses.filter(({ canceled }) => canceled);
        if (ends.length > 1) return `canceled ${ends.length} times; etcd cancels the watch once`;
        return differs(ends[0]?.compactRevision, revision);
      });
    },
  },
};
