/**
 * Compares the records of two builds. Then it searches the target, and asks the baseline only about
 * what has failed. In the time that is left, a search of the baseline finds the fixed defects.
 */
import { setMaxListeners } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { writeReports, type PropertyResult, type RunReport } from '../../../reports';
import { defectsListedFor, savedPlansOf } from '../../../reports/defects/listedDefects';
import { hasVerdict } from '../../../reports/result/runReport';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { listed } from '../../../src/base/helpers/words';
import { nameOfFlag } from '../../plans/format/flags';
import {
  BASELINE_SECONDS_MIN,
  OVERTIME_FACTOR,
  shares,
  stageShares,
  type TimeLeft,
} from '../../time/budget';
import type { Build } from '../build';
import { collect } from '../collect';
import { withExplanations } from '../explanations';
import type { Suite } from '../select';
import { type Side, type Pair, otherSide } from '../../plans/triage/sides';
import { runTests, type Repeatable, type SessionOptions, type Tested } from '../test';
import { withoutUsers } from '../../cluster/targets/makeTarget';
import { OutOfTime } from '../../time/errors';
import { SAMPLE_MS } from '../../time/schedule/admission';
import { pause } from '../../time/wait';
import { blameBaseline, type OpenedBuild } from '../../plans/search/openBuild';
import { rerunner, type Rerun } from './reruns';
import type { Validated } from '../../suites/table/results';
import { RecordPause } from './recordPause';
import { compareRecordsOf, type RecordOutcome } from './recordComparison';
import { notComparedResult, withComparison } from './results';
import { withSameCauses } from './sameCause';
import { needsTrial, Trials } from './trials';

export interface Baseline {
  readonly build: Build;
  /** Set if it is the accepted build of a nightly job: how the target differs from it. */
  readonly sinceAccepted?: readonly string[] | undefined;
  readonly failsOnChange: boolean;
}

/** Says of each result of the target whether known.yaml names it. */
export type MarkAccepted = <One extends PropertyResult>(
  results: readonly One[],
  replays?: RunReport['replays'],
) => readonly (One & { readonly isAccepted: boolean })[];

interface ComparisonOptions {
  readonly suite: Suite;
  /** The session that the target would have without a baseline. */
  readonly session: SessionOptions;
  readonly baseline: Baseline;
  readonly timeLeft: TimeLeft;
  readonly markAccepted: MarkAccepted;
}

export interface Comparison extends AsyncDisposable {
  /** Returns the session in which the tests of the target must now run. */
  begin(): SessionOptions | Promise<SessionOptions>;
  finish(report: RunReport, tested: readonly Tested[]): RunReport | Promise<RunReport>;
}

