/**
 * A greedy search with limited backtracking for a linearization of a set with removals.
 *
 * An observer (a read, a `contains` or a no-op write) is linearized as soon as the set matches its
 * result, which is always safe. A write waits until it returns or an observer needs it; observers
 * of the old state go before it. If no order is found, there is no verdict.
 */

import type { Operation } from '../../src/history';
import { NEVER, type Decider, type Partition } from '../checker/decider';
import { countWhile } from '../../src/base/helpers/countWhile';
import { getOrInsert } from '../lookups';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { elementSetOf } from './elements';

const METHOD = 'set placement';

/** Number of events between two checkpoints. */
const CHECKPOINT_INTERVAL = 32;
/** Failures at one position before the search backtracks one more checkpoint. */
const FAILURES_PER_BACKTRACK = 4;
/** Maximum number of events replayed after failures, per operation. */
const REPLAYS_PER_OPERATION_MAX = 200;

export const setPlacement: Decider = (part) => {
  // A `contains` without a boolean result is invalid; leave it to the general search.
  if (part.operations.some(({ f, output }) => f === 'contains' && typeof output !== 'boolean')) {
    return undefined;
  }
  const writes = [...part.operations.keys()].filter((i) => !isObserver(part.operations[i]!));
  const byElement = Map.groupBy(writes, (i) => registerValue(part.operations[i]!.input));
  const order = new Placement(part, byElement).run();
  return order && { verdict: 'ok', method: METHOD, order: order.map((i) => part.operations[i]!) };
};

/** Whether the operation observes the set without changing it. */
function isObserver({ f, output, outcome }: Operation): boolean {
  return f === 'read' || f === 'contains' || (outcome === 'ok' && output === false);
}

/** A snapshot of the search before event `at`, for backtracking. */
interface Checkpoint {
  readonly at: number;
  readonly elements: ReadonlySet<RegisterValue>;
  readonly changes: ReadonlySet<number>;
  readonly observers: readonly (readonly [number, ReadonlySet<RegisterValue>])[];
  readonly placed: number;
}

class Placement {
  private elements = new Set<RegisterValue>();
  /** Writes that were called but are not linearized yet. */
  private changes = new Set<number>();
  /** Pending reads, each with the elements in which the current set differs from its result. */
  private observers = new Map<number, Set<RegisterValue>>();
  private readonly shown = new Map<number, ReadonlySet<RegisterValue>>();
  /** Operations that are currently being linearized, to detect cyclic dependencies. */
  private readonly inProgress = new Set<number>();
  private readonly order: number[] = [];
  private now = 0;
  private randomState = 1;
  /** Number of backtracks so far. */
  private attempt = 0;

  constructor(
    private readonly part: Partition,
    private readonly byElement: ReadonlyMap<RegisterValue, readonly number[]>,
  ) {}

  run(): readonly number[] | undefined {
    const { operations, call, ret } = this.part;
    const events = [...operations.keys()].flatMap((i) => [
      { i, time: call[i]!, isCall: true },
      ...(ret[i] === NEVER ? [] : [{ i, time: ret[i]!, isCall: false }]),
    ]);
    events.sort((a, b) => a.time - b.time);
    const checkpoints: Checkpoint[] = [];
    let [furthest, failures, replayed] = [0, 0, 0];
    for (let at = 0; at < events.length; at++) {
      if (at % CHECKPOINT_INTERVAL === 0 && checkpoints.at(-1)?.at !== at)
        checkpoints.push(this.state(at));
      const { i, time, isCall } = events[at]!;
      this.now = time;
      if (isCall) this.begin(i);
      if (isCall || this.place(i)) continue;
      failures = at > furthest ? 1 : failures + 1;
      furthest = Math.max(furthest, at);
      this.attempt++;
      const back = Math.min(checkpoints.length, 1 + Math.floor(failures / FAILURES_PER_BACKTRACK));
      const state = checkpoints[checkpoints.length - back]!;
      checkpoints.length -= back - 1;
      replayed += at - state.at;
      if (replayed > REPLAYS_PER_OPERATION_MAX * operations.length) return undefined;
      this.restore(state);
      at = state.at - 1;
    }
    return this.order;
  }

