/** Generators of requests. They share a few keys, leases and users, so that they collide. */
import fc from 'fast-check';
import type { RuleChange } from '../../../models/etcd/accessRules';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import * as oracle from '../../../models/oracle/requests';
import { weighted } from '../../../models/oracle/requests';
import { MIB } from '../../../src/base/helpers/sizes';
import { mapFields, op, type TxnOperation } from '../../../src/history';
import { create, remove, update, withoutRead } from '../../../src/etcd/kubernetes/requests';
import { rpcs, rpcsByService } from '../calls/rpcs';
import { extremeMessages, simplerMessages } from '../calls/text';
import { alarmNames, inspections } from '../format/requestShapes';
import { reads, withoutLeadBytes } from './sequences';
import { newestRanges, withoutOverlaps } from './transactions';
import type { Limits } from '../format/flags';
import {
  passwords,
  LONG_TTL_SECONDS,
  NOBODY,
  SHORT_LEASE,
  type Request,
  type RequestStep,
  type Step,
  type StepOf,
} from '../format/plan';

type Requests = fc.Arbitrary<Request>;

/** Generates true once in `count` times. */
export const oneIn = (count: number): fc.Arbitrary<boolean> =>
  fc.nat(count - 1).map((n) => n === 0);

/**
 * Generates a size in one of several orders of magnitude, since stores work in batches of unknown
 * sizes. Each order costs ten times as much as the one before, and is half as likely.
 */
export function sizes(min: number, orderCount: number): fc.Arbitrary<number> {
  const orders = Array.from({ length: orderCount }, (_, i) => {
    const own = fc.integer({ min: min * 10 ** i, max: min * 10 ** (i + 1) });
    return [2 ** (orderCount - i), own] as const;
  });
  return weighted(...orders);
}

const key = fc.constantFrom('a', 'b', 'ab', 'c');
const value = fc.constantFrom('1', '2', '3');
export const lease = fc.constantFrom('1', '1', '2');
export const userNames = fc.constantFrom('u1', 'u1', 'u2');
/** Key ranges that are not empty. */
export const span = fc.constantFrom(
  ...['a', 'a', 'b', 'ab', 'c'].map((from) => ({ key: from, end: '' })),
  ...['\0', 'a', 'b'].flatMap((from) => ['\0', 'c'].map((end) => ({ key: from, end }))),
  { key: 'a', end: 'b' },
);
/** Mostly a recent revision, sometimes an early or a future one. */
const revision = weighted([6, fc.integer({ min: -4, max: -1 })], [1, fc.constantFrom(1, 2, 3, 99)]);

export const plainPut = fc.tuple(key, value).map(([name, text]) => op.put(name, text));
export const plainOperation = weighted<TxnOperation>(
  [5, plainPut],
  [3, span.map(({ key: from, end }) => op.range(from, oracle.withoutDefaults({ end })))],
  [2, span.map(({ key: from, end }) => op.delete(from, oracle.withoutDefaults({ end })))],
);

/** An operation with any of its options, except for a past revision or an invalid lease. */
const richOperation = weighted<TxnOperation>(
  [3, oracle.putRequests],
  [2, newestRanges],
  [1, oracle.deleteRequests],
).map((request) =>
  mapFields(request, { value: withoutLeadBytes, lease: (id) => (id === '2' ? id : '1') }),
);

const operation = weighted([3, plainOperation], [2, richOperation]);

const newestReads = reads.filter(({ value: options }) => options.revision === undefined);

/** A streamed range has no sort order and no filters. */
const streamedRanges: Requests = fc
  .record({ span, limit: fc.constantFrom(0, 0, 1, 2, 15), keysOnly: oneIn(4), countOnly: oneIn(6) })
  .map(({ span: { key: from, end }, ...options }) => {
    return { f: 'rangeStream', key: from, value: oracle.withoutDefaults({ end, ...options }) };
  });

export const keyRequests: Requests = weighted<Request>(
  [20, operation],
  [4, newestReads],
  [1, streamedRanges],
  [1, span.map(({ key: from, end }) => op.range(from, { end, serializable: true }))],
);

