/**
 * Rows of the fields of watch events. An event is compared with the store's own reads, and a
 * replayed event with the live one, so that a wrong field fails a single row.
 */
import type { WatchInit } from '../../../../src/etcd/client';
import { op, type EtcdKeyValue } from '../../../../src/history';
import { assertAlike, assertThat, ifSupported } from '../assertions';
import { allWith, type RowDefinition } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { FROM_PAST, RANGE } from './watchRows';
import { Watcher, watching, type SeenEvent } from '../watcher';

interface Change {
  readonly before: EtcdKeyValue | undefined;
  readonly after: EtcdKeyValue | undefined;
  readonly revision: number;
}

/** Creates, updates and deletes the key `a`, and creates and updates `b`. */
async function makeChanges(ctx: RowContext): Promise<readonly Change[]> {
  const lease = await ctx.anyLease();
  const changes: Change[] = [];
  const make = async (name: string, change: () => Promise<number>): Promise<void> => {
    changes.push({
      before: await ctx.get(name),
      revision: await change(),
      after: await ctx.get(name),
    });
  };
  await make('a', () => ctx.write('a=1', lease));
  await make('a', () => ctx.write('a=2'));
  await make('a', () => ctx.remove('a'));
  await make('b', () => ctx.write('b=1'));
  await make('b', () => ctx.write('b=2'));
  return changes;
}

function eachEvent(
  check: (event: SeenEvent, change: Change, ctx: RowContext) => void,
  init?: Partial<WatchInit>,
): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    await watcher.create(init);
    const changes = await makeChanges(ctx);
    for (const [i, event] of (await watcher.first(changes.length)).entries())
      check(event, changes[i]!, ctx);
  });
}

/** Expects a watch of the past to get the events that a watch with the same options got live. */
export function replaying(initOf: (key: string) => Partial<WatchInit>): RowDefinition['run'] {
  return watching(async (ctx, live) => {
    using late = new Watcher(ctx);
    const init = initOf(ctx.key);
    const revision = (await ctx.write('0=1')) + 1;
    await live.create({ ...init, ...(ctx.isKubernetes && { revision }) });
    await makeChanges(ctx);
    const success = ['a', 'b'].map((name) => op.put(ctx.key + name, '3'));
    if (!ctx.isKubernetes) await ifSupported(ctx.send(op.txn({ success })));
    await ctx.write('a=last');
    await late.create({ ...init, revision });
    const eventsOf = async (watcher: Watcher) => {
      await watcher.until('the last event', () =>
        watcher.events.some(({ kv }) => kv.value === 'last'),
      );
      // The API says nothing about the other fields of a deleted key.
      const events = watcher.events
        .filter(({ kv }) => kv.key !== `${ctx.key}0`)
        .map(({ isPut, kv, prevKv }) => ({
          type: isPut,
          kv: isPut ? kv : { key: kv.key, mod: kv.mod },
          prevKv: init.prevKv && prevKv,
        }));
      return { events };
    };
    assertAlike(
      await eventsOf(late),
      await eventsOf(live),
      'the replay differs from the live watch',
    );
  });
}

const REPLAYED = 'replayed events are the same as live ones';

export const eventRows = allWith(
  { basis: RANGE },
  {
    'a put event has the revisions, version and lease of its key': {
      source: 'Event.kv',
      basis: 'versions, create and mod revisions',
      run: eachEvent(({ kv }, { after = kv }) => assertAlike(kv, after, 'it differs from a read')),
    },
    'a delete event has the revision of the deletion': {
      source: 'Event.kv',
      run: eachEvent(({ kv }, { after, revision }, ctx) => {
        if (after !== undefined) return;
        assertThat(
          kv.mod === revision,
          'its mod revision is not the one in the response to the delete',
        );
        if (kv.value !== '') ctx.differs('the event also has a value');
      }),
    },
    'previous values': {
      source: 'WatchCreateRequest.prev_kv',
      run: eachEvent(
        ({ prevKv }, { before }, ctx) => {
          if (before) assertAlike(prevKv, before, 'a previous value differs from an earlier read');
          else if (prevKv?.value) throw new Error('a new key has a previous value');
          else if (prevKv) ctx.differs('a new key has an empty previous value, instead of none');
        },
        { prevKv: true },
      ),
    },
    'the header of an event has at least its revision': {
      source: 'ResponseHeader.revision',
      run: watching(async (ctx, watcher) => {
        await watcher.create({ revision: await ctx.write('a=1') });
        const revision = await ctx.write('a=2');
        const last = () =>
          watcher.responses.find(({ events }) => String(events.at(-1)?.kv?.value) === '2');
        await watcher.until('an event', () => last() !== undefined);
        assertThat(
          (last()!.header?.revision ?? 0) >= revision,
          'it has an older revision, or none',
        );
      }),
    },
    'a revoked lease has a delete event for each key': {
      source: 'Lease.LeaseRevoke',
      basis: 'the keys of a revoked lease are gone',
      run: watching(async (ctx, watcher) => {
        const { lease } = await ctx.grant();
        await watcher.create();
        await ctx.write('a=1 b=1', { lease });
        await ctx.send({ f: 'leaseRevoke', value: { lease } });
        const deleted = () =>
          new Set(watcher.events.flatMap(({ isPut, kv }) => (isPut ? [] : kv.key)));
        await watcher.until('two delete events', () => deleted().size === 2);
      }),
    },
    [REPLAYED]: { source: 'guarantees: watch APIs', basis: FROM_PAST, run: replaying(() => ({})) },
    'replayed events have their previous values': {
      source: 'WatchCreateRequest.prev_kv',
      basis: REPLAYED,
      run: replaying(() => ({ prevKv: true })),
    },
    'replayed events are filtered by key and type': {
      source: 'WatchCreateRequest.filters',
      basis: REPLAYED,
      run: replaying((key) => ({ key: `${key}a`, filters: ['nodelete'] })),
    },
  },
);
