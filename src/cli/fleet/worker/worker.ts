/**
 * A fleet worker: takes jobs one at a time, runs each in its own process and stores its record.
 *
 * A job is marked done only after its record is stored, so a dying worker loses nothing. Every hour
 * the worker runs a canary, a known bug that must be found, so that a broken machine is not
 * mistaken for a correct store.
 */
import { hostname } from 'node:os';
import { pause } from '../../../../chaos/time/wait';
import { followUps } from '../followUps';
import { groupFailures } from '../failures';
import { jobArguments, jobId, secondsMax, type Job } from '../job';
import type { JobRecord, JobVerdict } from '../record';
import { exitCodes } from '../../../base/runtime/command/exitCodes';
import { UsageError } from '../../../base/runtime/command/usageError';
import type { BucketMirror } from './bucket/bucketMirror';
import type { Builds } from './builds';
import { findFirstBuild } from './findFirstBuild';
import type { JobSource, TakenJob } from './jobSource';
import { readOutcome, type JobOutcome } from './readOutcome';
import type { ResultsFolder } from './resultsFolder';
import { runCommand } from './runCommand';
import type { WorkerDirectory } from './workplace';

export interface WorkerOptions {
  readonly source: JobSource;
  readonly results: ResultsFolder;
  /** Syncs the results with a bucket; absent for a plain folder. */
  readonly mirror?: BucketMirror | undefined;
  readonly workplace: WorkerDirectory;
  readonly builds: Builds;
  readonly threads: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
  /** Whether jobs come from the command line, not a queue; a usage error then stops the worker. */
  readonly hasLocalJobs: boolean;
}

const HOUR_MS = 3_600_000;
const STATUS_INTERVAL_MS = 30_000;
const STATUS_GAP_MS_MIN = 1_000;
/** Pause after a job fails to start, so that a broken machine does not drain the queue. */
const FAILED_START_PAUSE_MS = 10_000;
/** Delay that lets another worker take a job that this one cannot run. */
const GIVE_BACK_MS = 10_000;

export class Worker {
  /** Job counts by verdict. A job with only known failures counts as passed. */
  readonly counts: Record<JobVerdict, number> = { passed: 0, failed: 0, unknown: 0 };
  private readonly host = hostname();
  private readonly name = `${this.host}-${process.pid}`;
  private readonly startedAt = new Date().toISOString();
  private canaryHour: number | undefined;
  private job: string | undefined;
  private reportedAtMs = -Infinity;

  constructor(private readonly options: WorkerOptions) {}

  /** Runs jobs until there are no more or the signal aborts. */
  async run(): Promise<void> {
    const { results, mirror, signal, source } = this.options;
    this.reportState();
    await mirror?.begin();
    const heartbeat = setInterval(() => {
      this.reportState();
      mirror?.uploadIfIdle();
    }, STATUS_INTERVAL_MS);
    try {
      while (!signal.aborted) {
        await this.runCanary();
        const takenJob = await source.next();
        if (takenJob === undefined) break;
        await this.handleJob(takenJob);
      }
    } finally {
      clearInterval(heartbeat);
      results.removeWorker(this.name);
      const publish = (): void => results.publish(true);
      await (mirror === undefined ? publish() : mirror.end(publish));
    }
  }

  private async runCanary(): Promise<void> {
    const hour = Math.floor(Date.now() / HOUR_MS);
    if (hour === this.canaryHour || this.options.signal.aborted) return;
    this.canaryHour = hour;
    const { own } = this.options.builds;
    const job: Job = { build: own, kind: 'canary', name: this.host, from: hour, minutes: 2 };
    const record = await this.runOnce(job);
    if (record !== undefined) await this.store(record);
  }

