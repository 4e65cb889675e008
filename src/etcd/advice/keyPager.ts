/**
 * Chooses the requests of a paged scan of all keys, so that none of them is expensive.
 *
 * etcd counts every key in a range, whatever the limit, so pages that all run to the end of the
 * keyspace cost quadratic time. Each range therefore covers only the keys with one prefix, and the
 * length of that prefix adapts to the counts so far.
 *
 * etcd cannot limit a page in bytes. Keys with similar names tend to have similar sizes, so the
 * limit follows the sizes seen so far, and starts low again where the names change.
 *
 * Keys are strings of bytes here, with one character from 0 to 255 for each byte.
 */
import { MIB } from '../../base/helpers/sizes';

export interface PageRequest {
  readonly key: string;
  /** The first key after the range; undefined if the range runs to the end of the keyspace. */
  readonly end: string | undefined;
  readonly limit: number;
}

export interface Page {
  readonly keys: readonly string[];
  /** Size of the returned keys and values. */
  readonly bytes: number;
  /** Number of keys in the whole range. */
  readonly count: number;
  readonly hasMore: boolean;
}

const PAGE_BYTES = MIB;
const LIMIT_FIRST = 10;
const LIMIT_MAX = 1_000;
const LIMIT_GROWTH = 4;
/** Counting this many keys costs a member about as much as one more request. */
const COUNT_MAX = 4_000;
const COUNT_MIN = 200;

/** Returns the first key after all keys that share `depth` bytes with this one. */
export function prefixEnd(key: string, depth: number): string | undefined {
  let prefix = key.slice(0, depth).padEnd(depth, '\0');
  while (prefix.endsWith('\xff')) prefix = prefix.slice(0, -1);
  if (prefix === '') return undefined;
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

function sharedLength(a = '', b = ''): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

export class KeyPager {
  private key: string | undefined = '\0';
  private limit = LIMIT_FIRST;
  /** Length of the prefix that all keys of the current range share. */
  private depth = 0;
  /** Number of keys read from the current range, and of consecutive ranges without keys. */
  private keysInRange = 0;
  private emptyRanges = 0;
  private recentKeys: readonly string[] = [];

  /** @param hasAnyRanges false for stores that emulate etcd, which may serve only whole lists. */
  constructor(private readonly hasAnyRanges: boolean) {}

  /** The next request; undefined once all keys have been read. */
  get request(): PageRequest | undefined {
    const { key, depth, limit } = this;
    return key === undefined ? undefined : { key, end: prefixEnd(key, depth), limit };
  }

  advance({ keys, bytes, count, hasMore }: Page): void {
    this.recentKeys = [...this.recentKeys, ...keys].slice(-LIMIT_MAX);
    this.keysInRange += keys.length;
    if (keys.length > 0) {
      const keysPerPage = Math.ceil((keys.length * PAGE_BYTES) / bytes);
      this.limit = Math.min(LIMIT_MAX, LIMIT_GROWTH * this.limit, keysPerPage);
    }
    // A range at this depth, or one less, holds only keys that are named like the recent ones.
    const recentDepth = sharedLength(this.recentKeys[0], this.recentKeys.at(-1));
    if (hasMore && keys.length > 0) {
      this.key = `${keys.at(-1)}\0`;
      const isCostly = count > COUNT_MAX;
      const depth = Math.max(this.depth, recentDepth - 1) + Number(isCostly);
      if (this.hasAnyRanges) this.depth = depth;
      return;
    }
    this.key = this.request?.end;
    this.emptyRanges = this.keysInRange === 0 ? this.emptyRanges + 1 : 0;
    const isSparse = this.keysInRange < COUNT_MIN;
    this.keysInRange = 0;
    if (!isSparse) return;
    // The steps grow, so that a long prefix does not cost one empty request for each of its bytes.
    const step = 2 ** Math.max(0, this.emptyRanges - 2);
    this.depth = Math.max(this.depth > recentDepth ? recentDepth : 0, this.depth - step);
    if (this.depth < recentDepth - 1) this.limit = Math.min(this.limit, LIMIT_FIRST);
  }
}
