/** Compares the builds on each failure that no search has decided: by its plan, or by its test. */
import { once } from 'node:events';

import type { Finding } from '../../../models';
import { bySeverity } from '../../../models/findingKinds';
import { failed, type PropertyResult } from '../../../reports';
import type { Trial } from '../../../reports/result/changes';
import { checkIdOf, placeOf } from '../../../reports/result/checkNames';
import { isRefuted, listedDefectOf, savedPlansOf } from '../../../reports/defects/listedDefects';
import { doubledIn } from '../../../reports/verdict/known/bounds';
import { type Side, type Pair, otherSide, trialOf } from '../../plans/triage/sides';
import { ConcurrencyLimiter, allSettled } from '../../time/schedule/limiter';
import type { Machine } from '../../time/machine';
import { fittedOrReason, withRejectedFeatures } from '../../plans/draw/fit';
import { parsePlan } from '../../plans/format/planFile';
import type { Recurrence } from '../../plans/triage/confirmation';
import { noRuns } from '../../plans/triage/rates';
import { hasFailed, replayOnce, type Replayed, type Runner } from '../../plans/triage/replay';
import { canProveFix, type TimeLeft } from '../../time/budget';
import {
  compareBuilds,
  hasRecurred,
  inBoth,
  mayBeWorseOnOther,
  outcomeOf,
  type Compared,
  type Precedent,
  type Question,
  type Role,
  type Tallies,
} from '../../plans/triage/compareBuilds';
import { situationsTest } from '../kinds/situations';
import type { Repeatable } from '../test';
import type { OpenedBuild } from '../../plans/search/openBuild';
import type { Rerun } from './reruns';

export interface TrialOptions {
  readonly builds: Pair<OpenedBuild>;
  readonly rerun: Rerun;
  readonly signal: AbortSignal;
  /** Default: this one. */
  readonly machine?: Machine;
  /** Default: there is no deadline. */
  readonly timeLeft?: TimeLeft;
  /** Returns the signatures of the panics that the records of both builds have. Default none. */
  readonly sharedCrashes?: () => readonly string[];
  readonly onRegression: (title: string) => void;
  readonly onProgress: (text: string) => void;
}

interface Suspect {
  /** The build whose own tests showed the failure. */
  readonly origin: Side;
  /** The build that may be worse. It becomes the target as soon as that shows the failure too. */
  finder: Side;
  readonly failure: Repeatable;
  readonly finding: Finding;
  compared: Compared;
  /** Why its last run without a verdict had none. */
  doubt?: string;
  /** The listed defect that it matches, if the baseline may have that. */
  issue?: string | undefined;
  isReplaced?: boolean;
  isRunning?: boolean;
}

/** The most runs on each build. A deadline lifts the limit of a trial that the verdict needs. */
const runLimits = { plan: 100, test: 60, optional: 12 };
/** A plan that has passed this often is too rare to take the time of tests that are running. */
const RARE_RUNS_MIN = 5;
/** A trial that the verdict needs has more patience with runs that have no verdict. */
const DOUBTS_MAX = 12;
const untried: Compared = { outcome: undefined, own: noRuns, other: noRuns };

export class Trials {
  private readonly suspects = new Map<string, Suspect>();
  private readonly work: Promise<void>[] = [];
  private readonly testsEnd = new AbortController();
  private readonly turns: ConcurrencyLimiter;
  private readonly executors: Pair<Runner>;
  private results: Pair<readonly PropertyResult[]> = { target: [], baseline: [] };

  constructor(private readonly options: TrialOptions) {
    const { builds, signal, machine } = options;
    this.turns = new ConcurrencyLimiter(machine);
    this.executors = {
      target: builds.target.executorUntil(signal),
      baseline: builds.baseline.executorUntil(signal),
    };
  }

  /** The regressions that the target's own tests have missed, so that its report lacks them. */
  get missedByTarget(): readonly PropertyResult[] {
    return [...this.suspects.values()]
      .filter(
        (one) => one.origin !== one.finder && one.compared.outcome === 'only' && !one.isReplaced,
      )
      .map(({ failure: { id, promise = id, title, counterexample }, finding }, i) => {
        const steps = { title: finding.title, lines: counterexample?.lines ?? [] };
        return { ...failed({ id: `baseline/found-${i + 1}`, title }, {}, finding, steps), promise };
      });
  }

  /** Whether a trial on which the verdict depends is still running. */
  get isOpen(): boolean {
    return [...this.suspects.values()].some((one) => one.isRunning && isDecisive(one));
  }

