/**
 * The state of the etcd model: versioned keys, revisions and transactions.
 *
 * `evaluate` returns the expected response and the changes of a request without mutating the state;
 * `commit` builds the next state, copying the key map but sharing each key's versions. Strings are
 * ordered by UTF-16 code units, which matches etcd's byte order for ASCII keys.
 */

import type {
  Compare,
  DeleteInput,
  EtcdKeyValue,
  EtcdOutput,
  LeaseInput,
  Operation,
  PutInput,
  RangeInput,
  RangeOutput,
  TxnInput,
  TxnOperation,
  TxnOutput,
} from '../../src/history';
import type { EtcdInitialContents } from './etcdInitialContents';
import { ModelError } from '../modelError';
import type { SortedKeys } from './sortedKeys';

/** The change that one revision made to a key. */
export interface Version {
  readonly mod: number;
  /** The key-value pair at this revision; undefined if the revision deleted the key. */
  readonly kv: EtcdKeyValue | undefined;
}

export interface EtcdState {
  readonly revision: number;
  /** Reads below this revision are rejected; 0 before the first compaction. */
  readonly compacted: number;
  readonly keys: ReadonlyMap<string, readonly Version[]>;
  /** Optional sorted index of the existing keys. Without it, ranges scan all keys. */
  readonly existing?: SortedKeys | undefined;
  /** Known initial contents of a store that was not empty when the history began. */
  readonly past?: EtcdInitialContents;
}

/** The store before the first operation. */
export function initialState(revision: number, past?: EtcdInitialContents): EtcdState {
  const keys = new Map<string, readonly Version[]>();
  for (const kv of past?.keys ?? []) keys.set(kv.key, [{ mod: kv.mod, kv }]);
  return { revision, compacted: 0, keys, ...(past && { past }) };
}

/** Whether the key's initial state is unknown, so that it may have existed before the history. */
function mayExist({ past, keys }: EtcdState, key: string): boolean {
  return past?.isWhole === false && !keys.has(key);
}

/** The new kv of each key that changes; undefined where it is deleted. */
export type Changes = ReadonlyMap<string, EtcdKeyValue | undefined>;

export interface Evaluation {
  /** The expected response; undefined when the store would reject the request. */
  readonly output: EtcdOutput | undefined;
  readonly changes: Changes;
}

const noChanges: Changes = new Map();

/** No store accepts transactions nested this deeply, so such a history is invalid. */
const DEPTH_MAX = 16;

/** A view of a store with the changes that a transaction made so far. */
class Draft {
  readonly changes = new Map<string, EtcdKeyValue | undefined>();

  constructor(readonly state: EtcdState) {}

  get(key: string): EtcdKeyValue | undefined {
    return this.changes.has(key) ? this.changes.get(key) : currentOf(this.state, key);
  }

  /** The existing keys of a range, in order. */
  range(key: string, end: string | undefined): readonly EtcdKeyValue[] {
    if (end === undefined || end === '') {
      const kv = this.get(key);
      return kv === undefined ? [] : [kv];
    }
    const { existing, keys } = this.state;
    if (existing !== undefined && this.changes.size === 0) {
      return existing.range(key, end).map((name) => this.get(name)!);
    }
    const names = new Set([...(existing?.range(key, end) ?? keys.keys()), ...this.changes.keys()]);
    return [...names]
      .filter((name) => name >= key && (end === '\0' || name < end))
      .sort()
      .flatMap((name) => this.get(name) ?? []);
  }

  put(key: string, { value, lease }: PutInput): void {
    const previousKv = this.get(key);
    const mod = this.state.revision + 1;
    const create = previousKv?.create ?? mod;
    const isUnknown =
      previousKv === undefined ? mayExist(this.state, key) : previousKv.version === undefined;
    const kv = isUnknown
      ? { key, value, mod }
      : { key, value, mod, create, version: (previousKv?.version ?? 0) + 1 };
    this.changes.set(key, hasLease(lease) ? { ...kv, lease } : kv);
  }

