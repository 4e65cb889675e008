/**
 * Renders the steps of a counterexample, and the checker's reasoning about them. A step with a time
 * span gets a bar in its own row, so the text and the picture are one list.
 */
import { capitalized } from '../../../src/base/helpers/words';
import { operationsIntro, timeSpanText } from '../../result/contradictions';
import type { ContradictingOperation, Contradiction } from '../../result/runReport';
import { collapsible, html, type Markup, tag } from './markup';
import { table } from './table';

export interface StepRow {
  /** `culprit` is the offending step; `context` only explains the values of other steps. */
  readonly role: 'culprit' | 'core' | 'context' | 'fault';
  readonly text: string;
  /** Secondary facts, such as the process, the member and the time. */
  readonly note?: string;
  /** The start and end in seconds. The end is `Infinity` if the step never completed. */
  readonly span?: readonly [start: number, end: number];
}

/** Returns the first and last finite time of the rows, or undefined if no row has a span. */
export function extentOf(rows: readonly StepRow[]): readonly [number, number] | undefined {
  const times = rows.flatMap(({ span = [] }) => span).filter(Number.isFinite);
  if (times.length === 0) return undefined;
  return [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b))];
}

function bar([start, end]: readonly [number, number], [from, to]: readonly [number, number]) {
  const percent = (seconds: number): string =>
    `${((100 * Math.max(0, seconds)) / Math.max(1e-9, to - from)).toFixed(1)}%`;
  const position = `left:${percent(start - from)};right:${percent(to - end)}`;
  return html`<span class="lane" aria-hidden="true"><i style="${position}"></i></span>`;
}

export function stepList(rows: readonly StepRow[]): Markup | undefined {
  if (rows.length === 0) return undefined;
  // A fault can last much longer than the operations, so only operations set the scale.
  const timed = rows.filter(({ role, span }) => role !== 'fault' && span !== undefined);
  const extent = timed.length > 1 ? extentOf(timed) : undefined;
  const items = rows.map(({ role, text, note, span }) => {
    const mark = role === 'culprit' && tag('b.tag', 'offending step');
    const words = html`<div><code>${text}</code> ${mark} ${note && tag('span.note', note)}</div>`;
    return tag(`li.${role}`, [words, span && extent && bar(span, extent)]);
  });
  return tag('ol.steps', items);
}

/** Converts an operation to a row. Times are shown only if `hasClock` says they are seconds. */
export function operationRow(operation: ContradictingOperation, hasClock: boolean): StepRow {
  const { role, text, process, member, line, call, end } = operation;
  const facts = [
    `process ${process}`,
    ...(member === undefined ? [] : [member]),
    ...(line === undefined ? [] : [`line ${line}`]),
    ...(hasClock ? [timeSpanText(operation)] : []),
    ...(role === 'context' ? ['context only'] : []),
  ];
  const row = { role, text, note: facts.join(' · ') };
  return hasClock ? { ...row, span: [call, end ?? Infinity] } : row;
}

/** Renders the operations of a counterexample, which have been converted to `rows`. */
export function contradictionSteps(contradiction: Contradiction, rows: readonly StepRow[]): Markup {
  const intro = operationsIntro(contradiction, 'the highlighted operation');
  return html`<p class="muted small">${capitalized(intro)}</p>
    ${stepList(rows)}`;
}

/** Renders the checker's reasoning, collapsed. Its message is omitted if `shownText` has it. */
export function contradictionProof(
  { message, order }: Contradiction,
  shownText: string,
): Markup | undefined {
  const isShown = shownText.includes(message);
  if (isShown && order.length === 0) return undefined;
  const columns = ['longest valid order without the offending step', 'state afterwards'].map(
    (title) => ({ title, look: 'mono' }),
  );
  const rows = order.map(({ text, state }) => [text, state]);
  const validOrder = rows.length > 0 && table(columns, rows, { look: 'small' });
  return collapsible('Why no order is valid', [!isShown && tag('p', message), validOrder]);
}

export function contradictionTitle({ key }: Contradiction): string {
  return key === undefined ? 'Not linearizable' : `Key ${key} is not linearizable`;
}
