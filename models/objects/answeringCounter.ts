/**
 * A counter whose `add` returns the counter's value, like Redis `INCR` or Java's `getAndAdd`.
 *
 * A counter consistently returns either the new or the old value. The first non-zero add in an
 * order determines which. An add that returns nothing is not checked.
 */

import { formatValue, type Operation } from '../../src/history';
import { amountOf, isSameAmount, sumOf, type Amount } from './amounts';
import type { Effect, Model } from '../model';
import { ModelError } from '../modelError';

export interface CounterState {
  readonly sum: Amount;
  /** Whether `add` returns the new value or the old one; undefined until a response reveals it. */
  readonly answers: 'after' | 'before' | undefined;
}

/** Whether adds return the counter's value, rather than their own amount or a constant. */
export function addsReturnSums(operations: readonly Operation[]): boolean {
  const results = new Set<Amount>();
  let differsFromInput = false;
  for (const { f, input, output, outcome } of operations) {
    const result = f === 'add' && outcome === 'ok' ? amountOf(output) : undefined;
    if (result === undefined) continue;
    results.add(result);
    differsFromInput ||= !isSameAmount(result, amountOf(input) ?? 0);
    if (differsFromInput && results.size > 1) return true;
  }
  return false;
}

/** Distinguishes counter operations from set operations of the same names. */
export function isCounterOperation({ f, input, output, outcome }: Operation): boolean {
  if (f === 'add') return amountOf(input) !== undefined;
  return (
    outcome !== 'ok' || output === null || output === undefined || amountOf(output) !== undefined
  );
}

function amountIn(operation: Operation): Amount {
  const amount = amountOf(operation.input);
  if (amount !== undefined) return amount;
  throw new ModelError(operation, 'the value of an add is not a number');
}

function step(state: CounterState, operation: Operation): CounterState | undefined {
  const { f, output, outcome } = operation;
  const result = outcome === 'ok' ? amountOf(output) : undefined;
  // A counter that was never written may be read as null.
  if (f === 'read') {
    return outcome !== 'ok' || isSameAmount(result ?? 0, state.sum) ? state : undefined;
  }
  const sum = sumOf(state.sum, amountIn(operation));
  if (result === undefined) return { sum, answers: state.answers };
  const isAfter = isSameAmount(result, sum);
  const isBefore = isSameAmount(result, state.sum);
  if (isAfter && isBefore) return { sum, answers: state.answers };
  const convention = isAfter ? 'after' : isBefore ? 'before' : undefined;
  if (convention === undefined || (state.answers ?? convention) !== convention) return undefined;
  return { sum, answers: convention };
}

function effect({ f, output }: Operation): Effect {
  if (f === 'read') return 'observe';
  return amountOf(output) === undefined ? 'update' : 'any';
}

function describeOperation({ f, key = '', input, output, outcome }: Operation): string {
  const end = outcome === 'ok' ? formatValue(output ?? null) : outcome;
  if (f === 'read') return `read(${key}) -> ${end}`;
  const call = `add(${key === '' ? '' : `${key}, `}${formatValue(input)})`;
  return outcome === 'ok' && (output ?? null) === null ? call : `${call} -> ${end}`;
}

export function answeringCounter(): Model<CounterState> {
  return {
    name: 'answering-counter',
    operations: ['add', 'read'],
    init: () => ({ sum: 0, answers: undefined }),
    step,
    partition: ({ key }) => key ?? '',
    effect,
    hash: ({ sum, answers }) => `${answers} ${sum}`,
    describeOperation,
    describeState: ({ sum }) => String(sum),
  };
}
