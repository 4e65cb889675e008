/**
 * Shrinks a linearizability failure to a few operations that conflict, whatever the others did.
 *
 * The result is minimal by inclusion: without any one of them the rest has a valid order, which is
 * shown. The set is grown from the suspects, then reduced with QuickXplain, on sound relaxations of
 * the partition (see `relaxedSearch.ts`). The search is deterministic. If it reaches a limit, the
 * checker's own explanation is returned and `isMinimal` is false.
 */

import { listed, plural } from '../../src/basics/words';
import type { History, Operation } from '../../src/history';
import { Budget, type BudgetOptions } from '../checker/budget';
import { nameOperation } from '../checker/explain';
import { checkLinearizable, type Verdict } from '../checker/linearizability';
import { NEVER, type Explanation, type Partition } from '../checker/decider';
import { partitionHistory } from '../checker/partitions';
import type { Model } from '../model';
import { canChange, truncateAt, type RelaxedSearch } from './relaxedSearch';
import { growConflictingSet, type ConflictingSet } from './grow';
import { longestOrders, type PossibleOrder } from './orders';
import { valueOriginOf } from './origin';

export interface Counterexample {
  /** The key of the partition; undefined when the model has one partition. */
  readonly key: string | undefined;
  /** One sentence that says which operation cannot be linearized, and why. */
  readonly message: string;
  /** The operation that cannot be linearized. */
  readonly culprit: Operation;
  /** The operations that contradict each other, in call order, including the culprit. */
  readonly operations: readonly Operation[];
  /** Other operations whose effects the conflicting ones observed, in call order. */
  readonly context: readonly Operation[];
  /** Number of the partition's operations that are in neither `operations` nor `context`. */
  readonly others: number;
  /** For each conflicting operation, culprit first: a valid order of all the others. */
  readonly orders: readonly PossibleOrder[];
  /** Whether it was verified that removing any one of `operations` resolves the conflict. */
  readonly isMinimal: boolean;
  /** Number of searches that the minimization ran. */
  readonly checks: number;
}

export interface CounterexampleOptions extends BudgetOptions {
  /** Maximum number of partitions to explain. Default 10. */
  readonly partsMax?: number;
}

const PARTS_MAX_DEFAULT = 10;
/** Each search indexes the whole partition. Beyond this size, a few use up the time limit. */
const OPERATIONS_MAX = 150_000;

/** Returns a counterexample for each failed partition, in the order of the verdict. */
export function counterexamples<State>(
  history: History | readonly Operation[],
  baseModel: Model<State>,
  verdict: Verdict,
  options: CounterexampleOptions = {},
): readonly Counterexample[] {
  const isHistory = 'operations' in history;
  const operations = isHistory ? history.operations : history;
  const model = (isHistory ? baseModel.forHistory?.(history) : undefined) ?? baseModel;
  const failed = verdict.partitions.filter((part) => part.verdict === 'fail');
  const wanted = failed.slice(0, options.partsMax ?? PARTS_MAX_DEFAULT);
  const parts = new Map(partitionHistory(operations, model).map((part) => [part.key, part]));
  const budget = new Budget(options);
  return wanted
    .map(({ key, explanation }) =>
      new Minimizer(parts.get(key)!, model, budget, explanation?.involved ?? []).run(explanation),
    )
    .map((example) => withOrigin(example, operations, model))
    .map((example) => withModelExplanation(example, operations, model));
}

/** Replaces the counterexample with the model's own explanation (`retell`), if it has one. */
function withModelExplanation<State>(
  example: Counterexample,
  operations: readonly Operation[],
  model: Model<State>,
): Counterexample {
  if (model.retell === undefined) return example;
  const part = operations.filter((op) => (model.partition?.(op) ?? '') === (example.key ?? ''));
  const explanation = model.retell(part);
  if (explanation === undefined || explanation.operations.length === 0) return example;
  const { culprit, why } = explanation;
  const name = nameOperation(model, culprit);
  return {
    ...example,
    culprit,
    operations: explanation.operations,
    context: [],
    orders: [],
    isMinimal: false,
    message: `${name} cannot be linearized: ${why}`,
    others: part.length - explanation.operations.length,
  };
}

