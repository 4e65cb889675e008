/** Generators for every field of the etcd v3 messages, with extreme, invalid and absent values. */
import fc from 'fast-check';
import type {
  Compare,
  DeleteRangeRequest,
  LeaderKey,
  Permission,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../src/api';
import { enumSizes } from './text';

type Fields<Message> = { readonly [Name in keyof Message]: fc.Arbitrary<Message[Name]> };

export function message<Message>(fields: Fields<Message>): fc.Arbitrary<Message> {
  return fc.record(fields, { noNullPrototype: true });
}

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

export const flag = fc.boolean();
export const bytes = fc
  .constantFrom('a', 'a', 'b', 'ab', 'c', '', '\0', 'a\0', '\xff', 'a\xff')
  .map((text) => Buffer.from(text, 'latin1'));
const rangeEnd = fc
  .constantFrom('', '', '', '\0', 'b', 'c', 'a', '\xff\xff')
  .map((text) => Buffer.from(text, 'latin1'));
export const name = fc.constantFrom('', 'u', 'v', 'r', 'a name', '\u20ac');
/** Generates a value of the field's enum, or sometimes an invalid one. */
export const enumValue = (field: keyof typeof enumSizes): fc.Arbitrary<number> => {
  const size = enumSizes[field];
  return fc.oneof(
    { weight: 4, arbitrary: fc.nat(size - 1) },
    fc.constantFrom(size, -1, 99, 2 ** 31 - 1),
  );
};

export const revision = number(0n, 0n, 0n, 1n, 2n, 3n, 4n, 5n, 8n);
export const lease = number(0n, 0n, 1n, 2n);

/** Generates lock and election keys (`name/leaseId`) for lease ids 1 and 2, and invalid ones. */
export const queueKey = fc
  .constantFrom('a/1', 'a/1', 'b/2', '/1', 'a', '')
  .map((text) => Buffer.from(text, 'latin1'));

export const leaderKey = fc.option(
  message<LeaderKey>({ name: bytes, key: queueKey, rev: revision, lease }),
  { nil: undefined },
);

export const range = message<RangeRequest>({
  key: bytes,
  rangeEnd,
  limit: number(0n, 0n, 1n, 2n),
  revision,
  sortOrder: enumValue('sortOrder'),
  sortTarget: enumValue('sortTarget'),
  serializable: flag,
  keysOnly: flag,
  countOnly: flag,
  minModRevision: revision,
  maxModRevision: revision,
  minCreateRevision: revision,
  maxCreateRevision: revision,
});

export const put = message<PutRequest>({
  key: bytes,
  value: bytes,
  lease,
  prevKv: flag,
  ignoreValue: flag,
  ignoreLease: flag,
});

export const deleteRange = message<DeleteRangeRequest>({ key: bytes, rangeEnd, prevKv: flag });

const compare = message<Compare>({
  result: enumValue('result'),
  target: enumValue('target'),
  key: bytes,
  rangeEnd,
  // The compared value may have another type than `target` says, or be missing.
  targetUnion: fc.oneof(
    fc.constant(undefined),
    caseOf('version', revision),
    caseOf('createRevision', revision),
    caseOf('modRevision', revision),
    caseOf('value', bytes),
    caseOf('lease', lease),
  ),
});

const DEPTH_MAX = 3;

function transaction(depth: number): fc.Arbitrary<TxnRequest> {
  const operation: fc.Arbitrary<RequestOp> = fc
    .oneof(
      { weight: 1, arbitrary: fc.constant(undefined) },
      { weight: 3, arbitrary: caseOf('requestRange', range) },
      { weight: 6, arbitrary: caseOf('requestPut', put) },
      { weight: 4, arbitrary: caseOf('requestDeleteRange', deleteRange) },
      ...(depth < DEPTH_MAX
        ? [{ weight: 2, arbitrary: caseOf('requestTxn', transaction(depth + 1)) }]
        : []),
    )
    .map((request) => ({ request }));
  const operations = fc.array(operation, { maxLength: 3 });
  return message<TxnRequest>({
    compare: fc.array(compare, { maxLength: 2 }),
    success: operations,
    failure: operations,
  });
}

export const txn = transaction(1);

const watchCreate = message<WatchCreateRequest>({
  key: bytes,
  rangeEnd,
  startRevision: revision,
  progressNotify: flag,
  prevKv: flag,
  filters: fc.array(enumValue('filters'), { maxLength: 3 }),
  watchId: number(0n, 0n, 1n),
  fragment: flag,
});

export const watch = message<WatchRequest>({
  requestUnion: fc.oneof<fc.MaybeWeightedArbitrary<WatchRequest['requestUnion']>[]>(
    { weight: 1, arbitrary: fc.constant(undefined) },
    { weight: 8, arbitrary: caseOf('createRequest', watchCreate) },
    {
      weight: 2,
      arbitrary: number(0n, 1n).map((watchId) => ({ $case: 'cancelRequest', value: { watchId } })),
    },
    { weight: 2, arbitrary: fc.constant({ $case: 'progressRequest', value: {} }) },
  ),
});

export const permission = message<Permission>({
  permType: enumValue('permType'),
  key: bytes,
  rangeEnd,
});
