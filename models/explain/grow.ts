/**
 * Extends a few suspected operations to a set of operations that contradict each other.
 *
 * While the set has a valid order, some operation outside it does not fit that order. Those nearest
 * to the culprit are added. The result need not be minimal: the caller shrinks it.
 */

import { NEVER, type Partition } from '../checker/decider';
import type { Model } from '../model';
import {
  canChange,
  CONSTRAINED_MAX,
  withoutResponse,
  RelaxedSearch,
  type OrderEntry,
} from './relaxedSearch';

const OBSERVERS_ADDED_PER_ROUND = 3;

/** Returns the first and last position in `steps` at which real time allows the operation. */
export function allowedPositions(
  { call, ret }: Partition,
  steps: readonly OrderEntry[],
  index: number,
): readonly [number, number] {
  let from = 0;
  let to = steps.length;
  steps.forEach((step, at) => {
    // Context-only steps have their timing ignored, so they do not restrict the position.
    if (step.isFree) return;
    if (ret[step.index]! < call[index]!) from = Math.max(from, at + 1);
    if (call[step.index]! > ret[index]!) to = Math.min(to, at);
  });
  return [from, to];
}

/** Returns the model's initial state, followed by its state after each step. */
export function statesOf<State>(
  { operations }: Partition,
  model: Model<State>,
  steps: readonly OrderEntry[],
): readonly State[] {
  const states = [model.init()];
  for (const { index, isFree } of steps) {
    const operation = operations[index]!;
    const next = model.step(states.at(-1)!, isFree ? withoutResponse(operation) : operation);
    if (next === undefined) throw new Error(`the order is invalid at operation ${operation.id}`);
    states.push(next);
  }
  return states;
}

export interface ConflictingSet<State> {
  readonly core: readonly number[];
  readonly search: RelaxedSearch<State>;
}

/** Returns operations that contradict each other; undefined if the time or size limit is hit. */
export function growConflictingSet<State>(
  part: Partition,
  model: Model<State>,
  suspects: readonly number[],
  culprit: number,
  isTimeLeft: () => boolean,
): ConflictingSet<State> | undefined {
  const core = new Set([culprit, ...suspects.slice(0, CONSTRAINED_MAX - 1)]);
  while (isTimeLeft() && core.size <= CONSTRAINED_MAX) {
    const sortedCore = [...core].sort((a, b) => part.call[a]! - part.call[b]!);
    const search = new RelaxedSearch(part, model, sortedCore);
    const result = search.run(sortedCore);
    if (result.verdict === 'fail') return { core: sortedCore, search };
    if (result.verdict === 'unknown') return undefined;
    const additions = misfits(part, model, result.steps, core, culprit);
    if (additions.length === 0) return undefined;
    for (const index of additions) core.add(index);
  }
  return undefined;
}

/** Returns operations that do not fit into the order `steps`, those nearest `culprit` first. */
function misfits<State>(
  part: Partition,
  model: Model<State>,
  steps: readonly OrderEntry[],
  core: ReadonlySet<number>,
  culprit: number,
): readonly number[] {
  const states = statesOf(part, model, steps);
  const observers: number[] = [];
  const writers: number[] = [];
  for (let index = 0; index < part.operations.length; index++) {
    if (core.has(index)) continue;
    const operation = part.operations[index]!;
    const [from, to] = allowedPositions(part, steps, index);
    const isRequired = part.ret[index] !== NEVER;
    if (canChange(model, operation)) {
      // A write must occur once, where real time allows it, unless it may not have happened.
      const [use, another] = steps.flatMap((step, at) => (step.index === index ? [at] : []));
      const isRight = use === undefined ? !isRequired : !another && use >= from && use <= to;
      if (!isRight) writers.push(index);
      continue;
    }
    if (!isRequired) continue;
    const fits = states.slice(from, to + 1).some((s) => model.step(s, operation) !== undefined);
    if (!fits) observers.push(index);
  }
  const distance = (i: number): number => Math.abs(part.call[i]! - part.call[culprit]!);
  const byDistance = (list: number[]): number[] => list.sort((a, b) => distance(a) - distance(b));
  const used = new Set(steps.filter(({ isFree }) => isFree).map(({ index }) => index));
  // Prefer a write that is misplaced or repeated in `steps` to one that is missing from them.
  const misused = byDistance(writers.filter((i) => used.has(i)));
  const unused = byDistance(writers.filter((i) => !used.has(i)));
  const chosen = [
    ...byDistance(observers).slice(0, OBSERVERS_ADDED_PER_ROUND),
    ...misused.slice(0, 1),
  ];
  return chosen.length > 0 ? chosen : unused.slice(0, 1);
}
