/** Probes of transactions: each kind of comparison, both branches, and nesting. */
import { kvsOf, op, type Compare, type TxnOperation } from '../../src/history';
import { modelProbe, readAll } from './modelProbe';
import { differs, type Probe, type Probes } from './probeContext';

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

export const txnProbes: Probes = {
  'compare: version': { source: 'Compare.version', run: comparing('version', [2, 1]) },
  'compare: create revision': {
    source: 'Compare.create_revision',
    run: comparing('create', [2, 3]),
  },
  'compare: mod revision': { source: 'Compare.mod_revision', run: comparing('mod', [3, 2]) },
  'compare: value': { source: 'Compare.value', run: comparing('value', ['x', 'w']) },
  'compare: lease': { source: 'Compare.lease', run: comparing('lease', ['0', '7']) },
  'compare: greater, less, not equal': {
    source: 'Compare.result',
    run: comparing('version', [1, 2, 3], inequalities),
  },
  'compare: all keys of a range': {
    source: 'Compare.range_end',
    run: comparing('version', [2, 1], [{ end: 'b' }]),
  },
  'compare: a missing key has mod revision 0': {
    source: 'Compare.mod_revision',
    run: modelProbe('', create('')),
  },
  'else: the failure branch reads the current value': {
    source: 'TxnRequest.failure',
    run: modelProbe('a=x', create('a', op.range('a'))),
  },
  'several writes have one revision': {
    source: 'KV.Txn',
    run: async (ctx) => {
      await ctx.send(txn(op.put(`${ctx.key}a`, '1'), op.put(`${ctx.key}b`, '1')));
      const kvs = await ctx.read(ctx.all);
      return differs(
        { keys: kvs.length, revisions: new Set(kvs.map(({ mod }) => mod)).size },
        { keys: 2, revisions: 1 },
      );
    },
  },
  'a read sees the writes before it': {
    source: 'TxnRequest.success',
    run: modelProbe('', txn(op.put('a', 'x'), op.range('a'))),
  },
  'a negative revision means the newest': {
    source: 'RangeRequest.revision',
    run: async (ctx) => {
      await ctx.write('a=1');
      const outcome = await ctx.client.txn(
        { success: [op.range(`${ctx.key}a`, { revision: -2 })] },
        ctx.options,
      );
      if (outcome.type !== 'ok' && outcome.reason === 'compacted')
        return `rejected (${outcome.error})`;
      const { value } = await ctx.served(Promise.resolve(outcome));
      return differs(ctx.formatKvs(kvsOf(value.results[0])), 'a=1');
    },
  },
  'a range delete together with a put': {
    source: 'RequestOp.request_delete_range',
    run: modelProbe('a=1 b=1', txn(op.delete('', { end: 'b' }), op.put('c', '1')), readAll()),
  },
  'nested transactions': {
    source: 'RequestOp.request_txn',
    run: modelProbe('', txn(txn(op.put('a', '1')), op.put('b', '1')), readAll()),
  },
  'two writes of one key are rejected': {
    source: 'KV.Txn',
    run: modelProbe('', txn(op.put('a', '1'), op.put('a', '1'))),
  },
  'an empty transaction': { source: 'TxnResponse.succeeded', run: modelProbe('', txn()) },
};
