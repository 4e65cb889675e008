/**
 * Turns situations (short, targeted tests) into jobs for the scheduler, and collects their results.
 *
 * Invariant: how often a situation runs depends on the situation and on its own outcomes, and never
 * on which store it is or on what is known about that store.
 */
import { join } from 'node:path';

import { asInconclusive, inconclusive, skipped, type CheckResult } from '../../../reports';
import { counted, listed } from '../../../src/base/helpers/words';
import type { EarlierDefects } from '../../plans/triage/earlier';
import { beside } from '../../time/quiet';
import { Random } from '../../time/random';
import type { Budget, Job, Slot } from '../../time/schedule/job';
import type { Scheduler } from '../../time/schedule/scheduler';
import { clusterOptionsOf, hasTag, type RunTestOptions } from '../../stage';
import { unsupportedReason, type Cluster } from '../../cluster/targets/target';
import { checkOf, needsMinutes, type Situation } from './situation';
import {
  awaitsRepeat,
  hasFailed,
  hasPassed,
  hasSeenNothing,
  isInconclusive,
  isSuspicious,
  situationResults,
} from './situationResults';
import { HANG_SIGNATURE, runSituation, type SituationRun } from './situationRun';
import { Timeouts } from './timeouts';
import { FOLLOW_UP_RUNS } from '../../time/budget';

export interface SituationsOptions extends Omit<
  RunTestOptions<EarlierDefects>,
  'seconds' | 'onProgress'
> {
  readonly situations: readonly Situation[];
  readonly directory: string;
  /**
   * Time budget for the fixed tests. Those that do not fit are left out, and spare time goes to
   * repeating those that passed. Default: only the scheduler's deadline applies.
   */
  readonly seconds?: number | undefined;
  /** Whether the user has named them, so that a pass needs all, however long. Default false. */
  readonly areNamed?: boolean;
  /** Runs one test once. Default: in this process. */
  readonly runOnce?: typeof runSituation;
  /** Called with the results of a situation after each run that failed. */
  readonly onFailure?: (name: string, results: readonly CheckResult[]) => void;
}

export interface SituationsOutcome {
  readonly results: readonly CheckResult[];
  /** Says which situations did not run, and how to run them. */
  readonly notes: readonly string[];
}

/** The most runs of a test in spare time; further runs are unlikely to find a defect. */
const SPARE_RUNS_MAX = 5;
/** A test that is inconclusive, as on a busy machine, runs up to this many times. */
const INCONCLUSIVE_TRIES = 3;
/** No more tests start after this many could not start their cluster, or met a hung member. */
const BROKEN_TESTS_MAX = 3;
/** The first slice of a breadth-first run has this many tests. */
const FIRST_SLICE_TESTS = 6;
/** More names than this would bury the findings. The report lists them all. */
const NAMES_MAX = 6;

