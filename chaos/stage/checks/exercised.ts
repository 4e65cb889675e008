/**
 * Checks that the run tested something: every operation type succeeded, and operations raced with
 * faults. Otherwise the result is inconclusive, not failed, as the store did nothing wrong.
 */
import { reasonIn } from '../../../src/etcd/client/failureReason';
import type { Operation } from '../../../src/history';
import {
  hasResponse,
  responseEvidence,
  inconclusive,
  passed,
  skipped,
  type CheckResult,
} from '../../../reports';

/** This check cannot fail, so it needs no failure title or category. */
const exercisedCheck = {
  id: 'exercised',
  title: 'Every kind of operation succeeded',
  evidence: { operations: 1 },
  needsResponses: true,
} as const;

export interface ExercisedInput {
  readonly operations: readonly Operation[];
  readonly faults: number;
  /** Whether the run requested any fault that the target supports. Default false. */
  readonly faultsPossible?: boolean;
  /** Number of operations that overlapped a fault. */
  readonly racing: number;
  /** Whether the store must take every request as valid, whatever its type. Default false. */
  readonly needsEveryForm?: boolean;
}

export function checkExercised(input: ExercisedInput): CheckResult {
  const { operations, faults, racing, faultsPossible = false } = input;
  const succeeded = new Set(operations.filter(({ outcome }) => outcome === 'ok').map(({ f }) => f));
  const types = [...new Set(operations.map(({ f }) => f))].sort();
  const responses = operations.filter(hasResponse).length;
  const counts = { ...responseEvidence(operations), responses, 'raced with a fault': racing };
  const titleSuffix = faultsPossible ? ', some of them during faults' : '';
  const check = { ...exercisedCheck, title: `${exercisedCheck.title}${titleSuffix}` };
  const evidence = { operations: operations.length, faults, counts };
  const neverSucceeded = types.filter((f) => !succeeded.has(f));
  const errorOf = new Map(neverSucceeded.map((f) => [f, unimplementedError(operations, f)]));
  const reasons = neverSucceeded.filter((f) => !errorOf.get(f)).map((f) => `no ${f} succeeded`);
  const invalid = input.needsEveryForm && operations.find(({ error = '' }) => rejectsForm(error));
  if (invalid) reasons.push(`the store rejected a ${invalid.f} of the workload (${invalid.error})`);
  if (operations.length === 0) reasons.push('no operation was performed');
  if (faultsPossible && faults === 0) reasons.push('no fault was injected');
  if (faults > 0 && racing === 0) reasons.push('no operation raced with a fault');
  const unsupportedTypes = [...errorOf].filter(([, error]) => error !== undefined);
  if (reasons.length === 0 && unsupportedTypes.length > 0) {
    const typeList = unsupportedTypes.map(([f, error]) => `${f} (${error})`).join(', ');
    return { ...skipped(check, `the store does not support ${typeList}`), evidence };
  }
  if (reasons.length === 0) return passed(check, evidence);
  return inconclusive(check, evidence, reasons.join('; '));
}

/** etcd also uses this code for a login that a restart has outdated. */
function rejectsForm(error: string): boolean {
  const { reason = 'unsupported' } = reasonIn(error);
  return error.startsWith('invalidArgument') && reason === 'unsupported';
}

/** Returns the `unimplemented` error for operation type `f`, if no such operation succeeded. */
export function unimplementedError(
  operations: readonly Operation[],
  f: string,
): string | undefined {
  const attempts = operations.filter((op) => op.f === f);
  if (attempts.some(({ outcome }) => outcome === 'ok')) return undefined;
  // Only the store's own word proves a missing feature; other errors can be caused by faults.
  return attempts.find(
    ({ error = '' }) =>
      error.startsWith('unimplemented') || reasonIn(error).reason === 'unsupported',
  )?.error;
}
