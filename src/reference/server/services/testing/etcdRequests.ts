/**
 * Generates unary API requests for comparison with a real etcd. There are few keys, so that
 * requests conflict, and every field takes ordinary, negative and extreme values.
 *
 * Revisions are relative to the latest one, so that a shrunk run keeps its meaning. Intended
 * differences are excluded: enums out of range and mismatched compare operands (we reject them;
 * etcd 3.4 ignores them or crashes), and one kind of transaction that crashes etcd.
 */
import * as fc from 'fast-check';
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  type AlarmRequest,
  type CompactionRequest,
  type Compare,
  type DeleteRangeRequest,
  type LeaseGrantRequest,
  type LeaseTimeToLiveRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../../api';

export type ApiRequest =
  | { readonly call: 'range'; readonly request: RangeRequest }
  | { readonly call: 'put'; readonly request: PutRequest }
  | { readonly call: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly call: 'txn'; readonly request: TxnRequest }
  | { readonly call: 'compact'; readonly request: CompactionRequest }
  | { readonly call: 'leaseGrant'; readonly request: LeaseGrantRequest }
  | { readonly call: 'leaseRevoke'; readonly request: { readonly ID: bigint } }
  | { readonly call: 'leaseKeepAlive'; readonly request: { readonly ID: bigint } }
  | { readonly call: 'leaseTimeToLive'; readonly request: LeaseTimeToLiveRequest }
  | { readonly call: 'leaseLeases'; readonly request: object }
  | { readonly call: 'alarm'; readonly request: AlarmRequest }
  | { readonly call: 'hashKv'; readonly request: { readonly revision: bigint } };

/** Builds a request, given the newest revision. A relative revision n > 0 is newest - n + 2. */
export type RelativeRequest = (newest: bigint) => ApiRequest;

const INT64_MAX = 2n ** 63n - 1n;
const INT64_MIN = -(2n ** 63n);

export const latin1Bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

/** A key of exactly the store's maximum key length. */
const LONGEST_KEY = `b${'x'.repeat(1977)}`;
const longKeys = [LONGEST_KEY, `${LONGEST_KEY}x`, `${LONGEST_KEY}${'y'.repeat(3000)}`] as const;
const shortKeys = ['a', 'b', 'c', 'aa', 'ab', 'a\0', '\xff', 'b\xff', ''] as const;
const key = fc
  .oneof(
    { weight: 15, arbitrary: fc.constantFrom(...shortKeys) },
    { weight: 1, arbitrary: fc.constantFrom(...longKeys) },
  )
  .map(latin1Bytes);
const rangeEnd = fc
  .oneof(
    {
      weight: 15,
      arbitrary: fc.constantFrom('', '', '\0', 'b', 'c', 'aa', '\xff', 'a', '\0\0'),
    },
    { weight: 1, arbitrary: fc.constantFrom(...longKeys) },
  )
  .map(latin1Bytes);
const value = fc.constantFrom('', 'x', 'y', 'xy').map(latin1Bytes);
const extremeInt = fc.constantFrom(INT64_MAX, INT64_MIN, 2n ** 53n + 1n, -(2n ** 31n));
const smallInt = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: -1, max: 3 }).map(BigInt) },
  { weight: 1, arbitrary: extremeInt },
);
const rarelyTrue = fc.constantFrom(false, false, false, true);
const leaseId = fc.constantFrom(1n, 2n, 2n ** 62n, 77n, -1n, INT64_MIN);
const lease = fc.oneof(
  { weight: 3, arbitrary: fc.constant(0n) },
  { weight: 2, arbitrary: leaseId },
);

/** A revision: a number counts back from the latest revision, and a bigint is used as is. */
type RelativeRevision = number | bigint;
const revisionOffset: fc.Arbitrary<RelativeRevision> = fc.oneof(
  { weight: 11, arbitrary: fc.constantFrom(0, 0, 0, 0, -1, 1, 2, 3, 4, 6, 9) },
  { weight: 1, arbitrary: extremeInt },
);
/** Revision filters of a range; usually unset. */
const filter: fc.Arbitrary<RelativeRevision> = fc.oneof(
  { weight: 11, arbitrary: fc.constantFrom(0, 0, 0, 0, 0, 0, 1, 2, 3, 5, -1) },
  { weight: 1, arbitrary: extremeInt },
);

function revision(offset: RelativeRevision, newest: bigint): bigint {
  if (typeof offset === 'bigint') return offset;
  return offset <= 0 ? BigInt(offset) : newest - BigInt(offset) + 2n;
}