const compare = oracle.compares.map((one) =>
  mapFields(one, { value: withoutLeadBytes, lease: () => '1' }),
);

/** Generates transactions. Half only wrap an operation, which must not change its effect. */
function transactionsOf(operations: fc.Arbitrary<TxnOperation>): fc.Arbitrary<TxnOperation> {
  const list = (maxLength: number) => fc.array(operations, { maxLength });
  const whole = fc.record({
    compare: fc.array(compare, { maxLength: 1 }),
    success: list(3),
    failure: list(2),
  });
  return weighted(
    [4, operations.map((only) => op.txn({ success: [only] }))],
    [3, whole.map((txn) => op.txn(withoutOverlaps(txn)))],
    [1, whole.map((txn) => op.txn(txn))],
  );
}

export const transactions: Requests = transactionsOf(operation);

export const nestedTransactions: Requests = transactionsOf(
  weighted([2, transactionsOf(operation)], [1, operation]),
);

export const compactions: Requests = fc
  .record({ revision, physical: fc.boolean() })
  .map((input) => ({ f: 'compact', value: { ...input } }));

export const pastReads = fc
  .tuple(span, revision)
  .map(([{ key: from, end }, at]) => op.range(from, oracle.withoutDefaults({ end, revision: at })));

export const pastReadsInTransactions: Requests = transactionsOf(fc.oneof(pastReads, operation));

export const leasedPut = (id: fc.Arbitrary<string>) =>
  fc.tuple(key, value, id).map(([name, text, chosen]) => op.put(name, text, { lease: chosen }));

const leaseCalls = (id: fc.Arbitrary<string>): Requests =>
  fc
    .tuple(id, fc.boolean())
    .chain(([chosen, keys]) =>
      fc.constantFrom<Request>(
        { f: 'leaseKeepAlive', value: { lease: chosen } },
        { f: 'leaseTimeToLive', value: { lease: chosen, keys } },
        { f: 'leaseRevoke', value: { lease: chosen } },
      ),
    );

export const leaseRequests: Requests = weighted<Request>(
  [3, leasedPut(lease)],
  [1, leasedPut(lease).map((put) => op.txn({ success: [put] }))],
  [4, leaseCalls(lease)],
  [1, lease.map((id) => ({ f: 'leaseGrant', value: { lease: id, ttlSeconds: LONG_TTL_SECONDS } }))],
  [1, fc.constant({ f: 'leaseLeases', value: {} })],
);

export const shortLeaseRequests: Requests = weighted(
  [3, leasedPut(fc.constant(SHORT_LEASE)) as Requests],
  [1, leaseCalls(fc.constant(SHORT_LEASE))],
);

export const watchRequests: fc.Arbitrary<StepOf<'watch'>> = fc
  .record({
    span,
    revision: fc.oneof(fc.constant(0), revision),
    prevKv: fc.boolean(),
    progressNotify: oneIn(4),
    fragment: oneIn(4),
    filters: fc.constantFrom([], [], [], ['noput'], ['nodelete']),
  })
  .map(({ span: { key: from, end }, ...options }) => {
    return { f: 'watch', key: from, value: oracle.withoutDefaults({ end, ...options }) };
  });

export const access = (change: RuleChange & { readonly password?: string }): Request => ({
  f: 'access',
  value: change,
});

const permission = fc
  .tuple(fc.constantFrom('read', 'write', 'readwrite'), span)
  .map(([kind, { key: from, end }]) => ({ access: kind, key: from, rangeEnd: end }));

export const grants: Requests = fc
  .tuple(userNames, permission)
  .map(([role, granted]) => access({ change: 'grantPermission', role, permission: granted }));

/** A permission can be revoked only by its exact range, which two draws seldom share. */
export const revokedGrants: fc.Arbitrary<readonly Request[]> = fc
  .record({ role: userNames, permission })
  .map((fields) =>
    (['grantPermission', 'revokePermission'] as const).map((change) =>
      access({ change, ...fields }),
    ),
  );

