/**
 * Tries the findings that no search has decided on the other build: by their plan, or else by their
 * check and seed. Both builds get the same runs, in turn, so that a busy machine favours neither.
 */
import { once } from 'node:events';

import type { Finding } from '../../models';
import { bySeverity } from '../../models/findingKinds';
import type { PropertyResult } from '../../reports';
import type { Tally, Trial } from '../../reports/changes';
import { checkIdOf, placeOf } from '../../reports/checkNames';
import { defectsListedFor } from '../../reports/diagnosis/listedDefects';
import { candidateIssues, clusterSizeOf, upstreamOf } from '../../reports/diagnosis/upstream';
import { groupBy } from '../../src/basics/lists';
import { fittedOrReason, withRejectedFeatures } from '../plans/format/fit';
import { parsePlan } from '../plans/format/planFile';
import { without } from '../plans/format/shapes';
import type { Ground } from '../plans/run/ground';
import { chanceLimits, compareBuilds, isOldRace, noRuns, withRun } from '../plans/triage/rates';
import { hasFailed, replayOnce, type Replayed } from '../plans/triage/replay';
import { rowsOf } from '../validate/rows';
import { pause, settleAll } from '../wait';
import { allSettled, otherSide, Turns, type Build, type Pair, type Side } from './build';
import { SURVEY } from './lostFeatures';

type Results = readonly PropertyResult[];

export interface TrialOptions {
  readonly builds: Pair<Build>;
  /** Runs the tests of these failed checks again, with the same seed. */
  readonly rerun: (side: Side, failures: Results) => Promise<Results>;
  readonly signal: AbortSignal;
  /** Whether the signal ends the trials at a deadline. Default false. */
  readonly hasDeadline?: boolean;
  readonly onRegression: (title: string) => void;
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
  isReplaced?: boolean;
  /** The issue that it matches, if the baseline's release is known to have that. */
  readonly issue: string | undefined;
}

/** A failure that only the target has shown gets `patient` runs, or all the time that is left. */
const planRuns = { usual: 24, patient: 100, failuresMin: 2, doubtsMax: 5 };
const checkRuns = { usual: 12, patient: 30, failuresMin: 1, doubtsMax: 4 };
/** While there is time, a failure gets this many runs before it counts as rare. */
const RARE_RUNS_MIN = 5;
/** The baseline has had the first rerun of a failed check. */
const sides = ['target', 'baseline'] as const;

type RunLimits = typeof checkRuns;

/** How many reruns of these short tests each build gets at once. All others run one at a time. */
const rerunsAtOnce: Readonly<Record<string, number>> = {
  api: 5,
  slowRows: 5,
  situations: 1,
  [SURVEY]: 1,
};

export class Trials {
  private readonly suspects = new Map<string, Suspect>();
  /** The suspects whose checks are being run again, by the lane in which that happens. */
  private readonly lanes = new Map<string | undefined, Suspect[]>();
  private readonly work: Promise<void>[] = [];
  private readonly turns = new Turns();
  private readonly testsEnd = new AbortController();
  private readonly grounds: Pair<Ground>;

  constructor(private readonly options: TrialOptions) {
    const { builds, signal } = options;
    this.grounds = {
      target: builds.target.groundUntil(signal),
      baseline: builds.baseline.groundUntil(signal),
    };
  }

  /** Begins the trials that these results still need, the most severe first. */
  begin(finder: Side, results: Results): readonly Suspect[] {
    const keyOf = ({ finding }: PropertyResult): string =>
      [finder, finding!.signature, finding!.builds?.outcome].join();
    const failures = results.filter(needsTrial).sort((a, b) => bySeverity(a.finding!, b.finding!));
    return [...groupBy(failures, keyOf)].map(([key, same]) => {
      const failure = same.find(({ finding }) => finding!.plan) ?? same[0]!;
      if (!this.suspects.has(key)) this.suspects.set(key, this.open(finder, failure));
      return this.suspects.get(key)!;
    });
  }

  /** Returns a trial for each of the target's failures, and for the baseline's own. */
  async decide(results: Pair<Results>): Promise<readonly Trial[]> {
    this.testsEnd.abort();
    const has = (side: Side, finding: Finding): boolean =>
      results[side].some((one) => isSame(one, finding));
    const old = results.baseline.filter(({ finding }) => finding && !has('target', finding));
    const suspects = [...this.begin('target', results.target), ...this.begin('baseline', old)];
    // A later finding of the search may have replaced one whose trial had begun.
    for (const one of this.suspects.values()) if (!suspects.includes(one)) one.isReplaced = true;
    await allSettled(this.work, this.options.signal);
    return suspects.map((one) =>
      trialOf(one, one.finder === 'target' && has('baseline', one.finding)),
    );
  }

