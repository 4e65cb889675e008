/** Runs and checks test plans, keeping the latest failure and the coverage of all runs. */

import { judge, registerModel, type JudgeLimits, type Model, type ModelResult } from '../../models';
import type { History, Operation } from '../history';
import { processDefaults } from '../threads/processDefaults';
import { requireNoRealTimer } from './escapes';
import type { Reached, RunEvidence } from './evidence';
import { NoEvidence, PropertyFailure } from './failure';
import { writeDiagram } from './failureDiagram';
import { errorText } from './methods';
import type { PropertyRunOptions } from './options';
import { calmPlan, isCalm, type Plan } from './plan';
import type { PlanArbitrary } from './planArbitrary';
import { replayFailure, requireRepeatable, type CheckedRun, type Replay } from './replays';
import { RealIoMistake } from './runLoop';
import type { PlanResult } from './runPlan';
import { turnOfEventLoop } from './settled';
import { RunTrace } from './runTrace';
import { TestMistake } from './testMistake';
import { planToJson } from './writtenPlan';

/** A run of a generated plan on another thread. */
export interface SweptRun {
  readonly index: number;
  readonly result: PlanResult;
  readonly reached: Reached;
}

/** Runs the plans that it chooses by their index, and yields the results in that order. */
export type Sweep = (planAt: (index: number) => Plan) => AsyncIterable<SweptRun>;

export interface PropertyUnderTest<State> {
  readonly model: Model<State>;
  readonly plans: PlanArbitrary;
  readonly runPlan: (plan: Plan, trace: RunTrace) => Promise<PlanResult>;
  /** Like `runPlan`, but ordered links also keep the order of unlabelled messages. */
  readonly runPlanInOrder?: ((plan: Plan, trace: RunTrace) => Promise<PlanResult>) | undefined;
  readonly evidence: RunEvidence;
  readonly operationNames: readonly string[];
  readonly faultNames: readonly string[];
  /** Whether runs are deterministic, so that a failing plan can be rerun to record its trace. */
  readonly isDeterministic: boolean;
  /** Called before each run with the counts so far. Returning false cuts shrinking short. */
  readonly mayRun?: ((plans: number, shrinkRuns: number) => boolean) | undefined;
  /** Whether timeouts were measured, so that a stall without faults is a failure of the store. */
  readonly isMeasured?: boolean | undefined;
  /** Whether histories go unchecked, so that only other failures are found. */
  readonly ignoresHistories?: boolean | undefined;
  /** Runs the generated plans on other threads. Default: they run here, one after another. */
  readonly sweep?: Sweep | undefined;
  readonly run: PropertyRunOptions & { readonly diagram?: string | false };
}

interface SearchResult {
  readonly seed: number;
  /** fast-check's replay path. Undefined for a plan from `examples`, which replays itself. */
  readonly path: string | undefined;
  readonly cases: number;
  readonly shrinks: number;
}

/** Real time after which the search yields to the test's timers, such as its timeout. */
const YIELD_EVERY_MS = 20;
const PLANS_KEPT = 30;
/** Limits the searches for real timers, since a console's harmless timer recurs in each run. */
const TIMER_SEARCHES_MAX = 10;
/** Checks linearizability only: the other rules are for etcd, and coverage is checked later. */
const historyMeta = { judge: { rules: [] } };

export class CaseRunner<State> {
  usageError: { readonly error: unknown } | undefined;
  /** Why shrinking ended before the plan was minimal, if it did. */
  shrinkingEnd: string | undefined;
  /** The first plans that passed, which can be run again without their faults. */
  readonly firstPlans: Plan[] = [];
  /** Number of upcoming plans that run twice, to test that runs are repeatable. */
  replaysLeft = 0;
  private shrinkRuns = 0;
  private inconclusiveRuns = 0;
  private uncheckableRuns = 0;
  private lastReason = '';
  private latestFailure: CheckedRun | undefined;
  private timerSearchesLeft = TIMER_SEARCHES_MAX;
  private lastYieldAt = performance.now();
  private readonly limits: JudgeLimits;

  constructor(readonly property: PropertyUnderTest<State>) {
    const userModel = property.model;
    // Disable inference of the initial state, because each test case starts with an empty store.
    const plain = userModel.forHistory ? { ...userModel, forHistory: () => undefined } : userModel;
    const model = registerModel(plain, { summary: 'the model of the test' });
    this.limits = { ...processDefaults, ...property.run.judge, model, explains: false };
  }

  get hasFailed(): boolean {
    return this.latestFailure !== undefined;
  }

