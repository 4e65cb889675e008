/** Runs drills on a real etcd. `MUTANTS=all` plants a failure in every step, not only in some. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { clientOf } from '../../../chaos';
import { drill } from '../../../chaos/operate/rehearsal/drill/drill';
import { saveSnapshot } from '../../../chaos/operate/rehearsal/rehearse';
import { restoreToolFor } from '../../../chaos/cluster/restore';
import { versionOf } from '../../../chaos/cluster/targets/processes/binaryVersions';
import { etcdProcess, findBinary } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { describeWithEtcd, quickTimings } from '../../../chaos/testing';
import { sampled } from '../../../properties/setup/sample';
import type { RunReport } from '../../../reports';
import { MaintenanceService } from '../../api';

jest.setTimeout(600_000);

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');
const SECRET = 'hunter2';
const ROOT = mkdtempSync(join(tmpdir(), 'crucible-drills-'));
const BACKUP = join(ROOT, 'backup.db');
afterAll(() => rmSync(ROOT, { recursive: true }));

function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
}

const textIn = (folder: string): string =>
  filesIn(folder)
    .map((file) => readFileSync(file, 'latin1'))
    .join();
const failuresOf = ({ properties }: RunReport) =>
  properties.filter(({ verdict }) => verdict === 'fail');

function start(...words: readonly string[]) {
  const cwd = mkdtempSync(join(ROOT, 'run-'));
  const env = { ...process.env, TMPDIR: cwd };
  const child = spawn(process.execPath, [PROGRAM, 'rehearse', ...words], { cwd, env });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (chunk: Buffer) => (output[name] += String(chunk)));
  const copies = () => readdirSync(cwd).filter((name) => name.startsWith('crucible-drill-'));
  return {
    cwd,
    child,
    output,
    copies,
    code: once(child, 'close').then(([code]) => code as number),
  };
}

/** From now on, a member that starts on a copy panics, and quotes the data. */
const breakStarts = (scratch: string): void => writeFileSync(join(scratch, 'broken'), '');

const plants: Readonly<Record<string, (scratch: string) => void>> = {
  restore: breakStarts,
  failover: breakStarts,
  data: (scratch) => {
    const argv = readFileSync(join(scratch, 'argv'), 'utf8');
    const valueOf = (flag: string): string => RegExp(`--${flag} (\\S+)`).exec(argv)![1]!;
    const access = {
      endpoints: 'listen-client-urls',
      cacert: 'trusted-ca-file',
      cert: 'cert-file',
      key: 'key-file',
    };
    const flags = Object.entries(access).map(([name, flag]) => `--${name}=${valueOf(flag)}`);
    const words = [...flags, '--dial-timeout=60s', '--command-timeout=60s', 'put', SECRET, 'other'];
    execFileSync('etcdctl', words, { env: programEnvironment() });
  },
  ...(process.env['MUTANTS'] === 'all' && {
    'catch-up': breakStarts,
    replace: breakStarts,
    defragment: (scratch: string) => {
      const folder = dirname(filesIn(scratch).find((file) => file.endsWith('snap/db'))!);
      renameSync(folder, `${folder}.gone`);
    },
    restart: breakStarts,
  }),
};

function plantedDrill(step: string, directory: string): Promise<RunReport> {
  const scratch = mkdtempSync(join(ROOT, 'scratch-'));
  const command = join(scratch, 'etcd');
  const script = `#!/bin/sh
case "$*" in */members/*) echo "$*" >${scratch}/argv
  [ ! -e ${scratch}/broken ] || { echo 'panic: cannot decode the key ${SECRET}'; exit 2; }
esac
exec etcd "$@"`;
  writeFileSync(command, script, { mode: 0o755 });
  const real = { command: findBinary('etcd'), version: versionOf(findBinary('etcd')) };
  return drill({
    title: 'drill',
    command: '',
    seed: '1',
    backup: BACKUP,
    etcd: { ...real, command },
    tool: restoreToolFor(real),
    flags: [],
    scratch,
    directory,
    signal: new AbortController().signal,
    onProgress: (text) => text.startsWith(step) && plants[step]!(scratch),
    onStep: () => undefined,
  });
}

let contacts = 0;
/** Stands for a real member, whose address is in the backup. */
const realPeer = createServer((socket) => socket.destroy(void contacts++));

