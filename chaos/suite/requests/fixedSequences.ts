/** The fixed sequences, which run before the random ones. */
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import { op } from '../../../src/history';
import type { SequenceStep } from './steps';

const basicSteps: readonly SequenceStep[] = [
  op.put('a', '1'),
  op.put('b', '1'),
  op.put('a', '2'),
  op.delete('b'),
  op.put('c', '1'),
  { f: 'compact', value: { revision: 4, physical: true } },
  rangeOfAllKeys,
];

/** A few puts and a delete, which run first so that even a very short test has keys to read. */
const basicWrites: readonly SequenceStep[] = basicSteps.filter(
  ({ f }) => f === 'put' || f === 'delete',
);

/** Two sequences of puts, a delete and a compaction; the second ends with a restart. */
export const basicSequences: readonly (readonly SequenceStep[])[] = [
  basicSteps,
  [...basicSteps, { f: 'restart' }],
];

// The shortest sequences for defects that released versions of etcd have. They run before the
// random ones, so that every seed finds these defects, and with the same counterexample.

const deleteAll = op.delete('\0', { end: '\0' });
const afterDeleteAll = (put: ReturnType<typeof op.put>): readonly SequenceStep[] => [
  op.put('a', '1'),
  op.txn({ success: [deleteAll, put] }),
];

/** Sequences in which a transaction deletes and rewrites a key (etcd-io/etcd#22445, #22376). */
const rewrittenKeys: readonly (readonly SequenceStep[])[] = [
  afterDeleteAll(op.put('a', '1', { ignoreLease: true })),
  afterDeleteAll(op.put('a', '', { ignoreValue: true })),
  [...afterDeleteAll(op.put('a', '1')), { f: 'compact', value: { revision: 3, physical: true } }],
];

/** Sequences in which only one member rejects a transaction (etcd-io/etcd#18667). */
const rejectedWrites: readonly (readonly SequenceStep[])[] = [
  [op.txn({ success: [op.put('a', '1'), op.range('a', { revision: 5 })] })],
];

/** A keys-only read of a key that has a lease (etcd-io/etcd#22209). */
export const leasedKeyRead: readonly SequenceStep[] = [
  { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 120 } },
  op.put('a', '1', { lease: '1' }),
  op.range('a', { keysOnly: true }),
];

const call = (rpc: string, request: object): SequenceStep => ({ f: 'call', rpc, request });
const key = Buffer.from('a');
const grant = (perm: object | undefined): SequenceStep =>
  call('roleGrantPermission', { name: 'a', perm });

/** Call sequences that crash etcd only in this order, which `edgeCaseCalls` may not produce. */
const multiCallCrashes: readonly (readonly SequenceStep[])[] = [
  [
    call('roleAdd', { name: 'a' }),
    grant({ permType: 0, key, rangeEnd: Buffer.alloc(0) }),
    grant(undefined),
  ],
];

/** The sequences with which each search begins. */
export const fixedSequences = {
  durability: [...basicSequences, ...rewrittenKeys],
  calls: multiCallCrashes,
  responses: [basicWrites, leasedKeyRead],
  agreement: [basicWrites, ...rejectedWrites],
} as const;