/** @throws UsageError if the baseline does not start. */
export async function openComparison(options: ComparisonOptions): Promise<Comparison> {
  const { session, baseline } = options;
  const { profile, signal, directory } = session.settings;
  const scratch = join(directory, 'trials');
  const nothingToEnd = { [Symbol.asyncDispose]: () => Promise.resolve() };
  // A nightly job that has known only one build has nothing to compare, and only says so.
  if (baseline.sinceAccepted?.length === 0)
    return {
      ...nothingToEnd,
      begin: () => session,
      finish: (report) => ({
        ...report,
        baseline: { target: report.target, sinceAccepted: [], findings: [], responses: [] },
      }),
    };
  const builds = { target: session.build, baseline: baseline.build };
  const open = (side: Side) =>
    builds[side].open({ profile, signal, directory: join(scratch, side) });
  try {
    const target = await open('target').catch((error: Error) => {
      if (isInternalError(error)) throw error;
    });
    // The usual run says best why the target does not start. Nothing excuses its failures.
    if (target === undefined)
      return {
        ...nothingToEnd,
        begin: () => session,
        finish: (report) => ({ ...report, properties: [...report.properties, notComparedResult] }),
      };
    const opened = { target, baseline: await open('baseline').catch(blameBaseline(signal)) };
    return new TwoBuilds(options, builds, opened, scratch);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

class TwoBuilds implements Comparison {
  /** Ends the records, and the trials that run beside the tests. */
  private readonly stopping = new AbortController();
  private readonly signal: AbortSignal;
  private readonly rerun: Rerun;
  private readonly trials: Trials;
  /** Absent while some parts of the records wait for the tests. */
  private recorded: RecordOutcome | undefined;
  private tables!: Pair<Validated | undefined>;
  /** Lets those parts go on. Absent until the records have begun. */
  private finishRecords: (() => Promise<RecordOutcome>) | undefined;
  /** While tests run, the status line is theirs. */
  private isTesting = true;
  /** Whether the target's own tests have ended. */
  private hasTested = false;
  /** Whether a regression is known that fails the run. */
  private isRed = false;
  /** False once the records are incomplete, or differ in more than known.yaml accepts. */
  private mayPass = true;
  private readonly dueMs: number;
  private readonly trialsEnd = new AbortController();

  constructor(
    private readonly options: ComparisonOptions,
    private readonly builds: Pair<Build>,
    private readonly opened: Pair<OpenedBuild>,
    private readonly scratch: string,
  ) {
    const { settings, progress, machine } = options.session;
    this.dueMs = performance.now() + (options.timeLeft() ?? Infinity) * 1_000;
    const signal = (this.signal = AbortSignal.any([settings.signal, this.stopping.signal]));
    // Every waiting request adds listeners to this signal.
    setMaxListeners(0, signal);
    const ofTrials = AbortSignal.any([signal, this.trialsEnd.signal]);
    setMaxListeners(0, ofTrials);
    this.rerun = rerunner(builds, { ...settings, signal: ofTrials, directory: scratch }, machine);
    this.trials = new Trials({
      builds: opened,
      rerun: this.rerun,
      signal: ofTrials,
      machine,
      timeLeft: options.timeLeft,
      sharedCrashes: () => this.recorded?.sharedCrashes ?? [],
      onRegression: (title) => {
        this.isRed = true;
        progress.line(`REGRESSION: ${title}`);
      },
      onProgress: this.onProgress,
    });
  }

  async begin(): Promise<SessionOptions> {
    const { builds, opened, scratch, signal } = this;
    const { suite, session, timeLeft, baseline, markAccepted } = this.options;
    void this.endInTime();
    const stage = { suite, session, builds, opened, scratch, signal };
    const waiting = new RecordPause(timeLeft(stageShares.records), () => this.hasTimeForRecords);
    const records = compareRecordsOf({
      ...stage,
      failsOnChange: baseline.failsOnChange,
      hasTime: waiting.hasTime,
      onProgress: (text) => waiting.isOn || session.progress.update(text),
    });
    const done = records.outcome.then((recorded) => {
      const { doubt, checks } = (this.recorded = recorded);
      this.mayPass =
        doubt === undefined &&
        markAccepted(checks).every(({ verdict, isAccepted }) => verdict !== 'fail' || isAccepted);
      return recorded;
    });
    this.finishRecords = () => {
      waiting.end();
      return done;
    };
    await Promise.race([done, waiting.begun]);
    if (waiting.isOn)
      session.progress.line('RECORD: its other parts wait until the tests have ended.');
    this.tables = await records.tables();
    const joinSeconds = timeLeft(stageShares.joining) ?? 0;
    return {
      ...this.sessionOf('target', session.settings),
      claimedSeconds: () => (this.isRed ? joinSeconds : 0),
      overtimeSeconds: () => shares.testsInOvertime * this.overtimeSeconds,
      deadlineSeconds: timeLeft(stageShares[suite.hasLongTests ? 'longTests' : 'target']),
    };
  }

  async finish(report: RunReport, tested: readonly Tested[]): Promise<RunReport> {
    const { trials, opened } = this;
    const { markAccepted, baseline, suite, timeLeft } = this.options;
    [this.isTesting, this.hasTested] = [false, true];
    const { properties, replays } = report;
    const rows = tested.find(({ validated }) => validated)?.validated?.outcomes ?? new Map();
    const results = tested.flatMap((one) => one.results);
    const target = markAccepted(withExplanations(results, rows), replays);
    this.isRed ||= target.some(
      ({ finding, isAccepted }) => !isAccepted && finding?.builds?.outcome === 'only',
    );
    if (this.isRed && !suite.hasLongTests)
      abortAfter(this.trialsEnd, timeLeft(stageShares.lateTrials));
    // The verdict depends only on the failures that are not accepted, so they come first.
    const [recorded, unrun, decisive] = await Promise.all([
      this.finishRecords!(),
      this.runOnlyByBaseline(target),
      trials.decide({ target: target.filter(needsTrial), baseline: [] }),
    ]);
    // A deadline would leave the accepted ones no time after the baseline's search.
    if (timeLeft() !== undefined && !suite.hasLongTests) trials.begin('target', target);
    // Under a deadline, joining the regressions and trying their scripts matter more than fixes.
    const isRed = decisive.some(({ outcome }) => outcome === 'regression');
    const fixable = isRed && timeLeft() !== undefined ? [] : await this.searchBaseline(report);
    const decided = await trials.decide({ target, baseline: fixable });
    const compared = withComparison(
      { ...report, properties: [...properties, ...trials.missedByTarget] },
      {
        ...baseline,
        target: opened.baseline.report,
        recorded,
        trials: decided,
        onlyOnBaseline: [...undrawnOn(opened), ...unrun],
      },
    );
    this.onProgress('looking for regressions with the same cause');
    const { machine } = this.options.session;
    return withSameCauses(compared, { builds: opened, signal: this.signal, machine, rows });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stopping.abort();
    await Promise.allSettled([this.finishRecords?.()]);
    await this.trials.settled();
    rmSync(this.scratch, { recursive: true, force: true });
  }

  /** Only a run that may still pass goes past its deadline, and only if that is not its limit. */
  private get overtimeSeconds(): number {
    const { suite, session } = this.options;
    const isAllowed = this.mayPass && !this.isRed && suite.searchSeconds === undefined;
    return isAllowed ? OVERTIME_FACTOR * (session.deadlineSeconds ?? 0) : 0;
  }

  private get hasTimeForRecords(): boolean {
    const isInTime = performance.now() < this.dueMs + this.overtimeSeconds * 1_000;
    return isInTime && !this.signal.aborted;
  }

  /** Ends all runs at the deadline, or as soon after it as the verdict no longer needs any. */
  private async endInTime(): Promise<void> {
    const seconds = this.options.timeLeft(stageShares.trials);
    if (seconds === undefined) return;
    await pause(seconds * 1_000, this.signal);
    const dueMs = performance.now();
    while (!this.signal.aborted && performance.now() < dueMs + this.overtimeSeconds * 1_000) {
      if (this.hasTested && this.recorded && !this.trials.isOpen) break;
      await pause(SAMPLE_MS, this.signal);
    }
    this.stopping.abort(new OutOfTime());
  }

  private readonly onProgress = (text: string): void => {
    if (!this.isTesting) this.options.session.progress.update(text);
  };

  private sessionOf(side: Side, settings: SessionOptions['settings']): SessionOptions {
    const { suite, session, baseline } = this.options;
    const other = this.builds[otherSide(side)];
    const { scope, fixedFlags = [], report } = this.opened[otherSide(side)];
    const otherBuild = {
      side: otherSide(side),
      choice: withoutUsers(other.choice),
      scope,
      fixedFlags,
      changedActivities: this.recorded?.changedActivities ?? [],
      sharedCrashes: this.recorded?.sharedCrashes ?? [],
      isAccepted: side === 'target' && baseline.sinceAccepted !== undefined,
      // A defect with a saved plan is left to the trials, which can run that plan.
      listed: defectsListedFor(report).flatMap(({ id }) => (savedPlansOf(id).length > 0 ? [] : id)),
    };
    const earlier = { plans: [], ...settings.earlier, otherBuild };
    return {
      ...session,
      build: this.builds[side],
      other,
      table: this.tables[side],
      settings: { ...settings, earlier },
      // Long tests measure time and memory, so nothing runs beside them.
      announce: (_, results) => suite.hasLongTests || this.beginTrials(side, results),
    };
  }

  private beginTrials(side: Side, results: readonly Repeatable[]): Promise<unknown> {
    this.trials.begin(side, this.options.markAccepted(results).filter(needsTrial));
    return this.trials.settled();
  }

  /** Returns the tests that the target has skipped as a whole, and that the baseline can run. */
  private async runOnlyByBaseline(results: readonly Repeatable[]): Promise<readonly string[]> {
    const skipped = [...Map.groupBy(results, ({ test }) => test.name).values()].filter((same) =>
      same.every(({ verdict }) => verdict === 'skipped'),
    );
    const describe = async ([first]: readonly Repeatable[]): Promise<readonly string[]> => {
      const { test, reason } = first!;
      const hasRun = (await this.rerun('baseline', test, 0)).some(hasVerdict);
      return hasRun ? [`${test.name} (${reason})`] : [];
    };
    return (await Promise.all(skipped.map(describe))).flat();
  }

  private async searchBaseline({ command }: RunReport): Promise<readonly Repeatable[]> {
    const {
      suite,
      session: { settings, progress },
      timeLeft,
      markAccepted,
    } = this.options;
    const secondsLeft = timeLeft(stageShares.baseline);
    const deadlineSeconds = suite.searchSeconds
      ? Math.min(shares.baselineSearch * suite.searchSeconds, secondsLeft ?? Infinity)
      : secondsLeft;
    if (this.signal.aborted || (deadlineSeconds ?? Infinity) < BASELINE_SECONDS_MIN) return [];
    progress.line('Searching the baseline for defects that were fixed.');
    const startedAt = new Date().toISOString();
    const directory = join(settings.directory, 'baseline');
    mkdirSync(directory, { recursive: true });
    const session: SessionOptions = {
      // The target's run has reported which of the stored plans are fixed.
      ...this.sessionOf('baseline', {
        ...settings,
        directory,
        earlier: undefined,
        onTarget: undefined,
      }),
      deadlineSeconds,
      progress: {
        update: (text, parts) => progress.update(`baseline: ${text}`, parts),
        line: (text) => progress.line(`baseline: ${text}`),
      },
    };
    this.isTesting = true;
    const tested = await runTests(suite, session);
    this.isTesting = false;
    const report = collect(suite, tested, session);
    writeReports({ ...report, command, startedAt, seed: settings.seed }, directory);
    return markAccepted(tested.flatMap(({ results }) => results));
  }
}

function abortAfter(controller: AbortController, seconds: number | undefined): void {
  if (seconds !== undefined)
    setTimeout(() => controller.abort(new OutOfTime()), seconds * 1_000).unref();
}

/** Describes the features and flags that generated cases can use only on the baseline. */
function undrawnOn({ target, baseline }: Pair<OpenedBuild>): readonly string[] {
  const namesOf = ({ scope: { features, flags } }: OpenedBuild): readonly string[] => [
    ...[...features.values()].flat(),
    ...Object.values(flags).flat().map(nameOfFlag),
  ];
  const names = [...new Set(namesOf(baseline))].filter((name) => !namesOf(target).includes(name));
  return names.length === 0 ? [] : [`generated tests with ${listed(names)}`];
}