  /** Runs and checks a plan. If it has already run on another thread, `swept` is its outcome. */
  async passes(plan: Plan, swept?: SweptRun): Promise<boolean> {
    // A usage error in the test is not a store failure, so there is nothing to shrink.
    if (this.usageError !== undefined || this.shrinkingEnd !== undefined) return true;
    if (this.hasFailed) this.shrinkRuns++;
    const mayRun = this.property.mayRun?.(this.property.evidence.runs, this.shrinkRuns) ?? true;
    // No limit or interruption applies to a plan that has already run, since it may have failed.
    const hasRun = swept !== undefined;
    if (!mayRun && !hasRun) return true;
    try {
      if (performance.now() - this.lastYieldAt >= YIELD_EVERY_MS) await this.yieldToTest();
      if (!hasRun) this.property.run.signal?.throwIfAborted();
      const run = await this.attempt(plan, swept);
      if (!run.hasFailed) return true;
      // Shrinking must not trade a safety violation for a mere lack of progress.
      const isSafetyKnown = this.latestFailure && this.latestFailure.result.failure !== 'stall';
      if (run.result.failure === 'stall' && isSafetyKnown === true) return true;
      this.latestFailure = run;
      this.property.evidence.close();
      return false;
    } catch (error) {
      // Only a mistake in the test casts doubt on a failure that was already found.
      if (this.hasFailed && !(error instanceof TestMistake)) {
        this.shrinkingEnd = errorText(error);
        return true;
      }
      this.usageError = { error };
      return false;
    }
  }

  /** @throws NoEvidence if the store makes no progress even without faults. */
  async failure(plan: Plan, search: SearchResult): Promise<PropertyFailure> {
    const { model, run: options, isDeterministic, isMeasured } = this.property;
    const failed = this.latestFailure!;
    if (failed.result.failure === 'stall' && isDeterministic && isMeasured !== true)
      await this.requireCalmProgress(plan);
    const { run, steps, isRepeatable, notes }: Replay = isDeterministic
      ? await replayFailure(this.runAndCheck, plan, failed)
      : { run: failed, steps: failed.trace.steps, isRepeatable: false, notes: [] };
    const { operations, faults } = run.result;
    const history: History = { meta: { model: model.name }, operations, faults };
    const message = run.result.violation ?? this.explain(operations);
    const { diagram } = options;
    return new PropertyFailure({
      ...search,
      path: search.path ?? planToJson(run.result.plan) ?? '',
      message,
      details: run.result.details ?? [],
      notes: [
        ...(isRepeatable ? await this.noteOnOrder(plan) : notes),
        ...(this.shrinkingEnd === undefined ? [] : [`Shrinking ended early: ${this.shrinkingEnd}`]),
      ],
      history,
      plan: run.result.plan,
      steps,
      diagram: diagram === false ? undefined : writeDiagram(message, steps, diagram),
      hasFullTrace: options.story === 'whole',
    });
  }

  /** @throws TestMistake if the store creates a real timer in the plan. */
  async requireVirtualTimers(plan: Plan): Promise<void> {
    if (!this.property.isDeterministic) return;
    await requireNoRealTimer(() => this.runAndCheck(plan, new RunTrace(false)));
  }

  /** @throws NoEvidence if the runs passed but checked too little. */
  requireEvidence(hasGeneratedPlans: boolean): void {
    const { evidence, run } = this.property;
    const { runs } = evidence;
    if (runs === 0) {
      throw new NoEvidence(`no run finished within timeLimitMs (${run.timeLimitMs} ms)`);
    }
    if (this.inconclusiveRuns > 0) {
      throw new NoEvidence(
        `${this.inconclusiveRuns} of ${runs} histories were inconclusive (${this.lastReason}): ` +
          'raise the limits in "judge", or lower sizes.operations',
      );
    }
    if (this.uncheckableRuns >= runs) {
      throw new NoEvidence(`no history had anything to check: ${this.lastReason}`);
    }
    const missingEvidence =
      evidence.missingEvidence ?? (hasGeneratedPlans ? evidence.shortfall : undefined);
    const warnings = Object.values(evidence.warnings).filter((text) => text !== undefined);
    if (missingEvidence !== undefined)
      throw new NoEvidence([missingEvidence, ...warnings].join('\n'));
    if (hasGeneratedPlans && evidence.untestedFault !== undefined)
      warnings.push(evidence.untestedFault);
    for (const warning of warnings) console.warn(`linearizable(): ${warning}`);
  }

