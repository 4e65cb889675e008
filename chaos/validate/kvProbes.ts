/** Probes of the KV API: puts, ranges with every option, deletes, compactions and transactions. */
import { FROM_KEY, toBuffer } from '../../src/client';
import { op, type Compare, type RangeInput, type TxnOperation } from '../../src/history';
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

export const kvProbes = {
  'put and get': modelProbe('', op.put('', 'w'), op.put('', 'x'), op.range('')),
  'versions, create and mod revisions': async (ctx) => {
    const revisions = [await ctx.write('=x'), await ctx.write('=y')];
    const kv = await ctx.get();
    return differs([kv?.create, kv?.mod, kv?.version], [...revisions, 2]);
  },
  'one revision for each change': async (ctx) => {
    const first = await ctx.write('=x');
    const second = await ctx.write('=y');
    return unless(second > first, `the revision is ${second} after ${first}`);
  },
  'put: the previous value': modelProbe('', op.put('', 'x'), op.put('', 'y', { prevKv: true })),
  'put: ignore_value keeps the value': modelProbe('', op.put('', 'x'), keepValue, op.range('')),
  'put: ignore_value of a missing key is rejected': modelProbe('', keepValue),
  'put: a binary value': async (ctx) => {
    const value = '\0\udcff\udc80\n';
    await ctx.send(op.put(ctx.key, value));
    return differs([...toBuffer((await ctx.get())?.value)], [...toBuffer(value)]);
  },
  'put: an empty value': modelProbe('', op.put('', ''), op.range('')),
  'put: a value of 1 MiB': {
    needs: 'ownStore',
    run: async (ctx) => {
      await ctx.send(op.put(ctx.key, 'x'.repeat(1_048_576)));
      return differs((await ctx.get())?.value.length, 1_048_576);
    },
  },
  'put: an empty key is rejected': {
    needs: 'ownStore',
    run: (ctx) => ctx.rejects('key is not provided', ctx.client.send(op.put('', 'x'), ctx.options)),
  },
  'range: a prefix, in key order': modelProbe(MIXED, readAll()),
  'range: everything from a key on': {
    needs: 'ownStore',
    run: modelProbe(MIXED, op.range('c', { end: FROM_KEY, limit: 2 })),
  },
  'range: limit, more and count': modelProbe(MIXED, readAll({ limit: 2 })),
  'range: count_only': modelProbe(MIXED, readAll({ countOnly: true })),
  'range: keys_only': modelProbe(MIXED, readAll({ keysOnly: true })),
  'range: sorted by key': sortedBy('key'),
  'range: sorted by value': sortedBy('value'),
  'range: sorted by create': sortedBy('create'),
  'range: sorted by mod': sortedBy('mod'),
  'range: min and max mod revision': modelProbe(
    'a=1 b=2 c=3',
    readAll({ minModRevision: 3, maxModRevision: 3 }),
  ),
  'range: min and max create revision': modelProbe(
    'a=1 b=2 b=3 c=3',
    readAll({ minCreateRevision: 3, maxCreateRevision: 3 }),
  ),
  'range: a past revision': modelProbe('a=1 b=2 a=9 c=3', readAll({ revision: 3 })),
  'range: a future revision is rejected': modelProbe('a=1', op.range('', { revision: FUTURE })),
  'range: serializable': modelProbe('', op.range('', { serializable: true })),
  'RangeStream (since etcd 3.7)': async (ctx) => {
    await ctx.write(MIXED);
    const { value } = await ctx.served(ctx.client.rangeStream(ctx.all, ctx.options));
    return differs([ctx.formatKvs(value.kvs), value.count], ['a=3 b=2 c=1 d=0', 4]);
  },
  'delete: one key, with the deleted count': modelProbe(MIXED, op.delete('a'), readAll()),
  'delete: a range, with the previous values': modelProbe(
    MIXED,
    op.delete('b', { end: 'd', prevKv: true }),
    readAll(),
  ),
  'delete: a missing key changes nothing': modelProbe('', op.delete('')),
  'compact: drops old revisions, keeps current values': {
    needs: 'compaction',
    run: modelProbe('a=1 a=2 b=1', compact(4), readAll(), readAll({ revision: 2 })),
  },
  'compact: a future revision is rejected': {
    needs: 'compaction',
    mayDestroy: 'the past',
    run: modelProbe('a=1', compact(FUTURE)),
  },
} satisfies Probes;

const txn = (...success: readonly TxnOperation[]): TxnOperation => op.txn({ success });
const create = (key: string, ...failure: readonly TxnOperation[]): TxnOperation =>
  op.txn({ compare: [op.compare(key, 'mod', 0)], success: [op.put(key, '1')], failure });

/** Compares a key that was written twice with each operand, in each of these ways. */
function comparing(
  target: Compare['target'],
  operands: readonly (number | string)[],
  ways: readonly Partial<Pick<Compare, 'result' | 'end'>>[] = [{}],
): Probe['run'] {
  const compares = ways.flatMap((way) => operands.map((one) => op.compare('a', target, one, way)));
  return modelProbe('a=w a=x', ...compares.map((compare) => op.txn({ compare: [compare] })));
}

const inequalities = (['greater', 'less', 'notEqual'] as const).map((result) => ({ result }));

export const txnProbes = {
  'compare: version': comparing('version', [2, 1]),
  'compare: create revision': comparing('create', [2, 3]),
  'compare: mod revision': comparing('mod', [3, 2]),
  'compare: value': comparing('value', ['x', 'w']),
  'compare: lease': comparing('lease', ['0', '7']),
  'compare: greater, less, not equal': comparing('version', [1, 2, 3], inequalities),
  'compare: all keys of a range': comparing('version', [2, 1], [{ end: 'b' }]),
  'compare: a missing key has mod revision 0': modelProbe('', create('')),
  'else: the failure branch reads the current value': modelProbe('a=x', create('a', op.range('a'))),
  'several writes have one revision': async (ctx) => {
    await ctx.send(txn(op.put(`${ctx.key}a`, '1'), op.put(`${ctx.key}b`, '1')));
    const kvs = await ctx.read(ctx.all);
    return differs([kvs.length, new Set(kvs.map(({ mod }) => mod)).size], [2, 1]);
  },
  'a read sees the writes before it': modelProbe('', txn(op.put('a', 'x'), op.range('a'))),
  'a range delete together with a put': modelProbe(
    'a=1 b=1',
    txn(op.delete('', { end: 'b' }), op.put('c', '1')),
    readAll(),
  ),
  'nested transactions': modelProbe('', txn(txn(op.put('a', '1')), op.put('b', '1')), readAll()),
  'two writes of one key are rejected': modelProbe('', txn(op.put('a', '1'), op.put('a', '1'))),
  'an empty transaction': modelProbe('', txn()),
} satisfies Probes;
