/**
 * Interns states: equal states get the same id, and ids are assigned in order of discovery.
 *
 * Uses the model's hash if it has one. Otherwise states are hashed and compared structurally in an
 * open-addressing table, except for strings, which a Map hashes natively.
 */

import type { Model } from '../model';
import { isSameState, StateHasher } from './stateHash';

/** Estimated overhead per state: table entries, object headers and the id. */
const STATE_BYTES = 160;
/** Bytes per character of a string hash: 2 for the hash, and at most 2 for the state itself. */
const BYTES_PER_CHARACTER = 4;
/** Estimated bytes per list element or field of a state. */
const BYTES_PER_VALUE = 16;
const ENTRIES_MIN = 64;
/** The hash table grows fourfold up to this size to save time, then twofold to save memory. */
const LARGE_TABLE_ENTRIES = 1 << 16;

export class StateIds<State> {
  /** Bytes held, estimated. */
  bytes = 0;
  private readonly states: State[] = [];
  private readonly byHash = new Map<string | number, number | number[]>();
  private readonly hasher = new StateHasher();
  /** Two numbers per entry: the state id plus one, and the hash of the state. */
  private table = new Int32Array(0);
  private tableMask = -1;
  private tableUsed = 0;

  constructor(private readonly model: Pick<Model<State>, 'hash' | 'equal'>) {}

  state(id: number): State {
    return this.states[id]!;
  }

  idOf(state: State): number {
    if (this.model.hash !== undefined) return this.internByHash(this.model.hash(state), state);
    if (typeof state === 'string') return this.internByHash(state, state);
    return this.internStructurally(state);
  }

  private internByHash(hash: string | number, state: State): number {
    if (hash === undefined) throw new TypeError('the hash of a state is undefined');
    const knownIds = this.byHash.get(hash);
    if (knownIds === undefined) return this.add(hash, state, undefined);
    if (typeof knownIds === 'number') {
      if (this.isSame(this.states[knownIds]!, state)) return knownIds;
      return this.add(hash, state, [knownIds]);
    }
    for (const id of knownIds) if (this.isSame(this.states[id]!, state)) return id;
    return this.add(hash, state, knownIds);
  }

  private isSame(a: State, b: State): boolean {
    return this.model.equal === undefined || this.model.equal(a, b);
  }

  private add(hash: string | number, state: State, collidingIds: number[] | undefined): number {
    const id = this.states.push(state) - 1;
    this.bytes += STATE_BYTES + (typeof hash === 'string' ? BYTES_PER_CHARACTER * hash.length : 0);
    this.byHash.set(hash, collidingIds === undefined ? id : [...collidingIds, id]);
    return id;
  }

  private internStructurally(state: State): number {
    if (2 * this.tableUsed >= this.tableMask) this.growTable();
    this.hasher.weight = 0;
    const hash = this.hasher.hash(state);
    const { table, tableMask } = this;
    let slot = hash & tableMask;
    for (;;) {
      const storedEntry = table[2 * slot]!;
      if (storedEntry === 0) break;
      if (table[2 * slot + 1] === hash) {
        const other = this.states[storedEntry - 1]!;
        if (isSameState(other, state) && this.isSame(other, state)) return storedEntry - 1;
      }
      slot = (slot + 1) & tableMask;
    }
    const id = this.states.push(state) - 1;
    table[2 * slot] = id + 1;
    table[2 * slot + 1] = hash;
    this.tableUsed++;
    this.bytes += STATE_BYTES + BYTES_PER_VALUE * this.hasher.weight;
    return id;
  }

  private growTable(): void {
    const oldTable = this.table;
    const entries = oldTable.length / 2;
    this.tableMask = Math.max(ENTRIES_MIN, (entries < LARGE_TABLE_ENTRIES ? 4 : 2) * entries) - 1;
    const table = new Int32Array(2 * (this.tableMask + 1));
    for (let at = 0; at < oldTable.length; at += 2) {
      if (oldTable[at] === 0) continue;
      let slot = oldTable[at + 1]! & this.tableMask;
      while (table[2 * slot] !== 0) slot = (slot + 1) & this.tableMask;
      table[2 * slot] = oldTable[at]!;
      table[2 * slot + 1] = oldTable[at + 1]!;
    }
    this.table = table;
  }
}
