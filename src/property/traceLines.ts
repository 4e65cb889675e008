/** Formats a trace. A short trace keeps the messages that mattered and folds the routine ones. */

import { groupBy } from '../basics/lists';
import { counted } from '../basics/words';
import type { TraceStep } from './runTrace';

/** A trace up to this length is printed in full. */
const LINES_MAX = 40;
/** Number of events and messages that a short trace aims for. */
const STEPS_WANTED = 50;
/** Number of messages that a short trace keeps, however many events it has. */
const MESSAGES_MIN = 12;
/** Maximum events in a short trace. It exceeds `LINES_MAX` because every event may matter. */
const EVENTS_MAX = 80;
/** How many messages back the causes of an event are followed. */
const CAUSES_MAX = 3;
/** Fewer omitted messages in a row get no line of their own. */
const FOLD_MIN = 8;
const FOLD_LABELS_MAX = 3;
const LOG_LINES_MAX = 8;

function formatterOf(steps: readonly TraceStep[]): (step: TraceStep) => string {
  const round = (ms: number): string => String(Math.round(ms * 100) / 100);
  const width = steps.reduce((most, { ms }) => Math.max(most, round(ms).length), 1);
  return ({ ms, text }) => `  ${round(ms).padStart(width)} ms  ${text}`;
}

/** Formats every step as a line. */
export function fullTraceLines(steps: readonly TraceStep[]): readonly string[] {
  return steps.map(formatterOf(steps));
}

function causesOf({ cause }: TraceStep, depth: number): readonly TraceStep[] {
  return cause === undefined || depth === 0 ? [] : [cause, ...causesOf(cause, depth - 1)];
}

/**
 * Returns the messages that a failure depends on, the most important first: those that led to the
 * last event, those that the shrunk plan still delays or drops, and those that led to any other
 * event, latest first. A heartbeat that changed nothing is in none of these groups.
 */
export function relevantMessages(steps: readonly TraceStep[]): readonly TraceStep[] {
  const events = steps.filter(({ delivery, isLog }) => delivery === undefined && !isLog).reverse();
  const last = events.slice(0, 1).flatMap((event) => causesOf(event, CAUSES_MAX));
  const targeted = steps.filter(({ delivery }) => delivery?.isTargeted === true);
  const direct = events.flatMap((event) => causesOf(event, 1));
  const indirect = events.flatMap((event) => causesOf(event, CAUSES_MAX));
  return [...new Set([...last, ...targeted, ...direct, ...indirect])];
}

/** Summarizes omitted messages by label, as in `(14 messages: 8 append, 6 ack; 4 blocked)`. */
function foldText(omitted: readonly TraceStep[]): string {
  const labels = [...groupBy(omitted, ({ delivery }) => delivery!.message.label)]
    .sort(([, left], [, right]) => right.length - left.length)
    .map(([label, steps]) => `${steps.length} ${label}`);
  const shown = labels.slice(0, FOLD_LABELS_MAX).join(', ');
  const more = labels.length > FOLD_LABELS_MAX ? ', ...' : '';
  const blockedCount = omitted.filter(({ delivery }) => delivery!.fate !== 'arrived').length;
  const blocked = blockedCount > 0 ? `; ${blockedCount} blocked` : '';
  return `(${omitted.length} messages: ${shown}${more}${blocked})`;
}

/** Formats all events and the most relevant messages. A very long trace also loses its middle. */
export function shortTraceLines(all: readonly TraceStep[]): readonly string[] {
  if (all.length <= LINES_MAX) return fullTraceLines(all);
  const lastLogs = all.filter(({ isLog }) => isLog).slice(-LOG_LINES_MAX);
  const steps = all.filter((step) => step.isLog !== true || lastLogs.includes(step));
  const events = steps.filter(({ delivery }) => delivery === undefined);
  // Keep more of the end than of the beginning, since the end is closer to the failure.
  const cutCount = Math.max(0, events.length - EVENTS_MAX);
  const indexOfEvent = (nth: number): number => steps.indexOf(events[EVENTS_MAX / 4 + nth]!);
  const [cutFrom, cutTo] = cutCount > 0 ? [indexOfEvent(0), indexOfEvent(cutCount)] : [-1, -1];
  const messagesMax = Math.max(MESSAGES_MIN, STEPS_WANTED - events.length);
  const kept = new Set([...events, ...relevantMessages(steps).slice(0, messagesMax)]);
  const format = formatterOf(steps);
  const indent = ' '.repeat(format({ ...steps[0]!, text: '' }).length);
  const lines: string[] = [];
  let omitted: TraceStep[] = [];
  let shownCount = 0;
  for (const [i, step] of steps.entries()) {
    if (i === cutFrom) lines.push(`${indent}(${cutTo - cutFrom} steps)`);
    if (i >= cutFrom && i < cutTo) continue;
    if (!kept.has(step)) {
      omitted.push(step);
      continue;
    }
    if (omitted.length >= FOLD_MIN) lines.push(indent + foldText(omitted));
    omitted = [];
    lines.push(format(step));
    shownCount++;
  }
  if (shownCount === steps.length) return lines;
  const hidden = counted(steps.length - shownCount, cutCount > 0 ? 'step' : 'message');
  return [...lines, `  (${hidden} not shown; story: 'whole' shows all)`];
}