/** For a single impossible operation, explains where the value that it returned came from. */
function withOrigin<State>(
  example: Counterexample,
  operations: readonly Operation[],
  model: Model<State>,
): Counterexample {
  if (example.operations.length !== 1) return example;
  const origin = valueOriginOf(operations, model, example.culprit);
  if (origin === undefined) return example;
  const { culprit } = example;
  const name = nameOperation(model, culprit);
  const message = `${name} cannot be linearized: ${origin.why}`;
  const context = origin.source === undefined ? [] : [origin.source];
  return { ...example, message, context: [...example.context, ...context] };
}

class Minimizer<State> {
  private search: RelaxedSearch<State> | undefined;
  private smallestCore: readonly number[] = [];
  private isConclusive = true;
  private checks = 0;
  /** Number of operations in the partition before it was truncated at the culprit's return. */
  private readonly totalOperations: number;

  constructor(
    private part: Partition,
    private readonly model: Model<State>,
    private readonly budget: Budget,
    private readonly suspects: readonly Operation[],
  ) {
    this.totalOperations = part.operations.length;
  }

  run(explanation: Explanation | undefined): Counterexample {
    const whole = this.part;
    const index = explanation === undefined ? -1 : whole.operations.indexOf(explanation.operation);
    const operation =
      whole.operations[
        index === -1 ? pickCulprit(this.model, whole, [...whole.operations.keys()]) : index
      ]!;
    const isTooLong = explanation !== undefined && this.totalOperations > OPERATIONS_MAX;
    const isShrunk = explanation?.isMinimal === true || explanation?.context !== undefined;
    if (isShrunk || isTooLong) return this.fromExplanation(explanation);
    // Try the history up to the failing operation's return first; it usually holds the conflict.
    const grown =
      this.growIn(truncateAt(whole, whole.ret[whole.operations.indexOf(operation)]!), operation) ??
      this.growIn(whole, operation);
    const indexOf = (op: Operation): number => this.part.operations.indexOf(op);
    const culprit = indexOf(operation);
    if (grown === undefined) return this.fromExplanation(explanation, culprit);
    const { part, model } = this;
    this.search = grown.search;
    this.smallestCore = grown.core;
    // QuickXplain prefers to keep earlier candidates, so put those near the failure first.
    this.quickXplain([], false, [...grown.core].reverse());
    if (this.smallestCore.length > 2) this.quickXplain([], false, this.smallestCore);
    const core = this.inOrder(this.smallestCore);
    const blamed = core.includes(culprit) ? culprit : pickCulprit(model, part, core);
    const { orders, context } = longestOrders(part, model, grown.search, core, blamed);
    return {
      ...this.commonFields(core, context, blamed, orders[0]),
      orders,
      isMinimal: this.isConclusive && orders.length === core.length,
    };
  }

  private growIn(part: Partition, culprit: Operation): ConflictingSet<State> | undefined {
    this.part = part;
    const indexOf = (op: Operation): number => part.operations.indexOf(op);
    const suspects = this.suspects.map(indexOf).filter((i) => i !== -1);
    const isTimeLeft = (): boolean => this.budget.look();
    return growConflictingSet(part, this.model, suspects, indexOf(culprit), isTimeLeft);
  }

  /** Falls back to the checker's explanation, when it is minimal or nothing better was found. */
  private fromExplanation(
    explanation: Explanation | undefined,
    culprit = this.part.operations.indexOf(explanation!.operation),
  ): Counterexample {
    const { operations } = this.part;
    const indexesOf = (list: readonly Operation[] = []): readonly number[] => {
      const wanted = new Set(list);
      return [...operations.keys()].filter((i) => wanted.has(operations[i]!));
    };
    const involved = [...indexesOf(explanation?.involved), culprit];
    const core = this.inOrder([...new Set(involved)].filter((i) => i !== -1));
    const context = indexesOf(explanation?.context);
    const { message, ...commonFields } = this.commonFields(core, context, culprit, undefined);
    const index = explanation?.message ?? message;
    const isMinimal = explanation?.isMinimal === true;
    return { ...commonFields, message: index, orders: [], isMinimal };
  }

