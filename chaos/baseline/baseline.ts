/**
 * Searches the target, and asks the baseline only about what has failed. The baseline gets a search
 * of its own in the time that is left, which finds the defects that the target has fixed.
 */
import { setMaxListeners } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { writeReports, type PropertyResult, type RunReport } from '../../reports';
import { placeOf } from '../../reports/checkNames';
import { defectsListedFor } from '../../reports/diagnosis/listedDefects';
import { isInternalError } from '../../src/basics/internalError';
import { UsageError } from '../../src/runtime/command/usageError';
import type { FeatureName } from '../plans/draw/features';
import { readPlan } from '../plans/format/planFile';
import type { Announce } from '../schedule/announcer';
import { OutOfTime } from '../stage/errors';
import type { EarlierDefects } from '../stage/test';
import { withoutUsers, type TargetChoice } from '../targets/makeTarget';
import { openBuild, otherSide, type Build, type BuildOptions, type Pair, type Side } from './build';
import { featureResult, lostFeatures, SURVEY } from './lostFeatures';
import { compareResponses, type ComparedResponses } from './responses';
import { comparedWithItself, notComparedResult, withComparison } from './results';
import { sequentialPlans } from './sequentialPlans';
import { Trials } from './trials';

type Results = readonly PropertyResult[];

/** One execution of a command's tests. */
export interface TestRun {
  readonly side: Side;
  readonly target: TargetChoice;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly deadlineSeconds: number | undefined;
  readonly earlier: EarlierDefects | undefined;
  /** Default: each finding is printed. */
  readonly announce?: Announce;
  /** If set, only the tests in which these checks failed are run. */
  readonly only?: Results;
}

export interface BaselineOptions extends BuildOptions {
  readonly targets: Pair<TargetChoice>;
  /** Set if the baseline is the accepted build of a nightly job: how the target differs from it. */
  readonly sinceAccepted?: readonly string[] | undefined;
  readonly seed: string;
  readonly deadlineSeconds: number | undefined;
  /** Whether the tests end with long ones, which the baseline may have to repeat. Default false. */
  readonly hasLongTests?: boolean;
  /** Whether a feature that only the baseline serves is a failure. Default false. */
  readonly comparesFeatures?: boolean;
  readonly earlier: EarlierDefects;
  /** How many plans are drawn to compare responses. */
  readonly planCount: number;
  /** The only plan whose responses are compared. Default: drawn ones. */
  readonly planFile?: string | undefined;
  readonly failsOnChange: boolean;
  readonly runTests: (run: TestRun) => Promise<RunReport>;
  /** Marks the known failures, which need no trial. */
  readonly markKnown: (report: Pick<RunReport, 'properties' | 'target'>) => Results;
  readonly progress: { update(text: string): void; line(text: string): void };
}

/** The part of the remaining time that each stage gets under a deadline. */
const timeShares = { target: 0.9, withLongTests: 0.5, responses: 0.8, baseline: 0.7, trials: 0.98 };
/** In less time, a search of the baseline would prove no fix. */
const BASELINE_SECONDS_MIN = 45;

/** @throws UsageError if the baseline does not start. */
export async function openBaseline(choice: TargetChoice, options: BuildOptions): Promise<Build> {
  return openBuild(choice, options).catch((error: Error) => {
    if (isInternalError(error) || options.signal.aborted) throw error;
    throw new UsageError(`--baseline: ${error.message}`);
  });
}

