/** Extracts the writes and reads of an operation in one form, whichever workload sent it. */

import {
  covers,
  executedBy,
  type DeleteOutput,
  type EtcdOutput,
  type Operation,
  type RangeOutput,
  type RequestOf,
  type TxnInput,
  type TxnOperation,
  type TxnOutput,
} from '../../../src/history';
import { writeOf } from '../kubernetes/requests';
import { completeUpTo } from '../rangeOptions';
import { storedValueOf } from '../../etcd/replay';
import { isDeclinedCompaction } from '../responseShape';
import { isLinearizable } from '../revisions';

/** One put or deletion that an operation requested. */
export interface WriteAttempt {
  readonly operation: Operation;
  readonly key: string;
  /** The end of a deleted range. */
  readonly end?: string | undefined;
  /** The value as the store holds it, or the appended text; null for a deletion. */
  readonly text: string | null;
  /** The value as the workload wrote it. */
  readonly value: unknown;
  readonly isLeased: boolean;
  /** Whether the write was acknowledged (`done`), rejected or left without a response. */
  readonly outcome: 'done' | 'rejected' | 'indeterminate';
  /** For a deletion: whether the response says that it removed a key. */
  readonly hasDeleted?: boolean;
}

const outcomes = { ok: 'done', fail: 'rejected', info: 'indeterminate' } as const;

export function attemptsOf(operation: Operation): readonly WriteAttempt[] {
  const { f, key = '', input, output } = operation;
  const outcome = outcomes[operation.outcome];
  const isStructured = typeof input === 'object' && input !== null;
  if (f === 'txn' || f === 'delete' || (f === 'put' && isStructured)) {
    const request = { f, key, value: input ?? {} } as TxnOperation;
    return attemptsIn(operation, request, outcome, output as EtcdOutput | undefined);
  }
  if (!/^(?:write|put|append|cas)$/.test(f)) return [];
  const value: unknown = f === 'cas' ? (Object(input) as unknown[])[1] : input;
  if (value === undefined || value === null) return [];
  return [{ operation, key, text: storedValueOf(value), value, isLeased: false, outcome }];
}

function attemptsIn(
  operation: Operation,
  { f, key = '', value: input }: TxnOperation,
  outcome: WriteAttempt['outcome'],
  output: EtcdOutput | undefined,
): readonly WriteAttempt[] {
  if (f === 'range') return [];
  const base = { operation, key, outcome, isLeased: false };
  if (f === 'put') {
    const { value, lease = '0', ignoreValue, ignoreLease = false } = input;
    if (typeof value !== 'string' || ignoreValue) return [];
    return [{ ...base, text: value, value, isLeased: ignoreLease || Number(lease) !== 0 }];
  }
  if (f === 'delete') {
    const hasDeleted = (Object(output) as DeleteOutput).deleted > 0;
    return [{ ...base, end: input.end, text: null, value: null, hasDeleted }];
  }
  const { success = [], failure = [] } = input as Partial<TxnInput>;
  const { succeeded, results = [] } = Object(output) as Partial<TxnOutput>;
  const writesIn = (branch: readonly TxnOperation[], isTaken: boolean): readonly WriteAttempt[] =>
    branch.flatMap((inner, i) =>
      outcome === 'done' && !isTaken
        ? attemptsIn(operation, inner, 'rejected', undefined)
        : attemptsIn(operation, inner, outcome, results[i]),
    );
  return [...writesIn(success, succeeded === true), ...writesIn(failure, succeeded === false)];
}

/** Returns the mod revision that a guarded write expects; 0 means the key must be absent. */
export function guardOf(operation: Operation): number | undefined {
  return operation.f === 'txn' ? writeOf(operation)?.guard : undefined;
}

/** Whether an operation may have changed something. */
export function mayWrite(operation: Operation): boolean {
  if (/^(?:read|get|range|rangeStream)$/.test(operation.f)) return false;
  return operation.f !== 'txn' || attemptsOf(operation).length > 0;
}

export interface ReturnedKey {
  readonly key: string;
  /** The key's value; undefined if the response has only its revision. */
  readonly value: string | undefined;
  /** Mod revision; 0 where it was not recorded. */
  readonly mod: number;
}

/** The keys of a range as one response returned them. */
export interface ReadView {
  readonly operation: Operation;
  readonly key: string;
  readonly end: string | undefined;
  readonly kvs: readonly ReturnedKey[];
  /** The response lists every existing key up to this one; null if it covers the whole range. */
  readonly completeUpTo: string | null;
  /** `current` is linearizable, `any` may be stale, and `past` read an explicit revision. */
  readonly state: 'current' | 'any' | 'past';
}

export function viewsOf(operation: Operation): readonly ReadView[] {
  const { f, key = '', input, output, outcome, mod } = operation;
  const state = isLinearizable(operation) ? 'current' : 'any';
  const single = { operation, key, end: undefined, completeUpTo: null, state } as const;
  // A compare-and-set that did not match returns the revision of the key that it found.
  if (f === 'cas' && outcome === 'fail' && mod !== undefined) {
    return [{ ...single, kvs: mod === 0 ? [] : [{ key, value: undefined, mod }] }];
  }
  if (outcome !== 'ok') return [];
  if (f === 'read' || f === 'get') {
    const isMissing = output === null || output === undefined;
    return [
      { ...single, kvs: isMissing ? [] : [{ key, value: storedValueOf(output), mod: mod ?? 0 }] },
    ];
  }
  if (f !== 'txn' && !f.startsWith('range')) return [];
  if (f === 'txn' && isDeclinedCompaction(input, output)) return [];
  return executedBy({ f: f === 'txn' ? f : 'range', key, input, output }).flatMap((one) =>
    one.f === 'range' && Array.isArray(one.result.kvs) ? rangeView(single, one, one.result) : [],
  );
}

function rangeView(
  { operation, state }: Pick<ReadView, 'operation' | 'state'>,
  { key, value: input }: RequestOf<'range'>,
  output: Partial<RangeOutput>,
): ReadView {
  const { end, revision = 0, keysOnly } = input;
  const kvs = (output.kvs ?? []).map((kv) => {
    return { key: kv.key, value: keysOnly ? undefined : kv.value, mod: kv.mod };
  });
  const view = {
    operation,
    key,
    end: end || undefined,
    kvs,
    completeUpTo: completeUpTo(input, output),
  };
  return { ...view, state: revision > 0 ? 'past' : state };
}

/** Whether the response reveals if the key exists: it is in range and not cut off by a limit. */
export function coversKey(view: ReadView, key: string): boolean {
  return covers(view, key) && (view.completeUpTo === null || key <= view.completeUpTo);
}
