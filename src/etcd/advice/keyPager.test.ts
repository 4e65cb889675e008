import fc from 'fast-check';
import { MIB } from '../../base/helpers/sizes';
import { KeyPager } from './keyPager';

/** Scans sorted keys as etcd would serve them, and adds up what the member does for it. */
function scan(keys: readonly string[], sizeOf = (_key: string) => 100, hasAnyRanges = true) {
  const indexOf = (key: string): number => {
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (keys[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  const pager = new KeyPager(hasAnyRanges);
  const result = { read: [] as string[], requests: 0, counted: 0, largestPage: 0, ends: 0 };
  while (pager.request !== undefined) {
    const { key, end, limit } = pager.request;
    const start = indexOf(key);
    const count = (end === undefined ? keys.length : indexOf(end)) - start;
    const page = keys.slice(start, start + Math.min(count, limit));
    const bytes = page.reduce((sum, one) => sum + one.length + sizeOf(one), 0);
    result.read.push(...page);
    result.requests++;
    result.counted += count;
    result.ends += Number(end !== undefined);
    result.largestPage = Math.max(result.largestPage, bytes);
    pager.advance({ keys: page, bytes, count, hasMore: count > limit });
  }
  return result;
}

const keysOf = (count: number, keyOf: (i: number) => string): readonly string[] =>
  Array.from({ length: count }, (_, i) => keyOf(i)).sort();
const hash = (i: number): string => (Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0');

it('the pager reads every key once, whatever bytes the keys contain', () => {
  const key = fc.string({ unit: fc.constantFrom('\0', '\x01', 'a', '\xfe', '\xff'), minLength: 1 });
  const keySets = fc.uniqueArray(key, { maxLength: 300, size: 'max' });
  const property = fc.property(keySets, fc.constantFrom(1, MIB / 3), (keys, size) => {
    const sorted = keys.toSorted();
    expect(scan(sorted, () => size).read).toEqual(sorted);
  });
  fc.assert(property, { seed: 53, numRuns: 200 });
});

it.each<[string, (i: number) => string]>([
  ['padded numbers', (i) => `/k/${String(i).padStart(6, '0')}`],
  ['plain numbers', (i) => `key-${i}`],
  ['hashes', hash],
  ['a long prefix', (i) => `/${'deep/'.repeat(30)}${hash(i)}`],
  ['namespaces', (i) => `/registry/pods/team-${i % 2_000}/frontend-${hash(i)}`],
])('a scan of 100,000 keys with %s costs linear time', (_name, keyOf) => {
  const { read, requests, counted } = scan(keysOf(100_000, keyOf));
  expect(read).toHaveLength(100_000);
  // Pages that run to the end of the keyspace would count 5,000,000 keys.
  expect(counted).toBeLessThan(1_200_000);
  expect(requests).toBeLessThan(250);
});

it('pages stay small where large values follow small ones under another prefix', () => {
  const keys = [...keysOf(20_500, (i) => `/config/${i}`), ...keysOf(600, (i) => `/files/${i}`)];
  const { largestPage } = scan(keys, (key) => (key.startsWith('/files') ? MIB : 100));
  expect(largestPage).toBeLessThan(11 * MIB);
});

it('a store that only emulates etcd gets only ranges to the end of the keyspace', () => {
  expect(scan(keysOf(9_000, hash), undefined, false).ends).toBe(0);
});
