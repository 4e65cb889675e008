/**
 * `verify --quick`: the four core tests in about a minute, on any target. Each step has a fixed
 * amount of work, and is skipped with its reason if the target does not allow it.
 */
import { diagnose, groupDigits, overallVerdict, requireEvidence } from '../../reports';
import { verdictLabels } from '../../reports';
import type { PropertyResult, RunReport } from '../../reports';
import { counted, listed } from '../../src/basics/words';
import { faults } from '../faults/faults';
import { OPERATIONS_MIN, type ChaosResult } from '../options';
import { profiles } from '../profile';
import { reportOf } from '../report';
import type { Scheduler } from '../schedule/scheduler';
import { hasTag, isInProfile } from '../stage';
import { situations } from '../suite';
import { CASES_DEFAULT } from '../suite/explore/explore';
import { RANDOM_SEQUENCES } from '../suite/requests/results';
import { quickMemory } from '../suite/resources/memory';
import { queueScenarios } from '../suite/runScenarios';
import { scenarioOf, type Scenario } from '../suite/scenario';
import { needsMinutes } from '../suite/situation';
import { quickLag } from '../suite/snapshots/lag';
import { underFaults } from '../suite/underFaults';
import { TargetError } from '../target';
import { makeTarget } from '../targets/makeTarget';
import { workloads } from '../workloads';
import type { PartOptions } from './options';
import { RequestsJob } from './requestsJob';
import { describeWork } from './workloadJobs';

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
  const { target, signal, progress } = options;
  const requests = new RequestsJob(scheduler, options);
  const scenarioResults = queueScenarios(scheduler, {
    ...options,
    // The longest step starts first.
    scenarios: [quickMemory, killScenario(options), quickLag],
    makeCluster: (place, cluster) => makeTarget(target, place, cluster, signal),
    onNotice: (text) => progress.line(text),
    onScenario: ({ name }, [result]) => options.announce(name, result!.properties),
  });
  await scheduler.run();
  const [memory, kill, lag] = scenarioResults() as [ChaosResult, ChaosResult, ChaosResult];
  const compared = requireEvidence(requests.results);
  const title = `verify ${kill.target.name === 'none' ? target.kind : kill.target.name}`;
  const report = reportOf([kill, lag, memory], { title, command });
  const properties = [...compared, ...report.properties];
  const isStopped = signal.aborted || scheduler.secondsLeft <= 0;
  const hasVerdicts = properties.some(({ verdict }) => verdict === 'ok' || verdict === 'fail');
  if (!hasVerdicts && !isStopped && kill.history.file === undefined)
    throw new TargetError('notReady', kill.properties[0]!.reason!);
  const steps = [
    stepNote('fast-check against the model', compared, { [RANDOM_SEQUENCES]: RANDOM_SEQUENCES }),
    killNote(kill),
    stepNote(
      'a follower lags past the catch-up window and recovers from a snapshot',
      lag.properties,
      {
        'entries behind': 'entries behind',
      },
    ),
    stepNote('bounded memory', memory.properties, {
      'MiB written': 'MiB written',
      'MiB at most': 'MiB of memory at most',
    }),
  ].map((note, i) => `step ${i + 1}, ${note}`);
  return { ...report, properties, notes: [...report.notes, ...steps, fullRunNote(options)] };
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
    counted(scripts.length, 'scripted situation'),
  ];
  const parts = [
    counted(CASES_DEFAULT, 'generated case'),
    counted(profiles[profile].workloads.length, 'longer workload'),
    ...(target.kind === 'endpoints' ? [] : onOwnClusters),
    ...(target.kind === 'reference' ? ['the simulator'] : []),
  ];
  return `A full run, without --quick, adds ${listed(parts)}.`;
}
