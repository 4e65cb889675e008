/** A Prometheus-style histogram. Observing allocates nothing, so every request can be measured. */
export class Distribution {
  private readonly counts: number[];
  private total = 0;

  /**
   * `bounds` are the buckets' upper bounds, ascending. Larger values go into an overflow bucket.
   */
  constructor(readonly bounds: readonly number[]) {
    this.counts = new Array<number>(bounds.length + 1).fill(0);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > this.bounds[bucket]!) bucket++;
    this.counts[bucket]!++;
    this.total += value;
  }

  /** The sum of all observed values. */
  get sum(): number {
    return this.total;
  }

  /** Returns the cumulative count for each bound, followed by the total count. */
  cumulative(): readonly number[] {
    let runningTotal = 0;
    return this.counts.map((count) => (runningTotal += count));
  }
}

/** Returns `count` bucket bounds, each twice the previous one. */
export function exponentialBounds(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => first * 2 ** i);
}