  delete(key: string): void {
    // A key that the same transaction created leaves no trace when it is deleted again.
    if (currentOf(this.state, key) === undefined) this.changes.delete(key);
    else this.changes.set(key, undefined);
  }
}

export function hasLease(lease: string | undefined): lease is string {
  return lease !== undefined && lease !== '' && lease !== '0';
}

function currentOf({ keys }: EtcdState, key: string): EtcdKeyValue | undefined {
  return keys.get(key)?.at(-1)?.kv;
}

/** Returns the store at a revision; undefined for a compacted or future revision. */
export function storeAt(state: EtcdState, revision: number): EtcdState | undefined {
  if (revision > state.revision || revision < state.compacted || revision < 0) return undefined;
  if (revision === state.revision) return state;
  const keys = new Map<string, readonly Version[]>();
  for (const [key, versions] of state.keys) {
    const kv = versions.findLast(({ mod }) => mod <= revision)?.kv;
    if (kv !== undefined) keys.set(key, [{ mod: kv.mod, kv }]);
    else if (versions[0]!.mod <= revision) keys.set(key, []);
  }
  // The index lists the keys that exist now, so it does not apply to the past.
  return { ...state, revision, keys, existing: undefined };
}

/** Returns a request's expected response and changes. `at`: revision of a serializable read. */
export function evaluate(state: EtcdState, operation: Operation, at?: number): Evaluation {
  const input = operation.input ?? {};
  switch (operation.f) {
    case 'range': {
      const view = at === undefined ? state : storeAt(state, at);
      const key = keyOf(operation);
      const output = view && evaluateRange(new Draft(view), key, input);
      return { output, changes: noChanges };
    }
    case 'put':
    case 'delete': {
      const draft = new Draft(state);
      const f = operation.f;
      const request = { f, key: keyOf(operation), value: input } as TxnOperation;
      const output = evaluateOperation(draft, request, 0);
      return { output, changes: draft.changes };
    }
    case 'txn': {
      const draft = new Draft(state);

      const output = evaluateTxn(draft, txnOf(operation), 0, operation.output);
      return { output, changes: output === undefined ? noChanges : draft.changes };
    }
    case 'leaseGrant':
      return { output: {}, changes: noChanges };
    case 'leaseRevoke': {
      const draft = new Draft(state);
      for (const key of state.existing?.range('', '\0') ?? state.keys.keys()) {
        if (draft.get(key)?.lease === (input as LeaseInput).lease) draft.delete(key);
      }
      return { output: {}, changes: draft.changes };
    }
    default:
      throw new ModelError(operation, `etcd has no operation "${operation.f}"`);
  }
}

function keyOf(operation: Operation): string {
  if (operation.key === undefined) throw new ModelError(operation, `a ${operation.f} has no key`);
  return operation.key;
}

/** Returns the validated input of a txn operation. */
export function txnOf(operation: Operation): TxnInput {
  const txn = operation.input as Partial<TxnInput> | null | undefined;
  const { compare, success, failure } = txn ?? {};
  if (!Array.isArray(compare) || !Array.isArray(success) || !Array.isArray(failure)) {
    throw new ModelError(operation, 'the value of a txn is not {compare, success, failure}');
  }
  return txn as TxnInput;
}

function evaluateRange(draft: Draft, key: string, input: RangeInput): RangeOutput | undefined {
  const { end, limit = 0, revision = 0, keysOnly = false, countOnly = false } = input;
  let view = draft;
  if (revision > 0) {
    const past = storeAt(draft.state, revision);
    if (past === undefined) return undefined;
    view = new Draft(past);
  }
  const allKvs = view.range(key, end);
  const limitedKvs = countOnly ? [] : limit > 0 ? allKvs.slice(0, limit) : allKvs;
  const kvs = keysOnly ? limitedKvs.map((kv) => ({ ...kv, value: '' })) : limitedKvs;
  // The count is unknown: the store may hold pre-existing keys that no response showed.
  if (draft.state.past?.isWhole === false && (countOnly || limit > 0))
    return { kvs, count: Number.NaN, more: true };
  return { kvs, count: allKvs.length, more: !countOnly && allKvs.length > kvs.length };
}