const range = fc
  .record({
    key,
    rangeEnd,
    limit: smallInt,
    revision: revisionOffset,
    sortOrder: fc.nat(2),
    sortTarget: fc.nat(4),
    serializable: fc.boolean(),
    keysOnly: rarelyTrue,
    countOnly: rarelyTrue,
    bounds: fc.tuple(filter, filter, filter, filter),
  })
  .map(({ bounds, ...fields }) => (newest: bigint): RangeRequest => ({
    ...fields,
    revision: revision(fields.revision, newest),
    minModRevision: revision(bounds[0], newest),
    maxModRevision: revision(bounds[1], newest),
    minCreateRevision: revision(bounds[2], newest),
    maxCreateRevision: revision(bounds[3], newest),
  }));

const put = fc.record({
  key,
  value,
  lease,
  prevKv: fc.boolean(),
  ignoreValue: rarelyTrue,
  ignoreLease: rarelyTrue,
});

const deleteRange = fc.record({ key, rangeEnd, prevKv: fc.boolean() });

const compare = fc
  .record({
    result: fc.nat(3),
    key,
    rangeEnd,
    kind: fc.constantFrom('version', 'createRevision', 'modRevision', 'value', 'lease', 'none'),
    target: fc.nat(4),
    version: smallInt,
    revision: revisionOffset,
    value,
    lease,
  })
  .map((drawn) => (newest: bigint): Compare => {
    const base = { result: drawn.result, key: drawn.key, rangeEnd: drawn.rangeEnd };
    switch (drawn.kind) {
      case 'version':
        return { ...base, target: 0, targetUnion: { $case: 'version', value: drawn.version } };
      case 'createRevision':
      case 'modRevision': {
        const target = drawn.kind === 'createRevision' ? 1 : 2;
        const value = revision(drawn.revision, newest);
        return { ...base, target, targetUnion: { $case: drawn.kind, value } };
      }
      case 'value':
        return { ...base, target: 3, targetUnion: { $case: 'value', value: drawn.value } };
      case 'lease':
        return { ...base, target: 4, targetUnion: { $case: 'lease', value: drawn.lease } };
      case 'none':
        return { ...base, target: drawn.target, targetUnion: undefined };
    }
  });

const { txn } = fc.letrec<{
  txn: (newest: bigint) => TxnRequest;
  op: (newest: bigint) => RequestOp;
}>((tie) => ({
  op: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    {
      weight: 4,
      arbitrary: range.map((make) => (newest: bigint): RequestOp => ({
        request: { $case: 'requestRange', value: make(newest) },
      })),
    },
    {
      weight: 6,
      arbitrary: put.map((value) => (): RequestOp => ({
        request: { $case: 'requestPut', value },
      })),
    },
    {
      weight: 4,
      arbitrary: deleteRange.map((value) => (): RequestOp => ({
        request: { $case: 'requestDeleteRange', value },
      })),
    },
    { weight: 1, arbitrary: fc.constant((): RequestOp => ({ request: undefined })) },
    {
      weight: 2,
      arbitrary: tie('txn').map((make) => (newest: bigint): RequestOp => ({
        request: { $case: 'requestTxn', value: make(newest) },
      })),
    },
  ),
  txn: fc
    .record({
      compare: fc.array(compare, { maxLength: 2 }),
      success: fc.array(tie('op'), { maxLength: 3 }),
      failure: fc.array(tie('op'), { maxLength: 3 }),
    })
    .map(({ compare, success, failure }) => (newest: bigint) => ({
      compare: compare.map((make) => make(newest)),
      success: success.map((make) => make(newest)),
      failure: failure.map((make) => make(newest)),
    })),
}));

/** Transactions near the limit of 128 operations, optionally with a nested transaction. */
const longTxn = fc
  .record({
    list: fc.constantFrom('compare', 'success', 'failure'),
    length: fc.integer({ min: 124, max: 130 }),
    nested: fc.option(fc.integer({ min: 0, max: 5 }), { nil: undefined }),
  })
  .map(({ list, length, nested }): TxnRequest => {
    const compare = { result: 0, target: 0, key: latin1Bytes('a'), rangeEnd: latin1Bytes('') };
    const remove = (index: number): RequestOp => ({
      request: {
        $case: 'requestDeleteRange',
        value: { key: latin1Bytes(`t${index}`), rangeEnd: latin1Bytes(''), prevKv: false },
      },
    });
    const deleteOps = (n: number) => Array.from({ length: n }, (_, index) => remove(index));
    const ops = list === 'compare' ? [] : deleteOps(length);
    if (nested !== undefined) {
      const innerTxn: TxnRequest = { compare: [], success: deleteOps(nested), failure: [] };
      ops[0] = { request: { $case: 'requestTxn', value: innerTxn } };
    }
    return {
      compare:
        list === 'compare'
          ? Array.from({ length }, () => ({ ...compare, targetUnion: undefined }))
          : [],
      success: list === 'failure' ? [] : ops,
      failure: list === 'failure' ? ops : [],
    };
  });

