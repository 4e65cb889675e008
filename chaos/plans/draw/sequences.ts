/**
 * Generators of client request sequences that use every option. The writes, transactions and leases
 * are those of the reference state machine's tests, with reads in between.
 */
import fc from 'fast-check';
import {
  values,
  weighted,
  withoutDefaults,
  writeRequests,
  compares,
  keys,
  putRequests,
  rangeEnds,
  rangeRequests,
} from '../../../models/oracle/requests';
import {
  isReadOnly,
  leavesOf,
  op,
  mapFields,
  type FieldMappings,
  type RangeInput,
  type Write,
} from '../../../src/history';
import type { Step } from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import {
  hasOperations,
  transactions,
  withoutOverlaps,
  withoutUnspecifiedOrder,
} from './transactions';
import type { Sequence } from '../format/sequence';

/** Lease TTL: long enough to outlast a sequence, short enough to leave nothing behind. */
const TTL_SECONDS = 120;
/** The largest TTL that etcd grants. */
const TTL_SECONDS_MAX = 9_000_000_000;
/** A value for every range option. A new option does not compile until it is added here. */
const readOptions = (
  bound: number,
): Required<Omit<RangeInput, 'end' | 'serializable' | 'sortOrder' | 'sortTarget'>> => ({
  limit: 1 + (bound % 3),
  revision: bound,
  keysOnly: true,
  countOnly: true,
  minModRevision: bound,
  maxModRevision: bound,
  minCreateRevision: bound,
  maxCreateRevision: bound,
});
const optionNames = Object.keys(readOptions(1));
const PARTS_MAX = 24;
const READS_MAX = 6;

/** Replaces UTF-8 lead bytes with 0xff, so that raw bytes are not read back as one character. */
export const withoutLeadBytes = (value: string): string =>
  value.replaceAll(/[\udcc2-\udcf4]/gu, '\udcff');

/** Replaces a negative lease id by 0 (no lease), since these sequences never grant such an id. */
const nonNegativeLease = (id: string): string => (id.startsWith('-') ? '0' : id);

const drawnCommands = weighted<Write>(
  [10, putRequests],
  [4, fc.oneof(writeRequests.delete, writeRequests.leaseGrant, writeRequests.leaseRevoke)],
  [8, transactions],
);

const clientCommands = fc
  .tuple(drawnCommands, fc.nat(4))
  .map(([command, sloppy]): Write => {
    const { f, value } = command;
    if (f === 'leaseGrant') {
      const seconds = value.ttlSeconds <= TTL_SECONDS_MAX ? TTL_SECONDS : value.ttlSeconds;
      return { f, value: { lease: value.lease === '1' ? '1' : '2', ttlSeconds: seconds } };
    }
    if (f !== 'txn' && f !== 'put') return command;
    const plain = mapFields(command, { lease: nonNegativeLease, value: withoutLeadBytes });
    return plain.f === 'put' || sloppy === 0 ? plain : op.txn(withoutOverlaps(plain.value));
  })
  .filter(({ f, value }) => f !== 'txn' || hasOperations(value));

/** Whether a write txn contains a historical read. Before etcd 3.7, replicas can diverge on it. */
export function writesAndReadsThePast(request: Write): boolean {
  const readsThePast = leavesOf(request).some(({ f, value }) => f === 'range' && value.revision);
  return readsThePast && !isReadOnly(request);
}

/** Range reads with at most two options, since more would usually filter out every key. */
export const reads = fc
  .record({
    interval: fc.oneof(
      { weight: 3, arbitrary: fc.constant({ key: '\0', end: '\0' }) },
      { weight: 1, arbitrary: fc.record({ key: keys, end: rangeEnds }) },
    ),
    sortOrder: fc.constantFrom('none', 'none', 'ascend', 'descend'),
    sortTarget: fc.constantFrom('key', 'version', 'create', 'mod', 'value'),
    bound: fc.integer({ min: 1, max: 12 }),
    options: fc.subarray(optionNames, { maxLength: 2 }),
    isSorted: fc.boolean(),
  })
  .map(({ interval: { key, end }, sortOrder, sortTarget, bound, options, isSorted }) => {
    const chosen = Object.entries(readOptions(bound)).filter(([name]) => options.includes(name));
    const order = isSorted ? { sortTarget, sortOrder } : {};
    return op.range(key, withoutDefaults({ end, ...order, ...Object.fromEntries(chosen) }));
  });

