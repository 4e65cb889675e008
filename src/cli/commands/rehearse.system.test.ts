/** Tests `crucible rehearse` on data of a real etcd, "upgraded" to the same version. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clientOf } from '../../../chaos';
import { unshareCommand } from '../../../chaos/operate/rehearsal/sealedNetwork';
import { etcdProcess, findOnPath } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { versionOf } from '../../../chaos/cluster/targets/processes/binaryVersions';
import { describeWithEtcd, quickTimings } from '../../../chaos/testing';
import { waitFor } from '../../../chaos/time/wait';
import { beyondSample } from '../../../properties/setup/sample';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');

/** Joins wrapped lines, since where they break depends on the length of a path. */
const unwrapped = (text: string): string => text.replaceAll(/\n +/g, ' ');

/** Saves a snapshot of 300 keys, one of which has a lease. */
async function saveSnapshot(file: string, hasUsers = false): Promise<void> {
  await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
  const client = clientOf(cluster);
  const etcdctl = (...words: readonly string[]): void => {
    const endpoints = ['--endpoints', client.endpoints[0]!];
    const env = programEnvironment({ ETCDCTL_API: '3' });
    execFileSync('etcdctl', [...endpoints, ...words], { env, stdio: 'ignore' });
  };
  try {
    const lease = '77';
    await client.leaseGrant({ ttlSeconds: 600, lease });
    await client.put({ key: 'leased', value: 'x', lease });
    for (let i = 0; i < 299; i++) await client.put({ key: `key-${i}`, value: `${i}` });
    if (hasUsers) {
      etcdctl('user', 'add', 'root:secret');
      etcdctl('user', 'grant-role', 'root', 'root');
      etcdctl('auth', 'enable');
    }
    etcdctl(...(hasUsers ? ['--user', 'root:secret'] : []), 'snapshot', 'save', file);
  } finally {
    client.close();
  }
}

function skipReason(): string | undefined {
  try {
    unshareCommand();
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

describeWithEtcd('an upgrade rehearsal on a data directory', () => {
  const reason = skipReason();
  if (reason !== undefined) {
    it.todo(`skipped: ${reason}`);
    return;
  }
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-rehearse-test-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('leaves the real cluster and its files untouched', async () => {
    await using cluster = await etcdProcess({ directory, partitions: false }).start();
    using client = Object.assign(clientOf(cluster), { [Symbol.dispose]: () => client.close() });
    const until = { what: 'an answer', limitMs: 60_000 };
    const retry = async <T extends { type: string }>(send: () => Promise<T>) =>
      waitFor(() => send().then((result) => (result.type === 'ok' ? result : undefined)), until);
    await retry(() => client.put({ key: 'a', value: '1' }, { endpoint: 0 }));
    await cluster.stop('m1');
    const data = join(
      directory,
      'm1',
      readdirSync(join(directory, 'm1')).find((name) => name.startsWith('data'))!,
    );
    const changeTimes = () =>
      readdirSync(data, { recursive: true, encoding: 'utf8' }).map((file) => [
        file,
        statSync(join(data, file)).ctimeMs,
      ]);
    const before = changeTimes();
    // Point a symlink and an environment variable at the real files, which must not change.
    const linkedDirectory = mkdtempSync(join(directory, 'linked-'));
    symlinkSync(join(data, 'member'), join(linkedDirectory, 'member'));
    const env = { ...process.env, ETCD_WAL_DIR: join(data, 'member', 'wal') };
    const rehearse = (...words: readonly string[]) =>
      spawnSync(process.execPath, [PROGRAM, 'rehearse', ...words, '--to', 'etcd'], {
        env,
        encoding: 'utf8',
      });

    const page = join(directory, 'page.html');
    const { status, stdout } = rehearse(linkedDirectory, '--name', 'prod', '--html', page);
    expect([status, stdout]).toEqual([
      exitCodes.ok,
      expect.stringMatching(/\n1 key in m1, m\d, m\d /),
    ]);
    expect(readFileSync(page, 'utf8')).toMatch(/prod \(cluster \w+\)[^]*m\d and m\d started empty/);
    expect(changeTimes()).toEqual(before);
    const probeRead = await retry(() =>
      client.range({ key: 'crucible/rehearsal/writes' }, { endpoint: 1 }),
    );
    expect(probeRead).toMatchObject({ value: { kvs: [] } });

    expect(unwrapped(rehearse(data, linkedDirectory).stderr)).toContain('are both from member m1');
    expect(unwrapped(rehearse(directory).stderr)).toContain('the directory has no member/snap');
  }, 400_000);
});

if (findOnPath('etcdctl') === undefined) {
  it.todo('skipped: no etcdctl on PATH');
} else {
  describeWithEtcd('a rehearsed upgrade', () => {
    let directory: string;
    let file: string;
    beforeEach(() => {
      directory = mkdtempSync(join(tmpdir(), 'crucible-rehearse-test-'));
      file = join(directory, 'backup.db');
    });
    afterEach(() => rmSync(directory, { recursive: true }));

    const rehearse = (to: string, ...extraArgs: readonly string[]) => {
      const words = [PROGRAM, 'rehearse', file, '--to', to, ...extraArgs];
      return spawnSync(process.execPath, words, { encoding: 'utf8' });
    };

    it('passes if all data is preserved, and rejects a corrupt snapshot', async () => {
      await saveSnapshot(file);
      const { status, stdout, stderr } = rehearse('etcd', '--json');
      expect([stderr, status]).toEqual([expect.not.stringContaining('error'), exitCodes.ok]);
      const steps = stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as object);
      expect(steps).toHaveLength(7);
      expect(steps[0]).toMatchObject({
        what: expect.stringMatching(/^restored 300 keys/) as string,
        restoredWith: [expect.stringMatching(/etcd(utl|ctl) \(3\./)],
        warnings: [],
      });
      for (const record of [steps[0], steps[6]]) expect(record).toMatchObject({ differences: [] });

      const bytes = readFileSync(file);
      bytes[bytes.length >> 1]! ^= 1;
      writeFileSync(file, bytes);
      expect(rehearse('etcd')).toMatchObject({
        status: exitCodes.usage,
        stdout: '',
        stderr: expect.stringMatching(/the\s+file\s+is\s+damaged/) as string,
      });
    });

    beyondSample(it)(
      'needs no password with auth enabled, and reports an etcd that fails to start',
      async () => {
        await saveSnapshot(file, true);
        const passingRun = rehearse('etcd');
        expect(passingRun.stdout).toContain('restored 300 keys');
        expect(passingRun).toMatchObject({ status: exitCodes.ok });
        expect(passingRun.stdout).toContain('PASSED: the upgrade preserved all data.');

        const newer = join(directory, 'etcd-newer');
        const banner = `etcd Version: ${versionOf(findOnPath('etcd')!)}`;
        const end = '{"level":"fatal","msg":"discovery failed","error":"too many learner members"}';
        const script = `#!/bin/sh\nif [ "$1" = --version ]; then echo '${banner}'; exit; fi\n`;
        writeFileSync(newer, `${script}echo '${end}'\nexit 1\n`);
        chmodSync(newer, 0o755);
        const bad = rehearse(`etcd:${newer}`);
        expect(bad).toMatchObject({ status: exitCodes.violated });
        expect(bad.stdout).toMatch(/m1 does not start as .*\n +FAILED: too many learner members\n/);
        expect(bad.stdout).toMatch(/\nFAILED: m1 does not start as .*\.\n$/);
        expect(bad.stderr).not.toContain('    at ');
      },
    );
  });
}
