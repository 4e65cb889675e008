/**
 * Handles numbers that are read back as strings, as with Redis and HTTP, or the reverse.
 *
 * If all writes have one type and all reads the other, the store or its client converts them, so
 * "1" equals 1. If either side has both types, they stay distinct.
 */

import { parseJsonOr } from '../exactJson';
import { looksMissing } from './missingValues';
import { canonicalName, isCas, isRead, isWrite } from './operationNames';
import type { RawOperation } from '../types';
import { formatValue, valueText } from '../values';

/** Calls the visitor for a value or, with `isList`, for each of its elements. */
function eachIn(value: unknown, isList: boolean, visitor: (value: unknown) => void): void {
  if (value === null || value === undefined) return;
  if (isList && Array.isArray(value)) for (const item of value) eachIn(item, false, visitor);
  else visitor(value);
}

/** Returns [writes are strings, reads are strings]; undefined unless exactly one side is. */
function stringSides(operations: readonly RawOperation[]): readonly [boolean, boolean] | undefined {
  let written: boolean | undefined;
  let read: boolean | undefined;
  let isMixed = false;
  for (const { f, input, output } of operations) {
    if (isWrite(f) || isCas(f)) {
      eachIn(input, isCas(f), (value) => {
        isMixed ||= (written ??= typeof value === 'string') !== (typeof value === 'string');
      });
    } else if (isRead(f)) {
      eachIn(output, true, (value) => {
        if (looksMissing(value)) return;
        isMixed ||= (read ??= typeof value === 'string') !== (typeof value === 'string');
      });
    }
    if (isMixed || (written !== undefined && written === read)) return undefined;
  }
  return written === undefined || read === undefined ? undefined : [written, read];
}

/** Converts outputs to the type of the written values. Returns a notice for the user if it did. */
export function matchOutputTypes(operations: readonly RawOperation[]): string | undefined {
  const kinds = stringSides(operations);
  if (kinds === undefined) return undefined;
  const [writesStrings] = kinds;
  const written = new Map<string, unknown>();
  for (const { f, input } of operations) {
    if (!(isWrite(f) || isCas(f))) continue;
    eachIn(input, isCas(f), (value) => written.set(textOf(value), value));
  }
  const isCounter = operations.every(({ f }) => /^(?:add|get|read)$/.test(canonicalName(f)));
  let example: unknown;
  const convert = (value: unknown): unknown => {
    if (value === null || value === undefined || (writesStrings && looksMissing(value)))
      return value;
    const converted = writesStrings ? textOf(value) : parseValue(value as string);
    if (isCounter || written.has(textOf(converted))) example ??= value;
    return converted;
  };
  const outputs = operations.map(({ f, output }) => {
    // Convert a write's output only if it is a previous value, not an acknowledgement like "OK".
    const isOldValue = typeof output === 'string' && !writesStrings && written.has(output);
    if (!isRead(f)) return isOldValue ? convert(output) : output;
    return Array.isArray(output) ? output.map(convert) : convert(output);
  });
  if (example === undefined) return undefined;
  for (const [at, operation] of operations.entries()) operation.output = outputs[at];
  const [from, to] = [example, convert(example)].map(formatValue);
  return `${from} was read as ${to}, since ${writesStrings ? 'only' : 'no'} strings were written`;
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : valueText(value);
}

/** Parses a string: null if it is empty, its value if it is JSON, otherwise itself. */
function parseValue(text: string): unknown {
  return text === '' ? null : parseJsonOr(text, text);
}
