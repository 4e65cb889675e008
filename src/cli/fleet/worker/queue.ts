/**
 * The job queue that workers share: BullMQ on Redis, with one queue for each kind of worker.
 *
 * Redis holds only waiting and running jobs, so it stays small. If it restarts or is full, workers
 * wait and then continue. A job whose worker dies is taken by another worker.
 */
import { hostname } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { pause, withGracePeriod } from '../../../../chaos/time/wait';
import { abilityOf, fileNameOf, jobId, type Ability, type Job } from '../job';
import {
  firstJobs,
  isOver,
  ordersOf,
  nextQueuedJob,
  type JobOrder,
  type QueuedJob,
} from '../order';
import {
  loadBullMq,
  type QueueEntry,
  type NewQueueEntry,
  type Queue,
  type QueueReader,
} from './bullMq';
import type { JobSource, TakenJob } from './jobSource';

export interface QueueOptions {
  readonly url: string;
  /** Prefix of the Redis keys. Default `crucible`. */
  readonly prefix?: string;
  /** A worker that does not renew its lock for this long counts as dead. Default one minute. */
  readonly lockMs?: number;
  /** How long a failure's rerun is reserved for other machines than the one where it failed. */
  readonly otherHostWaitMs?: number;
  /** Whether to fail if Redis is unavailable, as interactive commands do. Workers wait instead. */
  readonly failsFast?: boolean;
  readonly say: (line: string) => void;
}

const LOCK_MS = 60_000;
/** A job that kills more workers than this is given up. BullMQ's default of 1 suits short jobs. */
const DEATHS_MAX = 5;
/** Number of finished jobs that Redis keeps, so that their ids are not added again. */
const retainedJobs = { count: 200 };
const POLL_MS_MIN = 20;
const POLL_MS_MAX = 1_000;
const RETRY_MS = 500;
/** Time allowed for returning a job before the worker exits. */
const SHUTDOWN_MS = 5_000;
const ERROR_LOG_INTERVAL_MS = 30_000;
const ERRORS_MAX = 100;
const OTHER_HOST_WAIT_MS = 600_000;
const OTHER_HOST_RETRY_MS = 5_000;
/** BullMQ's errors for a job that was reassigned to another worker or removed. */
const JOB_LOST_ERROR = /missing (lock|key)|not in the active state|lock mismatch|not locked/i;

function settingsOf({ url, prefix = 'crucible', failsFast = false }: QueueOptions) {
  // Set no retry limit, so that commands wait for a Redis that restarts instead of failing.
  const connection = { url, maxRetriesPerRequest: null };
  if (!failsFast) return { connection, prefix };
  return { connection: { ...connection, retryStrategy: () => null }, prefix };
}

/** Fills, drains and inspects the queues of a fleet. */
export class FleetQueues {
  private readonly queues: ReadonlyMap<Ability, Queue>;

  constructor(abilities: readonly Ability[], options: QueueOptions) {
    const bullmq = loadBullMq();
    const errors = new ErrorLog(options.say);
    this.queues = new Map(
      abilities.map((ability) => {
        const queue = new bullmq.Queue(ability, settingsOf(options));
        queue.on('error', (error) => errors.say(error));
        return [ability, queue];
      }),
    );
  }

  /** Enqueues a job list. Job ids get a fresh prefix, since BullMQ ignores ids that it has seen. */
  async start(order: JobOrder): Promise<'started' | 'runs already'> {
    let hasStarted = false;
    for (const [ability, queueOrder] of ordersOf({ ...order, id: Date.now().toString(36) })) {
      const queue = this.queues.get(ability)!;
      if (await queue.isPaused()) {
        // Drop the jobs that workers added while the fleet was being stopped.
        await queue.drain(true);
        await queue.resume();
      }
      if (await isWaiting(queue, queueOrder)) continue;
      await queue.addBulk(firstJobs(queueOrder).map((queued) => entryOf(queued, false)));
      hasStarted = true;
    }
    return hasStarted ? 'started' : 'runs already';
  }

  /** Removes the waiting jobs. Running jobs finish, but no new ones start. */
  async stop(): Promise<void> {
    for (const queue of this.queues.values()) {
      await queue.pause();
      await queue.drain(true);
    }
  }

