/** Generators for every field of the etcd v3 messages, with extreme, invalid and absent values. */
import fc from 'fast-check';
import { weighted } from '../../../models/oracle/requests';
import * as api from '../../../src/api';
import { enumSizes } from './text';

/** Generators by the name of their field. */
export type Fields = Readonly<Record<string, fc.Arbitrary<unknown>>>;

/** Generates one case of a protobuf `oneof`. */
function caseOf<const Name, Value>($case: Name, values: fc.Arbitrary<Value>) {
  return values.map((value) => ({ $case, value }));
}

const INT64_MAX = 2n ** 63n - 1n;

/** Generates mostly one of the `usual` numbers, and sometimes an edge case. */
export const number = (...usual: readonly bigint[]): fc.Arbitrary<bigint> =>
  fc.oneof(
    { weight: 4, arbitrary: fc.constantFrom(...usual) },
    { weight: 1, arbitrary: fc.constantFrom(0n, 1n, -1n, 2n, 7n, INT64_MAX, -INT64_MAX - 1n) },
  );

const bytesOf = (...texts: readonly string[]): fc.Arbitrary<Buffer> =>
  fc.constantFrom(...texts).map((text) => Buffer.from(text, 'latin1'));

export const bytes = bytesOf('a', 'a', 'b', 'ab', 'c', '', '\0', 'a\0', '\xff', 'a\xff');
/** Generates lock and election keys (`name/leaseId`) for lease ids 1 and 2, and invalid ones. */
export const queueKey = bytesOf('a/1', 'a/1', 'b/2', '/1', 'a', '');
const revision = number(0n, 0n, 0n, 1n, 2n, 3n, 4n, 5n, 8n);
const lease = number(0n, 0n, 1n, 2n);

/** Generates a value of an enum, or sometimes an invalid one. */
const enumValue = (size: number): fc.Arbitrary<number> =>
  fc.oneof({ weight: 4, arbitrary: fc.nat(size - 1) }, fc.constantFrom(size, -1, 99, 2 ** 31 - 1));

const byType: Fields = {
  bytes,
  bigint: revision,
  boolean: fc.boolean(),
  string: fc.constantFrom('', 'u', 'v', 'r', 'a name', '\u20ac'),
};

const byName: Fields = {
  ...Object.fromEntries(Object.entries(enumSizes).map(([name, size]) => [name, enumValue(size)])),
  filters: fc.array(enumValue(enumSizes.filters), { maxLength: 3 }),
  rangeEnd: bytesOf('', '', '', '\0', 'b', 'c', 'a', '\xff\xff'),
  limit: number(0n, 0n, 1n, 2n),
  watchId: number(0n, 0n, 1n),
  lease,
  // The compared value may have another type than `target` says, or be missing.
  targetUnion: fc.oneof(
    fc.constant(undefined),
    ...['version', 'createRevision', 'modRevision'].map((name) => caseOf(name, revision)),
    caseOf('value', bytes),
    caseOf('lease', lease),
  ),
};

/** Generates each field of a blank message: as `own` says, or else by its name or its type. */
export function messagesLike(blank: object, own: Fields = {}): fc.Arbitrary<object> {
  const fields = Object.entries(blank).map(([name, value]) => {
    const type = Buffer.isBuffer(value) ? 'bytes' : typeof value;
    const values = own[name] ?? byName[name] ?? byType[type];
    if (values === undefined) throw new Error(`no generator for the field ${name}`);
    return [name, values] as const;
  });
  return fc.record(Object.fromEntries(fields), { noNullPrototype: true });
}

const DEPTH_MAX = 3;

export function txnFields(depth = 1): Fields {
  const inner = depth < DEPTH_MAX && messagesLike(api.TxnRequest.create(), txnFields(depth + 1));
  const operation = weighted<unknown>(
    [1, fc.constant(undefined)],
    [3, caseOf('requestRange', messagesLike(api.RangeRequest.create()))],
    [6, caseOf('requestPut', messagesLike(api.PutRequest.create()))],
    [4, caseOf('requestDeleteRange', messagesLike(api.DeleteRangeRequest.create()))],
    ...(inner ? [[2, caseOf('requestTxn', inner)] as const] : []),
  ).map((request) => ({ request }));
  const operations = fc.array(operation, { maxLength: 3 });
  const compare = fc.array(messagesLike(api.Compare.create()), { maxLength: 2 });
  return { compare, success: operations, failure: operations };
}

export const watchMessages = weighted<unknown>(
  [1, fc.constant(undefined)],
  [8, caseOf('createRequest', messagesLike(api.WatchCreateRequest.create()))],
  [2, caseOf('cancelRequest', messagesLike({ watchId: 0n }, { watchId: number(0n, 1n) }))],
  [2, caseOf('progressRequest', fc.constant({}))],
).map((requestUnion) => ({ requestUnion }));
