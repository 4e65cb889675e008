/** Turns a planned call into a request, by giving it values and resolving its offsets. */
import {
  op,
  rangeOptions,
  type Compare,
  type EtcdKeyValue,
  type RangeInput,
  type TxnOperation,
} from '../../history';
import { keyName } from '../plan/keyName';
import type { SimRequest } from '../plan/operations';
import {
  rangeEndOf,
  revisionOptions,
  type PlannedCall,
  type PlannedCompare,
  type PlannedKeys,
  type PlannedRange,
  type PlannedTxnOperation,
} from '../plan/requests';

/** The newest state that any member has applied. */
export interface NewestState {
  readonly revision: number;
  readonly current: readonly EtcdKeyValue[];
}

/** `nextValue` returns a value that no other put writes. */
export function resolveCall(
  call: PlannedCall,
  state: NewestState,
  nextValue: () => string,
): SimRequest {
  switch (call.f) {
    case 'compact':
      return { f: call.f, value: { revision: revisionAt(state, call.revision) } };
    case 'leaseGrant':
      return { f: call.f, value: { lease: String(call.lease), ttlSeconds: call.ttlSeconds } };
    case 'leaseRevoke':
    case 'leaseKeepAlive':
    case 'leaseTimeToLive':
      return { f: call.f, value: { lease: String(call.lease) } };
    default:
      return resolveOperation(call, state, nextValue);
  }
}

function resolveOperation(
  planned: PlannedTxnOperation,
  state: NewestState,
  nextValue: () => string,
): TxnOperation {
  switch (planned.f) {
    case 'range':
      return op.range(keyName(planned.key), rangeInputOf(planned, state));
    case 'put': {
      const { f, key, lease, ...flags } = planned;
      const value = flags.ignoreValue === true ? '' : nextValue();
      const input = { value, ...flags, ...(lease && { lease: String(lease) }) };
      return { f, key: keyName(key), value: input };
    }
    case 'delete': {
      const { key, prevKv } = planned;
      return op.delete(keyName(key), { ...endOf(planned), ...(prevKv && { prevKv }) });
    }
    case 'txn': {
      const resolve = (one: PlannedTxnOperation) => resolveOperation(one, state, nextValue);
      return op.txn({
        compare: planned.compare.map((compare) => resolveCompare(compare, state)),
        success: planned.success.map(resolve),
        failure: planned.failure.map(resolve),
      });
    }
  }
}

function rangeInputOf(planned: PlannedRange, state: NewestState): RangeInput {
  const input: Record<string, unknown> = {};
  for (const { name } of rangeOptions) {
    const value = planned[name];
    if (value === undefined) continue;
    input[name] = revisionOptions.includes(name) ? revisionAt(state, value as number) : value;
  }
  return { ...input, ...endOf(planned) };
}

function resolveCompare(planned: PlannedCompare, { current }: NewestState): Compare {
  const { target, result, offset } = planned;
  const key = keyName(planned.key);
  // Values and lease ids are decimal numbers too, so every target has neighbours.
  const actual = Number(current.find((kv) => kv.key === key)?.[target] ?? 0);
  const operand = Math.max(0, actual + offset);
  const value = target === 'value' || target === 'lease' ? String(operand) : operand;
  return op.compare(key, target, value, { result, ...endOf(planned) });
}

function endOf(keys: PlannedKeys): { readonly end?: string } {
  return keys.end === undefined ? {} : { end: rangeEndOf(keys) };
}

function revisionAt({ revision }: NewestState, offset: number): number {
  return Math.max(1, revision + offset);
}
