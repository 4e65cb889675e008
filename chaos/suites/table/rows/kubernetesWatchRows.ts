/** Rows of the watches of a Kubernetes API server: each has a start revision. */
import type { WatchInit } from '../../../../src/etcd/client';
import { COMPACTED } from '../../../plans/execute/expectedErrors';
import { assertEqual, assertThat } from '../assertions';
import { replaying } from './eventRows';
import { EXPIRY } from './kubernetesRows';
import { expiresInTime } from './leaseRows';
import { compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { watching, type Watcher } from '../watcher';

/** Writes the object `a`, and watches from the next revision, as an informer does after a list. */
function informing(
  run: (ctx: RowContext, watcher: Watcher) => Promise<void>,
  initOf: (ctx: RowContext) => Partial<WatchInit> = () => ({}),
): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    await watcher.create({ revision: (await ctx.write('a=1')) + 1, prevKv: true, ...initOf(ctx) });
    return run(ctx, watcher);
  });
}

function previousValues(ctx: RowContext, { events }: Watcher): string {
  return ctx.formatKvs(events.flatMap(({ prevKv }) => prevKv ?? []));
}

export const informerRows: RowDefinitions = {
  'an update has the previous object': {
    source: 'RunTestWatch',
    run: informing(async (ctx, watcher) => {
      const revision = await ctx.write('a=2');
      await watcher.expect('put a=2');
      assertEqual(previousValues(ctx, watcher), 'a=1', 'the previous object');
      assertThat(
        watcher.events[0]!.kv.mod === revision,
        'the event lacks the revision of the update',
      );
    }),
  },
  'a deletion has the previous object, and its own revision': {
    source: 'RunTestWatchDeleteEventObjectHaveLatestRV',
    run: informing(async (ctx, watcher) => {
      const revision = await ctx.remove('a');
      await watcher.expect('delete a');
      assertEqual(previousValues(ctx, watcher), 'a=1', 'the previous object');
      assertThat(
        watcher.events[0]!.kv.mod === revision,
        'the event lacks the revision of the deletion',
      );
    }),
  },
  'only a new object has equal create and mod revisions': {
    source: 'RunTestWatch',
    run: informing(async (ctx, watcher) => {
      await ctx.write('a=2');
      await ctx.remove('a');
      await ctx.write('a=3');
      await watcher.expect('put a=2', 'delete a', 'put a=3');
      const [update, , creation] = watcher.events.map(({ kv }) => kv.create === kv.mod);
      assertEqual({ update, creation }, { update: false, creation: true });
    }),
  },
  'the watch cache gets all events without prev_kv (since 1.38)': {
    source: 'apiserver: cacher/lister_watcher.go',
    basis: 'from a past revision',
    run: watching(async (ctx, watcher) => {
      const request = { revision: (await ctx.write('a=1')) + 1, progressNotify: true };
      await watcher.create(request);
      await ctx.write('a=2');
      await ctx.remove('a');
      await ctx.write('a=3');
      await watcher.expect('put a=2', 'delete a', 'put a=3');
      await watcher.create(request);
      await watcher.complete();
    }),
  },
  'from a past revision': {
    source: 'RunTestWatchFromNonZero',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.remove('a');
      await watcher.create({ revision, prevKv: true });
      await ctx.write('b=1');
      await watcher.expect('put a=2', 'delete a', 'put b=1');
    }),
  },
  'replayed events are the same as live ones': {
    source: 'RunTestWatchFromNonZero',
    basis: 'from a past revision',
    run: replaying(() => ({ prevKv: true })),
  },
  'one object': {
    source: 'RunWatchListMatchSingle',
    run: informing(
      async (ctx, watcher) => {
        await ctx.write('ab=1 a=2');
        await watcher.expect('put a=2');
      },
      ({ key }) => ({ key: `${key}a` }),
    ),
  },
  'one namespace, and none with a similar name': {
    source: 'RunTestNamespaceScopedWatch',
    run: informing(
      async (ctx, watcher) => {
        await ctx.write('b-c/x=1 bc/x=2 b/x=3');
        await watcher.expect('put b/x=3');
      },
      ({ key }) => ({ key: `${key}b/`, end: `${key}b0` }),
    ),
  },
  'an expiry is a deletion': {
    source: 'RunTestCreateWithTTL',
    basis: EXPIRY,
    isSlow: true,
    run: informing(async (ctx, watcher) => {
      const grant = await ctx.grant(ctx.shortSeconds);
      await ctx.write('b=1', { lease: grant.lease });
      await expiresInTime(ctx, 'b', grant);
      await watcher.expect('put b=1', 'delete b');
    }),
  },
  'progress on request': {
    source: 'RunTestConsistentList',
    run: informing(
      (_, watcher) => watcher.expectProgress(),
      ({ key }) => ({ key: `${key}watched/`, end: `${key}watched0`, progressNotify: true }),
    ),
  },
  'from a compacted revision: canceled as compacted, or complete': {
    source: 'RunTestWatchFromZero',
    ...compacting,
    basis: 'from a past revision',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1');
      await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
      await watcher.create({ revision, prevKv: true });
      // If a watch is rejected at once, etcd's client reads only the reason.
      const isCompacted = (): boolean =>
        watcher.cancellations.some((one) =>
          one.created ? one.cancelReason === `etcdserver: ${COMPACTED}` : one.compactRevision > 0n,
        );
      await watcher.until('the events', () => isCompacted() || watcher.events.length >= 3);
      if (!isCompacted()) await watcher.expect('put a=1', 'put a=2', 'put a=3');
    }),
  },
};