  private state(at: number): Checkpoint {
    const observers = [...this.observers].map(([i, diff]) => [i, new Set(diff)] as const);
    const [elements, changes] = [new Set(this.elements), new Set(this.changes)];
    return { at, elements, changes, observers, placed: this.order.length };
  }

  private restore({ elements, changes, observers, placed }: Checkpoint): void {
    this.elements = new Set(elements);
    this.changes = new Set(changes);
    this.observers = new Map(observers.map(([observer, diff]) => [observer, new Set(diff)]));
    this.inProgress.clear();
    this.order.length = placed;
  }

  private begin(i: number): void {
    const operation = this.part.operations[i]!;
    if (!isObserver(operation)) {
      this.changes.add(i);
      return;
    }
    const diff = this.diffOf(operation);
    if (diff.size === 0) this.order.push(i);
    else this.observers.set(i, diff);
  }

  private diffOf(operation: Operation): Set<RegisterValue> {
    const { f, input, output } = operation;
    if (f !== 'read') {
      const element = registerValue(input);
      // A no-op add saw its element present; a no-op remove saw it absent.
      const isPresent = f === 'contains' ? output === true : f === 'add';
      return new Set(this.elements.has(element) === isPresent ? [] : [element]);
    }
    const shown = elementSetOf(operation);
    const diff = new Set<RegisterValue>();
    for (const element of shown) if (!this.elements.has(element)) diff.add(element);
    for (const element of this.elements) if (!shown.has(element)) diff.add(element);
    return diff;
  }

  /** Linearizes the operation now, unless it already is. Returns false if that is impossible. */
  private place(i: number): boolean {
    if (!this.observers.has(i) && !this.changes.has(i)) return true;
    if (this.inProgress.has(i)) return false;
    this.inProgress.add(i);
    const isPlaced = this.observers.has(i) ? this.placeObserver(i) : this.change(i);
    this.inProgress.delete(i);
    return isPlaced;
  }

  /** Whether a pending write exists for each of these elements. */
  private isReachable(diff: ReadonlySet<RegisterValue>): boolean {
    for (const element of diff) if (this.changeOf(element) === undefined) return false;
    return true;
  }

  /** Linearizes the writes that the read `i` depends on, and other reads that they satisfy. */
  private placeObserver(i: number): boolean {
    if (!this.isReachable(this.observers.get(i)!)) return false;
    for (const [other, diff] of [...this.observers].sort((a, b) => a[1].size - b[1].size)) {
      const ownDiff = this.observers.get(i);
      if (ownDiff === undefined) return true;
      const isSubset =
        other !== i && diff.size < ownDiff.size && [...diff].every((e) => ownDiff.has(e));
      if (isSubset && !this.inProgress.has(other) && !this.shouldDeviate(8)) this.place(other);
    }
    for (const element of [...(this.observers.get(i) ?? [])]) {
      const change = this.changeOf(element);
      if (change === undefined || !this.place(change)) return false;
    }
    return !this.observers.has(i);
  }

  /** Returns the earliest-completing pending write that would add or remove the element. */
  private changeOf(element: RegisterValue, except = -1): number | undefined {
    const { operations, ret } = this.part;
    const neededName = this.elements.has(element) ? 'remove' : 'add';
    let best: number | undefined;
    for (const i of this.changes) {
      const { f, input } = operations[i]!;
      if (i === except || f !== neededName || registerValue(input) !== element) continue;
      if (best === undefined || ret[i]! < ret[best]!) best = i;
    }
    return best;
  }

