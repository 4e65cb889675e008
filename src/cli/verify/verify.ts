/**
 * The core of `crucible verify`. The run directory is tested for write access first. An abort stops
 * the current phase cleanly, marks the rest as skipped, and still writes the report.
 */
import { closeSync, existsSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import {
  NOT_SENT_BY_KUBERNETES,
  profiles,
  reportOf,
  emptyReport,
  withoutUsers,
} from '../../../chaos';
import {
  requireEvidence,
  type CheckResult,
  type PropertyResult,
  type RunReport,
  type TargetReport,
} from '../../../reports';
import { describeInternalError, isInternalError } from '../../basics/internalError';
import {
  runWithReport,
  type FinishedRun,
  type RunContext,
  type ReportedRunPlan,
} from '../runWithReport';
import { checkRequests, type RequestsOptions } from '../../../chaos/suite/requests/requests';
import {
  agreementCheck,
  skippedResults,
  inconclusiveResults,
} from '../../../chaos/suite/requests/results';
import { kubernetesSimulation } from './kubernetesSimulation';
import { simulationCheck, type SimulationBudget } from './simulation';
import { Schedule } from './schedule';
import { selectSituations, situationsPart } from './situationsPart';
import type { SituationsPart, SituationsRequest } from './situationsPart';
import { workloadDirectory, workloadsPart, type WorkloadsPart } from './workloadsPart';

export interface VerifyRequest
  extends SituationsRequest, Omit<ReportedRunPlan, 'title' | 'target' | 'signal'> {
  readonly simulation: SimulationBudget;
  /** Seconds for random requests without faults, each compared with a model; 0 for none. */
  readonly requestSeconds: number;
}

export async function runVerify(request: VerifyRequest): Promise<FinishedRun> {
  const { kind } = request.target;
  const plan = { ...request, title: `verify ${kind}`, target: kind };
  return runWithReport(plan, (directory, context) => verify(request, directory, context));
}

interface PhaseOptions extends VerifyRequest {
  readonly onTarget: (target: TargetReport) => void;
}

async function verify(
  request: VerifyRequest,
  directory: string,
  { command, onTarget }: RunContext,
): Promise<RunReport> {
  const { progress } = request;
  const schedule = scheduleOf(request);
  progress.setSummary(() => schedule.describe());
  const { earlyResults, readsPastApart, results, notRun, notes } = await runParts(
    { ...request, onTarget },
    directory,
    schedule,
  ).finally(() => progress.setSummary(undefined));
  progress.update('writing the report');
  const title = `verify ${results[0]?.target.name ?? request.target.kind}`;
  const report =
    results.length > 0
      ? reportOf(results, { title, command })
      : emptyReport({ title, command }, request.target.kind, noRunReason(request));
  const divergenceNotes =
    readsPastApart && results.some(({ name }) => name === 'compaction')
      ? ['the compaction workload avoided the transactions that make these replicas diverge']
      : [];
  const whole: RunReport = {
    ...report,
    notes: [...report.notes, ...divergenceNotes, ...notes],
    properties: rejectionsFirst([...earlyResults, ...report.properties, ...notRun]),
    histories: results.flatMap(({ name, history }) =>
      history.file === undefined
        ? []
        : [{ ...history, file: join(workloadDirectory(request, name), history.file) }],
    ),
  };
  try {
    joinHistories(whole, directory);
  } catch (error) {
    // Do not lose the verdicts if history.jsonl cannot be written; each history has its own file.
    return { ...whole, notes: [...whole.notes, `no history.jsonl: ${(error as Error).message}`] };
  }
  return whole;
}

function scheduleOf(request: VerifyRequest): Schedule {
  const { target, simulation, situationSeconds, workloads, profile = 'etcd' } = request;
  const isSimulated = target.kind === 'reference' && 'seconds' in simulation;
  return new Schedule({
    simulationSeconds: isSimulated ? simulation.seconds : 0,
    requestSeconds: profiles[profile].usesFullApi ? request.requestSeconds : 0,
    situations: selectSituations(request),
    situationSeconds: situationSeconds === 'all' ? undefined : situationSeconds,
    workloadCount: workloads.length,
    chaosSeconds: request.chaosSeconds,
    endMs: request.endMs,
    fillsTime: request.fitting !== undefined && workloads.length > 0,
  });
}

interface Parts extends WorkloadsPart {
  /** The results of the simulator, the random requests and the situations. */
  readonly earlyResults: readonly CheckResult[];
  /** Whether a request that reads an old revision made the replicas diverge. */
  readonly readsPastApart: boolean;
}

/** Runs the parts in the order that `schedule.ts` describes. */
async function runParts(
  request: PhaseOptions,
  directory: string,
  schedule: Schedule,
): Promise<Parts> {
  const runSimulation = request.profile === 'kubernetes' ? kubernetesSimulation : simulationCheck;
  const simulated = await schedule.simulation.time(() => runSimulation({ ...request, directory }));
  const failure = new AbortController();
  const signal = AbortSignal.any([request.signal, failure.signal]);
  let isAlone = true;
  const { situations } = await startSituations({ ...request, signal }, directory, schedule, () => {
    // While the requests or workloads run, their updates carry the count of the situations.
    if (isAlone) request.progress.update('');
  });
  isAlone = false;
  let areWorkloadsRunning = false;
  const progress: RequestsOptions['progress'] = {
    line: (text) => request.progress.line(text),
    update: (text) => (areWorkloadsRunning ? undefined : request.progress.update(text)),
  };
  const requested = schedule.requests.time(() =>
    requestPhase(request, { directory, signal, progress }),
  );
  try {
    await schedule.untilWorkloads(requested, signal);
    areWorkloadsRunning = true;
    // If a request made the replicas diverge, workloads must avoid it, or it would hide other bugs.
    const pastReadsDiverge = async (): Promise<boolean> =>
      (await requested).some(
        ({ id, verdict }) => verdict === 'fail' && id.startsWith(agreementCheck.id),
      );
    const earlyResults = async (): Promise<readonly CheckResult[]> =>
      requireEvidence([simulated, ...(await requested), ...(await situations).results]);
    const hasVerdicts = async (): Promise<boolean> => (await earlyResults()).some(isConclusive);
    const workloads = await schedule.workloads.time(() =>
      workloadsPart(request, { directory, pastReadsDiverge, hasVerdicts }),
    );
    isAlone = true;
    const notes = [...workloads.notes, ...(await situations).notes];
    const readsPastApart = await pastReadsDiverge();
    return { ...workloads, notes, earlyResults: await earlyResults(), readsPastApart };
  } finally {
    // After an error, all other clusters must be gone before the report is written.
    failure.abort();
    await Promise.all([situations, requested]);
  }
}

/** Starts the situations, and returns once the measured ones are over. */
async function startSituations(
  request: PhaseOptions,
  directory: string,
  schedule: Schedule,
  onProgress: () => void,
): Promise<{ readonly situations: Promise<SituationsPart> }> {
  let onMeasured!: () => void;
  const measured = new Promise<void>((resolve) => (onMeasured = resolve));
  schedule.beginSituations();
  const situations = situationsPart(request, {
    directory,
    onMeasured,
    onProgress: (finished) => {
      schedule.setFinished(finished);
      onProgress();
    },
  }).finally(() => schedule.endSituations());
  await Promise.race([measured, situations]);
  schedule.endMeasured();
  return { situations };
}

function isConclusive({ verdict }: CheckResult): boolean {
  return verdict === 'ok' || verdict === 'fail';
}

/** Moves the checks about rejected requests to the front, so that reports show them first. */
function rejectionsFirst(properties: readonly PropertyResult[]): readonly PropertyResult[] {
  const isRejection = ({ id }: PropertyResult): boolean => /(?:^|\/)refused$/.test(id);
  return [...properties.filter(isRejection), ...properties.filter((other) => !isRejection(other))];
}

async function requestPhase(
  request: PhaseOptions,
  options: Pick<RequestsOptions, 'directory' | 'signal' | 'progress'>,
): Promise<readonly CheckResult[]> {
  if (!profiles[request.profile ?? 'etcd'].usesFullApi)
    return skippedResults(NOT_SENT_BY_KUBERNETES);
  try {
    return await checkRequests({
      ...request,
      ...options,
      target: withoutUsers(request.target),
    });
  } catch (error) {
    // Just report it: if the target cannot start at all, the first workload aborts the run.
    return inconclusiveResults(
      isInternalError(error) ? describeInternalError(error) : (error as Error).message,
    );
  }
}

function noRunReason({ workloads: chosen }: VerifyRequest): string {
  return chosen.length === 0 ? 'without workloads' : 'no workload was completed';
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
