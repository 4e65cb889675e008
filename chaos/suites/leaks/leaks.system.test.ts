/** Tests the leak check on real members, with each of its measures. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample } from '../../../properties/setup/sample';
import { hasProc } from '../../../src/base/runtime/systemFiles';
import { withCluster, type ClusterOptions } from '../../api';
import { makeTarget } from '../../cluster/targets/makeTarget';
import { findOnPath } from '../../cluster/targets/processes/etcdProcess';
import { nodeArgvFor, type PlantedDefect } from '../fixed/testing/plants';
import { runSituation } from '../harness/situationRun';
import { situationResults } from '../harness/situationResults';
import * as builtIn from './builtIn';
import type { RoundTrip } from './roundTrip';
import { checkFake } from './testing/fakeHeap';
import { clusterOptions, leakSituations } from './tests';
import type { Script } from './trips/script';

// The whole check with a proof takes a quarter of an hour beside other tests.
jest.setTimeout(3_600_000);
const out = mkdtempSync(join(tmpdir(), 'crucible-leaks-'));
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(out, { recursive: true, force: true }));

function environmentWith(...defects: PlantedDefect[]) {
  const argv = nodeArgvFor(defects, mkdtempSync(join(out, 'defect-')));
  return { NODE_OPTIONS: argv.map((word) => JSON.stringify(word)).join(' ') };
}

function runOnReference(environment = {}, memberCount = 3) {
  const situation = { ...leakSituations[0]!, clusterOptions: { ...clusterOptions, memberCount } };
  return runSituation(situation, 1, {
    seed: 'test',
    directory: mkdtempSync(join(out, 'run-')),
    makeCluster: (directory, options) =>
      makeTarget({ kind: 'reference', runtime: 'process', environment }, directory, options),
  });
}

function narrowTo(changes: Partial<builtIn.LeakScope>): void {
  const { findLeaks } = builtIn;
  jest
    .spyOn(builtIn, 'findLeaks')
    .mockImplementation((stage, scope, options) =>
      findLeaks(stage, { ...scope, ...changes }, options),
    );
}

/** Checks reads on one member that runs this code for each of them. */
function checkReads(first: string): Promise<void> {
  const defect = { module: 'kv/stateMachine', className: 'StateMachine', method: 'startRange' };
  const environment = environmentWith({ ...defect, first });
  return withCluster({ members: 1, environment, out }, (cluster) =>
    cluster.noLeaks('key that is read', (i) => cluster.client.range({ key: `k${i}` })),
  )();
}

test("a leak in a user's round trip is named with its allocation", async () => {
  await expect(checkReads('(this.kept ??= []).push(Array(2500).fill(0.5));')).rejects.toThrow(
    /A member keeps 20,000 bytes for each key that is read\s+observed\s+allocated in \S*startRange/,
  );
});

test("a cache in a user's round trip passes", async () => {
  const cache = 'if ((this.kept ??= []).push({ ...given[0] }) > 2048) this.kept.shift();';
  await expect(checkReads(cache)).resolves.toBeUndefined();
});

test('noLeaks needs a short log, and boundedMemory the usual one', async () => {
  const plain = withCluster({ members: 1, profiling: false, out }, (cluster) => cluster.noLeaks());
  await expect(plain()).rejects.toThrow('needs the option `profiling: true`');
  const short = withCluster({ members: 1, profiling: true, out }, (one) => one.boundedMemory());
  await expect(short()).rejects.toThrow('needs its own test');
});

