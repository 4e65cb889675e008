/** Tests how the process of a member shuts down, and its exit codes. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservedPorts } from '../../../chaos/testing/reservedPorts';
import { ClusterService, MaintenanceService } from '../../api';
import { EtcdClient } from '../../etcd/client';
import { untilOk } from '../../reference/server/testing/memberCluster';
import { exitCodes } from '../../base/runtime/command/exitCodes';

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');

interface ServeProcess {
  readonly child: ChildProcess;
  readonly lines: string[];
  readonly ended: Promise<number | null>;
}

let directory: string;
const running: ServeProcess[] = [];
const clients: EtcdClient[] = [];
beforeAll(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-serve-'))));
afterAll(async () => {
  for (const client of clients) client.close();
  for (const { child } of running) child.kill('SIGKILL');
  await Promise.all(running.map(({ ended }) => ended));
  rmSync(directory, { recursive: true });
});

function serve(...args: readonly string[]): ServeProcess {
  const child = spawn(process.execPath, [PROGRAM, 'serve', ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const lines: string[] = [];
  child.stderr.on('data', (chunk: Buffer) => lines.push(chunk.toString()));
  const ended = new Promise<number | null>((resolve) => child.on('exit', resolve));
  const run = { child, lines, ended };
  running.push(run);
  return run;
}

/** Waits until the member logs a leader; rejects with its log if it exits first. */
function untilLeaderKnown({ child, lines, ended }: ServeProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    void ended.then((code) => reject(new Error(`exited with ${code}: ${lines.join('')}`)));
    const check = (): void => {
      if (!/"msg":"leader changed"[^\n]*"leader":"n\d"/.test(lines.join(''))) return;
      child.stderr?.off('data', check);
      resolve();
    };
    child.stderr?.on('data', check);
    check();
  });
}

test('a leader hands over leadership on shutdown, and cannot restart once removed', async () => {
  const ports = await reservedPorts(6);
  const names = ['n1', 'n2', 'n3'];
  const initialCluster = names.map((name, i) => `${name}=http://127.0.0.1:${ports[i]}`).join(',');
  const urls = names.map((_, i) => `http://127.0.0.1:${ports[3 + i]}`);
  const flags = names.map((name, i) => [
    '--name',
    name,
    '--data-dir',
    join(directory, name),
    '--initial-cluster',
    initialCluster,
    '--listen-peer-urls',
    `http://127.0.0.1:${ports[i]}`,
    '--listen-client-urls',
    urls[i]!,
    '--heartbeat-interval',
    '50',
    '--election-timeout',
    '1000',
    '--strict-reconfig-check',
    'false',
  ]);
  const runs = flags.map((args) => serve(...args));
  await Promise.all(runs.map(untilLeaderKnown));
  const peers = urls.map((url) => new EtcdClient({ endpoints: [url], timeoutMs: 20_000 }));
  clients.push(...peers);
  await untilOk(() => peers[0]!.put({ key: 'a', value: '1' }));
  const status = (await untilOk(() => peers[0]!.call(MaintenanceService.status, {}))).value;
  const listMembers = () => peers[0]!.call(ClusterService.memberList, { linearizable: true });
  const { members } = (await untilOk(listMembers)).value;
  const leader = names.indexOf(members.find(({ ID }) => ID === status.leader)!.name);
  runs[leader]!.child.kill('SIGTERM');
  expect(await runs[leader]!.ended).toBe(exitCodes.ok);
  const log = runs[leader]!.lines.join('');
  expect(log).toContain('"msg":"transferred leadership"');
  expect(log).toContain('"msg":"stopped"');

  const [follower] = [0, 1, 2].filter((i) => i !== leader);
  const { ID } = members.find(({ name }) => name === names[leader])!;
  await untilOk(() => peers[follower!]!.call(ClusterService.memberRemove, { ID }));
  // Removed while down, it learns that from peers on the first restart, then from its own data.
  for (const text of ['removed from the cluster', 'cannot come back']) {
    const restarted = serve(...flags[leader]!);
    expect(await restarted.ended).toBe(exitCodes.removed);
    expect(restarted.lines.join('')).toContain(text);
  }
  const invalid = serve(...flags[follower!]!, '--quota-backend-bytes', 'much');
  expect(await invalid.ended).toBe(exitCodes.usage);
});
