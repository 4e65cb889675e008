/** One of the two builds in a comparison, with what it takes to run plans on it. */
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';

import type { TargetReport } from '../../../reports';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { UsageError } from '../../../src/base/runtime/command/usageError';
import type { ProfileName } from '../../stage/workloads/profile';
import { runTest, type MakeCluster } from '../../stage';
import { Executor } from '../execute/executor';
import { survey, type Survey } from './survey';
import { makeTarget, withoutUsers, type TargetChoice } from '../../cluster/targets/makeTarget';

export interface OpenedBuild extends Survey {
  readonly report: TargetReport;
  /** Returns a runner of plans that stops at this signal. It may run a variant of the build. */
  readonly executorUntil: (signal: AbortSignal, variant?: TargetChoice) => Executor;
}

export interface BuildOptions {
  readonly profile: ProfileName;
  readonly directory: string;
  readonly signal: AbortSignal;
}

/** Starts a member to learn what plans may use. @throws the error that keeps it from starting. */
export async function openBuild(choice: TargetChoice, options: BuildOptions): Promise<OpenedBuild> {
  const { directory, signal } = options;
  // Every run on this build adds listeners to the signals.
  setMaxListeners(0, signal);
  const makerOf =
    (target: TargetChoice): MakeCluster =>
    (place, cluster) =>
      makeTarget(withoutUsers(target), place, cluster, signal);
  let report: TargetReport | undefined;
  const run = await runTest(
    {
      name: 'survey',
      promise: 'The store starts',
      needs: [],
      clusterOptions: { memberCount: 1, electionMs: 100, partitions: false },
      seconds: 1,
      tags: ['kubernetes'],
      run: survey,
    },
    {
      ...options,
      makeCluster: makerOf(choice),
      seed: '',
      onTarget: (started) => (report = started),
    },
  );
  if (run.stop !== undefined) throw run.stop.error;
  const { scope, ...store } = run.result;
  const { target: name, how, memberCount } = run.target.description;
  let executorCount = 0;
  return {
    report: report ?? { name, how, memberCount },
    ...run.result,
    executorUntil: (stop, variant = choice) => {
      setMaxListeners(0, stop);
      const place = { directory: join(directory, String(++executorCount)), signal: stop };
      return new Executor({
        ...store,
        ...scope,
        ...place,
        makeCluster: makerOf(variant),
        live: undefined,
      });
    },
  };
}

/** Returns a function that throws a `UsageError` for a baseline that does not start. */
export function blameBaseline(signal: AbortSignal): (error: Error) => never {
  return (error) => {
    if (isInternalError(error) || signal.aborted) throw error;
    throw new UsageError(`--baseline: ${error.message}`);
  };
}
