/** The search must name each leak once and pass a cache, on a simulated heap with noise. */
import fc from 'fast-check';

import { listedDefectOf } from '../../../reports/defects/listedDefects';
import { doubledIn, excessOver } from '../../../reports/verdict/known/bounds';
import { resultsOf, type LeakOutcome } from './outcome';
import type { Sighting } from './sightings';
import { checkFake, TRIP_COUNT } from './testing/fakeHeap';

const trip = fc.nat(TRIP_COUNT - 1);
const seed = fc.nat();
const allTrips = [...Array(TRIP_COUNT).keys()];
const titlesOf = ({ findings }: LeakOutcome) => findings.map(({ finding }) => finding.title);
const leaksOf = ({ findings }: LeakOutcome) => findings.map(({ finding }) => finding.leak!);
const requestsOf = (trips: readonly number[]) =>
  trips.toSorted((a, b) => a - b).map((i) => `call ${i}`);

test('a leak of one object is named with its round trip, its process, its size and its site', () =>
  fc.assert(
    fc.asyncProperty(trip, seed, async (culprit, seed) => {
      const outcome = await checkFake({ seed, holders: [{ trips: [culprit] }] });
      const title = `A follower keeps 160 bytes for each call ${culprit}`;
      expect(outcome.findings).toMatchObject([
        { finding: { title, signature: 'leak:keep', size: { bytes: 160, objects: 1 } } },
      ]);
      expect(leaksOf(outcome)[0]!.otherSignatures).toEqual([`leak:call${culprit}`]);
      expect(outcome.notices).toEqual([`found a leak: ${title}`]);
      expect(outcome.counts['round trips']).toBe(TRIP_COUNT - 1);
    }),
  ));

test('each bug is one finding with its requests, however many sites and requests it has', () =>
  fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(trip, { minLength: 6, maxLength: 6 }),
      seed,
      async (trips, seed) => {
        const [some, others] = [trips.slice(0, 4), trips.slice(4)];
        const holders = [
          { trips: some, sites: { entry: 400, index: 120 } },
          { trips: others, sites: { other: 200 } },
        ];
        const leaks = leaksOf(await checkFake({ seed, holders }));
        expect(leaks).toHaveLength(2);
        const named = (...allocations: string[]) =>
          leaks.find((one) => String(one.allocations) === String(allocations));
        expect(named('entry', 'index')!.requests).toEqual(requestsOf(some));
        expect(named('other')!.requests).toEqual(requestsOf(others));
      },
    ),
  ));

test('a leak in every request is one finding, and hides no other', async () => {
  const holders = [{ trips: allTrips }, { trips: [100], sites: { other: 3_000 } }];
  const { findings, doubt, counts } = await checkFake({ holders });
  expect(doubt).toBeUndefined();
  expect(findings.flatMap(({ finding }) => finding.leak!.allocations)).toEqual(['keep', 'other']);
  expect(findings[0]!.lines).toContain('other requests have this leak too');
  expect(counts['repetitions']).toBeLessThan(300_000);
});

describe.each([
  ['one request', [0]],
  ['every request', allTrips],
])('beside a small leak in %s', (_, trips) => {
  const small = { trips };
  const large = { trips: [100], sites: { keep: 8_000 } };
  const entry = { size: { bytes: 160, objects: 2 } };
  const fitsEntry = ({ amounts, allocations }: Sighting) =>
    allocations.length > 0 && doubledIn(amounts, entry.size) === undefined;
  const excessesOf = ({ findings }: LeakOutcome) =>
    findings.flatMap(({ finding }) => excessOver(entry, finding.signature, finding) ?? []);

  test.each([
    ['that it has proven', undefined],
    ['that is accepted', fitsEntry],
  ])('a far larger one at a site %s exceeds the entry of the small one', async (_, isAccepted) => {
    const outcome = await checkFake({ holders: [small, large], isAccepted });
    expect(excessesOf(outcome)).toEqual([expect.stringMatching(/bytes .* from 160 to 8\d00$/)]);
    expect(outcome.findings[0]!.finding.observed).toMatch(/8,\d00 bytes for each call 100/);
  });

  test('a leak outside the heap in another request exceeds that entry', async () => {
    const outcome = await checkFake({ holders: [small, { trips: [100], nativeBytes: 32_768 }] });
    expect(excessesOf(outcome)).toHaveLength(1);
  });

  test('a cache that fills at the same site does not exceed it', async () => {
    const cache = { ...large, held: (count: number) => Math.min(count, 3_000) };
    const outcome = await checkFake({ holders: [small, cache] });
    expect(outcome.findings).toHaveLength(1);
    expect(excessesOf(outcome)).toEqual([]);
  });
});

test('a leak that is too small to show in one round trip is found if many have it', async () => {
  const holders = [{ trips: allTrips.slice(0, 16), held: (count: number) => count / 4 }];
  expect(leaksOf(await checkFake({ holders }))).toMatchObject([{ allocations: ['keep'] }]);
});

