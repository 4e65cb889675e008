/** Generates nested transactions, and removes the operations that have no single correct result. */
import fc from 'fast-check';

import { keySpanOf } from '../../../models/oracle/naiveModel';
import {
  compares,
  deleteRequests,
  putRequests,
  rangeRequests,
  withoutDefaults,
} from '../../../models/oracle/requests';
import {
  covers,
  leavesOf,
  op,
  type RequestOf,
  type TxnInput,
  type TxnOperation,
} from '../../../src/history';

const DEPTH_MAX = 3;

export const newestRanges = rangeRequests.map(({ key, value }) =>
  op.range(key, withoutDefaults({ ...value, revision: 0 })),
);

/** Generates a nested transaction whose two branches are equally likely to have operations. */
function nested(depth: number): fc.Arbitrary<RequestOf<'txn'>> {
  const operation = fc.oneof(
    { weight: 4, arbitrary: putRequests },
    { weight: 2, arbitrary: newestRanges },
    { weight: 1, arbitrary: deleteRequests },
    ...(depth < DEPTH_MAX ? [{ weight: 3, arbitrary: nested(depth + 1) }] : []),
  );
  const ops = fc.array(operation, { maxLength: 3 });
  const compare = fc.array(compares, { maxLength: 2 });
  return fc.record({ compare, success: ops, failure: ops }).map((txn) => op.txn(txn));
}

export const transactions = nested(1);

type Leaf = RequestOf<'range' | 'put' | 'delete'>;

/** Returns the transaction without the writes that overlap an earlier write of their branch. */
export function withoutOverlaps(txn: TxnInput, before: readonly Leaf[] = []): TxnInput {
  const hits = (write: Leaf, put: Leaf): boolean =>
    write.f !== 'range' && put.f === 'put' && covers(keySpanOf(write), put.key);
  const branch = (ops: readonly TxnOperation[]): readonly TxnOperation[] => {
    const kept: TxnOperation[] = [];
    for (const item of ops) {
      const earlier = [...before, ...(kept.flatMap(leavesOf) as Leaf[])];
      if (item.f === 'txn') kept.push(op.txn(withoutOverlaps(item.value, earlier)));
      else if (!earlier.some((other) => hits(other, item) || hits(item, other))) kept.push(item);
    }
    return kept;
  };
  return { compare: txn.compare, success: branch(txn.success), failure: branch(txn.failure) };
}

/**
 * Removes the operations of a transaction whose result depends on an unspecified execution order.
 *
 * "For transactions with nested TXNs, the order of execution is not specified" (etcd's API
 * guarantees, 3.7). Modifying a key twice is also forbidden, though etcd sometimes accepts it. In
 * both cases a correct store may differ from etcd, so neither is sent to a live cluster. Without
 * nesting, operations run in list order and need no other restriction.
 */
export function withoutUnspecifiedOrder(txn: TxnInput): TxnInput {
  const isNested = [...txn.success, ...txn.failure].some(({ f }) => f === 'txn');
  const deletes: Leaf[] = [];
  // A delete is dropped even if the earlier one that it overlaps is in another branch.
  const distinct = filtered(isNested ? withoutOverlaps(txn) : txn, (leaf) => {
    if (leaf.f !== 'delete') return true;
    return !overlapsAny(leaf, deletes) && deletes.push(leaf) > 0;
  });
  if (!isNested) return distinct;
  const writes = leavesOf(op.txn(distinct)).filter(({ f }) => f !== 'range') as Leaf[];
  return filtered(distinct, (leaf) => leaf.f !== 'range' || !overlapsAny(leaf, writes));
}

function filtered(txn: TxnInput, keeps: (leaf: Leaf) => boolean): TxnInput {
  const list = (ops: readonly TxnOperation[]): readonly TxnOperation[] =>
    ops
      .filter((item) => item.f === 'txn' || keeps(item))
      .map((item) => (item.f === 'txn' ? op.txn(filtered(item.value, keeps)) : item));
  return { ...txn, success: list(txn.success), failure: list(txn.failure) };
}

function overlapsAny(leaf: Leaf, others: readonly Leaf[]): boolean {
  return others.some((one) => covers(keySpanOf(one), leaf.key) || covers(keySpanOf(leaf), one.key));
}

/** Whether a transaction has an operation in either branch. */
export function hasOperations({ success, failure }: TxnInput): boolean {
  return success.length + failure.length > 0;
}
