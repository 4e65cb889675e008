/**
 * Measures the overhead of a fleet: workers that take long-running test jobs from a Redis queue.
 *
 *   npm run bench -- fleet [queue] [workers] [page]
 *
 * Prints one JSON line for each part:
 * - queue: the queue's overhead per job, when one worker takes 10,000 jobs of 1 ms each;
 * - workers: the same simulations on one worker and on two, each on its own host;
 * - page: the folder size and the time to write the page for 50,000 results (200 workers, 6 hours).
 */
import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { FleetQueues, QueuedJobs } from '../src/cli/fleet/worker/queue';
import { ResultsFolder, diskSizeOf } from '../src/cli/fleet/worker/resultsFolder';
import { RedisServer } from '../src/cli/fleet/worker/testing/redisServer';
import type { JobRecord } from '../src/cli/fleet/record';
import { measureHosts, hostsSkipReason } from './fleetHosts';
import { chosenFrom, fail } from './measure';

const QUICK_JOBS = 10_000;
const RESULT_COUNT = 50_000;

const silent = (): void => undefined;

function print(part: string, figures: object): void {
  console.log(JSON.stringify({ what: part, ...figures }));
}

const round = (value: number, digits = 2): number => Number(value.toFixed(digits));

async function measureQueue(url: string): Promise<void> {
  const queues = new FleetQueues(['seeds'], { url, say: silent });
  const list = { build: 'quick', works: [{ kind: 'seeds' as const }], from: 1, seeds: 1 };
  const abort = new AbortController();
  const source = new QueuedJobs(['seeds'], { url, say: silent }, () => false, abort.signal);
  await queues.start({ list: { ...list, minutes: 1 }, jobs: QUICK_JOBS });
  const startMs = performance.now();
  let workMs = 0;
  for (let jobsDone = 0; jobsDone < QUICK_JOBS; jobsDone++) {
    const job = await source.next();
    const workStartMs = performance.now();
    await setTimeout(1);
    workMs += performance.now() - workStartMs;
    await job!.done();
  }
  const elapsedMs = performance.now() - startMs;
  const queueMsPerJob = round((elapsedMs - workMs) / QUICK_JOBS);
  print('queue', { jobs: QUICK_JOBS, seconds: round(elapsedMs / 1000), queueMsPerJob });
  abort.abort();
  await source.close();
  await queues.close();
}

/** Builds the nth job record. Every fiftieth job fails one of twenty checks. */
function recordAt(n: number, startMs: number): JobRecord {
  const failure = {
    promise: `promise ${(n / 50) % 20}`,
    title: 'The check failed.',
    times: 1,
    seed: String(n),
    traits: ['crash', `fault ${n % 7}`],
    repeat: `crucible simulate --seed ${n}`,
  };
  return {
    job: `b/seeds/${n}`,
    build: 'b',
    kind: 'seeds',
    target: 'simulator',
    worker: `m${n % 200}-1`,
    host: `m${n % 200}`,
    seconds: 86,
    seeds: 1000,
    simulatedSeconds: 60_000,
    at: new Date(startMs + n * 432).toISOString(),
    ...(n % 50 === 0 ? { verdict: 'failed', failures: [failure] } : { verdict: 'passed' }),
  };
}

function measurePage(directory: string): void {
  const folder = join(directory, 'many');
  const startMs = Date.now() - RESULT_COUNT * 432;
  const writer = new ResultsFolder(folder);
  for (let n = 0; n < RESULT_COUNT; n++) writer.append(recordAt(n, startMs));
  const reader = new ResultsFolder(folder);
  const timePublish = (): number => {
    const publishStartMs = performance.now();
    reader.publish(true);
    return round((performance.now() - publishStartMs) / 1000);
  };
  const [firstSeconds, againSeconds] = [timePublish(), timePublish()];
  print('page', {
    results: RESULT_COUNT,
    firstSeconds,
    againSeconds,
    folderMiB: round(diskSizeOf(folder) / 2 ** 20, 1),
    pageKiB: Math.round(statSync(join(folder, 'index.html')).size / 1024),
  });
}

async function main(names: readonly string[]): Promise<void> {
  const parts = chosenFrom(['page', 'queue', 'workers'], names);
  const directory = mkdtempSync(join(tmpdir(), 'crucible-bench-'));
  mkdirSync(join(directory, 'redis'));
  const redis = await RedisServer.start(join(directory, 'redis'));
  try {
    if (parts.includes('page')) measurePage(directory);
    if (parts.includes('queue')) await measureQueue(redis.url);
    if (parts.includes('workers')) {
      const skipped = hostsSkipReason();
      if (skipped !== undefined && names.length > 0) throw new Error(skipped);
      print('workers', skipped === undefined ? await measureHosts(directory) : { skipped });
    }
  } finally {
    await redis.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

main(process.argv.slice(2)).catch(fail);
