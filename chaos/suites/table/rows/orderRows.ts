/**
 * Rows of order. Their requests wait neither for each other nor for events, and the model checks
 * the responses and events in the order of their revisions. Kubernetes sends all these requests.
 */
import { op } from '../../../../src/history';
import { create, update } from '../../../../src/etcd/kubernetes/requests';
import { assertEqual } from '../assertions';
import { controlled } from './keyRows';
import { allWith } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { Watcher, watching } from '../watcher';

const writers = ['d', 'b', 'c', 'a'];
const LARGE_BYTES = 60_000;
const PROGRESS_ROUNDS = 3;
const CREATION_ROUNDS = 10;
const POLLS_MAX = 10;

/** Each writer creates, updates, deletes and recreates its key, and then calls `afterEach`. */
async function writeConcurrently(ctx: RowContext, afterEach?: () => unknown): Promise<void> {
  const lanes = writers.map(async (name, i) => {
    // A small event may overtake a large one.
    for (const value of ['1', i === 0 ? '2'.repeat(LARGE_BYTES) : '2', undefined, '3']) {
      await (value === undefined ? ctx.remove(name) : ctx.put(name, value));
      await afterEach?.();
    }
  });
  await Promise.all(lanes);
  await ctx.write('last=1');
}

export const orderRows = allWith(
  { ...controlled, isConcurrent: true },
  {
    'events of concurrent writes are in the order of revisions': {
      source: 'guarantees: watch APIs',
      run: watching(async (ctx, watcher) => {
        const revision = await ctx.write('first=1');
        await watcher.createAfter(revision);
        ctx.isSettingUp = false;
        await writeConcurrently(ctx);
        // The writers keep step with each other, so their deletions have hardly met a put yet.
        for (const name of writers)
          await Promise.all([ctx.remove(name), ctx.write(`after-${name}=1`)]);
        await watcher.replayAfter(revision);
      }),
    },
    'a watch that starts during writes gets each event once': {
      source: 'guarantees: watch APIs',
      run: watching(async (ctx, watcher) => {
        const revision = await ctx.write('first=1');
        const startWatches = async (): Promise<void> => {
          for (const name of writers) {
            await ctx.write(`own-${name}=1`);
            await watcher.createAfter(revision, '', { revision: revision + 1 });
          }
        };
        await Promise.all([writeConcurrently(ctx), startWatches()]);
      }),
    },
    'a watch goes on when another one on its stream is canceled': {
      source: 'WatchCancelRequest.watch_id',
      run: watching(async (ctx, watcher) => {
        const revision = await ctx.write('first=1');
        const id = await watcher.createAfter(revision);
        await watcher.createAfter(revision);
        watcher.cancel(id);
        await ctx.write('a=1');
        await watcher.replayAfter(revision);
        await ctx.write('a=2');
      }),
    },
    'progress does not overtake events': {
      source: 'guarantees: watch APIs',
      run: async (ctx) => {
        await ctx.requireProgress();
        const revision = await ctx.write('a=1');
        // A watch is behind only briefly, so a single round could miss that time.
        for (let round = 0; round < PROGRESS_ROUNDS; round++) {
          using watcher = new Watcher(ctx);
          await ctx.write('a=2');
          await watcher.create({
            revision,
            progressNotify: ctx.mayUse('watch with progressNotify'),
          });
          for (const name of writers) {
            watcher.requestProgress();
            await ctx.write(`${name}=3`);
          }
          await watcher.complete();
        }
      },
    },
    'a list during writes has the keys of its revision': {
      source: 'ResponseHeader.revision',
      run: (ctx) => writeConcurrently(ctx, () => ctx.send(op.range(ctx.key, { end: ctx.all.end }))),
    },
    'a get during a creation has the key if it has its revision': {
      source: 'ResponseHeader.revision',
      run: async (ctx) => {
        for (let round = 0; round < CREATION_ROUNDS; round++) {
          const written = new AbortController();
          const poll = async (): Promise<void> => {
            for (let i = 0; i < POLLS_MAX && !written.signal.aborted; i++)
              await ctx.get(`${round}`);
          };
          await Promise.all([
            ctx.write(`${round}=1`).finally(() => written.abort()),
            poll(),
            poll(),
          ]);
        }
      },
    },
    'one of several concurrent conditional writes succeeds': {
      source: 'guarantees: atomicity',
      category: 'data',
      run: async (ctx) => {
        const mod = await ctx.write('old=1');
        for (const writeOf of [
          (value: string) => create(`${ctx.key}new`, value),
          (value: string) => update(`${ctx.key}old`, mod, value),
        ]) {
          const responses = await Promise.all(writers.map((value) => ctx.send(writeOf(value))));
          const winners = responses.filter(({ succeeded }) => succeeded);
          assertEqual(winners.length, 1, 'the writes that succeed');
        }
      },
    },
  },
);
