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
import { leakSituations } from './tests';

jest.setTimeout(900_000);
const out = mkdtempSync(join(tmpdir(), 'crucible-leaks-'));
afterAll(() => rmSync(out, { recursive: true, force: true }));

function environmentWith(defect: PlantedDefect) {
  const argv = nodeArgvFor([defect], mkdtempSync(join(out, 'defect-')));
  return { NODE_OPTIONS: argv.map((word) => JSON.stringify(word)).join(' ') };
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
    ['kept.push(Buffer.alloc(5e5, 1))', /keeps \d{3},000 bytes for each request/],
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
} else it.todo('skipped: needs Linux');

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

beyondSample(test)('memory-after-much-work names only the calls that leak', async () => {
  const environment = environmentWith({
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'hashKv',
    first: '(this.kept ??= []).push({ given });',
  });
  const { failures } = await runSituation(leakSituations[0]!, 1, {
    seed: 'test',
    directory: out,
    makeCluster: (directory, options) =>
      makeTarget({ kind: 'reference', runtime: 'process', environment }, directory, options),
  });
  expect(failures.map(({ finding }) => finding)).toMatchObject([
    { signature: 'leak:Hash' },
    { signature: 'leak:HashKV', formerSignature: 'memory-after-much-work' },
  ]);
});
