/** Estimates the live data and the past writes of a store from its keys and their versions. */
import { MIB } from '../../base/helpers/sizes';
import { PrefixSizes } from './prefixes';
import { WriteSample, type WriteSummary } from './writes';

export interface StoredKey {
  readonly key: string;
  readonly valueBytes: number;
  readonly version: number;
  readonly modRevision: bigint;
}

/** A key whose versions add up to megabytes. */
export interface RewrittenKey extends StoredKey {
  /** Estimated size of its old versions that are not compacted yet; 0 if that is unknown. */
  readonly historyBytes: number;
}

/** What the search for keys has found so far. */
export interface KeyFacts {
  /** Number of keys that the scan has read, and the size of those keys and their values. */
  readonly keysRead: number;
  readonly bytesRead: number;
  /** Mean size of the keys that were read. It excludes rewritten keys, which are outliers. */
  readonly typicalBytes: number;
  /** The same for the last few keys, which predict the next ones best. */
  readonly recentBytes: number;
  readonly isComplete: boolean;
  /** The rewritten keys, by total bytes written in descending order. */
  readonly rewritten: readonly RewrittenKey[];
  /** The prefix of most of the live data, if there is one and it is known. */
  readonly largestPrefix?: string | undefined;
}

const REWRITTEN_BYTES_MIN = 4 * MIB;
export const REWRITTEN_VERSION_MIN = 5;
const REWRITTEN_KEYS_MAX = 100;
const RECENT_KEYS = 20;

export const writtenBytesOf = ({ valueBytes, version }: StoredKey): number => valueBytes * version;

const isRewritten = (stored: StoredKey): boolean =>
  stored.version >= REWRITTEN_VERSION_MIN && writtenBytesOf(stored) >= REWRITTEN_BYTES_MIN;

export class KeySample {
  private readonly sample = new WriteSample();
  private readonly rewritten = new Map<string, RewrittenKey>();
  readonly prefixes = new PrefixSizes();
  private readonly all = { keys: 0, bytes: 0 };
  private readonly typical = { keys: 0, bytes: 0 };
  private readonly recentSizes: number[] = [];

  /** Adds a key that the scan has read. */
  add(stored: StoredKey): void {
    const bytes = stored.key.length + stored.valueBytes;
    const isTypical = !isRewritten(stored);
    this.prefixes.add(stored.key, bytes);
    if (isTypical) this.recentSizes[this.typical.keys % RECENT_KEYS] = bytes;
    for (const total of isTypical ? [this.all, this.typical] : [this.all]) {
      total.keys++;
      total.bytes += bytes;
    }
    if (!this.rewritten.has(stored.key)) this.countWrites(stored);
  }

  /** Whether this is a rewritten key that has not been added as such yet. */
  isNewlyRewritten(stored: StoredKey): boolean {
    if (!isRewritten(stored) || this.rewritten.has(stored.key)) return false;
    const weakest = this.sortedRewritten()[REWRITTEN_KEYS_MAX - 1];
    return weakest === undefined || writtenBytesOf(stored) > writtenBytesOf(weakest);
  }

  /** Adds a rewritten key, before the scan adds it. It may since have been deleted. */
  addRewritten(key: RewrittenKey): void {
    this.rewritten.set(key.key, key);
    this.countWrites(key);
  }

  facts(isComplete: boolean): KeyFacts {
    const { all, typical, recentSizes } = this;
    return {
      isComplete,
      keysRead: all.keys,
      bytesRead: all.bytes,
      typicalBytes: typical.bytes / Math.max(1, typical.keys),
      recentBytes: recentSizes.reduce((sum, size) => sum + size / recentSizes.length, 0),
      rewritten: this.sortedRewritten(),
      largestPrefix: isComplete ? this.prefixes.large()[0] : undefined,
    };
  }

  /** Summarizes the writes. Assumes that keys with one mod revision are always written together. */
  summary(): WriteSummary {
    return this.sample.summary(0, false);
  }

  private countWrites({ key, valueBytes, version, modRevision }: StoredKey): void {
    this.sample.add(key, valueBytes, modRevision, version);
  }

  private sortedRewritten(): readonly RewrittenKey[] {
    return [...this.rewritten.values()].sort((a, b) => writtenBytesOf(b) - writtenBytesOf(a));
  }
}
