/** Job ids are unique, a list's jobs share no seed, and bisection finds the first bad build. */
import { fc, it } from '@fast-check/jest';
import { bisect, type BuildResult } from './bisection';
import { fileNameOf, jobAt, jobId, SEEDS_PER_JOB, type JobList, type Work } from './job';
import { firstJobs, ordersOf } from './order';

const work: fc.Arbitrary<Work> = fc.oneof(
  fc.constant<Work>({ kind: 'seeds' }),
  fc.constantFrom('kill', 'lag').map((name): Work => ({ kind: 'chaos', name })),
  fc.constant<Work>({ kind: 'verify', target: 'image:registry/etcd:v3.6.0', isContained: true }),
);

const list: fc.Arbitrary<JobList> = fc.record(
  {
    build: fc.constant('0.1.0-3014fe5'),
    works: fc.uniqueArray(work, { minLength: 1, selector: (item) => JSON.stringify(item) }),
    from: fc.integer({ min: 1, max: 2 ** 32 * SEEDS_PER_JOB }),
    seeds: fc.integer({ min: 1, max: SEEDS_PER_JOB }),
    minutes: fc.constant(5),
  },
  { requiredKeys: ['build', 'works', 'from', 'minutes'] },
);

it.prop([list])('successive fleet jobs get adjacent, disjoint seed ranges', (jobList) => {
  const jobs = Array.from({ length: 6 }, (_, n) => jobAt(jobList, n));
  for (const [i, { from, seeds = SEEDS_PER_JOB }] of jobs.entries()) {
    expect(Number.isSafeInteger(from + seeds)).toBe(true);
    if (i + 1 < jobs.length) expect(jobs[i + 1]!.from).toBe(from + seeds);
  }
  const ids = jobs.map(jobId);
  expect(new Set(ids.map(fileNameOf)).size).toBe(jobs.length);
  // A queue rejects ids with a colon, and a file name cannot contain a slash.
  for (const id of ids) expect(fileNameOf(id)).toMatch(/^[\w.+-]+$/);
});

it.prop([list, fc.integer({ min: 1, max: 40 })])(
  'submitting N fleet jobs creates exactly N jobs across all queues',
  (jobList, jobs) => {
    const orders = [...ordersOf({ list: jobList, jobs }).values()];
    expect(orders.flatMap(firstJobs)).toHaveLength(jobs);
  },
);

const builds = Array.from({ length: 40 }, (_, i) => `build ${i}`);

it.prop([fc.nat(39), fc.subarray(builds, { maxLength: 5 })])(
  'bisection finds the first bad build in few steps despite unusable builds',
  (firstBad, unusable) => {
    const resultAt = (i: number): BuildResult =>
      unusable.includes(builds[i]!) ? 'unknown' : i < firstBad ? 'good' : 'bad';
    const results = new Map<string, BuildResult>([[builds[39]!, 'bad']]);
    for (let steps = 0; ; steps++) {
      expect(steps).toBeLessThanOrEqual(6 + unusable.length);
      const next = bisect(builds, results);
      if ('first' in next) {
        const foundIndex = builds.indexOf(next.first);
        const skippedBuilds = builds.slice(firstBad, foundIndex);
        expect(skippedBuilds.every((build) => unusable.includes(build))).toBe(true);
        expect(foundIndex).toBeGreaterThanOrEqual(Math.min(firstBad, 39));
        expect(next.isExact).toBe(foundIndex > 0 && resultAt(foundIndex - 1) === 'good');
        return;
      }
      results.set(next.tryNext, resultAt(builds.indexOf(next.tryNext)));
    }
  },
);
