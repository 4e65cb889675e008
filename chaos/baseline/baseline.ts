/**
 * Runs the same tests on a baseline and on the target, and says what changed between them.
 *
 * The baseline goes first. The target's search then knows its defects from the start, so they cost
 * no shrinking and hide no regression.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { writeReports, type PropertyResult, type RunReport } from '../../reports';
import type { Replay } from '../../reports/changes';
import { plansOfRun } from '../../reports/storedPlans';
import { isInternalError } from '../../src/basics/internalError';
import { UsageError } from '../../src/runtime/command/usageError';
import { OutOfTime } from '../stage/errors';
import type { EarlierDefects } from '../stage/test';
import { readPlan } from '../plans/format/planFile';
import type { TargetChoice } from '../targets/makeTarget';
import { openBuild, type Build, type BuildOptions, type Pair, type Side } from './build';
import { compareResponses } from './responses';
import { changeResults, comparedResult, crashesIn, notComparedResult, withTrials } from './results';
import { sequentialPlans } from './sequentialPlans';
import { tryFindings } from './trials';

/** One execution of a command's tests. */
export interface TestRun {
  readonly side: Side;
  readonly target: TargetChoice;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly deadlineSeconds: number | undefined;
  readonly earlier: EarlierDefects | undefined;
  /** If set, only the tests in which these checks failed are run. */
  readonly only?: readonly PropertyResult[];
}

export interface BaselineOptions extends BuildOptions {
  readonly targets: Pair<TargetChoice>;
  readonly seed: string;
  readonly deadlineSeconds: number | undefined;
  readonly earlier: EarlierDefects;
  /** How many plans are drawn to compare responses. */
  readonly planCount: number;
  /** The only plan whose responses are compared. Default: drawn ones. */
  readonly planFile?: string | undefined;
  readonly failsOnChange: boolean;
  readonly runTests: (run: TestRun) => Promise<RunReport>;
  /** Marks the known failures, which need no trial. */
  readonly markKnown: (report: RunReport) => RunReport;
  readonly progress: { update(text: string): void; line(text: string): void };
}

/** The part of the remaining time that each stage gets under a deadline. */
const timeShares = { baseline: 0.3, target: 0.5, responses: 0.55, trials: 0.9 };

/** @throws UsageError if the baseline does not start. */
export async function openBaseline(choice: TargetChoice, options: BuildOptions): Promise<Build> {
  return openBuild(choice, options).catch((error: Error) => {
    if (isInternalError(error) || options.signal.aborted) throw error;
    throw new UsageError(`--baseline: ${error.message}`);
  });
}

