/**
 * The defects that a run knows from the start. A defect is its stored plan, and a build has it if
 * that plan fails there. A stored defect that the build lacks excuses no other failure.
 */
import type { Replay, StoredPlan, Tally } from '../../../reports/result/changes';
import type { Plan } from '../format/plan';
import { parsePlan, planText, type Shown } from '../format/planFile';
import type { Failure } from '../execute/failure';
import { conditionsOf, isCommonplace, meetsAll, requestForms } from './conditions';
import { needsRepeat, type Confirmation } from './confirmation';
import type { Counterexample, Defect } from './defects';
import type { Result } from './investigation';
import {
  alwaysFails,
  chanceLimits,
  failsFarMoreOften,
  mayFailFarMoreOften,
  noRuns,
  withRun,
} from './rates';
import { hasFailed, isSought, type Replayed } from './replay';
import { isAlike, isIdentical, mayBeFormOf } from './sameness';

/**
 * How often a plan runs at most: at the start of a search, if even that could not show that it is
 * fixed, and if the verdict on another failure depends on it.
 */
const runsMax = { usual: 12, few: 3, thorough: 60 };
const DOUBTS_MAX = 3;

interface StoredRuns {
  readonly run: () => Promise<Replayed>;
  readonly confirm: (found: Counterexample) => Promise<Confirmation['outcome']>;
}

export class StoredDefect {
  /** The failure of its plan on this build or, if that has not failed, one that repeats it. */
  defect: Defect | undefined;
  /** The shrunk plans of the failures that have repeated it in another form. */
  readonly forms: Result[] = [];
  /** Whether it fails so much more easily than it did that it is a new defect. */
  hasWorsened = false;
  /** The work of this run to shrink or measure it further, and whether that has come to an end. */
  resumed: Promise<void> = Promise.resolve();
  isResumed = false;
  private tally = noRuns;
  /** The runs that another failure ended. They show that the defect is gone, but no fix. */
  private blockedCount = 0;
  private doubt: string | undefined;
  private found: Counterexample | undefined;
  private isConfirmed = false;
  private queue: Promise<unknown> = Promise.resolve();

  /** `unfitReason` says why the target cannot run the plan. */
  constructor(
    readonly names: readonly string[],
    readonly text: string,
    public plan: Plan,
    public shows: Shown,
    readonly unfitReason: string | undefined,
  ) {}

  /** Whether its plan has never been brought to a form that fails again. */
  get isUnfinished(): boolean {
    return this.plan.isUnfinished === true || this.shows.failures === 0;
  }

  /** Whether a later run might have to shrink it, or to measure its trigger. */
  get needsWork(): boolean {
    return this.isUnfinished || (this.shows.trigger === undefined && !this.shows.isMinimal);
  }

  /** An earlier release measured no trigger, but a shrunk plan has little else. */
  get trigger(): readonly string[] | undefined {
    const isWhole = this.isUnfinished || this.shows.situation !== undefined;
    if (this.shows.trigger !== undefined || isWhole) return this.shows.trigger;
    return conditionsOf(this.plan).filter((condition) => !requestForms.includes(condition));
  }

  get replay(): Replay {
    const { names, shows, tally } = this;
    const replay = { names, signature: shows.signature, title: shows.title, tally };
    if (this.hasWorsened) {
      const reason = alwaysFails(shows)
        ? 'it needs less than when it was stored'
        : `it failed in only ${shows.failures} of ${shows.runs} when it was stored`;
      return { ...replay, outcome: 'present', reason };
    }
    if (this.defect !== undefined) return { ...replay, outcome: 'present' };
    if (this.isRefutedBy(tally.runs, chanceLimits.fixed)) return { ...replay, outcome: 'fixed' };
    const isRare = tally.runs >= runsMax.few && !this.canBeFixed;
    const usual = isRare ? 'the plan fails too seldom to show that it is fixed' : undefined;
    const reason = this.unfitReason ?? this.doubt ?? usual ?? 'the run ended first';
    return { ...replay, outcome: 'undecided', reason };
  }

  isIdenticalTo(failure: Failure): boolean {
    return !this.hasWorsened && isIdentical(this.shows, failure, this.defect?.failure);
  }

  /** Whether its trigger is not known yet, and could explain this failure. */
  needsTriggerFor(found: Counterexample): boolean {
    const { shows, plan } = this;
    if (shows.trigger || this.isResumed || this.unfitReason) return false;
    if (shows.isMinimal || !mayBeFormOf(shows, found.failure)) return false;
    const isShared = (one: string): boolean => !isCommonplace(one) && meetsAll(found, [one]);
    return isAlike(shows, found.failure) || (!shows.situation && conditionsOf(plan).some(isShared));
  }

  /** Whether its plan may have shrunk to another defect: one that needs less, or is no race. */
  mayBeExceededBy(shrunk: Counterexample): boolean {
    const { runs, failures, trigger = [] } = this.shows;
    return this.isUnfinished && (!meetsAll(shrunk, trigger) || (runs > 0 && failures === 0));
  }

