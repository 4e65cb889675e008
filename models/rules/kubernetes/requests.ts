/** Interprets operations as Kubernetes requests: conditional writes, and reads of objects. */

import type {
  DeleteOutput,
  Operation,
  PutInput,
  RangeInput,
  RangeOutput,
  TxnInput,
  TxnOutput,
} from '../../../src/history';
import { isFiltered, isSorted } from '../rangeOptions';

/** A transaction that changes one object, or a plain put or delete of one. */
export interface ObjectWrite {
  readonly operation: Operation;
  readonly key: string;
  /** The new value of the object; null for a deletion. */
  readonly value: string | null;
  readonly lease: string | undefined;
  /** The expected mod revision (0 for a missing object); undefined if there is no guard. */
  readonly guard: number | undefined;
  /** The revision of the change; 0 if it is unknown or nothing changed. */
  readonly rev: number;
  /** Whether the write was applied, failed its comparison, or got no response. */
  readonly outcome: 'done' | 'refused' | 'unknown';
  /** For a deletion: whether the response says that no key was deleted. */
  readonly deletedNothing: boolean;
}

/** The objects of a range as one response returned them. */
export interface ObjectView {
  readonly operation: Operation;
  readonly key: string;
  readonly end: string | undefined;
  readonly limit: number;
  readonly isSorted: boolean;
  readonly isFiltered: boolean;
  /** The revision of the snapshot. */
  readonly revision: number;
  /** Whether the request read the latest state rather than an explicit revision. */
  readonly isNewest: boolean;
  readonly output: RangeOutput;
}

/** The key that API servers use to coordinate compaction. It is not checked as an object. */
export const COMPACTION_KEY = 'compact_rev_key';

/** Whether the operation is a range request, streamed or not. */
export function isList({ f }: Operation): boolean {
  return f === 'range' || f === 'rangeStream';
}

/** Parses a write of one object; undefined if Kubernetes would not send it. */
export function writeOf(operation: Operation): ObjectWrite | undefined {
  const { f, input, output, outcome, rev = 0 } = operation;
  const txn = f === 'txn' ? (input as TxnInput) : undefined;
  const [action, another] = txn?.success ?? [{ f, key: operation.key, value: input }];
  if (outcome === 'fail' || another || (action?.f !== 'put' && action?.f !== 'delete'))
    return undefined;
  const { key } = action;
  const { value = null, lease, end } = (action.value ?? {}) as Partial<PutInput & RangeInput>;
  if (key === undefined || key === COMPACTION_KEY) return undefined;
  if (!txn && (end !== undefined || (f === 'put' && value === null))) return undefined;
  const [test, second] = txn?.compare ?? [];
  const isGuard = !second && test?.target === 'mod' && test.result === 'equal' && test.key === key;
  const { succeeded = !txn, results = [output] } = (output ?? {}) as Partial<TxnOutput>;
  return {
    operation,
    key,
    value,
    lease,
    rev,
    guard: isGuard ? Number(test.value) : undefined,
    outcome: outcome === 'info' ? 'unknown' : succeeded ? 'done' : 'refused',
    deletedNothing: (results[0] as DeleteOutput | null | undefined)?.deleted === 0,
  };
}

/** Returns the objects that a response shows; undefined if it shows no complete values. */
export function objectViewOf(operation: Operation): ObjectView | undefined {
  if (operation.outcome !== 'ok') return undefined;
  const isTxn = operation.f === 'txn';
  const { key, input, output } = isTxn ? readOfFailedGuard(operation) : operation;
  if (!(isTxn || isList(operation)) || key === undefined || key === COMPACTION_KEY)
    return undefined;
  const { end, limit = 0, revision: requested = 0, ...flags } = (input ?? {}) as RangeInput;
  const isUnusable =
    flags.keysOnly || flags.countOnly || (isTxn ? requested > 0 : flags.serializable);
  // Kubernetes ignores the header of a conflict, so only the object itself dates such a response.
  const newest = isTxn && !end ? (output as RangeOutput).kvs[0]?.mod : operation.rev;
  const revision = requested > 0 ? requested : (newest ?? 0);
  if (isUnusable || revision === 0) return undefined;
  const isNewest = isTxn || requested === 0;
  const selection = { limit, isSorted: isSorted(flags), isFiltered: isFiltered(flags) };
  return { operation, key, end, ...selection, revision, isNewest, output: output as RangeOutput };
}

/** Returns the read of the current object in a transaction whose comparison failed. */
function readOfFailedGuard({ input, output }: Operation): Partial<Operation> {
  const [read, another] = (input as TxnInput).failure;
  const { succeeded, results } = output as TxnOutput;
  if (succeeded || another || read?.f !== 'range' || !('kvs' in (results[0] ?? {}))) return {};
  return { key: read.key, input: read.value, output: results[0] };
}

/** Whether a response reveals if the key exists; a truncated list ends at its last object. */
export function viewCoversKey(view: ObjectView, key: string): boolean {
  const { key: from, end, limit, output } = view;
  const isTruncated = limit > 0 && output.kvs.length >= limit;
  if (view.isFiltered || (view.isSorted && isTruncated))
    return output.kvs.some((kv) => kv.key === key);
  if (end === undefined || end === '') return key === from;
  if (key < from || (end !== '\0' && key >= end)) return false;
  const last = output.kvs.at(-1)?.key;
  return !isTruncated || last === undefined || key <= last;
}

export function nameOfView({ operation, key, end, revision, isNewest }: ObjectView): string {
  if (operation.f === 'txn') return `the response to a failed write of ${key}`;
  const request = end === undefined || end === '' ? `a get of ${key}` : `a list from ${key}`;
  return isNewest ? `${request} at revision ${revision}` : `${request} as of revision ${revision}`;
}
