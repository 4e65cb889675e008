/** Decides which situation runs next, and how often each one runs. */
import type { Finding } from '../../models';
import { issuesFoundBy } from '../../reports/diagnosis/upstream';
import { sum } from '../../src/basics/lists';
import { hasTag, type ClusterTest } from '../stage';
import type { Situation } from './situation';
import { hasFailed, hasPassed, isInconclusive, isSuspicious } from './situationResults';
import type { SituationRun } from './situationRun';

/** A situation that takes this long runs only if it is named, or if a time budget covers it. */
const LONG_SECONDS = 120;
/** Default maximum number of runs per test; further runs are unlikely to find a defect. */
const RUNS_MAX_DEFAULT = 5;
/** A test that is inconclusive, as on a busy machine, runs up to this many times. */
const INCONCLUSIVE_TRIES = 3;

export function isMeasured(test: Situation): boolean {
  return hasTag(test, 'measured');
}

export function needsMinutes({ seconds }: Pick<ClusterTest, 'seconds'>): boolean {
  return seconds >= LONG_SECONDS;
}

export function secondsOf(tests: readonly Situation[]): number {
  return sum(tests.map((test) => test.seconds));
}

/** Returns how many defects of released stores this test is known to find. */
export function knownDefectCount(test: Pick<ClusterTest, 'name' | 'tags'>): number {
  return issuesFoundBy(test.name).length + Number(hasTag(test, 'unreported'));
}

export interface RepeatOptions {
  /**
   * Time budget for all tests. Those that do not fit are left out, and spare time goes to repeating
   * those that passed. Default: no budget, so every test runs, except those that need minutes.
   */
  readonly seconds?: number | undefined;
  /** The most runs of a test that passes. Default 5. */
  readonly runsMax?: number;
  /** Whether this store is known to have a defect that the test finds. Default: never. */
  readonly isExpectedToFail?: (situation: Situation) => boolean;
  /** Whether a finding matches an upstream issue of this store. Default: never. */
  readonly isReportedUpstream?: (situation: Situation, finding: Finding) => boolean;
}

/** Whether a test should run now, given its previous runs. */
export type ShouldRun = (situation: Situation, runs: readonly SituationRun[]) => boolean;

function findingsOf({ failures, crashes }: SituationRun): readonly Finding[] {
  return [...failures, ...crashes].map(({ finding }) => finding);
}

/** Returns the reasons to run a test, the most urgent first. */
export function prioritiesOf(options: RepeatOptions): readonly ShouldRun[] {
  const { seconds, runsMax = RUNS_MAX_DEFAULT, isExpectedToFail = () => false } = options;
  const hasTriesLeft = (runs: readonly SituationRun[]): boolean =>
    runs.length < runsMax && !runs.some(hasFailed);
  const hasStarted = ({ judgement, failedToStart }: SituationRun): boolean =>
    judgement.verdict !== 'skipped' && !failedToStart;
  const isNew: ShouldRun = (_, runs) => runs.length === 0;
  const isUnconfirmed: ShouldRun = (_, runs) =>
    runs.length > 0 && runs.findIndex(hasFailed) === runs.length - 1;
  const hasMissedDefect: ShouldRun = (test, runs) =>
    runs.some(hasStarted) && hasTriesLeft(runs) && isExpectedToFail(test);
  const lacksVerdict: ShouldRun = (_, runs) =>
    runs.length > 0 &&
    runs.length < INCONCLUSIVE_TRIES &&
    runs.every(isInconclusive) &&
    hasTriesLeft(runs);
  if (seconds === undefined) {
    // Repeats go first: at the end of the run, nothing would be left to run beside them.
    const needsRetry: ShouldRun = (test, runs) =>
      hasMissedDefect(test, runs) && !hasTag(test, 'search');
    // Others have already reproduced an upstream issue, so a second run would add nothing.
    const needsSecondRun: ShouldRun = (test, runs) =>
      isUnconfirmed(test, runs) &&
      !findingsOf(runs.at(-1)!).every((finding) => options.isReportedUpstream?.(test, finding));
    return [needsRetry, needsSecondRun, lacksVerdict, isNew];
  }
  return [
    (test, runs) => isNew(test, runs) && (needsMinutes(test) || knownDefectCount(test) > 0),
    hasMissedDefect,
    (test, runs) => isNew(test, runs) || isUnconfirmed(test, runs),
    lacksVerdict,
    (test, runs) =>
      runs.some((run) => hasPassed(run) || isSuspicious(run)) &&
      hasTriesLeft(runs) &&
      !isMeasured(test),
  ];
}

/** Returns the tests that may run, in the order in which they start. */
export function startOrder(
  situations: readonly Situation[],
  { seconds }: RepeatOptions,
): readonly Situation[] {
  if (seconds !== undefined)
    return situations.toSorted((a, b) => Number(needsMinutes(b)) - Number(needsMinutes(a)));
  // The longest tests start first, so that none of them runs on alone at the end.
  return situations.filter((test) => !needsMinutes(test)).sort((a, b) => b.seconds - a.seconds);
}
