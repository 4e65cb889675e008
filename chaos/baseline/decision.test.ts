import type { Tally } from '../../reports/changes';
import { chanceLimits, decide, noRuns, withRun } from './decision';

const limits = { chanceMax: chanceLimits.regression, runsMax: 30 };

/** Returns the exact chance of a regression, if the builds run in turn and fail at these rates. */
function chanceOfRegression(rate: number, baselineRate: number): number {
  const known = new Map<string, number>();
  const from = (target: Tally, baseline: Tally): number => {
    const outcome = decide(target, baseline, limits);
    if (outcome !== undefined) return Number(outcome === 'only');
    const key = JSON.stringify([target, baseline]);
    const next = (hasFailed: boolean) => from(withRun(target, hasFailed), withRun(baseline, false));
    if (!known.has(key))
      known.set(key, (1 - baselineRate) * (rate * next(true) + (1 - rate) * next(false)));
    return known.get(key)!;
  };
  return from(noRuns, noRuns);
}

it('a race that both builds have is called a regression less than once in 300 trials', () => {
  for (let rate = 0.02; rate < 1; rate += 0.02)
    expect(chanceOfRegression(rate, rate)).toBeLessThan(1 / 300);
});

it('a race that only the target has in half of its runs is nearly always a regression', () => {
  expect(chanceOfRegression(0.5, 0)).toBeGreaterThan(0.85);
});

it.each([
  [5, 5, 5, 0, 'only'],
  [4, 4, 4, 0, undefined],
  [30, 30, 30, 1, 'both'],
  [9, 1, 9, 0, 'undecided'],
  [5, 5, 0, 0, undefined],
])(
  '%i runs with %i failures against %i with %i give %s',
  (runs, failures, others, theirs, outcome) => {
    expect(decide({ runs, failures }, { runs: others, failures: theirs }, limits)).toBe(outcome);
  },
);
