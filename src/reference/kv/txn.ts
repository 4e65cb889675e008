/**
 * Runs transactions in three passes, as etcd does: evaluate all comparisons (including nested ones)
 * on the initial state; validate the chosen operations, puts first; then execute them in order.
 *
 * Validation depends only on the state, and a rejection discards the whole write set, so a
 * transaction that reads a compacted revision has no effect on any member.
 */

import { compareBytes, noBytes } from '../bytes/byteStrings';
import { isTombstone, leaseKey, versionPrefix } from './layout';
import type { OrderedStore } from './store/orderedStore';
import { keyRange, PastSource, readRange, toKeyValue, type VersionSource } from './reads';
import { kvErrors } from './kvErrors';
import {
  NO_LEASE,
  type Compare,
  type DeleteRangeRequest,
  type DeleteRangeResult,
  type KeyValue,
  type OpResult,
  type PutRequest,
  type PutResult,
  type RangeRequest,
  type RangeResult,
  type RequestOp,
  type Revision,
  type TxnRequest,
  type TxnResult,
} from './types';
import type { WriteSet } from './writeSet';

/** The state that a transaction begins with. */
export interface TxnBase extends Revisions {
  readonly store: OrderedStore;
  readonly newest: VersionSource;
}

/** The range of readable revisions: from `compacted` to `revision`. */
export interface Revisions {
  readonly revision: Revision;
  readonly compacted: Revision;
}

/** Executes the operations of a transaction. */
export interface TxnActions {
  range(request: RangeRequest): RangeResult;
  put(request: PutRequest): PutResult;
  deleteRange(request: DeleteRangeRequest): DeleteRangeResult;
}

/** The branch that a transaction takes, and those of its nested transactions by their index. */
interface TxnPath {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  readonly nested: ReadonlyMap<number, TxnPath>;
}

/** Runs a transaction. If it throws KvError, the caller must discard all effects of `actions`. */
export function runTxn(base: TxnBase, actions: TxnActions, request: TxnRequest): TxnResult {
  const path = choosePath(base.newest, request);
  checkPuts(base, path);
  checkRanges(base, path);
  return execute(actions, path);
}

/** Throws KvError if `revision` is compacted or in the future. */
export function checkRevision(state: Revisions, revision: Revision): void {
  if (revision > 0) checkRevisionInTxn(state, revision);
}

/**
 * Checks the revision of a range inside a transaction. The server no longer logs negative ones,
 * but those in the logs of earlier releases must stay rejected after a compaction.
 */
function checkRevisionInTxn(state: Revisions, revision: Revision): void {
  if (revision === 0) return;
  if (revision > state.revision) throw kvErrors.futureRevision();
  if (revision < state.compacted) throw kvErrors.compacted();
}

function choosePath(source: VersionSource, request: TxnRequest): TxnPath {
  const succeeded = request.compare.every((compare) => evaluateCompare(source, compare));
  const ops = succeeded ? request.success : request.failure;
  const nested = new Map<number, TxnPath>();
  ops.forEach((op, index) => {
    if (op.kind === 'txn') nested.set(index, choosePath(source, op.request));
  });
  return { succeeded, ops, nested };
}

function checkPuts(base: TxnBase, path: TxnPath): void {
  path.ops.forEach((op, index) => {
    if (op.kind === 'txn') checkPuts(base, path.nested.get(index)!);
    if (op.kind !== 'put') return;
    const { key, ignoreValue, ignoreLease, lease } = op.request;
    if (ignoreValue || ignoreLease) {
      const newest = base.newest.newest(versionPrefix(key));
      if (newest === undefined || isTombstone(newest.record)) throw kvErrors.keyNotFound();
    }
    if (lease !== NO_LEASE && base.store.get(leaseKey(lease)) === undefined) {
      throw kvErrors.leaseNotFound();
    }
  });
}

function checkRanges(base: TxnBase, path: TxnPath): void {
  path.ops.forEach((op, index) => {
    if (op.kind === 'txn') checkRanges(base, path.nested.get(index)!);
    if (op.kind === 'range') checkRevisionInTxn(base, op.request.revision);
  });
}

function execute(actions: TxnActions, path: TxnPath): TxnResult {
  const responses = path.ops.map((op, index): OpResult => {
    switch (op.kind) {
      case 'range':
        return actions.range(op.request);
      case 'put':
        return actions.put(op.request);
      case 'deleteRange':
        return actions.deleteRange(op.request);
      case 'txn':
        return execute(actions, path.nested.get(index)!);
      case 'none':
        throw kvErrors.keyNotFound();
    }
  });
  return { kind: 'txn', succeeded: path.succeeded, responses };
}

/** The zero values that etcd compares against when a key does not exist. */
const absentKey: KeyValue = {
  key: '',
  createRevision: 0,
  modRevision: 0,
  version: 0,
  value: noBytes,
  lease: NO_LEASE,
};

/** All keys in the range must satisfy the comparison. Comparing a missing key's value fails. */
function evaluateCompare(source: VersionSource, compare: Compare): boolean {
  let allMatch = true;
  let hasKeys = false;
  source.scanLive(keyRange(compare.key, compare.rangeEnd), (prefix, storeKey, load) => {
    hasKeys = true;
    allMatch = satisfiesCompare(compare, toKeyValue({ prefix, storeKey, record: load() }));
    return allMatch;
  });
  if (hasKeys) return allMatch;
  return compare.target !== 'value' && satisfiesCompare(compare, absentKey);
}

function satisfiesCompare(compare: Compare, kv: KeyValue): boolean {
  const order = orderOf(compare, kv);
  switch (compare.result) {
    case 'equal':
      return order === 0;
    case 'notEqual':
      return order !== 0;
    case 'greater':
      return order > 0;
    case 'less':
      return order < 0;
  }
}

function orderOf(compare: Compare, kv: KeyValue): number {
  switch (compare.target) {
    case 'version':
      return kv.version - compare.operand;
    case 'create':
      return kv.createRevision - compare.operand;
    case 'mod':
      return kv.modRevision - compare.operand;
    case 'value':
      return compareBytes(kv.value, compare.operand);
    case 'lease':
      return kv.lease < compare.operand ? -1 : kv.lease > compare.operand ? 1 : 0;
  }
}

/** Returns the actions for a write transaction, which reads its own writes. */
export function writeActions(base: TxnBase, writes: WriteSet): TxnActions {
  return {
    put: (request) => writes.put(request),
    deleteRange: (request) => writes.deleteRange(request),
    range: (request) =>
      readRange(request.revision > 0 ? viewAtRevision(base, request.revision) : writes, request),
  };
}

/** Returns the actions for a read-only transaction. */
export function readActions(base: TxnBase): TxnActions {
  const rejectWrite = (): never => {
    throw new Error('a read-only transaction tried to write');
  };
  return {
    put: rejectWrite,
    deleteRange: rejectWrite,
    range: (request) => readRange(viewAtRevision(base, request.revision), request),
  };
}

/** Returns a view of the store at a validated revision; 0 or less means the newest. */
export function viewAtRevision(base: TxnBase, revision: Revision): VersionSource {
  const isPast = revision > 0 && revision < base.revision;
  return isPast ? new PastSource(base.store, revision) : base.newest;
}