  settled(): Promise<unknown> {
    return Promise.allSettled(this.work);
  }

  private open(finder: Side, failure: PropertyResult): Suspect {
    const finding = failure.finding!;
    const { outcome, own = noRuns, other = noRuns } = finding.builds ?? {};
    const tallies = { target: other, baseline: other, [finder]: own };
    const issue = finder === 'target' ? listedIn(this.options.builds.baseline, failure) : undefined;
    const suspect = { finder, failure, finding, tallies, outcome, issue, doubts: 0 };
    if (outcome !== undefined) return suspect;
    const trying = this.tryPlan(suspect).then((isDone) =>
      isDone ? undefined : this.tryCheck(suspect),
    );
    this.work.push(trying);
    // `decide` reports the error.
    trying.catch(() => undefined);
    return suspect;
  }

  /** Weighs the runs so far, and returns whether the finding needs more. */
  private isOpen(suspect: Suspect, limits: RunLimits): boolean {
    const { hasDeadline, signal, onRegression, onProgress } = this.options;
    const { finder, finding, tallies, doubts } = suspect;
    if (suspect.outcome !== undefined || suspect.isReplaced) return false;
    const [own, other] = [tallies[finder], tallies[otherSide(finder)]];
    const chanceMax = chanceLimits[finder === 'target' ? 'regression' : 'fixed'];
    suspect.outcome = compareBuilds(own, other, chanceMax, limits.failuresMin);
    if (suspect.outcome === 'only' && finder === 'target') onRegression(finding.title);
    if (suspect.issue && own.runs >= RARE_RUNS_MIN && isOldRace(own, other)) return false;
    onProgress(`run ${other.runs + 1} on both builds: ${finding.title}`);
    const patientMax = hasDeadline ? Infinity : limits.patient;
    const runsMax = finder === 'target' && other.failures === 0 ? patientMax : limits.usual;
    const hasRunsLeft = doubts < limits.doubtsMax && other.runs < runsMax && !signal.aborted;
    return suspect.outcome === undefined && hasRunsLeft;
  }

  /** Tries a finding by its plan, and returns whether that was possible. */
  private async tryPlan(suspect: Suspect): Promise<boolean> {
    const { builds, signal } = this.options;
    const { finder, finding, tallies } = suspect;
    const other = otherSide(finder);
    const { plan, shows } = finding.plan === undefined ? {} : parsePlan(finding.plan);
    if (plan === undefined || shows === undefined) return false;
    const replay = async (side: Side): Promise<Replayed> => {
      signal.throwIfAborted();
      const fitted = fittedOrReason(plan, withRejectedFeatures(builds[side].scope));
      if (typeof fitted === 'string') return { doubt: fitted };
      return replayOnce(this.grounds[side], fitted, shows);
    };
    const run = async (side: Side): Promise<void> => {
      const result = await this.turns.take(() => replay(side));
      addRun(suspect, side, hasFailed(result), result.doubt);
    };
    for (let count = 0; count < planRuns.failuresMin; count++) await run(other);
    const isOfOtherRunner = shows.symptom === undefined || shows.situation !== undefined;
    while (this.isOpen(suspect, planRuns)) {
      // A plan that does not fail again must not take the time of the tests that are still running.
      const testing = AbortSignal.any([this.testsEnd.signal, signal]);
      const neverFails = tallies[finder].failures === 0 && tallies[finder].runs >= RARE_RUNS_MIN;
      if (neverFails && !testing.aborted) await once(testing, 'abort');
      await allSettled([run(other), run(finder)], signal);
      // Another runner has found this defect, and the checks of a plan may not see it.
      if (isOfOtherRunner && tallies.target.failures + tallies.baseline.failures === 0)
        return false;
    }
    return true;
  }

