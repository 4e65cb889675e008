/** Rows of transactions: each kind of comparison, both branches, and nesting. */
import { kvsOf, op, type Compare, type TxnOperation } from '../../../../src/history';
import { assertEqual, assertThat } from '../assertions';
import { againstModel, withEachOption } from './againstModel';
import { keyFields, type RowDefinition, type RowDefinitions } from '../rowDefinition';

const txn = (...success: readonly TxnOperation[]) => op.txn({ success });
const create = (key: string, ...failure: readonly TxnOperation[]): TxnOperation =>
  op.txn({ compare: [op.compare(key, 'mod', 0)], success: [op.put(key, '1')], failure });
const deletionOfMissing = op.txn({
  compare: [op.compare('b', 'mod', 2)],
  success: [op.delete('b')],
  failure: [op.range('b')],
});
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

const inequalities = (['greater', 'less', 'notEqual'] as const).map((result) => ({ result }));

export const txnRows: RowDefinitions = {
  'compare: version': {
    source: 'Compare.version',
    tests: ['compare version'],
    run: comparing('version', [2, 1]),
  },
  'compare: create revision': {
    source: 'Compare.create_revision',
    tests: ['compare create'],
    run: comparing('create', [2, 3]),
  },
  'compare: mod revision': {
    source: 'Compare.mod_revision',
    tests: ['compare mod'],
    run: comparing('mod', [3, 2, 4]),
  },
  'compare: value': {
    source: 'Compare.value',
    tests: ['compare value'],
    run: comparing('value', ['x', 'w', 'xx']),
  },
  'compare: lease': {
    source: 'Compare.lease',
    tests: ['compare lease'],
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      await ctx.write('a=1', { lease });
      for (const [name, id] of Object.entries({ own: lease, none: '0' })) {
        const compare = [op.compare(`${ctx.key}a`, 'lease', id)];
        await ctx.ask(op.txn({ compare, success: [op.put(ctx.key + name, 'equal')] }));
      }
    },
  },
  'compare: greater, less, not equal': {
    source: 'Compare.result',
    tests: ['inequality'],
    run: comparing('version', [1, 2, 3], inequalities),
  },
  'compare: all keys of a range': {
    source: 'Compare.range_end',
    tests: ['compare many'],
    run: comparing('value', ['x', 'y'], [{ end: 'c' }, { end: 'd' }]),
  },
  'compare: all comparisons must hold': {
    source: 'TxnRequest.compare',
    tests: ['several comparisons'],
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
    tests: ['failure branch'],
    run: againstModel('a=x', create('a', op.range('a')), deletionOfMissing),
  },
  'else: the failure branch makes all its writes': {
    source: 'TxnRequest.failure',
    tests: ['write in a failure branch'],
    run: againstModel('a=x b=x', create('a', op.put('c', '1'), op.delete('b'))),
  },
  'several writes have one revision': {
    source: 'KV.Txn',
    tests: ['several writes'],
    fields: ['create', 'mod'],
    run: againstModel('', txn(op.put('a', '1'), op.put('b', '1'))),
  },
  'a read sees the writes before it': {
    source: 'TxnRequest.success',
    run: againstModel('a=w', txn(op.range('a'), op.put('a', 'x'), op.range('a'))),
  },
  'a range has all its options': {
    source: 'RequestOp.request_range',
    tests: ['range option in a txn'],
    run: withEachOption(txn),
  },
  'a put returns the previous value': {
    source: 'PutRequest.prev_kv',
    fields: keyFields,
    tests: ['put with prevKv'],
    run: async (ctx) => {
      await ctx.write('a=1 a=2', await ctx.anyLease());
      await ctx.write('b=1');
      for (const name of ['a', 'b'])
        await ctx.ask(txn(op.put(ctx.key + name, '3', { prevKv: true })));
    },
  },
  'a put can keep the value': {
    source: 'PutRequest.ignore_value',
    tests: ['put with ignoreValue'],
    run: againstModel('a=1', txn(op.put('a', '', { ignoreValue: true }))),
  },
  'a put can set and keep a lease': {
    source: 'PutRequest.ignore_lease',
    fields: ['lease'],
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      for (const option of [{ lease }, { ignoreLease: true }]) {
        await ctx.ask(txn(op.put(ctx.key, '1', option)));
        await ctx.get();
      }
    },
  },
  'a delete returns its count and the previous values': {
    source: 'DeleteRangeRequest.prev_kv',
    fields: [...keyFields, 'deleted'],
    tests: ['delete with prevKv'],
    run: async (ctx) => {
      await ctx.write('a=1 a=2', await ctx.anyLease());
      await ctx.write('b=1');
      const request = txn(op.delete(ctx.key, { end: ctx.all.end, prevKv: true }));
      for (let round = 0; round < 2; round++) await ctx.ask(request);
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
    run: againstModel('a=1 b=1 c=1', txn(op.delete('a', { end: 'c' }), op.put('d', '1'))),
  },
  'nested transactions': {
    source: 'RequestOp.request_txn',
    tests: ['nested'],
    run: againstModel(
      'a=x',
      txn(create('a', op.put('b', '1')), create('c'), op.put('d', '1')),
      ...['a', 'b'].map((name) => txn(create('a', op.range(name)))),
      txn(op.txn({ compare: [op.compare('missing', 'mod', 0)], success: [op.range('a')] })),
    ),
  },
  'two writes of one key are rejected': {
    source: 'KV.Txn',
    run: againstModel('', txn(op.put('a', '1'), op.put('a', '1'))),
  },
  'an empty transaction': {
    source: 'TxnResponse.succeeded',
    fields: ['succeeded'],
    run: againstModel('', txn()),
  },
};
