/** Turns the result of a rule, or any violation in a history, into a check result. */
import {
  findingOf,
  type Check,
  type Finding,
  type OffendingStep,
  type RuleResult,
  type Violation,
} from '../../../models';
import type { History, Operation } from '../../../src/history';
import {
  describeCompletion,
  describeInvocation,
  failed,
  faultBefore,
  inconclusive,
  passed,
  type CheckResult,
  type Counterexample,
  type Evidence,
  offendingAt,
  withSteps,
  type TraceLine,
} from '../../../reports';
import { timeSpanText } from '../../../reports/result/contradictions';

export interface CheckContext {
  /** Name of the history in the report. */
  readonly name: string;
  readonly history: Pick<History, 'meta' | 'faults'>;
  readonly evidence: Evidence;
}

export function ruleCheckResult(result: RuleResult, context: CheckContext): CheckResult {
  const {
    rule: id,
    promise: title,
    violation,
    reason = '',
    follows,
    isSameInAllRuns,
    partOf,
  } = result;
  const { name, history, evidence } = context;
  const check = { ...result.check, id, title };
  const sharedFields = {
    ...((isSameInAllRuns || partOf !== undefined) && { promise: partOf ?? id }),
    ...(follows !== undefined && { symptomOf: follows }),
  };
  if (violation === undefined) {
    const isOk = result.verdict === 'ok';
    return {
      ...(isOk ? passed(check, evidence) : inconclusive(check, evidence, reason)),
      ...sharedFields,
    };
  }
  const finding = findingForViolation(history, check, violation);
  const failure = failed(check, evidence, finding, counterexampleOf(violation, name));
  return { ...failure, ...sharedFields };
}

export function counterexampleOf(violation: Violation, history: string): Counterexample {
  const { message: title, operations, culprit, lines = [] } = violation;
  const culpritId = culprit && 'id' in culprit ? culprit.id : undefined;
  const stepFor = (operation: Operation): TraceLine => ({
    text: formatOperation(operation),
    operationId: operation.id,
    ...(operation.id === culpritId && { role: 'offending' }),
  });
  const steps = [
    ...offendingAt(
      lines,
      culprit && 'text' in culprit ? lines.lastIndexOf(culprit.line ?? culprit.text) : -1,
    ),
    ...operations.toSorted((a, b) => a.call - b.call).map(stepFor),
  ];
  return { title, ...withSteps(steps), history, operationIds: operations.map(({ id }) => id) };
}

/** Builds the finding for a violation, with its offending step and the preceding fault. */
export function findingForViolation(
  { meta, faults }: CheckContext['history'],
  check: Check,
  violation: Violation,
): Finding {
  const { message, culprit, operations, kind = check, counts, expected, actual } = violation;
  const isOperation = culprit !== undefined && 'id' in culprit;
  // Use the response time: a fault may have started or ended while the request was in flight.
  const lastOp = isOperation ? culprit : operations.at(-1);
  const endOfLast = lastOp && (lastOp.return < Infinity ? lastOp.return : lastOp.call);
  const time = culprit === undefined || isOperation ? endOfLast : culprit.time;
  const fault = time === undefined ? undefined : faultBefore(faults, time);
  const isWithoutFault = fault === undefined && (time !== undefined || faults.length === 0);
  const trigger = isWithoutFault ? 'client' : fault && kind.kind === 'lost' ? 'fault' : undefined;
  return findingOf(kind, {
    observed: message,
    ...(culprit && { step: stepOf(culprit) }),
    ...(fault && { fault }),
    ...(counts && { counts }),
    ...(violation.traits && { traits: violation.traits }),
    ...(expected !== undefined && { expected }),
    ...(actual !== undefined && { actual }),
    ...(trigger && { trigger }),
    ...(meta['workload'] === 'kubernetes' && { isSentByKubernetes: true }),
  });
}

function stepOf(culprit: NonNullable<Violation['culprit']>): OffendingStep {
  const member = culprit.member === undefined ? {} : { member: culprit.member };
  if ('id' in culprit) {
    const { id: operationId, call } = culprit;
    return { text: describeExchange(culprit), operationId, seconds: call / 1e9, ...member };
  }
  const { text, time } = culprit;
  return { text, ...(time !== undefined && { seconds: time / 1e9 }), ...member };
}

function describeExchange(operation: Operation): string {
  return `${describeInvocation(operation)} -> ${describeCompletion(operation)}`;
}

/** Formats an operation: call and return time, member, process, request and response. */
function formatOperation(operation: Operation): string {
  const { call, return: end, member, process } = operation;
  const timeSpan = timeSpanText({ call: call / 1e9, end: end === Infinity ? null : end / 1e9 });
  const memberText = member === undefined ? '' : `  ${member}`;
  return `${timeSpan}${memberText}  process ${process}: ${describeExchange(operation)}`;
}