function evaluateOperation(
  draft: Draft,
  operation: TxnOperation,
  depth: number,
  response?: unknown,
): EtcdOutput | undefined {
  switch (operation.f) {
    case 'range':
      return evaluateRange(draft, operation.key, operation.value);
    case 'put':
      draft.put(operation.key, operation.value);
      return {};
    case 'delete': {
      const { end }: DeleteInput = operation.value ?? {};
      const deleted = draft.range(operation.key, end);
      for (const { key } of deleted) draft.delete(key);
      return { deleted: deleted.length };
    }
    case 'txn':
      return evaluateTxn(draft, operation.value, depth + 1, response);
  }
}

/** Runs a transaction; returns undefined if one of its reads, and so the txn, is rejected. */
function evaluateTxn(
  draft: Draft,
  txn: TxnInput,
  depth: number,
  response: unknown,
): TxnOutput | undefined {
  if (depth > DEPTH_MAX) throw new Error(`a transaction is nested deeper than ${DEPTH_MAX}`);
  const { succeeded: claimed = false, results: outputs } = (response ?? {}) as Partial<TxnOutput>;
  // Etcd decides all comparisons, nested ones too, before it changes anything.
  const before = depth === 0 ? draft : new Draft(draft.state);
  // If the key's initial state is unknown, trust the outcome in the response.
  const succeeded = txn.compare.every((compare) =>
    isComparisonUnknown(before, compare) ? claimed : isSatisfied(before, compare),
  );
  const results: EtcdOutput[] = [];
  for (const operation of succeeded ? txn.success : txn.failure) {
    const result = evaluateOperation(draft, operation, depth, outputs?.[results.length]);
    if (result === undefined) return undefined;
    results.push(result);
  }
  return { succeeded, results };
}

function isComparisonUnknown({ state, changes }: Draft, { key, end, target }: Compare): boolean {
  if (state.past?.isWhole !== false || end !== undefined || changes.has(key)) return false;
  const kv = currentOf(state, key);
  if (kv === undefined) return mayExist(state, key);
  return (target === 'version' || target === 'create') && kv[target] === undefined;
}

/**
 * Whether all keys of a comparison satisfy it. A missing key has version, revisions and lease 0;
 * every comparison of its value fails, even `notEqual`.
 */
function isSatisfied(draft: Draft, compare: Compare): boolean {
  const kvs = draft.range(compare.key, compare.end);
  if (kvs.length > 0) return kvs.every((kv) => compareHolds(operandOf(kv, compare), compare));
  if (compare.target === 'value') return false;
  return compareHolds(compare.target === 'lease' ? '0' : 0, compare);
}

function operandOf(kv: EtcdKeyValue, { target }: Compare): number | string {
  return target === 'lease' ? (kv.lease ?? '0') : (kv[target] ?? 0);
}

function compareHolds(actual: number | string, { target, result, value }: Compare): boolean {
  const [left, right] =
    target === 'value'
      ? [String(actual), String(value)]
      : target === 'lease'
        ? [BigInt(actual), BigInt(value)]
        : [Number(actual), Number(value)];
  switch (result) {
    case 'equal':
      return left === right;
    case 'notEqual':
      return left !== right;
    case 'greater':
      return left > right;
    case 'less':
      return left < right;
  }
}

/** Returns the store after the changes, which all get the next revision. */
export function commit(state: EtcdState, changes: Changes): EtcdState {
  if (changes.size === 0) return state;
  const keys = new Map(state.keys);
  const revision = state.revision + 1;
  for (const [key, kv] of changes) keys.set(key, [...(keys.get(key) ?? []), { mod: revision, kv }]);
  return { ...state, revision, keys };
}
