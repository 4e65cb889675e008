import type { KeyValue } from '../../../../src/api';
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
