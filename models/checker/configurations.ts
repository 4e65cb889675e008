/**
 * The set of visited search configurations: a flat integer array with a hash table over it.
 *
 * A configuration is identified by its position in the history, the model state, and two bit masks
 * with the status of each open operation (see search.ts). All earlier operations are linearized. It
 * also stores its parent and the step from there. Size: 16 bytes, plus 8 per 32 open operations.
 */

import { mix } from './stateHash';

const HEADER_WORDS = 4;
const INITIAL_ENTRIES = 64;
/** The hash table grows fourfold up to this size to save time, then twofold to save memory. */
const LARGE_TABLE_ENTRIES = 1 << 16;

export class Configurations {
  /** Number of configurations stored. */
  size = 0;
  private readonly stride: number;
  private data: Int32Array;
  private table = new Int32Array(4 * INITIAL_ENTRIES);
  private tableMask = 4 * INITIAL_ENTRIES - 1;

  constructor(
    private readonly maskWords: number,
    private readonly bytesMax: number,
  ) {
    this.stride = HEADER_WORDS + 2 * maskWords;
    this.data = new Int32Array(this.stride * INITIAL_ENTRIES);
  }

  /** Bytes held, the hash table included. */
  get bytes(): number {
    return 4 * (this.data.length + this.table.length);
  }

  moment(index: number): number {
    return this.data[index * this.stride]!;
  }

  state(index: number): number {
    return this.data[index * this.stride + 1]!;
  }

  parent(index: number): number {
    return this.data[index * this.stride + 2]!;
  }

  operation(index: number): number {
    return this.data[index * this.stride + 3]!;
  }

  load(index: number, usableMask: Int32Array, optionalMask: Int32Array): void {
    const offset = index * this.stride + HEADER_WORDS;
    for (let w = 0; w < this.maskWords; w++) {
      usableMask[w] = this.data[offset + w]!;
      optionalMask[w] = this.data[offset + this.maskWords + w]!;
    }
  }

  /** Whether the masks equal those of configuration `index` once its `slot` bit is cleared. */
  equalsWithoutSlot(
    index: number,
    slot: number,
    usableMask: Int32Array,
    optionalMask: Int32Array,
  ): boolean {
    const offset = index * this.stride + HEADER_WORDS;
    for (let w = 0; w < this.maskWords; w++) {
      const keepMask = slot >>> 5 === w ? ~(1 << (slot & 31)) : -1;
      if ((this.data[offset + w]! & keepMask) !== usableMask[w]) return false;
      if ((this.data[offset + this.maskWords + w]! & keepMask) !== optionalMask[w]) return false;
    }
    return true;
  }

  /** Adds a configuration and returns its index; -1 for a duplicate, -2 if memory is exhausted. */
  add(
    moment: number,
    state: number,
    usableMask: Int32Array,
    optionalMask: Int32Array,
    parent: number,
    operation: number,
  ): number {
    let slot = this.hash(moment, state, usableMask, optionalMask) & this.tableMask;
    for (;;) {
      const entry = this.table[slot]!;
      if (entry === 0) break;
      if (this.matches((entry - 1) * this.stride, moment, state, usableMask, optionalMask))
        return -1;
      slot = (slot + 1) & this.tableMask;
    }
    if (!this.ensureCapacity()) return -2;
    const index = this.size++;
    this.table[slot] = index + 1;
    const offset = index * this.stride;
    const data = this.data;
    data[offset] = moment;
    data[offset + 1] = state;
    data[offset + 2] = parent;
    data[offset + 3] = operation;
    for (let w = 0; w < this.maskWords; w++) {
      data[offset + HEADER_WORDS + w] = usableMask[w]!;
      data[offset + HEADER_WORDS + this.maskWords + w] = optionalMask[w]!;
    }
    if (2 * this.size > this.tableMask) this.growTable();
    return index;
  }

  private ensureCapacity(): boolean {
    if ((this.size + 1) * this.stride <= this.data.length) return true;
    if (2 * this.bytes > this.bytesMax) return false;
    const grownData = new Int32Array(2 * this.data.length);
    grownData.set(this.data);
    this.data = grownData;
    return true;
  }

  private growTable(): void {
    this.tableMask = (this.tableMask < LARGE_TABLE_ENTRIES ? 4 : 2) * (this.tableMask + 1) - 1;
    this.table = new Int32Array(this.tableMask + 1);
    const usableMask = new Int32Array(this.maskWords);
    const optionalMask = new Int32Array(this.maskWords);
    for (let index = 0; index < this.size; index++) {
      this.load(index, usableMask, optionalMask);
      const hash = this.hash(this.moment(index), this.state(index), usableMask, optionalMask);
      let slot = hash & this.tableMask;
      while (this.table[slot] !== 0) slot = (slot + 1) & this.tableMask;
      this.table[slot] = index + 1;
    }
  }

  private hash(
    moment: number,
    state: number,
    usableMask: Int32Array,
    optionalMask: Int32Array,
  ): number {
    let hash = mix(Math.imul(moment, 0x9e3779b1) ^ state);
    for (let w = 0; w < this.maskWords; w++) {
      hash = mix(hash ^ usableMask[w]!);
      hash = mix(Math.imul(hash, 5) ^ optionalMask[w]!);
    }
    return hash >>> 0;
  }

  private matches(
    offset: number,
    moment: number,
    state: number,
    usableMask: Int32Array,
    optionalMask: Int32Array,
  ): boolean {
    const data = this.data;
    if (data[offset] !== moment || data[offset + 1] !== state) return false;
    for (let w = 0; w < this.maskWords; w++) {
      if (data[offset + HEADER_WORDS + w] !== usableMask[w]) return false;
      if (data[offset + HEADER_WORDS + this.maskWords + w] !== optionalMask[w]) return false;
    }
    return true;
  }
}
