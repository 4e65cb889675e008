/** Flattens nested operations, such as `{"op":{"Write":{"key":"a"}}}`, to dotted field names. */

import { eventTypeOf } from '../../normalize/fieldNames';
import { canonicalName, isOperationName } from '../../normalize/operationNames';
import type { SpecifiedFields } from './specifiedFields';
import { isFields, type Fields } from '../../values';

const DEPTH_MAX = 4;
/** Enough for an argument list with a key and the two values of a cas. */
const ELEMENTS_MAX = 3;

/** Returns the name of an object's only property, if that is an operation name. */
function variantOf(value: Fields): string | undefined {
  const [name, ...others] = Object.keys(value);
  return name !== undefined && others.length === 0 && isOperationName(name) ? name : undefined;
}

/** Whether the value is an object that contains an operation name. */
export function containsOperation(value: unknown): boolean {
  if (!isFields(value)) return false;
  if (variantOf(value) !== undefined) return true;
  return Object.entries(value).some(([name, member]) => {
    const isNumbered = typeof member === 'number' && /^(?:op|optype|operation)$/i.test(name);
    return isNumbered || namesOperation(member);
  });
}

/** Unwraps a record that is an enum as a whole, such as `{"Invoke":{"id":1,"op":"Read"}}`. */
export function withoutEnumTag(record: Fields): Fields {
  const names = Object.keys(record);
  const tag = names.find((name) => isFields(record[name]));
  if (tag === undefined || names.length > 1) return record;
  const payload = record[tag] as Fields;
  if (eventTypeOf(tag) !== undefined) return { event: tag, ...payload };
  return isOperationName(tag) ? { operation: tag, ...payload } : record;
}

export function namesOperation(value: unknown): boolean {
  return typeof value === 'string' && isOperationName(value);
}

/** Returns the records with their nested operation objects flattened. */
export function flattenRecords(
  records: readonly Fields[],
  roles: SpecifiedFields,
): readonly Fields[] {
  const fieldNames = Object.values(roles).filter((name) => typeof name === 'string');
  const isDerived = (name: string): boolean => !records.some((one) => Object.hasOwn(one, name));
  const variants = new Set<string>();
  for (const record of records) {
    // If the operation name is at the top level, nested objects are inputs and outputs.
    if (Object.values(record).some(namesOperation)) continue;
    const paths = pathsIn(record);
    const opField = Object.keys(paths).find((name) => containsOperation(paths[name]));
    if (opField !== undefined && !/\.\d/.test(opField)) variants.add(opField);
  }
  const nestedFields = new Set(variants);
  for (const name of [
    ...variants,
    ...fieldNames.filter(isDerived).flatMap((one) => one.split('+')),
  ]) {
    for (const { index } of name.matchAll(/\./g)) nestedFields.add(name.slice(0, index));
  }
  const keyParts = roles.key?.includes('+') && isDerived(roles.key) ? roles.key.split('+') : [];
  if (nestedFields.size + keyParts.length === 0) return records;
  const flat = records.map((record) => flatten(record, nestedFields, variants));
  for (const parent of variants) nameArguments(flat, parent);
  for (const record of keyParts.length > 0 ? flat : []) {
    const parts = keyParts.flatMap((name) => record[name] ?? []);
    record[roles.key!] = parts.length > 1 ? parts : parts[0];
  }
  return flat;
}

/** Lists every field of a record by its dotted path: the objects, and what they contain. */
export function pathsIn(record: Fields, prefix = '', depth = 0): Fields {
  const paths: Record<string, unknown> = {};
  for (const name in record) {
    const value = (paths[prefix + name] = record[name]);
    if (typeof value !== 'object' || value === null || depth === DEPTH_MAX) continue;
    const members = Array.isArray(value) ? value.slice(0, ELEMENTS_MAX) : value;
    Object.assign(paths, pathsIn(members as Fields, `${prefix}${name}.`, depth + 1));
  }
  return paths;
}

/** Finds the key in variants without field names: `{"Get":"x"}` and `{"Put":["x","a"]}`. */
function nameArguments(records: readonly Record<string, unknown>[], parent: string): void {
  const [type, key, value] = [`${parent}.type`, `${parent}.key`, `${parent}.value`];
  const nameOf = (record: Fields): string => canonicalName(String(record[type]));
  const isBare = (record: Fields): boolean =>
    /^(?:get|read|delete)$/.test(nameOf(record)) &&
    record[key] === undefined &&
    /^(?:string|number)$/.test(typeof record[value]);
  const isTuple = (record: Fields): boolean => {
    const length = Array.isArray(record[value]) ? record[value].length : 0;
    return length === (nameOf(record) === 'cas' ? 3 : 2);
  };
  const hasKeys = records.some((record) => record[key] !== undefined || isTuple(record));
  if (!hasKeys || !records.some(isBare)) return;
  for (const record of records) {
    if (record[key] !== undefined || !(isBare(record) || isTuple(record))) continue;
    const [first, ...rest] = Array.isArray(record[value])
      ? (record[value] as unknown[])
      : [record[value]];
    record[key] = first;
    record[value] = rest.length > 1 ? rest : rest[0];
  }
}

function flatten(
  record: Fields,
  parents: ReadonlySet<string>,
  variants: ReadonlySet<string>,
): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(record)) {
    if (parents.has(name) && typeof value === 'object' && value !== null) {
      const members = membersOf(name, { ...value }, variants.has(name));
      Object.assign(fields, flatten(members, parents, variants));
      // An enum variant without data is serialized as its name alone.
    } else fields[variants.has(name) ? `${name}.type` : name] = value;
  }
  return fields;
}

function membersOf(parent: string, value: Fields, isEnum: boolean): Fields {
  const variant = isEnum ? variantOf(value) : undefined;
  const payload = variant === undefined ? value : value[variant];
  const members = isFields(payload) ? payload : { value: payload };
  const entries = Object.entries(members).map(([name, member]) => [`${parent}.${name}`, member]);
  return {
    ...(variant === undefined ? {} : { [`${parent}.type`]: variant }),
    ...(Object.fromEntries(entries) as Fields),
  };
}
