/** Counts writes per key and per transaction, which determine the size of log entries. */

/** Beyond this many tracked keys, the keys with the fewest written bytes are forgotten. */
const KEYS_MAX = 50_000;

export interface KeyWrites {
  readonly key: string;
  readonly writes: number;
  /** Total bytes of all writes to this key, counting keys and values. */
  readonly bytes: number;
  readonly largestBytes: number;
}

export interface WriteSummary {
  /** Length of the observation; 0 if the summary covers the lifetime of the existing keys. */
  readonly seconds: number;
  /** Number of log entries: transactions, plus writes outside of transactions. */
  readonly entries: number;
  readonly writes: number;
  readonly bytes: number;
  readonly largestEntry: { readonly bytes: number; readonly writes: number };
  /** The most written keys, by total bytes in descending order. */
  readonly keys: readonly KeyWrites[];
  /** Whether the watch for writes stopped early, so that the figures cover a shorter period. */
  readonly endedEarly: boolean;
}

export class WriteSample {
  private readonly keys = new Map<string, KeyWrites>();
  private entries = 0;
  private writes = 0;
  bytes = 0;
  private largestEntry = { bytes: 0, writes: 0 };
  private currentEntry = { revision: -1n, bytes: 0, writes: 0 };

  /** Adds `times` writes of a key. Consecutive writes of one revision form a transaction. */
  add(key: string, valueBytes: number, revision: bigint, times = 1): void {
    const bytes = key.length + valueBytes;
    this.bytes += bytes * times;
    this.writes += times;
    if (revision !== this.currentEntry.revision) {
      this.entries += times;
      this.currentEntry = { revision, bytes: 0, writes: 0 };
    }
    this.currentEntry.bytes += bytes;
    this.currentEntry.writes++;
    if (this.currentEntry.bytes > this.largestEntry.bytes)
      this.largestEntry = { bytes: this.currentEntry.bytes, writes: this.currentEntry.writes };
    const old = this.keys.get(key) ?? { writes: 0, bytes: 0, largestBytes: 0 };
    const totals = { writes: old.writes + times, bytes: old.bytes + bytes * times };
    this.keys.set(key, { key, ...totals, largestBytes: Math.max(old.largestBytes, bytes) });
    if (this.keys.size > KEYS_MAX) this.forgetSmallest();
  }

  summary(seconds: number, endedEarly: boolean, keysShown = 20): WriteSummary {
    const { entries, writes, bytes, largestEntry } = this;
    const keys = this.sorted().slice(0, keysShown);
    return { seconds, entries, writes, bytes, keys, endedEarly, largestEntry };
  }

  private sorted(): readonly KeyWrites[] {
    return [...this.keys.values()].sort((a, b) => b.bytes - a.bytes);
  }

  private forgetSmallest(): void {
    for (const { key } of this.sorted().slice(KEYS_MAX / 2)) this.keys.delete(key);
  }
}
