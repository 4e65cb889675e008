/**
 * What one case of a property does to a store, as plain data: what clients ask and when, how long
 * messages are held back, and which faults strike.
 *
 * Invariant: every decision stands at the thing that it is about, in time of its own. Without one
 * operation, all others and their messages do what they did before. So a failing plan can be
 * shrunk piece by piece; with one list of decisions for the whole run, each piece taken out would
 * move all the rest.
 */
import { sum } from '../basics/lists';

/** What an arbitrary of an operation makes: a key, or a key and a value. */
export type Argument = string | { readonly key?: string; readonly value?: unknown } | null;

export interface PlannedOperation {
  readonly client: number;
  /** Virtual milliseconds; a client that is still busy then begins when it is done. */
  readonly at: number;
  readonly f: string;
  readonly argument: Argument;
  /** How much longer than usual its messages take, in the order of sending. Beyond the end: 0. */
  readonly held: readonly number[];
}

export interface PlannedFault {
  readonly at: number;
  readonly fault: string;
  readonly argument: unknown;
  /** Until it is healed, if it can be. */
  readonly for: number;
  readonly held: readonly number[];
}

export interface Plan {
  /** In the order in which each client asks. */
  readonly operations: readonly PlannedOperation[];
  readonly faults: readonly PlannedFault[];
  /** What the random numbers that a store asks for are made of. */
  readonly seed: number;
  /** How much longer than others a message between members may take, by seed, way and time. */
  readonly jitterMs: number;
}

export interface PlanSizes {
  /** Clients that ask at a time. */
  readonly clients: number;
  /** Operations of a plan at most. */
  readonly operations: number;
  /** Faults of a plan at most. */
  readonly faults: number;
  /** Virtual milliseconds that messages are held back, and faults last, at most. */
  readonly heldMs: number;
  /** Virtual milliseconds between two operations at most. */
  readonly gapMs: number;
  /** Virtual milliseconds by which messages between members differ at most. */
  readonly jitterMs: number;
}

/** One number for each thing that shrinking makes less of, the most important first. */
export type PlanSize = readonly number[];

export function sizeOf({ operations, faults, seed, jitterMs }: Plan): PlanSize {
  const all = [...operations, ...faults];
  const held = all.flatMap((one) => one.held);
  return [
    all.length,
    held.filter((ms) => ms > 0).length,
    sum(operations.map(({ client }) => client)),
    sum(held) + sum(faults.map((fault) => fault.for)) + held.length,
    sum(all.map(({ at }) => at)),
    jitterMs,
    seed,
  ];
}

export function isSmaller(left: PlanSize, right: PlanSize): boolean {
  const differs = left.findIndex((size, i) => size !== right[i]);
  return differs !== -1 && left[differs]! < right[differs]!;
}

export function isPlan(value: unknown): value is Plan {
  const plan = value as Partial<Plan> | null | undefined;
  return Array.isArray(plan?.operations) && Array.isArray(plan.faults);
}
