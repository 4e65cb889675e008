/** Generates nested transactions, and removes the operations that have no single correct result. */
import fc from 'fast-check';

import { keySpanOf, type KeySpan } from '../../../models/oracle/naiveModel';
import {
  compares,
  deleteRequests,
  putRequests,
  rangeRequests,
  withoutDefaults,
} from '../../../models/oracle/requests';
import { covers, op, type RequestOf, type TxnInput, type TxnOperation } from '../../../src/history';

const DEPTH_MAX = 3;

const newestRanges = rangeRequests.map(({ key, value }) =>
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

interface WrittenKeys {
  readonly puts: readonly string[];
  readonly deletes: readonly KeySpan[];
}

const noWrites: WrittenKeys = { puts: [], deletes: [] };

/** Returns the transaction without the writes that overlap an earlier write. */
export function withoutOverlaps(txn: TxnInput): TxnInput {
  return filterTxn(txn, noWrites)[0];
}

function filterTxn(txn: TxnInput, before: WrittenKeys): readonly [TxnInput, WrittenKeys] {
  const [success, then] = filterOps(txn.success, before);
  const [failure, otherwise] = filterOps(txn.failure, before);
  const writtenKeys = {
    puts: [...then.puts, ...otherwise.puts],
    deletes: [...then.deletes, ...otherwise.deletes],
  };
  return [{ compare: txn.compare, success, failure }, writtenKeys];
}

function filterOps(
  ops: readonly TxnOperation[],
  before: WrittenKeys,
): readonly [readonly TxnOperation[], WrittenKeys] {
  const keptOps: TxnOperation[] = [];
  let { puts, deletes } = before;
  for (const item of ops) {
    if (item.f === 'put') {
      if (puts.includes(item.key) || deletes.some((span) => covers(span, item.key))) continue;
      puts = [...puts, item.key];
    } else if (item.f === 'delete') {
      if (puts.some((key) => covers(keySpanOf(item), key))) continue;
      deletes = [...deletes, keySpanOf(item)];
    } else if (item.f === 'txn') {
      const [txn, writtenKeys] = filterTxn(item.value, { puts, deletes });
      ({ puts, deletes } = writtenKeys);
      keptOps.push(op.txn(txn));
      continue;
    }
    keptOps.push(item);
  }
  return [keptOps, { puts, deletes }];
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
  const deduplicated = withoutDoubleDeletes(isNested ? withoutOverlaps(txn) : txn);
  return isNested ? withoutReadsOf(writtenSpans(deduplicated), deduplicated) : deduplicated;
}

/** Drops deletes that overlap an earlier delete, even one in another branch. */
function withoutDoubleDeletes(txn: TxnInput): TxnInput {
  const deletedSpans: KeySpan[] = [];
  return filtered(txn, (op) => {
    if (op.f !== 'delete') return true;
    if (deletedSpans.some((span) => overlap(span, keySpanOf(op)))) return false;
    deletedSpans.push(keySpanOf(op));
    return true;
  });
}

function withoutReadsOf(written: readonly KeySpan[], txn: TxnInput): TxnInput {
  return filtered(txn, (op) => {
    return op.f !== 'range' || !written.some((span) => overlap(span, keySpanOf(op)));
  });
}

function writtenSpans({ success, failure }: TxnInput): readonly KeySpan[] {
  return [...success, ...failure].flatMap((op): readonly KeySpan[] => {
    if (op.f === 'txn') return writtenSpans(op.value);
    return op.f === 'range' ? [] : [keySpanOf(op)];
  });
}

function filtered(txn: TxnInput, keeps: (op: TxnOperation) => boolean): TxnInput {
  const list = (ops: readonly TxnOperation[]): readonly TxnOperation[] =>
    ops
      .filter(keeps)
      .map((op) => (op.f === 'txn' ? { ...op, value: filtered(op.value, keeps) } : op));
  return { ...txn, success: list(txn.success), failure: list(txn.failure) };
}

/** Whether two intervals may have a key in common. */
function overlap(a: KeySpan, b: KeySpan): boolean {
  return covers(b, a.key) || covers(a, b.key);
}
