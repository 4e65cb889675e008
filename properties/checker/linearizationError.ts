/** Validates the order that the checker gives as proof of a pass. */
import type { Partition } from '../../models/checker/decider';
import type { Model } from '../../models/model';
import type { Operation } from '../../src/history';

/**
 * Returns why `order` is not a linearization of the partition, or undefined if it is one. Uses only
 * the model and the real-time order of events, so it is independent of the search.
 */
export function linearizationError<State>(
  part: Partition,
  model: Model<State>,
  order: readonly Operation[],
): string | undefined {
  const indexes = new Map(part.operations.map((operation, i) => [operation, i]));
  const placedOperations = new Set<Operation>();
  let state = model.init();
  let latestCall = -Infinity;
  for (const operation of order) {
    const i = indexes.get(operation);
    if (i === undefined) return `operation ${operation.id} is not in this partition`;
    if (placedOperations.has(operation)) return `operation ${operation.id} occurs twice`;
    placedOperations.add(operation);
    latestCall = Math.max(latestCall, part.call[i]!);
    if (latestCall > part.ret[i]!) {
      return `operation ${operation.id} returned before an earlier one was called`;
    }
    const next = model.step(state, operation);
    if (next === undefined) return `operation ${operation.id} is not allowed at its position`;
    state = next;
  }
  const missingOperation = part.operations.find(
    (operation) => operation.outcome !== 'info' && !placedOperations.has(operation),
  );
  return missingOperation === undefined ? undefined : `operation ${missingOperation.id} is missing`;
}
