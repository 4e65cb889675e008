/**
 * Reports operation types that the store mostly rejects. Such a run proves little even if all other
 * checks pass, so this result comes first and quotes the store's error. It is not a failure: a
 * store may support only part of the API.
 */
import type { Operation } from '../../../src/history';
import { skipped, type CheckResult } from '../../../reports';

/** Errors that reject an operation permanently, as opposed to transient ones. */
const PERMANENT_ERROR = /^(?:unimplemented|invalidArgument|permissionDenied|unauthenticated)\b/;
/** Minimum attempts of an operation type before its rejections are reported. */
const ATTEMPTS_MIN = 10;
const REJECTED_SHARE = 0.5;

/** Returns a skipped result that lists the mostly rejected operation types, if there are any. */
export function checkRejections(operations: readonly Operation[]): CheckResult | undefined {
  const byType = Map.groupBy(operations, ({ f }) => f);
  const reasons = [...byType].flatMap(([f, attempts]) => describeRejections(f, attempts) ?? []);
  if (reasons.length === 0) return undefined;
  const name = { id: 'refused', title: "The store accepts the workload's operations" };
  const reason = reasons.join('; ');
  return { ...skipped(name, reason), reason, evidence: { operations: operations.length } };
}

function describeRejections(f: string, attempts: readonly Operation[]): string | undefined {
  const rejected = attempts.filter(
    ({ outcome, error = '' }) => outcome === 'fail' && PERMANENT_ERROR.test(error),
  );
  if (attempts.length < ATTEMPTS_MIN || rejected.length <= attempts.length * REJECTED_SHARE)
    return undefined;
  const hasAnySucceeded = attempts.some(({ outcome }) => outcome === 'ok');
  const summary = hasAnySucceeded
    ? `${rejected.length} of ${attempts.length} ${f} were rejected`
    : `no ${f} succeeded`;
  const byError = [...Map.groupBy(rejected, ({ error }) => error)];
  const [mostFrequent] = byError.sort(([, a], [, b]) => b.length - a.length)[0]!;
  return `${summary}: ${mostFrequent}`;
}
