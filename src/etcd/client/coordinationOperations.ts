/**
 * Workload operations for lease-based locks with fencing. The data is in `LOCK.data`.
 *
 * | f               | value           | requests                                 | ok value       |
 * |-----------------|-----------------|------------------------------------------|----------------|
 * | acquire         | LeaseGrantInput | LeaseGrant; Txn: no key yet, then put    | AcquireOutput  |
 * | guarded         | GuardedInput    | Txn: created at the fence, then put data | {}             |
 * | release         | ReleaseInput    | LeaseRevoke, or Txn: delete at the fence | {}             |
 *
 * A holder's fencing token is the revision that created its lock key. It increases with each
 * holder, and the store itself rejects writes from an earlier holder.
 */
import { op, type LeaseGrantInput, type RequestOf, type TxnOperation } from '../../history';
import { isConflict, keyOf, type Perform } from './operation';
import { failedRead } from './outcome';

export interface AcquireOutput {
  readonly fence: number;
  readonly lease: string;
  readonly ttlSeconds: number;
}

export interface GuardedInput {
  readonly fence: number;
  readonly value: string;
}

export interface ReleaseInput {
  readonly fence: number;
  readonly lease: string;
  readonly by: 'revoke' | 'delete';
}

const acquire: Perform = async (by, operation) => {
  const { ttlSeconds } = operation.value as LeaseGrantInput;
  const granted = await by.client.leaseGrant({ ttlSeconds }, by.options);
  // Even if the grant took effect, no lock key was written, so the acquire certainly failed.
  if (granted.type !== 'ok') return failedRead(granted);
  const { lease } = granted.value;
  const key = keyOf(operation);
  const completion = await by.complete(ifCreatedAt(key, 0, op.put(key, lease, { lease })), (txn) =>
    txn.value.succeeded ? { value: { fence: txn.revision, ...granted.value } } : { type: 'fail' },
  );
  if (isConflict(completion)) await by.client.leaseRevoke(lease, by.options);
  return completion;
};

const guarded: Perform = (by, operation) => {
  const { fence, value } = operation.value as GuardedInput;
  const key = keyOf(operation);
  const write = ifCreatedAt(key, fence, op.put(`${key}.data`, value));
  return by.complete(write, (txn) => (txn.value.succeeded ? { value: {} } : { type: 'fail' }));
};

const release: Perform = (performer, operation) => {
  const { fence, lease, by } = operation.value as ReleaseInput;
  const done = () => ({ value: {} });
  if (by === 'revoke') return performer.complete({ f: 'leaseRevoke', value: { lease } }, done);
  const key = keyOf(operation);
  return performer.complete(ifCreatedAt(key, fence, op.delete(key)), done);
};

export const lockOperations = new Map(Object.entries({ acquire, guarded, release }));

function ifCreatedAt(key: string, revision: number, write: TxnOperation): RequestOf<'txn'> {
  return op.txn({ compare: [op.compare(key, 'create', revision)], success: [write] });
}
