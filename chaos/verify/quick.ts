/**
 * `verify --quick`: the four core tests, the conformance table and some generated cases, in about a
 * minute. Each step has a fixed amount of work, and is skipped if the target does not allow it.
 */
import {
  diagnose,
  groupDigits,
  overallVerdict,
  requireEvidence,
  verdictLabels,
  type PropertyResult,
  type RunReport,
} from '../../reports';
import { counted, listed } from '../../src/basics/words';
import { faults } from '../faults/faults';
import { OPERATIONS_MIN, type ChaosResult } from '../options';
import { profiles } from '../profile';
import { emptyReport, reportOf } from '../report';
import type { Scheduler } from '../schedule/scheduler';
import { hasTag, isInProfile } from '../stage';
import { situations } from '../suite';
import { CASES_DEFAULT, EXPLORE } from '../searches/explore/explore';
import { RANDOM_SEQUENCES } from '../searches/requests/part';
import { quickMemory } from '../suite/resources/memory';
import { queueScenarios } from '../runners/runScenarios';
import { scenarioOf, type Scenario } from '../runners/scenario';
import { needsMinutes } from '../runners/situation';
import { quickLag } from '../suite/snapshots/lag';
import { underFaults } from '../runners/underFaults';
import { TargetError } from '../target';
import { makeTarget } from '../targets/makeTarget';
import { workloads } from '../workloads';
import { API } from '../validate/results';
import { ApiJob } from './apiJob';
import { withExplanations } from './explanations';
import { ExploreJob } from './exploreJob';
import type { PartOptions } from './options';
import { RequestsJob } from './requestsJob';
import { describeWork } from './workloadJobs';

export const quickSteps = ['requests', 'kill', 'lag', 'memory', EXPLORE, API];
/** The order in which the steps start. */
export const quickParts = [API, 'requests', EXPLORE, 'kill', 'memory', 'lag'];

/** The fixed requests, which find most crashes, cost more than these drawn ones. */
const quickAmounts = { cases: 5, requests: { count: 15 } };

const LAG_TITLE = 'a follower lags past the catch-up window and recovers from a snapshot';
const memoryLabels = { 'MiB written': 'MiB written', 'MiB at most': 'MiB of memory at most' };

function killScenario({ profile = 'etcd', clients }: PartOptions): Scenario {
  return scenarioOf({
    name: 'kill',
    promise: 'The history is linearizable, and no acknowledged write is lost when members die',
    needs: [],
    clusterOptions: { upgraded: 0, partitions: false },
    seconds: 15,
    tags: ['kubernetes', 'anySize'],
    run: (stage) =>
      underFaults(stage, {
        workload: workloads[profiles[profile].workloads[0]]!(),
        faults: [faults.kill('leader'), faults.kill('follower'), faults.kill('all')],
        operations: OPERATIONS_MIN,
        clients,
      }),
  });
}

