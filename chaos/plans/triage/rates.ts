/**
 * Fisher's exact test on two counts of runs. It decides whether a build
 * has a defect more often than another, whether a defect is fixed, and whether a failure goes away.
 */
import type { Tally } from '../../../reports/result/changes';

/** How likely a split may be by chance. The worse a wrong answer is, the rarer it must be. */
export const chanceLimits = { sameness: 0.001, regression: 0.0025, fixed: 0.02 } as const;
/** A defect that both builds have is a regression if it fails this many times as often. */
const FREQUENCY_FACTOR = 4;

export const noRuns: Tally = { runs: 0, failures: 0 };

/** Adds a run. `hasFailed` is undefined if that run had no verdict. */
export function withRun(tally: Tally, hasFailed: boolean | undefined): Tally {
  if (hasFailed === undefined) return tally;
  return { runs: tally.runs + 1, failures: tally.failures + Number(hasFailed) };
}

export function alwaysFails({ runs, failures }: Tally): boolean {
  return runs > 0 && failures === runs;
}

function rateOf({ runs, failures }: Tally): number {
  return runs === 0 ? 0 : failures / runs;
}

function binomial(count: number, chosen: number): number {
  let result = 1;
  for (let i = 0; i < chosen; i++) result *= (count - i) / (i + 1);
  return result;
}

/** Returns the chance that so few failures fall on the second tally, if the two are alike. */
function chanceOfSplit(one: Tally, other: Tally): number {
  const failures = one.failures + other.failures;
  let ways = 0;
  for (let theirs = 0; theirs <= other.failures; theirs++)
    ways += binomial(other.runs, theirs) * binomial(one.runs, failures - theirs);
  return ways / binomial(one.runs + other.runs, failures);
}

export function failsFarMoreOften(one: Tally, other: Tally, chanceMax: number): boolean {
  return rateOf(one) >= FREQUENCY_FACTOR * rateOf(other) && chanceOfSplit(one, other) <= chanceMax;
}

/** Whether the first tally could still come to fail far more often, if it went on as it began. */
export function mayFailFarMoreOften(one: Tally, other: Tally): boolean {
  return rateOf(one) > (FREQUENCY_FACTOR / 2) * rateOf(other);
}

/** Returns how many passes are unlikely to be chance, for a plan with this failure rate. */
export function passesNeeded(record: Tally): number {
  if (alwaysFails(record)) return 2;
  // A few replays overstate how often a race shows, so two passes are added to them.
  const rate = record.failures / (record.runs + 2);
  return Math.ceil(Math.log(chanceLimits.regression) / Math.log(1 - rate));
}
