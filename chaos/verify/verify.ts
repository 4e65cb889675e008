/**
 * The core of `crucible verify`: queues the jobs of all parts, runs them, and builds the report.
 * After an interrupt or at the deadline, the report has the results so far.
 */
import { closeSync, existsSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import {
  inconclusive,
  requireEvidence,
  skipped,
  type CheckResult,
  type PropertyResult,
  type RunReport,
} from '../../reports';
import { emptyReport, reportOf } from '../report';
import { EarlyScripts } from '../reproduce/runScripts';
import { announcer } from '../schedule/announcer';
import type { Job } from '../schedule/job';
import { Scheduler } from '../schedule/scheduler';
import { hasTag, isInProfile } from '../stage';
import { situations } from '../suite';
import { SituationJobs } from '../runners/runSituations';
import { checkOf, type Situation } from '../runners/situation';
import { Workers } from '../runners/workers';
import { makeTarget, withoutUsers } from '../targets/makeTarget';
import { EXPLORE } from '../searches/explore/explore';
import { isNothing } from './amounts';
import { API } from '../validate/results';
import { ApiJob } from './apiJob';
import { withExplanations } from './explanations';
import { ExploreJob } from './exploreJob';
import type { PartOptions, VerifyOptions } from './options';
import { quickParts, quickReport } from './quick';
import { RequestsJob } from './requestsJob';
import { WorkloadJobs } from './workloadJobs';

const SEED_SECONDS = 0.2;
/** The order of the first slices: by findings per CPU second, as docs/benchmarks.md gives them. */
const parts = [API, 'requests', 'situations', 'workloads', EXPLORE, 'crashes'];

/** @throws the error of the first workload, if the store could not be tested at all. */
export async function verify(request: VerifyOptions, command: string): Promise<RunReport> {
  const { target, progress, signal, deadlineSeconds } = request;
  const { announce = announcer((line) => progress.line(line)) } = request;
  const options = { ...request, announce };
  const scheduler = new Scheduler({
    deadlineSeconds,
    ...(request.isQuick ? { parts: quickParts } : deadlineSeconds !== undefined && { parts }),
    signal,
    isSerial: target.kind === 'endpoints',
    onProgress: (text, lines) => progress.update(text, lines),
    onPartEnd: (part, seconds) => progress.line(`${part}: done at ${Math.round(seconds)} s`),
  });
  const report = await (request.isQuick ? quickReport : fullReport)(scheduler, options, command);
  progress.update('writing the report');
  try {
    joinHistories(report, request.directory);
  } catch (error) {
    // Do not lose the verdicts if history.jsonl cannot be written; each history has its own file.
    return { ...report, notes: [...report.notes, `no history.jsonl: ${(error as Error).message}`] };
  }
  return report;
}

async function fullReport(
  scheduler: Scheduler,
  options: PartOptions,
  command: string,
): Promise<RunReport> {
  const api = new ApiJob(scheduler, options);
  const simulation = queueSimulation(scheduler, options);
  // The simulator blocks this process, so the tests whose clients run here wait for it.
  const requests = new RequestsJob(scheduler, options, api, simulation.job);
  const workloads = new WorkloadJobs(scheduler, options, requests, simulation.job);
  const cases = new ExploreJob(scheduler, options, api, simulation.job);
  await using workers = new Workers(options.target);
  const early = new EarlyScripts(scheduler);
  const situationJobs = queueSituations(scheduler, options, workers, early);
  await scheduler.run();
  const scripts = await situationJobs.outcome();
  const others = requireEvidence([
    simulation.result(),
    ...api.results,
    ...requests.results,
    ...cases.results,
    ...early.attach(scripts.results),
    ...excludedSituations(options),
  ]);
  const { results, firstError } = workloads;
  const hasVerdicts = others.some(({ verdict }) => verdict === 'ok' || verdict === 'fail');
  if (firstError !== undefined && results.length === 0 && !hasVerdicts) throw firstError;
  const { kind } = options.target;
  const heading = { title: `verify ${results[0]?.target.name ?? kind}`, command };
  const how = options.workloads.length === 0 ? 'without workloads' : 'no workload was completed';
  const report = results.length > 0 ? reportOf(results, heading) : emptyReport(heading, kind, how);
  const divergenceNotes =
    requests.hasDiverged && results.some(({ name }) => name === 'compaction')
      ? ['the compaction workload avoided the transactions that make these replicas diverge']
      : [];
  const workNotes = [...divergenceNotes, ...cases.notes, ...scripts.notes];
  return {
    ...report,
    ...(api.table && { api: api.table }),
    faults: [...report.faults, ...cases.faults],
    notes: [...report.notes, ...workNotes],
    workNotes,
    properties: withExplanations(
      rejectionsFirst([...others, ...report.properties, ...workloads.notRun]),
      api.outcomes,
    ),
    histories: results.flatMap(({ name, history: { file, ...history } }) =>
      file === undefined ? [] : [{ ...history, file: join(workloads.subdirectoryOf(name), file) }],
    ),
  };
}

function queueSimulation(
  scheduler: Scheduler,
  options: PartOptions,
): { readonly job?: Job; readonly result: () => CheckResult } {
  const { target, amounts, simulate, announce } = options;
  const amount = amounts.simulation;
  const check = { id: 'simulation', title: 'In simulation, the store keeps every invariant' };
  if (target.kind !== 'reference')
    return { result: () => skipped(check, 'only the reference store can be simulated') };
  if (isNothing(amount)) return { result: () => skipped(check, 'no simulation was requested') };
  let result: CheckResult | undefined;
  const job: Job = {
    name: check.id,
    kind: 'generated',
    seconds: 'count' in amount ? amount.count * SEED_SECONDS : amount.seconds,
    run: async (slot) => {
      result = await simulate(amount, slot);
      announce(check.id, [result]);
    },
  };
  scheduler.add(job);
  return { job, result: () => result ?? scheduler.leftOutResult(check, 'the simulator') };
}

function queueSituations(
  scheduler: Scheduler,
  options: PartOptions,
  workers: Workers,
  early: EarlyScripts,
): SituationJobs {
  const { amounts, signal, progress } = options;
  const target = withoutUsers(options.target);
  return new SituationJobs(scheduler, {
    ...options,
    situations: selectSituations(options),
    seconds: amounts.situations === 'all' ? undefined : amounts.situations.seconds,
    areNamed: options.situations !== undefined,
    directory: join(options.directory, 'situations'),
    runOnce: workers.runSituation,
    makeCluster: (directory, cluster) => makeTarget(target, directory, cluster, signal),
    onNotice: (text) => progress.line(text),
    onFailure: (name, results) => {
      options.announce(name, results);
      if (!options.hasKnownFindings && amounts.situations === 'all') early.queue(results);
    },
  });
}

function selectSituations(options: VerifyOptions): readonly Situation[] {
  const { target, amounts, profile = 'etcd', situations: names } = options;
  if (isNothing(amounts.situations) || target.kind === 'endpoints') return [];
  // With `--auth`, default to the permission tests, since auth makes no difference to the others.
  const hasAuth = 'auth' in target && target.auth === true;
  const isChosen = (test: Situation): boolean =>
    names?.includes(test.name) ?? (!hasAuth || hasTag(test, 'permissions'));
  return situations.filter((test) => isInProfile(test, profile) && isChosen(test));
}

/** A run must not pass without a situation that the user has named. */
function excludedSituations(options: VerifyOptions): readonly CheckResult[] {
  const { target, amounts, profile = 'etcd', situations: names = [] } = options;
  if (isNothing(amounts.situations)) return [];
  const selected = selectSituations(options);
  const reason =
    target.kind === 'endpoints'
      ? 'a situation must start its own cluster'
      : `it is not in the profile ${profile}`;
  return situations
    .filter((test) => names.includes(test.name) && !selected.includes(test))
    .map((test) => ({
      ...inconclusive(checkOf(test), {}, reason),
      notRun: [{ what: test.name, reason }],
    }));
}

/** Moves the checks about rejected requests to the front, so that reports show them first. */
function rejectionsFirst(properties: readonly PropertyResult[]): readonly PropertyResult[] {
  const isRejection = ({ id }: PropertyResult): boolean => /(?:^|\/)refused$/.test(id);
  return [...properties.filter(isRejection), ...properties.filter((other) => !isRejection(other))];
}

/** Concatenates all histories of the run into one file, each after its own meta line. */
function joinHistories(report: RunReport, directory: string): void {
  const joinedPath = join(directory, 'history.jsonl');
  if (existsSync(joinedPath)) return;
  const file = openSync(joinedPath, 'w');
  try {
    for (const { file: part } of report.histories) {
      if (part !== undefined) writeSync(file, readFileSync(join(directory, part)));
    }
  } finally {
    closeSync(file);
  }
}
