/**
 * Structural comparison of stored values, with a matching equality, key and text.
 *
 * Invariant: `sameValue(a, b)`, `valueKey(a) === valueKey(b)` and `valueText(a) === valueText(b)`
 * always agree. Property order is ignored, and undefined properties are absent, as in JSON.
 * Integers are exact: above 2^53 they are BigInt, and 5n is 5. Other values use `EdnLiteral`.
 */
import { HistoryError } from './errors';

/**
 * A value represented by its EDN text, such as `\a`, `1.0`, a ratio or a set. Readers create one
 * only if the plain value would be confused with another, such as "a" or 1.
 */
export interface EdnLiteral {
  readonly '#edn': string;
}

export function isEdnLiteral(value: unknown): value is EdnLiteral {
  const isText = typeof (value as EdnLiteral | null | undefined)?.['#edn'] === 'string';
  return isText && Object.keys(value as EdnLiteral).length === 1;
}

export type Fields = Readonly<Record<string, unknown>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export const isNullish = (value: unknown): boolean => value === null || value === undefined;

export type Pair = readonly [unknown, unknown];

export const isPair = (value: unknown): value is Pair => Array.isArray(value) && value.length === 2;

/** Prefix of each `valueKey` that encodes a non-scalar value; no other one starts with it. */
const KEY_MARK = '\u0000=';
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;

/** Returns a scalar that is `===` for equal values and only those. Undefined maps to null. */
export function valueKey(value: unknown): string | number | boolean | null {
  switch (typeof value) {
    case 'string':
      return value.charCodeAt(0) === 0 && value.startsWith(KEY_MARK)
        ? `${KEY_MARK}${JSON.stringify(value)}`
        : value;
    case 'number':
      if (value <= INTEGER_MAX && value >= -INTEGER_MAX) return value;
      return `${KEY_MARK}${numberText(value)}`;
    case 'boolean':
      return value;
    case 'bigint':
      if (value <= INTEGER_MAX && value >= -INTEGER_MAX) return Number(value);
      return `${KEY_MARK}${value}`;
    case 'object':
      if (value === null) return null;
      return hasJson(value) ? valueKey(value.toJSON('')) : `${KEY_MARK}${objectText(value)}`;
    default:
      return null;
  }
}

/** Returns a canonical one-line text, equal only for equal values. It is JSON where possible. */
export function valueText(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value);
    case 'number':
      return numberText(value);
    case 'boolean':
    case 'bigint':
      return `${value}`;
    case 'object':
      return value === null ? 'null' : objectText(value);
    default:
      return 'null';
  }
}

/** Formats a value for display. A `valueKey` is shown as the value that it encodes. */
export function formatValue(value: unknown): string {
  const isKey = typeof value === 'string' && value.startsWith(KEY_MARK);
  if (!isKey && isJson(value)) return JSON.stringify(value);
  const text = isKey ? value.slice(KEY_MARK.length) : valueText(value);
  return text.startsWith('#') ? text.slice(1) : text;
}

/** Whether `JSON.stringify` represents the value without loss. */
export function isJson(value: unknown): boolean {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return true;
    case 'number':
      return value <= INTEGER_MAX && value >= -INTEGER_MAX;
    case 'object':
      if (value === null) return true;
      if (Array.isArray(value)) return value.every((item) => item === undefined || isJson(item));
      if (value instanceof Map || value instanceof Set || isEdnLiteral(value)) return false;
      if (hasJson(value)) return isJson(value.toJSON(''));
      if (value instanceof Uint8Array) return false;
      for (const name of Object.keys(value)) {
        const member = (value as Fields)[name];
        if (member !== undefined && !isJson(member)) return false;
      }
      return true;
    default:
      return false;
  }
}

/** Whether two values are equal. Undefined equals only itself, except as null in an array. */
export function sameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return hasOtherForms(a) && hasOtherForms(b) && valueKey(a) === valueKey(b);
  }
  if (Array.isArray(a)) return Array.isArray(b) && isSameList(a, b);
  if (isPlain(a) && isPlain(b)) return isSameDocument(a as Fields, b as Fields);
  return valueText(a) === valueText(b);
}

/** Whether a value may equal a non-identical scalar: 5n and 5, or a date and its string. */
function hasOtherForms(value: unknown): boolean {
  if (typeof value === 'object') return value !== null && hasJson(value);
  return value !== undefined;
}

