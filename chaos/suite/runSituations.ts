/**
 * Runs situations (short, targeted tests), each on its own cluster. Those tagged `measured` run
 * first and alone. The others run side by side, as many as the CPUs allow (`admission.ts`).
 */
import { join } from 'node:path';

import { skipped, type CheckResult } from '../../reports';
import { counted } from '../../src/basics/words';
import { clusterOptionsOf, type RunTestOptions } from '../stage';
import { unsupportedReason, type Cluster } from '../target';
import { pause } from '../wait';
import { Admission, SAMPLE_MS } from './admission';
import type { Situation } from './situation';
import { hasFailed, isInconclusive, situationResults } from './situationResults';
import { runSituation, type SituationRun } from './situationRun';
import { isMeasured, prioritiesOf, secondsOf, startOrder, type RepeatOptions } from './timetable';

export interface RunSituationsOptions
  extends Omit<RunTestOptions, 'seconds' | 'onProgress'>, RepeatOptions {
  /** The tests, in the order in which they get a share of a time budget. */
  readonly situations: readonly Situation[];
  /** Whether tests that are still running at the end of the budget are stopped. Default false. */
  readonly isStrict?: boolean;
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Runs one test once. Default: in this process. */
  readonly runOnce?: typeof runSituation;
  /** Called several times a second, with the tests that have run at least once. */
  readonly onProgress?: (finished: readonly Situation[]) => void;
  /** Called when the measured tests are over, so that other work no longer disturbs them. */
  readonly onMeasured?: () => void;
  /** Called with the tests that this store supports, but that there was no time for. */
  readonly onLeftOut?: (situations: readonly Situation[]) => void;
}

/** The store is given up after this many failed starts, unless one of its clusters has started. */
const START_FAILURES_MAX = 3;
/** The least share of a time budget for the measured tests, which cannot share their time. */
const MEASURED_SHARE_MIN = 0.2;

export async function runSituations(
  options: RunSituationsOptions,
): Promise<readonly CheckResult[]> {
  const { situations, seconds = Infinity } = options;
  const startMs = performance.now();
  const runner = new Runner(options, startMs + seconds * 1_000);
  const ordered = startOrder(situations, options);
  const measured = ordered.filter(isMeasured);
  const share = Math.max(MEASURED_SHARE_MIN, secondsOf(measured) / secondsOf(ordered) || 0);
  await runner.run(measured, (running) => running === 0, startMs + share * seconds * 1_000);
  options.onMeasured?.();
  const admission = new Admission();
  const others = ordered.filter((test) => !isMeasured(test));
  await runner.run(others, (running) => admission.admits(running));

  const { history, stopReason } = runner;
  const results = situations.flatMap((test) =>
    history.has(test) ? situationResults(test, history.get(test)!) : [],
  );
  const notRun = situations.filter((test) => !history.has(test));
  if (notRun.length === 0) return results;
  const supported = stopReason === undefined ? await filterSupported(notRun, options) : [];
  if (supported.length > 0) options.onLeftOut?.(supported);
  return [...results, leftOutResult(notRun, stopReason)];
}

class Runner {
  readonly history = new Map<Situation, readonly SituationRun[]>();
  private readonly deadline = new AbortController();
  /** The tests whose clusters did not start. They are retried once another cluster has. */
  private readonly unstarted = new Set<Situation>();
  private hasStartedCluster = false;

  constructor(
    private readonly options: RunSituationsOptions,
    private readonly endMs: number,
  ) {}

  get stopReason(): string | undefined {
    if (this.options.signal.aborted) return 'the run was interrupted';
    return this.hasStartedCluster || this.unstarted.size < START_FAILURES_MAX
      ? undefined
      : `the store could not be started ${this.unstarted.size} times in a row`;
  }

  /** Runs the tests until none needs another run, or none would end by `endMs`. */
  async run(
    tests: readonly Situation[],
    admits: (runningCount: number) => boolean,
    endMs = this.endMs,
  ): Promise<void> {
    const priorities = prioritiesOf(this.options);
    const running = new Map<Situation, Promise<unknown>>();
    const next = (): Situation | undefined => {
      if (this.stopReason !== undefined) return undefined;
      const fitting = tests.filter(
        (test) =>
          !running.has(test) &&
          (this.hasStartedCluster || !this.unstarted.has(test)) &&
          performance.now() + test.seconds * 1_000 <= endMs,
      );
      return priorities.flatMap((shouldRun) =>
        fitting.filter((test) => shouldRun(test, this.history.get(test) ?? [])),
      )[0];
    };
    for (let test = next(); test !== undefined || running.size > 0; test = next()) {
      if (test !== undefined && admits(running.size)) {
        const started = test;
        running.set(
          started,
          this.runOnce(started).finally(() => running.delete(started)),
        );
      } else {
        await Promise.race([...running.values(), pause(SAMPLE_MS)]);
      }
      if (this.options.isStrict === true && performance.now() > this.endMs) this.deadline.abort();
      this.options.onProgress?.([...this.history.keys()]);
    }
  }

  private async runOnce(test: Situation): Promise<void> {
    const { options, deadline } = this;
    const { runOnce = runSituation } = options;
    const runs = this.history.get(test) ?? [];
    const run = await runOnce(test, runs.length + 1, {
      ...testOptionsOf(options),
      signal: AbortSignal.any([options.signal, deadline.signal]),
    });
    // A test that the deadline cut short proves nothing, so it counts as not run.
    if (deadline.signal.aborted && run.isInterrupted && !hasFailed(run)) return;
    this.history.set(test, [...runs, run]);
    if (isInconclusive(run) && !run.failedToStart && 'reason' in run.judgement) {
      options.onNotice?.(`${test.name}: a run was inconclusive: ${run.judgement.reason}`);
    }
    if (run.failedToStart) this.unstarted.add(test);
    else if (run.judgement.verdict !== 'skipped') this.hasStartedCluster = true;
  }
}

function testOptionsOf(options: RunSituationsOptions): RunTestOptions & { directory: string } {
  return { ...options, seconds: 0, onProgress: undefined };
}

/** Returns the tests whose required capabilities the target has. */
async function filterSupported(
  situations: readonly Situation[],
  options: RunSituationsOptions,
): Promise<readonly Situation[]> {
  const { makeCluster, directory } = options;
  const targets = new Map<string, Promise<Cluster | undefined>>();
  const supported: Situation[] = [];
  for (const test of situations) {
    const { name, needs } = test;
    const cluster = clusterOptionsOf(test, testOptionsOf(options));
    const key = JSON.stringify(cluster);
    const pending =
      targets.get(key) ?? makeCluster(join(directory, name), cluster).catch(() => undefined);
    targets.set(key, pending);
    const target = await pending;
    if (target !== undefined && unsupportedReason(needs, target) === undefined)
      supported.push(test);
  }
  return supported;
}

/** Returns one result for all tests that were left out, so as not to bury the findings. */
function leftOutResult(notRun: readonly Situation[], stopReason: string | undefined): CheckResult {
  const cause = stopReason ?? 'more time is needed (--minutes, --situation)';
  const title = counted(notRun.length, 'more situation');
  const names = notRun.map(({ name }) => name).join(', ');
  const summary = stopReason === undefined ? `no time for ${title}` : `${title}: ${stopReason}`;
  return skipped({ id: 'situations/left-out', title }, `${cause}: ${names}`, summary);
}
