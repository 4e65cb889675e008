/** A fleet worker process whose jobs finish instantly: `quickWorker.ts REDIS RESULTS`. */
import { onInterrupt } from '../../../../base/runtime/command/interrupt';
import { QueuedJobs } from '../queue';
import { ResultsFolder } from '../resultsFolder';
import { Worker } from '../worker';
import { WorkerDirectory } from '../workplace';
import { quickBuilds as builds } from './quickBuilds';

async function main([url, folder]: readonly string[]): Promise<void> {
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  using interrupt = onInterrupt(say);
  const { signal } = interrupt;
  const results = new ResultsFolder(folder!);
  using workplace = WorkerDirectory.take(false);
  const options = { url: url!, lockMs: 1_500, otherHostWaitMs: 0, say };
  const isDecided = (job: string): boolean => results.isDecided(job);
  const source = new QueuedJobs(['seeds'], options, isDecided, signal);
  const settings = { signal, say, threads: 1, hasLocalJobs: false };
  await new Worker({ source, results, workplace, builds, ...settings }).run();
  await source.close();
}

void main(process.argv.slice(2));