const anyNames = weighted([4, userNames], [1, fc.constant(NOBODY)]);

export const accessRequests: Requests = fc
  .record({ user: anyNames, role: anyNames, permission, password: fc.constantFrom(...passwords) })
  .chain(({ user, role, password, ...rest }) =>
    fc.constantFrom<Request>(
      access({ change: 'grantPermission', role, ...rest }),
      access({ change: 'revokePermission', role, ...rest }),
      access({ change: 'changePassword', user, password }),
      access({ change: 'grantRole', user, role }),
      access({ change: 'revokeRole', user, role }),
      access({ change: 'addUser', user }),
      access({ change: 'deleteUser', user }),
      access({ change: 'addRole', role }),
      access({ change: 'deleteRole', role }),
      access({ change: 'revokeRole', user: ROOT_ROLE, role: ROOT_ROLE }),
      access({ change: 'deleteUser', user: ROOT_ROLE }),
      { f: 'login', value: { name: user, password } },
      { f: 'userGet', value: { name: user } },
      { f: 'roleGet', value: { name: role } },
    ),
  );

export const maintenanceRequests: Requests = fc
  .constantFrom(...inspections, 'defragment')
  .map((f) => ({ f }));

export const alarms = fc.constantFrom(...alarmNames, 'NOSPACE');

/** A scan that reads more keys than this could exceed its time limit on a correct store. */
const SCANNED_KEYS_MAX = 200_000;

export const scans = (keyCount = 0): Requests =>
  fc
    .constantFrom(...[1, 2, 20, 100].filter((times) => times * keyCount <= SCANNED_KEYS_MAX))
    .map((times) => ({ f: 'scan', value: { times } }));

/** Generates requests just within and just beyond the limits of the store. */
export function requestsAtLimits({ txnOps, requestBytes }: Limits): fc.Arbitrary<readonly Step[]> {
  const wide = fc.tuple(fc.constantFrom(-1, 0, 1), plainOperation, fc.nat(2));
  const transaction = wide.map(([excess, first, shape]): Request => {
    const others = Array.from({ length: txnOps + excess - 1 }, () => op.range('a'));
    const success = [first, ...others];
    if (shape === 0) return op.txn({ success: [op.txn({ success })] });
    const conditions = success.map(() => op.compare('a', 'version', 0, { result: 'notEqual' }));
    return op.txn(shape === 1 ? { success } : { compare: conditions, success: [first] });
  });
  const put = fc
    .tuple(plainPut, fc.constantFrom(-1_000, -1_000, -30, 1, 600_000))
    .map(([plain, excess]) => [{ ...plain, padding: requestBytes + excess }, plain]);
  // A huge value is overwritten at once, or every later read would have to carry it.
  const isHuge = requestBytes > MIB;
  return weighted<readonly Step[]>(
    [isHuge ? 2 : 1, transaction.map((step) => [step])],
    [1, put.map((steps) => (isHuge ? steps : steps.slice(0, 1)))],
  );
}

export const largePuts: fc.Arbitrary<RequestStep> = fc
  .tuple(plainPut, sizes(500, 3))
  .map(([request, padding]) => ({ ...request, padding }));

/** Writes more keys than a store reads, sorts or streams in one batch. */
export const manyPuts: Requests = fc
  .tuple(value, sizes(10, 1))
  .map(([text, length]) =>
    op.txn({ success: Array.from({ length }, (_, i) => op.put(`b${i}`, i % 3 ? text : '0')) }),
  );

/** Makes many revisions, which a store compacts, and sends to a late watch, in batches. */
export const bursts: fc.Arbitrary<readonly Step[]> = fc
  .tuple(plainPut, plainPut, sizes(1, 3))
  .map(([first, second, times]) => [first, second].map((put) => ({ ...put, times, atOnce: 50 })));

