/** Unwraps inputs like `{"key":"x","value":"a"}` or `["x","a"]`, unless they may be values. */

import { casPairOf, hasCommonName, normalizeFieldName } from './fieldNames';
import { canonicalName, hasSimpleArguments, isCas, isGet, isPut } from './operationNames';
import type { RawOperation } from '../types';
import { isEdnLiteral, valueText, type Fields } from '../values';

const reads: ReadonlySet<string> = new Set(['read', 'get', 'dequeue', 'contains']);
const valueNames = ['value', 'val', 'v', 'data', 'element', 'item', 'amount', 'delta'];

export function isObject(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.getPrototypeOf(value) === Object.prototype && !isEdnLiteral(value);
}

/** Picks the property of an object that holds the value; undefined if that is ambiguous. */
export function valueProperty(members: readonly string[]): string | undefined {
  if (members.length === 1) return members[0];
  return members.find((name) => valueNames.includes(normalizeFieldName(name)));
}

/** Unwraps the inputs in place. Returns a notice for the user about how they were read. */
export function unwrapArguments(operations: readonly RawOperation[]): string | undefined {
  const hasInput = ({ input }: RawOperation): boolean => input !== null && input !== undefined;
  const first = operations.find(hasInput)?.input;
  if (first === undefined) return undefined;
  const isList = Array.isArray(first);
  if (!isList && !isObject(first)) return keysOfLocks(operations);
  const calls = operations.filter(hasInput);
  if (!operations.every(({ f }) => hasSimpleArguments(f))) return undefined;
  if (isList && areOneElementLists(operations)) return unwrapOneElementLists(operations);
  const isRead = operations.some(({ f }) => reads.has(canonicalName(f)));
  if (!isRead) return operations.every(hasKeyField) ? unwrapObjects(operations, calls) : undefined;
  // If reads return an input unchanged, the input is the stored value and must not be unwrapped.
  if (isAnyReadBack(calls, operations) && !operations.every(isArgumentObject)) return undefined;
  return isList ? unwrapLists(operations, calls) : unwrapObjects(operations, calls);
}

/** Whether the input object has a key property, so it is an argument list, not a stored value. */
function hasKeyField({ f, key, input, output }: RawOperation): boolean {
  const hasKey = /^(?:put|delete|cas|append|incr|increment|decr|decrement)$/.test(canonicalName(f));
  const isOpen = hasKey && key === undefined && !isObject(output);
  return isOpen && partsOf(canonicalName(f), input)?.key !== undefined;
}

/** Whether the input is an object with at most a key and, except in a read, one value. */
function isArgumentObject({ f, input }: RawOperation): boolean {
  if (!isObject(input) || isCas(f)) return isCas(f);
  const rest = Object.keys(input).filter((name) => !hasCommonName(name, 'key'));
  return rest.length <= (reads.has(canonicalName(f)) ? 0 : 1);
}

function isSingleton(value: unknown): boolean {
  return value === null || value === undefined || (Array.isArray(value) && value.length < 2);
}

/** Whether every written and read register value is wrapped in a one-element list. */
function areOneElementLists(operations: readonly RawOperation[]): boolean {
  return operations.every(({ f, input, output }) => {
    if (isCas(f)) return true;
    return isPut(f)
      ? isSingleton(input)
      : isGet(f) && isSingleton(output) && (isSingleton(input) || input === output);
  });
}

function unwrapOneElementLists(operations: readonly RawOperation[]): undefined {
  const first = (value: unknown): unknown => (Array.isArray(value) ? (value[0] ?? null) : value);
  for (const operation of operations) {
    if (isPut(operation.f)) operation.input = first(operation.input);
    if (isGet(operation.f)) operation.output = first(operation.output);
  }
  return undefined;
}

/** Whether some read returns an input unchanged, alone or in a list. */
function isAnyReadBack(
  calls: readonly RawOperation[],
  operations: readonly RawOperation[],
): boolean {
  const texts = new Set(calls.flatMap(({ f, input }) => (reads.has(f) ? [] : [valueText(input)])));
  return operations.some(({ f, output }) => {
    if (!reads.has(canonicalName(f)) || typeof output !== 'object' || output === null) return false;
    const elements = Array.isArray(output) ? (output as readonly unknown[]) : [];
    return [output, ...elements].some((item) => texts.has(valueText(item)));
  });
}

interface Parts {
  readonly value: unknown;
  readonly key?: string | undefined;
  /** Name of the input object's property that held the value. */
  readonly member?: string | undefined;
}

