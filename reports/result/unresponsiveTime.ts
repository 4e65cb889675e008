/** Measures how long a store responded to no request although no fault was active. */
import type { History, Operation } from '../../src/history';
import { faultWindows, type FaultWindow } from './faultWindows';

/** Errors that mean that no member responded, as opposed to a rejection by a member. */
const NO_RESPONSE_ERRORS = /^(?:unavailable|deadlineExceeded|cancelled|unknown|internal)\b/;

/** Whether a member responded to the request, even if only to reject it. */
export function hasResponse({
  outcome,
  error = '',
}: Pick<Operation, 'outcome' | 'error'>): boolean {
  return outcome === 'ok' || (outcome === 'fail' && !NO_RESPONSE_ERRORS.test(error));
}

/** Returns the response count for a report, but only if most requests got no response. */
export function responseEvidence(operations: readonly Operation[]): { readonly answered?: number } {
  const answered = operations.filter(hasResponse).length;
  return answered * 2 < operations.length ? { answered } : {};
}

/** Shorter gaps between responses are ignored: an election or a busy machine can cause them. */
const GAP_NANOS_MIN = 1e9;
/**
 * A period without responses counts only if at least this many requests were sent during it.
 * Requests sent before it are ignored, because their clients may already have stopped waiting.
 */
const REQUESTS_MIN = 5;

/**
 * How long a silence may outlast the fault that caused it. A fault counts as healed once all
 * members name one leader, but that can be the old leader, just before an election.
 */
const AFTERMATH_NANOS_MAX = 5e9;

export interface UnresponsiveTime {
  /** Nanoseconds without any response, outside of fault windows. */
  readonly silentNanos: number;
  /** Total nanoseconds outside of fault windows. */
  readonly faultFreeNanos: number;
}

export function unresponsiveTimeIn({
  operations,
  faults,
}: Pick<History, 'operations' | 'faults'>): UnresponsiveTime {
  const calls = operations.map(({ call }) => call);
  const start = calls.reduce((first, call) => Math.min(first, call), Infinity);
  const end = calls.reduce((last, call) => Math.max(last, call), start);
  if (!(end > start)) return { silentNanos: 0, faultFreeNanos: 0 };
  // If the store did not recover from a fault, that fault does not excuse missing responses.
  const windows = faultWindows(faults).filter(({ failure }) => failure === undefined);
  const returns = operations.filter(hasResponse).map((operation) => operation.return);
  const edges = [start, ...returns.filter((time) => time < end).sort((a, b) => a - b), end];
  // Count only requests that got no response, so that an idle client is not taken for an outage.
  const unansweredCalls = operations.filter((op) => !hasResponse(op)).map(({ call }) => call);
  let silentNanos = 0;
  let aftermathNanos = 0;
  for (const [i, to] of edges.entries()) {
    const from = edges[i - 1] ?? to;
    if (to - from < GAP_NANOS_MIN) continue;
    const callsInGap = unansweredCalls.filter((call) => call > from && call < to);
    if (callsInGap.length < REQUESTS_MIN) continue;
    const nanos = faultFreeTime(from, to, windows);
    const isAfterFault = windows.some((window) => window.end > from && window.end < to);
    const hasEnded = returns.some((time) => time >= to);
    if (isAfterFault && hasEnded && nanos <= AFTERMATH_NANOS_MAX) aftermathNanos += nanos;
    else silentNanos += nanos;
  }
  return { silentNanos, faultFreeNanos: faultFreeTime(start, end, windows) - aftermathNanos };
}

function faultFreeTime(from: number, to: number, windows: readonly FaultWindow[]): number {
  let totalNanos = 0;
  let cursor = from;
  for (const { start, end } of windows) {
    if (end <= cursor || start >= to) continue;
    totalNanos += Math.max(0, start - cursor);
    cursor = Math.min(end, to);
  }
  return totalNanos + Math.max(0, to - cursor);
}
