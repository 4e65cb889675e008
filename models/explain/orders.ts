/** For each operation of a counterexample, finds a valid order of the others that excludes it. */

import type { Operation } from '../../src/history';
import type { Partition } from '../checker/decider';
import { describeOperation, describeState } from '../checker/explain';
import type { Model } from '../model';
import type { RelaxedSearch, OrderEntry } from './relaxedSearch';
import { allowedPositions, statesOf } from './grow';

export interface OrderStep {
  readonly operation: Operation;
  /** Description of the state after the operation. */
  readonly state: string;
  /** Whether only the effect of the operation matters, and not its response or timing. */
  readonly isFree: boolean;
}

export interface PossibleOrder {
  /** The operation that does not fit into this order. */
  readonly without: Operation;
  readonly steps: readonly OrderStep[];
  /** Why the omitted operation cannot be inserted anywhere in this order, as a clause. */
  readonly why: string;
}

export interface LongestOrders {
  /** One valid order per conflicting operation, which leaves it out. The culprit's comes first. */
  readonly orders: readonly PossibleOrder[];
  /** Operations that are not part of the conflict, but whose effects `orders[0]` relies on. */
  readonly context: readonly number[];
}

const STATES_SHOWN_MAX = 3;

export function longestOrders<State>(
  part: Partition,
  model: Model<State>,
  search: RelaxedSearch<State>,
  core: readonly number[],
  culprit: number,
): LongestOrders {
  const orders: PossibleOrder[] = [];
  let context: readonly number[] = [];
  for (const omitted of [culprit, ...core.filter((i) => i !== culprit)]) {
    const result = search.run(core.filter((i) => i !== omitted));
    if (result.verdict !== 'ok') continue;
    const { steps } = result;
    if (omitted === culprit) {
      context = [...new Set(steps.filter(({ isFree }) => isFree).map(({ index }) => index))];
      context = context.filter((i) => !core.includes(i));
    }
    orders.push(describeOrder(part, model, steps, omitted));
  }
  return { orders, context };
}

function describeOrder<State>(
  part: Partition,
  model: Model<State>,
  steps: readonly OrderEntry[],
  omitted: number,
): PossibleOrder {
  const states = statesOf(part, model, steps);
  const orderSteps = steps.map(({ index, isFree }, at) => ({
    operation: part.operations[index]!,
    state: describeState(model, states[at + 1]!),
    isFree,
  }));
  const operation = part.operations[omitted]!;
  const [from, to] = allowedPositions(part, steps, omitted);
  const why = explainMisfit(model, operation, states.slice(from, to + 1));
  return { without: operation, steps: orderSteps, why };
}

/** Explains why the operation is invalid in each of the states that real time allows. */
function explainMisfit<State>(model: Model<State>, operation: Operation, states: State[]): string {
  if (states.length === 0) return 'no position among the other operations respects real time';
  const texts = [...new Set(states.map((state) => describeState(model, state)))];
  const shown =
    texts.slice(0, STATES_SHOWN_MAX).join(' or ') +
    (texts.length > STATES_SHOWN_MAX ? ` or ${texts.length - STATES_SHOWN_MAX} others` : '');
  const isAllowed = states.some((state) => model.step(state, operation) !== undefined);
  const name = describeOperation(model, operation);
  return isAllowed
    ? `wherever real time allows it, the state is ${shown}, and it invalidates a later operation`
    : `wherever real time allows ${name}, the state is ${shown}`;
}
