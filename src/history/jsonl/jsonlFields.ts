/**
 * Validates the lines of the native format. Errors do not include the file and line. In optional
 * fields, null and an empty `error` count as absent, since that is how Python and Go write them.
 */

import { isTime } from '../longTimes';
import type { FaultPhase, FaultRecord, HistoryEvent, Outcome } from '../types';
import { formatValue, type Fields } from '../values';
import type { WatchLog } from '../watches';

function withoutEmptyFields(fields: Fields): Fields {
  const isEmpty = ([name, value]: readonly [string, unknown]): boolean =>
    (value === null && name !== 'value') || (name === 'error' && value === '');
  return Object.fromEntries(Object.entries(fields).filter((field) => !isEmpty(field)));
}

export function eventFrom(fields: Fields): HistoryEvent {
  const { id, process, type, f, key, time, rev, mod, error, member } = fields;
  const hasNull = key === null || rev === null || mod === null || member === null;
  if (hasNull || error === null || error === '') return eventFrom(withoutEmptyFields(fields));
  if (key !== undefined && typeof key !== 'string') {
    return eventFrom({ ...fields, key: keyFrom(key) });
  }
  if (!Number.isSafeInteger(id)) throw new Error('"id" is not an integer');
  const isCompletion = eventKind(type) !== 'invoke';
  // Without a client field, each operation gets its own process.
  if (process === undefined) return eventFrom({ ...fields, process: id });
  if (!Number.isSafeInteger(process)) throw new Error('"process" is not an integer');
  if (typeof f !== 'string' && !(isCompletion && f === undefined)) {
    throw new Error('"f", the name of the operation, is not a string');
  }
  if (!isTime(time)) throw new Error(timeProblem(time));
  if (!isOptional(rev, 'number')) throw new Error('"rev" is not a number');
  if (!isOptional(mod, 'number')) throw new Error('"mod" is not a number');
  if (!isOptional(error, 'string')) throw new Error('"error" is not a string');
  if (!isOptional(member, 'string')) throw new Error('"member" is not a string');
  return fields as unknown as HistoryEvent;
}

/** Converts a key to a string. Numbers and composite keys become their JSON text. */
export function keyFrom(key: unknown): string | undefined {
  if (key === undefined || key === null) return undefined;
  return typeof key === 'string' ? key : formatValue(key);
}

function isOptional(value: unknown, type: 'string' | 'number'): boolean {
  return value === undefined || typeof value === type;
}

function timeProblem(time: unknown): string {
  if (time !== undefined && time !== null) return '"time" is not a number';
  return 'has no "time": if there is no clock, use the event\'s number (0, 1, 2, ...)';
}

/** @throws Error if `type` is not a valid event type. */
export function eventKind(type: unknown): 'invoke' | Outcome {
  if (type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info') return type;
  throw new Error('"type" must be invoke, ok, fail or info (outcome unknown)');
}

export function watcherFrom(value: unknown): WatchLog {
  const { name, request, responses } = (value ?? {}) as Partial<WatchLog>;
  if (typeof name !== 'string') throw new Error('"name" of the watcher is not a string');
  if (typeof request?.key !== 'string') throw new Error('"request" of the watcher has no key');
  if (!Array.isArray(responses)) throw new Error('"responses" of the watcher is not a list');
  for (const response of responses as Partial<WatchLog['responses'][number]>[]) {
    const isEvents = Array.isArray(response?.events) && response.events.every(isWatchEvent);
    if (!isEvents) throw new Error(`a response has no list of events: ${formatValue(response)}`);
  }
  if (hasBigint(value)) throw new Error('the watcher has a number beyond 2^53');
  return value as WatchLog;
}

/** Whether a watch has an integer beyond 2^53, which the watch checks cannot compute with. */
function hasBigint(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  return Object.entries(value).some(([name, field]) => name !== 'value' && hasBigint(field));
}

function isWatchEvent(event: unknown): boolean {
  const { type, key, rev } = (event ?? {}) as Fields;
  return /^(?:put|delete)$/.test(String(type)) && typeof key === 'string' && Number.isFinite(rev);
}

const faultPhases: readonly unknown[] = ['inject', 'injected', 'heal', 'healed', 'failed'];

/** Whether a record is a fault. `targets` is required, as other tools' events may have `fault`. */
export function isFault({ fault, targets }: Fields): boolean {
  return typeof fault === 'string' && Array.isArray(targets);
}

export function faultFrom(fields: Fields): FaultRecord {
  const { fault, phase, targets, time, detail } = fields;
  if (typeof fault !== 'string') throw new Error('"fault" is not a string');
  if (!faultPhases.includes(phase)) {
    throw new Error(`"phase" must be one of ${faultPhases.join(', ')}`);
  }
  if (!Array.isArray(targets) || !targets.every((target) => typeof target === 'string')) {
    throw new Error('"targets" is not a list of names');
  }
  if (!isTime(time)) throw new Error('"time" is not a number');
  const record = { fault, phase: phase as FaultPhase, targets, time: time as number };
  return detail === undefined ? record : { ...record, detail };
}
