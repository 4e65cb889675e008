/** Rows of the watches of a Kubernetes API server: each has a start revision. */
import { DELETIONS, REPLAY } from '../../../cluster/targets/flaws';
import { COMPACTED } from '../../../plans/execute/checking/expectedErrors';
import { replaying } from './eventRows';
import { expiresInTime } from './leaseRows';
import { periodicRows, progressOnRequest } from './progressRows';
import { compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { Watcher, watching } from '../watcher';

/** Writes the object `a`, and watches from the next revision, as an informer does after a list. */
function informing(
  run: (ctx: RowContext, watcher: Watcher) => Promise<unknown>,
  name?: string,
): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    await watcher.createAfter(await ctx.write('a=1'), name);
    await run(ctx, watcher);
  });
}

async function recreate(ctx: RowContext): Promise<void> {
  await ctx.write('a=2');
  await ctx.remove('a');
  await ctx.write('a=3');
}

export const informerRows: RowDefinitions = {
  'an update has the previous object': {
    source: 'RunTestWatch',
    tests: ['watch'],
    fields: ['prevKv', 'mod'],
    run: informing((ctx) => ctx.write('a=2')),
  },
  'a deletion has the previous object, and its own revision': {
    source: 'RunTestWatchDeleteEventObjectHaveLatestRV',
    tests: [DELETIONS],
    fields: ['prevKv', 'mod'],
    run: informing((ctx) => ctx.remove('a')),
  },
  'only a new object has equal create and mod revisions': {
    source: 'RunTestWatch',
    fields: ['create'],
    run: informing(recreate),
  },
  'the watch cache gets all events without prev_kv (since 1.38)': {
    source: 'apiserver: cacher/lister_watcher.go',
    run: watching(async (ctx, watcher) => {
      const given = [await ctx.write('a=1'), '', { prevKv: false, progressNotify: true }] as const;
      await watcher.createAfter(...given);
      await recreate(ctx);
      await watcher.replayAfter(...given);
    }),
  },
  'from a past revision': {
    source: 'RunTestWatchFromNonZero',
    tests: [REPLAY],
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.remove('a');
      await watcher.createAfter(revision - 1);
      await ctx.write('b=1');
    }),
  },
  'replayed events are the same as live ones': {
    source: 'RunTestWatchFromNonZero',
    tests: [REPLAY],
    fields: ['prevKv', 'create', 'mod'],
    run: replaying(() => ({ prevKv: true })),
  },
  'one object': {
    source: 'RunWatchListMatchSingle',
    tests: ['watch'],
    run: informing((ctx) => ctx.write('ab=1 a=2'), 'a'),
  },
  'one namespace, and none with a similar name': {
    source: 'RunTestNamespaceScopedWatch',
    tests: ['watch with end'],
    run: informing((ctx) => ctx.write('b-c/x=1 bc/x=2 b/x=3'), 'b/'),
  },
  'an expiry is a deletion': {
    source: 'RunTestCreateWithTTL',
    tests: ['short lease'],
    isSlow: true,
    run: informing(async (ctx, watcher) => {
      const grant = await ctx.grant(ctx.shortSeconds);
      await ctx.write('b=1', { lease: grant.lease });
      await expiresInTime(ctx, 'b', grant);
      await watcher.untilDeleted(1);
    }),
  },
  'progress on request': { ...progressOnRequest, source: 'RunTestConsistentList' },
  ...periodicRows,
  'from a compacted revision: canceled as compacted, or complete': {
    source: 'RunTestWatchFromZero',
    ...compacting,
    tests: ['compact'],
    run: async (ctx) => {
      using watcher = new Watcher(ctx);
      const revision = await ctx.write('a=1');
      await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
      await watcher.createAfter(revision - 1);
      // If a watch is rejected at once, etcd's client reads only the reason.
      const isCompacted = (): boolean =>
        watcher.cancellations.some((one) =>
          one.created ? one.cancelReason === `etcdserver: ${COMPACTED}` : one.compactRevision > 0n,
        );
      await watcher.until('the events', () => isCompacted() || watcher.events.length >= 3);
      if (!isCompacted()) await watcher.complete();
    },
  },
};
