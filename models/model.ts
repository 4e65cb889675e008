/**
 * A model is a sequential specification of a system: an initial state and a step function.
 *
 * The other members are optimization hints for the checker (partitions, effects, equivalent states,
 * faster deciders). They may change the cost of a check, but never its verdict.
 *
 * ```ts
 * const counter: Model<number> = {
 *   name: 'counter',
 *   init: () => 0,
 *   step: (count, { f, output, outcome }) => {
 *     if (f === 'increment') return count + 1;
 *     return outcome === 'info' || output === count ? count : ILLEGAL;
 *   },
 * };
 * ```
 */

import { valueText, type History, type Operation } from '../src/history';
import type { Check } from './check';
import type { Budget } from './checker/budget';
import type { Decider, Decision, Partition } from './checker/decider';
import type { ShortExplanation } from './objects/twoHolders';

/** The value that a model's `step` returns for an impossible response. */
export const ILLEGAL = undefined;

/**
 * What an operation can do to the state, in any state:
 *
 * - `observe`: it never changes the state where it is allowed (a read with its value).
 * - `overwrite`: it is allowed in every state and leads to the same state from all of them.
 * - `update`: it is allowed in every state.
 * - `any`: nothing is known.
 */
export type Effect = 'observe' | 'overwrite' | 'update' | 'any';

export interface Model<State> {
  readonly name: string;

  /** The operation names (`f`) that the model accepts; others are an error. Default: all. */
  readonly operations?: readonly string[];

  readonly init: () => State;

  /**
   * Returns the next state, or ILLEGAL if the operation cannot have had its output in this state.
   * It must not mutate `state`. For outcome `info` the output is unknown: return the state that
   * results if the operation does take effect.
   */
  readonly step: (state: State, operation: Operation) => State | typeof ILLEGAL;

  /**
   * Whether a `fail` reveals something about the state (a compare that did not match). Other failed
   * operations are dropped, since they had no effect. Default: never.
   */
  readonly observesFailure?: (operation: Operation) => boolean;

  /**
   * The partition that the operation touches, usually its key. Operations of different partitions
   * must not influence each other. Default: one partition.
   */
  readonly partition?: (operation: Operation) => string;

  /**
   * A string or number that is the same for equal states. Default: plain data, maps, sets and
   * bigints are compared structurally, and instances of other classes are rejected.
   */
  readonly hash?: (state: State) => string | number;

  /** Compares states with the same hash. Default: equal hashes mean equal states. */
  readonly equal?: (a: State, b: State) => boolean;

  /** Classifies what the operation can do to the state. Default: `any`. */
  readonly effect?: (operation: Operation) => Effect;

  /**
   * Operations with the same name and the same label must behave identically in `step`, so the
   * checker can treat them as one. Default: inferred from the fields that `step` reads.
   */
  readonly label?: (operation: Operation) => string | number;

  /**
   * Given all operations of a partition, returns a function that maps each state to a
   * representative that those operations can never distinguish from it. Default: identity.
   */
  readonly quotient?: (operations: readonly Operation[]) => (state: State) => State;

  /** Returns `info` operations for events that no client requests, such as lease expiry. */
  readonly unasked?: (operations: readonly Operation[]) => readonly Operation[];

  /** Specialized algorithms to try before the general search; each may return no verdict. */
  readonly deciders?: readonly Decider[];

  /** Checks a whole partition instead of `step`, for conditions other than linearizability. */
  readonly criterion?: (part: Partition, budget: Budget) => Decision;

  /** Set if `criterion` is a session guarantee: the check that replaces linearizability. */
  readonly guarantee?: Check;

  /** Returns a variant of this model adapted to the history, or undefined to keep this one. */
  readonly forHistory?: (history: History) => Model<State> | undefined;

  /** Whether operation `seen` observed the value written by `change`. Used only in explanations. */
  readonly brings?: (change: Operation, seen: Operation) => boolean;

  /**
   * Returns a short explanation of a failed partition whose minimal counterexample is long. It
   * receives all operations of the partition, including rejected ones.
   */
  readonly retell?: (operations: readonly Operation[]) => ShortExplanation | undefined;

  readonly describeOperation?: (operation: Operation) => string;
  readonly describeState?: (state: State) => string;
}

/** A `label` function for models that ignore the process; it makes the search much smaller. */
export function labelByResponse(operation: Operation): string {
  const { rev, mod } = operation;
  return `${rev} ${mod} ${labelByValues(operation)}`;
}

/** A `label` function for models that ignore both the process and any reported revisions. */
export function labelByValues({ f, key, input, output, outcome, error }: Operation): string {
  // `f` comes last because, unlike the serialized values, it is not self-delimiting.
  const values = `${valueText(key)} ${valueText(input)} ${valueText(output)} ${valueText(error)}`;
  return `${values} ${outcome} ${f}`;
}
