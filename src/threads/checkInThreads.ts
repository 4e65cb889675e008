/**
 * Checks a history, moving its hard partitions to worker threads.
 *
 * Each partition first gets a short search here, which usually suffices. The rest go to workers,
 * even a single one, so that this thread can report progress, cancel, and survive running out of
 * memory. The verdict is that of `checkLinearizable`, but threads share the memory limit.
 */

import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import {
  Budget,
  type CheckOptions,
  type SplitCheck,
  type Partition,
  type PartVerdict,
  type Verdict,
  type RegisteredModel,
  type SearchProgress,
} from '../../models';
import { withOriginals } from '../../models/deciders';
import {
  requireHistory,
  requireRegistered,
  withNormalizedOutputs,
  type History,
  type Operation,
} from '../history';
import { heapUse } from '../base/runtime/heapUse';
import type { PartitionReply, PartitionTask } from './partWorker';

export interface CheckProgress extends SearchProgress {
  readonly partsDone: number;
  readonly parts: number;
  /** Key of the partition that is being searched. */
  readonly key: string | undefined;
}

export interface ThreadedCheckOptions extends Omit<CheckOptions, 'onProgress' | 'signal'> {
  /** Maximum number of workers; 0 uses the calling thread. Default: one per CPU, at most 8. */
  readonly threads?: number;
  /** Nodes to visit before a partition moves to a worker. Default 20,000 + 4 per operation. */
  readonly trialNodes?: number;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: CheckProgress) => void;
}

const THREADS_DEFAULT_MAX = 8;
const TRIAL_NODES_DEFAULT = 20_000;
/** A long partition that needs no real search is cheaper to check than to copy to a worker. */
const TRIAL_NODES_PER_OPERATION = 4;
const NODES_MAX_DEFAULT = 20_000_000;
const BYTES_MAX_DEFAULT = 512 * 1024 * 1024;

/**
 * Checks linearizability on threads. The model must be built in (`modelNamed`, `modelFor`) or
 * loaded from a file, since functions cannot be sent to a worker.
 */
export async function checkInThreads(
  history: History | readonly Operation[],
  model: RegisteredModel,
  options: ThreadedCheckOptions = {},
): Promise<Verdict> {
  const split = requireRegistered(model).divide(withNormalizedOutputs(requireHistory(history)));
  const limits = { now: () => performance.now(), heap: heapUse, ...options };
  const threads = options.threads ?? Math.min(availableParallelism(), THREADS_DEFAULT_MAX);
  // Workers rebuild the model by name, so one that was adapted to this history must run here.
  if (threads === 0 || !split.isPlain) return checkOnThisThread(split, limits);
  const budget = new Budget({ ...limits, onProgress: () => undefined });
  const decided = runTrials(split, limits, budget);
  const hard = split.parts.filter((part) => !decided.has(part));
  if (hard.length > 0) {
    await new WorkerPool(model, split, decided, budget, options).run(hard, threads);
  }
  const verdicts = split.parts.map((part) => decided.get(part)!);
  return split.verdict(verdicts, budget);
}

function checkOnThisThread(split: SplitCheck, options: ThreadedCheckOptions): Verdict {
  const { parts } = split;
  const verdicts: PartVerdict[] = [];
  const budget = new Budget({
    ...options,
    onProgress: (progress) => {
      const { key } = parts[verdicts.length]!;
      const partsDone = verdicts.length;
      options.onProgress?.({ ...progress, key, parts: parts.length, partsDone });
    },
  });
  for (const part of parts) verdicts.push(split.decide(part, budget, options.deciders ?? true));
  return split.verdict(verdicts, budget);
}

/** Runs a short search on each partition, and returns the verdicts of those that it decides. */
function runTrials(
  split: SplitCheck,
  options: ThreadedCheckOptions,
  totalBudget: Budget,
): Map<Partition, PartVerdict> {
  const nodesMax = options.nodesMax ?? NODES_MAX_DEFAULT;
  const decided = new Map<Partition, PartVerdict>();
  for (const part of split.parts) {
    const usualNodes = TRIAL_NODES_DEFAULT + TRIAL_NODES_PER_OPERATION * part.operations.length;
    const trialNodes = Math.min(nodesMax, options.trialNodes ?? usualNodes);
    const limits = { ...options, spentMs: totalBudget.elapsedMs, nodesMax: trialNodes };
    const trialBudget = new Budget({ ...limits, onProgress: () => undefined });
    const verdict = split.decide(part, trialBudget, options.deciders ?? true);
    const isHard =
      verdict.verdict === 'unknown' && trialBudget.nodes >= trialNodes && trialNodes < nodesMax;
    if (!isHard) decided.set(part, verdict);
  }
  return decided;
}

