/** Probes of the watch API, each on its own stream. */
import { fromWire } from '../../src/client';
import { op } from '../../src/history';
import { pause } from '../wait';
import { differs, type Probes } from './probeContext';
import { QUIET_MS, Watcher, watching } from './watcher';

export const watchProbes: Probes = {
  'changes of a key': {
    source: 'WatchCreateRequest.key',
    run: watching(async (ctx, watcher) => {
      await watcher.create({ key: `${ctx.key}a` });
      await ctx.write('b=0 a=1');
      await ctx.remove('a');
      return watcher.expect('put a=1', 'delete a');
    }),
  },
  'changes of a range': {
    source: 'WatchCreateRequest.range_end',
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      await ctx.write('a=1 b=2');
      return watcher.expect('put a=1', 'put b=2');
    }),
  },
  'from a past revision': {
    source: 'WatchCreateRequest.start_revision',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.write('a=3');
      await watcher.create({ revision });
      return watcher.expect('put a=2', 'put a=3');
    }),
  },
  'from a future revision': {
    source: 'WatchCreateRequest.start_revision',
    run: watching(async (ctx, watcher) => {
      const revision = (await ctx.write('a=1')) + 2;
      await watcher.create({ revision });
      // Writes by other clients shift the revisions, so the watch may start at an earlier put.
      const due: string[] = [];
      for (const pair of ['a=2', 'a=3', 'a=4'])
        if ((await ctx.write(pair)) >= revision) due.push(`put ${pair}`);
      return watcher.expect(...(due.length > 0 ? due : ['put a=3', 'put a=4']));
    }),
  },
  'previous values': {
    source: 'WatchCreateRequest.prev_kv',
    run: watching(async (ctx, watcher) => {
      await ctx.write('a=1');
      await watcher.create({ prevKv: true });
      await ctx.write('a=2');
      await watcher.eventsAfter(1);
      const prevKv = watcher.events[0]?.prevKv;
      return differs(prevKv === undefined ? '' : ctx.formatKvs([fromWire.kv(prevKv)]), 'a=1');
    }),
  },
  'filters: without puts, without deletions': {
    source: 'WatchCreateRequest.filters',
    run: watching(async (ctx, deletions) => {
      using puts = new Watcher(ctx);
      await deletions.create({ filters: ['noput'] });
      await puts.create({ filters: ['nodelete'] });
      await ctx.write('a=1');
      await ctx.remove('a');
      await ctx.write('a=2');
      return (await deletions.expect('delete a')) ?? (await puts.expect('put a=1', 'put a=2'));
    }),
  },
  'one response for all changes of a revision': {
    source: 'guarantees: watch APIs',
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      await ctx.send(op.txn({ success: ['a', 'b'].map((name) => op.put(ctx.key + name, '1')) }));
      await watcher.eventsAfter(2);
      return differs(watcher.responses.map(({ events }) => events.length).filter(Boolean), [2]);
    }),
  },
  'progress on request': {
    source: 'WatchRequest.progress_request',
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      return watcher.expectProgress(await ctx.write('a=1'));
    }),
  },
  'several watches on a stream, each with its id': {
    source: 'WatchResponse.watch_id',
    run: watching(async (ctx, watcher) => {
      for (const name of ['a', 'b']) await watcher.create({ key: ctx.key + name });
      await ctx.write('a=1 b=2');
      await watcher.eventsAfter(2);
      const ids = watcher.responses.filter(({ created }) => created).map(({ watchId }) => watchId);
      // The events of different watches may arrive in any order.
      const eventsOf = (id: bigint): string =>
        ctx.formatKvs(
          watcher.responses
            .filter(({ watchId }) => watchId === id)
            .flatMap(({ events }) => events.flatMap(({ kv }) => (kv ? fromWire.kv(kv) : []))),
        );
      return differs(ids.map(eventsOf), ['a=1', 'b=2']);
    }),
  },
  'a client-chosen watch id': {
    source: 'WatchCreateRequest.watch_id',
    run: watching(async (_, watcher) => differs(await watcher.create({ watchId: 77n }), 77n)),
  },
  'cancel: no events afterwards': {
    source: 'WatchResponse.canceled',
    run: watching(async (ctx, watcher) => {
      watcher.stream.cancel(await watcher.create());
      await watcher.until('the cancellation', () => watcher.cancellations.length > 0);
      await ctx.write('a=1');
      return differs(await watcher.eventsAfter(0), '');
    }),
  },
  'from a compacted revision: canceled, with that revision': {
    source: 'WatchResponse.compact_revision',
    needs: 'compaction',
    mayDestroy: 'recent revisions',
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