export class SituationJobs {
  private readonly history = new Map<Situation, readonly SituationRun[]>();
  private readonly jobs = new Map<Job, Situation>();
  private readonly budget: Budget | undefined;
  private readonly hasTimeLimit: boolean;
  /** The tests whose clusters did not start. They are retried once another cluster has. */
  private readonly unstarted = new Set<Situation>();
  private readonly hung = new Set<Situation>();
  private readonly timeouts = new Timeouts();
  /** The jobs that were taken from the queue because the store seemed broken. */
  private readonly withdrawn: Job[] = [];
  private hasStartedCluster = false;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: SituationsOptions,
  ) {
    const { situations, seconds, areNamed = false } = options;
    this.budget = seconds === undefined ? undefined : { seconds };
    const limitSeconds = Math.min(seconds ?? Infinity, scheduler.secondsLeft);
    this.hasTimeLimit = limitSeconds < Infinity;
    const fits = (test: Situation) => !needsMinutes(test) || areNamed || this.hasTimeLimit;
    // Without a limit, no long test may run on alone at the end. With one, short tests tend to go
    // first, so that most of them fit, and each seed leaves out other ones.
    const rankOf = ({ name, seconds: usual }: Situation): number =>
      this.hasTimeLimit ? usual * new Random(`${options.seed}/${name}`).integer(1_000) : -usual;
    const queued = situations
      .filter(fits)
      .map((test) => ({ test, rank: needsMinutes(test) ? -test.seconds : rankOf(test) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ test }) => test);
    const firstSlice = queued
      .filter((test) => !hasTag(test, 'measured') && !hasTag(test, 'basic') && !needsMinutes(test))
      .slice(0, FIRST_SLICE_TESTS);
    for (const test of queued) {
      if (hasTag(test, 'search')) this.queue(test, 'generated', true);
      else this.queue(test, 'fixed', firstSlice.includes(test));
    }
  }

  /** Returns the results. Call this when the scheduler has ended. */
  async outcome(): Promise<SituationsOutcome> {
    const { history, options } = this;
    const reason = this.brokenReason ?? this.scheduler.leftOutReason;
    const isRequired = (test: Situation): boolean =>
      options.areNamed === true || (hasTag(test, 'search') && !this.budget);
    const hasRun = (test: Situation): boolean =>
      history.has(test) && (isRequired(test) || !this.lacksRetry(test));
    const results = options.situations.flatMap((test) => {
      if (hasRun(test)) return this.resultsOf(test);
      const notRun = [{ what: test.name, reason }];
      return isRequired(test) ? [{ ...inconclusive(checkOf(test), {}, reason), notRun }] : [];
    });
    const notRun = options.situations.filter((one) => !hasRun(one) && !isRequired(one));
    const notes = unprovenNotes(results);
    if (notRun.length === 0) return { results, notes };
    const isForTime = this.brokenReason === undefined && options.signal?.aborted !== true;
    const supported = await filterSupported(notRun, options);
    const reasonOf = (test: Situation): string => {
      if (!supported.includes(test)) return 'the target lacks what they need';
      return needsMinutes(test) && isForTime
        ? 'each takes minutes, and runs if --only names it'
        : reason;
    };
    return {
      results: [...results, leftOutResult(notRun, reasonOf, supported)],
      notes: [...notes, ...(isForTime ? leftOutNotes(supported) : [])],
    };
  }

  /** A comparison learns no more from runs that saw nothing than from a test that never started. */
  private lacksRetry(test: Situation): boolean {
    const runs = this.history.get(test)!;
    return this.isCompared && runs.length < INCONCLUSIVE_TRIES && runs.every(hasSeenNothing);
  }

  /** A run must not pass without a test that the user has named. */
  private resultsOf(test: Situation): readonly CheckResult[] {
    return situationResults(test, this.runsOf(test)).map((result) =>
      result.verdict === 'skipped' && this.options.areNamed === true
        ? asInconclusive(result, result.reason)
        : result,
    );
  }

  /** Returns the runs of a test. One whose timeout has not recurred is inconclusive. */
  private runsOf(test: Situation): readonly SituationRun[] {
    return this.timeouts.confirmedIn(test, this.history.get(test)!);
  }

  private get isCompared(): boolean {
    return this.options.earlier?.otherBuild !== undefined;
  }

  private get brokenReason(): string | undefined {
    const { unstarted, hung } = this;
    if (hung.size >= BROKEN_TESTS_MAX) return 'the store hangs even without a fault';
    return this.hasStartedCluster || unstarted.size < BROKEN_TESTS_MAX
      ? undefined
      : `the store could not be started ${unstarted.size} times in a row`;
  }

  private queue(test: Situation, kind: Job['kind'], isFirstSlice = false): void {
    const isRerun = kind === 'fixed' && this.history.has(test);
    const needsFollowUp = this.isCompared && !isRerun && !this.options.areNamed;
    const job: Job = {
      name: test.name,
      kind,
      // A long test mostly waits, and must not keep the short ones from their turn.
      part: hasTag(test, 'search') ? 'crashes' : needsMinutes(test) ? test.name : 'situations',
      isFirstSlice,
      isBasic: hasTag(test, 'basic') && (!isRerun || awaitsRepeat(this.runsOf(test))),
      seconds: test.seconds,
      // A long test that ran again only after all others would leave the machine idle at the end.
      ...(!this.hasTimeLimit && kind === 'fixed' && { priority: test.seconds }),
      ...(this.hasTimeLimit && isRerun && { priority: 1 }),
      // The baseline is a better control for a timeout than an idle machine is.
      isAlone: hasTag(test, 'measured') || (this.isInDoubt(test) && !this.isCompared),
      ...(needsFollowUp && { followUpSeconds: FOLLOW_UP_RUNS * test.seconds }),
      isOptional: kind !== 'generated' || this.budget !== undefined,
      // These start long before the other tests, so they must not start their budget's clock.
      budget:
        kind === 'generated' || hasTag(test, 'basic')
          ? this.budget && { ...this.budget }
          : this.budget,
      // A search has its plans held back one by one, and would otherwise wait for itself.
      run: (slot) =>
        kind === 'generated' ? this.runOnce(test, slot) : beside(() => this.runOnce(test, slot)),
    };
    this.jobs.set(job, test);
    this.scheduler.add(job);
  }

  private async runOnce(test: Situation, { signal, report }: Slot): Promise<void> {
    const { options, unstarted } = this;
    const { runOnce = runSituation } = options;
    const earlier = this.history.get(test) ?? [];
    const settings = { ...options, seconds: 0, signal, onProgress: report };
    const run = await runOnce(test, earlier.length + 1, settings);
    // A test that the deadline cut short proves nothing, so it counts as not run.
    if (run.isInterrupted && !hasFailed(run) && options.signal?.aborted !== true) return;
    const runs = [...earlier, run];
    this.history.set(test, runs);
    this.timeouts.add(test, runs);
    const confirmed = this.runsOf(test);
    if (hasFailed(confirmed.at(-1)!))
      options.onFailure?.(test.name, situationResults(test, confirmed));
    if (isInconclusive(run) && !run.failedToStart && 'reason' in run.judgement)
      options.onNotice?.(`${test.name}: a run was inconclusive: ${run.judgement.reason}`);
    if (run.failures.some(({ finding }) => finding.signature === HANG_SIGNATURE))
      this.hung.add(test);
    else if (hasPassed(run) && !confirmed.some(hasFailed)) this.hung.delete(test);
    if (!run.failedToStart && run.judgement.verdict !== 'skipped') this.hasStartedCluster = true;
    if (this.hasStartedCluster) {
      for (const ended of [...unstarted, test]) this.queueNextRun(ended);
      unstarted.clear();
    } else if (run.failedToStart) unstarted.add(test);
    if (this.brokenReason === undefined) this.scheduler.add(...this.withdrawn.splice(0));
    else this.scheduler.drop((job) => this.withdraws(job));
  }

  /** A confirmation stays in the queue, since it shows whether the store is really broken. */
  private withdraws(job: Job): boolean {
    const test = this.jobs.get(job);
    if (test === undefined || this.isInDoubt(test)) return false;
    this.withdrawn.push(job);
    return true;
  }

  private isInDoubt(test: Situation): boolean {
    return this.timeouts.needsRun(test, this.history.get(test) ?? []);
  }

  private queueNextRun(test: Situation): void {
    const runs = this.runsOf(test);
    const isLeftToTrial = this.isCompared && runs.some(hasFailed);
    if (
      this.isInDoubt(test) ||
      awaitsRepeat(runs) ||
      (needsAnotherRun(test, runs) && !isLeftToTrial)
    )
      return this.queue(test, 'fixed');
    // A comparison finds more with generated cases than with the same tests again.
    const isWorthRepeating =
      !this.isCompared &&
      runs.length < SPARE_RUNS_MAX &&
      !runs.some(hasFailed) &&
      !hasTag(test, 'measured') &&
      !hasTag(test, 'basic') &&
      runs.some((run) => hasPassed(run) || isSuspicious(run));
    if (this.hasTimeLimit && isWorthRepeating) this.queue(test, 'repeat');
  }
}

