/** Converts a counterexample to rows, with the faults between its operations. */
import type { Finding } from '../../models/check';
import type { History, Operation } from '../../src/history';
import { timeSpanText } from '../contradictions';
import { describeCompletion, describeInvocation } from '../describe';
import { faultWindows } from '../faultWindows';
import type { ContradictingOperation, Contradiction, CounterexampleStep } from '../runReport';
import { operationRow } from './contradictionCard';
import { extentOf, type StepRow } from './stepList';

/** With more faults than this between the operations, the faults are left to the timeline. */
const FAULT_ROWS_MAX = 10;

function plainOperation(operation: Operation): ContradictingOperation {
  const { id, process, member, call, return: end } = operation;
  return {
    id,
    role: 'core',
    text: `${describeInvocation(operation)} -> ${describeCompletion(operation)}`,
    process,
    ...(member !== undefined && { member }),
    call: call / 1e9,
    end: end === Infinity ? null : end / 1e9,
  };
}

/** Inserts a row for each fault that was active between the first and the last operation. */
function withFaults(rows: readonly StepRow[], history: History | undefined): readonly StepRow[] {
  const extent = extentOf(rows);
  if (history === undefined || extent === undefined) return rows;
  const windows = faultWindows(history.faults).filter(
    ({ start, end }) => start / 1e9 <= extent[1] && end / 1e9 >= extent[0],
  );
  if (windows.length > FAULT_ROWS_MAX) return rows;
  const all = [...rows];
  for (const { fault, targets, start, end } of windows) {
    const span = [start / 1e9, end / 1e9] as const;
    const time = timeSpanText({ call: span[0], end: end === Infinity ? null : span[1] });
    const note = ['fault', targets.join(', '), time].filter(Boolean).join(' · ');
    const next = all.findIndex((row) => row.span !== undefined && row.span[0] > span[0]);
    const afterLast = all.findLastIndex((row) => row.span !== undefined) + 1;
    all.splice(next < 0 ? afterLast : next, 0, { role: 'fault', text: fault, note, span });
  }
  return all;
}

export function contradictionRows(
  { operations }: Contradiction,
  history: History | undefined,
): readonly StepRow[] {
  return withFaults(
    operations.map((operation) => operationRow(operation, true)),
    history,
  );
}

/** Returns a row for each step. One that describes an operation of `history` gets a span. */
export function stepRows(
  steps: readonly CounterexampleStep[],
  finding: Finding | undefined,
  history: History | undefined,
): readonly StepRow[] {
  const rows = steps.map(({ text, role: own, operationId }): StepRow => {
    const role = own === 'offending' ? 'culprit' : 'core';
    const operation =
      operationId !== undefined && history?.operations.find(({ id }) => id === operationId);
    return operation ? operationRow({ ...plainOperation(operation), role }, true) : { role, text };
  });
  if (finding?.step !== undefined && !steps.some(({ role }) => role === 'offending')) {
    const end = steps.findIndex(({ role }) => role === 'comparison');
    rows.splice(end < 0 ? rows.length : end, 0, { role: 'culprit', text: finding.step.text });
  }
  return withFaults(rows, history);
}
