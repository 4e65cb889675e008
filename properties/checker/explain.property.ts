/** Counterexamples are sound (they fail in isolation) and minimal (each operation is needed). */

import fc from 'fast-check';
import { checkLinearizable, counterexamples, kv, register, type Model } from '../../models';
import { partitionHistory } from '../../models/checker/partitions';
import { bruteForceSearch } from './bruteForceSearch';
import { truncateAt, RelaxedSearch } from '../../models/explain/relaxedSearch';
import type { Operation } from '../../src/history';
import { kvHistory } from './kvHistories';
import { casRequests, histories, kvRequests, smallValue } from './requests';
import { kvSubject, registerSubject } from './sequentialObjects';

const casHistories = histories(
  { lengthMax: 10, request: casRequests, wrongOutputs: smallValue, corruptible: ['read'] },
  registerSubject,
);
const kvHistories = histories(
  {
    lengthMax: 10,
    request: kvRequests,
    corruptible: ['get'],
    keys: ['x', 'y'],
    wrongOutputs: fc.constantFrom('', 'a', 'b', 'ab', 'ba', 'c'),
  },
  kvSubject,
);

/** Asserts that a linearizable history stays so when truncated and with some outputs ignored. */
function expectSound<State>(
  operations: readonly Operation[],
  model: Model<State>,
  bits: number,
  cutIndex: number,
): boolean {
  let wasChecked = false;
  for (const part of partitionHistory(operations, model)) {
    if (bruteForceSearch(part, model) === undefined) continue;
    const returns = part.ret.filter((ret) => ret !== Infinity);
    if (returns.length === 0) continue;
    const last = [...returns].sort((a, b) => a - b)[cutIndex % returns.length]!;
    const truncated = truncateAt(part, last);
    const constrained = truncated.operations.flatMap((_, i) => ((bits >> i) % 2 === 1 ? [i] : []));
    const search = new RelaxedSearch(truncated, model, constrained);
    expect(search.run(constrained).verdict).toBe('ok');
    wasChecked ||= constrained.length > 0;
  }
  return wasChecked;
}

function expectProven<State>(operations: readonly Operation[], model: Model<State>): boolean {
  const verdict = checkLinearizable(operations, model);
  if (verdict.verdict !== 'fail') return false;
  for (const example of counterexamples(operations, model, verdict)) {
    const isolated = [...example.operations, ...example.context];
    const [part] = partitionHistory(isolated, model);
    expect(bruteForceSearch(part!, model)).toBeUndefined();
    expect(example.operations).toContain(example.culprit);
    expect(example.isMinimal).toBe(true);
    expect(example.orders.map(({ without }) => without)).toEqual(
      expect.arrayContaining([...example.operations]),
    );
  }
  return true;
}

describe('counterexamples', () => {
  const bits = fc.nat(2 ** 10 - 1);

  test('are sound, because truncation and ignored outputs keep a history linearizable', () => {
    let exercisedCount = 0;
    fc.assert(
      fc.property(casHistories, kvHistories, bits, fc.nat(9), (casOps, kvOps, mask, cutIndex) => {
        if (expectSound(casOps, register(), mask, cutIndex)) exercisedCount++;
        if (expectSound(kvOps, kv(), mask, cutIndex)) exercisedCount++;
      }),
      { numRuns: 1000 },
    );
    expect(exercisedCount).toBeGreaterThan(500);
  });

  test('fail in isolation, and become linearizable if any one operation is removed', () => {
    let failedCount = 0;
    fc.assert(
      fc.property(casHistories, kvHistories, (casOps, kvOps) => {
        if (expectProven(casOps, register())) failedCount++;
        if (expectProven(kvOps, kv())) failedCount++;
      }),
      { numRuns: 1000 },
    );
    // Guards against a vacuous pass. About 230 histories fail, with a deviation of about 15.
    expect(failedCount).toBeGreaterThan(100);
  });

  test('have at most five operations each, given 50 clients and ten faulty keys', () => {
    const operations = kvHistory({
      seed: 3,
      clients: 50,
      operations: 2_024,
      keys: 10,
      isFaulty: true,
    });
    const verdict = checkLinearizable(operations, kv());
    const examples = counterexamples(operations, kv(), verdict);
    expect(examples).toHaveLength(10);
    for (const example of examples) {
      expect(example.isMinimal).toBe(true);
      expect(example.operations.length).toBeLessThanOrEqual(5);
      expect(example.message).toMatch(/^get\(\d\) -> .* cannot be linearized together with /);
    }
    const valid = kvHistory({ seed: 3, clients: 50, operations: 2_024, keys: 10, isFaulty: false });
    expect(checkLinearizable(valid, kv()).verdict).toBe('ok');
  });
});
