/** Confirms one failure, shrinks its plan, replays the result and measures its trigger. */
import { crc32 } from 'node:zlib';

import { canonicalJson } from '../../../models/oracle/canonicalJson';
import type { Plan } from '../format/plan';
import { encode, without } from '../format/shapes';
import { shrinkPlan, type ShrinkLimits } from '../shrink/shrinkPlan';
import { confirm, needsRepeat, proofFor, type Confirmation } from './confirmation';
import { unfinished, type Counterexample, type Defect } from './defects';
import { alwaysFails, noRuns, passesNeeded, withRun } from './rates';
import { hasFailed } from './replay';
import type { Runs } from './runs';
import { measureTrigger } from './trigger';
import { featuresOfStep, type FeatureName } from '../format/features';

export interface Budget {
  /** How many members the runs may start in all. */
  readonly members: number;
  /** The time of all runs, with their waiting. Shrinking is no part of a search's fixed work. */
  readonly ms: number;
}

export interface InvestigationOptions extends ShrinkLimits {
  readonly runs: Runs;
  /** Where the logs of the last failing replay are kept. */
  readonly logDirectory: string;
  /** Whether several attempts may run at once. */
  readonly isParallel: boolean;
}

/** A shrunk plan is replayed this often, and more often if it does not always fail. */
export const replayCounts = { usual: 3, race: 10, rare: 30, expensive: 2 };
/** Before its trigger is measured, a plan that seems to fail always gets this many quick runs. */
const STEADY_RUNS = 4;
/** Fewer failures say too little about a race to measure its trigger. */
const RACE_FAILURES_MIN = 3;
/** Attempts that wait for elections or timeouts overlap, or one failure would take many minutes. */
const SLOW_LOOKAHEAD = 2;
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

/** A defect before it is recorded. */
export type Result = Omit<Defect, 'caseNumber' | 'seconds' | 'planFile'>;

class BudgetSpent extends Error {}

export class Investigation {
  /** The best counterexample so far. */
  found: Counterexample;
  outcome: Confirmation['outcome'];
  /** The runs of that counterexample's plan. */
  replays = noRuns;
  trigger: readonly string[] | undefined;
  builds: Result['builds'];
  private confirmed: Pick<Investigation, 'found' | 'replays'> | undefined;
  /** The plan with all that its cluster had run, until that is known to be needless. */
  private withPast: Plan | undefined;
  private isShrunk = false;
  /** The plans that have passed since the last one failed. */
  private passed: Plan[] = [];
  private endMs = Infinity;
  private membersLeft = Infinity;

  /** `tried` has the hashes of the plans that passed in an earlier run. */
  constructor(
    first: Counterexample,
    readonly options: InvestigationOptions,
    private tried: readonly string[] = [],
  ) {
    this.found = first;
    this.withPast = first.stepsOnCluster && { ...first.plan, steps: first.stepsOnCluster };
    this.outcome = needsRepeat(first.failure) ? 'open' : 'confirmed';
  }

  /** What is known so far. The run may be stopped at any moment. */
  get result(): Result {
    const { found, replays, trigger, builds, isShrunk } = this;
    const tried = found.plan.isUnfinished ? [...this.tried, ...this.passed.map(hashOf)] : [];
    const isMinimal = isShrunk && alwaysFails(replays);
    return { ...found, replays, trigger, builds, tried, isMinimal };
  }

  /** Goes on with a smaller plan that has the same failure. */
  adopt(found: Counterexample): void {
    if (found === this.found) return;
    this.found = this.found.plan.isUnfinished ? unfinished(found) : found;
    [this.replays, this.isShrunk, this.passed, this.tried] = [noRuns, false, [], []];
  }

  /** A failure on a used cluster keeps the earlier plans, unless it recurs without them. */
  async checkPast(mayNeedPast: boolean): Promise<void> {
    if (this.withPast === undefined) return;
    if (mayNeedPast) await this.confirm();
    if (mayNeedPast && this.replays.failures === 0) this.restorePast();
    this.withPast = undefined;
  }

  restorePast(): void {
    const { found, withPast: plan } = this;
    if (plan === undefined) return;
    this.found = { ...found, plan };
    this.outcome = needsRepeat(found.failure) ? 'open' : 'confirmed';
    [this.replays, this.confirmed, this.withPast] = [noRuns, undefined, undefined];
    this.options.runs.needsNewClusters = true;
  }

  /** If a failure `mayBeExcused` for not recurring, it gets far more runs to recur. */
  async confirm(mayBeExcused = false): Promise<Confirmation['outcome']> {
    const { found, options } = this;
    const { runs, logDirectory } = options;
    const proof = proofFor(found.failure, mayBeExcused);
    const { outcome, replays } = await confirm(proof, async (rerun) => {
      const run = await (rerun === 'alone'
        ? runs.alone(found, { logDirectory })
        : runs.again(found, found.plan, { logDirectory }));
      if (run.found !== undefined) this.found = { ...run.found, plan: found.plan };
      return hasFailed(run);
    });
    this.replays = replays;
    if (needsRepeat(found.failure)) this.outcome = outcome;
    // There is nothing to shrink in a plan that no longer fails.
    if (this.replays.runs > 0 && this.replays.failures === 0)
      this.found = { ...found, plan: without(found.plan, 'isUnfinished') };
    this.confirmed = { found: this.found, replays: this.replays };
    return this.outcome;
  }

