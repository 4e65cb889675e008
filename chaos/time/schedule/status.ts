/** Describes a run while it goes on: its time, and one line for each part. */
import { sum } from '../../../src/base/helpers/lists';
import type { Job } from './job';
import type { RunningJob } from './pace';

/** An estimate is shown once its end has stayed this long within a share of the time left. */
const STABLE_SECONDS = 20;
const DRIFT_SHARE_MAX = 0.2;

function partOf({ part, name }: Job): string {
  return part ?? name;
}

export class Status {
  private readonly ended: Job[] = [];
  private estimate = { endSeconds: Infinity, sinceSeconds: 0 };

  constructor(private readonly running: ReadonlyMap<Job, RunningJob>) {}

  /** Returns the name of the job's part if that has nothing more to do. */
  onEnd(job: Job, queue: readonly Job[]): string | undefined {
    this.ended.push(job);
    const isOfPart = (other: Job): boolean => partOf(other) === partOf(job);
    return [...this.running.keys(), ...queue].some(isOfPart) ? undefined : partOf(job);
  }

  /** Returns a text such as `45 s, about 2 min left`. A deadline makes the time left certain. */
  describeTime(elapsed: number, left: number, isCertain: boolean): string {
    const end = elapsed + left;
    if (Math.abs(end - this.estimate.endSeconds) > DRIFT_SHARE_MAX * left)
      this.estimate = { endSeconds: end, sinceSeconds: elapsed };
    const isStable = isCertain || elapsed - this.estimate.sinceSeconds >= STABLE_SECONDS;
    const text = left > 90 ? `${Math.round(left / 60)} min` : `${Math.ceil(left / 10) * 10} s`;
    return `${Math.round(elapsed)} s${isStable && left > 0 ? `, about ${text} left` : ''}`;
  }

  /** Returns a text such as `14% done`, as only the result counts checks. Repeats are left out. */
  describeWork(queue: readonly Job[], part?: string): string {
    const counts = (job: Job): boolean =>
      job.kind !== 'repeat' && (part === undefined || partOf(job) === part);
    const done = this.ended.filter(counts).length;
    const left = [...this.running.keys(), ...queue].filter(counts).length;
    if (left === 0) return '100% done';
    // A long job would otherwise keep the figure still for many minutes.
    const shares = [...this.running].map(([job, { doneShare = 0 }]) =>
      counts(job) ? doneShare : 0,
    );
    return `${Math.min(99, Math.floor((100 * (done + sum(shares))) / (done + left)))}% done`;
  }

  describeParts(queue: readonly Job[]): readonly string[] {
    const all = [...this.ended, ...this.running.keys(), ...queue];
    return [...Map.groupBy(all, partOf)]
      .map(([part, jobs]) => {
        const running = jobs.filter((job) => this.running.has(job));
        if (jobs.every((job) => this.ended.includes(job))) return `${part}: done`;
        if (jobs.length === 1) return this.running.get(jobs[0]!)?.status ?? `${part}: waiting`;
        const names = running.length === 0 ? '' : `; ${running.map(({ name }) => name).join(', ')}`;
        return `${part}: ${this.describeWork(queue, part)}${names}`;
      })
      .sort();
  }
}
