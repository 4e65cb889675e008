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
import { addTo } from '../../src/basics/lists';
import { leavesOf, sameValue } from '../../src/history';
import type {
  DeleteInput,
  EtcdOutput,
  Operation,
  PutInput,
  RangeInput,
  RangeOutput,
  TxnInput,
  TxnOperation,
  TxnOutput,
} from '../../src/history';
import { defineRule, precedes, ruleResult, type RuleResult, type Violation } from './rule';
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
  readonly value: unknown;
}

interface LostChange {
  readonly change: Operation;
  readonly read: Operation;
  readonly why: string;
  /** Whether the change is missing even if every revision is wrong. */
  readonly isProven: boolean;
}

/** Returns the changes of an acknowledged operation, one per key. */
export function acknowledgedChangesOf(
  operation: Operation,
  keys: readonly string[],
): readonly AcknowledgedChange[] {
  const { f, key = '', input, output, rev = 0 } = operation;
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
    case 'put': {
      if (typeof input !== 'object') return [change(key, input)];
      // Skip puts with a lease: their keys may expire, so they need not be durable.
      return isLeased(input) ? [] : [change(key, (input as PutInput).value)];
    }
    case 'delete': {
      // A deletion counts as a change only if its response has a non-zero count.
      const deleted = (output as { readonly deleted?: number } | undefined)?.deleted;
      if (deleted === 0 || deleted === undefined) return [];
      return keysIn(key, (input as DeleteInput | undefined)?.end, keys).map((item) =>
        change(item, null),
      );
    }
    case 'txn':
      return txnChanges(input as TxnInput, output as TxnOutput, keys).map(([item, value]) =>
        change(item, value),
      );
    default:
      return [];
  }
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

function txnChanges(
  input: TxnInput,
  output: TxnOutput,
  keys: readonly string[],
): readonly (readonly [string, unknown])[] {
  const branch = output.succeeded ? input.success : input.failure;
  return branch.flatMap((operation: TxnOperation, i) => {
    const result: EtcdOutput | undefined = output.results[i];
    switch (operation.f) {
      case 'range':
        return [];
      case 'put':
        return [[operation.key, operation.value.value] as const];
      case 'delete': {
        const deleted = result && 'deleted' in result ? result.deleted : 0;
        if (deleted === 0) return [];
        const deletedKeys = keysIn(operation.key, operation.value.end, keys);
        return deletedKeys.map((key) => [key, null] as const);
      }
      case 'txn':
        return result && 'results' in result ? txnChanges(operation.value, result, keys) : [];
    }
  });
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
  const deletes = ({ success, failure }: TxnInput): boolean =>
    [...success, ...failure].some((item) => {
      if (item.f === 'txn') return deletes(item.value);
      return item.f === 'delete' && keysIn(item.key, item.value.end, [key]).includes(key);
    });
  return deletes(input as TxnInput);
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
    if (f !== 'range') {
      if (key !== undefined) add(key, { operation, rev, mod, value: output ?? null });
      continue;
    }
    const { kvs } = output as RangeOutput;
    const { end } = (operation.input ?? {}) as RangeInput;
    for (const item of keysIn(key!, end, keys)) {
      const kv = kvs.find((candidate) => candidate.key === item);
      add(item, { operation, rev, mod: kv?.mod ?? 0, value: kv?.value ?? null });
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

/** Finds the first acknowledged change missing from the final reads, and counts all changes. */
function findLostChange({ operations, finalReads, keys }: DurabilityInput): {
  readonly changes: number;
  readonly keysRead: number;
  readonly lost: LostChange | undefined;
} {
  const newest = new Map<string, AcknowledgedChange>();
  let changes = 0;
  for (const operation of operations) {
    if (operation.outcome !== 'ok' || !operation.rev) continue;
    for (const change of acknowledgedChangesOf(operation, keys)) {
      changes += 1;
      const newestSoFar = newest.get(change.key);
      if (!newestSoFar || change.rev > newestSoFar.rev) newest.set(change.key, change);
    }
  }
  const states = finalStates(finalReads, keys);
  let lost: LostChange | undefined;
  for (const [key, change] of newest) {
    for (const state of states.get(key) ?? []) {
      const why = lossReason(change, state, operations);
      if (why === undefined) continue;
      const isProven = !mayShowOrReplace(state, change, operations);
      if (isProven || lost === undefined)
        lost = { change: change.operation, read: state.operation, why, isProven };
      if (isProven) return { changes, keysRead: states.size, lost };
    }
  }
  return { changes, keysRead: states.size, lost };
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
  if (state.rev !== 0 && state.rev < rev) {
    return `${key} was changed at revision ${rev}, but the final read is at revision ${state.rev}`;
  }
  if (state.mod > rev) return undefined;
  if (state.mod === rev) {
    if (value === undefined || sameValue(value, state.value)) {
      return undefined;
    }
    return `${key} was changed at revision ${rev}, but the final read shows a different value`;
  }
  if (state.mod > 0) {
    return (
      `${key} was changed at revision ${rev}, but the final read shows it as it was ` +
      `at revision ${state.mod}`
    );
  }
  const isPresent = state.value !== null;
  if (isPresent || value === null || operations.some((operation) => mayDelete(operation, key))) {
    return undefined;
  }
  return `${key} was changed at revision ${rev}, but the final read does not find it`;
}

function violationOf({ change, read, why, isProven }: LostChange): Violation {
  const { rev = 0 } = read;
  const usual = isProven ? undefined : findingKinds.wrongRevisions;
  const kind = rev > 0 && rev < change.rev! ? findingKinds.revisionsBack : usual;
  return { message: why, operations: [change, read], culprit: read, kind };
}

const rule = defineRule(
  {
    id: 'durable',
    title: 'Every acknowledged write is present at the end, unless a later write replaced it',
    ...findingKinds.missing,
    evidence: { 'acknowledged changes': 1, 'keys read back': 1 },
    needsResponses: true,
  },
  { onLoss: 'counts', seesOnlyTheEnd: true },
);

export function checkDurability(input: DurabilityInput): RuleResult {
  const { changes, keysRead, lost } = findLostChange(input);
  const checkedCount = keysRead === 0 ? 0 : changes;
  const emptyReason = changes === 0 ? 'no acknowledged change has a revision' : 'no final read';
  const violation = lost && violationOf(lost);
  const counts = { 'acknowledged changes': changes, 'keys read back': keysRead };
  return { ...ruleResult(rule, checkedCount, violation, emptyReason), looked: changes, counts };
}
