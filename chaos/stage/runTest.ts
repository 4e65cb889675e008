/**
 * The test runner: creates the cluster for a test, runs the test's script on it and shuts it down.
 * The runner never throws: a test that does not finish is skipped or inconclusive.
 */
import { join } from 'node:path';

import { inconclusive, skipped, type CheckResult } from '../../reports';
import { describeInternalError, isInternalError } from '../../src/base/helpers/internalError';
import type { ChaosResult } from './options';
import { OutOfTime } from '../time/errors';
import { NOT_SENT_BY_KUBERNETES, profiles, type ProfileName } from './workloads/profile';
import { isNotCapable, unsupportedReason, type Cluster } from '../cluster/targets/target';
import type { TargetOptions } from '../cluster/targets/makeTarget';
import { withGracePeriod } from '../time/wait';
import { Unsupported } from './errors';
import type { StageOptions } from './session';
import { Stage } from './stage';
import { hasTag, type ClusterTest, type MakeCluster, type RunSettings } from './test';

export interface RunTestOptions<Earlier = unknown>
  extends Omit<StageOptions, 'name'>, Partial<Omit<RunSettings<Earlier>, 'seed'>> {
  readonly makeCluster: MakeCluster;
}

/** Why a test stopped without a result. */
export interface EarlyStop {
  readonly verdict: 'skipped' | 'unknown';
  readonly reason: string;
  readonly error: Error;
}

/** The outcome of one test. If the test stopped early, `stage` and `target` may be missing. */
export type TestRun<Result> =
  | {
      readonly stop?: undefined;
      readonly target: Cluster;
      readonly stage: Stage;
      readonly result: Result;
    }
  | {
      readonly stop: EarlyStop;
      readonly target: Cluster | undefined;
      readonly stage: Stage | undefined;
    };

/** Time for a stopped test to heal its faults and read back, before its clusters are removed. */
const STOP_GRACE_MS = 11_000;

export function isInProfile(test: Pick<ClusterTest, 'tags'>, profile: ProfileName): boolean {
  return profiles[profile].usesFullApi || hasTag(test, 'kubernetes');
}

function settingsOf<Earlier>(options: RunTestOptions<Earlier>): RunSettings<Earlier> {
  const { seed, seconds = 0, isShort = false, profile = 'etcd', memberCount, point } = options;
  const { planFile, earlier, disk, choice, turn, work } = options;
  const ofSearches = { point, planFile, earlier, disk, choice, turn, work };
  return { seed, seconds, isShort, profile, memberCount, ...ofSearches };
}

export function clusterOptionsOf<Earlier>(
  test: ClusterTest<unknown, Earlier>,
  options: RunTestOptions<Earlier>,
): TargetOptions {
  const { clusterOptions = {} } = test;
  const { memberCount } = options;
  const own =
    typeof clusterOptions === 'function' ? clusterOptions(settingsOf(options)) : clusterOptions;
  return memberCount !== undefined && hasTag(test, 'anySize') ? { ...own, memberCount } : own;
}

export async function runTest<Result, Earlier>(
  test: ClusterTest<Result, Earlier>,
  options: RunTestOptions<Earlier>,
): Promise<TestRun<Result>> {
  const { makeCluster, directory, signal, healLimitMs = test.healLimitMs } = options;
  const settings = settingsOf(options);
  let stages: Stage[] = [];
  let target: Cluster | undefined;
  const openStage = async (
    name: string,
    dir: string | undefined,
    clusterOptions = clusterOptionsOf(test, options),
  ): Promise<Stage> => {
    const made = await makeCluster(dir ?? '', clusterOptions);
    target ??= made;
    const skipReason = unsupportedReason(test.needs, made) ?? test.skipReason?.(made, settings);
    if (skipReason !== undefined) throw new Unsupported(skipReason);
    const stageOptions = { ...options, name, directory: dir, healLimitMs };
    const stage = await Stage.open(made, stageOptions).catch((error: unknown) => {
      // Some limitations of the machine, such as a denied mount, appear only at startup.
      throw isNotCapable(error) ? new Unsupported(error.message, { cause: error }) : error;
    });
    stages.push(stage);
    // A long search uses hundreds of clusters, whose transcripts must not stay in memory.
    const closed = stages.filter(({ isClosed }, i) => isClosed && i > 0);
    await Promise.all(closed.map((one) => one.close()));
    stages = stages.filter((one) => !closed.includes(one));
    return stage;
  };
  const another = (name: string, clusterOptions?: TargetOptions) =>
    openStage(name, directory && join(directory, name), clusterOptions);
  const closeAll = (): Promise<unknown> => Promise.all(stages.map((stage) => stage.close()));
  // A script that only sends requests never sees the signal, but fails once its client is closed.
  const overdue = withGracePeriod(signal, STOP_GRACE_MS);
  const onOverdue = (): void => void closeAll().catch(() => undefined);
  overdue.addEventListener('abort', onOverdue);
  try {
    if (!isInProfile(test, settings.profile)) throw new Unsupported(NOT_SENT_BY_KUBERNETES);
    try {
      const stage = await openStage(test.name, directory);
      return {
        target: stage.target,
        stage,
        result: await test.run(stage, { ...settings, startCluster: another, makeCluster }),
      };
    } finally {
      // The signal outlives this test, and must not keep its stages and their histories in memory.
      overdue.removeEventListener('abort', onOverdue);
      await closeAll();
    }
  } catch (error) {
    const history = directory && stages[0] && join(directory, 'history.jsonl');
    return { target, stage: stages[0], stop: earlyStopOf(error as Error, signal, history) };
  }
}

function earlyStopOf(error: Error, signal: AbortSignal | undefined, history?: string): EarlyStop {
  if (error instanceof Unsupported) {
    return { verdict: 'skipped', reason: `skipped, because ${error.message}`, error };
  }
  const reason = isInternalError(error) ? describeInternalError(error, history) : error.message;
  return { verdict: 'unknown', reason: signal?.aborted ? stopReasonOf(signal) : reason, error };
}

/** Says why a test was stopped from outside. */
export function stopReasonOf({ reason }: AbortSignal): string {
  return reason instanceof OutOfTime ? reason.message : 'interrupted';
}

/** Returns the check result for a test that stopped early. */
export function stoppedResult({ verdict, reason, error }: EarlyStop, title: string): CheckResult {
  const check = { id: 'played', title };
  return verdict === 'skipped' ? skipped(check, error.message) : inconclusive(check, {}, reason);
}

/** Returns the result of a test whose cluster never started. */
export function notRunResult(
  { name, seed }: Pick<StageOptions, 'name' | 'seed'>,
  cluster: Cluster | undefined,
  property: CheckResult,
): ChaosResult {
  const { target = 'none', how = '', memberCount = 0 } = cluster?.description ?? {};
  return {
    name,
    seed,
    startedAt: new Date().toISOString(),
    seconds: 0,
    target: { name: target, how, memberCount },
    properties: [property],
    faults: [],
    series: [],
    notes: [],
    history: { name, history: { meta: { name }, operations: [], faults: [] } },
  };
}