  private async handleJob(takenJob: TakenJob): Promise<void> {
    const { results, source, builds, signal } = this.options;
    const { job, givenUp } = takenJob;
    if (givenUp !== undefined) {
      const target = job.kind === 'seeds' ? 'simulator' : (job.target ?? 'reference');
      await this.store(this.recordOf(job, { target, verdict: 'unknown', reason: givenUp }, 0));
      return takenJob.done();
    }
    if (!builds.canRun(job)) {
      this.options.say(`build ${job.build} is not installed; leaving the job to other workers`);
      return takenJob.giveBack(GIVE_BACK_MS);
    }
    const record = await this.runOnce(job);
    if (record === undefined) return takenJob.giveBack(0);
    await this.store(record);
    if (record.failures !== undefined) {
      const groups = groupFailures(results.allRecords());
      await source.add(followUps(job, record, groups, builds.all.length > 1));
    }
    await takenJob.done();
    if (signal.aborted) return;
    const hasFailedToStart = record.verdict === 'unknown' && record.seconds < 5;
    if (hasFailedToStart) await pause(FAILED_START_PAUSE_MS, signal);
  }

  private async store(record: JobRecord): Promise<void> {
    const { results, mirror, say } = this.options;
    results.append(record);
    const publish = (): void => results.publish();
    await (mirror === undefined ? publish() : mirror.exchange(publish));
    this.counts[results.isExpected(record) ? 'passed' : record.verdict]++;
    const { job, verdict, reason, seconds, seeds, failures = [] } = record;
    const seedsText = seeds === undefined ? '' : `, ${seeds} seeds`;
    const reasonText = reason === undefined ? '' : `: ${reason}`;
    say(`${job}: ${verdict}${reasonText} (${seconds} s${seedsText})`);
    for (const { promise, repeat } of failures) say(`  ${promise}: ${repeat}`);
  }

  /** Runs a job and returns its record; undefined if the worker was stopped before any failure. */
  private async runOnce(job: Job): Promise<JobRecord | undefined> {
    const { results, signal } = this.options;
    const id = jobId(job);
    this.job = id;
    // Throttle status updates when jobs are very short.
    if (performance.now() - this.reportedAtMs > STATUS_GAP_MS_MIN) this.reportState();
    const directory = this.options.workplace.clear();
    const { outcome, seconds } = await this.runIn(directory, job);
    this.job = undefined;
    if (signal.aborted && outcome.verdict !== 'failed') return undefined;
    const record = this.recordOf(job, outcome, seconds);
    const { failures } = record;
    if (failures === undefined || job.kind === 'bisect') return record;
    return { ...record, failures: results.keepRuns(record, failures, directory) };
  }

  private recordOf(job: Job, outcome: JobOutcome, seconds: number): JobRecord {
    return {
      job: jobId(job),
      build: job.build,
      kind: job.kind,
      ...(job.name !== undefined && { name: job.name }),
      ...(job.againOf !== undefined && { isAgain: true as const }),
      worker: this.name,
      host: this.host,
      at: new Date().toISOString(),
      seconds: Number(seconds.toFixed(1)),
      ...outcome,
    };
  }

  private async runIn(
    directory: string,
    job: Job,
  ): Promise<{ readonly outcome: JobOutcome; readonly seconds: number }> {
    const { builds, results, mirror, threads, signal } = this.options;
    if (job.kind === 'bisect') {
      const startMs = performance.now();
      await mirror?.fetchPlan(job.failure!.run!);
      const failure = await findFirstBuild(job, builds, { root: results.root, directory, signal });
      const seconds = (performance.now() - startMs) / 1_000;
      const target = 'simulator';
      return failure === undefined
        ? { seconds, outcome: { target, verdict: 'unknown', reason: 'failure not reproduced' } }
        : { seconds, outcome: { target, verdict: 'failed', failures: [failure] } };
    }
    const result = await runCommand({
      program: builds.programOf(job),
      words: jobArguments(job, directory, threads),
      directory,
      secondsMax: secondsMax(job),
      signal,
    });
    if (result.code === exitCodes.usage && this.options.hasLocalJobs) {
      const lastLine = result.stderr.split('\n').at(-1)!;
      throw new UsageError(lastLine.replace(/^error: /, ''));
    }
    return { outcome: await readOutcome(job, result, directory), seconds: result.seconds };
  }

  private reportState(): void {
    const { results, builds } = this.options;
    const { name: worker, host, startedAt, job } = this;
    this.reportedAtMs = performance.now();
    const at = new Date().toISOString();
    const state = { worker, host, build: builds.own, startedAt, at };
    results.writeWorkerState(job === undefined ? state : { ...state, job });
  }
}
