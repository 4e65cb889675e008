/** Reports each failed case of a situation as its own finding, so that none hides another. */
import type { FindingKind } from '../../models';
import { pass, violation, type FailVerdict, type StepMark, type TestVerdict } from '../stage';

export interface Mismatch {
  readonly actual: string;
  readonly expected: string;
  readonly step?: StepMark | undefined;
}

/** Returns the failure of one case. Upstream issues are matched by its kind. */
export function caseFailure(
  kind: FindingKind,
  mismatch: Mismatch | undefined,
): FailVerdict | undefined {
  return mismatch && violation(mismatch.actual, mismatch.expected, { kind, step: mismatch.step });
}

/** Returns all failures as one verdict, or a pass with `counts` if there is none. */
export function verdictOfCases(
  results: readonly (FailVerdict | undefined)[],
  counts: Readonly<Record<string, number>>,
): TestVerdict {
  const [first, ...others] = results.filter((result) => result !== undefined);
  return first === undefined ? pass(counts) : { ...first, others };
}
