/** Formats a watch's request and its last responses for counterexamples. */

import { counted } from '../../src/base/helpers/words';
import type { Operation, WatchEvent, WatchLog, WatchResponse } from '../../src/history';
import type { Violation, WatchStep } from './rule';

const RESPONSES_MAX = 5;
const EVENTS_MAX = 4;
/** Any event of the offending response may be the wrong one. The message names it in any case. */
const PROOF_EVENTS_MAX = 40;

/** The part of a watch that follows a rollback, with a reference to the whole watch. */
export interface WatchContinuation extends WatchLog {
  readonly whole: WatchLog;
}

export function describeWatch(log: WatchLog | WatchContinuation): readonly string[] {
  const { responses } = log;
  const lastAt = responses.length - 1;
  const revisionOf = ({ rev, events }: WatchResponse, at: number) => events.at(at)?.rev ?? rev;
  // If the last response goes back, this one had delivered its revision or a newer one.
  const conflictAt = responses.findIndex(
    (one) => revisionOf(one, -1) >= revisionOf(responses[lastAt]!, 0),
  );
  const isShown = (i: number): boolean => i === conflictAt || i > lastAt - RESPONSES_MAX;
  let omitted = 0;
  const lines = responses.flatMap((response, i) => {
    omitted = isShown(i) ? 0 : omitted + 1;
    if (isShown(i)) return describeResponse(response, i === conflictAt || i === lastAt);
    return isShown(i + 1) ? `... ${counted(omitted, 'earlier response')} ...` : [];
  });
  const original = 'whole' in log ? log.whole : log;
  return [describeRequest(original), ...lines];
}

/** Describes the watch's last response. Callers truncate the log to end at the faulty one. */
function lastStepOf({ name, member, responses }: WatchLog): WatchStep | undefined {
  const last = responses.at(-1);
  if (last === undefined) return undefined;
  const { time, ...untimed } = last;
  const text = `watch ${name} received ${describeResponse(untimed)}`;
  return { watch: name, member, time, text, line: describeResponse(last, true) };
}

function describeRequest({ request, created, cancelCall }: WatchLog): string {
  const { key, end, revision = 0, prevKv, filters = [], progressNotify } = request;
  const shown = JSON.stringify(key);
  const interval =
    key === '\0' && end === '\0'
      ? 'all keys'
      : end === undefined
        ? shown
        : end === '\0'
          ? `all keys from ${shown} on`
          : `the keys from ${shown} to below ${JSON.stringify(end)}`;
  const options = [
    ...(prevKv === true ? ['with previous values'] : []),
    ...(progressNotify === true ? ['with progress'] : []),
    ...filters.map((filter) => `without ${filter === 'noput' ? 'puts' : 'deletes'}`),
  ];
  const from = revision > 0 ? `from revision ${revision}` : 'from now on';
  const at = created === undefined ? '' : `; created at revision ${created}`;
  const canceled = cancelCall === undefined ? '' : `; cancel requested at ${seconds(cancelCall)}`;
  return [`asked for ${interval}`, from, ...options].join(', ') + at + canceled;
}

function describeResponse({ rev, events, time, ...rest }: WatchResponse, isProof = false): string {
  const shown = events.slice(0, isProof ? PROOF_EVENTS_MAX : EVENTS_MAX).map(describeEvent);
  if (events.length > shown.length) shown.push(`${events.length - shown.length} more`);
  const flags = [
    ...(rest.isProgress === true ? ['progress'] : []),
    ...(rest.isFragment === true ? ['fragment'] : []),
    ...(rest.isCanceled === true ? [`canceled ${rest.error ?? ''}`.trim()] : []),
    ...(rest.compacted === undefined ? [] : [`compacted at ${rest.compacted}`]),
  ];
  const at = time === undefined ? '' : `${seconds(time)}  `;
  return `${at}revision ${rev}: ${[...flags, ...shown].join('; ') || 'nothing'}`;
}

type ShownEvent = Pick<WatchEvent, 'type' | 'key' | 'rev' | 'prev'> & {
  readonly value?: string | undefined;
};

function describeEvent({ type, key, rev, value, prev }: ShownEvent): string {
  const set = type === 'put' ? ` = ${JSON.stringify(value)}` : '';
  const previousText = prev === undefined ? '' : `, was ${JSON.stringify(prev.value)}`;
  return `${type} ${key}${set} at ${rev}${previousText}`;
}

/** Describes an event used as evidence: when it was received, and by which watch. */
export function describeReceipt(
  log: WatchLog,
  time: number | undefined,
  event: WatchEvent,
): string {
  const when = time === undefined ? '' : `${seconds(time)}  `;
  return `${when}${watchName(log)} received: ${describeEvent(event)}`;
}

export function watchName({ name, member }: WatchLog): string {
  return member === undefined ? `watch ${name}` : `watch ${name} at ${member}`;
}

/** Builds a violation whose offending step is the last response of a watch. */
export function blameWatch(message: string, log: WatchLog, ...proof: Operation[]): Violation {
  return { message, operations: proof, culprit: lastStepOf(log), lines: describeWatch(log) };
}

/** Describes the last few of these changes of the store in one line. */
export function describeHistory(events: readonly ShownEvent[]): string {
  const shown = events.slice(-EVENTS_MAX).map(describeEvent);
  return `the full history has ${shown.join('; ') || 'no such changes'}`;
}

export function seconds(nanoseconds: number): string {
  return nanoseconds === Infinity ? 'the end' : `${(nanoseconds / 1e9).toFixed(6)} s`;
}
