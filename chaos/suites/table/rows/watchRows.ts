/** Rows of which events a watch gets, and of the watches on a stream. */
import { op } from '../../../../src/history';
import { pause } from '../../../time/wait';
import { assertEqual, assertThat, RequestFailed } from '../assertions';
import { COMPACT } from './kvRows';
import { allWith, compacting, type RowDefinitions } from '../rowDefinition';
import { QUIET_MS, Watcher, watching } from '../watcher';

const KEY = 'changes of a key';
export const RANGE = 'changes of a range';
export const FROM_PAST = 'from a past revision';
const SEVERAL = 'several watches on a stream, each with its id';
const ATOMIC = 'one response for all changes of a revision';

/** Together, these values exceed the size at which etcd splits a response. */
const fragmented = { count: 6, bytes: 400_000 };

const optionRows = allWith(
  { basis: RANGE },
  {
    [FROM_PAST]: {
      source: 'WatchCreateRequest.start_revision',
      run: watching(async (ctx, watcher) => {
        const revision = await ctx.write('a=1 a=2');
        await ctx.write('a=3');
        await watcher.create({ revision });
        await ctx.write('a=4');
        await watcher.expect('put a=2', 'put a=3', 'put a=4');
      }),
    },
    'from a future revision': {
      source: 'WatchCreateRequest.start_revision',
      basis: FROM_PAST,
      // The writes of other rows would reach the revision before the watch begins.
      mayDestroy: 'recent revisions',
      run: watching(async (ctx, watcher) => {
        const revision = (await ctx.write('a=1')) + 2;
        await watcher.create({ revision });
        // Writes by other clients shift the revisions, so the watch may start at an earlier put.
        const due: string[] = [];
        for (const pair of ['a=2', 'a=3', 'a=4'])
          if ((await ctx.write(pair)) >= revision) due.push(`put ${pair}`);
        await watcher.expect(...(due.length > 0 ? due : ['put a=3', 'put a=4']));
      }),
    },
    'filters: without puts, without deletions': {
      source: 'WatchCreateRequest.filters',
      run: watching(async (ctx, deletions) => {
        using puts = new Watcher(ctx);
        using none = new Watcher(ctx);
        await deletions.create({ filters: ['noput'] });
        await puts.create({ filters: ['nodelete'] });
        await none.create({ filters: ['noput', 'nodelete'] });
        await ctx.write('a=1');
        await ctx.remove('a');
        await ctx.write('a=2');
        await deletions.expect('delete a');
        await puts.expect('put a=1', 'put a=2');
        await none.expect();
      }),
    },
    [ATOMIC]: {
      source: 'guarantees: watch APIs',
      basis: 'several writes have one revision',
      run: watching(async (ctx, watcher) => {
        await watcher.create();
        await ctx.send(op.txn({ success: ['a', 'b'].map((name) => op.put(ctx.key + name, '1')) }));
        await watcher.eventsAfter(2);
        const sizes = watcher.responses.map(({ events }) => events.length).filter(Boolean);
        assertEqual(sizes, [2], 'the events in each response');
      }),
    },
    'fragments of a large revision': {
      source: 'WatchResponse.fragment',
      basis: ATOMIC,
      needs: 'ownStore',
      run: watching(async (ctx, watcher) => {
        for (let i = 0; i < fragmented.count; i++)
          await ctx.write(`${i}=${'x'.repeat(fragmented.bytes)}`);
        await watcher.create({ prevKv: true, fragment: true });
        await ctx.send(op.txn({ success: [op.delete(ctx.key, { end: ctx.all.end })] }));
        await watcher.first(fragmented.count);
        const { length } = watcher.responses.filter(({ events }) => events.length > 0);
        assertThat(length === 1, 'a response with a part of the revision lacks `fragment`');
        if (watcher.reader.fragmentCount === 0 && watcher.events[0]!.prevKv)
          ctx.differs('sends 2.4 MB in one response');
      }),
    },
    'progress on request': {
      source: 'WatchRequest.progress_request',
      run: watching(async (ctx, watcher) => {
        await watcher.create({ key: `${ctx.key}watched/a` });
        await watcher.expectProgress();
      }),
    },
    [SEVERAL]: {
      source: 'WatchResponse.watch_id',
      run: watching(async (ctx, watcher) => {
        const ids: bigint[] = [];
        for (const name of ['a', 'b']) ids.push(await watcher.create({ key: ctx.key + name }));
        await ctx.write('a=1 b=2');
        await watcher.eventsAfter(2);
        // The events of different watches may arrive in any order.
        const eventsOf = (id: bigint): string =>
          ctx.formatKvs(watcher.events.flatMap(({ watchId, kv }) => (watchId === id ? kv : [])));
        assertEqual(ids.map(eventsOf), ['a=1', 'b=2']);
      }),
    },
    'a client-chosen watch id': {
      source: 'WatchCreateRequest.watch_id',
      basis: SEVERAL,
      run: watching(async (ctx, watcher) => {
        const watchId = 77_777n;
        const id = await watcher.create({ watchId });
        const [refusal] = watcher.cancellations;
        if (refusal) throw new RequestFailed({ code: 'aborted', error: refusal.cancelReason });
        assertThat(id === watchId, 'the watch gets another id');
        await ctx.write('a=1');
        assertThat((await watcher.first(1))[0]!.watchId === watchId, 'an event has another id');
      }),
    },
    'cancel: no events afterwards': {
      source: 'WatchCancelRequest.watch_id',
      basis: SEVERAL,
      run: watching(async (ctx, watcher) => {
        // etcd's client sends this request only while another watch keeps the stream open.
        await watcher.create({ key: `${ctx.key}kept` });
        const id = await watcher.create({ key: `${ctx.key}canceled` });
        watcher.cancel(id);
        await watcher.until('the cancellation', () =>
          watcher.cancellations.some((one) => one.watchId === id),
        );
        await ctx.write('canceled=1 kept=1');
        assertEqual(await watcher.eventsAfter(1), 'put kept=1');
      }),
    },
    'from a compacted revision: canceled, with that revision': {
      ...compacting,
      source: 'WatchResponse.compact_revision',
      basis: COMPACT,
      run: watching(async (ctx, watcher) => {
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
      }),
    },
  },
);

