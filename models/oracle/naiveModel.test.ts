import { op, type TxnOperation } from '../../src/history';
import { hasOverlap, NaiveModel, OracleRejection } from './naiveModel';

function storeOf(pairs: string): NaiveModel {
  const model = new NaiveModel();
  for (const pair of pairs.split(' ')) model.apply(op.put(pair[0]!, pair[2]!));
  return model;
}

const txn = (...success: TxnOperation[]) => op.txn({ success });
const put = op.put('b', '1');

it.each<[string, object, string | undefined, string]>([
  ['a limit applies after sorting', { limit: 1 }, undefined, 'c'],
  ['the first keys are not sorted on their own', { limit: 1 }, 'b', 'c'],
  ['no order may mean no sorting', { limit: 2 }, 'ab', 'ab'],
  ['an order always sorts', { limit: 2, sortOrder: 'ascend' }, 'ab', 'cb'],
  ['equal values may come in either order', { sortOrder: 'ascend' }, 'cdba', 'cdba'],
  ['equal values come by key by default', { sortOrder: 'ascend' }, undefined, 'cbda'],
])('in a read sorted by value, %s', (_, options, claim, expected) => {
  const read = op.range('a', { end: 'z', sortTarget: 'value', ...options });
  const claimed =
    claim === undefined ? undefined : { kvs: claim.split('').map((key) => ({ key })) };
  const { kvs } = storeOf('a=3 b=2 c=1 d=2').apply(read, { claimed }) as { kvs: { key: string }[] };
  expect(kvs.map(({ key }) => key).join('')).toBe(expected);
});

it.each<[string, TxnOperation, boolean]>([
  ['a put and an open-ended delete', txn(op.delete('a', { end: '\0' }), put), true],
  ['a nested put and a later nested delete', txn(txn(put), txn(op.delete('b'))), true],
  ['two puts in the unused branch', op.txn({ failure: [put, put] }), true],
  [
    'the two branches of a nested transaction',
    txn(op.txn({ success: [put], failure: [put] })),
    false,
  ],
  ['a put below a deleted range', txn(op.delete('c', { end: '\0' }), put), false],
  ['two deletes', txn(op.delete('b'), op.delete('b')), false],
])('whether %s overlap', (_, request, overlaps) => {
  expect(hasOverlap(request)).toBe(overlaps);
  expect(new NaiveModel().apply(request) instanceof OracleRejection).toBe(overlaps);
});

it('a store decides what a nested comparison sees, but not a result that no state gives', () => {
  const innerOf = (version: number, succeeded: boolean): unknown => {
    const nested = op.txn({ compare: [op.compare('b', 'version', version)] });
    const claimed = { succeeded: true, results: [{}, { succeeded }] };
    return (new NaiveModel().apply(txn(put, nested), { claimed }) as typeof claimed).results[1];
  };
  expect([innerOf(1, true), innerOf(1, false), innerOf(2, true)]).toMatchObject(
    [true, false, false].map((succeeded) => ({ succeeded })),
  );
});

it('a rejection has every error that applies', () => {
  const request = txn(op.put('a', '1', { lease: '1' }), op.range('a', { revision: 9 }));
  expect((new NaiveModel().apply(request) as OracleRejection).messages).toEqual([
    'etcdserver: requested lease not found',
    'etcdserver: mvcc: required revision is a future revision',
  ]);
});

it('a negative revision means the newest one, also in a transaction after a compaction', () => {
  const model = storeOf('a=1');
  model.apply({ f: 'compact', value: { revision: 2 } });
  expect(model.apply(txn(op.range('a', { revision: -2 })))).toMatchObject({
    results: [{ count: 1 }],
  });
});