function needsAnotherRun(test: Situation, runs: readonly SituationRun[]): boolean {
  // A fixed test's first failure is reproduced once. A search has repeated its attempts by itself.
  const isReplayed = hasTag(test, 'search') || test.replaysFailures === true;
  if (runs.some(hasFailed)) return runs.findIndex(hasFailed) === runs.length - 1 && !isReplayed;
  if (runs.every(isInconclusive)) return runs.length < INCONCLUSIVE_TRIES;
  return runs.some(hasPassed) && runs.length < (test.runs ?? 1);
}

/** Returns the tests whose required capabilities the target has. */
async function filterSupported(
  situations: readonly Situation[],
  options: SituationsOptions,
): Promise<readonly Situation[]> {
  const { makeCluster, directory, seed, profile = 'etcd' } = options;
  const settings = { seed, profile, seconds: 0, isShort: false };
  const targets = new Map<string, Cluster | undefined>();
  const supported: Situation[] = [];
  for (const test of situations) {
    const { name, needs } = test;
    const cluster = clusterOptionsOf(test, { ...options, seconds: 0 });
    const key = JSON.stringify(cluster);
    if (!targets.has(key))
      targets.set(key, await makeCluster(join(directory, name), cluster).catch(() => undefined));
    const target = targets.get(key);
    const reason =
      target && (unsupportedReason(needs, target) ?? test.skipReason?.(target, settings));
    if (reason === undefined) supported.push(test);
  }
  return supported;
}

