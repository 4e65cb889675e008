/**
 * Checks a subset of operations ("constrained"), ignoring the responses of the rest ("free").
 *
 * Removing an operation is not sound: without a write, a correct read of its value looks wrong. So
 * a free operation keeps its request and loses its response: it may take effect at any time, any
 * number of times, or never. Free operations that cannot change the state are dropped.
 *
 * Every linearization of the partition is also one of each relaxation. So if a relaxation has none,
 * the constrained operations contradict each other whatever the others did. Constraining more
 * operations only removes orders, so a minimal set is well defined.
 *
 * Letting free operations repeat makes this fast: a configuration is just the state and the set of
 * finished constrained operations, and free operations only define reachability between states.
 */

import { valueText, type Operation } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import { getOrInsert } from '../lookups';
import type { Model } from '../model';
import { StateIds } from '../checker/stateIds';

/** One step of a linearization. If `isFree`, the operation's response and timing are ignored. */
export interface OrderEntry {
  readonly index: number;
  readonly isFree: boolean;
}

export type RelaxedResult =
  | { readonly verdict: 'ok'; readonly steps: readonly OrderEntry[] }
  | { readonly verdict: 'fail' }
  | { readonly verdict: 'unknown'; readonly reason: string };

/** Maximum number of operations whose responses are checked; their bit mask must fit a number. */
export const CONSTRAINED_MAX = 48;

const NODES_MAX = 20_000;
const STATES_MAX = 400;
/** Memory limit of the cache of steps, which is indexed by state and operation. */
const ROW_BYTES_MAX = 256 * 1024 * 1024;
const ILLEGAL = -1;
const UNEXPLORED = -2;

class LimitExceeded extends Error {}

/** Returns the operation without its response, as if its outcome were unknown. */
export function withoutResponse({ id, process, f, key, input, call }: Operation): Operation {
  const noResponse = { output: undefined, outcome: 'info' as const, return: NEVER };
  return { id, process, f, key, input, call, ...noResponse };
}

/** Truncates a partition after event `last`. Operations still open then become indeterminate. */
export function truncateAt(part: Partition, last: number): Partition {
  const indexes = part.operations.flatMap((_, i) => (part.call[i]! <= last ? [i] : []));
  return {
    key: part.key,
    operations: indexes.map((i) => part.operations[i]!),
    call: Float64Array.from(indexes, (i) => part.call[i]!),
    ret: Float64Array.from(indexes, (i) => (part.ret[i]! <= last ? part.ret[i]! : NEVER)),
  };
}

export class RelaxedSearch<State> {
  private readonly ids: StateIds<State>;
  /** Cache of the next state by state and unconstrained operation; -1 if it is not allowed. */
  private readonly freeCache: Int32Array[] = [];
  private readonly constrainedCache: Int32Array[] = [];
  private rowBytes = 0;
  private readonly freeOperations: readonly (Operation | undefined)[];
  private readonly representative: (state: State) => State;

  /** `candidateIndexes` lists the operations whose responses `run` may be asked to check. */
  constructor(
    private readonly part: Partition,
    private readonly model: Model<State>,
    candidateIndexes: readonly number[],
  ) {
    this.ids = new StateIds(model);
    const seenLabels = new Set<string>();
    const candidates = new Set(candidateIndexes);
    this.freeOperations = part.operations.map((operation, i) => {
      if (!canChange(model, operation)) return undefined;
      if (candidates.has(i)) return withoutResponse(operation);
      // Keep only one of several identical requests, since their responses are never checked.
      const { process, f, key, input } = operation;
      const label = valueText([model.label === undefined ? process : 0, f, key, input]);
      if (seenLabels.has(label)) return undefined;
      seenLabels.add(label);
      return withoutResponse(operation);
    });
    const relevantOperations = [
      ...candidateIndexes.map((i) => part.operations[i]!),
      ...this.freeOperations.filter((operation) => operation !== undefined),
    ];
    this.representative = model.quotient?.(relevantOperations) ?? ((state) => state);
  }

