/** Tests that the exit of a companion process is a crash unless the test killed it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { faults } from '../../faults/faults';
import { Execution } from '../../../plans/execute/execution';
import { Sender } from '../../../plans/execute/sending/sender';
import { observeOutage } from '../../../plans/search/outage';
import { Stage } from '../../../stage';
import type { RunningCluster } from '../target';
import { describeWithEtcd } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { clusterFileNamed, clusterFromFile } from './clusterFile';

describeWithEtcd('a companion process that the members depend on', () => {
  let directory: string;
  let stage: Stage;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-companion-crash-'));
    const file = join(directory, 'cluster.yaml');
    const bundledFile = readFileSync(clusterFileNamed('etcd-grpc-proxy'), 'utf8');
    const prelude =
      "test -e {here}/broken && echo 'panic: bad data' && exit 2; echo $$ >{here}/pid;";
    writeFileSync(
      file,
      bundledFile
        .replace('etcd --data-dir', (etcd) => `${prelude} exec ${etcd}`)
        .replace('etcd grpc-proxy start', (proxy) => `echo $$ >{here}/proxy-pid; exec ${proxy}`),
    );
    stage = await Stage.open(clusterFromFile({ file, directory }), { name: 'crash', seed: '' });
  }, 60_000);

  afterEach(async () => {
    await stage.close();
    rmSync(directory, { recursive: true, force: true });
  });

  async function crashCompanion(cluster: RunningCluster): Promise<void> {
    process.kill(Number(readFileSync(join(directory, 'pid'), 'utf8')), 'SIGKILL');
    const isDown = () => cluster.companions!.list()[0]!.state === 'down' || undefined;
    await waitFor(isDown, { what: 'the companion to exit', limitMs: 10_000 });
  }

  it('is reported with its log if the process crashes, but not if the test kills it', async () => {
    const { cluster } = stage;
    await cluster.companions!.kill('etcd');
    await cluster.companions!.start('etcd');
    expect(cluster.unexpectedExits()).toEqual([]);

    await crashCompanion(cluster);
    const logTail = expect.stringContaining('etcd') as string;
    expect(cluster.unexpectedExits()).toEqual([
      { member: 'etcd', isCompanion: true, exitCode: null, signal: 'SIGKILL', logTail, panic: {} },
    ]);
    expect(cluster.log('etcd')).toMatch(/etcd\.log$/);
    expect(stage.scriptProperties()).toMatchObject([{ id: 'alive', verdict: 'fail' }]);

    // A fault that finds the companion process already down must still be able to heal it.
    const fault = faults.killCompanion();
    await fault.inject(cluster, ['m1']);
    await fault.heal(cluster, ['m1']);
    expect(cluster.companions!.list()).toEqual([{ name: 'etcd', state: 'running' }]);
    expect(cluster.unexpectedExits()).toHaveLength(1);
  }, 60_000);

  it('excuses member exits during a fault in that process, but not after healing', async () => {
    await stage.during(faults.resetCompanion(), () => undefined);
    process.kill(Number(readFileSync(join(directory, 'proxy-pid'), 'utf8')), 'SIGKILL');
    await stage.until('the crash to be reported', () => stage.unexpectedExits.length > 0, 10_000);
    expect(stage.unexpectedExits[0]!.isCompanion).toBeUndefined();
  }, 60_000);

  it('is restarted after a process crash, to find out whether the store recovers', async () => {
    const execution = new Execution(
      stage.cluster,
      new Sender(stage.connect(), '', 0n),
      stage.signal,
      20_000,
    );
    const afterRestart = async () => (await observeOutage(execution, stage.signal)).afterRestart;
    await crashCompanion(stage.cluster);
    expect(await afterRestart()).toBe('serves');

    writeFileSync(join(directory, 'broken'), '');
    await crashCompanion(stage.cluster);
    expect(await afterRestart()).toBe('crashes');
    expect(stage.cluster.unexpectedExits().at(-1)!.logTail).toContain('panic: bad data');
  }, 60_000);
});
