/** Collects the failures of a sweep with their files, shrinks them, and builds the test's error. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Finding } from '../../../models';
import type { CheckResult } from '../../../reports';
import { MIB } from '../../../src/base/helpers/sizes';
import { counted } from '../../../src/base/helpers/words';
import { allNames } from '../../cluster/targets/target';
import { fileTail } from '../../cluster/targets/processes/memberProcess';
import { describeCluster } from '../failure';
import { messageOf } from '../matcher';
import type { TestState } from '../testState';
import {
  causeLines,
  causesOf,
  describeFailure,
  describeInjection,
  isRepeated,
  type Failure,
} from './report';
import { exactVisit, shrink } from './shrink';
import { nameOfVisit, type Visit } from './visit';
import { Defect, type VisitRunner } from './visitRunner';

/** How long a trial waits for the moment of a fault. */
const TRIAL_PATIENCE_MS = 5_000;
/** Trials may use the test's time up to this margin, which the report needs. */
const MARGIN_MS = 5_000;

/** Its message already has the findings and the logs. The cluster has moved on since. */
export class SweepFailure extends Error {}

function namesOf({ injections }: Failure): readonly string[] {
  return injections.map((injection) => nameOfVisit(exactVisit(injection)));
}

/** Distinguishes crashes, so that shrinking does not drift from one defect to another. */
function kindOf({ category, crash, signature }: Finding): string {
  if (crash === undefined) return category;
  // Without a panic, the signature has only the exit status. A signal leaves no reason in the log.
  const hasOwnReason = !crash.isPanic && !crash.exit.startsWith('SIG');
  return hasOwnReason ? `${signature} ${crash.reason?.replaceAll(/\S*\d\S*/g, '')}` : signature;
}

/** Puts the faults of a failure into a result, so that its bug report can stand alone. */
function withFaults(result: CheckResult, failure: Failure): CheckResult {
  if (result.verdict !== 'fail') return result;
  const { finding, counterexample } = result;
  const name = causesOf(failure)
    .map(({ visit }) => describeInjection(visit))
    .join(', then ');
  const lines = [...causeLines(failure), ...(counterexample?.lines ?? [])];
  return {
    ...result,
    finding: { ...finding, fault: { name, isActive: false } },
    counterexample: { title: finding.title, ...counterexample, lines },
  };
}

export class Failures {
  all: Failure[] = [];
  private readonly directories: string[] = [];
  private canStartAfresh: boolean;
  /** The longest time that a failure or a trial has taken. */
  private trialMs = 0;

  constructor(
    private readonly state: TestState,
    private readonly runner: VisitRunner,
  ) {
    const { capabilities, companions } = state.stage.cluster;
    // A companion, such as a database, would keep its data from one trial to the next.
    this.canStartAfresh = capabilities.has('firstStart') && !companions?.list().length;
  }

  /** Runs a part of the sweep, and returns its failure. An error before any fault is thrown. */
  async attempt(part: () => Promise<unknown>): Promise<Failure | undefined> {
    const startMs = performance.now();
    try {
      await part();
      return undefined;
    } catch (error) {
      if (!(error instanceof Defect)) throw error;
      if (this.runner.injections.length === 0) throw this.asError(error);
      this.trialMs = Math.max(this.trialMs, performance.now() - startMs);
      return this.capture(error);
    }
  }

  /** Returns whether the store and the clients have started again, and work. */
  async startAfresh(): Promise<boolean> {
    if (!this.canStartAfresh) return false;
    await this.runner.startAfresh().catch(() => (this.canStartAfresh = false));
    this.state.stage.signal.throwIfAborted();
    return this.canStartAfresh;
  }

  async shrinkAll(): Promise<void> {
    const { state } = this;
    const canGoOn = (): boolean =>
      this.canStartAfresh && performance.now() + this.trialMs + MARGIN_MS < state.endMs;
    for (const [i, failure] of this.all.entries())
      this.all[i] = await shrink(failure, { canGoOn, run: (visits) => this.trial(visits) });
    const keyOf = (failure: Failure): string => [failure.kind, ...namesOf(failure)].join();
    this.all = [...new Map(this.all.map((failure) => [keyOf(failure), failure])).values()];
  }

  describe(): readonly string[] {
    const { all } = this;
    return all.map((failure, i) => {
      const heading = all.length > 1 ? `Failure ${i + 1} of ${all.length}: ` : '';
      return heading + describeFailure(failure, namesOf(failure));
    });
  }

  /** Hands the findings to the report, and removes what the other trials have left. */
  conclude(progress: string): SweepFailure {
    const { all, state } = this;
    const { stage, checkResults } = state;
    for (const directory of this.directories)
      if (!all.some((failure) => failure.directory === directory))
        rmSync(directory, { recursive: true });
    for (const [i, failure] of all.entries()) {
      for (const [name, own] of failure.results) {
        const key = checkResults.has(name) ? `failure-${i + 1}` : name;
        checkResults.set(
          key,
          own.map((result) => withFaults(result, failure)),
        );
      }
    }
    // A test that expects this failure goes on, and its clients have nothing more to show.
    state.vacuity.hasOwnAssertions = true;
    // A failure that cannot be repeated has no other record of what its clients did.
    const needed = all.flatMap((failure) => (isRepeated(failure) ? [] : failure.histories));
    for (const name of state.groups.splice(0).flatMap(({ restarted }) => restarted))
      if (!checkResults.has(name) && !needed.includes(name)) stage.recordings.discard(name);
    const summary = all.length > 1 ? [`The sweep found ${counted(all.length, 'failure')}.`] : [];
    const paragraphs = [...summary, ...this.describe(), progress, ...all[0]!.paragraphs];
    return new SweepFailure(paragraphs.join('\n\n'));
  }

  private async trial(visits: readonly Visit[]): Promise<Failure | undefined> {
    if (!(await this.startAfresh())) return undefined;
    const run = () => this.runner.makeAll(visits, TRIAL_PATIENCE_MS);
    // A trial that fails before its first fault says nothing about that fault.
    return this.attempt(run).catch(() => void this.state.stage.signal.throwIfAborted());
  }

  private asError({ results, cause }: Defect): Error {
    if (cause !== undefined) return cause as Error;
    return new Error(messageOf([...results.values()].flat(), this.state));
  }

  private capture(defect: Defect): Failure {
    const { state, runner, directories } = this;
    const { stage } = state;
    const injections = runner.injections.slice(-2);
    const fault = { name: describeInjection(injections.at(-1)!.visit), isActive: false };
    const cause = { fault, trigger: 'fault' } as const;
    const results = new Map(
      [...defect.results].map(([name, own]) => [
        name,
        own.map((one) => (one.finding ? { ...one, finding: { ...one.finding, ...cause } } : one)),
      ]),
    ) as Failure['results'];
    const all = [...results.values()].flat();
    const finding = all.find((one) => one.finding && !one.symptomOf)?.finding;
    const directory = join(stage.options.directory!, `crash-${state.nextCrashNumber++}`);
    renameSync(runner.crashDirectory, directory);
    directories.push(directory);
    for (const name of allNames(stage.cluster))
      writeFileSync(join(directory, `${name}.log`), fileTail(stage.cluster.log(name)!, MIB));
    const ownMessage = `The work or the check failed after a fault: ${defect.message}`;
    return {
      injections,
      kind: finding ? kindOf(finding) : 'own',
      message: finding ? messageOf(all, state) : ownMessage,
      results,
      histories: state.groups.map(({ current }) => current.name),
      directory,
      paragraphs: describeCluster(stage, false),
      shrinking: 'stopped',
    };
  }
}
