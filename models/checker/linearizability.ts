/**
 * Checks linearizability: whether the model allows an order that respects real time.
 *
 * The history is split into the model's partitions. Each goes to the model's deciders in order,
 * then to the general search. All partitions are checked, so that every failure is reported. The
 * verdict is `unknown` if the budget ran out in some partition and none failed.
 */

import type { History, Operation } from '../../src/history';
import { decideWithInferredLabels } from './inferredLabels';
import type { Model } from '../model';
import { Budget, type BudgetOptions, type SearchLimit } from './budget';
import type { Decision, Explanation, Partition } from './decider';
import { partitionHistory } from './partitions';
import { withoutUnobserved } from './unobservedOperations';

export interface CheckOptions extends BudgetOptions {
  /** Whether to try the model's specialized algorithms before the search. Default true. */
  readonly deciders?: boolean;
}

export interface PartVerdict {
  /** The key of the partition; undefined when the model has one partition. */
  readonly key: string | undefined;
  readonly verdict: 'ok' | 'fail' | 'unknown';
  /** The algorithm that produced the verdict: `search`, `zones`, `revisions`, ... */
  readonly method: string;
  readonly operations: number;
  /** Number of configurations (search nodes) that the search visited. */
  readonly nodes: number;
  /** For `ok`: a linearization, if the procedure produces one. */
  readonly order?: readonly Operation[];
  /** For `fail`: why the partition is not linearizable. */
  readonly explanation?: Explanation;
  /** For `unknown`: why the check was inconclusive. */
  readonly reason?: string;
  /** The limit at which the search gave up, if it did. */
  readonly limit?: SearchLimit;
  /** Set if no operation read this partition. It is then ignored unless no partition was read. */
  readonly isUnseen?: true;
}

export interface Verdict {
  readonly verdict: 'ok' | 'fail' | 'unknown';
  readonly model: string;
  /** Number of operations in the history, including those that the checker ignored. */
  readonly operations: number;
  readonly partitions: readonly PartVerdict[];
  readonly nodes: number;
  /** Duration of the check in milliseconds; 0 if `options.now` was not given. */
  readonly ms: number;
  /** Explanation of the first partition that failed. */
  readonly explanation?: Explanation;
  /** Why the first inconclusive partition was inconclusive. */
  readonly reason?: string;
  readonly limit?: SearchLimit;
}

/** Node limit (1 to 2 s) for a quick first search that omits writes which nobody observed. */
const ATTEMPT_NODES_MAX = 300_000;

export function checkLinearizable<State>(
  history: History | readonly Operation[],
  baseModel: Model<State>,
  options: CheckOptions = {},
): Verdict {
  const check = splitCheck(history, baseModel);
  const budget = new Budget(options);
  const useDeciders = options.deciders ?? true;
  return check.verdict(
    check.parts.map((part) => check.decide(part, budget, useDeciders)),
    budget,
  );
}

/** A check split into steps, for callers that check its partitions on other threads. */
export interface SplitCheck {
  /** The partitions, smallest first. */
  readonly parts: readonly Partition[];
  /** Whether the model was not specialized for this history, so a worker thread can load it. */
  readonly isPlain: boolean;
  decide(part: Partition, budget: Budget, useDeciders: boolean): PartVerdict;
  /** Combines the verdicts of all partitions, given in the order of `parts`. */
  verdict(partitions: readonly PartVerdict[], budget: Budget): Verdict;
}

export function splitCheck<State>(
  history: History | readonly Operation[],
  baseModel: Model<State>,
): SplitCheck {
  const isHistory = 'operations' in history;
  const operations = isHistory ? history.operations : history;
  const model = (isHistory ? baseModel.forHistory?.(history) : undefined) ?? baseModel;
  return {
    parts: partitionHistory(operations, model),
    isPlain: model === baseModel,
    decide: (part, budget, useDeciders) => decide(part, model, budget, useDeciders),
    verdict(partitions, budget) {
      const failure = partitions.find(({ verdict }) => verdict === 'fail');
      const observedPartitions = partitions.filter(({ isUnseen }) => isUnseen !== true);
      const relevantPartitions = observedPartitions.length === 0 ? partitions : observedPartitions;
      const inconclusive = relevantPartitions.find(({ verdict }) => verdict === 'unknown');
      return {
        verdict: failure !== undefined ? 'fail' : inconclusive !== undefined ? 'unknown' : 'ok',
        model: model.name,
        operations: operations.length,
        partitions,
        nodes: partitions.reduce((sum, { nodes }) => sum + nodes, 0),
        ms: budget.elapsedMs,
        ...(failure?.explanation === undefined ? {} : { explanation: failure.explanation }),
        ...(inconclusive?.reason === undefined ? {} : { reason: inconclusive.reason }),
        ...(inconclusive?.limit === undefined ? {} : { limit: inconclusive.limit }),
      };
    },
  };
}

function decide<State>(
  part: Partition,
  model: Model<State>,
  budget: Budget,
  useDeciders: boolean,
): PartVerdict {
  const nodesBefore = budget.nodes;
  // Reset a memory limit hit by the previous partition, since each partition has its own.
  if (budget.exhausted === undefined) budget.limit = undefined;
  const { verdict, method, ...rest } = decisionOf(part, model, budget, useDeciders);
  const nodes = budget.nodes - nodesBefore;
  return {
    key: part.key,
    verdict,
    method,
    operations: part.operations.length,
    nodes,
    ...rest,
    ...(verdict === 'unknown' && budget.limit && { limit: budget.limit }),
  };
}

function decisionOf<State>(
  part: Partition,
  model: Model<State>,
  budget: Budget,
  useDeciders: boolean,
): Decision {
  if (model.criterion !== undefined) return model.criterion(part, budget);
  if (useDeciders) {
    for (const decider of model.deciders ?? []) {
      const decision = decider(part, budget);
      if (decision !== undefined) return decision;
    }
  }
  const subset = withoutUnobserved(part);
  if (subset !== undefined) {
    const search = (subBudget: Budget): Decision =>
      decideWithInferredLabels(subset, model, subBudget);
    const decision = budget.attempt(ATTEMPT_NODES_MAX, search);
    if (decision.verdict === 'ok') return decision;
  }
  return decideWithInferredLabels(part, model, budget);
}