  /** Begins the trials that these results still need, the most severe first. */
  begin(finder: Side, results: readonly Repeatable[]): readonly Suspect[] {
    // A search gives each further plan with one symptom a signature of its own.
    const repeatsSymptom = ({ marks, builds }: Finding): boolean =>
      builds?.outcome !== 'only' &&
      this.results.target.some(({ finding }) => marks && finding?.marks?.[0] === marks[0]);
    const mayBeFixed = (one: Repeatable): boolean =>
      needsTrial(one) && !has(this.results.target, one.finding!) && !repeatsSymptom(one.finding!);
    const failures = results
      .filter(finder === 'target' ? isOwnFailure : mayBeFixed)
      .sort((a, b) => bySeverity(a.finding!, b.finding!));
    return failures.map((failure) => {
      const { signature, builds } = failure.finding!;
      // One signature may be old in one test and new in another, so each test has its own trial.
      const key = [
        finder,
        placeOf(failure),
        checkIdOf(failure),
        signature,
        builds?.outcome,
        failure.isAccepted,
      ].join();
      if (!this.suspects.has(key)) this.suspects.set(key, this.open(finder, failure));
      return this.suspects.get(key)!;
    });
  }

  /** Returns a trial for each failure of either build. An accepted one counts only if it is new. */
  async decide(results: Pair<readonly Repeatable[]>): Promise<readonly Trial[]> {
    this.testsEnd.abort();
    this.results = results;
    const all = [
      ...this.begin('target', results.target),
      ...this.begin('baseline', results.baseline),
    ];
    // A later finding of a search may have replaced one whose trial had begun.
    for (const one of this.suspects.values()) one.isReplaced = !all.includes(one);
    await allSettled(this.work, this.options.signal);
    return all
      .filter(({ failure, compared }) => !failure.isAccepted || compared.outcome === 'only')
      .map((suspect) => this.trialOf(suspect));
  }

  settled(): Promise<unknown> {
    return Promise.allSettled(this.work);
  }

  private open(finder: Side, failure: Repeatable): Suspect {
    const finding = failure.finding!;
    const { builds, plan, planFile } = finding;
    const isShared = this.options.sharedCrashes?.().includes(finding.signature);
    const compared = builds ?? (isShared ? inBoth : untried);
    const suspect: Suspect = { origin: finder, finder, failure, finding, compared };
    // An accepted failure is not worth repeating a whole search, or asking the baseline twice.
    const isSpared = (planFile && !plan) || has(this.results.baseline, finding);
    if (failure.isAccepted && isSpared) return suspect;
    suspect.isRunning = true;
    const comparing = this.compare(suspect).finally(() => (suspect.isRunning = false));
    this.work.push(comparing);
    // `decide` reports the error.
    comparing.catch(() => undefined);
    return suspect;
  }

  private async compare(suspect: Suspect): Promise<void> {
    const { finder, finding } = suspect;
    const change = finder === 'target' ? 'regression' : 'fixed';
    const precedent = (): Precedent => this.precedentOf(suspect);
    if (suspect.compared.outcome === undefined) {
      if (finder === 'target') suspect.issue = await this.issueOf(suspect);
      const doubtsMax = isDecisive(suspect) ? DOUBTS_MAX : undefined;
      for (const question of this.questionsFor(suspect)) {
        suspect.compared = await compareBuilds({ ...question, change, precedent, doubtsMax });
        if (suspect.compared.outcome || hasRecurred(suspect.compared)) break;
      }
      if (suspect.compared.outcome === 'only' && isDecisive(suspect))
        this.options.onRegression(finding.title);
    }
    if (finder === 'baseline' && mayBeWorseOnOther(suspect.compared))
      await this.compare(Object.assign(suspect, { finder: 'target', compared: untried }));
  }

  /** Returns the ways to repeat a failure. The next is taken if it never recurs in one. */
  private questionsFor(suspect: Suspect): readonly Question[] {
    const { builds, rerun, signal, timeLeft } = this.options;
    const { finder, failure, finding } = suspect;
    const sideOf = (role: Role): Side => (role === 'own' ? finder : otherSide(finder));
    const noted = (role: Role, recurrence: Recurrence, doubt?: string): Recurrence => {
      if (recurrence === undefined && !signal.aborted)
        suspect.doubt = `on the ${sideOf(role)}, ${doubt}`;
      return recurrence;
    };
    const isWorthTrying =
      finder === 'target' || canProveFix(timeLeft?.(), failure.test.rerunsAtOnce);
    const byTest: Question = {
      again: async (role, number) => {
        const results = await rerun(sideOf(role), failure.test, number);
        return noted(role, recurrenceIn(results, suspect, role), 'its check gave no verdict');
      },
      goesOn: (tallies) => isWorthTrying && this.goesOn(suspect, tallies, runLimits.test),
    };
    const { plan, shows } = finding.plan === undefined ? {} : parsePlan(finding.plan);
    if (plan === undefined || shows === undefined) return [byTest];
    const replay = async (side: Side): Promise<Replayed> => {
      signal.throwIfAborted();
      const fitted = fittedOrReason(plan, withRejectedFeatures(builds[side].scope));
      if (typeof fitted === 'string') return { doubt: fitted };
      return replayOnce(this.executors[side], fitted, shows);
    };
    // The checks of a plan may not see a defect that another runner has found.
    const isOfOtherRunner = !finding.planFile && (!shows.symptom || shows.situation);
    const byPlan: Question = {
      again: (role) =>
        this.turns
          .take(() => replay(sideOf(role)))
          .then(
            (result) => noted(role, hasFailed(result), result.doubt),
            (error: Error) => (signal.aborted ? undefined : Promise.reject(error)),
          ),
      goesOn: async (tallies) => {
        const passCount = hasRecurred(tallies) ? 0 : tallies.own.runs;
        if (isOfOtherRunner && passCount > 0) return false;
        const testing = AbortSignal.any([this.testsEnd.signal, signal]);
        if (passCount >= RARE_RUNS_MIN && !testing.aborted) await once(testing, 'abort');
        return this.goesOn(suspect, tallies, runLimits.plan);
      },
    };
    return isOfOtherRunner ? [byPlan, byTest] : [byPlan];
  }

