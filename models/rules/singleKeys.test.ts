/** The model of single keys accepts every run of a correct store, and no contradiction. */
import fc from 'fast-check';
import { op, type Operation, type TxnOperation } from '../../src/history';
import { create, get, remove, update } from '../../src/etcd/kubernetes/requests';
import { NaiveModel, OracleRejection } from '../oracle/naiveModel';
import { checkSingleKeys } from './singleKeys';
import { operation } from './testing';

type Exchange = readonly [request: { f: string; key?: string; value: unknown }, output?: unknown];

const [won, lost] = [{ succeeded: true }, { succeeded: false }];
const shows = (...values: string[]) => ({ kvs: values.map((value) => ({ value })) });

/** A request without an output is indeterminate. */
function historyOf(exchanges: readonly Exchange[], length = 1): Operation[] {
  return exchanges.map(([{ f, key, value: input }, output], i) => {
    const outcome =
      output === undefined ? 'info' : output instanceof OracleRejection ? 'fail' : 'ok';
    return operation(f, [2 * i, 2 * i + length], { key, input, output, outcome, process: i });
  });
}

const created: Exchange = [create('a', '1'), won];

it.each<[string, string | undefined, ...Exchange[]]>([
  ['two creations', 'guards', created, created],
  ['a creation and a conflict', undefined, created, [create('a', '2'), lost]],
  ['two creations around a lost deletion', undefined, created, [op.delete('a')], created],
  [
    'two creations around a range delete',
    undefined,
    created,
    [op.delete('0', { end: 'b' }), {}],
    created,
  ],
  [
    'two creations around a raw call',
    undefined,
    created,
    [{ f: 'KV.Txn', value: {} }, {}],
    created,
  ],
  ['a creation after one with a lease', undefined, [create('a', '1', '7'), won], created],
  ['two updates of one revision', 'guards', [update('a', 5, '1'), won], [update('a', 5, '2'), won]],
  ['a conflict with a missing key', 'guards', [op.delete('a'), {}], [create('a', '1'), lost]],
  [
    'a read of a replaced value',
    'impossible',
    created,
    [op.put('a', '2'), {}],
    [get('a'), shows('1')],
  ],
  ['a read of the past', undefined, created, [get('a', 1), shows()]],
])('%s give %s', (_, expected, ...exchanges) => {
  const { violation, check } = checkSingleKeys(historyOf(exchanges));
  expect(violation && (violation.kind ?? check).kind).toBe(expected);
});

it('no run of the oracle fails, however its requests overlap or time out', () => {
  const requests = fc
    .tuple(fc.constantFrom('a', 'b'), fc.nat(6), fc.constantFrom('1', '2'))
    .chain(([key, mod, value]) =>
      fc.constantFrom<TxnOperation>(
        get(key),
        create(key, value),
        update(key, mod, value),
        remove(key, mod),
        op.put(key, value),
        op.delete(key),
        op.put(key, '', { ignoreValue: true }),
        op.delete(key, { end: 'c' }),
        op.txn({ success: [create(key, value)] }),
      ),
    );
  const runs = fc.array(fc.tuple(requests, fc.nat(5)), { maxLength: 20, size: 'max' });
  fc.assert(
    fc.property(runs, fc.constantFrom(1, 5), (run, length) => {
      const store = new NaiveModel();
      const exchanges = run.map(([request, chance]): Exchange => {
        const output = store.apply(request);
        return [request, chance > 0 ? output : undefined];
      });
      expect(checkSingleKeys(historyOf(exchanges, length)).violation).toBeUndefined();
    }),
    { numRuns: 500 },
  );
});
