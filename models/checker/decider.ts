/**
 * Types for deciders: algorithms that decide whether one partition of a history is linearizable.
 *
 * A decider may decline by returning undefined, but its verdicts must be sound: `ok` only with a
 * linearization or a proof, `fail` only if no linearization exists, `unknown` if a budget ran out.
 * The checker tries the deciders in order.
 */

import type { Operation } from '../../src/history';
import type { FindingKind } from '../check';
import type { Budget } from './budget';

/** Stands in for the return position of an operation that never returned. */
export const NEVER = Infinity;

/**
 * A part of a history that can be checked on its own. It omits rejected operations and reads with
 * no response. `call` and `ret` give each operation's event positions, in call order.
 */
export interface Partition {
  /** The key that the partition covers, or undefined when the history has one partition. */
  readonly key: string | undefined;
  readonly operations: readonly Operation[];
  readonly call: Float64Array;
  readonly ret: Float64Array;
  /** Operations that the store rejected; used in messages. Set only for an unsplit history. */
  readonly refused?: readonly Operation[];
}

/** Why an operation could not be linearized next. */
export interface Rejection {
  readonly operation: Operation;
  readonly why: string;
}

/** Why a partition is not linearizable, for messages and diagrams. */
export interface Explanation {
  /** One sentence that names the operation, its result and why that result is impossible. */
  readonly message: string;
  /** The operation that cannot be linearized. */
  readonly operation: Operation;
  /** A few operations that contradict each other, including `operation`. */
  readonly involved: readonly Operation[];
  /** A longest valid sequence of operations that was found; it excludes `operation`. */
  readonly linearized: readonly Operation[];
  /** Description of the model's state after the operations in `linearized`. */
  readonly state: string;
  /** The operations that real-time order allows next, each with the reason why it is invalid. */
  readonly rejected: readonly Rejection[];
  /**
   * Whether the operations in `involved` are already a minimal counterexample, regardless of all
   * other operations, so that shrinking can be skipped.
   */
  readonly isMinimal?: boolean;
  /**
   * The writes whose values `involved` has read. Set only by a decider that shrinks its own
   * counterexample, which is then used as it is.
   */
  readonly context?: readonly Operation[] | undefined;
  /** Whether the violation is a write that took effect twice. */
  readonly isDoubled?: true;
  /** Set by a checker that classifies its own violations, and keeps their values short. */
  readonly anomaly?: FindingKind;
}

export type Decision =
  | { readonly verdict: 'ok'; readonly method: string; readonly order?: readonly Operation[] }
  | { readonly verdict: 'fail'; readonly method: string; readonly explanation: Explanation }
  | {
      readonly verdict: 'unknown';
      readonly method: string;
      readonly reason: string;
      /** Set if nothing ever read this partition, so it cannot contain a violation. */
      readonly isUnseen?: true;
    };

export type Decider = (part: Partition, budget: Budget) => Decision | undefined;