  private change(i: number): boolean {
    const { f, input, output } = this.part.operations[i]!;
    const element = registerValue(input);
    // If an add and a remove are both pending, order them so that the next read is correct.
    for (let other = this.oppositeOf(i); other !== undefined; other = this.oppositeOf(i)) {
      const isFirst = this.isSeenAfter([i, other], element, f === 'add') !== this.shouldDeviate(8);
      if (!isFirst || !this.place(other)) break;
      if (!this.changes.has(i)) return true;
    }
    const isPresent = this.elements.has(element);
    if (isPresent === (f === 'add')) {
      // This write reported a change, so first linearize a write that makes that change possible.
      if (output === true) {
        const other = this.changeOf(element, i);
        if (other === undefined || !this.place(other)) return false;
        return this.change(i);
      }
      this.settle(i);
      return true;
    }
    for (const [observer, diff] of [...this.observers]) {
      const seesOldState = this.dependsOn(observer, element) && !diff.has(element);
      if (!seesOldState || this.inProgress.has(observer) || !this.isReachable(diff)) continue;
      if (!this.mayWait(observer, element) || this.shouldDeviate(4)) this.place(observer);
    }
    if (!this.changes.has(i)) return true;
    if (this.elements.has(element) !== isPresent) return this.change(i);
    this.settle(i);
    this.flip(element);
    return true;
  }

  /** For an add, returns a pending, acknowledged remove of the same element, and vice versa. */
  private oppositeOf(i: number): number | undefined {
    const { operations, ret } = this.part;
    const { f, input } = operations[i]!;
    const element = registerValue(input);
    return [...this.changes].find((other) => {
      const isOpposite = operations[other]!.f !== f && ret[other] !== NEVER;
      const isSame = registerValue(operations[other]!.input) === element;
      return isOpposite && isSame && !this.inProgress.has(other);
    });
  }

  /** Whether the next read finds the element's presence equal to `isPresent`, due to `changes`. */
  private isSeenAfter(
    changes: readonly [number, number],
    element: RegisterValue,
    isPresent: boolean,
  ): boolean {
    const { operations, call, ret } = this.part;
    const from = Math.max(...changes.map((change) => ret[change]!));
    let observer = countWhile(call, (time) => time <= from);
    const observesElement = ({ f, input }: Operation): boolean =>
      f === 'read' || (f === 'contains' && registerValue(input) === element);
    while (observer < operations.length && !observesElement(operations[observer]!)) observer++;
    if (observer === operations.length || this.shows(observer, element) !== isPresent) return false;
    return !this.changesOf(element).some((i) => {
      const isOpen = this.changes.has(i) || call[i]! > this.now;
      return !changes.includes(i) && isOpen && call[i]! < ret[observer]!;
    });
  }

  private changesOf(element: RegisterValue): readonly number[] {
    return this.byElement.get(element) ?? [];
  }

  private shows(observer: number, element: RegisterValue): boolean {
    const operation = this.part.operations[observer]!;
    if (operation.f === 'contains') return operation.output === true;
    return getOrInsert(this.shown, observer, () => elementSetOf(operation)).has(element);
  }

  /** Whether the read can be deferred, as a later write can restore the element's state in time. */
  private mayWait(observer: number, element: RegisterValue): boolean {
    const { operations, call, ret } = this.part;
    const f = this.elements.has(element) ? 'add' : 'remove';
    return this.changesOf(element).some((i) => {
      const isOpen = this.changes.has(i) || call[i]! > this.now;
      return isOpen && operations[i]!.f === f && call[i]! < ret[observer]!;
    });
  }

  /** Whether to randomly ignore the heuristic: 1 in `times`, never on the first attempt. */
  private shouldDeviate(times: number): boolean {
    this.randomState = (Math.imul(this.randomState, 48_271) + 11 + this.attempt) >>> 0;
    return this.attempt > 0 && this.randomState % times === 0;
  }

  private settle(i: number): void {
    this.changes.delete(i);
    this.order.push(i);
  }

  private dependsOn(observer: number, element: RegisterValue): boolean {
    const { f, input } = this.part.operations[observer]!;
    return f === 'read' || registerValue(input) === element;
  }

  private flip(element: RegisterValue): void {
    if (!this.elements.delete(element)) this.elements.add(element);
    for (const [observer, diff] of [...this.observers]) {
      if (!this.dependsOn(observer, element)) continue;
      if (!diff.delete(element)) diff.add(element);
      if (diff.size > 0) continue;
      this.observers.delete(observer);
      this.order.push(observer);
    }
  }
}