/** The worker threads of one check. */
class WorkerPool {
  private readonly workers = new Set<Worker>();
  private isStopped = false;

  constructor(
    private readonly model: RegisteredModel,
    private readonly split: SplitCheck,
    private readonly decided: Map<Partition, PartVerdict>,
    private readonly budget: Budget,
    private readonly options: ThreadedCheckOptions,
  ) {}

  /** Checks the partitions; those left over by a cancellation are `unknown`. */
  async run(hard: readonly Partition[], threadsMax: number): Promise<void> {
    const queue = [...hard];
    const count = Math.min(threadsMax, queue.length);
    const { signal } = this.options;
    const stop = (): void => {
      this.isStopped = true;
      queue.length = 0;
      for (const worker of this.workers) void worker.terminate();
    };
    signal?.addEventListener('abort', stop);
    if (signal?.aborted === true) stop();
    try {
      await Promise.all(Array.from({ length: count }, () => this.work(queue, count)));
    } finally {
      signal?.removeEventListener('abort', stop);
      stop();
    }
    for (const part of hard) {
      if (!this.decided.has(part)) this.giveUp(part, 'the check was cancelled');
    }
  }

  /** Runs one worker until the queue is empty, replacing it if it dies. */
  private async work(queue: Partition[], threads: number): Promise<void> {
    while (queue.length > 0) {
      const worker = startWorker();
      this.workers.add(worker);
      try {
        await this.serve(worker, queue, threads);
      } finally {
        this.workers.delete(worker);
        await worker.terminate();
      }
    }
  }

  private serve(worker: Worker, queue: Partition[], threads: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let part: Partition | undefined;
      const next = (): void => {
        part = queue.shift();
        if (part === undefined) resolve();
        else worker.postMessage(this.taskFor(part, threads));
      };
      worker.on('message', (reply: PartitionReply) => {
        if ('progress' in reply) return this.reportProgress(part!, reply.progress);
        const verdict = withOriginals(reply.verdict, ({ id }) => part!.operations[id]!);
        this.decided.set(part!, verdict);
        next();
      });
      worker.once('error', (error: NodeJS.ErrnoException) => {
        if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY') return reject(error);
        if (part !== undefined) this.giveUp(part, 'the checker thread ran out of memory');
        resolve();
      });
      // After an error or a normal finish, the promise is already settled.
      worker.once('exit', (code) => {
        if (this.isStopped || part === undefined) resolve();
        else reject(new Error(`a checker thread exited with code ${code}`));
      });
      next();
    });
  }

  private taskFor(part: Partition, threads: number): PartitionTask {
    const { budgetMs = Infinity, nodesMax, bytesMax, deciders = true } = this.options;
    return {
      model: this.model.name,
      part,
      useDeciders: deciders,
      ...(this.model.module === undefined ? {} : { module: this.model.module }),
      nodesMax: nodesMax ?? NODES_MAX_DEFAULT,
      bytesMax: Math.floor((bytesMax ?? BYTES_MAX_DEFAULT) / threads),
      budgetMs,
      spentMs: this.budget.elapsedMs,
    };
  }

  private reportProgress({ key }: Partition, progress: SearchProgress): void {
    const parts = this.split.parts.length;
    this.options.onProgress?.({ ...progress, key, parts, partsDone: this.decided.size });
  }

  private giveUp(part: Partition, reason: string): void {
    const { key, operations } = part;
    const summary = { key, method: 'search', operations: operations.length, nodes: 0 };
    this.decided.set(part, { ...summary, verdict: 'unknown', reason });
  }
}

/** Starts a worker from the TypeScript sources in tests, and from compiled code otherwise. */
function startWorker(): Worker {
  const extension = extname(__filename);
  const localRequire = createRequire(__filename);
  const execArgv = extension === '.ts' ? ['-r', localRequire.resolve('esbuild-register')] : [];
  return new Worker(join(__dirname, `partWorker${extension}`), { execArgv });
}