const ttl = fc.constantFrom(600n, 600n, 900n, 900n, 0n, 1n, -1n, 9_000_000_000n, 9_000_000_001n);

const leaseGrant = fc.record({
  ID: fc.oneof({ weight: 5, arbitrary: leaseId }, { weight: 1, arbitrary: fc.constant(0n) }),
  TTL: fc.oneof({ weight: 9, arbitrary: ttl }, { weight: 1, arbitrary: extremeInt }),
});

const alarm = fc.record({
  action: fc.constantFrom(0, 1, 2, 2),
  memberID: fc.constantFrom(0n, 5n, 2n ** 64n - 1n),
  alarm: fc.constantFrom(0, 1, 1, 2),
});

const weighted = <T>(
  weight: number,
  arbitrary: fc.Arbitrary<T>,
  make: (drawn: T) => RelativeRequest,
) => ({
  weight,
  arbitrary: arbitrary.map(make),
});

export const request: fc.Arbitrary<RelativeRequest> = fc.oneof(
  weighted(24, put, (request) => () => ({ call: 'put', request })),
  weighted(20, range, (make) => (newest) => ({ call: 'range', request: make(newest) })),
  weighted(12, deleteRange, (request) => () => ({ call: 'deleteRange', request })),
  weighted(32, txn, (make) => (newest) => ({ call: 'txn', request: make(newest) })),
  weighted(1, longTxn, (request) => () => ({ call: 'txn', request })),
  weighted(10, leaseGrant, (request) => () => ({ call: 'leaseGrant', request })),
  weighted(4, leaseId, (ID) => () => ({ call: 'leaseRevoke', request: { ID } })),
  weighted(2, leaseId, (ID) => () => ({ call: 'leaseKeepAlive', request: { ID } })),
  weighted(4, fc.record({ ID: leaseId, keys: fc.boolean() }), (request) => () => ({
    call: 'leaseTimeToLive',
    request,
  })),
  weighted(1, fc.constant({}), (request) => () => ({ call: 'leaseLeases', request })),
  weighted(4, fc.tuple(revisionOffset, fc.boolean()), ([offset, physical]) => (newest) => ({
    call: 'compact',
    request: { revision: revision(offset, newest), physical },
  })),
  weighted(1, alarm, (request) => () => ({ call: 'alarm', request })),
  weighted(1, revisionOffset, (offset) => (newest) => ({
    call: 'hashKv',
    request: { revision: revision(offset, newest) },
  })),
);

/** Whether etcd may panic on a request or, unlike the reference, depart from its documentation. */
export function meetsEtcdDefect(request: ApiRequest): boolean {
  const hasUnorderedLimit = ({ limit, sortOrder, sortTarget }: RangeRequest): boolean =>
    limit > 0n && !sortOrder && Boolean(sortTarget);
  if (request.call === 'range') return hasUnorderedLimit(request.request);
  if (request.call === 'alarm') {
    const { action, alarm, memberID } = request.request;
    if (action === AlarmRequest_AlarmAction.DEACTIVATE) return memberID === 0n;
    return action === AlarmRequest_AlarmAction.ACTIVATE && alarm === AlarmType.NONE;
  }
  if (request.call !== 'txn') return false;
  const ops = opsOf(request.request);
  const hasPut = ops.some((op) => op?.$case === 'requestPut');
  return ops.some((op) => {
    if (op?.$case === 'requestRange') return op.value.revision < 0n || hasUnorderedLimit(op.value);
    // etcd misses that such a delete overlaps a put.
    if (op?.$case !== 'requestDeleteRange' || !hasPut) return false;
    return isNested(request) || op.value.rangeEnd.equals(latin1Bytes('\0'));
  });
}

/** Whether the request is a transaction that contains a nested transaction. */
export function isNested({ call, request }: ApiRequest): boolean {
  if (call !== 'txn') return false;
  return [...request.success, ...request.failure].some((op) => op.request?.$case === 'requestTxn');
}

/** All operations of a transaction, nested ones included. */
function opsOf({ success, failure }: TxnRequest): readonly RequestOp['request'][] {
  return [...success, ...failure].flatMap(({ request }) =>
    request?.$case === 'requestTxn' ? opsOf(request.value) : [request],
  );
}
