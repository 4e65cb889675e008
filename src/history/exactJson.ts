/**
 * JSON with integers of any size, which the built-in `JSON` rounds beyond 2^53 or rejects.
 *
 * Invariant: `parseJson(jsonOf(value))` equals `value` (`sameValue`). Input without such integers,
 * which is nearly all input, is handled by the built-in `JSON`.
 */

import { endOfString } from './text/limits';
import { isEdnLiteral, isJson, valueText, type Fields } from './values';

/** Serializes a value on one line. Values that JSON cannot represent become an `EdnLiteral`. */
export function jsonOf(value: unknown): string {
  if (isJson(value)) return JSON.stringify(value);
  switch (typeof value) {
    case 'bigint':
      return `${value}`;
    case 'number':
      return Number.isFinite(value) ? `${BigInt(value)}` : ednLiteralJson(value);
    case 'object':
      return writeObject(value!);
    default:
      return 'null';
  }
}

function writeObject(value: object): string {
  if (Array.isArray(value)) return `[${value.map(jsonOf).join(',')}]`;
  if (value instanceof Map || value instanceof Set) return ednLiteralJson(value);
  if (isEdnLiteral(value)) return JSON.stringify(value);
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === 'function') return jsonOf(toJSON.call(value, ''));
  if (value instanceof Uint8Array) return JSON.stringify(Buffer.from(value));
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${jsonOf(item)}`).join(',')}}`;
}

function ednLiteralJson(value: unknown): string {
  return JSON.stringify({ '#edn': valueText(value).slice(1) });
}

/** @throws SyntaxError if the text is not valid JSON. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return mayBeRounded(value) ? restored(value, JSON.parse(withQuotedIntegers(text))) : value;
}

/** Whether the value contains a number outside the safe integer range. */
function mayBeRounded(value: unknown): boolean {
  if (typeof value === 'number') {
    return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER;
  }
  if (typeof value !== 'object' || value === null) return false;
  if (Array.isArray(value)) return value.some(mayBeRounded);
  for (const name in value) if (mayBeRounded((value as Fields)[name])) return true;
  return false;
}

const NUMBER = /[-+.\deE]+/y;
/** Matches `1.0` too, since some tools write every number with a decimal point. */
const INTEGER = /^(-?\d+)(?:\.0+)?$/;
const SAFE_DIGITS_MAX = 15;

/** Turns the integers of valid JSON that a double may round into strings. */
function withQuotedIntegers(text: string): string {
  let [quoted, copied] = ['', 0];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === 34) at = endOfString(text, at);
    if (code !== 45 && (code < 48 || code > 57)) continue;
    NUMBER.lastIndex = at;
    NUMBER.test(text);
    const end = NUMBER.lastIndex;
    const digits = end - at > SAFE_DIGITS_MAX && INTEGER.exec(text.slice(at, end))?.[1];
    if (digits) {
      quoted += `${text.slice(copied, at)}"${digits}"`;
      copied = end;
    }
    at = end - 1;
  }
  return quoted + text.slice(copied);
}

/** Replaces rounded numbers, in place, with the digits that `quoted` has in the same position. */
function restored(value: unknown, quoted: unknown): unknown {
  if (typeof value !== 'object' || value === null)
    return typeof quoted === 'string' && mayBeRounded(value) ? BigInt(quoted) : value;
  const members = value as Record<string, unknown>;
  for (const name of Array.isArray(value) ? value.keys() : Object.keys(value))
    members[name] = restored(members[name], (quoted as Fields)[name]);
  return value;
}

/** Like `parseJson`, but returns `fallback` if the text is not valid JSON. */
export function parseJsonOr(text: string, fallback: unknown): unknown {
  try {
    return parseJson(text);
  } catch {
    return fallback;
  }
}
