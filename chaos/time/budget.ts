/** Every share of a deadline. Without a deadline, tests are budgeted in work, and none applies. */

export const shares = {
  /** A part gets more jobs at once if it would need more than this of the time that is left. */
  part: 0.6,
  /** The first slices of all parts may take this much. Shrinking gets the rest at least. */
  firstRound: 0.5,
  /** What one of the worst few failures may take of the time that is left for shrinking. */
  worstFailure: 0.75,
  /** The other tests wait for the basic ones, but no longer than this. */
  basics: 0.2,
  /** The random requests of a comparison. One workload waits for them. */
  requests: 0.2,
  /** Scenarios of a fixed length run in their short form if they would leave timed ones less. */
  fixedScenarios: 0.6,
  /** What a timed test keeps of its slot, to read back and check a long history. */
  checking: 0.05,
  /** What the search for fixes on the baseline adds to `--search-minutes`. */
  baselineSearch: 0.1,
  /** What the API server test takes of its slot. */
  apiServer: 0.5,
  /** What the tests of a comparison may take of its overtime. The trials get the rest. */
  testsInOvertime: 0.7,
} as const;

/** What each stage of a comparison gets of the time that is left when it begins. */
export const stageShares = {
  /** After this, the other parts of the records wait for the tests, which so get half at least. */
  records: 0.35,
  target: 0.9,
  /** The tests of the target, if they end with long ones that the baseline may have to repeat. */
  longTests: 0.5,
  baseline: 0.7,
  trials: 0.98,
  /** What the target's tests give up after a regression, so that causes can be joined. */
  joining: 0.08,
  /** The open trials of a run that fails anyway. */
  lateTrials: 0.25,
} as const;

/** A comparison whose verdict is open at its deadline may go on this many times as long again. */
export const OVERTIME_FACTOR = 3;
/** The limit of a night that has only `--minutes`. It is the default of `nightly` too. */
export const NIGHT_MINUTES_MAX = 240;
/** In less time, a search of the baseline would prove no fix. */
export const BASELINE_SECONDS_MIN = 45;
/** The trials of a wrong row take seconds on an idle machine, so other parts wait this long. */
export const ROW_TRIALS_MS_MAX = 30_000;
/** In a comparison, a situation starts only if this many more runs of it would fit. */
export const FOLLOW_UP_RUNS = 3;
/** A hang must outlast its limit three times before it counts, which takes about this long. */
export const HANG_CONFIRMATION_MS = 120_000;
/** A search may compare its failures with the accepted ones for this long, however short it was. */
export const COMPARISON_MS_MIN = 180_000;
/** A timed scenario may need this long for its minimum of work. */
export const TIMED_SECONDS_MIN = 60;

/** Whether a test that failed only on the baseline can have the eight runs that prove a fix. */
export function canProveFix(secondsLeft = Infinity, rerunsAtOnce = 1): boolean {
  return secondsLeft * rerunsAtOnce >= 300;
}

/** Jobs are stopped this long before the deadline, to heal, check and write the report. */
export function reserveSecondsOf(deadlineSeconds: number): number {
  return Math.min(15, 0.1 * deadlineSeconds);
}

/**
 * The last cases of a search need this long to end and to have their failures decided, timeouts
 * included. That takes longer if they are run on several builds.
 */
export function finishSecondsOf(searchSeconds: number, buildCount = 1): number {
  return Math.min(120, Math.max(15, 0.12 * searchSeconds * buildCount));
}

/** Returns a share of the time that is left; undefined if there is no deadline. */
export type TimeLeft = (share?: number) => number | undefined;

export function startClock(deadlineSeconds: number | undefined): TimeLeft {
  if (deadlineSeconds === undefined) return () => undefined;
  const endMs = performance.now() + deadlineSeconds * 1_000;
  return (share = 1) => Math.max(0, (share * (endMs - performance.now())) / 1_000);
}
