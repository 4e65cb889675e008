/** Formats a trace. A short trace keeps the messages that mattered and folds the routine ones. */

import { counted, shortened } from '../base/helpers/words';
import { messageName, type TraceStep } from './runTrace';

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
/** The length at which a short trace cuts the body of a message. */
const BODY_LENGTH_MAX = 120;
/** Fewer steps in a row are not folded, even if each repeats an earlier one. */
const REPEATS_MIN = 12;
const REPEATS_LISTED = 8;
/** What differs between repetitions: the ids of messages, and timestamps. */
const SERIAL_NUMBERS =
  /"(?:msg_id|in_reply_to)":\d+,?|(?:[\d/-]{10}[ T])?\d\d:\d\d:\d\d[\d.]*Z? ?|\d{10,}/g;

function formatterOf(
  steps: readonly TraceStep[],
  bodyLengthMax = Infinity,
): (step: TraceStep) => string {
  const round = (ms: number): string => String(Math.round(ms * 100) / 100);
  const width = steps.reduce((most, { ms }) => Math.max(most, round(ms).length), 1);
  return ({ ms, text, delivery }) => {
    const { body = '', summary = body } = delivery?.message ?? {};
    const content = body.length > bodyLengthMax ? shortened(summary, bodyLengthMax) : body;
    const shown = content === '' ? '' : ` ${content}`;
    return `  ${round(ms).padStart(width)} ms  ${text}${shown}`;
  };
}

/** Formats every step as a line. */
export function fullTraceLines(steps: readonly TraceStep[]): readonly string[] {
  return steps.map(formatterOf(steps));
}

/** What a step says, apart from when it happened. */
function gistOf({ text, delivery }: TraceStep): string {
  if (delivery === undefined) return text.replace(SERIAL_NUMBERS, '');
  const { message, fate } = delivery;
  const body = (message.body ?? '').replace(SERIAL_NUMBERS, '').replace(/,}$/, '}');
  return `${messageName(message)}${fate === 'arrived' ? '' : ` (${fate})`} ${body}`.trimEnd();
}

/** Formats every step, but only counts the messages and log lines of a segment with nothing new. */
export function foldedTraceLines(steps: readonly TraceStep[]): readonly string[] {
  const format = formatterOf(steps);
  const seen = new Set<string>();
  const lines: string[] = [];
  let repeats: TraceStep[] = [];
  const flush = (): void => {
    if (repeats.length < REPEATS_MIN) lines.push(...repeats.map(format));
    else lines.push(...repeatLines(repeats, format));
    repeats = [];
  };
  for (const step of steps) {
    const isRoutine = step.isLog === true || step.delivery?.isTargeted === false;
    const gist = gistOf(step);
    if ((step.isRepeat === true && step.isLog !== true) || (isRoutine && seen.has(gist))) {
      repeats.push(step);
      continue;
    }
    seen.add(gist);
    flush();
    lines.push(format(step));
  }
  flush();
  return lines;
}

function repeatLines(
  repeats: readonly TraceStep[],
  format: (step: TraceStep) => string,
): readonly string[] {
  const { ms } = repeats[0]!;
  const head = format({ ms, text: '', cause: undefined });
  const groups = [...Map.groupBy(repeats, gistOf)].sort(([, a], [, b]) => b.length - a.length);
  const counts = groups.slice(0, REPEATS_LISTED).map(([gist, { length }]) => `${length} x ${gist}`);
  if (groups.length > REPEATS_LISTED) counts.push(`and ${groups.length - REPEATS_LISTED} others`);
  return [
    `${head}${repeats.length} repeated steps until ${Math.round(repeats.at(-1)!.ms)} ms:`,
    ...counts.map((line) => ' '.repeat(head.length + 2) + line),
  ];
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
  const events = steps
    .filter(({ delivery, isLog, isRepeat }) => !delivery && !isLog && !isRepeat)
    .reverse();
  const last = events.slice(0, 1).flatMap((event) => causesOf(event, CAUSES_MAX));
  const targeted = steps.filter(({ delivery }) => delivery?.isTargeted === true);
  const direct = events.flatMap((event) => causesOf(event, 1));
  const indirect = events.flatMap((event) => causesOf(event, CAUSES_MAX));
  return [...new Set([...last, ...targeted, ...direct, ...indirect])];
}

/** Summarizes omitted messages by label, as in `(14 messages: 8 append, 6 ack; 4 blocked)`. */
function foldText(omitted: readonly TraceStep[]): string {
  const labels = [...Map.groupBy(omitted, ({ delivery }) => delivery!.message.label)]
    .sort(([, left], [, right]) => right.length - left.length)
    .map(([label, steps]) => `${steps.length} ${label}`);
  const shown = labels.slice(0, FOLD_LABELS_MAX).join(', ');
  const more = labels.length > FOLD_LABELS_MAX ? ', ...' : '';
  const blockedCount = omitted.filter(({ delivery }) => delivery!.fate !== 'arrived').length;
  const blocked = blockedCount > 0 ? `; ${blockedCount} blocked` : '';
  return `(${omitted.length} messages: ${shown}${more}${blocked})`;
}

/** Keeps the last distinct lines of the logs, and one line for a client's further attempts. */
function withoutRepetition(all: readonly TraceStep[]): readonly TraceStep[] {
  const logs = [
    ...Map.groupBy(
      all.filter(({ isLog }) => isLog),
      gistOf,
    ).values(),
  ];
  const lastLogs = logs.sort((a, b) => a.at(-1)!.ms - b.at(-1)!.ms).slice(-LOG_LINES_MAX);
  const retries = all.filter(({ isRepeat, isLog }) => isRepeat === true && isLog !== true);
  const kept = new Map<TraceStep | undefined, TraceStep>();
  for (const group of lastLogs) {
    const last = group.at(-1)!;
    kept.set(
      last,
      group.length === 1 ? last : { ...last, text: `${last.text} (${group.length} times)` },
    );
  }
  const [first] = retries;
  if (first !== undefined) kept.set(first, { ...first, text: '(further attempts are not shown)' });
  return all.flatMap((step) => kept.get(step) ?? (step.isLog || step.isRepeat ? [] : step));
}

/** Formats all events and the most relevant messages. A very long trace also loses its middle. */
export function shortTraceLines(all: readonly TraceStep[]): readonly string[] {
  if (all.length <= LINES_MAX) return all.map(formatterOf(all, BODY_LENGTH_MAX));
  const steps = withoutRepetition(all);
  const events = steps.filter(({ delivery }) => delivery === undefined);
  // Keep more of the end than of the beginning, since the end is closer to the failure.
  const cutCount = Math.max(0, events.length - EVENTS_MAX);
  const indexOfEvent = (nth: number): number => steps.indexOf(events[EVENTS_MAX / 4 + nth]!);
  const [cutFrom, cutTo] = cutCount > 0 ? [indexOfEvent(0), indexOfEvent(cutCount)] : [-1, -1];
  const messagesMax = Math.max(MESSAGES_MIN, STEPS_WANTED - events.length);
  const kept = new Set([...events, ...relevantMessages(steps).slice(0, messagesMax)]);
  const format = formatterOf(steps, BODY_LENGTH_MAX);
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
