/**
 * An order is a request to run a sequence of jobs, which are generated rather than stored. Each job
 * carries its order, and a worker that takes job n enqueues job n + QUEUED_AHEAD.
 *
 * A job that is taken twice enqueues the same successor, which counts once. An order continues as
 * long as one of its jobs is left, so no coordinator is needed.
 */
import { abilityOf, jobAt, type Ability, type Job, type JobList, type Work } from './job';

export interface JobOrder {
  /** Identifies this submission, so that submitting the same jobs again runs them again. */
  readonly id?: string;
  readonly list: JobList;
  /** Total number of jobs. Default: unlimited. */
  readonly jobs?: number;
  /** When to stop generating jobs, in ISO 8601. */
  readonly until?: string;
}

export interface QueuedJob {
  readonly job: Job;
  /** The request that generated the job; absent for a rerun or bisection of a failure. */
  readonly order?: JobOrder;
  readonly number?: number;
}

/** How many jobs are kept in the queue. Must exceed the number of workers. */
export const QUEUED_AHEAD = 100;

export function firstJobs(order: JobOrder): readonly QueuedJob[] {
  const { jobs = Infinity, list } = order;
  return Array.from({ length: Math.min(QUEUED_AHEAD, jobs) }, (_, number) => ({
    job: jobAt(list, number),
    order,
    number,
  }));
}

export function nextQueuedJob({ order, number = 0 }: QueuedJob, now: Date): QueuedJob | undefined {
  const nextNumber = number + QUEUED_AHEAD;
  if (order === undefined || isOver(order, now) || nextNumber >= (order.jobs ?? Infinity))
    return undefined;
  return { job: jobAt(order.list, nextNumber), order, number: nextNumber };
}

export function isOver({ until }: JobOrder, now: Date): boolean {
  return until !== undefined && now.toISOString() >= until;
}

/** Splits a request for jobs into one per queue, keeping the number of jobs of each kind. */
export function ordersOf({ list, jobs, ...rest }: JobOrder): ReadonlyMap<Ability, JobOrder> {
  const orders = new Map<Ability, JobOrder>();
  for (const [queueName, works] of Map.groupBy(list.works, abilityOf)) {
    const part = { ...rest, list: { ...list, works } };
    const jobCount = jobs === undefined ? undefined : jobCountOf(works, list.works, jobs);
    if (jobCount !== 0)
      orders.set(queueName, jobCount === undefined ? part : { ...part, jobs: jobCount });
  }
  return orders;
}

/** Counts the jobs that fall to `subset` when `jobs` jobs are dealt round-robin over `all`. */
function jobCountOf(subset: readonly Work[], all: readonly Work[], jobs: number): number {
  const lastRound = all.slice(0, jobs % all.length).filter((work) => subset.includes(work));
  return Math.floor(jobs / all.length) * subset.length + lastRound.length;
}
