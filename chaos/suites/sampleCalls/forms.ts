/** Derives the forms of each call from the schema. Requests are in protobuf's JSON form. */
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import { ScalarType, type DescField, type DescMessage } from '../../../src/api/schema';
import { base64, samplesOf, type Value } from './samples';

export type Json = Readonly<Record<string, unknown>>;

export interface Form {
  /** How it differs from the ordinary request, whose name is empty. */
  readonly name: string;
  readonly request: Json;
  /**
   * An `option` is a meaningful value of one field, and a `pair` has two options. A correct client
   * may send a `boundary`, but not a `malformed` request.
   */
  readonly kind: 'ordinary' | 'option' | 'boundary' | 'malformed' | 'pair';
}

/** The empty value of each type, followed by its boundaries. */
const extremes: Partial<Record<ScalarType, readonly Value[]>> = {
  [ScalarType.BOOL]: [false],
  [ScalarType.BYTES]: ['', '\0'],
  [ScalarType.STRING]: ['', 'a \u20ac'],
  [ScalarType.INT64]: [0, 1, -1, String(2n ** 63n - 1n)],
  // A store may number its members from 1.
  [ScalarType.UINT64]: [0, String(2n ** 64n - 1n)],
};
const INVALID_ENUM = 99;
/** A voter that never starts would cost the cluster its quorum. */
const FIXED_FIELD = 'MemberAddRequest.isLearner';
/** Without these, each operation of a transaction runs, and needs only its own permission. */
const omittedFields = ['TxnRequest.compare', 'TxnRequest.failure'];

function idOf({ parent, name }: DescField): string {
  return `${parent.name}.${name}`;
}

function extremesOf({ scalar, enum: type }: DescField): readonly Value[] {
  return type ? [0, INVALID_ENUM] : (extremes[scalar!] ?? [0, 1]);
}

/** Returns the fields to merge into a message, so that it has this value. */
function setting(field: DescField, value: unknown): Json {
  const { name, scalar, fieldKind, oneof } = field;
  const others = Object.fromEntries(oneof?.fields.map((one) => [one.name, undefined]) ?? []);
  if (value === undefined) return { [name]: undefined };
  const item = scalar === ScalarType.BYTES ? base64(value as string) : value;
  return { ...others, [name]: fieldKind === 'list' ? [item] : item };
}

function ordinaryOf({ fields }: DescMessage): Json {
  const parts = fields
    .filter(
      (field) =>
        (field.oneof?.fields[0] ?? field) === field && !omittedFields.includes(idOf(field)),
    )
    .map((field) =>
      setting(field, field.message ? ordinaryOf(field.message) : samplesOf(idOf(field))[0]),
    );
  return Object.assign({}, ...parts) as Json;
}

/** Returns the changes of a scalar field. The `request` of each has only what it changes. */
function scalarChanges(field: DescField): readonly Form[] {
  const change = (kind: Form['kind']) => (value: Value) => {
    const text =
      typeof value === 'string' && /^(?![A-Z]{2}|[<\d])/.test(value)
        ? JSON.stringify(value)
        : value;
    return { kind, name: `${field.name}=${text}`, request: setting(field, value) };
  };
  const options = [
    ...samplesOf(idOf(field)).filter((value) => value !== undefined),
    ...(field.enum?.values.slice(field.fieldKind === 'list' ? 0 : 1).map(({ name }) => name) ?? []),
    ...(field.scalar === ScalarType.BOOL ? [true] : []),
  ];
  // Only an empty string can differ from an omitted one in Go. One form sends all other defaults.
  const boundaries = extremesOf(field).filter((value) => value || value === '');
  const isMalformed = (value: Value): boolean => value === -1 || value === INVALID_ENUM;
  return [
    ...options.map(change('option')),
    ...boundaries.map((value) => change(isMalformed(value) ? 'malformed' : 'boundary')(value)),
  ];
}

/** `met` has the types that the request has varied already. They only get their options again. */
function changesOf(
  type: DescMessage,
  met: DescMessage[],
  path: readonly DescMessage[],
): readonly Form[] {
  const isRepeated = met.includes(type);
  const ordinary = ordinaryOf(type);
  met.push(type);
  const changes = type.fields.flatMap((field): readonly Form[] => {
    const { name, message } = field;
    const isTooDeep = message !== undefined && path.filter((one) => one === message).length > 1;
    if (idOf(field) === FIXED_FIELD || isTooDeep) return [];
    if (isRepeated && omittedFields.includes(idOf(field))) return [];
    const omitted = {
      kind: 'boundary',
      name: `${name} omitted`,
      request: setting(field, undefined),
    } as const;
    if (message === undefined) return [...scalarChanges(field), omitted];
    const inner = ordinaryOf(message);
    return [
      { kind: 'option', name, request: setting(field, inner) },
      ...changesOf(message, met, [...path, message]).map((one) => ({
        ...one,
        name: `${name}.${one.name}`,
        request: setting(field, { ...inner, ...one.request }),
      })),
      { kind: 'malformed', name: `${name}={}`, request: setting(field, {}) },
      omitted,
    ];
  });
  return changes.filter(
    ({ kind, request }) =>
      (kind === 'option' || !isRepeated) &&
      canonical({ ...ordinary, ...request }) !== canonical(ordinary),
  );
}

function withEmptyFields({ fields }: DescMessage, request: Json): Json {
  const parts = fields.map((field) => {
    const [value] = [request[field.name]].flat();
    if (field.message)
      return value && setting(field, withEmptyFields(field.message, value as Json));
    const isEmpty = value === undefined && !field.oneof && field.fieldKind !== 'list';
    return isEmpty && setting(field, extremesOf(field)[0]);
  });
  return Object.assign({}, request, ...parts) as Json;
}

function canonical(request: Json): string {
  return canonicalJson(JSON.parse(JSON.stringify(request)));
}

/** Returns the distinct forms of a request, the ordinary one first. */
export function formsOf(type: DescMessage): readonly Form[] {
  const ordinary = ordinaryOf(type);
  const changes = changesOf(type, [], [type]);
  const options = changes.filter(({ kind, name }) => kind === 'option' && /^\w+=/.test(name));
  const pairs = options.flatMap((one, i) =>
    options.slice(i + 1).map((other): Form => {
      const request = { ...one.request, ...other.request };
      return { kind: 'pair', name: `${one.name} and ${other.name}`, request };
    }),
  );
  const forms: readonly Form[] = [
    { kind: 'ordinary', name: '', request: ordinary },
    ...[...changes, ...pairs].map((one) => ({ ...one, request: { ...ordinary, ...one.request } })),
    { kind: 'malformed', name: 'no field', request: {} },
    { kind: 'malformed', name: 'all fields sent empty', request: withEmptyFields(type, {}) },
    { kind: 'boundary', name: 'its empty fields sent', request: withEmptyFields(type, ordinary) },
  ];
  return [...Map.groupBy(forms, ({ request }) => canonical(request)).values()].map(
    ([first]) => first!,
  );
}
