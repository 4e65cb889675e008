/**
 * A sorted set of keys for range queries. Keys are stored in blocks of bounded length, so the cost
 * of an insert or a lookup does not grow linearly with the number of keys.
 */

import { countWhile } from '../../src/base/helpers/countWhile';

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

  /** Adds or removes a key if a change has created or deleted it. */
  update(key: string, existed: boolean, exists: boolean): void {
    if (exists && !existed) this.add(key);
    if (!exists && existed) this.delete(key);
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

interface Transition {
  readonly at: number;
  readonly key: string;
  readonly existed: boolean;
  readonly exists: boolean;
}

/**
 * Tracks which keys exist at a given time or revision. Few of a run's many keys exist at once, so
 * responses are compared with those only. Queries near the previous one are cheap.
 */
export class ExistingKeys<Change extends { readonly key: string }> {
  private readonly transitions: readonly Transition[];
  private readonly existing = new SortedKeys();
  /** Number of `transitions` that have been applied to `existing`. */
  private cursor = 0;

  /** `changes` are sorted by `at`, a time or revision. `existsAfter`: the key must then exist. */
  constructor(
    changes: readonly Change[],
    at: (change: Change, index: number) => number,
    existsAfter: (change: Change) => boolean,
  ) {
    const present = new Set<string>();
    this.transitions = changes.map((change, i) => {
      const { key } = change;
      const existed = present.has(key);
      const exists = existsAfter(change);
      if (exists) present.add(key);
      else present.delete(key);
      return { at: at(change, i), key, existed, exists };
    });
  }

  /** Returns the keys of a range that exist after all changes before `point`. */
  before(point: number, from: string, end: string | undefined): readonly string[] {
    // For a single key, skip the existence check: the caller can look it up more cheaply.
    if (end === undefined || end === '') return [from];
    while (this.cursor < this.transitions.length && this.transitions[this.cursor]!.at < point) {
      const { key, existed, exists } = this.transitions[this.cursor++]!;
      this.existing.update(key, existed, exists);
    }
    while (this.cursor > 0 && this.transitions[this.cursor - 1]!.at >= point) {
      const { key, existed, exists } = this.transitions[--this.cursor]!;
      this.existing.update(key, exists, existed);
    }
    return this.existing.range(from, end);
  }
}
