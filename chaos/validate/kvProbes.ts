/** Probes of the KV API: puts, ranges with every option, deletes and compactions. */
import { FROM_KEY, toBuffer } from '../../src/client';
import { op, type RangeInput } from '../../src/history';
import { modelProbe, readAll } from './modelProbe';
import { differs, unless, type Probe, type Probes } from './probeContext';

/** Each sort target puts these keys into another order. */
const MIXED = 'b=2 a=3 c=1 a=3 d=0';
const FUTURE = 99;

const keepValue = op.put('', '', { ignoreValue: true });
const compact = (revision: number) => ({ f: 'compact', value: { revision } }) as const;

function sortedBy(sortTarget: NonNullable<RangeInput['sortTarget']>): Probe['run'] {
  const orders = ['ascend', 'descend'] as const;
  return modelProbe(MIXED, ...orders.map((sortOrder) => readAll({ sortTarget, sortOrder })));
}

export const kvProbes: Probes = {
  'put and get': {
    source: 'KV.Put',
    run: modelProbe('', op.put('', 'w'), op.put('', 'x'), op.range('')),
  },
  'versions, create and mod revisions': {
    source: 'KeyValue.version',
    run: async (ctx) => {
      const revisions = [await ctx.write('=x'), await ctx.write('=y')];
      const kv = await ctx.get();
      // Other rows move the revision, so the text counts the writes of this one.
      const writeAt = (revision = 0): number => revisions.indexOf(revision) + 1;
      return differs(
        {
          createdByWrite: writeAt(kv?.create),
          changedByWrite: writeAt(kv?.mod),
          version: kv?.version,
        },
        { createdByWrite: 1, changedByWrite: 2, version: 2 },
      );
    },
  },
  'one revision for each change': {
    source: 'guarantees: revision',
    run: async (ctx) => {
      const first = await ctx.write('=x');
      const second = await ctx.write('=y');
      return unless(second > first, `the revision is ${second} after ${first}`);
    },
  },
  'put: the previous value': {
    source: 'PutRequest.prev_kv',
    run: modelProbe('', op.put('', 'x'), op.put('', 'y', { prevKv: true })),
  },
  'put: ignore_value keeps the value': {
    source: 'PutRequest.ignore_value',
    run: modelProbe('', op.put('', 'x'), keepValue, op.range('')),
  },
  'put: ignore_value of a missing key is rejected': {
    source: 'PutRequest.ignore_value',
    run: modelProbe('', keepValue),
  },
  'put: a binary value': {
    source: 'PutRequest.value',
    run: async (ctx) => {
      const value = '\0\udcff\udc80\n';
      await ctx.send(op.put(ctx.key, value));
      return differs([...toBuffer((await ctx.get())?.value)], [...toBuffer(value)]);
    },
  },
  'put: an empty value': {
    source: 'PutRequest.value',
    run: modelProbe('', op.put('', ''), op.range('')),
  },
  'put: a value of 1 MiB': {
    source: 'limits: request size limit',
    needs: 'ownStore',
    run: async (ctx) => {
      await ctx.send(op.put(ctx.key, 'x'.repeat(1_048_576)));
      return differs((await ctx.get())?.value.length, 1_048_576);
    },
  },
  'put: an empty key is rejected': {
    source: 'KeyValue.key',
    needs: 'ownStore',
    run: (ctx) => ctx.rejects('key is not provided', ctx.client.send(op.put('', 'x'), ctx.options)),
  },
  'range: a prefix, in key order': {
    source: 'RangeRequest.range_end',
    run: modelProbe(MIXED, readAll()),
  },
  'range: everything from a key on': {
    source: 'RangeRequest.range_end',
    needs: 'ownStore',
    run: modelProbe(MIXED, op.range('c', { end: FROM_KEY, limit: 2 })),
  },
  'range: limit, more and count': {
    source: 'RangeRequest.limit',
    run: modelProbe(MIXED, readAll({ limit: 2 })),
  },
  'range: count_only': {
    source: 'RangeRequest.count_only',
    run: modelProbe(MIXED, readAll({ countOnly: true })),
  },
  'range: keys_only': {
    source: 'RangeRequest.keys_only',
    run: modelProbe(MIXED, readAll({ keysOnly: true })),
  },
  'range: sorted by key': { source: 'RangeRequest.sort_order', run: sortedBy('key') },
  'range: sorted by value': { source: 'RangeRequest.sort_target', run: sortedBy('value') },
  'range: sorted by create': { source: 'RangeRequest.sort_target', run: sortedBy('create') },
  'range: sorted by mod': { source: 'RangeRequest.sort_target', run: sortedBy('mod') },
  'range: min and max mod revision': {
    source: 'RangeRequest.min_mod_revision',
    run: modelProbe('a=1 b=2 c=3', readAll({ minModRevision: 3, maxModRevision: 3 })),
  },
  'range: min and max create revision': {
    source: 'RangeRequest.min_create_revision',
    run: modelProbe('a=1 b=2 b=3 c=3', readAll({ minCreateRevision: 3, maxCreateRevision: 3 })),
  },
  'range: a past revision': {
    source: 'RangeRequest.revision',
    run: modelProbe('a=1 b=2 a=9 c=3', readAll({ revision: 3 })),
  },
  'range: a future revision is rejected': {
    source: 'ErrFutureRev',
    run: modelProbe('a=1', op.range('', { revision: FUTURE })),
  },
  'range: serializable': {
    source: 'RangeRequest.serializable',
    run: modelProbe('', op.range('', { serializable: true })),
  },
  'RangeStream (since etcd 3.7)': {
    source: 'KV.RangeStream',
    run: async (ctx) => {
      await ctx.write(MIXED);
      const { value } = await ctx.served(ctx.client.rangeStream(ctx.all, ctx.options));
      return differs(
        `${ctx.formatKvs(value.kvs)}, count ${value.count}`,
        'a=3 b=2 c=1 d=0, count 4',
      );
    },
  },
  'delete: one key, with the deleted count': {
    source: 'DeleteRangeResponse.deleted',
    run: modelProbe(MIXED, op.delete('a'), readAll()),
  },
  'delete: a range, with the previous values': {
    source: 'DeleteRangeRequest.prev_kv',
    run: modelProbe(MIXED, op.delete('b', { end: 'd', prevKv: true }), readAll()),
  },
  'delete: a missing key changes nothing': {
    source: 'KV.DeleteRange',
    run: modelProbe('', op.delete('')),
  },
  'compact: drops old revisions, keeps current values': {
    source: 'KV.Compact',
    needs: 'compaction',
    mayDestroy: 'recent revisions',
    run: modelProbe('a=1 a=2 b=1', compact(4), readAll(), readAll({ revision: 2 })),
  },
  'compact: a compacted revision is rejected': {
    source: 'ErrCompacted',
    needs: 'compaction',
    mayDestroy: 'recent revisions',
    run: modelProbe('a=1 a=2', compact(3), compact(2)),
  },
  'compact: a future revision is rejected': {
    source: 'ErrFutureRev',
    needs: 'compaction',
    mayDestroy: 'the past',
    run: modelProbe('a=1', compact(FUTURE)),
  },
};