if (hasProc()) {
  test.each([
    ["fs.openSync('/dev/null')", 'keeps 1 open file for each request'],
    [
      'kept.push(Buffer.alloc(5e5, 1))',
      /keeps \d{3},000 bytes of anonymous memory for each request/,
    ],
  ])('without a profile, a server that runs %s leaks', async (code, message) => {
    const server = `const kept = []; http.createServer((_, response) => (${code}, response.end()))`;
    const get = ({ port }: { port: number }) => fetch(`http://127.0.0.1:${port}`);
    const options: ClusterOptions = {
      members: 1,
      out,
      command: ({ clientPort: port }) => [
        process.execPath,
        '-e',
        `${server}.listen(${port}, '127.0.0.1')`,
      ],
      ready: async (member) => (await get(member)).ok,
    };
    const run = withCluster(options, (cluster) =>
      cluster.noLeaks('request', () => get(cluster.members[0]!), { count: 50, concurrency: 1 }),
    );
    await expect(run()).rejects.toThrow(message);
  });

  test('a leak outside the heap is found although the store has a heap profile', async () => {
    // A thread has a heap of its own, which the profile of the main thread does not count.
    const keep = `(globalThis.keeper ??= new (require('node:worker_threads').Worker)(
      'const kept = []; worker_threads = require("node:worker_threads");' +
      'worker_threads.parentPort.on("message", () => kept.push(Buffer.alloc(32768, 1)))',
      { eval: true, execArgv: [], env: {} })).postMessage(0);`;
    await expect(checkReads(keep)).rejects.toThrow(
      /3\d,000 bytes of anonymous memory for each key/,
    );
  });
} else it.todo('skipped: needs Linux');

describe('a store with its own API, which keeps 400 bytes for each request', () => {
  const server = `const kept = [];
    http.createServer(({ url }, response) => {
      if (url === '/') kept.push(Array(50).fill(0.5));
      else gc();
      const bytes = process.memoryUsage().heapUsed;
      response.end(url.startsWith(process.argv[2]) ? '# HeapAlloc = ' + bytes : String(bytes));
    }).listen(process.argv[1], '127.0.0.1')`;
  const get = async ({ url }: { url: string }, path = '/') => (await fetch(url + path)).text();
  const check = (profilePath: string, options: ClusterOptions = {}) =>
    withCluster(
      {
        members: 1,
        out,
        command: ({ clientPort }) => [
          process.execPath,
          '--expose-gc',
          '-e',
          server,
          `${clientPort}`,
          profilePath,
        ],
        ready: (member) => get(member),
        ...options,
      },
      (cluster) => cluster.noLeaks('request', () => get(cluster.members[0]!)),
    )();
  const leak = /keeps [45]\d0 bytes for each request/;

  test('leaks by the profile at its client port', () =>
    expect(check('/debug/pprof/heap')).rejects.toThrow(leak));

  test('leaks by the function liveHeap', async () => {
    const liveHeap = async (member: { url: string }) => Number(await get(member, '/heap'));
    await expect(check('/none', { liveHeap })).rejects.toThrow(leak);
  });

  test('gets a clear error if liveHeap returns no number', () =>
    expect(check('/none', { liveHeap: () => NaN })).rejects.toThrow('liveHeap must return'));
});

test('a crash hides neither an earlier leak, nor the work that is left', async () => {
  const outcome = await checkFake({ holders: [{ trips: [0] }] });
  jest.spyOn(builtIn, 'findLeaks').mockImplementation(async (stage) => {
    process.kill(stage.cluster.members()[2]!.pid!, 'SIGKILL');
    await stage.until('the crash', () => stage.crashes.length > 0);
    return { ...outcome, doubt: 'a member crashed' };
  });
  const results = situationResults(leakSituations[0]!, [await runOnReference()]);
  expect(results.map((one) => [one.verdict, one.finding?.kind, one.symptomOf])).toEqual([
    ['fail', 'crash', undefined],
    ['fail', 'leak', undefined],
    ['unknown', undefined, undefined],
  ]);
});