/** @throws TargetError if the store could not be started. */
export async function quickReport(
  scheduler: Scheduler,
  options: PartOptions,
  command: string,
): Promise<RunReport> {
  const { target, signal, progress, steps = quickSteps } = options;
  const api = new ApiJob(scheduler, { ...options, hasTable: steps.includes(API) });
  const short = { ...options, amounts: { ...options.amounts, ...quickAmounts } };
  const requests = steps.includes('requests') ? new RequestsJob(scheduler, short, api) : undefined;
  const cases = steps.includes(EXPLORE) ? new ExploreJob(scheduler, short, api) : undefined;
  const all = Object.entries({ memory: quickMemory, kill: killScenario(options), lag: quickLag });
  const selected = all.filter(([name]) => steps.includes(name));
  const scenarioResults = queueScenarios(scheduler, {
    ...options,
    scenarios: selected.map(([, scenario]) => scenario),
    makeCluster: (place, cluster) => makeTarget(target, place, cluster, signal),
    onNotice: (text) => progress.line(text),
    onScenario: ({ name }, [result]) => options.announce(name, result!.properties),
  });
  await scheduler.run();
  const { memory, kill, lag } = Object.fromEntries(
    scenarioResults().map((result, i) => [selected[i]![0], result]),
  );
  const results = [kill, lag, memory].filter((result) => result !== undefined);
  const compared = requireEvidence(requests?.results ?? []);
  const { name = 'none' } = results[0]?.target ?? {};
  const title = `verify ${name === 'none' ? target.kind : name}`;
  const heading = { title, command, isNested: true };
  const report =
    results.length > 0
      ? reportOf(results, heading)
      : emptyReport(heading, target.kind, 'without workloads');
  const generated = requireEvidence(cases?.results ?? []);
  const properties = [
    ...requireEvidence(api.results),
    ...compared,
    ...report.properties,
    ...generated,
  ];
  const isStopped = signal.aborted || scheduler.secondsLeft <= 0;
  const hasVerdicts = properties.some(({ verdict }) => verdict === 'ok' || verdict === 'fail');
  if (!hasVerdicts && !isStopped && kill && kill.history.file === undefined)
    throw new TargetError('notReady', kill.properties[0]!.reason!);
  const notes = [
    requests &&
      stepNote('fast-check against the model', compared, { [RANDOM_SEQUENCES]: RANDOM_SEQUENCES }),
    kill && killNote(kill),
    lag && stepNote(LAG_TITLE, lag.properties, { 'entries behind': 'entries behind' }),
    memory && stepNote('bounded memory', memory.properties, memoryLabels),
    cases && stepNote('generated cases with faults', generated, { cases: 'cases' }),
  ].flatMap((note, i) => (note ? `step ${i + 1}, ${note}` : []));
  const allNotes = [...report.notes, ...notes, fullRunNote(options)];
  return {
    ...report,
    ...(api.table && { api: api.table }),
    properties: withExplanations(properties, api.outcomes),
    notes: allNotes,
    workNotes: notes,
  };
}

/** Describes a step by its verdict and by the counts of its evidence that have a label. */
function stepNote(
  title: string,
  results: readonly PropertyResult[],
  labels: Readonly<Record<string, string>>,
): string {
  if (results.every(({ verdict }) => verdict === 'skipped'))
    return `${title}: ${results[0]!.reason}`;
  const counts = Object.entries(labels).flatMap(([name, label]) => {
    const count = Math.max(0, ...results.map(({ evidence }) => evidence.counts?.[name] ?? 0));
    return count === 0 ? [] : `${groupDigits(count)} ${label}`;
  });
  // A step has several checks, so a failure must say which defect it found.
  const [worst] = diagnose({ properties: results });
  const finding = worst === undefined ? '' : ` (${worst.finding.title})`;
  return `${title}: ${[verdictLabels[overallVerdict(results)] + finding, ...counts].join(', ')}`;
}

function killNote(result: ChaosResult): string {
  const isSkipped = result.history.file !== undefined && result.faults.length === 0;
  const title = isSkipped
    ? 'checks of a concurrent history, without kills on this target'
    : 'kills, with checks of linearizability and watches';
  return `${stepNote(title, result.properties, {})}, ${describeWork(result)}`;
}

function fullRunNote({ target, profile = 'etcd' }: PartOptions): string {
  const scripts = situations.filter(
    (test) => isInProfile(test, profile) && !needsMinutes(test) && !hasTag(test, 'search'),
  );
  const onOwnClusters = [
    'partitions and pauses',
    'crashes at file system calls',
    counted(scripts.length, 'situation'),
  ];
  const parts = [
    counted(CASES_DEFAULT - quickAmounts.cases, 'more generated case'),
    counted(profiles[profile].workloads.length, 'longer workload'),
    ...(target.kind === 'endpoints' ? [] : onOwnClusters),
    ...(target.kind === 'reference' ? ['the simulator'] : []),
  ];
  return `--quick left out ${listed(parts)}.`;
}
