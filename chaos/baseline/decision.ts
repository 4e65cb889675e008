/**
 * Decides from counts of runs whether only one build has a defect. A single failure on the other
 * build proves that both have it, but its passes may be luck, so Fisher's exact test weighs them.
 */
import type { Tally } from '../../reports/changes';

/** How likely a split may be by chance. A false regression fails a job, so it must be rarer. */
export const chanceLimits = { regression: 0.005, fixed: 0.05 } as const;

export const noRuns: Tally = { runs: 0, failures: 0 };

/** Adds a run. `hasFailed` is undefined if that run had no verdict. */
export function withRun(tally: Tally, hasFailed: boolean | undefined): Tally {
  if (hasFailed === undefined) return tally;
  return { runs: tally.runs + 1, failures: tally.failures + Number(hasFailed) };
}

/** Returns the chance that all failures fall on the first build, if the two are alike. */
export function chanceOfSplit({ runs, failures }: Tally, otherRuns: number): number {
  let chance = 1;
  for (let i = 0; i < failures; i++) chance *= (runs - i) / (runs + otherRuns - i);
  return chance;
}

export interface Limits {
  readonly chanceMax: number;
  /** The most runs on each build. */
  readonly runsMax: number;
}

/** A race is not given up before it has had this many runs. */
const RUNS_MIN = 4;

/** `finder` is the build that showed the defect. Returns undefined if more runs can decide. */
export function decide(
  finder: Tally,
  other: Tally,
  { chanceMax, runsMax }: Limits,
): 'both' | 'only' | 'undecided' | undefined {
  if (other.failures > 0) return 'both';
  // The product above is not exact, and three against three must meet a limit of 1 in 20.
  if (chanceOfSplit(finder, other.runs) <= chanceMax + Number.EPSILON) return 'only';
  const hopedFor = Math.floor((runsMax * (finder.failures + 1)) / (finder.runs + 1));
  const isHopeless = chanceOfSplit({ runs: runsMax, failures: hopedFor }, runsMax) > chanceMax;
  return finder.runs >= runsMax || (finder.runs >= RUNS_MIN && isHopeless)
    ? 'undecided'
    : undefined;
}
