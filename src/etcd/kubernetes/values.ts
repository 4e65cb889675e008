/**
 * Large values that a history records in a few characters, as a name and size: `3.17+1024`.
 *
 * The value sent repeats the name. A value read back is shortened only if every byte is correct.
 */

const NAME_AND_SIZE = /^[^+\s]+\+(\d+)/;
const SHOWN_LENGTH_MAX = 80;

export function valueName(unique: string, bytes: number): string {
  return `${unique}+${bytes}`;
}

/** Expands a short name like `3.17+1024` to its full value. Other strings are unchanged. */
export function expandValue(name: string): string {
  const bytes = Number(NAME_AND_SIZE.exec(name)?.[1] ?? 0);
  if (bytes <= name.length) return name;
  const pattern = `${name} `;
  return pattern.repeat(Math.ceil(bytes / pattern.length)).slice(0, bytes);
}

/** Returns the short name of an intact value. Other values are returned, truncated if long. */
export function shortenValue(value: string): string {
  const [name, bytes] = NAME_AND_SIZE.exec(value) ?? [];
  // Check the claimed size before expanding: a corrupt one may exceed the string length limit.
  const isPlausible = name !== undefined && Number(bytes) <= value.length;
  if (isPlausible && expandValue(name) === value) return name;
  if (value.length <= SHOWN_LENGTH_MAX) return value;
  return `${value.slice(0, SHOWN_LENGTH_MAX)}... (${value.length} characters)`;
}
