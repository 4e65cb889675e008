/**
 * Maps states and actions to integers, so that the search never touches an object.
 *
 * States are interned when first reached (after the model's quotient); an action is a class of
 * operations that no step distinguishes. Each step of the model is computed once and cached in an
 * open-addressing table of integer triples (state, action, next).
 */

import type { Operation } from '../../src/history';
import { labelByResponse, type Effect, type Model } from '../model';
import { StateIds } from './stateIds';

/** Result of a step that the model does not allow. */
export const ILLEGAL_STEP = -1;

const ENTRY_WORDS = 3;
const ENTRIES_MIN = 64;
const INITIAL_ENTRIES_MAX = 1024;

function defaultLabel(operation: Operation): string {
  return `${labelByResponse(operation)} ${operation.process} ${operation.member}`;
}

/**
 * Returns the hash table slot for a state and an action. Actions queried together have adjacent
 * numbers, so eight actions of one state share a block: one memory access instead of eight.
 */
function homeSlot(state: number, action: number): number {
  const block = Math.imul(state, 0x9e3779b1) ^ Math.imul(action >>> 3, 0x85ebca6b);
  return ((block ^ (block >>> 15)) << 3) | (action & 7);
}

export class StateSpace<State> {
  readonly initialId: number;
  /** For each operation, the id of its action (its class of equivalent operations). */
  readonly actionOf: Int32Array;
  readonly actionCount: number;
  private readonly ids: StateIds<State>;
  private readonly representatives: Operation[] = [];
  private readonly effects: Effect[] = [];
  private readonly reduceState: (state: State) => State;
  private table: Int32Array;
  private tableMask: number;
  private tableUsed = 0;

  constructor(
    private readonly model: Model<State>,
    operations: readonly Operation[],
  ) {
    let entries = ENTRIES_MIN;
    while (entries < INITIAL_ENTRIES_MAX && entries < 4 * operations.length) entries *= 2;
    this.table = new Int32Array(ENTRY_WORDS * entries);
    this.tableMask = entries - 1;
    this.ids = new StateIds(model);
    this.reduceState = model.quotient?.(operations) ?? ((state) => state);
    const label = model.label ?? defaultLabel;
    const actionsByName = new Map<string, Map<string | number, number>>();
    this.actionOf = new Int32Array(operations.length);
    for (let i = 0; i < operations.length; i++) {
      const operation = operations[i]!;
      let actions = actionsByName.get(operation.f);
      if (actions === undefined)
        actionsByName.set(operation.f, (actions = new Map<string | number, number>()));
      const text = label(operation);
      let action = actions.get(text);
      if (action === undefined) {
        action = this.representatives.length;
        actions.set(text, action);
        this.representatives.push(operation);
        this.effects.push(model.effect?.(operation) ?? 'any');
      }
      this.actionOf[i] = action;
    }
    this.actionCount = this.representatives.length;
    this.initialId = this.intern(model.init());
  }

  /** Bytes held by states and steps, estimated. */
  get bytes(): number {
    return this.ids.bytes + this.table.byteLength;
  }

  effect(action: number): Effect {
    return this.effects[action]!;
  }

  /** Returns the state after the action, or ILLEGAL_STEP. */
  next(state: number, action: number): number {
    let slot = homeSlot(state, action) & this.tableMask;
    const table = this.table;
    for (;;) {
      const at = ENTRY_WORDS * slot;
      const storedState = table[at]!;
      // The state is stored plus one: zero is an empty entry.
      if (storedState === state + 1 && table[at + 1] === action) return table[at + 2]!;
      if (storedState === 0) return this.compute(state, action);
      slot = (slot + 1) & this.tableMask;
    }
  }

  private compute(state: number, action: number): number {
    const nextState = this.model.step(this.ids.state(state), this.representatives[action]!);
    const next = nextState === undefined ? ILLEGAL_STEP : this.intern(nextState);
    if (4 * this.tableUsed > 3 * this.tableMask) this.growTable();
    this.insert(state, action, next);
    return next;
  }

  private insert(state: number, action: number, next: number): void {
    let slot = homeSlot(state, action) & this.tableMask;
    while (this.table[ENTRY_WORDS * slot] !== 0) slot = (slot + 1) & this.tableMask;
    this.table[ENTRY_WORDS * slot] = state + 1;
    this.table[ENTRY_WORDS * slot + 1] = action;
    this.table[ENTRY_WORDS * slot + 2] = next;
    this.tableUsed++;
  }

  private growTable(): void {
    const oldTable = this.table;
    this.tableMask = 4 * this.tableMask + 3;
    this.table = new Int32Array(ENTRY_WORDS * (this.tableMask + 1));
    this.tableUsed = 0;
    for (let at = 0; at < oldTable.length; at += ENTRY_WORDS) {
      if (oldTable[at] !== 0) this.insert(oldTable[at]! - 1, oldTable[at + 1]!, oldTable[at + 2]!);
    }
  }

  private intern(state: State): number {
    return this.ids.idOf(this.reduceState(state));
  }
}
