/**
 * Tries each finding of one build on the other: by its plan, or else by its check and seed. Both
 * builds get the same runs, in turn, so that a busy machine favours neither.
 */
import type { Finding } from '../../models';
import type { PropertyResult } from '../../reports';
import type { Tally, Trial } from '../../reports/changes';
import { checkIdOf, placeOf } from '../../reports/checkNames';
import { groupBy } from '../../src/basics/lists';
import { fittedOrReason } from '../plans/format/fit';
import { parsePlan } from '../plans/format/planFile';
import { chanceLimits, compareBuilds, noRuns, withRun } from '../plans/triage/rates';
import { hasFailed, replayOnce, type Replayed } from '../plans/triage/replay';
import { allSettled, otherSide, Turns, type Build, type Pair, type Side } from './build';

type Results = readonly PropertyResult[];

export interface TrialOptions {
  readonly builds: Pair<Build>;
  /** The results of the whole run on each build. */
  readonly results: Pair<Results>;
  /** Runs the tests of these failed checks again, with the same seed. */
  readonly rerun: (side: Side, failures: Results) => Promise<Results>;
  readonly signal: AbortSignal;
  /** Whether the signal ends the trials at a deadline. Default false. */
  readonly hasDeadline?: boolean;
  readonly onProgress: (text: string) => void;
}

interface Suspect {
  /** The build that showed the defect. */
  readonly finder: Side;
  readonly finding: Finding;
  readonly failure: PropertyResult;
  readonly tallies: Record<Side, Tally>;
  outcome?: ReturnType<typeof compareBuilds>;
  /** Why a run had no verdict, and how many had none. */
  reason?: string;
  doubts: number;
  isInBoth?: boolean;
}

/** A failure that only the target has shown gets `patient` runs, or all the time that is left. */
const planRuns = { atOnce: 3, usual: 24, patient: 100, failuresMin: 2, doubtsMax: 5 };
const checkRuns = { usual: 12, patient: 30, failuresMin: 1, doubtsMax: 4 };

type RunLimits = typeof checkRuns;

/** Returns a trial for each signature of the target's failures, and for the baseline's own. */
export async function tryFindings(options: TrialOptions): Promise<readonly Trial[]> {
  const { results, signal, onProgress } = options;
  const isOnTarget = ({ finding }: Suspect): boolean =>
    results.target.some((one) => isSame(one, finding));
  const suspects = [
    ...suspectsOf('target', results.target),
    ...suspectsOf('baseline', results.baseline).filter((suspect) => !isOnTarget(suspect)),
  ];
  const report = (): void => {
    const count = suspects.filter(({ outcome }) => outcome !== undefined).length;
    onProgress(`${count} of ${suspects.length} findings were tried on both builds`);
  };
  const byPlan = planTrials(options);
  const byCheck: Suspect[] = [];
  await allSettled(
    suspects.map(async (suspect) => {
      if (!(await byPlan(suspect))) byCheck.push(suspect);
      report();
    }),
    signal,
  );
  await tryChecks(byCheck, options, report);
  return suspects.map(trialOf);
}

/** Whether a failure needs a trial of its own. A crash does, even if another failure led to it. */
export function needsTrial({ verdict, known, symptomOf, finding }: PropertyResult): boolean {
  return verdict === 'fail' && !known && (symptomOf === undefined || finding?.crash !== undefined);
}

function suspectsOf(finder: Side, results: Results): readonly Suspect[] {
  const bySignature = groupBy(results.filter(needsTrial), ({ finding }) => finding!.signature);
  return [...bySignature.values()].map((same) => {
    const failure = same.find(({ finding }) => finding!.plan) ?? same[0]!;
    const tallies = { target: noRuns, baseline: noRuns };
    return { finder, failure, finding: failure.finding!, tallies, doubts: 0 };
  });
}

/** The triage has given a failure the names of the defect that it repeats. */
function isSame({ finding }: PropertyResult, { signature }: Finding): boolean {
  return finding?.signature === signature || finding?.aliases?.includes(signature) === true;
}

/** Weighs the runs so far, and returns whether the finding needs more. */
function isOpen(suspect: Suspect, limits: RunLimits, hasDeadline = false): boolean {
  const { finder, tallies, doubts, isInBoth } = suspect;
  const [own, other] = [tallies[finder], tallies[otherSide(finder)]];
  const chanceMax = chanceLimits[finder === 'target' ? 'regression' : 'fixed'];
  suspect.outcome = compareBuilds(own, other, chanceMax, limits.failuresMin);
  const patientMax = hasDeadline ? Infinity : limits.patient;
  const runsMax =
    finder === 'target' && other.failures === 0 && !isInBoth ? patientMax : limits.usual;
  return suspect.outcome === undefined && doubts < limits.doubtsMax && other.runs < runsMax;
}