  /** Runs the checks of all open findings of a lane together, round after round. */
  private async tryCheck(suspect: Suspect): Promise<void> {
    const { finder, failure } = suspect;
    const tallies = { target: noRuns, baseline: noRuns, [finder]: withRun(noRuns, true) };
    Object.assign(suspect, { tallies, doubts: 0, reason: undefined });
    const name = laneOf(failure);
    const lane = this.lanes.get(name) ?? [];
    this.lanes.set(name, lane);
    if (lane.push(suspect) > 1) return;
    // The other findings of the same results join the first round.
    await pause(1);
    for (;;) {
      const open = lane.filter((one) => this.isOpen(one, checkRuns));
      if (open.length === 0) break;
      // Most findings are in both builds, which one run on the other shows.
      const unasked = open.filter((one) => one.tallies[otherSide(finder)].runs === 0);
      if (unasked.length > 0) await this.rerun(otherSide(finder), unasked);
      else if (name === undefined) for (const side of sides) await this.rerun(side, open);
      else {
        const pairs = Array.from({ length: rerunsAtOnce[name]! }, () => sides);
        await settleAll(pairs.flat().map((side) => this.rerun(side, open)));
      }
    }
    this.lanes.delete(name);
  }

  private async rerun(side: Side, suspects: readonly Suspect[]): Promise<void> {
    const { rerun, signal } = this.options;
    const failures = suspects.map(({ failure }) => failure);
    const found = signal.aborted ? [] : await rerun(side, failures);
    for (const one of signal.aborted ? [] : suspects)
      addRun(one, side, verdictIn(found, one, side), 'its check gave no verdict');
  }
}

/** A row that waits for seconds must not delay the verdict on the others. */
function laneOf(failure: PropertyResult): string | undefined {
  const rows = [...rowsOf('etcd'), ...rowsOf('kubernetes')];
  if (rows.some(({ title, isSlow }) => isSlow && title === failure.finding!.row)) return 'slowRows';
  return Object.keys(rerunsAtOnce).find((place) => place === placeOf(failure));
}

/** Whether a failure needs a trial of its own. A crash does, even if another failure led to it. */
export function needsTrial({ verdict, known, symptomOf, finding }: PropertyResult): boolean {
  return verdict === 'fail' && !known && (symptomOf === undefined || finding?.crash !== undefined);
}

/** The triage has given a failure the names of the defect that it repeats. */
function isSame({ finding }: PropertyResult, { signature }: Finding): boolean {
  return finding?.signature === signature || finding?.aliases?.includes(signature) === true;
}

/** Returns the name under which we list a failure's defect for the release of a build. */
function listedIn({ report }: Build, failure: PropertyResult): string | undefined {
  const finding = failure.finding!;
  // The report of a build has the size of its survey, which says nothing about this failure.
  const release = without(report, 'memberCount');
  const candidates = candidateIssues(checkIdOf(failure), finding);
  const upstream = upstreamOf(candidates, release, clusterSizeOf(finding));
  if (upstream !== undefined && upstream.condition === undefined) return upstream.id;
  return defectsListedFor(report).find((one) => one.isShownBy(finding) || one.isCauseOf?.(finding))
    ?.id;
}

function addRun(
  suspect: Suspect,
  side: Side,
  hasDefect: boolean | undefined,
  doubt?: string,
): void {
  suspect.tallies[side] = withRun(suspect.tallies[side], hasDefect);
  if (hasDefect !== undefined) return;
  suspect.doubts += 1;
  suspect.reason = `on the ${side}, ${doubt}`;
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

/** A race may not recur, but it `isInBoth` builds if the other one's own search has shown it. */
function trialOf(suspect: Suspect, isInBoth: boolean): Trial {
  const { finder, finding, tallies, outcome, reason, issue } = suspect;
  const trial = { signature: finding.signature, title: finding.title, ...tallies };
  if (outcome === 'only')
    return { ...trial, outcome: finder === 'target' ? 'regression' : 'fixed' };
  if (isInBoth || tallies[otherSide(finder)].failures > 0) return { ...trial, outcome: 'both' };
  // A slow plan may have had time for only one replay, whose pass shows that it is a race.
  if (issue && isOldRace(tallies.target, tallies.baseline))
    return { ...trial, outcome: 'both', reason: `the baseline's release has the race ${issue}` };
  const isRace = tallies.baseline.runs > 0 && tallies.target.failures < tallies.target.runs;
  const why =
    reason ?? (isRace ? 'it fails too seldom to tell the builds apart' : 'the run ended first');
  // A failure that only the target has shown may be a regression, so the run has no verdict.
  return { ...trial, reason: why, outcome: finder === 'target' ? 'untried' : 'undecided' };
}