  /** Enqueues a job, at the front of the queue if `isFirst` is true. */
  async add(queued: QueuedJob, isFirst: boolean): Promise<void> {
    const { name, data, opts } = entryOf(queued, isFirst);
    await this.queues.get(abilityOf(queued.job))!.add(name, data, opts);
  }

  async counts(): Promise<Readonly<Record<string, Readonly<Record<string, number>>>>> {
    const entries = [...this.queues].map(async ([ability, queue]) => {
      const { waiting, active, delayed, failed } = await queue.getJobCounts();
      return [ability, { waiting, running: active, delayed, 'given up': failed }];
    });
    return Object.fromEntries(await Promise.all(entries)) as Record<string, Record<string, number>>;
  }

  async close(): Promise<void> {
    await Promise.all([...this.queues.values()].map((queue) => queue.close()));
  }
}

/** Whether jobs of the same job list are already waiting, so that adding it would repeat them. */
async function isWaiting(queue: Queue, { list }: JobOrder): Promise<boolean> {
  const now = new Date();
  const waiting = await queue.getJobs(['waiting', 'delayed']);
  return waiting.some(({ data: { order } }) => {
    return order !== undefined && !isOver(order, now) && isDeepStrictEqual(order.list, list);
  });
}

function entryOf(data: QueuedJob, isFirst: boolean): NewQueueEntry {
  const { job, order } = data;
  const jobName = [order?.id, fileNameOf(jobId(job))].filter(Boolean).join('.');
  const retention = { removeOnComplete: retainedJobs, removeOnFail: retainedJobs };
  return { name: job.kind, data, opts: { jobId: jobName, lifo: isFirst, ...retention } };
}

/** Takes jobs from the queues whose requirements, such as containers, this worker meets. */
export class QueuedJobs implements JobSource {
  private readonly readers: readonly QueueReader[];
  private readonly queues: FleetQueues;
  private readonly lockMs: number;
  private readonly otherHostWaitMs: number;
  private readonly token = `${hostname()}-${process.pid}-${Date.now()}`;
  private readonly errors: ErrorLog;
  /** Aborted shortly after the stop signal; the delay leaves time to requeue the current job. */
  private readonly shutdown: AbortSignal;

  /** `isRecorded` says whether a job already has a result, and so need not be run. */
  constructor(
    abilities: readonly Ability[],
    options: QueueOptions,
    private readonly isRecorded: (job: string) => boolean | Promise<boolean>,
    private readonly signal: AbortSignal,
  ) {
    const bullmq = loadBullMq();
    this.lockMs = options.lockMs ?? LOCK_MS;
    this.otherHostWaitMs = options.otherHostWaitMs ?? OTHER_HOST_WAIT_MS;
    this.errors = new ErrorLog(options.say);
    this.shutdown = withGracePeriod(signal, SHUTDOWN_MS);
    // Always open the `seeds` queue, since a follow-up job may be a simulation.
    this.queues = new FleetQueues([...new Set<Ability>(['seeds', ...abilities])], options);
    this.readers = abilities.map((ability) => {
      const reader = new bullmq.Worker(ability, null, {
        ...settingsOf(options),
        autorun: false,
        lockDuration: this.lockMs,
        stalledInterval: this.lockMs / 2,
        maxStalledCount: DEATHS_MAX,
      });
      reader.on('error', (error) => this.errors.say(error));
      void reader.startStalledCheckTimer();
      return reader;
    });
  }

  async next(): Promise<TakenJob | undefined> {
    const { signal } = this;
    for (let pauseMs = POLL_MS_MIN; !signal.aborted; pauseMs *= 2) {
      for (const reader of this.readers) {
        for (;;) {
          const entry = await this.retry(signal, () =>
            reader.getNextJob(this.token, { block: false }),
          );
          if (entry === undefined) break;
          const takenJob = await this.take(entry);
          if (takenJob !== undefined) return takenJob;
          pauseMs = POLL_MS_MIN;
        }
      }
      await pause(Math.min(pauseMs, POLL_MS_MAX), signal);
    }
    return undefined;
  }