export async function runWithBaseline(options: BaselineOptions): Promise<RunReport> {
  const { targets, directory, signal, earlier, deadlineSeconds, profile } = options;
  const endMs = performance.now() + (deadlineSeconds ?? Infinity) * 1_000;
  const isUnchanged = options.sinceAccepted?.length === 0;
  const runAlone = (): Promise<RunReport> =>
    options.runTests({
      side: 'target',
      target: targets.target,
      directory,
      signal,
      deadlineSeconds,
      earlier: { ...earlier, isUnchanged },
    });
  if (isUnchanged) {
    const report = await runAlone();
    return comparedWithItself({ ...report, properties: options.markKnown(report) });
  }
  const scratch = join(directory, 'trials');
  const place = (name: string) => ({ profile, signal, directory: join(scratch, name) });
  try {
    const target = await openBuild(targets.target, place('target')).catch((error: Error) => {
      if (isInternalError(error)) throw error;
    });
    // The usual run says best why the target does not start. Nothing excuses its failures.
    if (target === undefined) {
      const alone = await runAlone();
      return { ...alone, properties: [...alone.properties, notComparedResult] };
    }
    const builds = { target, baseline: await openBaseline(targets.baseline, place('baseline')) };
    return await new Comparison(options, builds, scratch, endMs).run();
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

class Comparison {
  /** Ends the trials and the comparison of responses, which run beside the tests. */
  private readonly stopping = new AbortController();
  private readonly signal: AbortSignal;
  private readonly trials: Trials;
  private readonly lost: readonly FeatureName[];
  private rerunCount = 0;
  private isTesting = false;

  constructor(
    private readonly options: BaselineOptions,
    private readonly builds: Pair<Build>,
    private readonly scratch: string,
    private readonly endMs: number,
  ) {
    this.signal = AbortSignal.any([options.signal, this.stopping.signal]);
    // Every waiting request adds listeners to this signal.
    setMaxListeners(0, this.signal);
    const { target, baseline } = builds;
    this.lost = options.comparesFeatures ? lostFeatures(target.scope, baseline.scope) : [];
    this.trials = new Trials({
      builds,
      rerun: (side, only) => this.rerun(side, only),
      signal: this.signal,
      hasDeadline: endMs < Infinity,
      onRegression: (title) => options.progress.line(`REGRESSION: ${title}`),
      onProgress: this.onProgress,
    });
  }

  async run(): Promise<RunReport> {
    const { options, trials, stopping } = this;
    const seconds = this.secondsFor('trials');
    if (seconds !== undefined)
      setTimeout(() => stopping.abort(new OutOfTime()), seconds * 1_000).unref();
    const comparing = this.compareResponses();
    const compared = Promise.allSettled([comparing]);
    try {
      const lost = this.featureResults(this.builds.target);
      // A rejection that does not recur is tried until the deadline, so the tests must not wait.
      void this.beginTrials(SURVEY, lost);
      const report = await this.test('target', options.hasLongTests ? 'withLongTests' : 'target');
      const all = { ...report, properties: [...report.properties, ...lost] };
      const results = { target: options.markKnown(all), baseline: [] as Results };
      await trials.decide(results);
      const responses = await comparing;
      results.baseline = await this.searchBaseline();
      return withComparison(
        { ...report, properties: results.target },
        {
          ...options,
          target: this.builds.baseline.report,
          responses,
          trials: await trials.decide(results),
        },
      );
    } finally {
      stopping.abort();
      await Promise.all([compared, trials.settled()]);
    }
  }

  /** While tests run, the status line is theirs. */
  private readonly onProgress = (text: string): void => {
    if (!this.isTesting) this.options.progress.update(text);
  };

  private secondsFor(stage: keyof typeof timeShares): number | undefined {
    if (this.endMs === Infinity) return undefined;
    return Math.max(0, (timeShares[stage] * (this.endMs - performance.now())) / 1_000);
  }

  private test(side: Side, stage: keyof typeof timeShares): Promise<RunReport> {
    const { targets, directory, signal, earlier, runTests, sinceAccepted } = this.options;
    const [other, isTarget] = [otherSide(side), side === 'target'];
    const { scope, fixedFlags = [], report } = this.builds[other];
    const isAccepted = isTarget && sinceAccepted !== undefined;
    const otherBuild = {
      side: other,
      choice: withoutUsers(targets[other]),
      scope,
      fixedFlags,
      isAccepted,
      listed: defectsListedFor(report).map(({ id }) => id),
    };
    this.isTesting = true;
    return runTests({
      side,
      target: targets[side],
      directory: isTarget ? directory : join(directory, side),
      signal,
      deadlineSeconds: this.secondsFor(stage),
      // The target's run has reported which of the stored plans are fixed.
      earlier: { ...(isTarget ? earlier : { plans: [] }), otherBuild },
      announce: (test, results) =>
        isTarget && stage === 'target' && this.beginTrials(test, results),
    }).finally(() => (this.isTesting = false));
  }

  private beginTrials(test: string, results: Results): Promise<unknown> {
    const properties = results.map((one) =>
      placeOf(one) ? one : { ...one, promise: `${test}/${one.id}` },
    );
    const marked = this.options.markKnown({ properties, target: this.builds.target.report });
    this.trials.begin('target', marked);
    return this.trials.settled();
  }

  private featureResults(build: Build): Results {
    return this.lost.map((name) => featureResult(build, name));
  }

  private async searchBaseline(): Promise<Results> {
    const { directory, seed, progress, markKnown } = this.options;
    if (this.signal.aborted || (this.secondsFor('baseline') ?? Infinity) < BASELINE_SECONDS_MIN)
      return [];
    progress.line('Searching the baseline for defects that were fixed.');
    const startedAt = new Date().toISOString();
    const report = await this.test('baseline', 'baseline');
    writeReports({ ...report, startedAt, seed }, join(directory, 'baseline'));
    return markKnown(report);
  }

  private compareResponses(): Promise<ComparedResponses> {
    const { builds, signal, onProgress } = this;
    const { planFile, seed, planCount, directory, progress } = this.options;
    const lastStartMs = performance.now() + (this.secondsFor('responses') ?? Infinity) * 1_000;
    return compareResponses({
      builds,
      plans:
        planFile === undefined ? sequentialPlans(builds, seed, planCount) : [readPlan(planFile)],
      directory: join(directory, 'responses'),
      signal,
      onProgress,
      hasTime: () => performance.now() < lastStartMs,
      onChange: (field) => progress.line(`CHANGED: ${field}`),
    });
  }

  private async rerun(side: Side, only: Results): Promise<Results> {
    const { targets, runTests, profile } = this.options;
    const directory = join(this.scratch, `run-${++this.rerunCount}`);
    const run = { side, target: targets[side], directory, signal: this.signal, only };
    try {
      if (placeOf(only[0]!) === SURVEY)
        return this.featureResults(
          await openBuild(run.target, { profile, directory, signal: run.signal }),
        );
      return (await runTests({ ...run, deadlineSeconds: undefined, earlier: undefined }))
        .properties;
    } catch (error) {
      if (isInternalError(error)) throw error;
      return [];
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }
}
