/**
 * Arbitraries for etcd requests that are likely to collide: few keys with shared prefixes and
 * extreme bytes, unusual ranges, small revisions, nested transactions and missing leases.
 */

import fc from 'fast-check';
import {
  op,
  type Compare,
  type RangeOption,
  type RequestOf,
  type TxnOperation,
  type Write,
} from '../../src/history';
import { noOperation } from './naiveModel';

export function weighted<T>(
  ...choices: readonly (readonly [weight: number, arbitrary: fc.Arbitrary<T>])[]
): fc.Arbitrary<T> {
  return fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));
}

const oddKeys = ['\0', 'a\0', 'a\0\0', 'a\0\udcff', 'a\x01', 'a\udcff', '\udcff', '\udcff\udcff'];

export const keys = weighted(
  [30, fc.constantFrom('a', 'b', 'ab', 'c')],
  [10, fc.constantFrom(...oddKeys)],
  [1, fc.constant('')],
);

/** Range ends, including the special ones: single key, open-ended and prefix. */
export const rangeEnds = fc.oneof(
  { weight: 6, arbitrary: fc.constant('') },
  { weight: 3, arbitrary: fc.constant('\0') },
  { weight: 6, arbitrary: keys },
  { weight: 1, arbitrary: fc.constantFrom('b', 'c', 'd', '\udcff\udcff\udcff') },
);

const revisions = weighted([6, fc.constant(0)], [6, fc.nat(25)], [1, fc.constant(-1)]);

export const values = fc
  .oneof(
    { weight: 5, arbitrary: fc.uint8Array({ maxLength: 3, max: 3 }) },
    { weight: 1, arbitrary: fc.uint8Array({ maxLength: 200 }) },
  )
  .map((bytes) =>
    String.fromCharCode(...Array.from(bytes, (byte) => (byte < 0x80 ? byte : 0xdc00 + byte))),
  );

const LEASE_MIN = String(-(2n ** 63n));
const leaseIds = fc.constantFrom('0', '0', '0', '0', '1', '2', LEASE_MIN);
const rarely = fc.integer({ min: 0, max: 7 }).map((n) => n === 0);
const revisionBounds = fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, fc.nat(20));

/** A range request for all keys at the current revision. */
export const rangeOfAllKeys = op.range('\0', { end: '\0' });

const defaults: Readonly<Record<string, string>> = {
  sortOrder: 'none',
  sortTarget: 'key',
  lease: '0',
};

/** Drops options that have their default value, so that shrunk requests stay short. */
export function withoutDefaults<Options extends object>(options: Options): Partial<Options> {
  const kept = Object.entries(options).filter(([name, value]) => value && value !== defaults[name]);
  return Object.fromEntries(kept) as Partial<Options>;
}

export const rangeRequests = fc
  .record({
    key: keys,
    end: rangeEnds,
    limit: fc.constantFrom(0, 0, 0, 1, 2, 3, -1),
    revision: revisions,
    sortOrder: fc.constantFrom('none', 'none', 'ascend', 'descend'),
    sortTarget: fc.constantFrom('key', 'key', 'key', 'version', 'create', 'mod', 'value'),
    keysOnly: rarely,
    countOnly: rarely,
    minModRevision: revisionBounds,
    maxModRevision: revisionBounds,
    minCreateRevision: revisionBounds,
    maxCreateRevision: revisionBounds,
  } satisfies Record<'key' | Exclude<RangeOption, 'serializable'>, unknown>)
  .map(({ key, ...input }) => op.range(key, withoutDefaults(input)));

export const putRequests = fc
  .record({
    key: keys,
    value: values,
    lease: leaseIds,
    prevKv: fc.boolean(),
    ignoreValue: rarely,
    ignoreLease: rarely,
    sloppy: rarely,
  })
  .map(({ sloppy: allowsInvalid, key, value, ...options }) => {
    const lease = options.ignoreLease && !allowsInvalid ? '0' : options.lease;
    const text = options.ignoreValue && !allowsInvalid ? '' : value;
    return op.put(key, text, withoutDefaults({ ...options, lease }));
  });

export const deleteRequests = fc
  .record({
    key: keys,
    end: rangeEnds,
    prevKv: fc.boolean(),
  })
  .map(({ key, ...input }) => op.delete(key, withoutDefaults(input)));

const compareResults = fc.constantFrom('equal', 'greater', 'less', 'notEqual');

const comparing = <Target, Value>(target: fc.Arbitrary<Target>, value: fc.Arbitrary<Value>) =>
  fc.record({ result: compareResults, target, key: keys, end: rangeEnds, value });

export const compares: fc.Arbitrary<Compare> = fc.oneof(
  comparing(fc.constantFrom('version', 'create', 'mod'), fc.nat(6)),
  comparing(fc.constant('value'), values),
  comparing(fc.constant('lease'), leaseIds),
);

const txnRequests = fc.letrec<{ txn: RequestOf<'txn'>; op: TxnOperation }>((tie) => ({
  txn: fc
    .record(
      {
        compare: fc.array(compares, { maxLength: 2 }),
        success: fc.array(tie('op'), { maxLength: 4, depthIdentifier: 'txn' }),
        failure: fc.array(tie('op'), { maxLength: 3, depthIdentifier: 'txn' }),
      },
      { noNullPrototype: true },
    )
    .map((txn) => op.txn(txn)),
  op: fc.oneof(
    { depthIdentifier: 'txn', maxDepth: 3 },
    { weight: 6, arbitrary: putRequests },
    { weight: 4, arbitrary: rangeRequests },
    { weight: 3, arbitrary: deleteRequests },
    { weight: 3, arbitrary: tie('txn') },
    { weight: 1, arbitrary: fc.constant(noOperation) },
  ),
})).txn;

const compactions = fc.record({ revision: revisions, physical: fc.boolean() });
const grants = fc.record({
  f: fc.constant('leaseGrant'),
  lease: fc.constantFrom('0', '1', '1', '2', '2', LEASE_MIN),
  ttlSeconds: fc.constantFrom(1, 60, 9_000_000_000, 9_000_000_001),
});
const revocations = fc.record({
  f: fc.constant('leaseRevoke'),
  lease: fc.constantFrom('1', '2', '3', LEASE_MIN),
});

export const writeRequests: Readonly<Record<Write['f'], fc.WeightedArbitrary<Write>>> = {
  put: { weight: 12, arbitrary: putRequests },
  delete: { weight: 5, arbitrary: deleteRequests },
  txn: { weight: 8, arbitrary: txnRequests },
  compact: { weight: 3, arbitrary: compactions.map((value) => ({ f: 'compact', value })) },
  leaseGrant: { weight: 4, arbitrary: grants.map(({ f, ...value }) => ({ f, value })) },
  leaseRevoke: { weight: 1, arbitrary: revocations.map(({ f, ...value }) => ({ f, value })) },
};