test.each([
  ['a smaller leak', { sites: { other: 100 } }],
  ['a larger leak', { sites: { other: 5_000 } }],
  ['a leak outside the heap', { sites: {}, nativeBytes: 32_768 }],
])('a listed leak of etcd hides not %s of the same request', async (_, second) => {
  const listed = { trips: [0], sites: { 'mvcc.watchableStore.watch': 450 } };
  const ids = ['compacted-watch'];
  const { findings } = await checkFake({ ids, holders: [listed, { trips: [0], ...second }] });
  const etcd = { name: 'etcd', version: '3.7.5' };
  const names = findings.map(({ finding }) => listedDefectOf('leaks', finding, etcd));
  expect(names).toEqual(['etcd:compacted-watches-are-kept', undefined]);
  const { signature, leak } = findings[1]!.finding;
  expect([signature, ...leak!.otherSignatures]).not.toContain('leak:compacted-watch');
});

test('the leak of another request stays whole if it shares a site with a listed one', async () => {
  const shared = 'v3rpc.serverWatchStream.sendLoop';
  const holders = [
    { trips: [0], sites: { 'mvcc.watchableStore.watch': 300, [shared]: 100 } },
    { trips: [1], sites: { other: 300, [shared]: 100 } },
  ];
  const { findings } = await checkFake({ ids: ['compacted-watch', 'stalled-Observe'], holders });
  const etcd = { name: 'etcd', version: '3.7.5' };
  expect(findings.map(({ finding }) => listedDefectOf('leaks', finding, etcd))).toEqual([
    'etcd:compacted-watches-are-kept',
    'etcd:observe-queues-events',
  ]);
});

test('a cache of up to 25,000 entries is not a leak, and not a part of one', () =>
  fc.assert(
    fc.asyncProperty(trip, seed, fc.nat(25_000), async (culprit, seed, size) => {
      const cache = {
        trips: [culprit],
        sites: { cache: 160 },
        held: (count: number) => Math.min(count, size),
      };
      const alone = await checkFake({ seed, holders: [cache] });
      expect(alone).toMatchObject({ findings: [], counts: { 'round trips': TRIP_COUNT } });
      const small = { ...cache, held: (count: number) => Math.min(count, size / 2) };
      const beside = await checkFake({ seed, holders: [small, { trips: [culprit] }] });
      expect(leaksOf(beside)).toMatchObject([{ allocations: ['keep'] }]);
    }),
  ));

test('a pass states its detection limit, and a coarse one how to get a finer one', async () => {
  const [fine] = resultsOf(await checkFake({ holders: [] }));
  expect(fine).toMatchObject({ verdict: 'ok' });
  expect(fine!.reason).toMatch(/670 bytes or 1.3 objects or 56,000 bytes of anonymous memory/);
  expect(fine!.reason).not.toContain('liveHeap');
  expect((await checkFake({ holders: [], lacksProfile: true })).limits).toContain('liveHeap');
});

test('memory that a timeout frees is neither a leak nor, while it grows, a pass', async () => {
  const holders = [{ trips: [0] }];
  await expect(checkFake({ holders, expires: true })).rejects.toThrow(/levelled off/);
});

test.each([
  [2, 0],
  [20, 1],
])('%i objects for each write to a long log are %i leaks', async (objects, leaks) => {
  const holders = [{ trips: [0], held: (count: number) => objects * count }];
  expect((await checkFake({ holders, keepsWrites: true })).findings).toHaveLength(leaks);
});

test.each([
  [5_000, 0],
  [Infinity, 1],
])('anonymous memory that grows for %d repetitions is %i leaks', async (size, leaks) => {
  const held = (count: number): number => Math.min(count, size);
  const holders = [{ trips: [0], sites: { keep: 12_000 }, held }];
  expect((await checkFake({ holders, lacksProfile: true })).findings).toHaveLength(leaks);
});

test('a leak outside the heap is found beside a heap profile', async () => {
  const holders = [{ trips: [7], sites: {}, held: (count: number) => count, nativeBytes: 32_768 }];
  expect(titlesOf(await checkFake({ holders }))).toEqual([
    'A follower keeps 33,000 bytes of anonymous memory for each call 7',
  ]);
});

test('a large leak is proven before it exhausts the machine', async () => {
  let most = 0;
  const holders = [
    { trips: [0], sites: { keep: 50_000 }, held: (count: number) => (most = count) },
  ];
  expect((await checkFake({ holders })).findings).toHaveLength(1);
  expect(most * 50_000).toBeLessThan(400e6);
});

test('an error keeps the leaks so far, and is never a pass', async () => {
  const failsAt = TRIP_COUNT - 1;
  const results = resultsOf(await checkFake({ holders: [{ trips: [0] }], failsAt }));
  expect(results.map(({ verdict }) => verdict)).toEqual(['fail', 'unknown']);
  await expect(checkFake({ holders: [], failsAt })).rejects.toThrow('no response');
});
