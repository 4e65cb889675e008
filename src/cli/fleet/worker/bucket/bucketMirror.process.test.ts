import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { JobRecord } from '../../record';
import { LocalJobs } from '../jobSource';
import { openResults, readSummary, type OpenedResults } from '../openResults';
import { quickBuilds } from '../testing/quickBuilds';
import { Worker } from '../worker';
import { WorkerDirectory } from '../workplace';
import { Bucket } from './bucket';
import { bucketSettings } from './bucketSettings';
import { MemoryS3, secrets } from './testing/memoryS3';

const BUCKET_URL = "s3://results/a fleet's (1+1) ü&";
const ROOT = BUCKET_URL.slice('s3://'.length);

let directory: string;
let store: MemoryS3;
let messages: string[];
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-bucket-test-'));
  store = new MemoryS3();
  messages = [];
  await store.start();
});
afterEach(async () => {
  await store.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Opens the bucket as one machine, which has its own local directory and access key. */
function openBucket(
  machine: string,
  signal = new AbortController().signal,
  bucketUrl = BUCKET_URL,
): OpenedResults {
  return openResults(bucketUrl, {
    signal,
    say: (line: string) => void messages.push(line),
    environment: store.environment(machine),
    copies: join(directory, machine),
  });
}

/** Builds a job record. All machines use the same worker name, to provoke collisions. */
function recordOf(machine: string, n: number): JobRecord {
  return {
    job: `b/seeds/${machine}${n}`,
    build: 'b',
    kind: 'seeds',
    target: 'simulator',
    verdict: 'passed',
    worker: 'w-1',
    host: 'w',
    at: `2030-01-01T00:0${n}:00.000Z`,
    seconds: 1,
    seeds: 5,
  };
}

async function storeRecord({ results, mirror }: OpenedResults, record: JobRecord): Promise<void> {
  results.append(record);
  await mirror!.exchange(() => results.publish());
}

async function closeResults(opened: OpenedResults): Promise<void> {
  await opened.mirror!.end(() => opened.results.publish(true));
  opened[Symbol.dispose]();
}

/** The orders in which workers a and b take their two steps: store a record, then stop. */
const orders = ['abab', 'abba'];

describe('two workers that share an S3 bucket', () => {
  it('count each job once, however their uploads interleave', async () => {
    for (const order of orders) {
      store.objects.clear();
      const opened = { a: openBucket('a'), b: openBucket('b') };
      const steps = { a: 0, b: 0 };
      for (const machine of order as Iterable<'a' | 'b'>) {
        if (steps[machine]++ === 0) await storeRecord(opened[machine], recordOf(machine, 1));
        else await closeResults(opened[machine]);
      }
      const { seeds } = JSON.parse(store.textOf(`${ROOT}/summary.json`)) as { seeds: number };
      expect({ order, seeds }).toEqual({ order, seeds: 10 });
    }
    const sharedObjects = [...store.objects].filter(([, { writers }]) => writers.size > 1);
    expect(sharedObjects.map(([name]) => name.slice(ROOT.length + 1)).sort()).toEqual([
      'feed.xml',
      'index.html',
      'summary.json',
    ]);
  });

  it('write a summary of every job record, even if they stop at the same time', async () => {
    const opened = [openBucket('a'), openBucket('b'), openBucket('c')];
    opened.forEach(({ results }, n) => results.append(recordOf('x', n)));
    await Promise.all(opened.map(closeResults));
    expect(JSON.parse(store.textOf(`${ROOT}/summary.json`))).toMatchObject({ seeds: 15 });
  });
});

it('a worker can download the replay file of a failure that another worker found', async () => {
  const [finder, otherWorker] = [openBucket('a'), openBucket('b')];
  const job = join(directory, 'job');
  mkdirSync(join(job, 'seed 7'), { recursive: true });
  writeFileSync(join(job, 'seed 7', 'replay.json'), 'a plan');
  const failure = { promise: 'p', title: 't', times: 1, seed: '7', repeat: 'r', run: 'seed 7' };
  const [{ run } = failure] = finder.results.keepRuns(recordOf('a', 1), [failure], job);
  await storeRecord(finder, recordOf('a', 1));
  await otherWorker.mirror!.fetchPlan(run!);
  expect(readFileSync(join(otherWorker.results.root, run!, 'replay.json'), 'utf8')).toBe('a plan');
  store.set(`${ROOT}/runs/../../replay.json`, 'outside');
  await otherWorker.mirror!.fetchPlan('runs/../..');
  expect(readdirSync(directory).sort()).toEqual(['a', 'b', 'job']);
});

it('a bucket sync handles paging and unusual names, and writes only in its folder', async () => {
  store.pageLength = 2;
  const names = ["it's 100% + ü & <b>", '1', '2', '3', '..', '../../x', '/x'];
  names.forEach((name, n) => {
    const line = `${JSON.stringify({ ...recordOf('x', n), verdict: 'failed', failures: [] })}\n`;
    store.set(`${ROOT}/records/${name}.ndjson`, line);
  });
  store.set(`${ROOT}/known.yaml`, 'no list');
  const opened = openBucket('a');
  await opened.mirror!.begin();
  expect(opened.results.allRecords()).toHaveLength(4);
  expect(opened.results.summary().problem).toContain('the file must be a list');
  expect(readdirSync(directory)).toEqual(['a']);
  store.objects.delete(`${ROOT}/known.yaml`);
  await opened.mirror!.fetch();
  expect(opened.results.summary().problem).toBeUndefined();
  expect((await readSummary(BUCKET_URL, store.environment())).jobs.failed).toBe(4);
});

describe('a truncated object list without a continuation token', () => {
  beforeEach(() => {
    store.pageLength = 2;
    for (let n = 0; n < 5; n++) {
      store.set(`${ROOT}/records/${n}.ndjson`, `${JSON.stringify(recordOf('x', n))}\n`);
    }
  });

  it('is continued after its last object with start-after', async () => {
    store.continues = 'by start-after';
    expect((await readSummary(BUCKET_URL, store.environment())).seeds).toBe(25);
  });

  it('is an error if the store keeps returning the same page', async () => {
    store.continues = 'never';
    await expect(readSummary(BUCKET_URL, store.environment())).rejects.toThrow(
      'returned a truncated object list',
    );
  });
});

describe('when the results bucket is unavailable, a worker', () => {
  it('reports the outage once, and uploads its pending results afterwards', async () => {
    const opened = openBucket('a');
    store.isUnavailable = true;
    await storeRecord(opened, recordOf('a', 1));
    await storeRecord(opened, recordOf('a', 2));
    expect(messages).toEqual([
      expect.stringMatching(/does not respond \(.+\); results are kept in /),
    ]);
    store.isUnavailable = false;
    await storeRecord(opened, recordOf('a', 3));
    expect(messages.slice(1)).toEqual([`${BUCKET_URL} is available again`]);
    expect((await readSummary(BUCKET_URL, store.environment())).seeds).toBe(15);
  });

  it('leaves its pending results for the next worker on that machine to upload', async () => {
    const first = openBucket('a');
    store.isUnavailable = true;
    first.results.append(recordOf('a', 1));
    await closeResults(first);
    expect(messages.at(-1)).toContain('for the next worker that starts here');
    store.isUnavailable = false;
    const next = openBucket('a');
    await next.mirror!.begin();
    await storeRecord(next, recordOf('a', 2));
    await closeResults(next);
    expect((await readSummary(BUCKET_URL, store.environment())).seeds).toBe(10);
  });
});

it('a hanging bucket request can still be aborted after garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const limit = new AbortController();
  const bucket = new Bucket(bucketSettings(BUCKET_URL, store.environment()), limit.signal);
  store.isHanging = true;
  const listing = bucket.list('');
  await store.nextRequest();
  // Collect garbage in several event loop turns, as a WeakRef keeps its target for one turn.
  for (let turn = 0; turn < 3; turn++) {
    await setImmediate();
    collect();
  }
  limit.abort();
  await expect(listing).rejects.toThrow('does not respond (timed out)');
});

it('a worker still uploads its other files when the bucket rejects one', async () => {
  const opened = openBucket('a');
  store.rejected = /records/;
  await storeRecord(opened, recordOf('a', 1));
  expect(messages).toEqual([
    expect.stringMatching(/returned EntityTooLarge; results are kept in /),
  ]);
  expect(store.textOf(`${ROOT}/summary.json`)).toContain('"seeds":5');
});

it.each([
  ['a missing bucket', 's3://missing/x', undefined, 'create the bucket first'],
  ['a wrong secret', BUCKET_URL, { AWS_SECRET_ACCESS_KEY: 'wrong' }, 'check AWS_ACCESS_KEY_ID'],
  ['a wrong region', BUCKET_URL, { AWS_REGION: 'eu-2' }, 'check AWS_ACCESS_KEY_ID'],
])('reading a bucket fails with a hint on: %s', async (_, bucketUrl, overrides, advice) => {
  const summaryPromise = readSummary(bucketUrl, { ...store.environment(), ...overrides });
  const { name, message } = await summaryPromise.then(
    () => new Error('it began'),
    (error: Error) => error,
  );
  expect(name).toBe('UsageError');
  expect(message).toContain(advice);
  for (const secret of secrets) expect(message).not.toContain(secret);
});

it('a worker uploads its job records, status page and feed even after Ctrl-C', async () => {
  const stop = new AbortController();
  const opened = openBucket('a', stop.signal);
  const { results, mirror } = opened;
  const jobs = new LocalJobs(
    { build: 'quick', works: [{ kind: 'seeds' }], from: 1, minutes: 1, seeds: 5 },
    9,
  );
  const say = (line: string): void => {
    if (line.startsWith('quick/seeds/6-')) stop.abort();
  };
  using workplace = WorkerDirectory.take(false, join(directory, 'workers'));
  const options = { signal: stop.signal, say, threads: 1, hasLocalJobs: true, builds: quickBuilds };
  await new Worker({ source: jobs, results, mirror, workplace, ...options }).run();
  opened[Symbol.dispose]();
  const types = [...store.objects].map(([name, { type }]) => [name.slice(ROOT.length + 1), type]);
  expect(Object.fromEntries(types.filter(([name]) => !name!.startsWith('records/')))).toEqual({
    'index.html': 'text/html; charset=utf-8',
    'feed.xml': 'application/atom+xml; charset=utf-8',
    'summary.json': 'application/json',
  });
  const { seeds, canary } = await readSummary(BUCKET_URL, store.environment());
  expect({ seeds, canary: canary.state }).toEqual({ seeds: 10, canary: 'caught' });
});
