/** The source of a worker's jobs: a shared queue, or a list that it generates itself. */
import { jobAt, type Job, type JobList } from '../job';

export interface TakenJob {
  readonly job: Job;
  /** If set, the reason why the job must not be run again. */
  readonly givenUp?: string;
  /** Marks the job as done. Call this after its record is stored. */
  done(): Promise<void>;
  /** Returns the job to its queue, to be run again after `delayMs`. */
  giveBack(delayMs: number): Promise<void>;
}

export interface JobSource {
  /** Takes the next job; undefined if there will be no more. */
  next(): Promise<TakenJob | undefined>;
  /** Adds follow-up jobs of a failure, which run before other jobs. */
  add(jobs: readonly Job[]): Promise<void>;
  close(): Promise<void>;
}

/** Jobs that a worker generates itself, so that no queue server is needed. */
export class LocalJobs implements JobSource {
  private readonly followUps: Job[] = [];
  private issuedCount = 0;

  constructor(
    private readonly list: JobList,
    private readonly jobsMax: number,
  ) {}

  next(): Promise<TakenJob | undefined> {
    const job =
      this.followUps.shift() ??
      (this.issuedCount < this.jobsMax ? jobAt(this.list, this.issuedCount++) : undefined);
    if (job === undefined) return Promise.resolve(undefined);
    return Promise.resolve({
      job,
      done: () => Promise.resolve(),
      giveBack: () => {
        this.followUps.push(job);
        return Promise.resolve();
      },
    });
  }

  add(jobs: readonly Job[]): Promise<void> {
    this.followUps.push(...jobs);
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
