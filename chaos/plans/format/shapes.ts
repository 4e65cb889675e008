/** Validators for the JSON of a plan. Each also gives the type of the values that it accepts. */

/** Returns the value, or throws an error that names its path. */
export type Shape<T = unknown> = (value: unknown, path: string) => T;

type Fields = Readonly<Record<string, Shape>>;
type ValuesOf<F extends Fields> = { readonly [Name in keyof F]: ReturnType<F[Name]> };
export type OptionsOf<F extends Fields> = Partial<ValuesOf<F>>;
type NoFields = Record<never, Shape>;

/** The shape of an object. It also accepts the optional fields in `more`. */
export type RecordShape<T = unknown> = (value: unknown, path: string, more?: Fields) => T;
type Variants = Readonly<Record<string, RecordShape>>;

/** The objects whose field `f` names the shape of their other fields. */
export type VariantOf<V extends Variants> = {
  [F in keyof V]: { readonly f: F } & ReturnType<V[F]>;
}[keyof V];

/** A replacer that lets JSON hold bytes and 64-bit numbers. */
export function encode(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const original = this[name];
  if (Buffer.isBuffer(original)) return { $bytes: original.toString('latin1') };
  return typeof value === 'bigint' ? { $int: String(value) } : value;
}

export function shape<T>(description: string, holds: (value: unknown) => boolean): Shape<T> {
  return (value, path) => {
    if (holds(value)) return value as T;
    const got = value === undefined ? 'missing' : JSON.stringify(value, encode).slice(0, 60);
    throw new Error(`${path.replace(/^\./, '')} is ${got}, but must be ${description}`);
  };
}

export const isWithin = (value: unknown, min: number, max: number | bigint): boolean =>
  Number.isInteger(value) && (value as number) >= min && (value as number) <= max;
export const within = (description: string, min: number, max: number | bigint): Shape<number> =>
  shape(description, (value) => isWithin(value, min, max));

export const text = shape<string>('a string', (value) => typeof value === 'string');
export const flag = shape<boolean>('true or false', (value) => typeof value === 'boolean');
export const integer = shape<number>('a whole number', Number.isSafeInteger);
export const count = within('a whole number from 0 to 20,000,000', 0, 2e7);
export const few = within('a number from 1 to 1,000', 1, 1_000);
export const anyObject = shape<object>(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

export const oneOf = <const Name extends string>(...names: readonly Name[]): Shape<Name> =>
  shape(`one of ${names.join(', ')}`, (value) => names.includes(value as Name));

export function listOf<T>(item: Shape<T>): Shape<readonly T[]> {
  const list = shape<unknown[]>('a list', Array.isArray);
  return (value, path) => list(value, path).map((one, i) => item(one, `${path}[${i}]`));
}

/** An unknown field is an error, because a misspelled one would silently do nothing. */
export function record<R extends Fields, O extends Fields = NoFields>(
  required: R,
  optional?: O,
): RecordShape<ValuesOf<R> & OptionsOf<O>> {
  return (value, path, more) => {
    const all: Fields = { ...optional, ...more, ...required };
    for (const name of Object.keys({ ...required, ...anyObject(value, path) })) {
      if (!Object.hasOwn(all, name))
        throw new Error(
          `${path.slice(1) || 'the plan'} has the unknown field "${name}"; ` +
            `valid ones: ${Object.keys(all).join(', ')}`,
        );
      all[name]!((value as Record<string, unknown>)[name], `${path}.${name}`);
    }
    return value as never;
  };
}

/** The shape of a `VariantOf`. `moreOf` gives the optional fields that a variant also accepts. */
export function byName<T>(variants: Variants, moreOf?: (f: string) => Fields): Shape<T> {
  const name = oneOf(...Object.keys(variants));
  return (value, path) => {
    const f = name((anyObject(value, path) as { readonly f?: unknown }).f, `${path}.f`);
    return variants[f]!(value, path, { ...moreOf?.(f), f: text }) as T;
  };
}

export const each = <Name extends string, T>(names: readonly Name[], value: T): Record<Name, T> =>
  Object.fromEntries(names.map((name) => [name, value])) as Record<Name, T>;

export const isMember = (value: unknown): boolean => isWithin(value, 0, 8);
export const memberOr = <const Name extends string>(
  ...names: readonly Name[]
): Shape<number | Name> =>
  shape(
    `a member from 0 to 8, or one of ${names.join(', ')}`,
    (value) => isMember(value) || names.includes(value as Name),
  );

export function without<T extends object>(object: T, ...fields: readonly string[]): T {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !fields.includes(name))) as T;
}
