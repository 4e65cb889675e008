/** Runs jobs on worker threads. Each takes one job at a time, so a slow job delays no other. */
import { once, setMaxListeners } from 'node:events';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';

export interface ThreadOptions {
  readonly threads: number;
  /** The path of the module that responds to each job with one message, without its extension. */
  readonly module: string;
  readonly workerData?: unknown;
  /** Abandons the running jobs. The iteration yields the finished ones, and then throws. */
  readonly signal?: AbortSignal;
}

/** Yields the results in the order of the jobs. The threads end when the iteration does. */
export async function* resultsOnThreads<Job, Result>(
  jobs: Iterator<Job>,
  options: ThreadOptions,
): AsyncGenerator<Result> {
  const ended = new AbortController();
  const signal = AbortSignal.any([ended.signal, ...(options.signal ? [options.signal] : [])]);
  setMaxListeners(0, signal);
  const workers = Array.from({ length: options.threads }, () => startWorker(options));
  const pending: Promise<Result>[] = [];
  const serve = (worker: Worker): void => {
    const job = jobs.next();
    if (job.done === true) return;
    worker.postMessage(job.value);
    const result = once(worker, 'message', { signal }).then(([message]) => {
      serve(worker);
      return message as Result;
    });
    // The error is thrown when the iteration reaches this job or an earlier one.
    result.catch((error: unknown) => ended.abort(error));
    pending.push(result);
  };
  try {
    for (const worker of workers) {
      worker.on('error', (error) => ended.abort(error));
      worker.on('exit', (code) => ended.abort(new Error(`a worker exited with code ${code}`)));
      serve(worker);
    }
    while (pending.length > 0) yield await pending.shift()!;
  } catch (error) {
    const reason: unknown = signal.aborted ? signal.reason : error;
    // A later job may already have finished, and its result may be a failure that must be reported.
    ended.abort(reason);
    for (const later of await Promise.allSettled(pending)) {
      if (later.status === 'fulfilled') yield later.value;
    }
    throw reason;
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

/** Starts a worker from the TypeScript sources in tests, and otherwise from the compiled code. */
function startWorker({ module, workerData }: ThreadOptions): Worker {
  const extension = extname(__filename);
  const execArgv = extension === '.ts' ? ['-r', require.resolve('esbuild-register')] : [];
  return new Worker(module + extension, { execArgv, workerData });
}
