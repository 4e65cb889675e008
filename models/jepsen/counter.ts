/**
 * Jepsen's `counter` checker: a read lies between the adds acknowledged before its call and those
 * invoked before its return. Negative amounts, which Jepsen forbids, widen these bounds.
 *
 * Unless Jepsen recorded the history, reads must also be monotonic, and a read with few concurrent
 * adds must equal a possible sum of adds. The sum rule also applies if all reads are final reads.
 */

import type { History, Operation } from '../../src/history';
import type { Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { countWhile } from '../../src/base/helpers/countWhile';
import type { Model } from '../model';
import { ModelError } from '../modelError';
import { amountOf, isLess, isSameAmount, sumOf, type Amount } from '../objects/amounts';
import { criterionModel, type InconclusiveResult } from './criterion';

export interface CounterOptions {
  /** Whether reads must be monotonic. Default true. */
  readonly linear?: boolean;
  /** Whether a read must equal a sum of adds, not just lie within the bounds. Default true. */
  readonly exact?: boolean;
}

export function counter({ exact = true, linear = true }: CounterOptions = {}): Model<null> {
  const model = criterionModel({
    name: 'counter',
    operations: ['add', 'read'],
    describeOperation,
    judge: (part) => checkCounter(part, exact, linear),
  });
  // Match the original checkers: Jepsen tests only bounds, Maelstrom also the final sum.
  const isJepsenHistory = ({ meta }: History): boolean => linear && meta.recorder === 'jepsen';
  return {
    ...model,
    forHistory: (history) =>
      isJepsenHistory(history)
        ? counter({ exact: exact && history.meta['reads'] === 'final', linear: false })
        : undefined,
  };
}

function describeOperation({ f, input, output, outcome }: Operation): string {
  const end = outcome === 'ok' ? '' : ` -> ${outcome === 'fail' ? 'failed' : 'unknown'}`;
  if (f === 'add') return `add(${String(input)})${end}`;
  return `read() -> ${outcome === 'ok' ? String(output) : outcome}`;
}

/** Parses a counter value. A counter that was never written may be read as null. */
function countOf(operation: Operation, value: unknown): Amount {
  const amount = amountOf(value);
  if (amount !== undefined) return amount;
  if (operation.f === 'read' && (value === null || value === undefined)) return 0;
  throw new ModelError(operation, `the value of a ${operation.f} of a counter is not a number`);
}

const COMPARISONS_MAX = 50_000_000;
/** Subset sums are tried for at most this many concurrent adds; usually a few hundred sums. */
const CONCURRENT_ADDS_MAX = 12;

/** Returns a message if no subset of the concurrent adds gives the value that was read. */
function subsetSumMismatch(
  { call, ret }: Partition,
  amounts: readonly (readonly [rank: number, amount: Amount])[],
  read: number,
  value: Amount,
): string | undefined {
  let certainSum: Amount = 0;
  const pending: Amount[] = [];
  for (const [at, amount] of amounts) {
    if (ret[at]! < call[read]!) certainSum = sumOf(certainSum, amount);
    else if (call[at]! < ret[read]!) pending.push(amount);
  }
  if (pending.length > CONCURRENT_ADDS_MAX) return undefined;
  let sums = new Set<Amount>([certainSum]);
  for (const amount of pending) {
    sums = new Set([...sums, ...[...sums].map((sum) => sumOf(sum, amount))]);
  }
  if ([...sums].some((sum) => isSameAmount(sum, value))) return undefined;
  const choice =
    pending.length === 0 ? '' : ` plus any subset of ${pending.map(String).join(', ')}`;
  return `no combination of adds gives that value: the counter was ${certainSum}${choice}`;
}

/** If no add is negative, finds a read that returned less than an earlier, completed read. */
function findDecreasingRead(
  { operations, call, ret }: Partition,
  amounts: readonly (readonly [rank: number, amount: Amount])[],
): Conflict | undefined {
  if (amounts.some(([, amount]) => isLess(amount, 0))) return undefined;
  const reads = [...operations.keys()].filter((i) => {
    return operations[i]!.f === 'read' && operations[i]!.outcome === 'ok';
  });
  const byReturn = [...reads].sort((a, b) => ret[a]! - ret[b]!);
  let next = 0;
  let maxRead: number | undefined;
  const valueOf = (i: number): Amount => countOf(operations[i]!, operations[i]!.output);
  for (const read of reads) {
    for (; ret[byReturn[next]!]! < call[read]!; next++) {
      const before = byReturn[next]!;
      if (maxRead === undefined || isLess(valueOf(maxRead), valueOf(before))) maxRead = before;
    }
    if (maxRead === undefined || !isLess(valueOf(read), valueOf(maxRead))) continue;
    const why = `the counter decreased from ${valueOf(maxRead)}, which was read before its call`;
    return { culprit: read, involved: [maxRead], why };
  }
  return undefined;
}

function checkCounter(
  part: Partition,
  isExact: boolean,
  isLinear: boolean,
): Conflict | InconclusiveResult | undefined {
  const { operations, call, ret } = part;
  const amounts = operations.flatMap((operation, i) => {
    const { f, outcome, input } = operation;
    return f !== 'add' || outcome === 'fail' ? [] : [[i, countOf(operation, input)] as const];
  });
  /** Returns the sum of the positive or negative amounts whose events precede a given one. */
  const sums = (isPositive: boolean, ranks: Float64Array): ((rank: number) => Amount) => {
    const own = amounts.filter(([, by]) => by > 0 === isPositive);
    own.sort(([a], [b]) => ranks[a]! - ranks[b]!);
    const totals: Amount[] = [0];
    for (const [, by] of own) totals.push(sumOf(totals.at(-1)!, by));
    return (rank) => totals[countWhile(own, ([i]) => ranks[i]! < rank)]!;
  };
  // An add may be visible once it is called, and must be visible once it has returned.
  const [mayRaise, mayLower] = [sums(true, call), sums(false, call)];
  const [raised, lowered] = [sums(true, ret), sums(false, ret)];
  const checksSums = isExact && amounts.length * operations.length <= COMPARISONS_MAX;
  const decrease = isLinear ? findDecreasingRead(part, amounts) : undefined;
  if (decrease !== undefined) return decrease;
  let readCount = 0;
  for (let i = 0; i < operations.length; i++) {
    const { f, outcome, output } = operations[i]!;
    if (f !== 'read' || outcome !== 'ok') continue;
    readCount++;
    const value = countOf(operations[i]!, output);
    const least = sumOf(raised(call[i]!), mayLower(ret[i]!));
    const most = sumOf(mayRaise(ret[i]!), lowered(call[i]!));
    if (!isLess(value, least) && !isLess(most, value)) {
      const why = checksSums ? subsetSumMismatch(part, amounts, i, value) : undefined;
      if (why === undefined) continue;
      return { culprit: i, involved: [], why };
    }
    const why = isLess(value, least)
      ? `the counter was at least ${least}, given the adds that returned before its call`
      : `the counter was at most ${most}, given all adds called before its return`;
    return { culprit: i, involved: [], why };
  }
  return readCount === 0 ? { reason: 'the counter was never read', isUnseen: true } : undefined;
}
