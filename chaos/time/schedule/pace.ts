/** Estimates how long jobs take, from their usual durations and from what this run has measured. */
import { sum } from '../../../src/base/helpers/lists';
import type { Job } from './job';

export interface RunningJob {
  readonly startMs: number;
  status: string;
  doneShare?: number | undefined;
  hasDoneSlice?: boolean;
}

/** The usual durations count as much as this many seconds of observed ones. */
const PRIOR_SECONDS = 30;

export function elapsedSecondsOf({ startMs }: RunningJob): number {
  return (performance.now() - startMs) / 1_000;
}

export class Pace {
  /** The usual and the observed seconds of the jobs that have ended. */
  private readonly ended = { usual: PRIOR_SECONDS, observed: PRIOR_SECONDS };

  constructor(private readonly running: ReadonlyMap<Job, RunningJob>) {}

  onEnd(job: Job, seconds: number): void {
    if (job.isElastic) return;
    this.ended.usual += job.seconds;
    this.ended.observed += seconds;
  }

  /** How many times as long as usual the jobs take. Overdue jobs count while they still run. */
  get factor(): number {
    const overdue = [...this.running].filter(
      ([job, state]) => !job.isElastic && elapsedSecondsOf(state) > job.seconds,
    );
    const usual = this.ended.usual + sum(overdue.map(([{ seconds }]) => seconds));
    return (this.ended.observed + sum(overdue.map(([, state]) => elapsedSecondsOf(state)))) / usual;
  }

  /** Returns how much longer an elastic job would go on without a deadline. */
  elasticSecondsLeftOf(job: Job): number {
    const state = this.running.get(job);
    return (job.elasticSecondsMax ?? Infinity) - (state ? elapsedSecondsOf(state) : 0);
  }

  secondsLeftOf(job: Job): number {
    const state = this.running.get(job);
    const expected = job.seconds * this.factor;
    if (state === undefined) return expected;
    const elapsed = elapsedSecondsOf(state);
    const { doneShare } = state;
    // A job that is overdue and cannot say how far it is will probably take half as long again.
    if (doneShare === undefined)
      return Math.max(expected - elapsed, elapsed > job.seconds ? elapsed / 2 : 0);
    // The usual pace counts as a twentieth of the work, since the first items say little.
    return (Math.max(0, 1 - doneShare) * (elapsed + expected / 20)) / (doneShare + 1 / 20);
  }
}