async function saveBackups(): Promise<void> {
  await once(realPeer.listen(0, '127.0.0.1').unref(), 'listening');
  await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
  using client = clientOf(cluster, { timeoutMs: 60_000 });
  await saveSnapshot(cluster, join(ROOT, 'empty.db'));
  await client.leaseGrant({ ttlSeconds: 3_600, lease: '7' });
  await client.put({ key: SECRET, value: SECRET });
  await client.put({ key: 'k0', value: SECRET, lease: '7' });
  const peerUrls = [`http://127.0.0.1:${(realPeer.address() as { port: number }).port}`];
  expect((await client.memberAdd({ peerUrls, isLearner: true })).type).toBe('ok');
  await saveSnapshot(cluster, BACKUP);
  await client.call(MaintenanceService.alarm, { action: 1, memberID: 1n, alarm: 1 });
  await saveSnapshot(cluster, join(ROOT, 'full.db'));
}

describeWithEtcd('a drill', () => {
  beforeAll(saveBackups);
  afterAll(() => void realPeer.close());

  it('recovers a full store in private, and fails only for its quota and its limits', async () => {
    const [file, bytes] = [join(ROOT, 'full.gz'), gzipSync(readFileSync(join(ROOT, 'full.db')))];
    writeFileSync(file, bytes);
    const run = start(file, '--json', '--time-limit=9m,restart=1ms', '--memory-limit=1MiB');
    await once(run.child.stderr, 'data');
    contacts = 0;
    expect(await run.code).toBe(1);
    const report = JSON.parse(run.output.stdout) as RunReport;
    const ids = ['drill-quota', 'drill-restart-time', 'drill-memory'];
    expect(failuresOf(report).map(({ id }) => id)).toEqual(ids);
    expect(report.properties.filter(({ verdict }) => verdict === 'unknown')).toEqual([]);
    expect(report.drill).toMatchObject({ keys: 2, revision: 3 });
    expect(textIn(run.cwd) + JSON.stringify(run.output)).not.toContain(SECRET);
    expect([run.copies(), contacts, readFileSync(file).equals(bytes)]).toEqual([[], 0, true]);
  });

  sampled(1).each(Object.keys(plants))(
    'reports a failure of its %s step, but no data',
    async (step) => {
      const directory = join(ROOT, step);
      mkdirSync(directory);
      const report = await plantedDrill(step, directory);
      expect(failuresOf(report).map(({ id }) => id)).toEqual([`drill-${step}`]);
      expect(textIn(directory) + JSON.stringify(report)).not.toContain(SECRET);
    },
  );

  it('fails for a backup of another cluster than the observed one, but restores it', async () => {
    await using other = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    const run = start(BACKUP, '--json', '--observe', other.members()[0]!.clientUrl);
    expect(await run.code).toBe(1);
    const report = JSON.parse(run.output.stdout) as RunReport;
    expect(failuresOf(report).map(({ id }) => id)).toEqual(['drill-cluster']);
    expect(report.drill?.seconds.restart).toBeGreaterThan(0);
    expect(textIn(run.cwd) + JSON.stringify(run.output)).not.toContain(SECRET);
  });

  it('keeps its copies from other users, and removes them after Ctrl-C', async () => {
    const run = start(BACKUP);
    while (!run.output.stderr.includes('restore: done')) await once(run.child.stderr, 'data');
    const modes = run.copies().map((name) => statSync(join(run.cwd, name)).mode & 0o777);
    run.child.kill('SIGINT');
    expect([modes, await run.code, run.copies()]).toEqual([[0o700], 130, []]);
  });

  it.each([
    ['empty.db', [], 1, 'it has no keys'],
    ['backup.db', ['--etcd-flags=--snapshot-cuont=5'], 64, 'snapshot-cuont'],
    ['backup.db', ['--user=me:secret'], 64, 'need --observe'],
    ['backup.db', ['--to=etcd', '--time-limit=1s'], 64, 'applies only to a drill'],
  ])('of %s with %j exits with %i', async (file, flags, code, text) => {
    const run = start(join(ROOT, file), ...flags);
    expect(await run.code).toBe(code);
    expect(run.output.stdout + run.output.stderr).toContain(text);
  });
});
