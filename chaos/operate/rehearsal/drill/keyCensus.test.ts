import type { KeyValue } from '../../../../src/api';
import { checkLimits } from './checks';
import { KeyCensus } from './keyCensus';

function censusOf(...pairs: readonly (readonly [string, Partial<KeyValue>?])[]): KeyCensus {
  const census = new KeyCensus(1_000);
  const usual = { value: Buffer.alloc(1), lease: 0n, version: 1n, createRevision: 1n };
  for (const [key, more] of pairs)
    census.add({ ...usual, modRevision: 1n, key: Buffer.from(key), ...more });
  return census;
}

it('a census counts the keys without a lease, and names only the kinds that it knows', () => {
  const census = censusOf(
    ['/registry/secrets/a/b'],
    ['/kubernetes.io/secrets/a/b'],
    ['/registry/hunter/a'],
    ['/registry/secrets/a/c', { lease: 7n }],
  );
  expect([census.unleasedKeys, census.objects]).toEqual([3, { secrets: 2 }]);
});

it('the costliest value is one that is both large and written often', () => {
  const value = Buffer.alloc(100_000);
  const harmless = [
    ['small', { version: 900n }],
    ['edited', { value, version: 2n, createRevision: 999n }],
  ] as const;
  expect(censusOf(...harmless).rewritten).toBeUndefined();
  const { rewritten } = censusOf(
    ['often', { value, version: 50n, createRevision: 901n }],
    ['rarely', { value, version: 100n }],
  );
  expect(rewritten).toEqual({ valueBytes: 100_000, writes: 50, share: 0.5 });
});

it('the values of ten writers together exceed a memory limit that one of them meets', () => {
  const status = { value: Buffer.alloc(100_000), version: 100n };
  const verdictOf = (writers: number) => {
    const { rewritten, entryBytes } = censusOf(
      ...Array.from({ length: writers }, (_, i) => [`status-${i}`, status] as const),
    );
    const figures = { revision: 1_000, keys: writers, databaseBytes: 1, seconds: {}, entryBytes };
    const drill = { ...figures, rewritten: { ...rewritten!, logEntries: 5_000 } };
    const results = checkLimits(drill, { memoryLimit: 200_000_000 });
    return results.find(({ id }) => id === 'drill-log-memory')?.verdict;
  };
  expect([verdictOf(1), verdictOf(10)]).toEqual(['ok', 'fail']);
});

it('live keys fill a backup only without much history, and only a kind is named', () => {
  const value = Buffer.alloc(10_000);
  const backup = { databaseBytes: 20_000, revisionBytes: 10_100 };
  const census = censusOf(['/registry/secrets/a/b', { value }]);
  expect(census.liveKeysIn(backup)).toEqual({ prefix: '/registry/secrets/' });
  expect(census.liveKeysIn({ ...backup, revisionBytes: 19_000 })).toBeUndefined();
  expect(census.liveKeysIn({ ...backup, databaseBytes: 90_000 })).toBeUndefined();
  expect(censusOf(['/users/hunter/a', { value }]).liveKeysIn(backup)).toEqual({});
});
