import type { Tally } from '../../../reports/changes';
import { chanceLimits, compareBuilds, noRuns, withRun } from './rates';

const RUNS_MAX = 100;

/** Returns the exact chance of a regression, if the builds run in turn and fail at these rates. */
function chanceOfRegression(rate: number, baselineRate: number): number {
  const known = new Map<string, number>();
  const from = (target: Tally, baseline: Tally): number => {
    const outcome = compareBuilds(target, baseline, chanceLimits.regression, 2);
    if (outcome !== undefined || target.runs >= (baseline.failures > 0 ? 24 : RUNS_MAX))
      return Number(outcome === 'only');
    const key = JSON.stringify([target, baseline]);
    const next = (ours: boolean, theirs: boolean) =>
      (ours ? rate : 1 - rate) *
      (theirs ? baselineRate : 1 - baselineRate) *
      from(withRun(target, ours), withRun(baseline, theirs));
    if (!known.has(key))
      known.set(key, next(true, true) + next(true, false) + next(false, true) + next(false, false));
    return known.get(key)!;
  };
  return from(noRuns, noRuns);
}

it('a race that both builds have is called a regression less than once in 200 trials', () => {
  for (let rate = 0.05; rate < 1; rate += 0.05)
    expect(chanceOfRegression(rate, rate)).toBeLessThan(1 / 200);
});

it.each([
  [0.2, 0, 0.99],
  [1, 0.1, 0.9],
  [1, 0.02, 0.99],
])('a rate of %d against %d is a regression with a chance above %d', (rate, old, chance) => {
  expect(chanceOfRegression(rate, old)).toBeGreaterThan(chance);
});

it.each([
  [6, 6, 6, 0, 'only'],
  [4, 4, 4, 0, undefined],
  [30, 30, 30, 1, 'only'],
  [30, 30, 30, 16, 'both'],
  [9, 1, 9, 0, undefined],
  [5, 5, 0, 0, undefined],
])(
  '%i runs with %i failures against %i with %i give %s',
  (runs, failures, others, theirs, outcome) => {
    const other = { runs: others, failures: theirs };
    expect(compareBuilds({ runs, failures }, other, chanceLimits.regression)).toBe(outcome);
  },
);
