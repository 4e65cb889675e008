/** Rows of transactions: each kind of comparison, both branches, and nesting. */
import { kvsOf, op, type Compare, type OutputOf, type TxnOperation } from '../../../../src/history';
import { assertAlike, assertEqual, assertThat } from '../assertions';
import { VERSIONS } from './kvRows';
import { againstModel } from './againstModel';
import type { RowDefinition, RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { sameRanges } from './sameRanges';

const txn = (...success: readonly TxnOperation[]) => op.txn({ success });
const create = (key: string, ...failure: readonly TxnOperation[]): TxnOperation =>
  op.txn({ compare: [op.compare(key, 'mod', 0)], success: [op.put(key, '1')], failure });
const valueIs = (key: string, value: string): Compare => op.compare(key, 'value', value);

/** Guards a write with each list of comparisons. Only `b` was written once, as revision 4. */
function guarding(...guards: readonly (readonly Compare[])[]): RowDefinition['run'] {
  const writes = guards.map((compare, i) => op.txn({ compare, success: [op.put(`t${i}`, '1')] }));
  return againstModel('a=w a=x b=x c=x c=y', ...writes);
}

/** Compares the key `a` with each operand, in each of these ways. */
function comparing(
  target: Compare['target'],
  operands: readonly (number | string)[],
  ways: readonly Partial<Pick<Compare, 'result' | 'end'>>[] = [{}],
): RowDefinition['run'] {
  return guarding(
    ...ways.flatMap((way) => operands.map((one) => [op.compare('a', target, one, way)])),
  );
}

async function sendInTxn<Request extends TxnOperation>(
  ctx: RowContext,
  request: Request,
): Promise<Partial<OutputOf<Request['f']>>> {
  return ((await ctx.send(txn(request))).results[0] ?? {}) as OutputOf<Request['f']>;
}

const inequalities = (['greater', 'less', 'notEqual'] as const).map((result) => ({ result }));
const VALUE = 'compare: value';
const SEVERAL = 'several writes have one revision';

export const txnRows: RowDefinitions = {
  'compare: version': {
    source: 'Compare.version',
    basis: VERSIONS,
    run: comparing('version', [2, 1]),
  },
  'compare: create revision': {
    source: 'Compare.create_revision',
    run: comparing('create', [2, 3]),
  },
  'compare: mod revision': { source: 'Compare.mod_revision', run: comparing('mod', [3, 2, 4]) },
  [VALUE]: { source: 'Compare.value', run: comparing('value', ['x', 'w', 'xx']) },
  'compare: lease': {
    source: 'Compare.lease',
    basis: 'a key shows its lease',
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      await ctx.write('a=1', { lease });
      for (const [name, id] of Object.entries({ own: lease, none: '0' })) {
        const compare = [op.compare(`${ctx.key}a`, 'lease', id)];
        await ctx.send(op.txn({ compare, success: [op.put(ctx.key + name, 'equal')] }));
      }
      assertEqual(await ctx.contentsOf('own', 'none'), 'own=equal', 'a leased key');
    },
  },
  'compare: greater, less, not equal': {
    source: 'Compare.result',
    basis: 'compare: version',
    run: comparing('version', [1, 2, 3], inequalities),
  },
  'compare: all keys of a range': {
    source: 'Compare.range_end',
    basis: VALUE,
    run: comparing('value', ['x', 'y'], [{ end: 'c' }, { end: 'd' }]),
  },
  'compare: all comparisons must hold': {
    source: 'TxnRequest.compare',
    basis: VALUE,
    run: guarding(
      ...['ab', 'ac', 'ca'].map((keys) => keys.split('').map((key) => valueIs(key, 'x'))),
    ),
  },
  'compare: a missing key has mod revision 0': {
    source: 'Compare.mod_revision',
    run: againstModel('a=x', create('b'), create('a')),
  },
  'else: the failure branch reads the current value': {
    source: 'TxnRequest.failure',
    run: againstModel('a=x', create('a', op.range('a'))),
  },
  'else: the failure branch makes all its writes': {
    source: 'TxnRequest.failure',
    basis: 'else: the failure branch reads the current value',
    run: againstModel('a=x b=x', create('a', op.put('c', '1'), op.delete('b'))),
  },
  [SEVERAL]: {
    source: 'KV.Txn',
    run: async (ctx) => {
      const request = txn(op.put(`${ctx.key}a`, '1'), op.put(`${ctx.key}b`, '1'));
      const { revision } = await ctx.served(ctx.client.send(request, ctx.options));
      assertEqual(await ctx.contentsOf('a', 'b'), 'a=1 b=1');
      for (const name of ['a', 'b'])
        assertThat(
          (await ctx.get(name))?.mod === revision,
          'a key lacks the revision of the response',
        );
    },
  },
  'a read sees the writes before it': {
    source: 'TxnRequest.success',
    run: againstModel('a=w', txn(op.range('a'), op.put('a', 'x'), op.range('a'))),
  },
  'a range has all its options': { source: 'RequestOp.request_range', run: sameRanges(sendInTxn) },
  'a put returns the previous value': {
    source: 'PutRequest.prev_kv',
    basis: 'put: the previous value',
    run: async (ctx) => {
      await ctx.write('a=1 a=2', await ctx.anyLease());
      await ctx.write('b=1');
      for (const name of ['a', 'b']) {
        const before = await ctx.get(name);
        const { prevKv } = await sendInTxn(ctx, op.put(ctx.key + name, '3', { prevKv: true }));
        assertAlike(prevKv, before, 'it differs from an earlier read');
      }
    },
  },
  'a put can keep the value': {
    source: 'PutRequest.ignore_value',
    basis: 'put: ignore_value keeps the value',
    run: againstModel('a=1', txn(op.put('a', '', { ignoreValue: true }))),
  },
  'a put can set and keep a lease': {
    source: 'PutRequest.ignore_lease',
    basis: 'put: ignore_lease keeps the lease',
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      for (const option of [{ lease }, { ignoreLease: true }]) {
        await sendInTxn(ctx, op.put(ctx.key, '1', option));
        assertThat(
          (await ctx.get())?.lease === lease,
          `a put with ${Object.keys(option)[0]} leaves no lease`,
        );
      }
    },
  },
  'a delete returns its count and the previous values': {
    source: 'DeleteRangeRequest.prev_kv',
    basis: 'delete: a range, with the previous values',
    run: async (ctx) => {
      await ctx.write('a=1 a=2', await ctx.anyLease());
      await ctx.write('b=1');
      const prevKvs = [await ctx.get('a'), await ctx.get('b')];
      const request = op.delete(ctx.key, { end: ctx.all.end, prevKv: true });
      for (const expected of [{ deleted: 2, prevKvs }, { deleted: 0 }])
        assertAlike(await sendInTxn(ctx, request), expected, 'the response is wrong');
    },
  },
  'a negative revision means the newest': {
    source: 'RangeRequest.revision',
    run: async (ctx) => {
      await ctx.write('a=0 a=1');
      const outcome = await ctx.client.send(
        txn(op.range(`${ctx.key}a`, { revision: -2 })),
        ctx.options,
      );
      if (outcome.type !== 'ok')
        assertThat(outcome.reason !== 'compacted', `rejected (${outcome.error})`);
      const { value } = await ctx.served(Promise.resolve(outcome));
      assertEqual(ctx.formatKvs(kvsOf(value.results[0])), 'a=1');
    },
  },
  'a range delete together with a put': {
    source: 'RequestOp.request_delete_range',
    basis: SEVERAL,
    run: againstModel('a=1 b=1 c=1', txn(op.delete('a', { end: 'c' }), op.put('d', '1'))),
  },
  'nested transactions': {
    source: 'RequestOp.request_txn',
    basis: SEVERAL,
    run: async (ctx) => {
      await againstModel(
        'a=x',
        txn(create('a', op.put('b', '1')), create('c'), op.put('d', '1')),
      )(ctx);
      for (const name of ['a', 'b']) {
        const compare = [op.compare(`${ctx.key}missing`, 'mod', 0)];
        const inner = op.txn({ compare, success: [op.range(ctx.key + name)] });
        assertAlike(
          await sendInTxn(ctx, inner),
          await ctx.send(inner),
          'nesting changes a response',
        );
      }
    },
  },
  'two writes of one key are rejected': {
    source: 'KV.Txn',
    basis: SEVERAL,
    run: againstModel('', txn(op.put('a', '1'), op.put('a', '1'))),
  },
  'an empty transaction': { source: 'TxnResponse.succeeded', run: againstModel('', txn()) },
};
