/** One of the two builds in a comparison, with what it takes to run plans on it. */
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';

import type { TargetReport } from '../../reports';
import { isInternalError } from '../../src/basics/internalError';
import { UsageError } from '../../src/runtime/command/usageError';
import { thisMachine } from '../waits/machine';
import type { ProfileName } from '../workloads/profile';
import { Admission, SAMPLE_MS } from '../schedule/admission';
import { runTest, type MakeCluster } from '../stage';
import { Ground } from '../plans/run/ground';
import { survey, type Survey } from '../plans/draw/survey';
import { makeTarget, withoutUsers, type TargetChoice } from '../targets/makeTarget';
import { pause, settleAll } from '../waits/wait';

export type Side = 'target' | 'baseline';
export type Pair<T> = Readonly<Record<Side, T>>;

export function otherSide(side: Side): Side {
  return side === 'target' ? 'baseline' : 'target';
}

export interface OpenedBuild extends Survey {
  readonly report: TargetReport;
  /** Returns a runner of plans that stops at this signal. It may run a variant of the build. */
  readonly groundUntil: (signal: AbortSignal, variant?: TargetChoice) => Ground;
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
  let groundCount = 0;
  return {
    report: report ?? { name, how, memberCount },
    ...run.result,
    groundUntil: (stop, variant = choice) => {
      setMaxListeners(0, stop);
      const place = { directory: join(directory, String(++groundCount)), signal: stop };
      return new Ground({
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

/** Starts work in the order of arrival, and runs as much at once as the machine has room for. */
export class Turns {
  private readonly admission: Admission;
  private queue: Promise<void> = Promise.resolve();
  private runningCount = 0;
  private workEnd = new AbortController();

  constructor(
    machine = thisMachine(),
    private readonly runningMax = Infinity,
  ) {
    this.admission = new Admission(machine);
  }

  async take<T>(work: () => Promise<T>): Promise<T> {
    await (this.queue = this.queue.then(() => this.admit()));
    try {
      return await work();
    } finally {
      this.runningCount -= 1;
      this.workEnd.abort();
    }
  }

  private async admit(): Promise<void> {
    const hasRoom = (count: number): boolean =>
      count < this.runningMax && this.admission.admitsCase(count);
    while (this.runningCount > 0 && !hasRoom(this.runningCount)) {
      this.workEnd = new AbortController();
      await pause(SAMPLE_MS, this.workEnd.signal);
    }
    this.runningCount += 1;
  }
}

/** Waits for all work, so that no cluster is left behind. Errors after the signal are expected. */
export async function allSettled(
  work: readonly Promise<unknown>[],
  signal: AbortSignal,
): Promise<void> {
  await settleAll(work).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}
