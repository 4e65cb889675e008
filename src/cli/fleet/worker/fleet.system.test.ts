import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { buildSync } from 'esbuild';
import { packageDirectory } from '../../../base/runtime/packageDirectory';
import { FleetQueues } from './queue';
import { ResultsFolder } from './resultsFolder';
import { FAKE_INVARIANT } from './testing/quickBuilds';
import { hasRedis, RedisServer } from './testing/redisServer';

const JOBS = 400;
const SEEDS = 5;
/** Path of a bundled fake worker. It is placed in `dist` so that it can resolve its packages. */
const PROGRAM = join(packageDirectory(), 'dist/src/cli/fleet/worker/testing/quickWorker.js');

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-fleet-'))));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Sends SIGINT and returns the exit code. */
async function interrupt(worker: ChildProcess): Promise<unknown> {
  const exitEvent = once(worker, 'exit');
  worker.kill('SIGINT');
  return (await exitEvent)[0];
}

describe('workers on one queue', () => {
  if (!hasRedis()) {
    it.todo('skipped: no redis-server on PATH');
    return;
  }
  let redis: RedisServer;
  const workers: ChildProcess[] = [];
  const startWorker = (): ChildProcess => {
    const args = [PROGRAM, redis.url, join(directory, 'results')];
    const worker = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    workers.push(worker);
    return worker;
  };
  beforeAll(() => {
    const entryPoints = [join(__dirname, 'testing', 'quickWorker.ts')];
    const options = {
      bundle: true,
      platform: 'node',
      target: 'node26',
      packages: 'external',
    } as const;
    buildSync({ ...options, entryPoints, outfile: PROGRAM, logLevel: 'error' });
  });
  afterAll(() => rmSync(PROGRAM, { force: true }));
  beforeEach(async () => {
    mkdirSync(join(directory, 'redis'));
    redis = await RedisServer.start(join(directory, 'redis'));
  });
  afterEach(async () => {
    for (const worker of workers) worker.kill('SIGKILL');
    await redis.stop();
  });

  it('count each seed once despite a dead worker and a restarted or full Redis', async () => {
    const results = new ResultsFolder(join(directory, 'results'));
    const queues = new FleetQueues(['seeds'], { url: redis.url, say: () => undefined });
    const list = { build: 'quick', works: [{ kind: 'seeds' as const }], from: 1, seeds: SEEDS };
    await queues.start({ list: { ...list, minutes: 1 }, jobs: JOBS });
    // Waits for this many job records, including those of the workers' self-tests (canaries).
    const untilRecords = async (jobs: number): Promise<void> => {
      while (results.allRecords().length < jobs) {
        const isAlive = workers.some(
          ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
        );
        if (!isAlive)
          throw new Error(`no worker is left after ${results.allRecords().length} jobs`);
        await setTimeout(50);
      }
    };
    const [first, second] = [startWorker(), startWorker()];
    await untilRecords(80);
    first.kill('SIGKILL');
    await untilRecords(160);
    await redis.restart();
    await untilRecords(240);
    redis.limitMemory(1);
    await setTimeout(500);
    redis.limitMemory(0);
    await untilRecords(JOBS);
    while (Object.values((await queues.counts())['seeds']!).some(Boolean)) await setTimeout(50);
    expect(await interrupt(second)).toBe(0);

    const { jobs, seeds, failures, canary, workers: listedWorkers } = results.summary();
    expect(jobs).toEqual({ passed: JOBS - JOBS / 50, failed: JOBS / 50, unknown: 0 });
    expect(seeds).toBe(JOBS * SEEDS);
    expect(failures).toMatchObject([{ promise: FAKE_INVARIANT, times: JOBS / 50 }]);
    expect(canary.state).toBe('caught');
    // The killed worker could not remove its status file.
    expect(listedWorkers.map(({ worker }) => worker.endsWith(`-${first.pid}`))).toEqual([true]);
    expect(existsSync(join(tmpdir(), 'crucible-workers', String(second.pid)))).toBe(false);
    await queues.close();
  });
});

it('a standalone worker catches its self-test bug, and removes its status file', async () => {
  const main = join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
  const args = ['worker', '--loop', '--jobs', '1', '--seeds', '1', '--from', '1'];
  const worker = spawn(process.execPath, [main, ...args, '--results', directory]);
  expect((await once(worker, 'exit'))[0]).toBe(0);
  const { canary, seeds, workers } = new ResultsFolder(directory).summary();
  expect({ canary: canary.state, seeds, workers }).toEqual({
    canary: 'caught',
    seeds: 1,
    workers: [],
  });
  expect(readdirSync(directory)).toContain('index.html');
});
