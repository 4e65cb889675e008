/** Repeats one failure, shrinks its plan and replays the result, within the budget of a failure. */
import type { FeatureName } from '../draw/features';
import type { Plan } from '../format/plan';
import { without } from '../format/shapes';
import { featuresOfStep } from '../format/traits';
import type { RunOptions } from '../run/ground';
import { shrinkPlan, type ShrinkLimits } from '../shrink/shrinkPlan';
import type { Counterexample, Defect } from './defects';
import type { Replayed } from './replay';

export interface Budget {
  /** How many members the runs may start in all. */
  readonly members: number;
  /** The time of all runs, with their waiting. Shrinking is no part of a search's fixed work. */
  readonly ms: number;
}

export interface InvestigationOptions extends ShrinkLimits {
  /** Runs a plan, and looks only for the failure that is investigated. */
  readonly run: (plan: Plan, options: Omit<RunOptions, 'isKnown'>) => Promise<Replayed>;
  readonly budget: Budget;
  /** Whether several attempts may run at once. */
  readonly hasLookahead: boolean;
  readonly mayReuse: boolean;
}

/** A failure that a busy machine can cause must recur this often. */
export const REPEATS_MIN = 2;
/** A shrunk plan is replayed this often, and more often if it does not always fail. */
export const replayCounts = { usual: 3, race: 10, expensive: 2 };
/** A failure is given up as a rare race if it does not recur in this many runs. */
const FIRST_TRIES = 5;
/** Attempts that wait for elections or timeouts overlap, or one failure would take many minutes. */
const SLOW_LOOKAHEAD = 2;
/** While a plan is shrunk, a wait fails sooner. The result is confirmed with the whole time. */
const SHRINK_PATIENCE_MS = 6_000;
/** What a run on a used cluster costs, in starts of a member. */
const REUSE_COST = 0.2;
const racyFeatures: readonly FeatureName[] = [
  'concurrency',
  'contention',
  'cancellation',
  'load',
  'messages',
  'fileCalls',
];

export class Investigation {
  /** How many runs had a verdict, and not the failure. */
  passCount = 0;
  /** Whether a run was left out because the budget was spent. */
  isCutShort = false;
  private readonly recurred: Counterexample[] = [];
  private readonly endMs: number;
  private membersLeft: number;

  constructor(
    private readonly first: Counterexample,
    private readonly options: InvestigationOptions,
  ) {
    this.endMs = performance.now() + options.budget.ms;
    this.membersLeft = options.budget.members;
  }

  /** The shortest plan so far, for a search that is stopped or out of budget. */
  get best(): Counterexample {
    const { recurred, first } = this;
    const [best = first] = recurred
      .toReversed()
      .sort((a, b) => a.plan.steps.length - b.plan.steps.length);
    const needsRepeat = best.failure.needsRepeat === true && recurred.length < REPEATS_MIN;
    return { ...unfinished(best), failure: { ...best.failure, needsRepeat } };
  }

  /** Returns the failure with its shrunk plan; undefined if it does not recur. */
  async shrink(): Promise<Counterexample | undefined> {
    const { first, options } = this;
    const again = await this.failingRun(without(first.plan, 'isUnfinished'), FIRST_TRIES);
    if (again === undefined) return undefined;
    const isRace = this.passCount > 0;
    const attempt = async (smaller: Plan): Promise<Plan | undefined> => {
      const isRacy = smaller.steps
        .flatMap(featuresOfStep)
        .some((one) => racyFeatures.includes(one));
      const tries = isRace ? 3 : isRacy && smaller.steps.length <= 4 ? 2 : 1;
      return this.failingRun(smaller, tries, { patienceMs: SHRINK_PATIENCE_MS });
    };
    const shrunk = await shrinkPlan(again, attempt, {
      ...options,
      lookaheadOf: ({ cluster }) =>
        options.hasLookahead && (first.failure.isTimeout || cluster.members > 1)
          ? SLOW_LOOKAHEAD
          : 0,
      isOver: () => this.isCutShort,
      unsyncedIn: (one) => this.runOf(one).unsynced,
    });
    return this.isCutShort ? unfinished(this.runOf(shrunk)) : this.runOf(shrunk);
  }

  /** Replays a plan on new clusters, with all checks and the whole time limits. */
  async confirm(
    found: Counterexample,
    logDirectory: string,
  ): Promise<Counterexample & Pick<Defect, 'replays'>> {
    const { plan, failure } = found;
    const replays = { runs: 0, failures: 0 };
    const usual = failure.isTimeout ? replayCounts.expensive : replayCounts.usual;
    let latest = found;
    for (let tries = 1; tries <= replayCounts.race; tries++) {
      const again = await this.options.run(plan, { logDirectory });
      replays.runs += Number(again.doubt === undefined);
      replays.failures += Number(again.found !== undefined);
      latest = again.found ?? latest;
      if (replays.runs === usual && replays.failures === usual) break;
      // Without time, the plan gets only the replays that decide whether its failure counts.
      const isDecided =
        replays.failures >= (failure.needsRepeat ? REPEATS_MIN : 1) || tries > usual;
      if (isDecided && performance.now() > this.endMs) break;
    }
    return { ...latest, plan, replays };
  }

  private runOf(plan: Plan): Counterexample {
    return this.recurred.find((one) => one.plan === plan)!;
  }

  /** Returns the plan up to its failure, if that shows in one of these runs. */
  private async failingRun(plan: Plan, tries: number, patience = {}): Promise<Plan | undefined> {
    const { run, mayReuse } = this.options;
    for (let count = 0; count < tries; count++) {
      this.isCutShort ||= this.membersLeft <= 0 || performance.now() > this.endMs;
      if (this.isCutShort) return undefined;
      const { found, doubt, isReused } = await run(plan, {
        lastPhase: this.first.phase,
        mayReuse,
        ...patience,
      });
      this.membersLeft -= isReused ? REUSE_COST : plan.cluster.members;
      if (found !== undefined) {
        this.recurred.push(found);
        return found.plan;
      }
      if (doubt === undefined) this.passCount += 1;
    }
    return undefined;
  }
}

function unfinished(found: Counterexample): Counterexample {
  return { ...found, plan: { ...found.plan, isUnfinished: true } };
}
