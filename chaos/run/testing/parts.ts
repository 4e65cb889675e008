/** Runs single parts of a run, for tests that bring their own clusters or amounts of work. */
import type { CheckResult, RunReport } from '../../../reports';
import { thisMachine } from '../../time/machine';
import type { ChaosResult } from '../../stage/options';
import { runScenario, type ScenarioOptions } from '../../suites/harness/runScenario';
import { SituationJobs, type SituationsOptions } from '../../suites/harness/runSituations';
import type { Scenario } from '../../suites/harness/scenario';
import { Scheduler } from '../../time/schedule/scheduler';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import { buildOf, type Build } from '../build';
import { scenarioTest } from '../kinds/scenarios';
import { workloadTest } from '../kinds/workloads';
import { run } from '../run';
import type { Suite } from '../select';
import { runTests, silence, type Settings, type Test } from '../test';

const usual = { profile: 'etcd', signal: new AbortController().signal } as const;
const quietly = { progress: silence, machine: thisMachine(), command: '' };

export async function runSituations(options: SituationsOptions): Promise<readonly CheckResult[]> {
  const scheduler = new Scheduler({ signal: options.signal });
  const jobs = new SituationJobs(scheduler, options);
  await scheduler.run();
  return (await jobs.outcome()).results;
}

export async function runScenarioList({
  deadlineSeconds,
  kind = 'etcd',
  ...options
}: ScenarioOptions & {
  scenarios: readonly Scenario[];
  deadlineSeconds?: number;
  kind?: TargetChoice['kind'];
}): Promise<readonly ChaosResult[]> {
  const scenario: Build['scenario'] = (one, own) => runScenario(one, { ...options, ...own });
  const build = { choice: { kind }, scenario } as Build;
  const tests = options.scenarios.map((one) => scenarioTest(one, { seconds: 0, ...options }));
  const settings = { ...usual, ...options, signal: options.signal ?? usual.signal };
  const session = { ...quietly, build, settings, deadlineSeconds };
  return (await runTests({ tests, isSerial: true }, session)).flatMap(({ runs }) => runs!);
}

export function workloadTests(names: readonly string[], count: number, clients: number): Test[] {
  const load = { amount: { count }, clients, isElastic: false, isFirstSlice: true, isNested: true };
  return names.map((name) => workloadTest(name, load));
}

/** Runs some tests as a full run of `verify` would. */
export async function runSuite(
  suite: Partial<Suite> & Pick<Suite, 'tests'>,
  { target }: { target: TargetChoice },
  settings: Partial<Settings> & Pick<Settings, 'seed' | 'directory'>,
): Promise<RunReport> {
  await using build = buildOf(target, usual.signal);
  return await run(
    { preset: 'full', isNested: true, hasLongTests: false, ...suite },
    {
      ...quietly,
      build,
      settings: { ...usual, ...settings },
    },
  );
}
