/** Writes the native format (`jsonlReader.ts`): one JSON object per line. */

import { jsonOf } from '../exactJson';
import type {
  FaultRecord,
  History,
  HistoryEvent,
  HistoryMeta,
  Operation,
  WatchedChange,
} from '../types';
import type { WatchLog } from '../watches';

export function encodeMeta(meta: HistoryMeta): string {
  return `${jsonOf({ meta })}\n`;
}

/** Encodes a `moreMeta` line, whose fields readers merge into the history's metadata. */
export function encodeMoreMeta(moreMeta: HistoryMeta): string {
  return `${jsonOf({ moreMeta })}\n`;
}

export function encodeEvent(event: HistoryEvent): string {
  const { id, process, type, f, key, value, time, rev, mod, error, member } = event;
  return `${jsonOf({ id, process, type, f, key, value, time, rev, mod, error, member })}\n`;
}

export function encodeFault(record: FaultRecord): string {
  const { fault, phase, targets, time, detail } = record;
  return `${jsonOf({ fault, phase, targets, time, detail })}\n`;
}

export function encodeWatch(changes: readonly WatchedChange[]): string {
  const rows = changes.map((change) => [change.rev, change.key, change.value]);
  return `${jsonOf({ watch: rows })}\n`;
}

export function encodeWatchLog(log: WatchLog): string {
  return `${jsonOf({ watcher: log })}\n`;
}

/** Returns the events of the operations in the order in which they happened. */
export function eventsOf(operations: readonly Operation[]): HistoryEvent[] {
  const events: (HistoryEvent & { readonly index: number })[] = [];
  for (const operation of operations) {
    const { id, process, f, key } = operation;
    const identity = key === undefined ? { id, process, f } : { id, process, f, key };
    const callIndex = operation.callIndex ?? -1;
    const value = operation.input;
    events.push({ ...identity, type: 'invoke', value, time: operation.call, index: callIndex });
    if (operation.outcome === 'info') {
      const { error } = operation;
      if (error !== undefined) {
        const time = operation.call;
        events.push({ ...identity, type: 'info', time, error, index: callIndex + 0.5 });
      }
      continue;
    }
    events.push({
      ...identity,
      type: operation.outcome,
      value: operation.output,
      time: operation.return,
      ...(operation.rev === undefined ? {} : { rev: operation.rev }),
      ...(operation.mod === undefined ? {} : { mod: operation.mod }),
      ...(operation.error === undefined ? {} : { error: operation.error }),
      ...(operation.member === undefined ? {} : { member: operation.member }),
      index: operation.returnIndex ?? Infinity,
    });
  }
  // The sort is stable, so a call stays before its return even if both have the same time.
  events.sort((a, b) => a.time - b.time || compare(a.index, b.index));
  return events;
}

function compare(a: number, b: number): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

/** Yields a history as JSONL lines. */
export function* encodeHistory(history: History): Generator<string> {
  yield encodeMeta(history.meta);
  const events = eventsOf(history.operations);
  let next = 0;
  for (const fault of [...history.faults].sort((a, b) => a.time - b.time)) {
    while (next < events.length && events[next]!.time <= fault.time) {
      yield encodeEvent(events[next++]!);
    }
    yield encodeFault(fault);
  }
  while (next < events.length) yield encodeEvent(events[next++]!);
  if (history.watch !== undefined) yield encodeWatch(history.watch);
  for (const log of history.watches ?? []) yield encodeWatchLog(log);
}