  /** Limits the runs that shrinking and measuring may make from now on. */
  spend({ members, ms }: Budget): void {
    [this.membersLeft, this.endMs] = [members, performance.now() + ms];
  }

  /** A smaller failure is not taken if it `slips` into another defect. */
  async shrink(slips?: (smaller: Counterexample) => Promise<boolean>): Promise<void> {
    const { failure, plan } = this.found;
    const { options } = this;
    const isRace = !alwaysFails(this.confirmed?.replays ?? noRuns);
    const runs = new Map([[without(plan, 'isUnfinished'), this.found]]);
    const attempt = async (smaller: Plan): Promise<Plan | undefined> => {
      if (this.tried.length > 0 && this.tried.includes(hashOf(smaller))) return undefined;
      const features = smaller.steps.flatMap(featuresOfStep);
      const isRacy =
        smaller.steps.length <= 4 && features.some((one) => racyFeatures.includes(one));
      const found = await this.failingRun(smaller, isRace ? 3 : isRacy ? 2 : 1);
      if (found !== undefined && (await slips?.(found))) return undefined;
      if (found === undefined) this.passed.push(smaller);
      else if (found.plan.steps.length <= this.found.plan.steps.length) this.adopt(found);
      return found && (runs.set(found.plan, found), found.plan);
    };
    this.found = unfinished(this.found);
    const shrunk = await unlessSpent(
      shrinkPlan([...runs.keys()][0]!, attempt, {
        ...options,
        request: failure.request,
        lookaheadOf: ({ cluster }) =>
          options.isParallel && !failure.proven && (failure.isTimeout || cluster.members > 1)
            ? SLOW_LOOKAHEAD
            : 0,
        unsyncedIn: (one) => runs.get(one)!.unsynced,
      }),
    );
    if (shrunk === undefined) return;
    [this.found, this.isShrunk] = [{ ...runs.get(shrunk)!, plan: shrunk }, true];
  }

  /** Replays the plan on new clusters, with all checks and the whole time limits. */
  async replay(): Promise<void> {
    const { plan, failure } = this.found;
    const { runs, logDirectory } = this.options;
    const usual = failure.isTimeout ? replayCounts.expensive : replayCounts.usual;
    for (let tries = this.replays.runs; tries < replayCounts.rare; tries++) {
      const { failures } = this.replays;
      if (alwaysFails(this.replays) && failures >= usual) break;
      if (tries >= replayCounts.race && failures >= RACE_FAILURES_MIN) break;
      if (this.isSpent && (failures > 0 || tries > usual)) break;
      const run = await runs.again(this.found, plan, { logDirectory });
      this.replays = withRun(this.replays, hasFailed(run));
      if (run.found !== undefined) this.found = { ...run.found, plan };
    }
    this.keepWhatIsProven();
  }

  /** Shrinking waits for a shorter time, so its plan may only be slow. The first one is proven. */
  keepWhatIsProven(): void {
    const { replays, found, confirmed } = this;
    const byChance = alwaysFails(replays) ? 0 : 1;
    // A plan that was shrunk on a used cluster may also have needed what that had run before.
    const isInDoubt = needsRepeat(found.failure) || (found.stepsOnCluster && replays.runs > 0);
    if (replays.failures > byChance || !isInDoubt || !confirmed) return;
    ({ found: this.found, replays: this.replays } = confirmed);
    [this.isShrunk, this.passed] = [false, []];
  }

  async measure(): Promise<void> {
    if (this.replays.failures === 0) return;
    await this.checkSteadiness();
    const { found, replays, options } = this;
    const plan = without(found.plan, 'isUnfinished');
    this.trigger = await unlessSpent(
      measureTrigger(
        { ...found, plan },
        {
          ...options,
          recurrence: (one, other) => this.failingRun(other, passesNeeded(replays), one),
          failuresOf: (other) => options.runs.failuresOf(other),
          hasKnownSymptom: options.runs.hasKnownSymptom,
        },
      ),
    );
  }

  /** A race can fail a few replays in a row, and its passes would then look like conditions. */
  private async checkSteadiness(): Promise<void> {
    const { found, options } = this;
    for (let count = 0; count < STEADY_RUNS && alwaysFails(this.replays); count++) {
      if (this.isSpent || hasFailed(await options.runs.hastily(found, found.plan)) !== false)
        continue;
      this.replays = withRun(this.replays, false);
      await this.replay();
    }
  }

  private get isSpent(): boolean {
    return this.membersLeft <= 0 || performance.now() > this.endMs;
  }

  /** Returns the failure if it shows in one of these runs. @throws BudgetSpent */
  private async failingRun(
    plan: Plan,
    tries: number,
    sought = this.found,
  ): Promise<Counterexample | undefined> {
    for (let count = 0; count < tries; count++) {
      if (this.isSpent) throw new BudgetSpent();
      const { found, isReused } = await this.options.runs.hastily(sought, plan);
      this.membersLeft -= isReused ? REUSE_COST : plan.cluster.members;
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

function unlessSpent<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: Error) =>
    error instanceof BudgetSpent ? undefined : Promise.reject(error),
  );
}

/** Reading a plan from its file may change the order of its fields, but not its hash. */
function hashOf(plan: Plan): string {
  return crc32(canonicalJson(JSON.parse(JSON.stringify(plan, encode)))).toString(36);
}