  private async yieldToTest(): Promise<void> {
    await turnOfEventLoop();
    this.lastYieldAt = performance.now();
  }

  /** Runs a plan as a test case, and makes sure that the store stayed in virtual time. */
  private async attempt(plan: Plan, swept: SweptRun | undefined): Promise<CheckedRun> {
    const { evidence, isDeterministic } = this.property;
    let run: CheckedRun;
    evidence.beginRun();
    if (swept !== undefined) evidence.add(swept.reached);
    const runPlan = swept && (() => Promise.resolve(swept.result));
    try {
      run = await this.runAndCheck(plan, new RunTrace(!isDeterministic), runPlan);
    } catch (error) {
      if (error instanceof RealIoMistake) await this.requireVirtualTimers(plan);
      throw error;
    }
    evidence.recordRun();
    if (run.result.hasRealTimers === true && this.timerSearchesLeft-- > 0)
      await this.requireVirtualTimers(plan);
    if (run.hasFailed || this.latestFailure !== undefined) return run;
    if (this.property.ignoresHistories !== true)
      evidence.recordHistory(run.result, this.property.model);
    if (isCalm(plan))
      evidence.recordCalmRun(run.result.operations.slice(0, run.result.plannedCount));
    if (this.firstPlans.length < PLANS_KEPT) this.firstPlans.push(plan);
    if (this.replaysLeft === 0) return run;
    this.replaysLeft--;
    const rerun = await this.runAndCheck(plan, new RunTrace(false));
    evidence.recordRun();
    if (!rerun.hasFailed) await requireRepeatable(this.runAndCheck, plan, [run, rerun]);
    return rerun;
  }

  private readonly runAndCheck = async (
    plan: Plan,
    trace: RunTrace,
    runPlan = this.property.runPlan,
  ): Promise<CheckedRun> => {
    const result = await runPlan(plan, trace);
    const { violation, operations, failure } = result;
    if (violation !== undefined && failure !== 'stall') return { result, trace, hasFailed: true };
    if (this.property.ignoresHistories === true)
      return { result, trace, hasFailed: violation !== undefined };
    const { verdict, reason } = this.checkHistory(operations, false).verdict;
    if (verdict === 'fail') {
      // A history that is not linearizable is more severe than a lack of progress.
      const unsafe = { ...result, violation: undefined, failure: undefined };
      return { result: unsafe, trace, hasFailed: true };
    }
    if (verdict === 'unknown') {
      // A model with a `criterion` runs no search, so its `unknown` means nothing was checkable.
      if (this.property.model.criterion === undefined) this.inconclusiveRuns++;
      else this.uncheckableRuns++;
      this.lastReason = reason ?? '';
    }
    return { result, trace, hasFailed: violation !== undefined };
  };

  /** A store that stalls without any fault is wired or timed wrongly; no fault is to blame. */
  private async requireCalmProgress(plan: Plan): Promise<void> {
    const calm = await this.runAndCheck(calmPlan(plan), new RunTrace(false));
    // Even a calm plan may be followed by an outage.
    if (calm.result.failure !== 'stall' || calm.result.faults.length > 0) return;
    await this.requireVirtualTimers(plan);
    const { violation, plan: shown } = calm.result;
    throw new NoEvidence(
      `operations got no response even without faults (${violation}). Raise timeoutMs if the ` +
        `store is slow. To reproduce: { examples: [${planToJson(shown) ?? '...'}] }`,
    );
  }

  /** Returns a hint for the user if the failure disappears when messages arrive in order. */
  private async noteOnOrder(plan: Plan): Promise<readonly string[]> {
    const { runPlanInOrder } = this.property;
    if (runPlanInOrder === undefined) return [];
    const inOrder = await this.runAndCheck(plan, new RunTrace(false), runPlanInOrder);
    if (inOrder.hasFailed) return [];
    return [
      'Unlabelled messages were reordered; the same plan passes when they arrive in order. If ' +
        "they share a connection, give them the same label, e.g. hop('to the backup').",
    ];
  }

  private checkHistory(operations: readonly Operation[], explains: boolean): ModelResult {
    const limits = explains ? { ...this.limits, explains } : this.limits;
    return judge({ meta: historyMeta, operations, faults: [] }, limits).decisive!;
  }

  private explain(operations: readonly Operation[]): string {
    const { counterexamples, verdict } = this.checkHistory(operations, true);
    const explanation = counterexamples[0]?.message ?? verdict.explanation?.message;
    return `not linearizable: ${explanation}`;
  }
}
