/** Compares the checker with the brute-force definition of linearizability. */

import fc from 'fast-check';
import { checkLinearizable, type CheckOptions, type Model, type Verdict } from '../../models';
import { partitionHistory } from '../../models/checker/partitions';
import { bruteForceSearch } from './bruteForceSearch';
import type { Operation } from '../../src/history';
import { linearizationError } from './linearizationError';

/** Asserts that the checker and brute force agree, and that their linearizations are valid. */
export function expectAgreement<State>(
  operations: readonly Operation[],
  model: Model<State>,
  options: CheckOptions = {},
): Verdict {
  const verdict = checkLinearizable(operations, model, options);
  const parts = partitionHistory(operations, model);
  const isValid = parts.every((part) => {
    const order = bruteForceSearch(part, model);
    return order !== undefined && linearizationError(part, model, order) === undefined;
  });
  for (const part of parts) {
    const { order, verdict: result } = verdict.partitions.find(({ key }) => key === part.key)!;
    if (result === 'ok' && order !== undefined)
      expect(linearizationError(part, model, order)).toBeUndefined();
  }
  expect(verdict.verdict).toBe(isValid ? 'ok' : 'fail');
  return verdict;
}

/** Asserts agreement with brute force on many histories; over 5% must pass and over 5% fail. */
export function expectAgreementOn<State>(
  histories: fc.Arbitrary<readonly Operation[]>,
  model: Model<State>,
  numRuns: number,
  options: CheckOptions = {},
): void {
  const counts = { ok: 0, fail: 0, unknown: 0 };
  fc.assert(
    fc.property(histories, (operations) => {
      counts[expectAgreement(operations, model, options).verdict]++;
    }),
    { numRuns },
  );
  expect(counts.ok).toBeGreaterThan(numRuns / 20);
  expect(counts.fail).toBeGreaterThan(numRuns / 20);
}
