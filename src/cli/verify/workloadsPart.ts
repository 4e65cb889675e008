/**
 * Runs the workloads of `verify` in sequence, each on a new cluster under faults. A store that
 * repeatedly fails to start is skipped, and one that stopped responding gets shorter timeouts.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  apiServerTest,
  API_SERVER_TEST_NAME,
  describeChaosProgress,
  faultsFor,
  makeTarget,
  runUnderFaults,
  runChaos,
  TargetError,
  workloads,
  type ChaosResult,
} from '../../../chaos';
import { inconclusive, asInconclusive, skipped } from '../../../reports';
import type { CheckResult, TargetReport } from '../../../reports';
import { describeInternalError, isInternalError } from '../../basics/internalError';
import { counted } from '../../basics/words';
import type { ProgressLine } from '../../runtime/command/progress';
import { UsageError } from '../../runtime/command/usageError';
import type { TargetOption } from './target';
import { WorkloadShares, type WorkloadTimes } from './workloadShares';

export interface WorkloadsRequest extends WorkloadTimes {
  readonly target: TargetOption;
  readonly clients: number;
  /** Number of members. Default 3. */
  readonly memberCount?: number | undefined;
  /** Path of the `kube-apiserver` binary for the `apiserver` workload. */
  readonly apiServer?: string | undefined;
  readonly seed: string;
  readonly progress: ProgressLine;
  readonly signal: AbortSignal;
  readonly onTarget?: (target: TargetReport) => void;
}

export interface WorkloadsPart {
  readonly results: readonly ChaosResult[];
  /** A result for each workload that could not be run. */
  readonly notRun: readonly CheckResult[];
  readonly notes: readonly string[];
}

export interface WorkloadsOptions {
  readonly directory: string;
  /** Waits for the random requests, and returns whether the replicas diverged under them. */
  readonly pastReadsDiverge: () => Promise<boolean>;
  /** Whether other parts of `verify` have results; if so, an error here must not lose them. */
  readonly hasVerdicts: () => Promise<boolean>;
}

/** The store could not be started. */
class StoreStartError extends UsageError {}

/** Skip the workloads after this many failed starts. A single failure may be a busy machine. */
const START_FAILURES_MAX = 2;

export async function workloadsPart(
  request: WorkloadsRequest,
  { directory, pastReadsDiverge, hasVerdicts }: WorkloadsOptions,
): Promise<WorkloadsPart> {
  const results: ChaosResult[] = [];
  const notRun: CheckResult[] = [];
  let hungIn: string | undefined;
  let startFailures = 0;
  const leftOut: string[] = [];
  const shares = new WorkloadShares(request);
  for (const [index, name] of request.workloads.entries()) {
    // After an abort, still start the first workload: it stops at once, but records the target.
    if (request.signal.aborted && results.length + notRun.length > 0) {
      notRun.push(skipped(placeholder(name), 'the run was interrupted'));
      continue;
    }
    if (startFailures >= START_FAILURES_MAX) {
      notRun.push(skipped(placeholder(name), `the store failed to start ${startFailures} times`));
      continue;
    }
    // Only this workload reads old revisions, so the others need not wait for the requests.
    const isolatesPastReads = name === 'compaction' && (await pastReadsDiverge());
    const seconds = shares.next(index);
    if (seconds === undefined) {
      notRun.push(skipped(placeholder(name), 'more time is needed (--minutes, --workload)'));
      leftOut.push(name);
      continue;
    }
    try {
      const state: RunState = { directory, isolatesPastReads, hungIn, seconds };
      const result = await runWorkload(request, name, state);
      results.push(result);
      if (wasUnresponsive(result)) hungIn ??= name;
    } catch (error) {
      if (isInternalError(error)) {
        notRun.push(internalErrorOf(request, name, directory, error));
        continue;
      }
      const isFirst = results.length === 0 && notRun.length === 0;
      if (isFirst && !(await hasVerdicts())) throw error;
      if (error instanceof StoreStartError) startFailures += 1;
      notRun.push(inconclusive(placeholder(name), {}, (error as Error).message));
    }
  }
  const note =
    `No time for ${counted(leftOut.length, 'workload')}. ` +
    `Use more --minutes, or --workload ${leftOut.join(',')}.`;
  return { results, notRun, notes: leftOut.length > 0 ? [note] : [] };
}

