/**
 * Canonical serialization of states, for models that define no hash.
 *
 * It is stricter than `valueText`, because a step can be too: 1n differs from 1, and an undefined
 * field from a missing one. Objects, maps and sets are serialized regardless of insertion order.
 * Class instances may have hidden fields, so they are rejected.
 */

/** @throws TypeError for a function, a symbol or a class instance other than Map and Set. */
export function stateText(state: unknown): string | number {
  return typeof state === 'number' && Number.isFinite(state) ? state : serialize(state);
}

/** Whether the value is a plain object rather than a class instance. */
export function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** @throws TypeError that names the kind of value that cannot be compared. */
export function rejectState(value: unknown): never {
  const description =
    typeof value === 'object' && value !== null
      ? `an instance of the class ${value.constructor.name}`
      : `a ${typeof value}`;
  throw new TypeError(
    `${description} cannot be compared by content: give the model a hash ` +
      `(or a label, when it is the value of an operation)`,
  );
}

function serialize(value: unknown): string {
  switch (typeof value) {
    case 'object':
      return serializeObject(value);
    case 'string':
      return JSON.stringify(value);
    case 'bigint':
      return `${value}n`;
    case 'number':
    case 'boolean':
    case 'undefined':
      return String(value);
    default:
      return rejectState(value);
  }
}

function serializeObject(value: object | null): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return `[${value.map(serialize).join()}]`;
  if (value instanceof Set) return `Set{${[...value].map(serialize).sort().join()}}`;
  if (value instanceof Map) {
    const entries = [...value].map(([key, item]) => `${serialize(key)}:${serialize(item)}`);
    return `Map{${entries.sort().join()}}`;
  }
  if (!isPlainObject(value)) return rejectState(value);
  const entries = Object.entries(value).map(
    ([key, item]) => `${serialize(key)}:${serialize(item)}`,
  );
  return `{${entries.sort().join()}}`;
}
