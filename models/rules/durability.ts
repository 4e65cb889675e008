/**
 * Checks that every acknowledged change is in the final reads, unless a later one replaced it.
 *
 * A change is lost if its revision is above the key's final mod revision. A missing key needs an
 * explaining deletion: an acknowledged one with a higher revision, or an indeterminate one.
 * The finding claims a loss only if values and real time prove it too, and else blames revisions.
 *
 * This overlaps with the linearizability check on purpose: it runs in linear time, so it still
 * gives a verdict when that check runs out of budget, and its counterexample is one line long.
 */
import { addTo } from '../../src/base/helpers/lists';
import {
  executedBy,
  leavesOf,
  sameValue,
  type DeleteInput,
  type Operation,
  type PutInput,
  type RangeInput,
  type RangeOutput,
  type TxnInput,
} from '../../src/history';
import { completeUpTo } from './rangeOptions';
import { blame, defineRule, precedes, ruleResult, type RuleResult, type Violation } from './rule';
import { findingKinds } from '../findingKinds';

export interface AcknowledgedChange {
  readonly operation: Operation;
  readonly key: string;
  /** The new value; null for a deletion, undefined when it cannot be known. */
  readonly value: unknown;
  readonly rev: number;
}

export interface FinalState {
  readonly operation: Operation;
  /** Header revision of the read; 0 if the response has none. */
  readonly rev: number;
  /** Mod revision of the key; 0 if the key is missing or the response has none. */
  readonly mod: number;
  /** Null if the key is missing; undefined if the read returned only keys. */
  readonly value: unknown;
}

/** Returns the changes of an acknowledged operation, one per key. */
export function acknowledgedChangesOf(
  operation: Operation,
  keys: readonly string[],
): readonly AcknowledgedChange[] {
  const { f, key = '', input, rev = 0 } = operation;
  const change = (changed: string, value: unknown): AcknowledgedChange => {
    return { operation, key: changed, value, rev };
  };
  switch (f) {
    case 'write':
      return [change(key, input)];
    case 'cas':
      return [change(key, (input as readonly unknown[])[1])];
    case 'append':
      return [change(key, undefined)];
    case 'put':
      if (typeof input !== 'object') return [change(key, input)];
      // Skip puts with a lease: their keys may expire, so they need not be durable.
      if (isLeased(input)) return [];
  }
  const changes: AcknowledgedChange[] = [];
  for (const one of executedBy(operation)) {
    if (one.f === 'put') changes.push(change(one.key, one.value.value));
    // A deletion counts as a change only if its response has a non-zero count.
    if (one.f !== 'delete' || !one.result.deleted) continue;
    for (const deleted of keysIn(one.key, one.value.end, keys)) changes.push(change(deleted, null));
  }
  return changes;
}

/** Returns the acknowledged operation that made a change, if there is one. */
export function writerOf(
  { key, rev }: { readonly key: string; readonly rev: number },
  operations: readonly Operation[],
): Operation | undefined {
  return operations.find((item) => {
    if (item.outcome !== 'ok' || item.rev !== rev) return false;
    // Test for puts separately, because `acknowledgedChangesOf` omits those with a lease.
    const isPut = item.f === 'put' && item.key === key;
    return isPut || acknowledgedChangesOf(item, [key]).some((change) => change.key === key);
  });
}

function isLeased(input: unknown): boolean {
  const { lease = '0' } = (input ?? {}) as Partial<PutInput>;
  return lease !== '0' && lease !== '';
}

function keysIn(key: string, end: string | undefined, keys: readonly string[]): readonly string[] {
  if (end === undefined) return [key];
  return keys.filter((item) => item >= key && (end === '\0' || item < end));
}

/** Whether an operation may have deleted a key without a response that confirms it. */
function mayDelete(operation: Operation, key: string): boolean {
  const { f, outcome, input } = operation;
  if (f === 'put') return outcome !== 'fail' && isLeased(input) && operation.key === key;
  if (f === 'delete') {
    // Without a count, it is unknown whether an acknowledged deletion removed the key.
    const deletedCount = (operation.output as { readonly deleted?: number } | undefined)?.deleted;
    const isUncertain = outcome === 'info' || (outcome === 'ok' && deletedCount === undefined);
    const { end } = (input ?? {}) as DeleteInput;
    return isUncertain && keysIn(operation.key ?? '', end, [key]).includes(key);
  }
  if (f !== 'txn' || outcome !== 'info') return false;
  return leavesOf({ f, value: input as TxnInput }).some(
    (leaf) => leaf.f === 'delete' && keysIn(leaf.key, leaf.value.end, [key]).includes(key),
  );
}

