/**
 * One night from its start to its message.
 *
 * Invariant: however the night fails or is stopped, a message is attempted, and the verdict is `ok`
 * only if each requested part has passed in this process.
 */
import { existsSync } from 'node:fs';

import type { Task } from '../../base/runtime/command/interrupt';
import { orUsageError } from '../../base/runtime/command/usageError';
import { makeDirectories } from '../../base/runtime/makeDirectories';
import { announce, messageWithoutReport } from './announce';
import { FolderInUse } from './lock';
import { Night } from './night';
import { NightReport, type NightOutcome } from './nightReport';
import { knownFileOf, settingsOf, type NightlyOptions } from './options';
import { NightsFolder } from './state';
import { unusedFlagWarnings } from './warnings';

export interface JobOptions {
  readonly typed: NightlyOptions;
  /** Returns the target from the flag or the operand. It throws if they do not name one. */
  readonly targetOf: () => string;
  /** Whether the user has given `--minutes`. */
  readonly hasChosenLimit: boolean;
  readonly task: Task;
}

export interface JobResult extends NightOutcome {
  readonly isPublished: boolean;
}

/** The message that went out as soon as the night was asked to stop. */
interface EarlyMessage {
  readonly sentence: string;
  readonly delivery: Promise<boolean>;
}

export class NightJob {
  private readonly startedMs = performance.now();
  private readonly folder: NightsFolder;
  private readonly report: NightReport;
  private early: EarlyMessage | undefined;

  constructor(private readonly job: JobOptions) {
    const startedAt = new Date();
    this.folder = new NightsFolder(job.typed.state, startedAt);
    const seed = startedAt.toISOString().slice(0, 19);
    this.report = new NightReport(this.folder, { seed, ...job.typed });
  }

  /** @throws the error that kept the night from running, after it has reported that. */
  async run(): Promise<JobResult> {
    const { folder, report } = this;
    let failure: Error | undefined;
    try {
      await this.work();
    } catch (error) {
      report.gaps.push({ title: 'its steps', reason: (error as Error).message });
      if (!(error instanceof FolderInUse)) failure = error as Error;
    }
    this.job.task.progress.clear();
    if (folder.isOpen) report.publish();
    // A webhook that is down must not keep the next night out of the folder.
    folder.close();
    const outcome = await this.conclude();
    if (failure !== undefined) throw failure;
    return { ...outcome, isPublished: report.isPublished };
  }

  private async work(): Promise<void> {
    const { folder, report } = this;
    const { typed, targetOf, hasChosenLimit, task } = this.job;
    // A mistake in a first try by hand leaves no folder behind. Elsewhere the page must show it.
    if (existsSync(folder.path) || (typed.webhook ?? typed.metricsFile) !== undefined) this.open();
    const options = { ...report.options, target: targetOf() };
    report.known = knownFileOf(options);
    const settings = settingsOf(options);
    if (!folder.isOpen) this.open();
    orUsageError(`--out ${options.out}`, () => makeDirectories(options.out));
    report.warnings.push(...unusedFlagWarnings(options, settings));
    const night = new Night({ options, settings, folder, report, hasChosenLimit, task });
    const onStop = (): void => report.attempt('its message', () => this.announceStop(night));
    task.signal.addEventListener('abort', onStop);
    await night.run().finally(() => task.signal.removeEventListener('abort', onStop));
    const { build, parts } = settings;
    if (build && parts.includes('tests') && report.outcome().verdict === 'ok')
      report.attempt('the copy of its build', () => folder.accept(build, options.name));
  }

  private open(): void {
    const { folder, report } = this;
    folder.open();
    // Without the `--name` of the newest run, tonight would begin new tracks.
    const name = report.options.name ?? folder.earlier.runs[0]?.target.clusterName;
    if (name !== undefined) report.options = { ...report.options, name };
    report.attempt('the removal of old nights', () => folder.prune());
  }

  /** A step may take longer to stop than the scheduler waits before it kills us. */
  private announceStop(night: Night): void {
    const { sentence, message } = this.report.outcome(night.unfinishedSteps());
    this.early = { sentence, delivery: this.announce(message, false) };
  }

  private async conclude(): Promise<NightOutcome> {
    const { report, early } = this;
    let outcome: NightOutcome;
    try {
      outcome = report.outcome();
    } catch (error) {
      const reason = `its runs could not be compared: ${(error as Error).message}`;
      await this.announce(messageWithoutReport(report.options.name, reason), false);
      throw error;
    }
    const { verdict, sentence, message } = outcome;
    // The step that was stopped may have had a finding by then.
    const isNews = verdict === 'fail' && sentence !== early?.sentence;
    const wasDelivered = (await early?.delivery) === true;
    if (isNews || !wasDelivered) await this.announce(message, verdict === 'ok');
    return outcome;
  }

  private announce(message: string, isOk: boolean): Promise<boolean> {
    const seconds = (performance.now() - this.startedMs) / 1_000;
    return announce({ message, isOk, seconds }, this.report.options);
  }
}