  async add(jobs: readonly Job[]): Promise<void> {
    for (const job of jobs) {
      await this.retry(this.shutdown, () => this.queues.add({ job }, true));
    }
  }

  async close(): Promise<void> {
    const closing = [...this.readers.map((reader) => reader.close(true)), this.queues.close()];
    // Redis may be unavailable, so do not wait forever.
    await Promise.race([Promise.allSettled(closing), setTimeout(SHUTDOWN_MS, undefined, unref)]);
  }

  /** Turns a queue entry into a job to run; undefined if it is for another worker or is done. */
  private async take(entry: QueueEntry): Promise<TakenJob | undefined> {
    const { data } = entry;
    const { job, order } = data;
    const renewal = setInterval(() => {
      entry.extendLock(this.token, this.lockMs).catch((error: Error) => this.errors.say(error));
    }, this.lockMs / 3);
    const end = async (action: () => Promise<unknown>): Promise<void> => {
      await this.retry(this.shutdown, action);
      clearInterval(renewal);
    };
    const deaths = entry.stalledCounter;
    // BullMQ fails a job that stalled too often only in its own run loop, so we must do it here.
    const givenUp =
      entry.deferredFailure === undefined ? undefined : `given up: killed ${deaths} workers`;
    const done = (): Promise<void> =>
      end(() =>
        givenUp === undefined
          ? entry.moveToCompleted('', this.token, false)
          : entry.moveToFailed(new Error(givenUp), this.token, false),
      );
    const giveBack = (delayMs: number): Promise<void> =>
      end(() => entry.moveToDelayed(Date.now() + delayMs, this.token));
    const now = new Date();
    // Enqueue the next job first, so that the job list continues even if this worker dies.
    const next = nextQueuedJob(data, now);
    if (next !== undefined) {
      await this.retry(this.shutdown, () => this.queues.add(next, false));
    }
    const hasExpired = order !== undefined && isOver(order, now);
    if (hasExpired || (await this.isRecorded(jobId(job)))) {
      await done();
      return undefined;
    }
    const waitedMs = Date.now() - entry.timestamp;
    if (givenUp !== undefined) return { job, givenUp, done, giveBack };
    const isForOtherHost = job.againOf === hostname() && waitedMs < this.otherHostWaitMs;
    if (!isForOtherHost) return { job, done, giveBack };
    await giveBack(OTHER_HOST_RETRY_MS);
    return undefined;
  }

  /** Retries while Redis is unavailable or full, until the signal aborts. */
  private async retry<T>(signal: AbortSignal, action: () => Promise<T>): Promise<T | undefined> {
    while (!signal.aborted) {
      try {
        return await unlessAborted(signal, action());
      } catch (error) {
        if (signal.aborted || JOB_LOST_ERROR.test((error as Error).message)) return undefined;
        this.errors.say(error as Error);
        await pause(RETRY_MS, signal);
      }
    }
    return undefined;
  }
}

const unref = { ref: false };

/** Races a promise against a signal, without leaking listeners, since workers run for days. */
async function unlessAborted<T>(signal: AbortSignal, result: Promise<T>): Promise<T> {
  let stop: () => void;
  const abortPromise = new Promise<never>((_, reject) => {
    stop = () => reject(new Error('the worker is stopping'));
    signal.addEventListener('abort', stop, { once: true });
  });
  try {
    return await Promise.race([result, abortPromise]);
  } finally {
    signal.removeEventListener('abort', stop!);
  }
}

/** Rate-limits repeated errors, since an unavailable Redis causes one per second. */
class ErrorLog {
  private readonly loggedAtMs = new Map<string, number>();

  constructor(private readonly log: (line: string) => void) {}

  say({ message }: Error): void {
    const text = message === '' ? 'no connection' : message.split('\n', 1)[0]!;
    const now = performance.now();
    if (now - (this.loggedAtMs.get(text) ?? -Infinity) < ERROR_LOG_INTERVAL_MS) return;
    if (this.loggedAtMs.size > ERRORS_MAX) this.loggedAtMs.clear();
    this.loggedAtMs.set(text, now);
    this.log(`Redis: ${text}`);
  }
}