/** Returns the states in which the reads found each key, in the order of the reads. */
export function finalStates(
  reads: readonly Operation[],
  keys: readonly string[],
): ReadonlyMap<string, readonly FinalState[]> {
  const states = new Map<string, FinalState[]>();
  const add = (key: string, state: FinalState): void => addTo(states, key, state);
  for (const operation of reads) {
    const { f, key, output, rev = 0, mod = 0, outcome } = operation;
    if (outcome !== 'ok') continue;
    if (f !== 'range' && f !== 'rangeStream') {
      if (key !== undefined) add(key, { operation, rev, mod, value: output ?? null });
      continue;
    }
    const { kvs } = output as RangeOutput;
    const input = (operation.input ?? {}) as RangeInput;
    if ((input.revision ?? 0) > 0) continue;
    const last = completeUpTo(input, output as RangeOutput);
    for (const item of keysIn(key!, input.end || undefined, keys)) {
      const kv = kvs.find((candidate) => candidate.key === item);
      if (kv === undefined && last !== null && item > last) continue;
      const value = kv && input.keysOnly ? undefined : (kv?.value ?? null);
      add(item, { operation, rev, mod: kv?.mod ?? 0, value });
    }
  }
  return states;
}

export interface DurabilityInput {
  readonly operations: readonly Operation[];
  /** The operations that read the keys back at the end of the run. */
  readonly finalReads: readonly Operation[];
  readonly keys: readonly string[];
}

/** Finds a change that the final reads lack, preferably one missing even if revisions are wrong. */
function findLoss(
  changes: Iterable<AcknowledgedChange>,
  states: ReadonlyMap<string, readonly FinalState[]>,
  operations: readonly Operation[],
): Violation | undefined {
  let unproven: Violation | undefined;
  for (const change of changes) {
    for (const state of states.get(change.key) ?? []) {
      const why = lossReason(change, state, operations);
      if (why === undefined) continue;
      const violation = blame(why, change.operation, state.operation);
      const kind = state.rev > 0 && state.rev < change.rev ? findingKinds.revisionsBack : undefined;
      if (!mayShowOrReplace(state, change, operations)) return { ...violation, kind };
      unproven ??= { ...violation, kind: kind ?? findingKinds.wrongRevisions };
    }
  }
  return unproven;
}

/** Whether the final value can come from this change, or from one that did not precede it. */
function mayShowOrReplace(
  { value }: FinalState,
  { key, operation: own }: AcknowledgedChange,
  operations: readonly Operation[],
): boolean {
  const mayWriteIt = (operation: Operation): boolean => {
    const { f, input, outcome } = operation;
    if (value === null && mayDelete(operation, key)) return true;
    if (f === 'txn' && outcome === 'info')
      return leavesOf({ f, value: input as TxnInput }).some(
        (leaf) => leaf.f === 'put' && leaf.key === key && leaf.value.value === value,
      );
    if (f === 'append') return operation === own && String(value).includes(String(input));
    const changes = acknowledgedChangesOf(operation, [key]);
    return changes.some((change) => change.key === key && sameValue(change.value, value));
  };
  return operations.some((one) => one.outcome !== 'fail' && !precedes(one, own) && mayWriteIt(one));
}

function lossReason(
  { key, rev, value }: AcknowledgedChange,
  state: FinalState,
  operations: readonly Operation[],
): string | undefined {
  const read = `${key} was changed at revision ${rev}, but the final read`;
  if (state.rev !== 0 && state.rev < rev) return `${read} is at revision ${state.rev}`;
  if (state.mod > rev) return undefined;
  if (state.mod === rev) {
    const isSame =
      value === undefined || state.value === undefined || sameValue(value, state.value);
    return isSame ? undefined : `${read} shows a different value`;
  }
  if (state.mod > 0) return `${read} shows it as it was at revision ${state.mod}`;
  if (state.value !== null || value === null) return undefined;
  return operations.some((one) => mayDelete(one, key)) ? undefined : `${read} does not find it`;
}

const rule = defineRule({
  id: 'durable',
  title: 'Every acknowledged write is present at the end, unless a later write replaced it',
  ...findingKinds.missing,
  evidence: { 'acknowledged changes': 1, 'keys read back': 1 },
  needsResponses: true,
  onLoss: 'counts',
  seesOnlyTheEnd: true,
});

export function checkDurability({ operations, finalReads, keys }: DurabilityInput): RuleResult {
  const newest = new Map<string, AcknowledgedChange>();
  let changes = 0;
  for (const operation of operations) {
    if (operation.outcome !== 'ok' || !operation.rev) continue;
    for (const change of acknowledgedChangesOf(operation, keys)) {
      changes += 1;
      if (change.rev > (newest.get(change.key)?.rev ?? -Infinity)) newest.set(change.key, change);
    }
  }
  const states = finalStates(finalReads, keys);
  const checkedCount = states.size === 0 ? 0 : changes;
  const emptyReason = changes === 0 ? 'no acknowledged change has a revision' : 'no final read';
  const violation = findLoss(newest.values(), states, operations);
  const counts = { 'acknowledged changes': changes, 'keys read back': states.size };
  return { ...ruleResult(rule, checkedCount, violation, emptyReason), looked: changes, counts };
}
