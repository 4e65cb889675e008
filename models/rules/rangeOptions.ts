/** What the options of a range request mean for the keys in its response. */

import type { Handles } from '../../src/base/helpers/handles';
import type { EtcdKeyValue, RangeInput, RangeOutput } from '../../src/history';
import { rangeOptionsOfType } from '../../src/history/rangeOptions';
import { isInRange } from '../etcd/keyRanges';

/** A new option may change which keys a response must list, so it must be considered here. */
type KnownOptions = Handles<
  RangeInput,
  | 'end'
  | 'revision'
  | 'limit'
  | 'countOnly'
  | 'sortOrder'
  | 'sortTarget'
  | `${'min' | 'max'}${'Mod' | 'Create'}Revision`
  // These two do not change which keys are listed.
  | 'serializable'
  | 'keysOnly'
>;

const filters = rangeOptionsOfType('lowerBound', 'upperBound');

/** Whether the request may omit keys because of their revisions. */
export function isFiltered(input: KnownOptions): boolean {
  return filters.some((name) => Boolean(input[name]));
}

/** Whether the request asks for any order but that of ascending keys. */
export function isSorted({ sortOrder, sortTarget }: KnownOptions): boolean {
  return sortOrder === 'descend' || (sortTarget ?? 'key') !== 'key';
}

/** Whether the request returns the current state of exactly one key. */
export function isCurrentGet(input: KnownOptions): boolean {
  return !input.end && !input.countOnly && !isFiltered(input) && (input.revision ?? 0) <= 0;
}

/** Returns the key up to which a response lists every existing key; null for the whole range. */
export function completeUpTo(
  input: KnownOptions,
  { kvs = [], more }: Partial<RangeOutput>,
): string | null {
  const { limit = 0, countOnly } = input;
  const isTruncated = more === true || (limit > 0 && kvs.length >= limit);
  if (countOnly || isFiltered(input) || (isTruncated && isSorted(input))) return '';
  return isTruncated ? (kvs.at(-1)?.key ?? '') : null;
}

type StoredKey = Required<Omit<EtcdKeyValue, 'lease'>>;

/**
 * Returns the keys that a request selects from those of its range, before the limit applies. Where
 * several orders are correct, it chooses the one that the response `returned`.
 */
export function selectedKeys(
  stored: readonly StoredKey[],
  input: KnownOptions,
  returned: readonly EtcdKeyValue[],
): readonly StoredKey[] {
  const isWithin = (revision: number, min = 0, max = 0): boolean =>
    revision >= min && (!max || revision <= max);
  const matches = stored.filter(
    ({ mod, create }) =>
      isWithin(mod, input.minModRevision, input.maxModRevision) &&
      isWithin(create, input.minCreateRevision, input.maxCreateRevision),
  );
  if (!isSorted(input)) return matches;
  const { limit = 0, sortOrder = 'none', sortTarget = 'key' } = input;
  // The sort of etcd is not stable, so keys with equal targets may come in any order.
  const ranks = new Map(returned.map(({ key }, i) => [key, i]));
  const rankOf = ({ key }: StoredKey): number => ranks.get(key) ?? returned.length;
  const sign = sortOrder === 'descend' ? -1 : 1;
  const compare = (a: StoredKey, b: StoredKey): number =>
    sign * orderOf(a[sortTarget], b[sortTarget]) || rankOf(a) - rankOf(b);
  const sorted = matches.toSorted(compare);
  if (sortOrder !== 'none') return sorted;
  // The order `none` is documented as "no sorting". etcd sorts all the same, but with a limit and
  // no filter it reads only one key more than the limit.
  const read = limit > 0 && !isFiltered(input) ? matches.slice(0, limit + 1) : matches;
  const isReturned = (kvs: readonly StoredKey[]): boolean =>
    returned.every(({ key }, i) => key === kvs[i]?.key);
  return [matches, read.toSorted(compare)].find(isReturned) ?? sorted;
}

/** Compares numbers by size, and strings in etcd's byte order. */
function orderOf(a: number | string, b: number | string): number {
  if (typeof a === 'number' || typeof b === 'number') return Number(a) - Number(b);
  return a === b ? 0 : isInRange(a, b, '\0') ? 1 : -1;
}