  private commonFields(
    core: readonly number[],
    context: readonly number[],
    culprit: number,
    order: PossibleOrder | undefined,
  ): Omit<Counterexample, 'orders' | 'isMinimal'> {
    const { part } = this;
    const operations = core.map((i) => part.operations[i]!);
    return {
      key: part.key,
      message: this.message(operations, part.operations[culprit]!, order),
      culprit: part.operations[culprit]!,
      operations,
      context: this.inOrder(context).map((i) => part.operations[i]!),
      others: this.totalOperations - core.length - context.length,
      checks: this.checks,
    };
  }

  private inOrder(indexes: readonly number[]): readonly number[] {
    return [...indexes].sort((a, b) => this.part.call[a]! - this.part.call[b]!);
  }

  /**
   * QuickXplain: returns a minimal subset of `candidates` that makes `background` non-linearizable,
   * preferring earlier ones. `hasGrown` says whether `background` has grown since it last passed.
   */
  private quickXplain(
    background: readonly number[],
    hasGrown: boolean,
    candidates: readonly number[],
  ): readonly number[] {
    if (hasGrown && this.isNonLinearizable(background)) return [];
    if (candidates.length <= 1) return candidates;
    const half = candidates.length >> 1;
    const [first, second] = [candidates.slice(0, half), candidates.slice(half)];
    const fromSecond = this.quickXplain([...background, ...first], true, second);
    const fromFirst = this.quickXplain(
      [...background, ...fromSecond],
      fromSecond.length > 0,
      first,
    );
    return [...fromFirst, ...fromSecond];
  }

  private isNonLinearizable(constrained: readonly number[]): boolean {
    if (!this.budget.look()) {
      this.isConclusive = false;
      return false;
    }
    this.checks++;
    const { verdict } = this.search!.run(this.inOrder(constrained));
    if (verdict === 'unknown') this.isConclusive = false;
    if (verdict !== 'fail') return false;
    if (constrained.length < this.smallestCore.length) this.smallestCore = constrained;
    return true;
  }

  private message(
    operations: readonly Operation[],
    culprit: Operation,
    order: PossibleOrder | undefined,
  ): string {
    const { model } = this;
    const name = (operation: Operation): string => nameOperation(model, operation);
    const others = operations.filter((operation) => operation !== culprit);
    const count = this.totalOperations - operations.length;
    const otherOperations = plural(count, 'one other operation', `the ${count} other operations`);
    const othersClause = count === 0 ? '' : `, whatever ${otherOperations} did`;
    if (others.length === 0) {
      return (
        `${name(culprit)} cannot be linearized: no order of the operations called ` +
        `before its return produces its response`
      );
    }
    const why = order === undefined ? '' : `: ${order.why}`;
    const otherNames = listed(others.map(name), LISTED_MAX);
    return `${name(culprit)} cannot be linearized together with ${otherNames}${othersClause}${why}`;
  }
}

const LISTED_MAX = 6;

/** Picks the operation to blame: the last to return, preferring a read to a write. */
function pickCulprit<State>(
  model: Model<State>,
  part: Partition,
  candidates: readonly number[],
): number {
  const { ret, operations } = part;
  const completed = candidates.filter((i) => ret[i] !== NEVER);
  const observers = completed.filter((i) => !canChange(model, operations[i]!));
  const best = observers.length > 0 ? observers : completed;
  return best.reduce((last, i) => (ret[i]! > ret[last]! ? i : last), best[0] ?? candidates[0]!);
}

/** Checks a history and returns a counterexample for every partition that fails. */
export function explainFailure<State>(
  history: History | readonly Operation[],
  model: Model<State>,
  options: CounterexampleOptions = {},
): { readonly verdict: Verdict; readonly counterexamples: readonly Counterexample[] } {
  const verdict = checkLinearizable(history, model, options);
  if (verdict.verdict !== 'fail') return { verdict, counterexamples: [] };
  return { verdict, counterexamples: counterexamples(history, model, verdict, options) };
}
