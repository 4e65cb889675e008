/**
 * Shrinks a linearizability failure to a few operations that conflict, whatever the others did.
 *
 * The result is minimal by inclusion: without any one of them the rest has a valid order, which is
 * shown. The set is grown from the suspects, then reduced with QuickXplain, on sound relaxations of
 * the partition (see `relaxedSearch.ts`). The search is deterministic. If it reaches a limit, the
 * checker's own explanation is returned and `isMinimal` is false.
 */

import { listed, plural } from '../../src/base/helpers/words';
import type { History, Operation } from '../../src/history';
import { Budget, type BudgetOptions } from '../checker/budget';
import { nameOperation } from '../checker/explain';
import { checkLinearizable, type Verdict } from '../checker/linearizability';
import { NEVER, type Explanation, type Partition } from '../checker/decider';
import { partitionHistory } from '../checker/partitions';
import type { Model } from '../model';
import { canChange, truncateAt } from './relaxedSearch';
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
  return wanted.map(({ key, explanation }) => {
    const example = minimized(parts.get(key)!, model, budget, explanation!);
    return withModelExplanation(withOrigin(example, operations, model), operations, model);
  });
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

function minimized<State>(
  whole: Partition,
  model: Model<State>,
  budget: Budget,
  explanation: Explanation,
): Counterexample {
  const { key, operations: all } = whole;
  const index = all.indexOf(explanation.operation);
  const failedAt = index === -1 ? pickCulprit(model, whole, [...all.keys()]) : index;
  const failed = all[failedAt]!;
  const fieldsOf = (core: readonly Operation[], others: readonly Operation[] = []) => {
    const inOrder = (wanted: ReadonlySet<Operation>) => all.filter((one) => wanted.has(one));
    const [operations, context] = [inOrder(new Set(core)), inOrder(new Set(others))];
    return { key, operations, context, others: all.length - operations.length - context.length };
  };
  const { message, involved, isMinimal = false } = explanation;
  const isFinal = isMinimal || explanation.context !== undefined || all.length > OPERATIONS_MAX;
  // Try the history up to the failing operation's return first; it usually holds the conflict.
  for (const part of isFinal ? [] : [truncateAt(whole, whole.ret[failedAt]!), whole]) {
    const at = (i: number): Operation => part.operations[i]!;
    const suspects = involved.map((one) => part.operations.indexOf(one)).filter((i) => i !== -1);
    const grown = growConflictingSet(part, model, suspects, failedAt, () => budget.look());
    if (grown === undefined) continue;
    const { core, checks, isConclusive } = shrunk(grown, budget);
    const blamed = core.includes(failedAt) ? failedAt : pickCulprit(model, part, core);
    const { orders, context } = longestOrders(part, model, grown.search, core, blamed);
    return {
      ...fieldsOf(core.map(at), context.map(at)),
      message: messageOf(model, core.map(at), at(blamed), all.length, orders[0]),
      culprit: at(blamed),
      checks,
      orders,
      isMinimal: isConclusive && orders.length === core.length,
    };
  }
  // The checker's explanation is minimal already, or nothing better was found.
  const fields = fieldsOf([...involved, failed], explanation.context);
  return { ...fields, message, culprit: failed, checks: 0, orders: [], isMinimal };
}

/** Reduces a conflicting set. It is minimal if every search was conclusive. */
function shrunk<State>({ core, search }: ConflictingSet<State>, budget: Budget) {
  const result = { core, checks: 0, isConclusive: true };
  const inCallOrder = (indexes: readonly number[]): number[] => indexes.toSorted((a, b) => a - b);
  const fails = (constrained: readonly number[]): boolean => {
    const hasTime = budget.look();
    if (hasTime) result.checks++;
    const verdict = hasTime ? search.run(inCallOrder(constrained)).verdict : 'unknown';
    if (verdict === 'unknown') result.isConclusive = false;
    if (verdict === 'fail' && constrained.length < result.core.length) result.core = constrained;
    return verdict === 'fail';
  };
  /**
   * QuickXplain: returns a minimal subset of `candidates` that makes `background` non-linearizable,
   * preferring earlier ones. `hasGrown` says whether `background` has grown since it last passed.
   */
  const quickXplain = (background: number[], hasGrown: boolean, candidates: number[]): number[] => {
    if (hasGrown && fails(background)) return [];
    if (candidates.length <= 1) return candidates;
    const half = candidates.length >> 1;
    const [first, second] = [candidates.slice(0, half), candidates.slice(half)];
    const needed = quickXplain([...background, ...first], true, second);
    return [...quickXplain([...background, ...needed], needed.length > 0, first), ...needed];
  };
  // QuickXplain prefers to keep earlier candidates, so put those near the failure first.
  quickXplain([], false, core.toReversed());
  if (result.core.length > 2) quickXplain([], false, [...result.core]);
  return { ...result, core: inCallOrder(result.core) };
}

function messageOf<State>(
  model: Model<State>,
  operations: readonly Operation[],
  culprit: Operation,
  total: number,
  order: PossibleOrder | undefined,
): string {
  const claim = `${nameOperation(model, culprit)} cannot be linearized`;
  const others = operations.filter((op) => op !== culprit).map((op) => nameOperation(model, op));
  if (others.length === 0)
    return `${claim}: no order of the operations called before its return produces its response`;
  const count = total - operations.length;
  const otherOperations = plural(count, 'one other operation', `the ${count} other operations`);
  const othersClause = count === 0 ? '' : `, whatever ${otherOperations} did`;
  const why = order === undefined ? '' : `: ${order.why}`;
  return `${claim} together with ${listed(others, LISTED_MAX)}${othersClause}${why}`;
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
