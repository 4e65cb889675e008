/** Runs the real command on a slow and on a hanging store: a member behind a TCP proxy. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { beyondSample } from '../../../properties/setup/sample';
import type { RunReport } from '../../../reports';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { packageDirectory } from '../../base/runtime/packageDirectory';

const MAIN = join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
const directory = mkdtempSync(join(tmpdir(), 'crucible-slow-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Delays each response by DELAY ms, and forwards nothing after CHUNKS chunks from clients. */
const PROXY = `const net = require('node:net');
const [port, inner, delayMs, chunksMax] = process.argv.slice(2).map(Number);
let chunks = 0;
net.createServer({ noDelay: true }, (front) => {
  const back = net.connect({ port: inner, host: '127.0.0.1', noDelay: true });
  front.on('data', (data) => ++chunks > chunksMax || back.write(data));
  back.on('data', (data) => setTimeout(() => front.write(data), delayMs));
  for (const one of [front, back])
    one.on('error', () => {}).on('close', () => [front, back].forEach((end) => end.destroy()));
}).listen(port, '127.0.0.1');`;

function verify(name: string, proxyArgs: string, words: string) {
  const [script, file] = [join(directory, 'proxy.cjs'), join(directory, `${name}.yaml`)];
  const node = `"${process.execPath}"`;
  const urls = '--listen-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0';
  const store = { command: `${node} "${MAIN}" serve --data-dir {data}/store ${urls}` };
  const command = `${node} "${script}" {port} {store.port} ${proxyArgs}`;
  writeFileSync(script, PROXY);
  writeFileSync(file, JSON.stringify({ command, companions: { store } }));
  const argv = [MAIN, 'verify', `cluster:${file}`, ...words.split(' '), '--json', '--out', name];
  const options = { cwd: directory, env: programEnvironment(), maxBuffer: 2 ** 26 };
  return new Promise<RunReport & { status: unknown; stderr: string }>((resolve) => {
    execFile(process.execPath, argv, options, (error, stdout, stderr) =>
      resolve({ ...(JSON.parse(stdout || '{}') as RunReport), status: error?.code ?? 0, stderr }),
    );
  });
}

beyondSample(it.concurrent)(
  'a store that responds 1.2 s late gets its minimum of work, and passes',
  async () => {
    const words = '--only workloads --workload register --seconds 5 --seed slow';
    const { status, properties } = await verify('slow', '1200 Infinity', words);
    const { verdict, evidence } = properties.find(({ id }) => id === 'linearizable')!;
    expect(properties.flatMap(({ finding }) => finding ?? [])).toEqual([]);
    expect([status, verdict]).toEqual([exitCodes.ok, 'ok']);
    expect(evidence.operations).toBeGreaterThanOrEqual(200);
  },
);

it.concurrent('a deadline stops a slow store, and no unfinished check passes', async () => {
  const words = '--only requests,workloads --workload register --minutes 20s';
  const { status, properties } = await verify('deadline', '200 Infinity', words);
  expect(status).toBe(exitCodes.undecided);
  // Only this check has so few requests that it may finish.
  const others = properties.filter(({ id }) => id !== 'requests-lasting');
  expect(others.filter(({ verdict }) => verdict === 'ok')).toEqual([]);
  expect(properties.map(({ reason }) => reason).join()).toContain('more time is needed');
});

beyondSample(it.concurrent)(
  'a store that hangs after each start has a finding, announced at once',
  async () => {
    const words = '--only workloads --workload register';
    const { status, properties, stderr } = await verify('hang', '0 150', words);
    expect(status).toBe(exitCodes.violated);
    const causes = properties.filter(({ verdict, symptomOf }) => verdict === 'fail' && !symptomOf);
    expect(causes.map(({ finding }) => finding!.kind)).toEqual(['hang']);
    expect(stderr).toContain('register: FOUND: ');
  },
);
