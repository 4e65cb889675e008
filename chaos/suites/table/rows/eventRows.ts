/** Rows of the fields of watch events, live and replayed. The model compares them. */
import type { WatchInit } from '../../../../src/etcd/client';
import { op } from '../../../../src/history';
import { REPLAY } from '../../../cluster/targets/flaws';
import { assertThat, ifSupported, Untestable } from '../assertions';
import { keyFields, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { withoutStems } from '../values';
import { watching, type Watcher } from '../watcher';

const isFirstValue = (value: string): boolean => withoutStems(value) === '1';

/** Creates, updates and deletes the key `a`, and creates and updates `b`. */
async function makeChanges(ctx: RowContext): Promise<void> {
  await ctx.write('a=1', await ctx.anyLease());
  await ctx.write('a=2');
  await ctx.remove('a');
  await ctx.write('b=1 b=2');
}

/** `check` looks at what the model leaves open. */
function live(
  init: Partial<WatchInit>,
  check?: (ctx: RowContext, events: Watcher['events']) => void,
): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    await watcher.create(init);
    await makeChanges(ctx);
    await watcher.complete();
    check?.(ctx, watcher.events);
  });
}

export function replaying(initOf: (key: string) => Partial<WatchInit>): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    const revision = (await ctx.write('0=1')) + 1;
    await makeChanges(ctx);
    const success = ['a', 'b'].map((name) => op.put(ctx.key + name, '3'));
    if (!ctx.isKubernetes) await ifSupported(ctx.send(op.txn({ success })));
    await ctx.write('a=last');
    await watcher.create({ ...initOf(ctx.key), revision });
  });
}

export const eventRows: RowDefinitions = {
  'a put event has the revisions, version and lease of its key': {
    source: 'Event.kv',
    fields: keyFields,
    run: watching(async (ctx, watcher) => {
      await watcher.create();
      await ctx.write('a=1', await ctx.anyLease());
      await ctx.write('a=2 b=1 b=2');
    }),
  },
  'a delete event has the revision of the deletion': {
    source: 'Event.kv',
    fields: ['mod'],
    run: live({}, (ctx, events) => {
      if (events.some(({ type, kv }) => type === 'delete' && kv.value !== ''))
        ctx.differs('the event also has a value');
    }),
  },
  'previous values': {
    source: 'WatchCreateRequest.prev_kv',
    tests: ['watch with prevKv'],
    fields: ['prevKv', ...keyFields],
    run: live({ prevKv: true }, (ctx, events) => {
      for (const { kv, prevKv } of events.filter(
        (one) => isFirstValue(one.kv.value) && one.prevKv,
      )) {
        assertThat(!prevKv!.value, `the new key ${kv.key.slice(-1)} has a previous value`);
        ctx.differs('a new key has an empty previous value, instead of none');
      }
    }),
  },
  'the header of an event has at least its revision': {
    source: 'ResponseHeader.revision',
    fields: ['watch-not-future'],
    run: watching(async (ctx, watcher) => {
      const revision = await ctx.write('a=1');
      await watcher.createAfter(revision);
      await ctx.write('a=2');
      await watcher.replayAfter(revision);
    }),
  },
  'a revoked lease has a delete event for each key': {
    source: 'Lease.LeaseRevoke',
    tests: ['leaseRevoke'],
    category: 'events',
    run: watching(async (ctx, watcher) => {
      const { lease } = await ctx.grant();
      await watcher.create();
      await ctx.write('a=1 b=1', { lease });
      await ctx.send({ f: 'leaseRevoke', value: { lease } });
      if (await ctx.get('a')) throw new Untestable('the revocation has deleted no key');
      await watcher.untilDeleted(2);
    }),
  },
  'replayed events are the same as live ones': {
    source: 'guarantees: watch APIs',
    tests: [REPLAY],
    fields: keyFields,
    category: 'events',
    run: replaying(() => ({})),
  },
  'replayed events have their previous values': {
    source: 'WatchCreateRequest.prev_kv',
    fields: ['prevKv', ...keyFields],
    run: replaying(() => ({ prevKv: true })),
  },
  'replayed events are filtered by key and type': {
    source: 'WatchCreateRequest.filters',
    tests: ['watch with filters'],
    run: replaying((key) => ({ key: `${key}a`, filters: ['nodelete'] })),
  },
};
