/** The search must name a leak and pass a cache, on a simulated heap with noise. */
import fc from 'fast-check';

import { Random } from '../../time/random';
import { outcomeOf, resultsOf } from './outcome';
import type { RoundTrip, Sampler } from './search';

interface Store {
  /** The objects that a follower holds after so many repetitions of the round trip `culprit`. */
  readonly held: (repetitions: number) => number;
  readonly culprit?: number;
  readonly seed?: number;
  readonly objectBytes?: number;
  readonly garbageBytes?: number;
  /** Whether a timeout frees everything. */
  readonly expires?: boolean;
  readonly keepsWrites?: boolean;
  readonly failsAt?: number;
}

function check(store: Store) {
  const { held, culprit = 0, seed = 0, objectBytes = 160, garbageBytes = 0 } = store;
  const random = new Random(String(seed));
  let repetitions = 0;
  const readingOf = (role: 'leader' | 'follower', objects: number) => ({
    role,
    measure: 'live heap' as const,
    amounts: {
      bytes: objects * objectBytes + random.integer(20_000),
      ...(garbageBytes === 0 && { objects: objects + random.integer(100) }),
    },
    noise: { bytes: 100_000, objects: 200 },
    garbageBytes,
    profiles: {},
  });
  const sampler: Sampler = {
    compact: () => Promise.resolve(),
    progress: () => undefined,
    untilReleased: () => Promise.resolve(void (store.expires && (repetitions = 0))),
    sample: () =>
      Promise.resolve({
        readings: [readingOf('leader', 0), readingOf('follower', held(repetitions))],
        keptWrites: store.keepsWrites ? repetitions : 0,
      }),
  };
  const trips = Array.from({ length: 40 }, (_, i): RoundTrip => {
    const repeat = (count: number) =>
      i === store.failsAt && count >= 300
        ? Promise.reject(new Error('no response'))
        : Promise.resolve((repetitions += i === culprit ? count : 0));
    return { id: `call${i}`, what: `call ${i}`, count: 300, repeat };
  });
  return outcomeOf(sampler, trips, 6);
}

const place = fc.record({ culprit: fc.nat(39), seed: fc.nat() });

test('a leak of one object is named with its round trip, its process and its size', () =>
  fc.assert(
    fc.asyncProperty(place, async (drawn) => {
      const { findings, counts } = await check({ ...drawn, held: (count) => count });
      expect(findings.map(({ finding }) => finding.title)).toEqual([
        `A follower keeps 160 bytes for each call ${drawn.culprit}`,
      ]);
      expect(counts['round trips']).toBe(39);
    }),
  ));

test('a cache of up to 25,000 entries is not a leak', () =>
  fc.assert(
    fc.asyncProperty(place, fc.nat(25_000), async (drawn, size) => {
      const outcome = await check({ ...drawn, held: (count) => Math.min(count, size) });
      expect(outcome).toMatchObject({ findings: [], counts: { 'round trips': 40 } });
    }),
  ));

test('a pass states its detection limit', async () => {
  expect(resultsOf(await check({ held: () => 0 }))).toMatchObject([
    { verdict: 'ok', reason: expect.stringContaining('670 bytes or 1.3 objects') as string },
  ]);
});

test('memory that a timeout frees is neither a leak nor, while it grows, a pass', async () => {
  await expect(check({ held: (count) => count, expires: true })).rejects.toThrow(/levelled off/);
});

test.each([
  [2, 0],
  [20, 1],
])('%i objects for each write to a long log are %i leaks', async (objects, leaks) => {
  const { findings } = await check({ held: (count) => objects * count, keepsWrites: true });
  expect(findings).toHaveLength(leaks);
});

test.each([
  [100_000, 0],
  [Infinity, 1],
])('anonymous memory that grows for %d repetitions is %i leaks', async (size, leaks) => {
  const held = (count: number): number => Math.min(count, size);
  const { findings } = await check({ held, objectBytes: 600, garbageBytes: 2 ** 26 });
  expect(findings).toHaveLength(leaks);
});

test('a large leak is proven before it exhausts the machine', async () => {
  let most = 0;
  const { findings } = await check({ held: (count) => (most = count), objectBytes: 50_000 });
  expect(findings).toHaveLength(1);
  expect(most * 50_000).toBeLessThan(400e6);
});

test('an error keeps the leaks so far, and is never a pass', async () => {
  const results = resultsOf(await check({ held: (count) => count, failsAt: 39 }));
  expect(results.map(({ verdict }) => verdict)).toEqual(['fail', 'unknown']);
  await expect(check({ held: () => 0, failsAt: 39 })).rejects.toThrow('no response');
});
