/** Recognizes the ways in which recorders write "not found", so that it is not read as a value. */

import { jsonOf } from '../exactJson';
import { isLive, type History, type Operation } from '../types';
import { formatValue, isFields, valueText, type Fields } from '../values';
import { eventTypeOf, normalizeFieldName } from './fieldNames';
import { canonicalName, isRead, storesInput } from './operationNames';
import { saysNotFound } from './storeErrors';

const FOUND_FLAG = /^(?:is|was|key)?(?:found|exists?|present)$/;
const MISSING_FLAG = /^(?:is|was|key)?(?:notfound|missing|absent)$/;

/** Whether a field's name says that it reports if the key exists. */
export function isPresenceFlag(name: string): boolean {
  const letters = normalizeFieldName(name);
  return FOUND_FLAG.test(letters) || MISSING_FLAG.test(letters);
}

/** Whether a flag such as `found: false` or `missing: 1` says that the key does not exist. */
export function flagSaysMissing(name: string, value: unknown): boolean {
  const meaning = MISSING_FLAG.test(normalizeFieldName(name)) ? /^(?:true|1)$/ : /^(?:false|0)$/;
  return meaning.test(String(value));
}

export function hasMissingFlag(fields: Fields): boolean {
  return Object.keys(fields).some(
    (name) => isPresenceFlag(name) && flagSaysMissing(name, fields[name]),
  );
}

/** Whether a result is a word for "not found", or a status that comes without any value. */
export function looksMissing(result: unknown): boolean {
  if (typeof result === 'string') return result === '' || saysNotFound(result);
  if (!isFields(result)) return false;
  return Object.entries(result).every(([name, member]) => {
    const isStatus =
      /^(?:status|code)$/i.test(name) && (eventTypeOf(member) === 'ok' || member === 200);
    return isStatus || member === null || looksMissing(member);
  });
}

/** Returns a test for values that no write of the history can have stored. */
export function neverWrittenIn(operations: readonly Operation[]): (value: unknown) => boolean {
  let written: Set<string> | undefined;
  const appended = new Set<string>();
  const collect = (): Set<string> => {
    const texts = new Set<string>();
    for (const { f, input } of operations) {
      const name = canonicalName(f);
      if (name === 'cas' && Array.isArray(input)) texts.add(valueText(input[1]));
      else if (storesInput(f)) texts.add(valueText(input));
      if (name === 'append' && typeof input === 'string') appended.add(input);
    }
    return texts;
  };
  return (value) => {
    if ((written ??= collect()).has(valueText(value))) return false;
    if (typeof value !== 'string' || appended.size === 0) return true;
    // A string that ends with an appended piece may be the result of appends.
    return !Array.from(value, (_, at) => value.slice(at)).some((end) => appended.has(end));
  };
}

/** Returns the value that an operation says the key had: its result, or what a cas expected. */
export function valueSeenBy({ f, input, output, outcome }: Operation): unknown {
  const name = canonicalName(f);
  if (name === 'cas') return Array.isArray(input) ? input[0] : undefined;
  const mayReturnOldValue = name === 'put' || name === 'write' || name === 'delete';
  return outcome === 'ok' && (isRead(name) || mayReturnOldValue) ? output : undefined;
}

/** Returns the text by which `--missing` names a value. */
export function missingTextOf(value: unknown): string {
  return typeof value === 'string' ? value : jsonOf(value);
}

/**
 * Replaces results that mean "not found" with null. `missing` is the text of such a result. Without
 * it, the usual words count, provided that nothing wrote them.
 */
export function withMissingValues(history: History, missing: string | undefined): History {
  const isInferred = history.otherReadings !== undefined;
  // Jepsen and our own runs write null, so any other result of theirs is what the store returned.
  const writesNull = history.meta.recorder === 'jepsen' || isLive(history.meta);
  if (missing === undefined && writesNull && !isInferred) return history;
  const isNeverWritten = neverWrittenIn(history.operations);
  let hasScalarWrite: boolean | undefined;
  // Beside other writes, such as a bank's transfers, an empty object is a result of its own.
  const writesScalars = (): boolean =>
    (hasScalarWrite ??= history.operations.some(
      ({ f, input }) => storesInput(f) && typeof input !== 'object',
    ));
  const examples = new Set<string>();
  const operations = history.operations.map((operation) => {
    const seen = valueSeenBy(operation) ?? null;
    const name = canonicalName(operation.f);
    if (seen === null || (typeof seen === 'object' && !(isRead(name) && writesScalars())))
      return operation;
    const isMissing =
      missing === undefined
        ? (isInferred || seen !== '') && looksMissing(seen) && isNeverWritten(seen)
        : missingTextOf(seen) === missing;
    if (!isMissing) return operation;
    // The model `kv` already accepts an empty string for a missing key.
    if (seen !== '' || name !== 'get') examples.add(formatValue(seen));
    if (name !== 'cas') return { ...operation, output: null };
    return { ...operation, input: [null, (operation.input as readonly unknown[])[1]] };
  });
  if (operations.every((operation, at) => operation === history.operations[at])) return history;
  const notes = [...examples]
    .slice(0, EXAMPLES_MAX)
    .map((text) => `${text} was read as "not found"`);
  return { ...history, operations, readings: [...(history.readings ?? []), ...notes] };
}

const EXAMPLES_MAX = 3;
