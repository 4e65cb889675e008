/** Renders the counterexample of a check, with links to its places on the timeline. */
import { pastable } from '../../result/invocation';
import { legacySteps } from '../../verdict/legacy/steps';
import type { NamedHistory, PropertyResult, CounterexampleStep } from '../../result/runReport';
import { anchorOf, linkTo } from './anchors';
import {
  contradictionProof,
  contradictionSteps,
  contradictionTitle,
  stepList,
  extentOf,
  operationRow,
  type StepRow,
} from './contradictionCard';
import { copyable } from './findingDetails';
import { collapsible, html, type Markup, tag } from './markup';
import { historyOf, placesOf, type TimelinePlace } from './timelinePlaces';
import type { History } from '../../../src/history';
import { faultWindows } from '../../result/faultWindows';
import { timeSpanText, plainOperation } from '../../result/contradictions';
import type { Finding } from '../../../models/check';
import { describeInvocation, describeCompletion } from '../../result/describe';

/** With more faults than this between the operations, the faults are left to the timeline. */
const FAULT_ROWS_MAX = 10;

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
    if (!operation) return { role, text };
    const exchange = `${describeInvocation(operation)} -> ${describeCompletion(operation)}`;
    return operationRow({ ...plainOperation(operation, role, exchange), line: undefined }, true);
  });
  if (finding?.step !== undefined && !steps.some(({ role }) => role === 'offending')) {
    const { text } = finding.step;
    // A request that crashes its member is in the trace, but the crash shows only after it.
    const own = steps.findLastIndex((step) => step.role === undefined && step.text.includes(text));
    const end = steps.findIndex(({ role }) => role === 'comparison');
    if (own >= 0) rows[own] = { ...rows[own]!, role: 'culprit' };
    else rows.splice(end < 0 ? rows.length : end, 0, { role: 'culprit', text });
  }
  return withFaults(rows, history);
}

/** Whether the counterexample's actual and expected values say all that the observation says. */
export function repeatsObservation(check: PropertyResult): boolean {
  // In older runs, the observation may have evidence that the counterexample lacks.
  return check.counterexample?.steps?.some(({ role }) => role === 'comparison') ?? false;
}

function links(place: TimelinePlace | undefined, pageHref?: string): Markup | undefined {
  if (place === undefined && pageHref === undefined) return undefined;
  return html`<div class="bar">
    ${place && html`<a class="button" href="${linkTo(place.anchor)}">Show on the timeline</a>`}
    ${pageHref && html`<a class="button" href="${pageHref}">Linearization points</a>`}
  </div>`;
}

/** Renders a counterexample. `shownText` is the sentence above it, which is not repeated. */
export function counterexampleBody(
  check: PropertyResult,
  histories: readonly NamedHistory[],
  shownText = '',
): Markup | undefined {
  const { counterexample, finding } = check;
  if (counterexample === undefined) return undefined;
  const history = historyOf(check, histories)?.history;
  const { page, replay, steps = legacySteps(counterexample, finding, history) } = counterexample;
  const places = placesOf(check, histories);
  // One block per key. The first has no heading, because the check's reason is about it.
  const [first, ...others] = (counterexample.contradictions ?? []).map((contradiction, i) => {
    const rows = contradiction.operations.map((operation) => operationRow(operation, true));
    return [
      i > 0 && tag('h4', contradictionTitle(contradiction)),
      contradictionSteps(contradiction, withFaults(rows, history)),
      links(places[i], page && `${page}#key=${encodeURIComponent(contradiction.key ?? '')}`),
      contradictionProof(contradiction, shownText),
    ];
  });
  const command = replay && copyable(pastable(replay), 'the replay command');
  const parts = [
    ...(first ?? [stepList(stepRows(steps, finding, history)), links(places[0], page)]),
    others.length > 0 && collapsible(`Other keys (${others.length})`, others),
    command && collapsible('Check this history again', command),
  ];
  return parts.some(Boolean) ? html`${parts}` : undefined;
}

/** Renders a check as a collapsed entry, with its reason and its counterexample. */
export function checkEntry(check: PropertyResult, histories: readonly NamedHistory[]): Markup {
  const { title, counterexample, reason = counterexample?.title } = check;
  const shownReason = repeatsObservation(check) ? undefined : reason;
  const body = counterexampleBody(check, histories, shownReason);
  const attributes = { class: 'check', id: anchorOf(check) };
  return collapsible(title, [shownReason && tag('p', shownReason), body], attributes);
}