  /** Searches for an order in which the given operations have their recorded responses. */
  run(constrained: readonly number[]): RelaxedResult {
    if (constrained.length > CONSTRAINED_MAX) {
      return { verdict: 'unknown', reason: `more than ${CONSTRAINED_MAX} constrained operations` };
    }
    try {
      const steps = this.findOrder(constrained);
      return steps === undefined ? { verdict: 'fail' } : { verdict: 'ok', steps };
    } catch (error) {
      if (error instanceof LimitExceeded) return { verdict: 'unknown', reason: error.message };
      throw error;
    }
  }

  /** Searches depth first. `left` are the constrained operations that are not in the order yet. */
  private findOrder(constrained: readonly number[]): readonly OrderEntry[] | undefined {
    const { operations, call, ret } = this.part;
    const visited = new Set<string>();
    const pathsByState = new Map<number, Paths>();
    const step = (state: number, i: number): number =>
      this.after(this.constrainedCache, state, i, operations[i]!);
    const searchFrom = (
      state: number,
      left: readonly number[],
      doneMask: number,
    ): OrderEntry[] | undefined => {
      const firstReturn = left.reduce((first, i) => Math.min(first, ret[i]!), NEVER);
      if (firstReturn === NEVER) return [];
      const configuration = `${state} ${doneMask}`;
      if (visited.has(configuration)) return undefined;
      if (visited.add(configuration).size > NODES_MAX)
        throw new LimitExceeded(`more than ${NODES_MAX} configurations`);
      const place = (index: number, next: number): OrderEntry[] | undefined => {
        const mask = doneMask + 2 ** constrained.indexOf(index);
        const rest = searchFrom(next, left.toSpliced(left.indexOf(index), 1), mask);
        return rest && [{ index, isFree: false }, ...rest];
      };
      const candidates = left.filter((i) => call[i]! < firstReturn);
      // A read that matches the current state can be linearized at once, without branching.
      for (const i of candidates)
        if (!canChange(this.model, operations[i]!) && step(state, i) === state)
          return place(i, state);
      const paths = getOrInsert(pathsByState, state, () => this.pathsFrom(state, constrained));
      for (const [reached, path] of paths) {
        for (const i of candidates) {
          const next = step(reached, i);
          const rest = next === ILLEGAL ? undefined : place(i, next);
          if (rest !== undefined) return [...path, ...rest];
        }
      }
      return undefined;
    };
    return searchFrom(this.intern(this.model.init()), constrained, 0);
  }

  private pathsFrom(start: number, constrained: readonly number[]): Paths {
    const excluded = new Set(constrained);
    const paths = new Map<number, readonly OrderEntry[]>([[start, []]]);
    // The loop also visits the states that it adds, which makes it breadth first.
    for (const [state, path] of paths) {
      this.freeOperations.forEach((operation, index) => {
        if (operation === undefined || excluded.has(index)) return;
        const next = this.after(this.freeCache, state, index, operation);
        if (next !== ILLEGAL && !paths.has(next))
          paths.set(next, [...path, { index, isFree: true }]);
      });
    }
    return paths;
  }

  private after(rows: Int32Array[], state: number, index: number, operation: Operation): number {
    const row = (rows[state] ??= this.emptyRow());
    if (row[index] === UNEXPLORED) {
      const next = this.model.step(this.ids.state(state), operation);
      row[index] = next === undefined ? ILLEGAL : this.intern(next);
    }
    return row[index]!;
  }

  private emptyRow(): Int32Array {
    const row = new Int32Array(this.part.operations.length).fill(UNEXPLORED);
    this.rowBytes += row.byteLength;
    if (this.rowBytes > ROW_BYTES_MAX)
      throw new LimitExceeded(`the step cache exceeded ${ROW_BYTES_MAX} bytes`);
    return row;
  }

  private intern(state: State): number {
    const id = this.ids.idOf(this.representative(state));
    if (id >= STATES_MAX) throw new LimitExceeded(`the search exceeded ${STATES_MAX} states`);
    return id;
  }
}

export function canChange<State>(model: Model<State>, operation: Operation): boolean {
  if (operation.outcome === 'fail') return false;
  return model.effect?.(operation) !== 'observe';
}

/** The states that free operations can reach, nearest first, each with the steps to it. */
type Paths = ReadonlyMap<number, readonly OrderEntry[]>;