/** Returns one result for all tests that were left out, so as not to bury the findings. */
function leftOutResult(
  tests: readonly Situation[],
  reasonOf: (test: Situation) => string,
  supported: readonly Situation[],
): CheckResult {
  const title = counted(tests.length, 'more short test');
  const groups = [...Map.groupBy(tests, reasonOf)];
  const reasons = groups.map(
    ([reason, group]) => `${reason}: ${group.map(({ name }) => name).join(', ')}`,
  );
  const counts = groups.map(([reason, group]) => ({
    what: counted(group.length, 'short test'),
    reason,
    group,
  }));
  const summary = counts.map(({ what, reason }) => `${what}: ${reason}`).join('; ');
  // A test that could never have run is skipped like any other, and is not missing from the run.
  const notRun = counts.flatMap(({ group, ...entry }) =>
    supported.includes(group[0]!) ? entry : [],
  );
  return { ...skipped({ id: 'situations/left-out', title }, reasons.join('; '), summary), notRun };
}

/** A pass has a reason only if it lacks the proof of an event, or has a detection limit. */
function unprovenNotes(results: readonly CheckResult[]): readonly string[] {
  const unproven = results.filter(({ verdict, reason }) => verdict === 'ok' && reason);
  return [...Map.groupBy(unproven, ({ reason }) => reason)].map(([reason, group]) => {
    const ids = group.map(({ id }) => id);
    return `Passed with ${reason}: ${listed(ids, NAMES_MAX)}.`;
  });
}

export function leftOutNotes(leftOut: readonly Situation[]): readonly string[] {
  const short = leftOut.filter((test) => !needsMinutes(test)).map(({ name }) => name);
  const shortNote =
    `No time for ${counted(short.length, 'short test')}: ${listed(short, NAMES_MAX)}. ` +
    'A run without --minutes or --situation-seconds includes every short test.';
  const longNotes = leftOut.filter(needsMinutes).map(({ name, seconds }) => {
    const minutes = Math.ceil(seconds / 60);
    return `Did not run ${name}, which takes ${minutes} minutes. Use --only ${name}.`;
  });
  return [...(short.length > 0 ? [shortNote] : []), ...longNotes];
}
