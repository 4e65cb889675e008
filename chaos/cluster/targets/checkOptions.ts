/** Validates options at run time, since a misspelled option would silently test something else. */
import { inspect, types } from 'node:util';

const kinds = {
  'a string': (value) => typeof value === 'string' && value !== '',
  'a string or a number': (value) => typeof value === 'string' || typeof value === 'number',
  'a string or a RegExp': (value) => typeof value === 'string' || types.isRegExp(value),
  'a boolean': (value) => typeof value === 'boolean',
  'a function': (value) => typeof value === 'function',
  'an object': (value) => typeof value === 'object' && value !== null,
  'a list': (value) => Array.isArray(value),
  'a positive integer': (value) => Number.isSafeInteger(value) && Number(value) > 0,
  'a number of 0 or more': (value) => Number.isFinite(value) && Number(value) >= 0,
} satisfies Record<string, (value: unknown) => boolean>;

/** A type, a list of allowed values, or a function that says what is wrong with a value. */
type Kind = keyof typeof kinds | readonly string[] | ((value: unknown) => string | undefined);

export type Schema<Options> = Readonly<Record<keyof Options, Kind>>;

/** Returns a phrase such as `must be a list, got 3`; undefined if the value is valid. */
export function problemWith(value: unknown, kind: Kind): string | undefined {
  if (typeof kind === 'function') return kind(value);
  if (typeof kind === 'string' ? kinds[kind](value) : kind.includes(value as string))
    return undefined;
  const expected = typeof kind === 'string' ? kind : `one of ${kind.join(', ')}`;
  return `must be ${expected}, got ${inspect(value)}`;
}

export function integerUpTo(max: number): Kind {
  return (value) =>
    kinds['a positive integer'](value) && Number(value) > max
      ? `must be from 1 to ${max}, got ${inspect(value)}`
      : problemWith(value, 'a positive integer');
}

/** @throws TypeError naming the invalid option, its expected type and its actual value. */
export function checkOptions<Options extends object>(
  caller: string,
  options: Options,
  schema: Schema<Options>,
  required: readonly (keyof Options & string)[] = [],
): void {
  if (!kinds['an object'](options)) {
    throw new TypeError(`${caller}: the options must be an object, got ${inspect(options)}`);
  }
  const providedNames = Object.keys(options) as (keyof Options & string)[];
  for (const name of [...providedNames, ...required]) {
    if (!Object.hasOwn(schema, name)) {
      const validNames = Object.keys(schema).join(', ');
      throw new TypeError(`${caller}: unknown option "${name}"; valid options: ${validNames}`);
    }
    const value: unknown = options[name];
    if (value === undefined && !required.includes(name)) continue;
    const problem = problemWith(value, schema[name]);
    if (problem !== undefined) throw new TypeError(`${caller}: "${name}" ${problem}`);
  }
}