interface RunState {
  readonly directory: string;
  readonly isolatesPastReads: boolean;
  /** The workload in which the store stopped responding. */
  readonly hungIn: string | undefined;
  readonly seconds: number;
}

/** Recovery timeout for a store that has already stopped responding once. */
const SILENT_HEAL_LIMIT_MS = 10_000;

/** Whether no member responded at the end of the workload, even after the full timeout. */
function wasUnresponsive({ properties }: ChaosResult): boolean {
  const { evidence, verdict } = properties.find(({ id }) => id === 'available') ?? {};
  return verdict === 'fail' && evidence?.counts?.['answered'] === 0;
}

/** Downgrades availability failures to inconclusive, for runs with a shortened timeout. */
function downgradeTimeouts(result: ChaosResult, hungIn: string): ChaosResult {
  const properties = result.properties.map((result): CheckResult => {
    if (result.verdict !== 'fail' || !/^(?:available|recovers)$/.test(result.id)) return result;
    const note = `the timeout was shortened because the store stopped responding in ${hungIn}`;
    return asInconclusive(result, `${result.reason}; ${note}`);
  });
  return { ...result, properties };
}

async function runWorkload(
  request: WorkloadsRequest,
  name: string,
  { directory, isolatesPastReads, hungIn, seconds }: RunState,
): Promise<ChaosResult> {
  const { progress, target, signal, clients, seed, memberCount = 3 } = request;
  const runDirectory = join(directory, workloadDirectory(request, name));
  try {
    const cluster = await makeTarget(target, runDirectory, { upgraded: 0, memberCount }, signal);
    const work = {
      faults: faultsFor(cluster),
      seconds,
      seed: `${seed}/${name}`,
      directory: runDirectory,
      clients,
      signal,
      onTarget: request.onTarget,
      onNotice: (text: string) => progress.line(`${name}: ${text}`),
      ...(hungIn === undefined ? {} : { healLimitMs: SILENT_HEAL_LIMIT_MS }),
    };
    const result =
      name === API_SERVER_TEST_NAME
        ? await runUnderFaults(apiServerTest({ ...work, binary: request.apiServer! }), cluster, {
            ...work,
            onProgress: (text) => progress.update(text),
          })
        : await runChaos({
            ...work,
            target: cluster,
            workload: workloads[name]!({ isolatesPastReads }),
            onProgress: (state) => progress.update(`${name}: ${describeChaosProgress(state)}`),
          });
    const count = result.history.history.operations.length;
    const faults = result.faults.reduce((sum, kind) => sum + kind.count, 0);
    progress.line(`${name}: ${counted(count, 'operation')}, ${counted(faults, 'fault')}, checked`);
    return hungIn === undefined ? result : downgradeTimeouts(result, hungIn);
  } catch (error) {
    if (error instanceof TargetError) throw new StoreStartError(error.message);
    throw error;
  }
}

/** Returns a workload's subdirectory in the run; empty if it is the only workload. */
export function workloadDirectory(request: WorkloadsRequest, name: string): string {
  return request.workloads.length === 1 ? '' : name;
}

/** A placeholder check for a workload that has no results. */
function placeholder(name: string): Pick<CheckResult, 'id' | 'title'> {
  return { id: `${name}/run`, title: `${name}: the workload under faults` };
}

/** Turns an internal error into an inconclusive result that points to the partial history. */
function internalErrorOf(
  request: WorkloadsRequest,
  name: string,
  directory: string,
  error: unknown,
): CheckResult {
  const file = join(directory, workloadDirectory(request, name), 'history.jsonl');
  const reason = describeInternalError(error, existsSync(file) ? file : undefined);
  request.progress.line(`${name}: no verdict. ${reason}`);
  return inconclusive(placeholder(name), {}, reason);
}