/** Generates a call of these RPCs: at random, with few fields, or with one at an extreme. */
const callsOf = (names: readonly string[]): Requests =>
  fc
    .tuple(fc.constantFrom(...names), fc.nat(2), fc.array(fc.nat(), { minLength: 24 }))
    .chain(([rpc, variant, picks]) =>
      rpcs[rpc]!.requests.map((drawn): Request => {
        // Most random messages are rejected for one of their fields, which hides all the others.
        const plainer = (message: object, pick: number): object =>
          pickFrom(simplerMessages(message), pick) ?? message;
        const base = variant === 0 ? drawn : picks.slice(picks[0]! % 24).reduce(plainer, drawn);
        const extreme = variant === 2 ? pickFrom(extremeMessages(base), picks[1]!) : undefined;
        return { f: 'call', rpc, request: extreme?.[1] ?? base };
      }),
    );

/** Generates calls of any RPCs, or of two services, so that they build on each other. */
export const rawCalls: fc.Arbitrary<readonly Request[]> = fc
  .oneof(
    fc.constant(rpcsByService),
    fc.subarray([...rpcsByService], { minLength: 2, maxLength: 2 }),
  )
  .chain((services) =>
    fc.array(callsOf(services.flat()), { minLength: 10, maxLength: 60, size: 'max' }),
  );

function pickFrom<T>(items: readonly T[], pick: number): T | undefined {
  return items[pick % items.length];
}

/** The keys of the Kubernetes profile are objects in one folder. */
export const objectList = op.range('objects/', { end: 'objects0' });
const objectKey = fc.constantFrom('objects/a', 'objects/a', 'objects/b', 'objects/c');
const recent = fc.constantFrom(-1, -1, -2, -3);

const listOf = (key: string, options: object): typeof objectList =>
  op.range(key, { ...objectList.value, ...oracle.withoutDefaults(options) });

/** Kubernetes streams a list since 1.37, unless it is a page with a selector. */
const bothLists = (key: string, options: object): readonly Request[] => [
  listOf(key, options),
  { ...listOf(key, options), f: 'rangeStream' },
];

/** Generates the reads and guarded writes of a Kubernetes API server. */
export const objectRequests: Requests = fc
  .tuple(objectKey, value, recent, fc.nat(2))
  .chain(([name, text, mod, limit]) =>
    fc.constantFrom<Request>(
      ...[1, 2].map(() => create(name, text)),
      ...[update(name, mod, text), remove(name, mod)].flatMap((one) => [one, withoutRead(one)]),
      update(name, limit === 0 ? 0 : mod, text),
      // The watch of one object begins with a get that has no limit.
      op.range(name, limit === 0 ? { limit } : {}),
      ...bothLists(objectList.key, { limit }),
      listOf(objectList.key, { countOnly: true }),
    ),
  );

/** Generates a get, a list and a later page of a list, each at a past revision. */
export const pastObjectReads: Requests = fc
  .tuple(objectKey, fc.integer({ min: -6, max: -1 }), fc.nat(2))
  .chain(([name, at, limit]) =>
    fc.constantFrom<Request>(
      op.range(name, { revision: at }),
      ...bothLists(objectList.key, { limit, revision: at }),
      ...bothLists(`${name}\0`, { limit, revision: at }),
    ),
  );

export const objectCompactions: Requests = recent.map((at) => ({
  f: 'compact',
  value: { revision: at },
}));

/** Kubernetes never renews or revokes a lease. It gives an update a new one. */
export const leasedObjects: Requests = fc
  .tuple(objectKey, value, recent, lease)
  .chain(([name, text, mod, id]) =>
    fc.constantFrom<Request>(
      create(name, text, id),
      ...[mod, mod, 0].map((guard) => update(name, guard, text, id)),
    ),
  );

/** A watch of Kubernetes always names its first revision. The cache of 1.38 omits `prevKv`. */
export const objectWatches: Requests = fc
  .tuple(recent, fc.boolean(), fc.option(objectKey, { freq: 2 }), fc.boolean())
  .map(([at, progressNotify, name, isNewest]) => {
    const range = name === null ? { ...objectList.value, progressNotify } : {};
    const prevKv = !(isNewest && progressNotify && name === null);
    const options = oracle.withoutDefaults({ ...range, prevKv, revision: at });
    return { f: 'watch', key: name ?? objectList.key, value: options };
  });