export const watchRows: RowDefinitions = {
  [KEY]: {
    source: 'WatchCreateRequest.key',
    run: watching(async (ctx, watcher) => {
      await watcher.create({ key: `${ctx.key}a` });
      await ctx.write('b=0 a=1');
      await ctx.remove('a');
      await watcher.expect('put a=1', 'delete a');
    }),
  },
  [RANGE]: {
    source: 'WatchCreateRequest.range_end',
    basis: KEY,
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      await ctx.write('a=1 b=2');
      await watcher.expect('put a=1', 'put b=2');
    }),
  },
  'no changes outside the key or the range': {
    source: 'WatchCreateRequest.range_end',
    basis: RANGE,
    run: watching(async (ctx, ofRange) => {
      using ofKey = new Watcher(ctx);
      await ofKey.create({ key: `${ctx.key}b` });
      await ofRange.create({ key: `${ctx.key}b`, end: `${ctx.key}d` });
      await ctx.write('a=1 d=1 bb=1 b=1 c=1');
      await ofKey.expect('put b=1');
      await ofRange.expect('put bb=1', 'put b=1', 'put c=1');
    }),
  },
  'no changes from before the watch': {
    source: 'WatchCreateRequest.start_revision',
    basis: RANGE,
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1');
      await watcher.create();
      await ctx.write('a=2');
      // Watches are not linearizable, so one may begin at an older revision if it says so.
      const start = Number(watcher.responses[0]!.header?.revision ?? 0) || revision;
      await watcher.expect(...(start < revision ? ['put a=1'] : []), 'put a=2');
    }),
  },
  ...optionRows,
};
