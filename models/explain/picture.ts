/**
 * Collects the data for a visualization of a checked history: orders, states and counterexamples.
 *
 * A passing partition shows a linearization, a failing one a longest valid order. If the decider
 * produced no order, a bounded search looks for one; if that runs out, none is shown.
 */

import type { History, Operation } from '../../src/history';
import { describeState } from '../checker/explain';
import { checkLinearizable, type PartVerdict, type Verdict } from '../checker/linearizability';
import { partitionHistory } from '../checker/partitions';
import type { Model } from '../model';
import { counterexamples, type Counterexample, type CounterexampleOptions } from './counterexample';

export interface PartitionPicture {
  readonly key: string | undefined;
  readonly verdict: PartVerdict['verdict'];
  /** Ids of operations in a valid sequential order. */
  readonly order: readonly number[];
  /** Description of the state after each operation of `order`. */
  readonly states: readonly string[];
  readonly counterexample?: Counterexample;
  /** The heading of a failure, if the model has its own name for it. */
  readonly failureTitle?: string;
  /** Why the verdict is inconclusive. */
  readonly reason?: string;
}

export interface Picture {
  readonly model: string;
  readonly verdict: Verdict['verdict'];
  /** False for models, such as Jepsen's checkers, that do not put operations in an order. */
  readonly hasOrder: boolean;
  readonly parts: readonly PartitionPicture[];
  /** A description of each operation, in the order of the history. */
  readonly descriptions: readonly string[];
}

export interface PictureOptions extends CounterexampleOptions {
  /** The counterexamples of the verdict, if they were already minimized. */
  readonly counterexamples?: readonly Counterexample[];
}

const ORDER_SEARCH_NODES_MAX = 500_000;
const STATE_CHARACTERS_MAX = 160;

export function pictureOf<State>(
  history: History,
  baseModel: Model<State>,
  verdict: Verdict,
  options: PictureOptions = {},
): Picture {
  const model = baseModel.forHistory?.(history) ?? baseModel;
  const found = options.counterexamples ?? counterexamples(history, model, verdict, options);
  const groups = new Map(
    partitionHistory(history.operations, model).map((part) => [part.key, part]),
  );
  const parts = verdict.partitions.map((part): PartitionPicture => {
    const { key, reason } = part;
    const order = part.order ?? part.explanation?.linearized ?? [];
    const operations = groups.get(key)?.operations ?? [];
    const shownOrder = order.length > 0 ? order : searchedOrder(operations, model, options);
    const counterexample = found.find((example) => example.key === key && part.verdict === 'fail');
    return {
      key,
      verdict: part.verdict,
      ...replayStates(model, shownOrder),
      ...(counterexample === undefined ? {} : { counterexample }),
      ...(part.explanation?.anomaly && { failureTitle: part.explanation.anomaly.failureTitle }),
      ...(reason === undefined ? {} : { reason }),
    };
  });
  const describe = model.describeOperation;
  const descriptions = history.operations.map((operation) => describe?.(operation) ?? '');
  const hasOrder = model.criterion === undefined;
  const name = model.guarantee === undefined ? model.name : `${model.name} (per key)`;
  return { model: name, verdict: verdict.verdict, hasOrder, parts, descriptions };
}

function searchedOrder<State>(
  operations: readonly Operation[],
  model: Model<State>,
  options: CounterexampleOptions,
): readonly Operation[] {
  const limits = { ...options, deciders: false, nodesMax: ORDER_SEARCH_NODES_MAX };
  const [part] = checkLinearizable(operations, model, limits).partitions;
  return part?.order ?? part?.explanation?.linearized ?? [];
}

function replayStates<State>(
  model: Model<State>,
  operations: readonly Operation[],
): Pick<PartitionPicture, 'order' | 'states'> {
  const order: number[] = [];
  const states: string[] = [];
  let state = model.init();
  for (const operation of operations) {
    const next = model.step(state, operation);
    if (next === undefined) break;
    state = next;
    order.push(operation.id);
    const text = describeState(model, state);
    states.push(
      text.length <= STATE_CHARACTERS_MAX ? text : `${text.slice(0, STATE_CHARACTERS_MAX)}…`,
    );
  }
  return { order, states };
}
