/**
 * Workload operations on a map of strings: get, put, append and delete.
 *
 * | f      | value | request                                    | completion                  |
 * |--------|-------|--------------------------------------------|-----------------------------|
 * | get    |       | Range                                      | ok: the value, null if none |
 * | put    | text  | Put                                        | ok                          |
 * | delete |       | DeleteRange                                | ok                          |
 * | append | text  | Range, then Txn guarded by mod revision    | ok, or fail                 |
 *
 * etcd has no append, so a guarded transaction makes it atomic. If the key changed since it was
 * read, the append definitely had no effect and is recorded as `fail`. It is not retried.
 */
import { op } from '../../history';
import { isConflict, keyOf, OperationError, type Perform, type Performer } from './operation';
import { failedRead } from './outcome';

export const performKv: Perform = async (by, operation) => {
  const { f, value } = operation;
  const key = keyOf(operation);
  if (f === 'get') return get(by, key);
  if (f === 'delete') return by.complete(op.delete(key), () => ({}));
  if (f !== 'put' && f !== 'append')
    throw new OperationError(operation, 'expected get, put, append or delete');
  if (typeof value !== 'string') throw new OperationError(operation, 'the value must be a string');
  if (f === 'put') return by.complete(op.put(key, value), ({ revision: mod }) => ({ value, mod }));
  const read = await by.client.range({ key }, by.options);
  if (read.type !== 'ok') return failedRead(read);
  const [kv] = read.value.kvs;
  const compare = [op.compare(key, 'mod', kv?.mod ?? 0)];
  const success = [op.put(key, (kv?.value ?? '') + value)];
  const completion = await by.complete(op.txn({ compare, success }), (txn) =>
    txn.value.succeeded ? { value, mod: txn.revision } : { type: 'fail' },
  );
  return isConflict(completion) ? { type: 'fail', error: 'modified while appending' } : completion;
};

/** Reads a key. `decode` converts the stored string to the value that is recorded. */
export function get(by: Performer, key: string, decode = (text: string): unknown => text) {
  return by.complete(op.range(key), ({ value }) => {
    const [kv] = value.kvs;
    return { value: kv === undefined ? null : decode(kv.value), mod: kv?.mod ?? 0 };
  });
}
