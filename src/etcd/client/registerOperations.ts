/**
 * Workload operations that treat each key as a register: read, write and compare-and-set.
 *
 * | f     | value      | request                                 | completion                   |
 * |-------|------------|-----------------------------------------|------------------------------|
 * | read  |            | Range                                   | ok: the value, null if none  |
 * | write | v          | Put                                     | ok                           |
 * | cas   | [from, to] | Txn: value equal (from null: no key yet) | ok, or fail with rev and mod |
 *
 * Values are stored as JSON, so that numbers stay numbers. A cas that found a different value is
 * `fail` without an error: unlike a rejected request, it observed the register at `rev`.
 */
import { kvsOf, op } from '../../history';
import { get } from './kvOperations';
import { keyOf, OperationError, type Perform } from './operation';

export const performRegister: Perform = (by, operation) => {
  const { f, value } = operation;
  const key = keyOf(operation);
  const encode = (content: unknown): string => {
    if (content !== null && content !== undefined) return JSON.stringify(content);
    throw new OperationError(operation, 'a register cannot be set to null or undefined');
  };
  if (f === 'read') return get(by, key, decodeRegister);
  if (f === 'write')
    return by.complete(op.put(key, encode(value)), ({ revision: mod }) => ({ value, mod }));
  if (f !== 'cas') throw new OperationError(operation, 'expected read, write or cas');
  if (!Array.isArray(value) || value.length !== 2)
    throw new OperationError(operation, 'the value of a cas must be [from, to]');
  const [from, to] = value as [unknown, unknown];
  const cas = op.txn({
    compare: [
      from === null ? op.compare(key, 'create', 0) : op.compare(key, 'value', encode(from)),
    ],
    success: [op.put(key, encode(to))],
    failure: [op.range(key)],
  });
  return by.complete(cas, ({ value: { succeeded, results }, revision }) =>
    succeeded ? { value, mod: revision } : { type: 'fail', mod: kvsOf(results[0])[0]?.mod ?? 0 },
  );
};

/** Parses a stored JSON value. A non-JSON value from another client is returned unchanged. */
export function decodeRegister(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
}
