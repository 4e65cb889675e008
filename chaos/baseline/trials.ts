/**
 * Tries each finding of one build on the other: by its plan, or else by its check and seed. Both
 * builds get the same runs, in turn, so that a busy machine favours neither.
 */
import type { Finding } from '../../models';
import type { PropertyResult } from '../../reports';
import type { Tally, Trial } from '../../reports/changes';
import { checkIdOf, placeOf } from '../../reports/checkNames';
import { groupBy } from '../../src/basics/lists';
import { hasSameReason } from '../checks/crash';
import { fittedOrReason } from '../plans/format/fit';
import { parsePlan } from '../plans/format/planFile';
import { replayOnce, type Replayed } from '../plans/search/replay';
import { allSettled, otherSide, Turns, type Build, type Pair, type Side } from './build';
import { chanceLimits, decide, noRuns, withRun } from './decision';

type Results = readonly PropertyResult[];

export interface TrialOptions {
  readonly builds: Pair<Build>;
  /** The results of the whole run on each build. */
  readonly results: Pair<Results>;
  /** Runs the tests of these failed checks again, with the same seed. */
  readonly rerun: (side: Side, failures: Results) => Promise<Results>;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

interface Suspect {
  /** The build that showed the defect. */
  readonly finder: Side;
  readonly finding: Finding;
  readonly failure: PropertyResult;
  readonly tallies: Record<Side, Tally>;
  outcome?: ReturnType<typeof decide>;
  /** Why a run had no verdict, and how many had none. */
  reason?: string;
  doubts: number;
}

const planRuns = { atOnce: 5, max: 30, doubtsMax: 5 };
const checkRuns = { max: 12, doubtsMax: 4 };

/** Returns a trial for each signature of the target's failures, and for the baseline's own. */
export async function tryFindings(options: TrialOptions): Promise<readonly Trial[]> {
  const { results, signal, onProgress } = options;
  const isOnTarget = ({ finding }: Suspect): boolean =>
    results.target.some(
      (one) => isSame(one, finding) || one.finding?.aliases?.includes(finding.signature),
    );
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

function isSame({ finding }: PropertyResult, { signature, crash }: Finding): boolean {
  if (finding?.signature === signature) return true;
  // A patch moves the line that a signature names, and may add another panic to a function.
  const other = finding?.crash;
  if (crash?.function === undefined || crash.function !== other?.function) return false;
  return hasSameReason(crash, other);
}

function settle(suspect: Suspect, runsMax: number): void {
  const { finder, tallies } = suspect;
  const chanceMax = chanceLimits[finder === 'target' ? 'regression' : 'fixed'];
  suspect.outcome = decide(tallies[finder], tallies[otherSide(finder)], { chanceMax, runsMax });
}

/** Returns a function that tries a finding by its plan, and says whether that was possible. */
function planTrials({
  builds,
  results,
  signal,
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
    // A race may not recur, and the other build's own run has shown it already.
    const isRace = shows.isMinimal !== true || shows.symptom === undefined;
    if (isRace && results[other].some((result) => isSame(result, finding))) return false;
    const replay = (side: Side): Promise<Replayed> =>
      turns.take(async () => {
        signal.throwIfAborted();
        const fitted = fittedOrReason(plan, builds[side].scope);
        return typeof fitted === 'string'
          ? { doubt: fitted }
          : replayOnce(grounds[side], fitted, shows);
      });
    const run = async (side: Side): Promise<void> => {
      const { found, doubt } = await replay(side);
      if (doubt === undefined) tallies[side] = withRun(tallies[side], found !== undefined);
      else addDoubt(suspect, side, doubt);
    };
    // Another runner found this defect, and the checks of a plan may not see it.
    if (shows.symptom === undefined && (await replay(finder)).found === undefined) return false;
    await run(other);
    settle(suspect, planRuns.max);
    while (suspect.outcome === undefined && suspect.doubts < planRuns.doubtsMax) {
      const pairs = Array.from({ length: planRuns.atOnce }, () => [run(other), run(finder)]);
      await allSettled(pairs.flat(), signal);
      settle(suspect, planRuns.max);
      signal.throwIfAborted();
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
  const { results, rerun, signal } = options;
  const observe = (some: readonly Suspect[], side: Side, found: Results): void => {
    for (const suspect of some) {
      const hasFailed = verdictIn(found, suspect, side);
      suspect.tallies[side] = withRun(suspect.tallies[side], hasFailed);
      if (hasFailed === undefined) addDoubt(suspect, side, 'its check gave no verdict');
      settle(suspect, checkRuns.max);
    }
    report();
  };
  observe(suspects, 'target', results.target);
  observe(suspects, 'baseline', results.baseline);
  for (let side: Side = 'baseline'; !signal.aborted; side = otherSide(side)) {
    const open = suspects.filter(({ outcome, doubts }) => !outcome && doubts < checkRuns.doubtsMax);
    if (open.length === 0) return;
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

function trialOf({ finder, finding, tallies, outcome, reason }: Suspect): Trial {
  const trial = { signature: finding.signature, title: finding.title, ...tallies };
  if (outcome === 'only')
    return { ...trial, outcome: finder === 'target' ? 'regression' : 'fixed' };
  if (outcome !== undefined) return { ...trial, outcome };
  const why = { reason: reason ?? 'the run ended first' };
  // Only a failure of the target that may be a regression leaves the run without a verdict.
  const isRace = tallies.baseline.runs > 0 && tallies.target.failures < tallies.target.runs;
  return { ...trial, ...why, outcome: finder === 'target' && !isRace ? 'untried' : 'undecided' };
}