function unwrapObjects(
  operations: readonly RawOperation[],
  calls: readonly RawOperation[],
): string | undefined {
  const parts = calls.map(({ f, input }) => partsOf(canonicalName(f), input));
  if (parts.includes(undefined)) return undefined;
  const members = new Set(parts.flatMap((part) => part!.member ?? []));
  // Do not unwrap if the value's property varies or reads lack it: the objects are the values.
  const hasMatchingOutput = ({ f, output }: RawOperation): boolean => {
    if (!reads.has(canonicalName(f)) || Array.isArray(output)) return true;
    if (typeof output !== 'object' || output === null) return true;
    const isPresent = (name: string): boolean => Object.hasOwn(output, name);
    // A result like `{"found":false}` legitimately lacks the value property.
    const isNotFound = Object.values(output).includes(false);
    return isObject(output) && (isNotFound || [...members].every(isPresent));
  };
  if (members.size > 1 || !operations.every(hasMatchingOutput)) return undefined;
  for (const [at, operation] of calls.entries()) {
    const { key, value } = parts[at]!;
    operation.input = value;
    if (key !== undefined) operation.key ??= key;
  }
  const hasKeys = parts.some((part) => part!.key !== undefined);
  if (members.size === 0 && !hasKeys) return undefined;
  const read = [...(hasKeys ? ['key'] : []), ...members].join(' and ');
  return `arguments were read as objects with the properties ${read}`;
}

/** Splits an input into key and value; undefined if the input is itself a value. */
function partsOf(f: string, input: unknown): Parts | undefined {
  if (f === 'cas' && Array.isArray(input)) return { value: input };
  if (!isObject(input)) return undefined;
  const present = Object.keys(input).filter((name) => (input[name] ?? null) !== null);
  const keyName = present.find((name) => hasCommonName(name, 'key'));
  const key = keyName === undefined ? undefined : String(input[keyName]);
  const rest = present.filter((name) => name !== keyName);
  if (rest.length === 0) return { value: null, key };
  if (f === 'cas') {
    const pair = casPairOf(Object.fromEntries(rest.map((name) => [name, input[name]])));
    return pair === undefined ? undefined : { value: pair, key };
  }
  const member = valueProperty(rest);
  return member === undefined ? undefined : { value: input[member], key, member };
}

/** Unwraps argument lists, which may start with the key. */
function unwrapLists(
  operations: readonly RawOperation[],
  calls: readonly RawOperation[],
): string | undefined {
  const lengths = new Map<string, number>();
  for (const { f, input } of calls) {
    if (!Array.isArray(input)) return undefined;
    const name = canonicalName(f);
    if ((lengths.get(name) ?? input.length) !== input.length) return undefined;
    lengths.set(name, input.length);
  }
  const keys = Math.max(...['read', 'get', 'dequeue'].map((name) => lengths.get(name) ?? 0));
  // Do not unwrap if reads take two arguments, or take a key that the operations already have.
  if (keys > 1 || (keys === 1 && operations.some(({ key }) => key !== undefined))) return undefined;
  for (const [name, length] of lengths) {
    if (length < keys || length > keys + (name === 'cas' ? 2 : 1)) return undefined;
  }
  for (const operation of calls) {
    const list = operation.input as readonly unknown[];
    if (keys === 1) operation.key = String(list[0]);
    const rest = list.slice(keys);
    operation.input = canonicalName(operation.f) === 'cas' ? rest : (rest[0] ?? null);
  }
  return keys === 1 ? 'the first argument was read as the key' : undefined;
}

/** Reads lock arguments as lock names, not owners, if two clients pass the same one at once. */
function keysOfLocks(operations: readonly RawOperation[]): string | undefined {
  const latest = new Map<string, RawOperation>();
  let isShared = false;
  for (const operation of operations) {
    const { f, process, key, input, call } = operation;
    const isLock = /^(?:acquire|release)$/.test(canonicalName(f)) && key === undefined;
    if (!isLock || typeof input !== 'string') return undefined;
    const previous = latest.get(input);
    isShared ||= previous !== undefined && previous.process !== process && previous.return > call;
    if (operation.return !== Infinity) latest.set(input, operation);
  }
  if (!isShared || latest.size < 2) return undefined;
  for (const operation of operations) {
    operation.key = operation.input as string;
    operation.input = null;
  }
  return 'the argument of acquire and release was read as the key';
}
