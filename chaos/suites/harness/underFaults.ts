/**
 * Runs a workload while the nemesis injects random faults one at a time, then reads everything back
 * and checks the history. An interruption stops the workload, but not the checks.
 */
import { asInconclusive, groupDigits, skipped, type CheckResult } from '../../../reports';
import { listed } from '../../../src/base/helpers/words';
import { trustsProgress } from '../../../src/etcd/kubernetes';
import { skippedFaults } from '../../stage/checks/checkChaosRun';
import { missingCapabilities, type Fault } from '../../cluster/faults/fault';
import type { NemesisPlanOptions } from '../../cluster/faults/nemesis';
import type { ChaosOptions, ChaosProgress, ChaosResult } from '../../stage/options';
import {
  notRunResult,
  runTest,
  stopReasonOf,
  type Clients,
  type ClusterTest,
  type RunTestOptions,
  type Stage,
} from '../../stage';
import { TargetError, type Cluster } from '../../cluster/targets/target';
import { pause } from '../../time/wait';
import { Quota } from '../../stage/workloads/clients/quota';
import { Supervision } from './supervision';

/** Fault-free time after the last fault, since its damage may show only later. */
const SETTLE_MS = 1_000;
const PROGRESS_INTERVAL_MS = 250;
/** The mean duration of a fault when the operations are counted: two elections. */
const HOLD_MS = 2_000;
/** Some faults of one member stop the whole store, so the wait for its responses has a limit. */
const EXTRA_HOLD_MS_MAX = 3_000;
/** Bounds a store that responds just often enough not to count as hung. */
const COUNTED_WORK_MS_MAX = 900_000;
/** How long after its time a timed run waits for its first fault. */
const OVERTIME_MS = 60_000;
const TIMER_MS_MAX = 2 ** 31 - 1;

type Work = Omit<ChaosOptions, 'target' | 'seed' | 'directory'>;

/**
 * Runs one workload on a target. Defects of the store are in the result, and are never thrown.
 * @throws TargetError if the cluster cannot be started, or a file system error.
 */
export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  const { workload, name = workload.name } = options;
  const test: ClusterTest<readonly CheckResult[]> = {
    name,
    promise: workload.property,
    needs: workload.needs,
    seconds: options.seconds ?? 0,
    run: (stage) => underFaults(stage, options),
  };
  options.onProgress?.({ phase: 'starting', seconds: 0, operations: 0 });
  return runUnderFaults(test, options.target, { ...options, seconds: 0, onProgress: undefined });
}

/** Like `runChaos`, but for any test in place of a workload. */
export async function runUnderFaults<Earlier>(
  test: ClusterTest<readonly CheckResult[], Earlier>,
  target: Cluster,
  options: Omit<RunTestOptions<Earlier>, 'makeCluster'>,
): Promise<ChaosResult> {
  const run = await runTest(test, { ...options, makeCluster: () => Promise.resolve(target) });
  if (run.stop === undefined) return run.stage.result(run.result);
  const { error, verdict } = run.stop;
  const isAborted = error instanceof TargetError && error.code === 'aborted';
  if (verdict !== 'skipped' && !isAborted) throw error;
  const reason = isAborted ? 'the run was stopped before the cluster was ready' : error.message;
  return notRunResult(
    { name: test.name, seed: options.seed },
    target,
    skipped({ id: 'linearizable', title: test.promise }, reason),
  );
}

export function describeChaosProgress({
  phase,
  seconds,
  operations,
  fault,
}: ChaosProgress): string {
  const faultText = fault === undefined ? '' : `, ${fault}`;
  return `${phase}, ${seconds.toFixed(0)} s, ${groupDigits(operations)} operations${faultText}`;
}

