/** Helpers for the algorithms that decide a partition without the general search. */
import type { Operation } from '../src/history';
import type { Budget } from './checker/budget';
import { conflictDecision, type Conflict } from './checker/conflict';
import type { Decider, Partition } from './checker/decider';
import type { PartVerdict } from './checker/linearizability';

export type Describe = (operation: Operation) => string;

/** Describes the operation at an index of the partition, together with its process. */
export type NameOf = (index: number) => string;

export function namesIn({ operations }: Partition, describe: Describe): NameOf {
  return (i) => `${describe(operations[i]!)} by process ${operations[i]!.process}`;
}

/** Builds the failure for a conflict whose `involved` operations do not include the culprit. */
export const failureOf: typeof conflictDecision = (method, part, conflict, ...rest) => {
  const involved = [...conflict.involved, conflict.culprit];
  return conflictDecision(method, part, { ...conflict, involved }, ...rest);
};

/** Builds a decider from a function that finds a conflict, proves `ok`, or has no verdict. */
export function deciderOf(
  method: string,
  describe: Describe,
  find: (part: Partition, name: NameOf, budget: Budget) => Conflict | 'ok' | undefined,
): Decider {
  return (part, budget) => {
    const found = find(part, namesIn(part, describe), budget);
    if (found === 'ok') return { verdict: 'ok', method };
    return found && failureOf(method, part, found, describe);
  };
}

/** Replaces the operations of a result that was computed on stand-ins for them. */
export function withOriginals<
  Result extends Pick<PartVerdict, 'verdict' | 'order' | 'explanation'>,
>(result: Result, original: (standIn: Operation) => Operation): Result {
  const { order, explanation: old } = result;
  const explanation = old && {
    ...old,
    operation: original(old.operation),
    involved: old.involved.map(original),
    context: old.context?.map(original),
    linearized: old.linearized.map(original),
    rejected: old.rejected.map(({ operation, why }) => ({ operation: original(operation), why })),
  };
  return { ...result, ...(order && { order: order.map(original) }), ...(old && { explanation }) };
}