export async function runWithBaseline(options: BaselineOptions): Promise<RunReport> {
  const { targets, directory, signal, earlier, seed, runTests, markKnown, progress } = options;
  const endMs = performance.now() + (options.deadlineSeconds ?? Infinity) * 1_000;
  const secondsFor = (stage: keyof typeof timeShares): number | undefined =>
    endMs === Infinity
      ? undefined
      : Math.max(0, (timeShares[stage] * (endMs - performance.now())) / 1_000);
  const scratch = join(directory, 'trials');
  const place = (name: string) => ({
    profile: options.profile,
    signal,
    directory: join(scratch, name),
  });
  const wholeRun = (side: Side, known: EarlierDefects): Promise<RunReport> =>
    runTests({
      side,
      target: targets[side],
      directory: side === 'target' ? directory : join(directory, side),
      signal,
      deadlineSeconds: secondsFor(side),
      earlier: known,
    });
  try {
    const target = await openBuild(targets.target, place('target')).catch((error: Error) => {
      if (isInternalError(error)) throw error;
    });
    // The usual run says best why the target does not start. Nothing excuses its failures.
    if (target === undefined) {
      const alone = await wholeRun('target', earlier);
      return { ...alone, properties: [...alone.properties, notComparedResult] };
    }
    const builds = { target, baseline: await openBaseline(targets.baseline, place('baseline')) };
    progress.line('Testing the baseline.');
    const startedAt = new Date().toISOString();
    const { plans, accepted } = earlier;
    const old = await wholeRun('baseline', { plans, accepted });
    writeReports({ ...old, startedAt, seed }, join(directory, 'baseline'));
    progress.line('Testing the target.');
    const report = await wholeRun('target', withPlansOf(old, earlier));
    progress.line('Comparing the two builds.');
    const results = { target: markKnown(report).properties, baseline: markKnown(old).properties };
    const compared = await compare(builds, results, scratch, secondsFor, options);
    return { ...report, ...compared };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Adds the baseline's plans to the stored ones. Their trials, not their replays, are reported. */
function withPlansOf(
  baseline: RunReport,
  { plans, onReplays, ...rest }: EarlierDefects,
): EarlierDefects {
  const storedNames = plans.flatMap(({ names }) => names);
  const isStored = ({ names }: Replay): boolean => storedNames.includes(names[0]!);
  return {
    plans: [...plans, ...plansOfRun(baseline)],
    ...rest,
    onReplays: (all) => onReplays?.(all.filter(isStored)),
  };
}

function signalAfter(seconds: number | undefined, signal: AbortSignal): AbortSignal {
  if (seconds === undefined) return signal;
  const controller = new AbortController();
  setTimeout(() => controller.abort(new OutOfTime()), seconds * 1_000).unref();
  return AbortSignal.any([signal, controller.signal]);
}

async function compare(
  builds: Pair<Build>,
  results: Pair<readonly PropertyResult[]>,
  scratch: string,
  secondsFor: (stage: keyof typeof timeShares) => number | undefined,
  options: BaselineOptions,
): Promise<Pick<RunReport, 'properties' | 'baseline'>> {
  const { targets, planFile, seed, planCount, runTests, progress } = options;
  const onProgress = (text: string): void => progress.update(text);
  const given =
    planFile === undefined ? sequentialPlans(builds, seed, planCount) : [readPlan(planFile)];
  // The clients of a ledger work concurrently, so their responses differ from run to run.
  const plans = given.filter(({ cluster }) => cluster.ledger === undefined);
  const directory = join(options.directory, 'responses');
  const responses = await compareResponses({
    builds,
    plans,
    directory,
    onProgress,
    signal: signalAfter(secondsFor('responses'), options.signal),
  });
  const signal = signalAfter(secondsFor('trials'), options.signal);
  let runCount = 0;
  const rerun = async (
    side: Side,
    only: readonly PropertyResult[],
  ): Promise<readonly PropertyResult[]> => {
    const run = {
      side,
      target: targets[side],
      directory: join(scratch, `run-${++runCount}`),
      signal,
      only,
    };
    try {
      return (await runTests({ ...run, deadlineSeconds: undefined, earlier: undefined }))
        .properties;
    } catch (error) {
      if (isInternalError(error)) throw error;
      return [];
    } finally {
      await rm(run.directory, { recursive: true, force: true });
    }
  };
  const hasDeadline = options.deadlineSeconds !== undefined;
  const trials = await tryFindings({ builds, results, rerun, signal, hasDeadline, onProgress });
  const isListed = (signature: string, outcome: string): boolean =>
    trials.some((one) => one.signature === signature && one.outcome === outcome);
  const crashes = crashesIn(responses).filter(
    ({ trial }) => !isListed(trial.signature, trial.outcome),
  );
  const changes = responses.changes.filter(({ crash }) => crash === undefined);
  const properties = [
    ...withTrials(results.target, trials),
    ...crashes.flatMap(({ trial, result }) => (trial.outcome === 'regression' ? [result] : [])),
    ...(options.failsOnChange ? changeResults(changes) : []),
    comparedResult(trials, responses, plans.length, plans.length === given.length),
  ];
  const findings = [...trials, ...crashes.map(({ trial }) => trial)];
  return { properties, baseline: { target: builds.baseline.report, findings, responses: changes } };
}
