/** Tests the job queue on a real Redis: restarting a fleet, and jobs that kill their workers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

import { jobId } from '../job';
import type { JobOrder } from '../order';
import { loadBullMq } from './bullMq';
import type { TakenJob } from './jobSource';
import { FleetQueues, QueuedJobs } from './queue';
import { ResultsFolder } from './resultsFolder';
import { quickBuilds } from './testing/quickBuilds';
import { hasRedis, RedisServer } from './testing/redisServer';
import { Worker } from './worker';
import { WorkerDirectory } from './workplace';

const say = (): void => undefined;

describe('a queue on Redis', () => {
  if (!hasRedis()) {
    it.todo('skipped: no redis-server on PATH');
    return;
  }
  let directory: string;
  let redis: RedisServer;
  let queues: FleetQueues;
  const stop = new AbortController();
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-queue-'));
    redis = await RedisServer.start(directory);
  });
  beforeEach(() => {
    redis.command('flushall');
    queues = new FleetQueues(['seeds'], { url: redis.url, say });
  });
  /** Redis connections to close after each test, even if it fails halfway. */
  const connections: { close(isForced: boolean): Promise<void> }[] = [];
  afterEach(async () => {
    await Promise.all([queues.close(), ...connections.splice(0).map((item) => item.close(true))]);
  });
  afterAll(async () => {
    stop.abort();
    await redis.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  const order = (jobs: number): JobOrder => ({
    list: { build: 'b', works: [{ kind: 'seeds' }], from: 1, seeds: 5, minutes: 1 },
    jobs,
  });
  /** Creates a worker's job source that treats the given job ids as already recorded. */
  const source = (recorded: readonly string[] = [], lockMs = 60_000): QueuedJobs => {
    const options = { url: redis.url, say, lockMs };
    const isRecorded = (job: string): boolean => recorded.includes(job);
    const jobs = new QueuedJobs(['seeds'], options, isRecorded, stop.signal);
    connections.push(jobs);
    return jobs;
  };
  const next = async (jobs: QueuedJobs): Promise<TakenJob | undefined> =>
    Promise.race([jobs.next(), setTimeout(5_000, undefined, { ref: false })]);

  it('hands out the same jobs again after the fleet is stopped and restarted', async () => {
    const jobs = source();
    expect(await queues.start(order(2))).toBe('started');
    const first = (await next(jobs))!;
    await first.done();
    await queues.stop();
    expect(await queues.start(order(2))).toBe('started');
    const repeatedJob = await next(jobs);
    expect(repeatedJob && jobId(repeatedJob.job)).toBe(jobId(first.job));
    await repeatedJob?.done();
  });

  it('does not enqueue a job list again while its jobs are still waiting', async () => {
    expect(await queues.start(order(3))).toBe('started');
    expect(await queues.start(order(3))).toBe('runs already');
    expect((await queues.counts())['seeds']).toMatchObject({ waiting: 3 });
  });

  it('skips any number of jobs that already have a result', async () => {
    const recorded = Array.from({ length: 150 }, (_, n) => `b/seeds/${1 + n * 5}-${5 + n * 5}`);
    const jobs = source(recorded);
    await queues.start(order(151));
    const takenJob = await jobs.next();
    expect(takenJob && jobId(takenJob.job)).toBe('b/seeds/751-755');
    await takenJob?.done();
  });

  it('gives up a job that killed too many workers, and continues with the next', async () => {
    await queues.start(order(2));
    const bullmq = loadBullMq();
    // This job source only runs BullMQ's check for stalled jobs, and takes no job.
    const stallChecker = source([], 100);
    const settings = { connection: { url: redis.url, maxRetriesPerRequest: null } };
    const dyingWorker = new bullmq.Worker('seeds', null, {
      ...settings,
      prefix: 'crucible',
      autorun: false,
      lockDuration: 20,
    });
    connections.push(dyingWorker);
    dyingWorker.on('error', say);
    for (let deaths = 0; deaths < 6; deaths += 1) {
      const entry = await dyingWorker.getNextJob('dying', { block: false });
      expect(entry).toMatchObject({ data: { number: 0 }, stalledCounter: deaths });
      // Nothing renews the lock. Once it expires, the job is the next to be taken.
      while ((await queues.counts())['seeds']!['running']! > 0) await setTimeout(20);
    }
    await stallChecker.close();
    const jobs = source();
    const abandoned = (await next(jobs))!;
    expect(abandoned).toMatchObject({ job: { from: 1 }, givenUp: 'given up: killed 6 workers' });
    await abandoned.done();
    const nextJob = (await next(jobs))!;
    expect(nextJob.givenUp).toBeUndefined();
    expect(nextJob.job.from).toBe(6);
    await nextJob.done();
    expect((await queues.counts())['seeds']).toMatchObject({ waiting: 0, 'given up': 1 });
  });
});

it('a job that killed too many workers is recorded as inconclusive, not run', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-given-up-'));
  try {
    const job = { build: 'quick', kind: 'seeds', from: 1, minutes: 1 } as const;
    const done = jest.fn(() => Promise.resolve());
    const waitingJobs: TakenJob[] = [{ job, givenUp: 'given up', done, giveBack: jest.fn() }];
    const results = new ResultsFolder(directory);
    using workplace = WorkerDirectory.take(false, join(directory, 'workers here'));
    await new Worker({
      source: {
        next: () => Promise.resolve(waitingJobs.shift()),
        add: () => Promise.resolve(),
        close: () => Promise.resolve(),
      },
      results,
      workplace,
      builds: quickBuilds,
      threads: 1,
      say,
      hasLocalJobs: false,
      signal: new AbortController().signal,
    }).run();
    expect(done).toHaveBeenCalledTimes(1);
    expect(results.summary()).toMatchObject({
      jobs: { passed: 0, unknown: 1 },
      seeds: 0,
      undecided: [{ reason: 'given up', count: 1 }],
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
});
