/**
 * Maps the keys, values, revisions and leases in a request or response.
 *
 * Tests are written for an empty store, but a live store has earlier data and perhaps other users.
 * A field name means the same in every type of `etcd.ts`, so it determines the mapping.
 */
import type { CompareTarget } from './etcd';
import { rangeOptionsOfType } from './rangeOptions';

/** One mapping function per kind of field. Unset values ("", 0, lease "0") are not mapped. */
export interface FieldMappings {
  readonly key?: (key: string) => string;
  readonly end?: (end: string) => string;
  readonly value?: (value: string) => string;
  readonly revision?: (revision: number) => number;
  readonly lease?: (lease: string) => string;
}

const rangeRevisions = rangeOptionsOfType('revision', 'lowerBound', 'upperBound');
const fieldKinds: Readonly<Record<string, keyof FieldMappings>> = {
  ...Object.fromEntries(rangeOptionsOfType('key').map((name) => [name, 'key'])),
  ...Object.fromEntries(rangeRevisions.map((name) => [name, 'revision'])),
  key: 'key',
  keys: 'key',
  end: 'end',
  value: 'value',
  lease: 'lease',
  leases: 'lease',
  revision: 'revision',
  mod: 'revision',
  create: 'revision',
};
const unsetValues: Readonly<Record<string, unknown>> = { end: '', revision: 0, lease: '0' };

/** Returns a copy of a request, a response or a part of one, with the mappings applied. */
export function mapFields<Shape extends object>(shape: Shape, mappings: FieldMappings): Shape {
  const { target } = shape as { readonly target?: CompareTarget };
  const copy: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(shape)) {
    // In a txn comparison, `target` says whether `value` is a revision, a lease or a value.
    copy[field] = mapField(field === 'value' ? (target ?? field) : field, value, mappings);
  }
  return copy as Shape;
}

function mapField(field: string, value: unknown, mappings: FieldMappings): unknown {
  if (Array.isArray(value)) return value.map((item) => mapField(field, item, mappings));
  if (typeof value === 'object' && value !== null) return mapFields(value, mappings);
  const kind = fieldKinds[field];
  if (kind === undefined || value === unsetValues[kind]) return value;
  if (typeof value !== 'string' && typeof value !== 'number') return value;
  return mappings[kind]?.(value as never) ?? value;
}
