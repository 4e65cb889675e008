/**
 * Validates requests without looking at the state, in the same order as etcd. An invalid request
 * gets the same error as from etcd, before it reaches the log.
 *
 * The state machine repeats only `checkTxnLists` without a limit, because a log entry must keep its
 * effect: members may have different limits, and earlier releases logged some overlapping writes.
 */

import { kvErrors } from './kvErrors';
import {
  NO_LEASE,
  type DeleteRangeRequest,
  type Key,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from './types';

/** Maximum number of operations or comparisons in one transaction; etcd's default. */
export const TXN_OPS_MAX = 128;

/** etcd's limit on a lease's TTL. */
export const LEASE_TTL_SECONDS_MAX = 9_000_000_000;

/** Throws KvError if the request is invalid. */
export function checkRange(request: RangeRequest): void {
  if (request.key === '') throw kvErrors.emptyKey();
}

/** Throws KvError if the request is invalid. */
export function checkPut(request: PutRequest): void {
  if (request.key === '') throw kvErrors.emptyKey();
  if (request.ignoreValue && request.value.length > 0) throw kvErrors.valueProvided();
  if (request.ignoreLease && request.lease !== NO_LEASE) throw kvErrors.leaseProvided();
}

/** Throws KvError if the request is invalid. */
export function checkDeleteRange(request: DeleteRangeRequest): void {
  if (request.key === '') throw kvErrors.emptyKey();
}

/** Throws KvError if the TTL is too large. */
export function checkLeaseGrant(ttlSeconds: number): void {
  if (ttlSeconds > LEASE_TTL_SECONDS_MAX) throw kvErrors.leaseTtlTooLarge();
}

/**
 * Throws KvError if the transaction is invalid. `opsMax` (default 128, as in etcd) limits each of
 * `compare`, `success` and `failure`. A nested transaction gets what its parent has not used.
 */
export function checkTxn(request: TxnRequest, opsMax: number = TXN_OPS_MAX): void {
  checkTxnLists(request, opsMax);
  writtenBy({ kind: 'txn', request });
}

/** Throws KvError if a list is too long, or has an invalid operation. */
export function checkTxnLists(request: TxnRequest, opsMax: number): void {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (ops > opsMax) throw kvErrors.tooManyOps();
  for (const compare of request.compare) if (compare.key === '') throw kvErrors.emptyKey();
  for (const op of request.success) checkOp(op, opsMax - ops);
  for (const op of request.failure) checkOp(op, opsMax - ops);
}

function checkOp(op: RequestOp, opsMax: number): void {
  switch (op.kind) {
    case 'range':
      return checkRange(op.request);
    case 'put':
      return checkPut(op.request);
    case 'deleteRange':
      return checkDeleteRange(op.request);
    case 'txn':
      return checkTxnLists(op.request, opsMax);
    case 'none':
      throw kvErrors.keyNotFound();
  }
}

interface WrittenKeys {
  readonly puts: readonly Key[];
  readonly deletes: readonly DeleteRangeRequest[];
}

/** Returns the keys that an operation may write. The branches of a transaction may share keys. */
function writtenBy(op: RequestOp): WrittenKeys {
  if (op.kind === 'put') return { puts: [op.request.key], deletes: [] };
  if (op.kind !== 'txn')
    return { puts: [], deletes: op.kind === 'deleteRange' ? [op.request] : [] };
  const branches = [op.request.success, op.request.failure].map(writtenByBranch);
  return {
    puts: branches.flatMap(({ puts }) => puts),
    deletes: branches.flatMap(({ deletes }) => deletes),
  };
}

/** Rejects operations of which two put the same key, or one puts a key that another deletes. */
function writtenByBranch(ops: readonly RequestOp[]): WrittenKeys {
  const puts = new Set<Key>();
  const deletes: DeleteRangeRequest[] = [];
  for (const written of ops.map(writtenBy)) {
    const isDuplicate =
      written.puts.some((key) => puts.has(key) || deletes.some((one) => isDeleted(key, one))) ||
      written.deletes.some((one) => [...puts].some((key) => isDeleted(key, one)));
    if (isDuplicate) throw kvErrors.duplicateKey();
    for (const key of written.puts) puts.add(key);
    deletes.push(...written.deletes);
  }
  return { puts: [...puts], deletes };
}

function isDeleted(key: Key, { key: from, rangeEnd: end }: DeleteRangeRequest): boolean {
  return end === '' ? key === from : key >= from && (end === '\0' || key < end);
}

/** Whether a transaction has only range operations (no nested ones), so it can skip the log. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.kind === 'range');
}
