/**
 * Arbitrary requests of the whole key-value API: ranges, puts and deletes with their options,
 * nested transactions, compactions and leases. They use four keys and three leases, so that they
 * conflict. Each plan has its own mix, as frequent deletes or compactions would hide other bugs.
 */
import fc from 'fast-check';
import { weighted } from '../../models/oracle/requests';
import type { SimPlan } from '../../src/simulator';
import type {
  PlannedCall,
  PlannedCompare,
  PlannedKeys,
  PlannedRequest,
  PlannedTxnOperation,
} from '../../src/simulator/plan/requests';

/** The keys sort as k0, k1, k10, k2, so one is a prefix of the next. */
const allKeys = [0, 1, 10, 2];
const key = fc.constantFrom(...allKeys);
const lease = fc.constantFrom(1, 2, 3);
/** Most revisions are recent ones. The others may be compacted, or lie in the future. */
const revision = fc.constantFrom(0, -1, -1, -2, -3, -5, -12, 1);
const noOptions = fc.constant({});

function merged<A extends object, B extends object>(a: fc.Arbitrary<A>, b: fc.Arbitrary<B>) {
  return fc.tuple(a, b).map(([left, right]): A & B => ({ ...left, ...right }));
}

function call<const F extends string, Fields extends object>(f: F, fields: fc.Arbitrary<Fields>) {
  return fields.map((drawn) => ({ f, ...drawn }));
}

const oneKey = fc.record({ key });
const keys: fc.Arbitrary<PlannedKeys> = weighted(
  [3, oneKey],
  [1, fc.constant({ key: 0, end: 'last' } as const)],
  [2, fc.record({ key, end: fc.constantFrom(1, 10, 2, 'last') })],
);

const withPrevKv = fc.constantFrom({}, { prevKv: true });
const rangeOptions = weighted<object>(
  [6, noOptions],
  [2, fc.record({ revision })],
  [2, fc.constantFrom({ limit: 1 }, { limit: 2 }, { keysOnly: true }, { countOnly: true })],
);
const range = call('range', merged(keys, rangeOptions));
const remove = call('delete', merged(keys, withPrevKv));
const plainPut = call('put', merged(oneKey, withPrevKv));
const leasedPut = merged(plainPut, fc.record({ lease }));

// The linearizability model lacks the following options, so they stay outside of transactions.
const sorting = fc.record({
  sortOrder: fc.constantFrom('ascend', 'descend'),
  sortTarget: fc.constantFrom('key', 'version', 'create', 'mod', 'value'),
});
const filtering = fc
  .constantFrom('minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision')
  .chain((name) => revision.map((offset) => ({ [name]: offset })));
const unusualRange = merged(
  range,
  fc.oneof(fc.constant({ serializable: true }), sorting, filtering, merged(sorting, filtering)),
);
const keepingPut = fc.oneof(
  merged(fc.oneof(plainPut, leasedPut), fc.constant({ ignoreValue: true })),
  merged(plainPut, fc.constant({ ignoreLease: true })),
);

/** Each of these comparisons holds unless another write comes first. */
const holding = fc.constantFrom(
  { result: 'equal', offset: 0 },
  { result: 'notEqual', offset: 1 },
  { result: 'greater', offset: -1 },
  { result: 'less', offset: 1 },
);
const anyResult = fc.record({
  result: fc.constantFrom('equal', 'notEqual', 'greater', 'less'),
  offset: fc.constantFrom(0, 1, -1),
});
const target = fc.record({ target: fc.constantFrom('mod', 'create', 'version', 'value', 'lease') });
const compare: fc.Arbitrary<PlannedCompare> = merged(
  merged(keys, target),
  fc.oneof(holding, anyResult),
);

function txnOf(operation: fc.Arbitrary<PlannedTxnOperation>, maxLength: number) {
  const branch = fc.array(operation, { maxLength });
  const compares = fc.array(compare, { maxLength: 3 });
  return call('txn', fc.record({ compare: compares, success: branch, failure: branch }));
}

/** Random operations often write a key twice and are rejected, so these write distinct keys. */
const writesThenReads = fc
  .tuple(
    fc.shuffledSubarray(allKeys, { minLength: 1 }),
    fc.array(fc.constantFrom('put', 'put', 'delete'), { minLength: 4, maxLength: 4 }),
    fc.array(range, { minLength: 1, maxLength: 3 }),
  )
  .map(([written, kinds, reads]): PlannedCall => {
    const writes = written.map((one, at) => ({ f: kinds[at]!, key: one }));
    return { f: 'txn', compare: [], success: [...writes, ...reads], failure: [] };
  });

function transactions(put: fc.Arbitrary<PlannedTxnOperation>): fc.Arbitrary<PlannedCall> {
  const leaf = weighted<PlannedTxnOperation>([3, range], [3, put], [1, remove]);
  return txnOf(weighted([8, leaf], [1, txnOf(leaf, 2)]), 4);
}

/** Short leases expire during a run. The others outlive restarts, snapshots and leaders. */
const grant = call('leaseGrant', fc.record({ lease, ttlSeconds: fc.constantFrom(1, 2, 3, 6, 60) }));
const leaseCalls = weighted<PlannedCall>(
  [3, grant],
  [4, leasedPut],
  [4, call('leaseKeepAlive', fc.record({ lease }))],
  [2, call('leaseTimeToLive', fc.record({ lease }))],
  [2, transactions(fc.oneof(plainPut, leasedPut))],
);

/** The calls that a plan may leave out, with their weights. */
const features: readonly (readonly [number, fc.Arbitrary<PlannedCall>])[] = [
  [4, transactions(plainPut)],
  [2, writesThenReads],
  [6, leaseCalls],
  [1, call('leaseRevoke', fc.record({ lease }))],
  [1, remove],
  [1, call('compact', fc.record({ revision }))],
  [2, unusualRange],
  [1, keepingPut],
];
const mixes = fc.tuple(...features.map(() => fc.boolean())).map((isUsed) => {
  const used = features.filter((_, at) => isUsed[at]);
  return weighted<PlannedCall>([4, range], [5, plainPut], ...used);
});

/**
 * Requests up to the load that the simulator chose for a plan's faults. Of twenty clients, some go
 * on while others are stuck.
 */
export function requestsFor(plan: SimPlan): fc.Arbitrary<PlannedRequest[]> {
  return mixes.chain((calls) => {
    const request = fc.record({
      atMs: fc.nat({ max: plan.options.safetyMs }),
      client: fc.nat({ max: 19 }),
      member: fc.integer({ min: 1, max: plan.members }),
      call: calls,
    });
    return fc.array(request, { maxLength: plan.operations.length, size: 'max' });
  });
}