  hasSymptomOf(failure: Failure): boolean {
    const isOfForm = this.forms.some((form) => form.failure.symptom === failure.symptom);
    return isOfForm || isSought(this.shows, failure);
  }

  /**
   * Runs the plan until it fails, or has passed often enough. Returns its failure, `gone`, or
   * undefined if its runs have no verdict. Calls wait for each other, and share their runs.
   */
  seek(
    { run, confirm }: StoredRuns,
    isThorough: boolean,
  ): Promise<Counterexample | 'gone' | undefined> {
    const chanceMax = isThorough ? chanceLimits.sameness : chanceLimits.fixed;
    const countMax = runsMax[isThorough ? 'thorough' : this.canBeFixed ? 'usual' : 'few'];
    const seeking = this.queue.then(async () => {
      if (this.unfitReason !== undefined) return 'gone';
      for (let doubts = 0; ;) {
        if (isThorough && !(await this.checkFailure(confirm))) return undefined;
        if (this.found !== undefined) break;
        const count = this.tally.runs + this.blockedCount;
        if (count >= countMax || this.isRefutedBy(count, chanceMax)) return 'gone';
        if (!(await this.runOnce(run)) && ++doubts === DOUBTS_MAX) return undefined;
      }
      while (this.mayHaveWorsened && (await this.runOnce(run)));
      this.hasWorsened ||= failsFarMoreOften(this.tally, this.shows, chanceLimits.regression);
      return this.found;
    });
    this.queue = seeking.catch(() => undefined);
    return seeking;
  }

  /**
   * Takes back a failure that may have been a stall, before it excuses others. Returns whether its
   * reruns had a verdict.
   */
  private async checkFailure(confirm: StoredRuns['confirm']): Promise<boolean> {
    const { found, tally } = this;
    if (found === undefined || this.isConfirmed || !needsRepeat(found.failure)) return true;
    const outcome = await confirm(found);
    this.isConfirmed = outcome === 'confirmed';
    if (outcome === 'dismissed') {
      this.tally = { ...tally, failures: tally.failures - 1 };
      [this.found, this.defect] = [undefined, undefined];
    }
    return outcome !== 'open';
  }

  /** Returns whether the run had a verdict. */
  private async runOnce(run: () => Promise<Replayed>): Promise<boolean> {
    const result = await run();
    const { found, doubt, isBlocked = false } = result;
    this.found ??= found;
    this.doubt = doubt;
    this.blockedCount += Number(isBlocked);
    this.tally = withRun(this.tally, hasFailed(result));
    return doubt === undefined || isBlocked;
  }

  private isRefutedBy(passCount: number, chanceMax: number): boolean {
    return failsFarMoreOften(this.shows, { runs: passCount, failures: 0 }, chanceMax);
  }

  private get canBeFixed(): boolean {
    return this.isRefutedBy(runsMax.usual, chanceLimits.fixed);
  }

  private get mayHaveWorsened(): boolean {
    const { tally, shows } = this;
    const left = runsMax.usual - tally.runs - this.blockedCount;
    const atBest: Tally = { runs: tally.runs + left, failures: tally.failures + left };
    const isProvenBy = (runs: Tally): boolean =>
      failsFarMoreOften(runs, shows, chanceLimits.regression);
    return (
      left > 0 && mayFailFarMoreOften(tally, shows) && isProvenBy(atBest) && !isProvenBy(tally)
    );
  }
}

type Parsed = { readonly plan: Plan; readonly shows: Shown | undefined };

/** Sorts the plans of one defect. The one whose shrinking has come furthest is first. */
export function byProgress(a: Parsed, b: Parsed): number {
  const sortKeyOf = ({ plan, shows }: Parsed): readonly number[] => {
    const isFinished = !plan.isUnfinished && Boolean(shows?.failures);
    if (isFinished) return [0, Number(shows?.trigger === undefined), 0, 0];
    // Shrinking first removes steps, then their fields, and at last only rules candidates out.
    return [1, plan.steps.length, planText(plan).length, -(shows?.tried?.length ?? 0)];
  };
  const [ours, theirs] = [sortKeyOf(a), sortKeyOf(b)];
  return ours.map((part, i) => part - theirs[i]!).find(Boolean) ?? 0;
}

/** Keeps one plan for each signature, and all its names. */
export function storedDefectsOf(
  stored: readonly StoredPlan[],
  fit: (plan: Plan) => Plan | string,
): readonly StoredDefect[] {
  const parsed = stored.flatMap(({ names, text }) => {
    const { plan, shows } = parsePlan(text);
    return shows === undefined ? [] : [{ names: [...names, shows.signature], text, plan, shows }];
  });
  return [...Map.groupBy(parsed, ({ shows }) => shows.signature).values()].map((same) => {
    const names = [...new Set(same.flatMap((one) => one.names))];
    const { text, plan, shows } = same.sort(byProgress)[0]!;
    const fitted = fit(plan);
    return typeof fitted === 'string'
      ? new StoredDefect(names, text, plan, shows, fitted)
      : new StoredDefect(names, text, fitted, shows, undefined);
  });
}
