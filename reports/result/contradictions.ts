/**
 * Converts the checker's counterexamples into plain data for reports and into lines of text.
 *
 * `crucible check` prints these lines: the message, the marked operations, and an order that would
 * be valid without the operation that cannot be linearized.
 */
import type { Counterexample as Found } from '../../models';
import type { Operation } from '../../src/history';
import type { ContradictingOperation, Contradiction } from './runReport';

const STEPS_SHOWN_MAX = 8;

export const marks = { culprit: '!', core: '-', context: '·' } as const;

export function plainOperation(
  { id, process, member, line, call, return: end }: Operation,
  role: ContradictingOperation['role'],
  text: string,
  secondsOf = (time: number): number => time / 1e9,
): ContradictingOperation {
  const place = { ...(member !== undefined && { member }), ...(line !== undefined && { line }) };
  // An operation that never returned gets `null`, because JSON has no Infinity.
  const span = { call: secondsOf(call), end: end === Infinity ? null : secondsOf(end) };
  return { id, role, text, process, ...place, ...span };
}

/** Converts a counterexample to plain data. By default, `secondsOf` expects nanoseconds. */
export function contradictionOf(
  counterexample: Found,
  describe: (operation: Operation) => string,
  secondsOf?: (time: number) => number,
): Contradiction {
  const { key, message, isMinimal, operations, context, culprit, orders } = counterexample;
  const roleOf = (operation: Operation): ContradictingOperation['role'] => {
    if (operation === culprit) return 'culprit';
    return operations.includes(operation) ? 'core' : 'context';
  };
  return {
    ...(key === undefined || key === '' ? {} : { key }),
    message,
    isMinimal,
    operations: [...operations, ...context]
      .sort((a, b) => a.call - b.call)
      .map((one) => plainOperation(one, roleOf(one), describe(one), secondsOf)),
    order: (orders[0]?.steps ?? []).map(({ operation, state }) => ({
      text: describe(operation),
      state,
    })),
  };
}

/** Returns the sentence that introduces the operations of a counterexample. */
export function operationsIntro(
  { isMinimal, operations }: Contradiction,
  culpritName = `the operation marked ${marks.culprit}`,
): string {
  if (!isMinimal) return 'these operations are involved:';
  const needed = operations.filter(({ role }) => role !== 'context').length;
  const hasContext = needed < operations.length;
  if (needed === 1) {
    const subject = hasContext ? culpritName : 'this operation';
    return `${subject} is impossible:`;
  }
  const subset = hasContext ? `${needed} of these ${operations.length}` : `these ${needed}`;
  return `${subset} operations contradict each other, and none can be omitted:`;
}

/**
 * Formats a counterexample as text. `timed` starts each line with the operation's time span and
 * member. `placed` appends its line number in the file, and `placed: 'clock'` also its time span.
 */
export function contradictionLines(
  contradiction: Contradiction,
  options: { readonly timed?: boolean; readonly placed?: 'line' | 'clock' } = {},
): readonly string[] {
  const { message, operations, order } = contradiction;
  const lines = [message, operationsIntro(contradiction)];
  for (const operation of operations) {
    const { role, text, process, member } = operation;
    const note = role === 'context' ? ' (context only)' : '';
    const processText = `process ${process}`;
    const timeAndMember = `${timeSpanText(operation)}  ${member ?? '-'}  `;
    const places = [
      ...(operation.line === undefined ? [] : [`line ${operation.line}`]),
      ...(options.placed === 'clock' ? [timeSpanText(operation)] : []),
    ];
    const place = options.placed === undefined ? '' : places.map((text) => `, ${text}`).join('');
    const prefix = `  ${marks[role]} ${options.timed ? timeAndMember : ''}`;
    lines.push(`${prefix}${text} by ${processText}${place}${note}`);
  }
  if (order.length === 0) return lines;
  const hidden = order.length - STEPS_SHOWN_MAX;
  lines.push(`without the operation marked !, a valid order ${hidden > 0 ? 'ends with' : 'is'}:`);
  for (const { text, state } of order.slice(-STEPS_SHOWN_MAX))
    lines.push(`  ${text}  then ${state}`);
  return lines;
}

/** Formats the invocation and completion times: `1.234567 .. 1.240000 s`. */
export function timeSpanText({ call, end }: Pick<ContradictingOperation, 'call' | 'end'>): string {
  return `${call.toFixed(6)} .. ${end === null ? 'never' : end.toFixed(6)} s`;
}
