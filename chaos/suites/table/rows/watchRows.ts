/** Rows of which events a watch gets, and of the watches on a stream. */
import { op } from '../../../../src/history';
import { REPLAY } from '../../../cluster/targets/flaws';
import { pause } from '../../../time/wait';
import { assertThat, RequestFailed } from '../assertions';
import { allWith, compacting, type RowDefinitions } from '../rowDefinition';
import { withoutStems } from '../values';
import { QUIET_MS, SECOND_WATCH, Watcher, watching } from '../watcher';
import { progressOnRequest } from './progressRows';

/** Together, these values exceed the size at which etcd splits a response. */
const fragmented = { count: 6, bytes: 400_000 };

const selectionRows: RowDefinitions = {
  'changes of a key': {
    source: 'WatchCreateRequest.key',
    tests: ['watch'],
    run: watching(async (ctx, watcher) => {
      await watcher.create({ key: `${ctx.key}a` });
      await ctx.write('b=0 a=1');
      await ctx.remove('a');
      await ctx.write('a=2');
    }),
  },
  'changes of a range': {
    source: 'WatchCreateRequest.range_end',
    tests: ['watch with end'],
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      await ctx.write('a=1 b=2');
    }),
  },
  'no changes outside the key or the range': {
    source: 'WatchCreateRequest.range_end',
    tests: ['watch'],
    run: watching(async (ctx, ofRange) => {
      using ofKey = new Watcher(ctx);
      await ofKey.create({ key: `${ctx.key}b` });
      await ofRange.create({ key: `${ctx.key}b`, end: `${ctx.key}d` });
      await ctx.write('a=1 d=1 bb=1 b=1 c=1');
      await ofKey.complete();
    }),
  },
  'no changes from before the watch': {
    source: 'WatchCreateRequest.start_revision',
    tests: ['watch from now'],
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1');
      await watcher.create();
      await ctx.write('a=2');
      await watcher.complete();
      // Watches are not linearizable, so one may begin at an older revision if it says so.
      const start = Number(watcher.responses[0]!.header?.revision ?? 0) || revision;
      const first = withoutStems(watcher.events[0]?.kv.value ?? '');
      assertThat(start < revision || first !== '1', 'got an earlier event');
    }),
  },
  'from a past revision': {
    source: 'WatchCreateRequest.start_revision',
    tests: [REPLAY],
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.write('a=3');
      await watcher.create({ revision });
      await ctx.write('a=4');
    }),
  },
  'from a future revision': {
    source: 'WatchCreateRequest.start_revision',
    // The writes of other rows would reach the revision before the watch begins.
    mayDestroy: 'recent revisions',
    run: watching(async (ctx, watcher) => {
      await watcher.create({ revision: (await ctx.write('a=1')) + 2 });
      await ctx.write('a=2 a=3 a=4');
    }),
  },
};

export const watchRows: RowDefinitions = {
  ...allWith({ category: 'events' }, selectionRows),
  'filters: without puts, without deletions': {
    source: 'WatchCreateRequest.filters',
    tests: ['watch with filters'],
    run: watching(async (ctx, deletions) => {
      using puts = new Watcher(ctx);
      using none = new Watcher(ctx);
      await deletions.create({ filters: ['noput'] });
      await puts.create({ filters: ['nodelete'] });
      await none.create({ filters: ['noput', 'nodelete'] });
      await ctx.write('a=1');
      await ctx.remove('a');
      await ctx.write('a=2');
      await puts.complete();
    }),
  },
  'one response for all changes of a revision': {
    source: 'guarantees: watch APIs',
    fields: ['watch-atomic'],
    category: 'events',
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      const success = ['a', 'b'].map((name) => op.put(ctx.key + name, '1'));
      await ctx.setUp(ctx.send(op.txn({ success })));
      await ctx.write('c=1');
    }),
  },
  'fragments of a large revision': {
    source: 'WatchResponse.fragment',
    tests: ['watch with fragment'],
    needs: 'ownStore',
    run: watching(async (ctx, watcher) => {
      for (let i = 0; i < fragmented.count; i++)
        await ctx.write(`${i}=${'x'.repeat(fragmented.bytes)}`);
      await watcher.create({ prevKv: true, fragment: true });
      await ctx.setUp(ctx.send(op.txn({ success: [op.delete(ctx.key, { end: ctx.all.end })] })));
      await watcher.untilDeleted(fragmented.count);
      if (watcher.reader.fragmentCount === 0 && watcher.events[0]!.prevKv)
        ctx.differs('sends 2.4 MB in one response');
    }),
  },
  'progress on request': { ...progressOnRequest, source: 'WatchRequest.progress_request' },
  'several watches on a stream, each with its id': {
    source: 'WatchResponse.watch_id',
    tests: [SECOND_WATCH],
    category: 'events',
    run: watching(async (ctx, watcher) => {
      for (const name of ['a', 'b']) await watcher.create({ key: ctx.key + name });
      await ctx.write('a=1 b=2');
    }),
  },
  'a client-chosen watch id': {
    source: 'WatchCreateRequest.watch_id',
    tests: ['watch with watchId'],
    run: watching(async (ctx, watcher) => {
      const watchId = 77_777n;
      const id = await watcher.create({ watchId });
      const [refusal] = watcher.cancellations;
      if (refusal) throw new RequestFailed({ code: 'aborted', error: refusal.cancelReason });
      assertThat(id === watchId, 'the watch gets another id');
      await ctx.write('a=1');
    }),
  },
  'cancel: no events afterwards': {
    source: 'WatchCancelRequest.watch_id',
    run: watching(async (ctx, watcher) => {
      // etcd's client sends this request only while another watch keeps the stream open.
      await watcher.create({ key: `${ctx.key}kept` });
      const id = await watcher.create({ key: `${ctx.key}canceled` });
      watcher.cancel(id);
      await watcher.until('the cancellation', () =>
        watcher.cancellations.some((one) => one.watchId === id),
      );
      await ctx.write('canceled=1 kept=1');
      await watcher.complete();
      assertThat(watcher.events.length === 1, 'the canceled watch gets an event');
    }),
  },
  'from a compacted revision: canceled, with that revision': {
    ...compacting,
    source: 'WatchResponse.compact_revision',
    tests: ['compact'],
    category: 'events',
    run: async (ctx) => {
      using watcher = new Watcher(ctx);
      for (let round = 0; round < 2; round++) {
        const start = await ctx.write('a=1');
        const revision = await ctx.write('a=2 a=3');
        await ctx.write('a=4');
        await ctx.send({ f: 'compact', value: { revision } });
        const { length } = watcher.cancellations;
        await watcher.create({ revision: start });
        await watcher.until('the cancellation', () => watcher.cancellations.length > length);
        await pause(QUIET_MS);
        const [end, again] = watcher.cancellations.slice(length);
        assertThat(
          Number(end!.compactRevision) === revision,
          'the cancellation has another revision',
        );
        if (again) ctx.differs('cancels the watch more than once');
      }
    },
  },
};