  private goesOn(suspect: Suspect, { own, other }: Tallies, runsMax: number): boolean {
    const { timeLeft, signal, onProgress } = this.options;
    const { finder, finding, isReplaced } = suspect;
    onProgress(`run ${own.runs + 1} on both builds: ${finding.title}`);
    if (signal.aborted || isReplaced || this.hasTwin(suspect, 'only')) return false;
    if (finder === 'baseline' && other.failures > 0) return false;
    if (!isDecisive(suspect)) return own.runs < runLimits.optional && timeLeft?.() !== 0;
    return timeLeft?.() !== undefined || own.runs < runsMax;
  }

  /** Whether a failure with the same signature has this outcome. */
  private hasTwin({ finder, finding }: Suspect, outcome: Compared['outcome']): boolean {
    return [...this.suspects.values()].some(
      (one) =>
        one.finder === finder &&
        !one.isReplaced &&
        one.finding.signature === finding.signature &&
        one.compared.outcome === outcome,
    );
  }

  private precedentOf(suspect: Suspect): Precedent {
    if (suspect.finder === 'baseline') return undefined;
    if (suspect.issue !== undefined) return 'listed';
    return suspect.origin === 'baseline' ||
      this.hasTwin(suspect, 'both') ||
      has(this.results.baseline, suspect.finding)
      ? 'shown'
      : undefined;
  }

  /** Returns the defect that we list for the baseline's release, unless its saved plans pass. */
  private async issueOf({ failure, finding }: Suspect): Promise<string | undefined> {
    const { builds, rerun } = this.options;
    const id = listedDefectOf(checkIdOf(failure), finding, builds.baseline.report);
    const names = id === undefined ? [] : savedPlansOf(id);
    if (names.length === 0) return id;
    // The trial of such a plan's own failure runs it anyway.
    if (names.includes(checkIdOf(failure))) return undefined;
    const results = await rerun('baseline', situationsTest(names), 0);
    return isRefuted(id!, { properties: results }) ? undefined : id;
  }

  private trialOf(suspect: Suspect): Trial {
    const { finder, finding, compared, doubt, issue } = suspect;
    // The baseline's own search may have shown the failure after its trial had ended.
    const outcome = compared.outcome ?? outcomeOf(compared, this.precedentOf(suspect));
    const trial = trialOf(finding, finder, { ...compared, outcome }, doubt);
    const isOnlyListed = issue && outcome === 'both' && compared.other.failures === 0;
    return isOnlyListed
      ? { ...trial, reason: `the baseline's release has the race ${issue}` }
      : trial;
  }
}

/** Whether the verdict of the run depends on a trial. */
function isDecisive({ finder, failure }: Suspect): boolean {
  return finder === 'target' && !failure.isAccepted;
}

/** A crash is a failure of its own, even if another failure led to it. */
export function isOwnFailure({ verdict, symptomOf, finding }: PropertyResult): boolean {
  return verdict === 'fail' && (symptomOf === undefined || finding?.crash !== undefined);
}

/** Whether only a trial can keep a result from failing the run. */
export function needsTrial(result: Repeatable): boolean {
  return isOwnFailure(result) && !result.isAccepted;
}

/** The triage has given a failure the names of the defect that it repeats. */
function has(results: readonly PropertyResult[], { signature, size }: Finding): boolean {
  const isSame = ({ signature: own, aliases = [], leak }: Finding): boolean =>
    [own, ...aliases, ...(leak?.otherSignatures ?? [])].includes(signature);
  // A leak that has more than doubled is another defect.
  return results.some(
    ({ finding }) => finding && isSame(finding) && doubledIn(size, finding.size) === undefined,
  );
}

function recurrenceIn(
  results: readonly PropertyResult[],
  { finder, failure, finding }: Suspect,
  role: Role,
): Recurrence {
  if (has(results, finding)) return true;
  const place = placeOf(failure);
  const own = results.filter(
    (one) => checkIdOf(one) === checkIdOf(failure) && placeOf(one) === place,
  );
  // A script stops at its first failure, so another one does not show that the defect is fixed.
  const mayFailOtherwise = role === 'own' || finder === 'target' || place === 'requests';
  const hasVerdict = own.some(
    ({ verdict }) => verdict === 'ok' || (verdict === 'fail' && mayFailOtherwise),
  );
  return hasVerdict ? false : undefined;
}
