/** In any arrival order, each failure is in exactly one group and no group contains another. */
import { fc, it } from '@fast-check/jest';
import { groupFailures } from './failures';
import { JobRecords, type FoundFailure, type JobRecord } from './record';

const traits = fc.option(fc.subarray(['crash', 'hold', 'partition', 'read', 'write']), {
  nil: undefined,
});

const failure: fc.Arbitrary<FoundFailure> = fc
  .record({
    promise: fc.constantFrom('electionSafety', 'logMatching'),
    traits,
    times: fc.integer({ min: 1, max: 5 }),
  })
  .map(({ traits: planTraits, ...rest }) => ({
    ...rest,
    title: rest.promise,
    seed: '1',
    repeat: 'crucible simulate --seed 1',
    ...(planTraits !== undefined && { traits: planTraits }),
  }));

/** Few job ids and timestamps, so that duplicate jobs and simultaneous records are common. */
const record: fc.Arbitrary<JobRecord> = fc
  .record({
    job: fc.integer({ min: 1, max: 12 }).map((n) => `a/seeds/${n}`),
    verdict: fc.constantFrom('passed', 'failed', 'unknown'),
    second: fc.integer({ min: 0, max: 9 }),
    worker: fc.constantFrom('x-1', 'y-1'),
    failures: fc.array(failure, { minLength: 1, maxLength: 3 }),
  })
  .map(({ failures, second, verdict, ...rest }) => ({
    ...rest,
    build: 'a',
    kind: 'seeds',
    target: 'simulator',
    host: rest.worker,
    verdict,
    at: `2030-01-01T00:00:0${second}.000Z`,
    seconds: 1,
    seeds: 10,
    ...(verdict === 'failed' && { failures }),
  }));

/** A worker writes one record at a time, so job, worker and time are unique together. */
const records = fc.uniqueArray(record, {
  selector: ({ job, at, worker }) => `${job} ${at} ${worker}`,
  maxLength: 30,
});

function mergedRecords(all: readonly JobRecord[]): readonly JobRecord[] {
  const stored = new JobRecords();
  for (const item of all) stored.add(item);
  return stored.all();
}

it.prop([records.chain((all) => fc.tuple(fc.constant(all), fc.shuffledSubarray(all)))])(
  'failure groups do not depend on the order or duplication of job records',
  ([all, duplicates]) => {
    const rest = all.filter((item) => !duplicates.includes(item));
    const shuffled = mergedRecords([...duplicates, ...rest, ...duplicates]);
    expect(shuffled).toEqual(mergedRecords(all));
    expect(groupFailures(shuffled)).toEqual(groupFailures(mergedRecords(all)));
    expect(groupFailures([...shuffled].reverse())).toEqual(groupFailures(shuffled));
  },
);

it.prop([records])('a job with several results counts once, and fails if any did', (all) => {
  const stored = mergedRecords(all);
  expect(new Set(stored.map(({ job }) => job)).size).toBe(stored.length);
  for (const { job, verdict } of all) {
    const winner = stored.find((item) => item.job === job)!;
    if (verdict === 'failed') expect(winner.verdict).toBe('failed');
    if (verdict === 'passed') expect(winner.verdict).not.toBe('unknown');
  }
});

it.prop([records])('every failed seed belongs to exactly one failure group', (all) => {
  const stored = mergedRecords(all);
  const failures = stored.flatMap((item) => item.failures ?? []);
  const groups = groupFailures(stored);
  const sum = (list: readonly { readonly times: number }[]): number =>
    list.reduce((total, { times }) => total + times, 0);
  expect(sum(groups)).toBe(sum(failures));
  expect(new Set(groups.map(({ id }) => id)).size).toBe(groups.length);
});

it.prop([records])("no failure group needs a subset of another group's faults", (all) => {
  const groups = groupFailures(mergedRecords(all));
  for (const a of groups) {
    for (const b of groups) {
      if (a === b || a.promise !== b.promise) continue;
      expect(a.traits.every((trait) => b.traits.includes(trait))).toBe(false);
    }
  }
});
