/**
 * A brute-force linearizability check: the oracle that all faster procedures are tested against.
 *
 * Tries every operation that no unfinished operation precedes in real time, steps the model and
 * recurses. Indeterminate operations may be omitted. It uses no memoization, heuristics or
 * assumptions about the model, so it is exponential and suits only about a dozen operations.
 */

import type { Operation } from '../../src/history';
import type { Model } from '../../models/model';
import type { Partition } from '../../models/checker/decider';

/** Returns a linearization of the partition, or undefined when there is none. */
export function bruteForceSearch<State>(
  part: Partition,
  model: Model<State>,
): readonly Operation[] | undefined {
  const { operations, call, ret } = part;
  const placed = new Set<number>();
  const order: Operation[] = [];

  const canComeNext = (candidate: number): boolean =>
    operations.every((_, other) => placed.has(other) || ret[other]! > call[candidate]!);

  const search = (state: State): boolean => {
    if (operations.every(({ outcome }, i) => placed.has(i) || outcome === 'info')) return true;
    for (let i = 0; i < operations.length; i++) {
      if (placed.has(i) || !canComeNext(i)) continue;
      const next = model.step(state, operations[i]!);
      if (next === undefined) continue;
      placed.add(i);
      order.push(operations[i]!);
      if (search(next)) return true;
      placed.delete(i);
      order.pop();
    }
    return false;
  };
  return search(model.init()) ? order : undefined;
}
