/** A build of a store. It is the runner's only way to a cluster, so a fake can replace it. */
import type { CheckResult } from '../../reports';
import { API_SERVER_TEST_NAME, apiServerTest } from '../suites/apiserver/apiServerTest';
import { openBuild } from '../plans/search/openBuild';
import { faultsFor } from '../cluster/faults/faults';
import { cacheFileOf } from '../suites/record/stored/cache';
import type { Flaw } from '../cluster/targets/flaws';
import type { RecordedBuild } from '../suites/record/recorder';
import type { ChaosOptions, ChaosResult } from '../stage/options';
import { runScenario, type ScenarioOptions, type ScenarioRun } from '../suites/harness/runScenario';
import type { Scenario } from '../suites/harness/scenario';
import type { runSituation } from '../suites/harness/situationRun';
import { describeChaosProgress, runChaos, runUnderFaults } from '../suites/harness/underFaults';
import { Workers } from '../suites/harness/workers';
import type { Slot } from '../time/schedule/job';
import { checkRequests, type RequestsOptions } from '../suites/searches/requests/requests';
import { hasTag, type MakeCluster } from '../stage';
import { makeTarget, withoutUsers, type TargetChoice } from '../cluster/targets/makeTarget';
import { clustersOf, validateFully, type ValidateOptions } from '../suites/table/validate';
import { workloads } from '../stage/workloads';

export interface WorkloadOptions extends Omit<ChaosOptions, 'target' | 'workload' | 'faults'> {
  /** Default 3. */
  readonly memberCount?: number | undefined;
  /** The path of `kube-apiserver`, for the workload of that name. */
  readonly apiserver?: string | undefined;
  readonly clients: number;
  readonly isolatesPastReads: boolean;
  readonly onTarget: ValidateOptions['onTarget'];
  readonly report: Slot['report'];
}

export interface Build extends RecordedBuild, AsyncDisposable {
  /** Makes all later tests leave these traits out. */
  leaveOut(flaws: readonly Flaw[]): void;
  requests(options: RequestsOptions): Promise<readonly CheckResult[]>;
  workload(name: string, options: WorkloadOptions): Promise<ChaosResult>;
  scenario(scenario: Scenario, options: Omit<ScenarioOptions, 'makeCluster'>): Promise<ScenarioRun>;
  readonly situation: typeof runSituation;
}

export function buildOf(given: TargetChoice, signal: AbortSignal): Build {
  let choice = given;
  // Only workloads and scripted scenarios log in. The other tests manage users themselves.
  const plain = (): TargetChoice => withoutUsers(choice);
  const makerOf =
    (target: TargetChoice): MakeCluster =>
    (directory, cluster) =>
      makeTarget(target, directory, cluster, signal);
  const makeCluster: MakeCluster = (directory, cluster) => makerOf(plain())(directory, cluster);
  const workers = new Workers(choice);
  return {
    choice,
    makeCluster,
    leaveOut: (flaws) => void (workers.target = choice = { ...given, flaws }),
    cacheFile: (profile) => cacheFileOf(given, profile),
    open: (options) => openBuild(choice, options),
    table: async (options) =>
      validateFully({
        ...options,
        ...(await clustersOf(makeCluster, options.directory)),
      }),
    record: (part, recording, context) => part.record(recording, context),
    requests: (options) => checkRequests({ ...options, target: plain() }),
    workload: (name, options) => runWorkload(makerOf(choice), name, options),
    scenario: (scenario, options) => {
      const target = hasTag(scenario.tests[0]!, 'search') ? plain() : choice;
      return runScenario(scenario, { ...options, choice: target, makeCluster: makerOf(target) });
    },
    situation: workers.runSituation,
    [Symbol.asyncDispose]: () => workers[Symbol.asyncDispose](),
  };
}

async function runWorkload(
  makeCluster: MakeCluster,
  name: string,
  { memberCount = 3, apiserver, isolatesPastReads, report, ...options }: WorkloadOptions,
): Promise<ChaosResult> {
  const { directory, operations, seconds = 0 } = options;
  const target = await makeCluster(directory, { upgraded: 0, memberCount });
  const work = { ...options, faults: faultsFor(target) };
  if (name === API_SERVER_TEST_NAME) {
    const test = apiServerTest({ ...work, seconds, binary: apiserver! });
    return runUnderFaults(test, target, { ...work, seconds, onProgress: report });
  }
  return runChaos({
    ...work,
    target,
    workload: workloads[name]!({ isolatesPastReads }),
    onProgress: (state) =>
      report(
        `${name}: ${describeChaosProgress(state)}`,
        operations ? state.operations / operations : state.seconds / seconds,
      ),
  });
}
