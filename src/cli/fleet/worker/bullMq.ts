/** Types and lazy loading for BullMQ, so that everything compiles without the optional package. */
import type { QueuedJob } from '../order';
import { UsageError } from '../../../base/runtime/command/usageError';

/** A job in Redis. */
export interface QueueEntry {
  readonly data: QueuedJob;
  /** When the job was added. */
  readonly timestamp: number;
  /** Number of workers that died while running the job. */
  readonly stalledCounter: number;
  /** Set by BullMQ when too many workers died on this job; we must then mark it as failed. */
  readonly deferredFailure?: string;
  extendLock(token: string, ms: number): Promise<unknown>;
  moveToCompleted(value: string, token: string, fetchNext: boolean): Promise<unknown>;
  moveToFailed(error: Error, token: string, fetchNext: boolean): Promise<unknown>;
  moveToDelayed(atMs: number, token: string): Promise<unknown>;
}

export interface NewQueueEntry {
  readonly name: string;
  readonly data: QueuedJob;
  readonly opts: Readonly<Record<string, unknown>>;
}

interface ErrorEmitter {
  on(event: 'error', listener: (error: Error) => void): unknown;
}

export interface Queue extends ErrorEmitter {
  add(name: string, data: QueuedJob, opts: NewQueueEntry['opts']): Promise<unknown>;
  addBulk(entries: readonly NewQueueEntry[]): Promise<unknown>;
  getJobs(states: readonly string[]): Promise<readonly QueueEntry[]>;
  getJobCounts(): Promise<Readonly<Record<string, number>>>;
  isPaused(): Promise<boolean>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  drain(alsoDelayed: boolean): Promise<void>;
  close(): Promise<void>;
}

/** BullMQ's Worker, used only to take jobs. */
export interface QueueReader extends ErrorEmitter {
  getNextJob(token: string, options: { readonly block: boolean }): Promise<QueueEntry | undefined>;
  startStalledCheckTimer(): Promise<void>;
  close(isForced: boolean): Promise<void>;
}

export interface BullMq {
  readonly Queue: new (name: string, settings: object) => Queue;
  readonly Worker: new (name: string, processor: null, settings: object) => QueueReader;
}

const INSTALL = 'npm install bullmq@6.9.14 ioredis@6.2.0';

/** Loads BullMQ. @throws UsageError with the install command if a package is missing. */
export function loadBullMq(): BullMq {
  try {
    require.resolve('ioredis');
    // oxlint-disable-next-line typescript/no-require-imports -- optional
    return require('bullmq') as BullMq;
  } catch {
    throw new UsageError(`a queue on Redis needs two more packages: ${INSTALL}`);
  }
}