/** Transactions with a comparison on a key range, which holds only if all its keys match. */
const rangeComparisons: fc.Arbitrary<Step> = fc
  .record({
    compare: compares,
    key: fc.constantFrom('\0', 'a', 'b'),
    end: fc.constantFrom('', '\0', '\0', 'c'),
  })
  .map(({ compare, key, end }) => {
    const count = op.range('\0', { end: '\0', countOnly: true });
    return op.txn({ compare: [{ ...compare, key, end }], success: [count] });
  });

const readStep = fc.oneof(
  { weight: 3, arbitrary: reads },
  { weight: 1, arbitrary: rangeComparisons },
);

const writeOrReads = weighted<Sequence>(
  [3, clientCommands.filter((write) => !writesAndReadsThePast(write)).map((write) => [write])],
  [2, fc.array(readStep, { minLength: 1, maxLength: READS_MAX })],
);

const grants = ['1', '2'].map((lease): Step => ({
  f: 'leaseGrant',
  value: { lease, ttlSeconds: TTL_SECONDS },
}));

/** Initial puts that overwrite keys, so that sorting by mod and by create revision differ. */
const firstPuts = fc.array(
  fc
    .tuple(fc.constantFrom('a', 'b', 'ab', 'c', 'a\0'), values)
    .map(([key, value]) => op.put(key, withoutLeadBytes(value))),
  { maxLength: 8, size: 'max' },
);

/** Sequences to which every etcd version responds in the same way. */
export const sequences: fc.Arbitrary<Sequence> = fc
  .tuple(
    fc.boolean(),
    firstPuts,
    fc.array(writeOrReads, { minLength: 1, maxLength: PARTS_MAX, size: 'max' }),
  )
  .map(([hasLeases, puts, parts]) => [...(hasLeases ? grants : []), ...puts, ...parts.flat()]);

/** Transactions with a put and a historical read; they fail if the read's revision is missing. */
const conditionalWrites: fc.Arbitrary<Write> = fc
  .record({
    put: putRequests,
    range: rangeRequests,
    revision: fc.integer({ min: 1, max: 5 }),
    isPutFirst: fc.boolean(),
  })
  .map(({ put, range, revision, isPutFirst }) => {
    const read = op.range(range.key, { ...range.value, revision });
    return op.txn({ success: isPutFirst ? [put, read] : [read, put] });
  });

/** Any sequence that a client may send; all members must agree on its effect. */
export const anySequences = fc.array(fc.oneof(conditionalWrites, clientCommands), {
  minLength: 1,
  maxLength: 6,
  size: 'max',
});

/** A key that sorts after every generated key. */
const BEYOND_ALL = '\udcff\udcff\udcff\udcff';

/** Reads all keys that the sequence has written, and no others. */
export const readOwnKeys = op.range('\0', { end: BEYOND_ALL });

/** Replaces empty keys and open range ends, so a faulty store cannot touch other clients' keys. */
export const boundedKeys: FieldMappings = {
  key: (key) => (key === '' ? 'a' : key),
  end: (end) => (end === '\0' ? BEYOND_ALL : end),
};

/** Confines a step to our keys. With bounded ranges, duplicate writes cannot crash etcd. */
export function confineToOwnKeys(step: Step): Step {
  return isTxnOperation(step) ? mapFields(step, boundedKeys) : step;
}

/** Makes a step safe for a live cluster: confined to our keys, with a single correct response. */
export function forLiveCluster(step: Step): Step {
  // A negative id is outside the range that a run may use.
  if (step.f === 'leaseRevoke' && step.value.lease.startsWith('-'))
    return { ...step, value: { lease: '2' } };
  const confined = confineToOwnKeys(step);
  return confined.f === 'txn'
    ? { ...confined, value: withoutUnspecifiedOrder(confined.value) }
    : confined;
}
