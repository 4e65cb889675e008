/** Turns the workloads of `verify` into jobs, each on a new cluster under faults. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { groupDigits, hasResponse, inconclusive, skipped, type CheckResult } from '../../reports';
import { describeInternalError, isInternalError } from '../../src/basics/internalError';
import { sum } from '../../src/basics/lists';
import { counted } from '../../src/basics/words';
import { faultsFor } from '../faults/faults';
import {
  OPERATIONS_MIN,
  type ChaosOptions,
  type ChaosProgress,
  type ChaosResult,
} from '../options';
import type { Job, Slot } from '../schedule/job';
import type { Scheduler } from '../schedule/scheduler';
import { API_SERVER_TEST_NAME, apiServerTest } from '../apiserver/apiServerTest';
import { describeChaosProgress, runChaos, runUnderFaults } from '../runners/underFaults';
import { TargetError } from '../target';
import { makeTarget } from '../targets/makeTarget';
import { workloads } from '../workloads';
import type { PartOptions } from './options';
import type { RequestsJob } from './requestsJob';

/** The usual time of a workload with counted operations, most of which it waits for elections. */
const COUNTED_SECONDS = 40;
/** The usual time to start, heal, read back and check. The last two grow with the history. */
const OVERHEAD_SECONDS = 8;
const OVERHEAD_SHARE = 0.05;
/** Even a workload whose time the user chose goes on until it has this many responses. */
const TIMED_OPERATIONS_MIN = 200;
/** The default time of the API server test, whose requests to the store cannot be counted. */
const API_SERVER_SECONDS = 30;
/** No more workloads start after this many failed starts. One failure may be a busy machine. */
const START_FAILURES_MAX = 2;

/** Describes the work of a finished workload: `3,030 operations, 10 faults`. */
export function describeWork({ history, faults }: ChaosResult): string {
  const operations = groupDigits(history.history.operations.filter(hasResponse).length);
  return `${operations} operations, ${counted(sum(faults.map(({ count }) => count)), 'fault')}`;
}

export class WorkloadJobs {
  private readonly finished = new Map<string, ChaosResult>();
  private readonly errors = new Map<string, Error>();
  private startFailures = 0;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: PartOptions,
    private readonly requests: RequestsJob,
    after: Job | undefined,
  ) {
    const seconds = this.timedSeconds;
    const jobOf = (name: string, i: number): Job => ({
      name,
      kind: 'generated',
      part: 'workloads',
      isFirstSlice: i === 0,
      seconds: seconds === undefined ? COUNTED_SECONDS : seconds + OVERHEAD_SECONDS,
      isElastic: this.isElastic,
      // This workload must avoid requests that make replicas diverge, or they would hide its bugs.
      after: name === 'compaction' ? (requests.job ?? after) : after,
      run: (slot) => this.run(name, slot),
    });
    scheduler.add(...options.workloads.map(jobOf));
  }

  /** The results of the workloads that ran, in the order of their names. */
  get results(): readonly ChaosResult[] {
    return this.options.workloads.flatMap((name) => this.finished.get(name) ?? []);
  }

  /** The error of the first workload that could not be run, unless it is a bug of ours. */
  get firstError(): Error | undefined {
    return [...this.errors.values()].find((error) => !isInternalError(error));
  }

  /** A result for each workload that could not be run. */
  get notRun(): readonly CheckResult[] {
    const { options, errors, startFailures } = this;
    const missing = options.workloads.filter((name) => !this.finished.has(name));
    return missing.map((name) => {
      const check = { id: `${name}/run`, title: `${name}: the workload under faults` };
      const error = errors.get(name);
      if (error !== undefined) return inconclusive(check, {}, this.describeError(name, error));
      return startFailures >= START_FAILURES_MAX && !options.signal.aborted
        ? skipped(check, `the store failed to start ${startFailures} times`)
        : this.scheduler.leftOutResult(check, `workload ${name}`);
    });
  }

  /** Returns a workload's subdirectory in the run; empty if it is the only workload. */
  subdirectoryOf(name: string): string {
    return this.options.workloads.length === 1 ? '' : name;
  }

  /** Whether the workloads get the spare time of a deadline, which `explore` gets if it runs. */
  private get isElastic(): boolean {
    return this.timedSeconds === undefined && this.options.amounts.cases === 0;
  }

  private get timedSeconds(): number | undefined {
    const { amounts, workloads: names } = this.options;
    return 'seconds' in amounts.workloads ? amounts.workloads.seconds / names.length : undefined;
  }

  private async run(name: string, slot: Slot): Promise<void> {
    const { progress, announce } = this.options;
    if (this.startFailures >= START_FAILURES_MAX) return;
    try {
      const result = await this.runWorkload(name, slot);
      // A workload that was stopped before its cluster had started counts as not run.
      if (slot.signal.aborted && result.history.file === undefined) return;
      this.finished.set(name, result);
      progress.line(`${name}: checked ${describeWork(result)}`);
      announce(name, result.properties);
    } catch (error) {
      this.errors.set(name, error as Error);
      if (error instanceof TargetError) this.startFailures += 1;
      if (isInternalError(error))
        progress.line(`${name}: no verdict. ${this.describeError(name, error as Error)}`);
    }
  }

  private async runWorkload(name: string, slot: Slot): Promise<ChaosResult> {
    const { progress, target, clients, seed, memberCount = 3, onTarget, apiServer } = this.options;
    const { signal, report, deadlineMs } = slot;
    const directory = join(this.options.directory, this.subdirectoryOf(name));
    const cluster = await makeTarget(target, directory, { upgraded: 0, memberCount }, signal);
    const work = {
      faults: faultsFor(cluster),
      seed: `${seed}/${name}`,
      directory,
      clients,
      signal,
      deadlineMs,
      onTarget,
      onNotice: (text: string) => progress.line(`${name}: ${text}`),
    };
    if (name === API_SERVER_TEST_NAME) {
      const seconds = this.timedSeconds ?? Math.max(API_SERVER_SECONDS, slot.secondsLeft() / 2);
      const test = apiServerTest({ ...work, seconds, binary: apiServer! });
      return runUnderFaults(test, cluster, { ...work, onProgress: report });
    }
    const amount = this.amountOf(slot);
    const shareOf = ({ operations, seconds }: ChaosProgress): number =>
      amount.operations ? operations / amount.operations : seconds / amount.seconds!;
    return runChaos({
      ...work,
      ...amount,
      target: cluster,
      workload: workloads[name]!({ isolatesPastReads: this.requests.hasDiverged }),
      onProgress: (state) => report(`${name}: ${describeChaosProgress(state)}`, shareOf(state)),
    });
  }

  private amountOf({ secondsLeft }: Slot): Partial<ChaosOptions> {
    const { workloads: amount } = this.options.amounts;
    if ('seconds' in amount)
      return { seconds: this.timedSeconds, operationsMin: TIMED_OPERATIONS_MIN };
    const overheadSeconds = OVERHEAD_SECONDS + OVERHEAD_SHARE * secondsLeft();
    return {
      operations: amount.count,
      operationsMin: Math.min(amount.count, OPERATIONS_MIN),
      spareSeconds: () => (this.isElastic ? secondsLeft() - overheadSeconds : 0),
    };
  }

  /** Describes an error. An internal one points to the partial history. */
  private describeError(name: string, error: Error): string {
    if (!isInternalError(error)) return error.message;
    const file = join(this.options.directory, this.subdirectoryOf(name), 'history.jsonl');
    return describeInternalError(error, existsSync(file) ? file : undefined);
  }
}