test('requests that crash a member are reported, and hide no leak of another', async () => {
  // The check gives a user or role that does not exist a name such as n1000001.
  const environment = environmentWith(
    {
      module: 'kv/access/accessState',
      className: '',
      method: 'changeAccess',
      first: `const { change, user, role } = given[1];
        if (change === 'deleteUser' && /^n\\d/.test(user)) process.exit(7);
        if (change === 'deleteRole' && /^n\\d/.test(role)) process.exit(8);`,
    },
    {
      module: 'kv/stateMachine',
      className: 'StateMachine',
      method: 'hashKv',
      first: '(this.kept ??= []).push(Array(2500).fill(0.5));',
    },
  );
  // Every call is tried, but only one is repeated, as the others would take minutes.
  const adapt = (trip: RoundTrip) => (trip.id === 'Hash' ? [{ ...trip, isProven: true }] : []);
  narrowTo({ scripts: [], breadth: 'calls', adapt });
  const results = situationResults(leakSituations[0]!, [await runOnReference(environment, 1)]);
  expect(results.map((one) => [one.verdict, one.finding?.signature ?? one.reason])).toEqual([
    ['fail', 'crash:memory-after-much-work:exit-code-7'],
    ['fail', 'crash:memory-after-much-work:exit-code-8'],
    ['fail', expect.stringMatching(/^leak:.*hashKv$/)],
  ]);
  for (const rpc of ['UserDelete', 'RoleDelete'])
    expect(JSON.stringify(results)).toMatch(new RegExp(`after ${rpc}.{0,80} checked without it`));
});

test('streams are stalled after plainer writes, and before any call is abandoned', async () => {
  const trips: RoundTrip[] = [];
  narrowTo({ adapt: (trip) => (trips.push(trip), []) });
  await runOnReference({}, 1);
  const ids = trips.map(({ id }) => id);
  expect(ids.slice(0, 4)).toEqual(['Put', 'event', 'stalled-Watch', 'stalled-Observe']);
  const last = ids.lastIndexOf('stalled-Observe');
  expect(trips[last]!.way).toBe('sent to a member with a login');
  expect(ids.findIndex((id) => id.startsWith('abandoned-'))).toBeGreaterThan(last);
});

test.each([
  ['is inconclusive if it gets no event', false, 'unknown'],
  ['passes if it gets events', true, 'ok'],
])('a stalled stream with a login %s', async (_, hasEvents, verdict) => {
  const stalled = builtIn.generalScope.scripts.find(({ id }) => id === 'stalled-Observe')!;
  const repeat: Script['repeat'] = (port, count) =>
    port.entrance.user && !hasEvents ? Promise.resolve(0) : stalled.repeat(port, count);
  narrowTo({
    scripts: [{ ...stalled, repeat }],
    adapt: (trip) => (trip.id === stalled.id ? [trip] : []),
  });
  const results = situationResults(leakSituations[0]!, [await runOnReference({}, 1)]);
  expect(results.map((one) => one.verdict)).toEqual([verdict]);
  expect(results[0]!.reason?.includes('no event in stalled-Observe') ?? false).toBe(!hasEvents);
});

if (findOnPath('etcd')) {
  test("etcd's goroutines are counted, and named by where they wait", async () => {
    const handlers = { onResponse: () => undefined, onEnd: () => undefined };
    const run = withCluster({ binary: 'etcd', members: 1, out }, async (cluster) => {
      const leaveOpen = () =>
        new Promise((onResponse) =>
          cluster.client.watch({ ...handlers, onResponse }).create({ key: 'a' }),
        );
      await cluster.noLeaks('open stream', leaveOpen, { count: 200 });
    });
    await expect(run()).rejects.toThrow(/goroutines for each open stream\s+observed\s+waiting in/);
  });
} else it.todo('skipped: needs etcd');

beyondSample(test)('memory-after-much-work has one finding for one bug in two calls', async () => {
  const environment = environmentWith({
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'hashKv',
    first: '(this.kept ??= []).push({ given });',
  });
  const [first, ...others] = (await runOnReference(environment)).failures;
  expect(others).toEqual([]);
  const { signature, formerSignature, leak } = first!.finding;
  expect(signature).toMatch(/^leak:.*hashKv$/);
  expect(formerSignature).toBe('memory-after-much-work');
  expect(leak!.otherSignatures).toEqual(expect.arrayContaining(['leak:Hash', 'leak:HashKV']));
  expect(leak!.requests.filter((one) => !one.startsWith('Hash'))).toEqual([]);
});
