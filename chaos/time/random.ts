/**
 * A random generator with a string seed and named streams, so that an extra draw in one part of a
 * run (such as the nemesis) does not change the numbers of another (such as a client).
 */
import seedrandom from 'seedrandom';

import { weighted } from '../../src/etcd/kubernetes/draw';

export class Random {
  private readonly next: () => number;

  constructor(private readonly seed: string) {
    this.next = seedrandom(seed);
  }

  /** Returns an independent stream that depends only on the seed and the label. */
  stream(label: string): Random {
    return new Random(`${this.seed}/${label}`);
  }

  /** A number in [0, 1). */
  fraction(): number {
    return this.next();
  }

  /** An integer in [0, n). */
  integer(n: number): number {
    return Math.floor(this.next() * n);
  }

  /** True with the given probability. */
  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new RangeError('nothing to pick from: the list is empty');
    return items[this.integer(items.length)]!;
  }

  /** Returns a shuffled copy of the items. */
  shuffled<T>(items: readonly T[]): T[] {
    const copy = [...items];
    for (let i = copy.length - 1; i > 0; i -= 1) {
      const j = this.integer(i + 1);
      [copy[i], copy[j]] = [copy[j]!, copy[i]!];
    }
    return copy;
  }

  /** Picks an item with a probability proportional to its weight. */
  weighted<T>(items: readonly (readonly [weight: number, item: T])[]): T {
    return weighted((total) => this.next() * total, items);
  }

  /** Returns `mean` times a random factor in [0.5, 1.5), so that faults vary in their timing. */
  around(mean: number): number {
    return mean * (0.5 + this.next());
  }
}
