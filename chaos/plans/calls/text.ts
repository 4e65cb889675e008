/**
 * Finds the unusual fields (traits) of a protobuf message, and builds simpler and extreme variants
 * of it. Simplifying never removes a required message or name: servers often mishandle those cases,
 * so the result would not be simpler.
 */
import { isDefault } from '../../../src/etcd/client';
import { simplerLists } from '../../../src/base/helpers/simplerLists';

/** Number of values in the enum of each field; numbers from this one upwards are invalid. */
export const enumSizes = {
  sortOrder: 3,
  sortTarget: 5,
  result: 4,
  target: 5,
  filters: 2,
  permType: 3,
  action: 3,
  alarm: 3,
} as const;

type Field = readonly [name: string, value: unknown];

/** String fields that are normally set, so that the empty string is the edge case. */
const requiredStrings = ['key', 'name', 'user', 'role', 'password', 'value'];
/** Nested messages without which a request is meaningless. */
const requiredMessages = ['perm', 'leader', 'request', 'requestUnion', 'targetUnion'];
const USUAL_TEXT = 'a';
const PRINTABLE = /^[\x20-\x7e]+$/;
/** Numbers from this one up count as huge: no real revision or id gets this large. */
const HUGE_NUMBER = 2n ** 53n;
/** A string too long for a 16-bit length, and longer than databases allow for a key. */
const HUGE_TEXT = USUAL_TEXT.repeat(70_000);
/** Length of a huge list: more than the 128 operations that etcd allows in a transaction. */
const HUGE_LIST_LENGTH = 200;

function isMessage(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Buffer.isBuffer(value);
}

function fieldsOf(message: object): readonly Field[] {
  return Object.entries(message).filter(([name]) => name !== '$case');
}

/** Returns bytes or a string as a string; undefined for any other value. */
function textOf(value: unknown): string | undefined {
  if (Buffer.isBuffer(value)) return value.toString('latin1');
  return typeof value === 'string' ? value : undefined;
}

/** Describes each unusual field of a message by its path and edge case, as in `put.key empty`. */
export function messageTraits(message: object, path: string): readonly string[] {
  return fieldsOf(message).flatMap(([name, value]) => valueTraits(name, value, `${path}.${name}`));
}

function valueTraits(name: string, value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) {
    const traitsOf = (item: unknown): readonly string[] => valueTraits(name, item, path);
    if (value.length < HUGE_LIST_LENGTH) return value.flatMap(traitsOf);
    // A huge list repeats its items, so each is described only once.
    return [`${path} huge`, ...new Set([...new Set(value)].flatMap(traitsOf))];
  }
  if (isMessage(value)) {
    const { $case: unionCase } = value;
    const inner = typeof unionCase === 'string' ? `${path}.${unionCase}` : path;
    return [inner, ...messageTraits(value, inner)];
  }
  if (value === undefined) return requiredMessages.includes(name) ? [`${path} absent`] : [];
  const text = textOf(value);
  if (text === HUGE_TEXT) return [`${path} huge`];
  if (text !== undefined && requiredStrings.includes(name)) {
    if (text === '') return [`${path} empty`];
    return PRINTABLE.test(text) ? [] : [`${path} odd`];
  }
  if (isDefault(value)) return [];
  return [
    typeof value === 'number' || typeof value === 'bigint' ? numberTrait(name, value, path) : path,
  ];
}

function enumSizeOf(name: string): number | undefined {
  return (enumSizes as Readonly<Record<string, number>>)[name];
}

function numberTrait(name: string, value: number | bigint, path: string): string {
  const size = enumSizeOf(name);
  if (size !== undefined) {
    return value > 0 && value < size ? `${path} ${value}` : `${path} outside its enum`;
  }
  if (value < 0) return `${path} below 0`;
  return value >= HUGE_NUMBER ? `${path} huge` : path;
}

/** An extreme variant of a value, with a label that names the changed field and the change. */
type Extreme<Value> = readonly [what: string, variant: Value];

/** Returns variants with one huge string or list, or one enum set to a valid or adjacent value. */
export function extremeMessages(message: object, path = ''): readonly Extreme<object>[] {
  const inner = '$case' in message ? `${path}.${String(message.$case)}` : path;
  return fieldsOf(message).flatMap(([name, value]) =>
    extremeValues(name, value, `${inner}.${name}`).map(
      ([label, extreme]) => [label, { ...message, [name]: extreme }] as const,
    ),
  );
}

function extremeValues(name: string, value: unknown, path: string): readonly Extreme<unknown>[] {
  if (Array.isArray(value)) {
    if (value.length === 0) return [];
    const first: unknown = value[0];
    const inner = extremeValues(name, first, path).map(([label, item]) => [label, [item]] as const);
    return [[`${path} long`, Array.from({ length: HUGE_LIST_LENGTH }, () => first)], ...inner];
  }
  if (isMessage(value)) return extremeMessages(value, path);
  if (textOf(value) !== undefined) {
    return [[`${path} huge`, typeof value === 'string' ? HUGE_TEXT : Buffer.from(HUGE_TEXT)]];
  }
  const size = enumSizeOf(name);
  if (size === undefined) return [];
  return Array.from({ length: size + 2 }, (_, i) => [`${path} ${i - 1}`, i - 1]);
}

/** Replaces each huge string in a description by its length. */
export function abbreviateHuge(text: string): string {
  return text.replaceAll(HUGE_TEXT, `<${HUGE_TEXT.length} times ${USUAL_TEXT}>`);
}

/** Returns variants that each have one field removed or simplified. */
export function simplerMessages(message: object): readonly object[] {
  const isUnion = '$case' in message;
  return fieldsOf(message).flatMap(([name, value]) =>
    simplerValues(name, value)
      .filter((simpler) => !isUnion || simpler !== undefined)
      .map((simpler) => ({ ...message, [name]: simpler })),
  );
}

function simplerValues(name: string, value: unknown): readonly unknown[] {
  const text = textOf(value);
  if (text !== undefined && requiredStrings.includes(name)) {
    if (text === USUAL_TEXT) return [];
    return [typeof value === 'string' ? USUAL_TEXT : Buffer.from(USUAL_TEXT)];
  }
  if (isDefault(value)) return [];
  if (Array.isArray(value)) {
    const simpler = (item: unknown) =>
      simplerValues(name, item).filter((other) => other !== undefined);
    if (value.length >= HUGE_LIST_LENGTH) return [[], value.slice(0, 1)];
    return [...(value.length > 1 ? [[]] : []), ...simplerLists(value, simpler)];
  }
  if (!isMessage(value)) return [defaultOf(value)];
  return [...(requiredMessages.includes(name) ? [] : [undefined]), ...simplerMessages(value)];
}

function defaultOf(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return Buffer.alloc(0);
  return { bigint: 0n, number: 0, boolean: false, string: '' }[typeof value as 'string'];
}