/** Runs the workload under faults, then stops the cluster so that the checker has all the CPU. */
export async function underFaults(stage: Stage, work: Work): Promise<readonly CheckResult[]> {
  const {
    workload,
    faults,
    onProgress = (now) =>
      stage.progress(
        describeChaosProgress(now),
        work.operations && now.operations / work.operations,
      ),
  } = work;
  using quota = new Quota();
  const clients = stage.clients(workload, { ...work, isAlone: true, quota });
  const report: Report = (phase, fault) => {
    const { seconds } = clients;
    onProgress({ phase, seconds, operations: quota.answered, ...(fault && { fault }) });
  };
  const stopSignals = [stage.signal, stage.cluster.part?.spent, clients.liveness.silenceSignal];
  const signal = AbortSignal.any(stopSignals.filter((one) => one !== undefined));
  signal.addEventListener('abort', () => quota[Symbol.dispose]());
  if (signal.aborted) quota[Symbol.dispose]();
  await clients.scope();
  const possible = faults.filter((kind) => missingCapabilities(kind, stage.target).length === 0);
  using supervision = new Supervision(stage, clients.liveness, signal);
  const supervised = { ...work, faults: possible, quota, signal, supervision };
  await injectFaults(stage, clients, supervised, report);
  const cause = signal.reason as Error | undefined;
  const stopReason = stage.signal.aborted ? stopReasonOf(stage.signal) : cause?.message;
  if (stopReason !== undefined) {
    const after = `after ${clients.seconds.toFixed(1)} s of work`;
    stage.notes.push(`${stage.options.name} was stopped early, ${after}: ${stopReason}`);
  }
  report('reading back');
  await clients.finish();
  if (workload.demands !== undefined && !stage.signal.aborted) await noteVersion(stage);
  await stage.close();
  report('judging');
  const skippedChecks = skippedFaults(
    { target: stage.target, faults },
    stage.faults.unsupportedFaults,
  );
  const missing = missingWork(stage, { ...work, faults: possible }, quota.answered);
  const results = supervision.withHang(await clients.properties(faults));
  return [...withoutPasses(results, missing, stopReason), ...skippedChecks];
}

/** Says which part of its minimum work a run did not do; undefined if it did all of it. */
function missingWork({ faults }: Stage, work: Work, answered: number): string | undefined {
  const { operations, operationsMin = operations ?? 0 } = work;
  if (answered < operationsMin) {
    const counts = `${groupDigits(answered)} of the ${groupDigits(operationsMin)} operations`;
    return `only ${counts} that a pass needs got a response`;
  }
  const wasTried = ({ name }: Fault): boolean =>
    faults.counts.has(name) ||
    faults.unsupportedFaults.has(name) ||
    faults.ineffectiveFaults.includes(name);
  const untried = work.faults.filter((fault) => !wasTried(fault)).map(({ name }) => name);
  // A run whose time the user chose needs one fault, and not every kind.
  const isTimedAndTested = operations === undefined && (faults.count > 0 || operationsMin === 0);
  if (untried.length === 0 || isTimedAndTested) return undefined;
  return `the run ended before these faults: ${listed(untried, 3)}`;
}

/** Makes the passes inconclusive. If a failure ended the run, they count as its symptoms. */
function withoutPasses(
  results: readonly CheckResult[],
  missing: string | undefined,
  stopReason: string | undefined,
): readonly CheckResult[] {
  if (missing === undefined) return results;
  const cause = results.find(
    (result) =>
      result.verdict === 'fail' &&
      result.symptomOf === undefined &&
      ['alive', 'available', 'recovers', 'responsive'].includes(result.id),
  );
  // More time would not help a store that has failed, so the deadline is then left out.
  const reason = [missing, cause?.reason ?? stopReason].filter(Boolean).join('; ');
  return results.map((result) =>
    result.verdict === 'ok'
      ? { ...asInconclusive(result, reason), ...(cause && { symptomOf: cause.id }) }
      : result,
  );
}

interface SupervisedWork extends Work {
  readonly signal: AbortSignal;
  readonly quota: Quota;
  readonly supervision: Supervision;
}

type Report = (phase: ChaosProgress['phase'], fault?: string) => void;

