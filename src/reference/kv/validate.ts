/**
 * Validates requests without looking at the state, in the same order as etcd. An invalid request
 * gets the same error as from etcd, before it reaches the log.
 *
 * The state machine repeats these checks at apply time, except for the operation limit: members may
 * be configured with different limits, but a log entry must have the same effect on all of them.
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
  checkIntervals(request.success);
  checkIntervals(request.failure);
}

function checkTxnLists(request: TxnRequest, opsMax: number): void {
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
  readonly puts: Set<Key>;
  readonly deletes: Interval[];
}

/** The half-open key range [from, to). */
interface Interval {
  readonly from: Key;
  readonly to: Key;
}

/**
 * Rejects operations in which two puts, or a put and a delete, may touch the same key. The two
 * branches of a nested transaction are mutually exclusive, so they may share keys. Two etcd quirks
 * are kept: a nested put is not checked against the deletes of later nested transactions, and a
 * delete with the range end '\0' conflicts with nothing, because the end is compared literally. A
 * key can therefore still change twice in one revision.
 */
function checkIntervals(ops: readonly RequestOp[]): WrittenKeys {
  const deletes: Interval[] = [];
  for (const op of ops) if (op.kind === 'deleteRange') deletes.push(intervalOf(op.request));
  const puts = new Set<Key>();
  for (const op of ops) {
    if (op.kind !== 'txn') continue;
    const onSuccess = checkIntervals(op.request.success);
    const onFailure = checkIntervals(op.request.failure);
    for (const key of onSuccess.puts) addPut(key, puts, deletes);
    for (const key of onFailure.puts) {
      if (onSuccess.puts.has(key)) rejectIfDeleted(key, deletes);
      else addPut(key, puts, deletes);
    }
    deletes.push(...onSuccess.deletes, ...onFailure.deletes);
  }
  for (const op of ops) if (op.kind === 'put') addPut(op.request.key, puts, deletes);
  return { puts, deletes };
}

function addPut(key: Key, puts: Set<Key>, deletes: readonly Interval[]): void {
  if (puts.has(key)) throw kvErrors.duplicateKey();
  rejectIfDeleted(key, deletes);
  puts.add(key);
}

function rejectIfDeleted(key: Key, deletes: readonly Interval[]): void {
  for (const { from, to } of deletes) {
    if (from <= key && key < to) throw kvErrors.duplicateKey();
  }
}

function intervalOf({ key, rangeEnd }: DeleteRangeRequest): Interval {
  return { from: key, to: rangeEnd === '' ? `${key}\0` : rangeEnd };
}

/** Whether a transaction has only range operations (no nested ones), so it can skip the log. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.kind === 'range');
}
