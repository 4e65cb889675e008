/**
 * Tests a model against the contract that the checker relies on but cannot verify.
 *
 * The checker trusts a model's optimization hints, so a wrong hint gives a wrong verdict. This test
 * applies every operation to every reachable state, per partition, breadth first and up to a limit.
 * Reported mistakes are real, but states beyond the limit remain untested.
 */

import type { Operation } from '../../src/history';
import { describeOperation, describeState } from '../checker/explain';
import { partitionHistory } from '../checker/partitions';
import type { Model } from '../model';
import { stateText } from '../checker/stateText';

export interface CheckModelOptions {
  /** Maximum number of states explored per partition. Default 200. */
  readonly statesMax?: number;
}

const STATES_MAX_DEFAULT = 200;
const MISTAKES_MAX = 20;

type StateKey = string | number;

interface Visited<State> {
  readonly state: State;
  readonly text: StateKey;
  /** The state as the checker stores it: simplified by the model's optional `quotient` function. */
  readonly reduced: State;
  readonly hash: StateKey;
  /** Hash of the next state for each operation; undefined where the operation is not allowed. */
  readonly nextHashes: (StateKey | undefined)[];
}

/** Tests a custom model for mistakes, and returns a message for each one. */
export function checkModel<State>(
  model: Model<State>,
  operations: readonly Operation[],
  options: CheckModelOptions = {},
): readonly string[] {
  if (model.init() === undefined)
    return ['init returns undefined, which means ILLEGAL, not a state'];
  const mistakes = partitionHistory(operations, model).flatMap((part) =>
    new ModelTester(model, part.operations, options.statesMax ?? STATES_MAX_DEFAULT).run(),
  );
  return [...new Set(mistakes)].slice(0, MISTAKES_MAX);
}

class ModelTester<State> {
  private readonly mistakes: string[] = [];
  private readonly visited: Visited<State>[] = [];
  private readonly serializedStates = new Set<StateKey>();
  private readonly byHash = new Map<StateKey, readonly Visited<State>[]>();
  private readonly hash: (state: State) => StateKey;
  private readonly reduceState: (state: State) => State;

  constructor(
    private readonly model: Model<State>,
    private readonly operations: readonly Operation[],
    private readonly statesMax: number,
  ) {
    this.hash = model.hash ?? stateText;
    this.reduceState = model.quotient?.(operations) ?? ((state) => state);
  }

  run(): readonly string[] {
    this.visit(this.model.init());
    for (let at = 0; at < this.visited.length; at++) {
      const source = this.visited[at]!;
      for (const operation of this.operations)
        source.nextHashes.push(this.applyTwice(source, operation));
      this.checkLabels(source);
      this.checkHash(source);
    }
    this.operations.forEach((operation, i) => this.checkOverwrite(operation, i));
    return this.mistakes;
  }

  /** Returns the state's serialization, or the model's hash if it cannot be serialized. */
  private textOf(state: State): StateKey {
    try {
      return stateText(state);
    } catch (error) {
      if (this.model.hash === undefined) throw error;
      return this.model.hash(state);
    }
  }

  private visit(state: State): void {
    const text = this.textOf(state);
    if (this.serializedStates.has(text) || this.visited.length >= this.statesMax) return;
    this.serializedStates.add(text);
    const reduced = this.reduceState(state);
    this.visited.push({ state, text, reduced, hash: this.hash(reduced), nextHashes: [] });
  }

  /** Applies the operation to the state twice, to check that the step is pure. */
  private applyTwice({ state, text }: Visited<State>, operation: Operation): StateKey | undefined {
    const name = (): string => describeOperation(this.model, operation);
    const next = this.model.step(state, operation);
    const nextText = next === undefined ? undefined : this.textOf(next);
    if (this.textOf(state) !== text) {
      // The state was mutated, so its successors are meaningless.
      this.mistakes.push(`${name()} mutates its input state: ${String(text)}`);
      return undefined;
    }
    const secondResult = this.model.step(state, operation);
    if (nextText !== (secondResult === undefined ? undefined : this.textOf(secondResult))) {
      this.mistakes.push(`${name()} is not deterministic in state ${this.describe(state)}`);
    }
    const effect = this.model.effect?.(operation);
    const report = (problem: string): number =>
      this.mistakes.push(
        `${name()} has the effect "${effect}" but ${problem} ${this.describe(state)}`,
      );
    if (next === undefined && (effect === 'update' || effect === 'overwrite'))
      report('is not allowed in');
    if (next !== undefined && effect === 'observe' && nextText !== text) report('changes');
    if (next === undefined) return undefined;
    this.visit(next);
    return this.hash(this.reduceState(next));
  }

  /** Checks that an operation declared as an overwrite always leads to the same state. */
  private checkOverwrite(operation: Operation, at: number): void {
    if (this.model.effect?.(operation) !== 'overwrite') return;
    const results = new Set(this.visited.map(({ nextHashes }) => nextHashes[at]));
    results.delete(undefined);
    if (results.size < 2) return;
    const name = describeOperation(this.model, operation);
    this.mistakes.push(`${name} has the effect "overwrite" but leads to ${results.size} states`);
  }

  /** Checks that operations that the model gives the same `label` lead to the same state. */
  private checkLabels({ state, nextHashes }: Visited<State>): void {
    const { label } = this.model;
    if (label === undefined) return;
    const firstByLabel = new Map<string, number>();
    this.operations.forEach((operation, i) => {
      const text = label(operation);
      const name = `${typeof text} ${text} ${operation.f}`;
      const other = firstByLabel.get(name) ?? i;
      firstByLabel.set(name, other);
      if (nextHashes[other] === nextHashes[i]) return;
      const names = [other, i].map((at) => describeOperation(this.model, this.operations[at]!));
      const [pair, stateName] = [names.join(' and '), this.describe(state)];
      this.mistakes.push(`${pair} share the label ${text} but differ in state ${stateName}`);
    });
  }

  /** Checks that states with equal hashes behave the same for every operation. */
  private checkHash(current: Visited<State>): void {
    const sameHash = this.byHash.get(current.hash) ?? [];
    this.byHash.set(current.hash, [...sameHash, current]);
    for (const other of sameHash) {
      if (this.model.equal?.(current.reduced, other.reduced) === false) continue;
      const differingIndex = current.nextHashes.findIndex(
        (result, i) => result !== other.nextHashes[i],
      );
      if (differingIndex === -1) continue;
      const name = describeOperation(this.model, this.operations[differingIndex]!);
      const states = [other, current].map(({ state }) => this.describe(state));
      this.mistakes.push(
        `${states.join(' and ')} are treated as the same state, but ${name} distinguishes them`,
      );
    }
  }

  private describe(state: State): string {
    return describeState(this.model, state);
  }
}
