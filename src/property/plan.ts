/**
 * A plan is one test case as plain data: which operations clients invoke and when, how long
 * messages are delayed, and which faults are injected.
 *
 * Invariant: each decision is stored on the step that it affects, with an absolute time. Removing
 * one operation leaves the others and their messages unchanged, so a plan can be shrunk step by
 * step. With one list of decisions for the whole run, each removal would shift all the rest.
 */
import type { ClusterEvent } from './clusterEvents';

/** The value generated for an operation: a key, or a key and a value. */
export type Argument = string | { readonly key?: string; readonly value?: unknown } | null;

/** Makes a step wait for an event. If none comes within two timeouts, the step starts anyway. */
interface AimedStep {
  /** The step follows the first such event from `at` on. An operation tries that node first. */
  readonly on?: ClusterEvent;
  /** Milliseconds from the event until the step starts. Default 0. */
  readonly after?: number;
}

export interface PlannedOperation extends AimedStep {
  readonly client: number;
  /** With `nodes`, the node that the client tries first. Default: the client's number. */
  readonly node?: number;
  /** Start time in virtual milliseconds. A client that is still busy starts when it is free. */
  readonly at: number;
  readonly f: string;
  readonly argument: Argument;
  /** Extra delay in ms of each message that the operation causes, in send order; default 0. */
  readonly held: readonly number[];
}

export interface PlannedFault extends AimedStep {
  readonly at: number;
  readonly fault: string;
  readonly argument: unknown;
  /** Milliseconds until the fault is healed, if it can be healed. */
  readonly for: number;
  readonly held: readonly number[];
}

export type Links = 'ordered' | 'unordered';

/** What a plan has drawn for the options of the same names. */
export interface PlannedCluster {
  readonly count?: number;
  readonly links?: Links;
  /** The store's own settings. For a Go node, these are environment variables. */
  readonly settings?: object;
}

export interface Plan {
  readonly cluster?: PlannedCluster;
  /** The operations, in the order in which each client invokes them. */
  readonly operations: readonly PlannedOperation[];
  readonly faults: readonly PlannedFault[];
  /** Seed for the random numbers that the store requests. */
  readonly seed: number;
  /** Maximum extra latency between members. Each delay depends on the seed, link and time. */
  readonly jitterMs: number;
}

/** Size limits of a plan. The three defaults of each are for `start`, `nodes` and `client`. */
export interface PlanSizes {
  /** Maximum number of concurrent clients. Default 3 / 3 / 5. */
  readonly clients: number;
  /** Maximum number of operations. Default 12 / 12 / 60. */
  readonly operations: number;
  /** Maximum number of faults. Default 3 / 4 / 2. */
  readonly faults: number;
  /**
   * Maximum duration of a delay or fault. Set it above your timeouts. Default 30 / 60 / 1,000.
   */
  readonly heldMs: number;
  /** Longest gap between two operations. A simulated message takes 1 ms. Default 8 / 15 / 20. */
  readonly gapMs: number;
  /** Maximum extra latency between members. Default 5 / 8 / 0. */
  readonly jitterMs: number;
  /** Most further clients in a burst of load. Default 0; 8 with `raft`, and 32 for Go. */
  readonly burst?: number;
}

/** Returns the plan's operations without any fault or delay. */
export function calmPlan(plan: Plan): Plan {
  const operations = plan.operations.map((operation) => ({ ...operation, held: [] }));
  return { ...plan, operations, faults: [] };
}

export function isCalm({ operations, faults }: Plan): boolean {
  return faults.length === 0 && operations.every(({ held }) => held.length === 0);
}
