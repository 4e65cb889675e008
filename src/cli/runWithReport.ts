/**
 * Executes a run and keeps its report files valid from the start, however the run ends.
 *
 * Invariants: `latest` points to this run from the start. Until the run ends, its report says that
 * it has not finished, which also covers a killed run. A failed start or a full disk yields a
 * report with the reason, using reserved disk space. The store's version is recorded early.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { emptyReport } from '../../chaos';
import type { Builds } from '../../chaos/stage/script/control';
import { withScriptRuns } from '../../chaos/stage/script/runScripts';
import {
  commandLineOf,
  overallVerdict,
  withOptions,
  createRunDirectory,
  type CliInvocation,
  type PropertyResult,
  type RunReport,
  type TargetReport,
  writeAmongRuns,
} from '../../reports';
import { maskedResult } from '../../reports/result/maskedResult';
import { notifyRunFinished, type NotifyOptions } from './notify';
import { decideWith, type KnownFile } from './knownOptions';
import type { Shard } from '../base/helpers/shard';
import { maskFilesIn } from '../base/runtime/secretFiles';

export interface ReportedRunPlan {
  readonly title: string;
  /** The command line of the run; the seed is added to it. */
  readonly invocation: CliInvocation;
  readonly seed: string;
  /** The kind of target, to show in the report if no cluster ever starts. */
  readonly target: string;
  /** The stores, for the controls of scripts. Default: those have none. */
  readonly builds?: Builds;
  readonly runsDirectory: string;
  /** The shard that this run executes, if the tests are split across machines. */
  readonly shard?: Shard | undefined;
  /** Where the result is sent, however the run ended. Default: nowhere. */
  readonly announcements?: NotifyOptions | undefined;
  /** The known failures, if any. */
  readonly known?: KnownFile | undefined;
  /** Aborted if the run is interrupted. */
  readonly signal?: AbortSignal;
  /** The time in which the run must end, with the scripts of its findings. Default none. */
  readonly deadlineSeconds?: number | undefined;
  readonly progress?: { update(text: string): void };
  /** Throws if a store is unusable. It is called before the run's directory exists. */
  readonly checkTargets?: () => Promise<void>;
}

export interface FinishedRun {
  readonly report: RunReport;
  readonly directory: string;
}

/** The context that `runWithReport` passes to the run. */
export interface RunContext {
  readonly title: string;
  readonly command: string;
  /** To be called whenever a cluster has started. */
  readonly onTarget: (target: TargetReport) => void;
}

/** Disk space that is reserved at the start, so that a report without histories always fits. */
const RESERVE_BYTES = 2 * 2 ** 20;
const RESERVE_NAME = '.reserve';

function isDiskFull(error: unknown): boolean {
  const { code, cause } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT' || (cause !== undefined && isDiskFull(cause));
}

function incompleteReport(
  { title, target }: ReportedRunPlan,
  command: string,
  reason: string,
): RunReport {
  return {
    ...emptyReport({ title, command }, target, 'not started'),
    properties: [incompleteResult(reason)],
  };
}

function incompleteResult(reason: string): PropertyResult {
  return { id: 'completed', title: 'The run completes', verdict: 'unknown', evidence: {}, reason };
}

/** An interrupted run does not exit with code 0, so no output may call it a pass. */
function withInterruption(report: RunReport, signal: AbortSignal | undefined): RunReport {
  const { properties } = report;
  if (signal?.aborted !== true || overallVerdict(properties) !== 'ok') return report;
  return { ...report, properties: [...properties, incompleteResult('the run was interrupted')] };
}

/** Writes the final report; if the disk is full, without histories and time series. */
function writeFinal(report: RunReport, directory: string): RunReport {
  try {
    writeAmongRuns(report, directory);
    return report;
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    rmSync(join(directory, RESERVE_NAME), { force: true });
    const note = `the disk is full (${(error as Error).message}): charts and series are omitted`;
    const smallReport = { ...report, histories: [], series: [], notes: [...report.notes, note] };
    writeAmongRuns(smallReport, directory);
    return smallReport;
  } finally {
    rmSync(join(directory, RESERVE_NAME), { force: true });
  }
}

/** Whether a refused run must be reported too, or the last result would seem to be current. */
function isAwaited({ runsDirectory, announcements = {} }: ReportedRunPlan): boolean {
  const { webhook, metricsFile, onFinish } = announcements;
  return Boolean(webhook ?? metricsFile ?? onFinish) || existsSync(join(runsDirectory, 'latest'));
}

/**
 * Executes a run and writes its report, adding the seed, times and other facts of the plan.
 * @throws the run's error, after recording it. A full disk is reported as a result instead.
 */
export async function runWithReport(
  plan: ReportedRunPlan,
  run: (directory: string, context: RunContext) => Promise<RunReport>,
): Promise<FinishedRun> {
  const { seed, shard, announcements = {} } = plan;
  const { name: clusterName } = announcements;
  const startedAt = new Date();
  const startedMs = performance.now();
  const invocation = withOptions(plan.invocation, { '--seed': seed });
  const command = commandLineOf(invocation);
  let startedTarget: TargetReport | undefined;
  const targetOf = ({ target }: RunReport): TargetReport =>
    target.version === undefined ? (startedTarget ?? target) : target;
  const withRunInfo = (report: RunReport): RunReport => ({
    ...report,
    command,
    invocation,
    seed,
    startedAt: startedAt.toISOString(),
    seconds: (performance.now() - startedMs) / 1_000,
    target: { ...targetOf(report), ...(clusterName !== undefined && { clusterName }) },
    ...(shard && { shard }),
    ...(plan.signal?.aborted === true && { isInterrupted: true }),
  });
  const refusal = await plan.checkTargets?.().catch((error: Error) => error);
  if (refusal && !isAwaited(plan)) throw refusal;
  const directory = createRunDirectory(plan.runsDirectory, startedAt);
  const pending = incompleteReport(plan, command, 'the run is still in progress, or was killed');
  writeAmongRuns(withRunInfo(pending), directory);
  writeFileSync(join(directory, RESERVE_NAME), Buffer.alloc(RESERVE_BYTES, 1));
  const onTarget = (target: TargetReport): void => {
    // Report the largest cluster started so far as the target: some tests start only one member.
    if (target.version === undefined || target.memberCount <= (startedTarget?.memberCount ?? 0))
      return;
    startedTarget = target;
    try {
      writeAmongRuns(withRunInfo(pending), directory);
    } catch (error) {
      // Ignore a full disk: the final report has reserved space and also records the version.
      if (!isDiskFull(error)) throw error;
    }
  };
  let report: RunReport;
  let failure: Error | undefined;
  try {
    if (refusal) throw refusal;
    const result = await run(directory, { title: plan.title, command, onTarget });
    report = decideWith({ ...result, target: targetOf(result) }, plan.known, plan.signal?.aborted);
    const withScripts = await withScriptRuns(report, {
      builds: plan.builds,
      signal: plan.signal,
      deadlineSeconds: (plan.deadlineSeconds ?? Infinity) - (performance.now() - startedMs) / 1_000,
      onProgress: (text) => plan.progress?.update(`bug reports: ${text}`),
    });
    report = withInterruption(withScripts, plan.signal);
  } catch (error) {
    report = incompleteReport(plan, command, (error as Error).message);
    if (!isDiskFull(error)) failure = error as Error;
  }
  maskFilesIn(directory);
  const finalReport = writeFinal(maskedResult(withRunInfo(report)), directory);
  await notifyRunFinished(finalReport, directory, announcements);
  if (failure !== undefined) throw failure;
  return { report: finalReport, directory };
}
