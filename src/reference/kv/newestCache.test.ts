import { NewestCache } from './newestCache';
import type { StoredVersion } from './versions';
import { KIB } from '../../base/helpers/sizes';

const KEY_COUNT = 100_000;

function version(i: number, keyBytes: number, recordBytes: number): StoredVersion {
  const prefix = `${i} `.padEnd(keyBytes, 'k');
  return { prefix, storeKey: `${prefix}0`, record: new Uint8Array(recordBytes) };
}

/** Inserts `KEY_COUNT` distinct keys and returns how much the cache retains. */
function fillCache(keyBytes: number, recordBytes: number): { versions: number; bytes: number } {
  const cache = new NewestCache();
  const template = version(0, keyBytes, recordBytes);
  // All versions share one record, so the test itself uses little memory.
  for (let i = 0; i < KEY_COUNT; i++)
    cache.set({ ...template, prefix: `${i} ` + template.prefix.slice(8) });
  let versions = 0;
  for (let i = 0; i < KEY_COUNT; i++) {
    if (cache.get(`${i} ` + template.prefix.slice(8)) !== undefined) versions++;
  }
  return { versions, bytes: versions * (2 * keyBytes + recordBytes) };
}

describe('the cache of recently written key versions', () => {
  it.each([
    ['small keys and records', 20, 100],
    ['the largest cacheable records', 20, 980],
    ['the longest cacheable keys', 500, 20],
  ])('stays below 32 MiB yet holds over 10,000 entries: %s', (_, keyBytes, recordBytes) => {
    const { versions, bytes } = fillCache(keyBytes, recordBytes);
    expect(versions).toBeGreaterThan(10_000);
    expect(bytes).toBeLessThanOrEqual(32 * KIB * KIB);
  });

  it.each([
    ['records', 20, 2 * KIB],
    ['keys', 1_000, 20],
  ])('does not cache a version with oversized parts: %s', (_, keyBytes, recordBytes) => {
    expect(fillCache(keyBytes, recordBytes).versions).toBe(0);
  });

  it('evicts a cached version when it is replaced by one that is too large to cache', () => {
    const cache = new NewestCache();
    const smallVersion = version(1, 20, 20);
    cache.set(smallVersion);
    expect(cache.get(smallVersion.prefix)).toBe(smallVersion);
    cache.set({ ...smallVersion, record: new Uint8Array(2 * KIB) });
    expect(cache.get(smallVersion.prefix)).toBeUndefined();
  });
});
