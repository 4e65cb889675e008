/** Probes of the watches of a Kubernetes API server: each has a start revision and `prev_kv`. */
import { fromWire, type WatchInit } from '../../src/client';
import { leaseOf } from './kubernetesProbes';
import { expiresInTime } from './leaseProbes';
import {
  differs,
  type Probe,
  type ProbeContext,
  type ProbeResult,
  type Probes,
} from './probeContext';
import { watching, type Watcher } from './watcher';

/** Writes the object `a`, and watches from the next revision, as an informer does after a list. */
function informing(
  run: (ctx: ProbeContext, watcher: Watcher) => Promise<ProbeResult>,
  initOf: (ctx: ProbeContext) => Partial<WatchInit> = () => ({}),
): Probe['run'] {
  return watching(async (ctx, watcher) => {
    await watcher.create({ revision: (await ctx.write('a=1')) + 1, prevKv: true, ...initOf(ctx) });
    return run(ctx, watcher);
  });
}

function previousValues(ctx: ProbeContext, { events }: Watcher): string {
  return ctx.formatKvs(events.flatMap(({ prevKv }) => (prevKv ? fromWire.kv(prevKv) : [])));
}

export const informerProbes: Probes = {
  'an update has the previous object': {
    source: 'RunTestWatch',
    run: informing(async (ctx, watcher) => {
      await ctx.write('a=2');
      return (await watcher.expect('put a=2')) ?? differs(previousValues(ctx, watcher), 'a=1');
    }),
  },
  'a deletion has the previous object, and its own revision': {
    source: 'RunTestWatchDeleteEventObjectHaveLatestRV',
    run: informing(async (ctx, watcher) => {
      const revision = await ctx.remove('a');
      const problem = await watcher.expect('delete a');
      const seen = [previousValues(ctx, watcher), watcher.events[0]?.kv?.modRevision];
      return problem ?? differs(seen, ['a=1', revision]);
    }),
  },
  'only a new object has equal create and mod revisions': {
    source: 'RunTestWatch',
    run: informing(async (ctx, watcher) => {
      await ctx.write('a=2');
      await ctx.remove('a');
      await ctx.write('a=3');
      const problem = await watcher.expect('put a=2', 'delete a', 'put a=3');
      const [update, , creation] = watcher.events.map(
        ({ kv }) => kv?.createRevision === kv?.modRevision,
      );
      return problem ?? differs({ update, creation }, { update: false, creation: true });
    }),
  },
  'from a past revision': {
    source: 'RunTestWatchFromNonZero',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1 a=2');
      await ctx.remove('a');
      await watcher.create({ revision, prevKv: true });
      await ctx.write('b=1');
      return watcher.expect('put a=2', 'delete a', 'put b=1');
    }),
  },
  'one object': {
    source: 'RunWatchListMatchSingle',
    run: informing(
      async (ctx, watcher) => {
        await ctx.write('ab=1 a=2');
        return watcher.expect('put a=2');
      },
      ({ key }) => ({ key: `${key}a` }),
    ),
  },
  'one namespace, and none with a similar name': {
    source: 'RunTestNamespaceScopedWatch',
    run: informing(
      async (ctx, watcher) => {
        await ctx.write('b-c/x=1 bc/x=2 b/x=3');
        return watcher.expect('put b/x=3');
      },
      ({ key }) => ({ key: `${key}b/`, end: `${key}b0` }),
    ),
  },
  'an expiry is a deletion': {
    source: 'RunTestCreateWithTTL',
    run: informing(async (ctx, watcher) => {
      const startMs = performance.now();
      await ctx.write('b=1', { lease: await leaseOf(ctx, ctx.shortSeconds) });
      const problem = await expiresInTime(ctx, `${ctx.key}b`, startMs);
      return problem ?? watcher.expect('put b=1', 'delete b');
    }),
  },
  'progress on request': {
    source: 'RunTestConsistentList',
    run: informing(
      async (ctx, watcher) => watcher.expectProgress(await ctx.write('a=2')),
      () => ({ progressNotify: true }),
    ),
  },
  'from a compacted revision: canceled as compacted, or complete': {
    source: 'RunTestWatchFromZero',
    needs: 'compaction',
    mayDestroy: 'recent revisions',
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1');
      await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
      await watcher.create({ revision, prevKv: true });
      const isCompacted = (): boolean =>
        watcher.cancellations.some((one) => one.compactRevision > 0n);
      await watcher.reaches('the events', () => isCompacted() || watcher.events.length >= 3);
      return isCompacted() ? undefined : watcher.expect('put a=1', 'put a=2', 'put a=3');
    }),
  },
};
