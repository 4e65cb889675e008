/** Compares two runs of one plan by what every run records: its deliveries and its history. */

import type { Operation } from '../history';
import {
  formatRequest,
  formatResponse,
  messageName,
  type RunTrace,
  type TraceStep,
} from './runTrace';

export interface RecordedRun {
  readonly trace: RunTrace;
  readonly result: { readonly operations: readonly Operation[] };
}

type Event = Pick<TraceStep, 'ms' | 'text'>;

const NS_PER_MS = 1_000_000;

/** Returns a history as trace steps, for a run that recorded no trace. */
export function historySteps(operations: readonly Operation[]): readonly TraceStep[] {
  return historyEvents(operations, true).map((event) => ({ ...event, cause: undefined }));
}

/** An indeterminate operation has no end in the history, so its outcome goes with its call. */
function historyEvents(operations: readonly Operation[], showsUnknown: boolean): readonly Event[] {
  return operations
    .flatMap((operation) => {
      const { process, f, key, input, output, outcome, error } = operation;
      const request = formatRequest({ f, value: input, ...(key === undefined ? {} : { key }) });
      const name = `process ${process}: ${request}`;
      const call = { ms: operation.call / NS_PER_MS, text: name, order: operation.callIndex! };
      const response = formatResponse({ outcome, value: output, error: error ?? 'no result' });
      const text = `${name} -> ${response}`;
      if (outcome === 'info') return [showsUnknown ? { ...call, text } : call];
      return [call, { ms: operation.return / NS_PER_MS, text, order: operation.returnIndex! }];
    })
    .sort((left, right) => left.order - right.order);
}

/** Lists the events of a run. Labels are left out unless both runs computed them. */
function eventsOf({ trace, result }: RecordedRun, other: RunTrace): readonly Event[] {
  const others = other.arrivals;
  const arrivals = trace.arrivals.map((arrival, i): Event => {
    const label = others[i]?.label === '' ? '' : arrival.label;
    return { ms: arrival.ms, text: `${messageName({ ...arrival, label })} arrives` };
  });
  return [...arrivals, ...historyEvents(result.operations, false)].sort((a, b) => a.ms - b.ms);
}

/** Describes the first event at which two runs differ; undefined if they had the same events. */
export function firstDifference(first: RecordedRun, second: RecordedRun): string | undefined {
  const left = eventsOf(first, second.trace);
  const right = eventsOf(second, first.trace);
  const textOf = (event: Event | undefined): string =>
    event === undefined ? 'the run has ended' : `${event.ms} ms  ${event.text}`;
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    if (textOf(left[i]) === textOf(right[i])) continue;
    return [
      `The two runs first differ at event ${i + 1}:`,
      `  first run:   ${textOf(left[i])}`,
      `  second run:  ${textOf(right[i])}`,
    ].join('\n');
  }
  return undefined;
}
