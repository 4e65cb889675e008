/** Tests that transactions for a live cluster do not depend on an unspecified execution order. */
import fc from 'fast-check';
import {
  NaiveModel,
  OracleRejection,
  type OracleResponse,
} from '../../../models/oracle/naiveModel';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import { op, type EtcdOutput, type TxnInput, type TxnOperation } from '../../../src/history';
import type { Step } from '../format/plan';
import { forLiveCluster, sequences } from './sequences';
import type { ModelStep } from '../format/sequence';

const put = (key: string) => op.put(key, '1');
const get = (key: string) => op.range(key);
const remove = (key: string) => op.delete(key);
const txn = (...success: readonly TxnOperation[]) => op.txn({ success });
const isKept = (step: Step): boolean => canonicalJson(forLiveCluster(step)) === canonicalJson(step);

it('forLiveCluster removes only the operations whose order etcd leaves unspecified', () => {
  expect(isKept(txn(put('a'), get('a'), remove('b')))).toBe(true);
  // Two puts of one key must be rejected in any order, so they are kept.
  expect(isKept(txn(put('a'), put('a')))).toBe(true);
  expect(isKept(txn(get('b'), txn(put('a'), get('c'))))).toBe(true);
  expect(forLiveCluster(txn(remove('a'), remove('a')))).toEqual(txn(remove('a')));
  expect(forLiveCluster(txn(get('a'), txn(put('a'))))).toEqual(txn(txn(put('a'))));
  expect(forLiveCluster(txn(txn(put('a')), txn(remove('a'))))).toEqual(txn(txn(put('a')), txn()));
});

/** Reverses the operations of a transaction at every nesting level. */
function reverseTxn({ compare, success, failure }: TxnInput): TxnInput {
  const list = (ops: readonly TxnOperation[]): readonly TxnOperation[] =>
    [...ops]
      .reverse()
      .map((op) => (op.f === 'txn' ? { f: 'txn', value: reverseTxn(op.value) } : op));
  return { compare, success: list(success), failure: list(failure) };
}

function reverseResults(result: EtcdOutput): EtcdOutput {
  if (!('results' in result)) return result;
  return { ...result, results: [...result.results].reverse().map(reverseResults) };
}

/** Formats a response; all rejections are alike, since the choice of error is unspecified. */
const textOf = (result: OracleResponse): string =>
  result instanceof OracleRejection ? 'refused' : canonicalJson(result);

it('a transaction for a live cluster has the same effect with its operations reversed', () => {
  let nestedCount = 0;
  fc.assert(
    fc.property(sequences, (steps) => {
      const [first, other] = [new NaiveModel(), new NaiveModel()];
      for (const safeStep of steps.map(forLiveCluster)) {
        if (safeStep.f === 'range') continue;
        const step = safeStep as ModelStep;
        const isNested =
          step.f === 'txn' &&
          [...step.value.success, ...step.value.failure].some(({ f }) => f === 'txn');
        nestedCount += Number(isNested);
        const forward = first.apply(step);
        const backward = other.apply(isNested ? { f: 'txn', value: reverseTxn(step.value) } : step);
        const unreversed = isNested ? reverseResults(backward as EtcdOutput) : backward;
        expect(textOf(unreversed)).toBe(textOf(forward));
        expect(canonicalJson(other.current)).toBe(canonicalJson(first.current));
      }
    }),
    { numRuns: 120 },
  );
  expect(nestedCount).toBeGreaterThan(100);
});
