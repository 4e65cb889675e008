/**
 * A sorted set of keys for range queries. Keys are stored in blocks of bounded length, so the cost
 * of an insert or a lookup does not grow linearly with the number of keys.
 */

import { countWhile } from '../../src/basics/countWhile';

const BLOCK_MAX = 512;

export class SortedKeys {
  /** Sorted, non-overlapping blocks; only the first can be empty. */
  private readonly blocks: string[][] = [[]];

  /** Inserts a key that is not in the set yet. */
  add(key: string): void {
    const index = this.blockOf(key);
    const block = this.blocks[index]!;
    block.splice(positionIn(block, key), 0, key);
    if (block.length > BLOCK_MAX) this.blocks.splice(index + 1, 0, block.splice(BLOCK_MAX >>> 1));
  }

  /** Removes a key that is in the set. */
  delete(key: string): void {
    const index = this.blockOf(key);
    const block = this.blocks[index]!;
    block.splice(positionIn(block, key), 1);
    if (block.length === 0 && this.blocks.length > 1) this.blocks.splice(index, 1);
  }

  /** Returns the keys in [from, end); an `end` of "\0" means unbounded. */
  range(from: string, end: string): string[] {
    const keysInRange: string[] = [];
    for (let index = this.blockOf(from); index < this.blocks.length; index++) {
      const block = this.blocks[index]!;
      for (let i = positionIn(block, from); i < block.length; i++) {
        if (end !== '\0' && block[i]! >= end) return keysInRange;
        keysInRange.push(block[i]!);
      }
    }
    return keysInRange;
  }

  /** The last block that begins at or before a key. */
  private blockOf(key: string): number {
    return Math.max(0, countWhile(this.blocks, (block) => block[0]! <= key) - 1);
  }
}

/** Returns the index of the first element of `block` that is not less than `key`. */
export function positionIn(block: readonly string[], key: string): number {
  return countWhile(block, (other) => other < key);
}