/** Injects faults until the work is done and the time is up, or until `signal` aborts. */
async function injectFaults(
  stage: Stage,
  { liveness }: Clients,
  work: SupervisedWork,
  report: Report,
): Promise<void> {
  const { faults, quota, supervision, seconds, operations, spareSeconds = () => 0 } = work;
  // A timed run on a slow machine goes on, without faults, until it has enough for a verdict.
  const required = operations ?? work.operationsMin ?? 0;
  const startMs = performance.now();
  const timeIsUp = new AbortController();
  const tooLong = new AbortController();
  const signal = AbortSignal.any([work.signal, (operations ? tooLong : timeIsUp).signal]);
  const isPaced = seconds === undefined && faults.length > 0;
  // The last share follows the last fault.
  const share = Math.floor((operations ?? 0) / (faults.length + 1));
  let fault: string | undefined;
  // A verdict also needs a fault, which may not have begun when a short time is up.
  let overtimeMs = operations === undefined && required > 0 && faults.length > 0 ? OVERTIME_MS : 0;
  const checkTime = (): void => {
    const elapsedMs = performance.now() - startMs;
    if (elapsedMs >= (seconds ?? 0) * 1_000 + overtimeMs && spareSeconds() <= 0) timeIsUp.abort();
    if (elapsedMs > COUNTED_WORK_MS_MAX && quota.answered < required) tooLong.abort();
  };
  const progress = setInterval(() => {
    checkTime();
    if (quota.isIdle) liveness.onIdle();
    supervision.inspectIfSuspicious(quota);
    if (tooLong.signal.aborted) quota[Symbol.dispose]();
    report(signal.aborted && faults.length > 0 ? 'healing' : 'working', fault);
  }, PROGRESS_INTERVAL_MS);
  checkTime();
  const isExact = seconds === undefined && timeIsUp.signal.aborted;
  if (!isPaced) quota.allow(isExact ? (operations ?? 0) : Infinity);
  try {
    await stage.faults.atRandom({
      ...work,
      ...faultTimes(work),
      signal,
      spareTime: timeIsUp.signal,
      hung: liveness.silenceSignal,
      beforeFault: async () => {
        // The next kill would restart a member that hangs, and hide the hang.
        await supervision.inspect();
        if (isPaced) await quota.beginShare(share);
        await supervision.beforeFault();
      },
      beforeHeal: async ({ length }) => {
        if (isPaced && 2 * length < stage.names.length) await untilServed(quota, signal);
      },
      onFault: ({ name }, members, phase) => {
        fault = phase === 'inject' ? `${name} (${members.join(', ')})` : undefined;
        overtimeMs = 0;
        supervision.onFault(phase === 'inject');
      },
    });
    // The fault phase is over, so timeouts now count as failures even if healing failed.
    liveness.end();
    if (isPaced) await quota.beginShare(share);
    // Wait out the remaining time: the faults may end early, or there may be none.
    if (!isPaced) await pause(TIMER_MS_MAX, AbortSignal.any([signal, timeIsUp.signal]));
    await pause(SETTLE_MS, stage.signal);
    quota.allow(required);
    await quota.untilAnswered(required);
  } finally {
    clearInterval(progress);
    supervision.onEnd(quota);
    await supervision.beforeFault();
  }
}

/** Gives the other members time to elect a leader and serve, also where that takes longer. */
async function untilServed(quota: Quota, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + EXTRA_HOLD_MS_MAX;
  while (!quota.hasProgressed && !signal.aborted && performance.now() < endMs)
    await pause(PROGRESS_INTERVAL_MS, signal);
}

/** Returns the durations from which the faults are planned. */
function faultTimes({ faults, seconds, operations }: Work): Omit<NemesisPlanOptions, 'random'> {
  if (seconds === undefined) {
    const times = { quietMs: 0, holdMs: HOLD_MS, totalMs: faults.length * HOLD_MS };
    return { faults, ...times, hasWholeRounds: true };
  }
  if (operations === undefined) return { faults, totalMs: Math.round(seconds * 1_000) };
  // A plan that must be completed leaves half of the time for the recoveries.
  return { faults, totalMs: Math.round(seconds * 500), hasWholeRounds: true };
}

async function noteVersion({ cluster, notes, names }: Stage): Promise<void> {
  const { version } = await cluster.status(names[0]!).catch(() => ({ version: '' }));
  if (version === '' || trustsProgress(version)) return;
  notes.push(
    `Kubernetes distrusts watch progress in ${version}, so consistent lists bypass its cache`,
  );
}