/** Returns a function that tries a finding by its plan, and says whether that was possible. */
function planTrials({
  builds,
  results,
  signal,
  hasDeadline,
}: TrialOptions): (suspect: Suspect) => Promise<boolean> {
  const grounds = {
    target: builds.target.groundUntil(signal),
    baseline: builds.baseline.groundUntil(signal),
  };
  const turns = new Turns();
  return async (suspect) => {
    const { finder, finding, tallies } = suspect;
    const other = otherSide(finder);
    const { plan, shows } = finding.plan === undefined ? {} : parsePlan(finding.plan);
    if (plan === undefined || shows === undefined) return false;
    // A race may not recur, but it is in both builds if the other one's own run has shown it.
    suspect.isInBoth = results[other].some((result) => isSame(result, finding));
    const isOfOtherRunner = shows.symptom === undefined || shows.situation !== undefined;
    if (suspect.isInBoth && isOfOtherRunner) return false;
    const replay = (side: Side): Promise<Replayed> =>
      turns.take(async () => {
        signal.throwIfAborted();
        const fitted = fittedOrReason(plan, builds[side].scope);
        return typeof fitted === 'string'
          ? { doubt: fitted }
          : replayOnce(grounds[side], fitted, shows);
      });
    const run = async (side: Side): Promise<void> => {
      const result = await replay(side);
      tallies[side] = withRun(tallies[side], hasFailed(result));
      if (result.doubt !== undefined) addDoubt(suspect, side, result.doubt);
    };
    // Another runner found this defect, and the checks of a plan may not see it.
    if (isOfOtherRunner && (await replay(finder)).found === undefined) return false;
    // A plan that seldom fails on the target cannot have become far more frequent.
    if (suspect.isInBoth && 2 * shows.failures <= shows.runs) return true;
    await allSettled(
      Array.from({ length: planRuns.failuresMin }, () => run(other)),
      signal,
    );
    while (isOpen(suspect, planRuns, hasDeadline) && !signal.aborted) {
      const pairs = Array.from({ length: planRuns.atOnce }, () => [run(other), run(finder)]);
      await allSettled(pairs.flat(), signal);
    }
    return true;
  };
}

function addDoubt(suspect: Suspect, side: Side, reason: string): void {
  suspect.doubts += 1;
  suspect.reason = `on the ${side}, ${reason}`;
}

/** Runs the checks of all open findings together, round after round. */
async function tryChecks(
  suspects: readonly Suspect[],
  options: TrialOptions,
  report: () => void,
): Promise<void> {
  const { results, rerun, signal, hasDeadline } = options;
  const observe = (some: readonly Suspect[], side: Side, found: Results): void => {
    for (const suspect of some) {
      const isThere = verdictIn(found, suspect, side);
      suspect.tallies[side] = withRun(suspect.tallies[side], isThere);
      if (isThere === undefined) addDoubt(suspect, side, 'its check gave no verdict');
    }
    report();
  };
  observe(suspects, 'target', results.target);
  observe(suspects, 'baseline', results.baseline);
  for (let side: Side = 'baseline'; ; side = otherSide(side)) {
    const open = suspects.filter((suspect) => isOpen(suspect, checkRuns, hasDeadline));
    if (open.length === 0 || signal.aborted) return;
    observe(
      open,
      side,
      await rerun(
        side,
        open.map(({ failure }) => failure),
      ),
    );
  }
}

/** Returns whether these results have the defect; undefined if its check has no verdict there. */
function verdictIn(
  results: Results,
  { finder, failure, finding }: Suspect,
  side: Side,
): boolean | undefined {
  if (results.some((result) => isSame(result, finding))) return true;
  const place = placeOf(failure);
  const own = results.filter(
    (one) => checkIdOf(one) === checkIdOf(failure) && (placeOf(one) ?? place) === place,
  );
  // A script stops at its first failure, so another one does not show that the defect is fixed.
  const mayFailOtherwise = side === finder || finder === 'target' || place === 'requests';
  const hasVerdict = own.some(
    ({ verdict }) => verdict === 'ok' || (verdict === 'fail' && mayFailOtherwise),
  );
  return hasVerdict ? false : undefined;
}

function trialOf({ finder, finding, tallies, outcome, reason, isInBoth }: Suspect): Trial {
  const trial = { signature: finding.signature, title: finding.title, ...tallies };
  if (outcome === 'only')
    return { ...trial, outcome: finder === 'target' ? 'regression' : 'fixed' };
  if (isInBoth || tallies[otherSide(finder)].failures > 0) return { ...trial, outcome: 'both' };
  const isRace = tallies.baseline.runs > 0 && tallies.target.failures < tallies.target.runs;
  const why =
    reason ?? (isRace ? 'it fails too seldom to tell the builds apart' : 'the run ended first');
  // A failure that only the target has shown may be a regression, so the run has no verdict.
  return { ...trial, reason: why, outcome: finder === 'target' ? 'untried' : 'undecided' };
}
