/** Runs seeds on worker threads. Each takes one seed at a time, so a slow seed delays no other. */
import { once } from 'node:events';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { SeedJob, SeedResult } from './runSeed';

/** Runs all jobs on `threads` workers, and reports the results in seed order. */
export async function runOnThreads(
  jobs: Iterator<SeedJob>,
  threads: number,
  onResult: (result: SeedResult) => void,
): Promise<void> {
  const workers = Array.from({ length: threads }, startWorker);
  /** The issued jobs in order. A result waits here until all earlier ones are in. */
  const pending: { result?: SeedResult }[] = [];
  const serve = async (worker: Worker): Promise<void> => {
    for (let job = jobs.next(); job.done !== true; job = jobs.next()) {
      const slot: (typeof pending)[number] = {};
      pending.push(slot);
      worker.postMessage(job.value);
      [slot.result] = (await once(worker, 'message')) as [SeedResult];
      while (pending[0]?.result !== undefined) onResult(pending.shift()!.result!);
    }
  };
  try {
    await Promise.all(workers.map((worker) => Promise.race([serve(worker), exitOf(worker)])));
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

/** Starts a worker from the TypeScript sources in tests, and otherwise from the compiled code. */
function startWorker(): Worker {
  const extension = extname(__filename);
  const execArgv = extension === '.ts' ? ['-r', require.resolve('esbuild-register')] : [];
  return new Worker(join(__dirname, `seedWorker${extension}`), { execArgv });
}

async function exitOf(worker: Worker): Promise<never> {
  const [code] = (await once(worker, 'exit')) as [number];
  throw new Error(`a sweep worker exited with code ${code}`);
}
