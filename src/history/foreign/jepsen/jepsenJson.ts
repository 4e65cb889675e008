/**
 * Reads Jepsen events in the JSON format of elle-cli: they have a process but no id. An event
 * without an index is not from Jepsen, so its `fail` is read as in this project's own format.
 */

import { eventKind, keyFrom } from '../../jsonl/jsonlFields';
import type { Fields } from '../../values';
import { NO_EFFECT, type ProcessPairing } from './processes';

export function isJepsenEvent({ id, type }: Fields): boolean {
  return type !== undefined && (id === undefined || id === null);
}

/** @throws Error if the event is invalid. The caller adds the file and line. */
export function addJepsenEvent(processes: ProcessPairing, fields: Fields): void {
  const { process, value = null, error = null, time } = fields;
  // Elle's transactions may omit `f`.
  const f = withoutColon(fields['f'] ?? (Array.isArray(value) ? 'txn' : undefined));
  if (process === 'nemesis' || process === ':nemesis') {
    processes.fault(keyFrom(f) ?? 'null', value, time);
    return;
  }
  if (!Number.isSafeInteger(process)) throw new Error('"process" is not an integer');
  if (typeof f !== 'string') throw new Error('"f" is not a string');
  const type = eventKind(withoutColon(fields['type']));
  const key = keyFrom(fields['key']);
  processes.time = time;
  processes.index = fields['index'];
  if (type === 'invoke') {
    processes.invoke(process as number, f, key, value);
    if (fields['final?'] === true) processes.markFinal(process as number);
    return;
  }
  const isFromJepsen = fields['index'] !== undefined;
  const defaultError = type === 'fail' && isFromJepsen ? NO_EFFECT : undefined;
  const text = error === null || error === '' ? defaultError : keyFrom(error);
  processes.complete(process as number, { f, type, value, ...(text ? { error: text } : {}) });
}

export function withoutColon(value: unknown): unknown {
  return typeof value === 'string' ? value.replace(/^:/, '') : value;
}
