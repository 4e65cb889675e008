/**
 * Tests that, when defects are injected into a recorded run of a correct store, the diagnosis
 * reports each of them and nothing else. `npm run bench -- diagnosis` runs many more trials.
 */
import fc from 'fast-check';

import { diagnose, overallVerdict } from '../../reports';
import { sampled } from '../setup/sample';
import { injections, measureAccuracy, trials, measureLossClaims } from './accuracy';
import { harmlessHabits } from './habits';
import { recordedRuns, resultsOf } from './recordedRuns';

const SEED = fc.readConfigureGlobal().seed ?? Math.floor(Math.random() * 2 ** 31);

it('the recorded runs of correct stores pass all checks when no defect is injected', () => {
  const verdicts = recordedRuns().map((run) => overallVerdict(resultsOf(run)));
  expect(new Set(verdicts)).toEqual(new Set(['ok']));
});

it('the injected defects cover at least 20 kinds of findings', () => {
  expect(new Set(injections.map(({ kind }) => kind)).size).toBeGreaterThanOrEqual(20);
});

sampled(8).each(injections)(
  'the diagnosis reports only the finding "$kind" when $name',
  (injection) => {
    // The seed is fixed, because a few random examples are expected to be misdiagnosed.
    for (const { run } of fc.sample(trials(1, [injection]), { numRuns: 2, seed: 1 })) {
      const findings = diagnose({ properties: resultsOf(run) });
      expect(findings.map(({ finding }) => finding.kind)).toEqual([injection.kind]);
    }
  },
);

// At the measured miss rates, `missesMax` is exceeded by chance in under 1 of 100,000 runs.
sampled(1).each([
  { defects: 1, count: 100, missesMax: 5 },
  { defects: 2, count: 40, missesMax: 8 },
])(
  `the diagnosis rarely misses a defect in runs with $defects injected (seed ${SEED})`,
  ({ defects, count, missesMax }) => {
    const { falseLosses, misses } = measureAccuracy(defects, count, SEED);
    expect(falseLosses).toBe(0);
    expect(misses.length > missesMax ? misses : []).toEqual([]);
  },
);

it('no loss is claimed for stores with many defects or unusual habits', () => {
  expect(measureLossClaims(20, 1).claims).toEqual([]);
});

it.each(Object.entries(harmlessHabits))('a store that %s has only API findings', (_, habit) => {
  for (const run of recordedRuns()) {
    const categories = diagnose({ properties: resultsOf(habit(run)) }).map(({ harm }) => harm);
    const allowed = run.workload === 'kubernetes' ? [] : ['api'];
    expect(categories.filter((category) => !allowed.includes(category))).toEqual([]);
  }
});
