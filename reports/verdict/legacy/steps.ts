/** Finds the roles of the lines of a counterexample that an older version stored only as text. */
import type { Finding, OffendingStep } from '../../../models/check';
import type { History } from '../../../src/history';
import { OFFENDING_MARK } from '../../result/checkResults';
import { timeSpanText } from '../../result/contradictions';
import type { Counterexample, CounterexampleStep } from '../../result/runReport';

function offendingIndex(lines: readonly string[], step: OffendingStep | undefined): number {
  const marked = lines.findIndex((line) => line.endsWith(OFFENDING_MARK));
  if (marked >= 0 || step === undefined) return marked;
  const time = step.seconds?.toFixed(6);
  const hasTime = (line: string): boolean => time !== undefined && line.startsWith(`${time} `);
  const hasText = (line: string): boolean => line.includes(step.text);
  const exact = lines.findLastIndex((line) => hasTime(line) && hasText(line));
  return exact >= 0 ? exact : lines.findLastIndex(time === undefined ? hasText : hasTime);
}

export function legacySteps(
  { lines, operationIds }: Counterexample,
  { step, actual, expected }: Partial<Finding> = {},
  history?: History,
): readonly CounterexampleStep[] {
  const ids = new Set(operationIds);
  const unmatched = (history?.operations ?? []).filter(({ id }) => ids.has(id));
  const comparison = lines.findLastIndex(
    (line, i) => line === `actual:   ${actual}` && lines[i + 1] === `expected: ${expected}`,
  );
  const found = offendingIndex(comparison < 0 ? lines : lines.slice(0, comparison), step);
  // A request search ends with the offending request, but may have sent it with other revisions.
  const isLastRequest = found < 0 && step !== undefined && step.seconds === undefined;
  const offending = isLastRequest ? comparison - 1 : found;
  return lines.map((line, i) => {
    if (i === comparison) return { text: line, role: 'comparison' };
    const at = unmatched.findIndex(({ call, return: end }) =>
      line.startsWith(timeSpanText({ call: call / 1e9, end: end === Infinity ? null : end / 1e9 })),
    );
    const operationId = at < 0 ? undefined : unmatched.splice(at, 1)[0]!.id;
    const hasIds = operationId !== undefined && step?.operationId !== undefined;
    const isOffending = hasIds ? operationId === step.operationId : i === offending;
    const text = line.replace(OFFENDING_MARK, '');
    return { text, operationId, ...(isOffending && { role: 'offending' }) };
  });
}
