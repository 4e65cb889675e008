/** Rows that try a boundary on both of its sides, so that no error by one passes them. */
import { op } from '../../../../src/history';
import { COMPACTED } from '../../../plans/execute/checking/expectedErrors';
import { assertThat } from '../assertions';
import { compacting, type RowDefinitions } from '../rowDefinition';
import { FUTURE_ERROR } from '../rowContext';
import { Watcher, watching } from '../watcher';
import { againstModel, readAll } from './againstModel';

/** The bytes just before and after the separator `/` are `.` and `0`. */
const AROUND_SEPARATOR = 'a=1 a.=2 a/=3 a/b=4 a0=5';

/** Kubernetes sends these requests too. */
export const revisionBoundaryRows: RowDefinitions = {
  'each revision has the writes up to it, and no later one': {
    source: 'RangeRequest.revision',
    run: againstModel('a=1 b=1 a=2 c=1', ...[2, 3, 4, 5].map((revision) => readAll({ revision }))),
  },
  'the current revision can be read, and the next cannot': {
    source: 'ErrFutureRev',
    // The write of another row would reach the next revision.
    mayDestroy: 'recent revisions',
    needs: 'ownStore',
    run: async (ctx) => {
      const revision = await ctx.write('a=1');
      await ctx.ask(op.range(ctx.key, { end: ctx.all.end, revision }));
      const next = await ctx.client.range({ ...ctx.all, revision: revision + 1 }, ctx.options);
      // The lease of another row may have expired meanwhile.
      const { revision: now } = await ctx.served(ctx.client.range(ctx.all, ctx.options));
      if (now === revision) await ctx.rejects(FUTURE_ERROR, Promise.resolve(next));
    },
  },
};

export const rangeBoundaryRows: RowDefinitions = {
  'range: the keys on both sides of a separator': {
    source: 'RangeRequest.range_end',
    run: againstModel(
      AROUND_SEPARATOR,
      ...['a', 'a/'].map((key) => op.range(key)),
      ...['a', 'a/', 'a/\0'].map((key) => op.range(key, { end: 'a0' })),
      ...['a/', 'a/\0', 'a0\0'].map((end) => op.range('a', { end })),
    ),
  },
  'delete: the keys on both sides of each bound': {
    source: 'DeleteRangeRequest.range_end',
    run: againstModel(AROUND_SEPARATOR, op.delete('a/', { end: 'a0' })),
  },
  'compare: a key counts as missing after its deletion, and not before': {
    source: 'Compare.mod_revision',
    run: againstModel(
      'a=1',
      ...(['mod', 'create', 'version'] as const).flatMap((target) => {
        const create = op.txn({
          compare: [op.compare('a', target, 0)],
          success: [op.put('a', '2')],
        });
        return [create, op.delete('a'), create];
      }),
    ),
  },
};

export const watchBoundaryRows: RowDefinitions = {
  'from each revision: its event, and no earlier one': {
    source: 'WatchCreateRequest.start_revision',
    category: 'events',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.write('a=3');
      for (const start of [revision - 1, revision, revision + 1]) await watcher.createAfter(start);
      await ctx.write('a=4');
    }),
  },
  'from the revision of a compaction, and from the one before': {
    ...compacting,
    source: 'WatchResponse.compact_revision',
    category: 'events',
    run: watching(async (ctx, kept) => {
      const [before, revision] = [await ctx.write('a=1'), await ctx.write('a=2')];
      await ctx.write('a=3');
      await ctx.send({ f: 'compact', value: { revision } });
      await kept.create({ revision });
      using late = new Watcher(ctx);
      await late.create({ revision: before });
      await late.until('the cancellation', () => late.responses.length > 1 || isCanceled(late));
      assertThat(isCanceled(late), `a watch from the revision before is served (${COMPACTED})`);
    }),
  },
};

function isCanceled({ cancellations }: Watcher): boolean {
  return cancellations.length > 0;
}