/** Whether an object has a `toJSON` method, as dates and buffers do. */
export function hasJson(value: object): value is { toJSON(name: string): unknown } {
  return typeof (value as { readonly toJSON?: unknown }).toJSON === 'function';
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return (prototype === null || prototype === Object.prototype) && !hasJson(value);
}

function isSameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i] && !sameValue(a[i] ?? null, b[i] ?? null)) return false;
  }
  return true;
}

function isSameDocument(a: Fields, b: Fields): boolean {
  let members = 0;
  for (const name of Object.keys(a)) {
    const member = a[name];
    if (member === undefined) continue;
    members++;
    if (!Object.hasOwn(b, name) || !sameValue(member, b[name])) return false;
  }
  for (const name of Object.keys(b)) if (b[name] !== undefined) members--;
  return members === 0;
}

function numberText(value: number): string {
  if (value <= INTEGER_MAX && value >= -INTEGER_MAX) return `${value}`;
  // Convert through BigInt, since a double would print a rounded form of its integer value.
  if (Number.isFinite(value)) return `${BigInt(value)}`;
  return `###${Number.isNaN(value) ? 'NaN' : value > 0 ? 'Inf' : '-Inf'}`;
}

function isPlainScalar(value: unknown): boolean {
  return typeof value !== 'object' && isJson(value);
}

function objectText(value: object): string {
  if (Array.isArray(value)) {
    // Fast path: concatenating a long list piece by piece costs far more time and memory.
    if (value.length > 100 && value.every(isPlainScalar)) return JSON.stringify(value);
    let text = '[';
    for (let i = 0; i < value.length; i++) text += `${i === 0 ? '' : ','}${valueText(value[i])}`;
    return `${text}]`;
  }
  if (isEdnLiteral(value)) return `#${value['#edn']}`;
  const classText = textOfClass(value);
  if (classText !== undefined) return classText;
  const names = Object.keys(value);
  if (names.length > 1) names.sort();
  let text = '';
  for (const name of names) {
    const member = (value as Fields)[name];
    if (member === undefined) continue;
    text += `${text === '' ? '' : ','}${JSON.stringify(name)}:${valueText(member)}`;
  }
  return `{${text}}`;
}

/** Returns the bytes of an ArrayBuffer or any view of one; undefined for other values. */
export function bytesIn(value: object): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value;
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  if (!ArrayBuffer.isView(value)) return undefined;
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}

/** Rejects class instances with no enumerable properties, which would all compare equal. */
export function requireContent(value: object): void {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null || Object.keys(value).length > 0) return;
  throw new HistoryError(
    'misuse',
    `a value of the class ${prototype.constructor.name} has no enumerable properties: record ` +
      'plain data instead, or give the class a toJSON()',
  );
}

/** Returns the text of bytes, maps, sets and objects with `toJSON`; undefined for plain data. */
function textOfClass(value: object): string | undefined {
  const bytes = bytesIn(value);
  // Use the same form as `Buffer.toJSON`.
  if (bytes !== undefined) return objectText({ type: 'Buffer', data: [...bytes] });
  if (value instanceof Set) return `##{${[...value].map(valueText).sort().join(' ')}}`;
  if (value instanceof Map) {
    const entries = [...value].map(([key, item]) => `${valueText(key)} ${valueText(item)}`);
    return `#{${entries.sort().join(', ')}}`;
  }
  if (hasJson(value)) return valueText(value.toJSON(''));
  if (value instanceof Error || value instanceof RegExp) return JSON.stringify(String(value));
  requireContent(value);
  return undefined;
}

/** Returns a deep copy. Objects keep their class unless they have their own serialization. */
export function deepCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(deepCopy);
  if (value instanceof Set) return new Set([...value].map(deepCopy));
  if (value instanceof Map) return new Map([...value].map(([key, item]) => [key, deepCopy(item)]));
  if (value instanceof Date) return new Date(value.getTime());
  // A Buffer's own `slice` would share the underlying bytes.
  const bytes = bytesIn(value);
  if (bytes !== undefined) return Uint8Array.prototype.slice.call(bytes);
  if (hasJson(value)) return deepCopy(value.toJSON(''));
  if (value instanceof Error || value instanceof RegExp) return String(value);
  requireContent(value);
  const entries = Object.entries(value).map(([name, item]) => [name, deepCopy(item)]);
  const copy = Object.fromEntries(entries) as object;
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === Object.prototype ? copy : Object.assign(Object.create(prototype), copy);
}
