/** The steps that `crucible advise` prints repair a real etcd cluster. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { clientOf } from '../../../chaos';
import { etcdProcess, findOnPath } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { describeWithEtcd } from '../../../chaos/testing';
import { waitFor } from '../../../chaos/time/wait';
import { AlarmRequest_AlarmAction, AlarmType, MaintenanceService } from '../../api';
import { observe } from '../advise/observe';

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-remedies-'));
afterAll(() => rmSync(SCRATCH, { recursive: true }));

async function start(memberCount: number, ...flags: string[]) {
  const argvExtra = ['--strict-reconfig-check=false', ...flags];
  const cluster = await etcdProcess({ memberCount, argvExtra, partitions: false }).start();
  const client = clientOf(cluster, { timeoutMs: 30_000 });
  const urls = cluster.members().map(({ clientUrl }) => clientUrl);
  const cwd = mkdtempSync(join(SCRATCH, 'operator-'));
  const until = (what: string, holds: () => Promise<boolean>) =>
    waitFor(async () => (await holds()) || undefined, { what, limitMs: 120_000 });
  const untilUp = () => until('m1 to respond', async () => (await client.status()).type === 'ok');
  const { signal } = new AbortController();
  return {
    cluster,
    client,
    urls,
    cwd,
    until,
    untilUp,
    advise: () => observe({ seconds: 1, memoryLimitBytes: 2 ** 33, signal, urls }),
    shell: (command: string) =>
      promisify(execFile)('sh', ['-c', command], {
        cwd,
        env: programEnvironment({ ETCDCTL_API: '3' }),
      }),
    /** Waits until the removed m1 has exited, and m2 has committed a request without it. */
    untilRemoved: async () => {
      await until('m1 to exit', () => Promise.resolve(cluster.members()[0]!.state === 'down'));
      const list = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
      const ask = () =>
        client.call(MaintenanceService.alarm, list, { endpoint: 1, timeoutMs: 2_000 });
      await until('a leader', async () => (await ask()).type === 'ok');
    },
    /** Starts m1 without data, as `etcdctl member add` has said. */
    rejoin: async (printed: string) => {
      await cluster.wipe('m1');
      await cluster.startAnew('m1', /ETCD_INITIAL_CLUSTER="(.*)"/.exec(printed)![1]!);
      await untilUp();
    },
    [Symbol.asyncDispose]: () => (client.close(), cluster[Symbol.asyncDispose]()),
  };
}

describeWithEtcd('the remedies of advise', () => {
  it.each([
    ['a wrong value, and an alarm that names a healthy member', 'alarm', 'GOODVALUE', 'EVILVALUE'],
    ['fewer keys, and no alarm', 'diverged', 'SECONDKEY', 'FIRST-KEY'],
  ])('replace a member with %s', async (_, rule, good, bad) => {
    await using store = await start(3);
    const { cluster, client, urls } = store;
    for (const key of ['FIRST-KEY', 'SECONDKEY']) await client.put({ key, value: 'GOODVALUE' });
    await cluster.stop('m1');
    const file = join(cluster.dataDirectory!('m1'), 'member', 'snap', 'db');
    writeFileSync(file, readFileSync(file, 'latin1').replaceAll(good, bad), 'latin1');
    await cluster.start('m1');
    await store.until('m1 to serve', () => client.healthy());
    const { memberId: memberID } = await cluster.status('m2', 30_000);
    const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID };
    if (rule === 'alarm') await client.call(MaintenanceService.alarm, alarm);

    const { advice } = await store.advise();
    expect(advice).toMatchObject([{ rule, level: 'limit' }]);
    expect(advice[0]!.what).toContain(`${urls[0]} differs from the majority`);
    for (const command of advice[0]!.remedies.flatMap((remedy) => remedy.command ?? [])) {
      const { stdout } = await store.shell(command);
      expect(readdirSync(store.cwd)).toHaveLength(1);
      if (command.includes('member remove')) await store.untilRemoved();
      if (command.includes('member add')) await store.rejoin(stdout);
    }
    await store.until('m1 to serve', () => client.healthy());
    const read = await client.range({ key: 'SECONDKEY' });
    expect(read).toMatchObject({ value: { kvs: [{ value: 'GOODVALUE' }] } });
    expect((await store.advise()).advice).toEqual([]);
  });

  it('name the prefix of live keys that fill the quota, and no compaction', async () => {
    await using store = await start(1, `--quota-backend-bytes=${8 * 2 ** 20}`);
    const put = (i: number) =>
      store.client.put({ key: `/app/files/${i}`, value: 'x'.repeat(50_000) });
    for (let i = 0; (await put(i)).type === 'ok'; i++);
    const { signal } = new AbortController();
    const options = { seconds: 1, secondsMax: 600, memoryLimitBytes: 2 ** 33, signal };
    const { advice } = await observe({ ...options, urls: store.urls });
    expect(advice[0]!.what).toContain('live keys under "/app/files/"');
    expect(JSON.stringify(advice)).not.toContain('compact');
  });

  it('clear a NOSPACE alarm in a cluster whose first endpoint is a learner', async () => {
    await using store = await start(3, `--quota-backend-bytes=${8 * 2 ** 20}`);
    const { cluster, client, urls, shell } = store;
    const { memberId } = await cluster.status('m1', 30_000);
    await client.memberRemove(memberId, { endpoint: 1 });
    await store.untilRemoved();
    const add = `member add m1 --learner --peer-urls=${cluster.peerUrl('m1')}`;
    await store.rejoin((await shell(`etcdctl --endpoints=${urls[1]} ${add}`)).stdout);
    const put = () => client.put({ key: 'merged', value: 'x'.repeat(500_000) }, { endpoint: 1 });
    while ((await put()).type === 'ok');

    const { advice, notSeen } = await store.advise();
    expect({ advice, notSeen }).toMatchObject({ advice: [{ rule: 'alarm' }], notSeen: undefined });
    for (const { command, what } of advice[0]!.remedies) {
      if (command !== undefined) await shell(command);
      expect(readdirSync(store.cwd)).toHaveLength(1);
      if (command !== undefined) continue;
      expect(what).toContain(`stop the learner ${urls[0]}`);
      const isCompacted = () =>
        readFileSync(cluster.log('m1')!, 'utf8').includes('finished scheduled compaction');
      await store.until('the learner to compact', () => Promise.resolve(isCompacted()));
      await cluster.stop('m1');
      await shell(
        `${findOnPath('etcdutl') ?? 'etcdctl'} defrag --data-dir ${cluster.dataDirectory!('m1')}`,
      );
      await cluster.start('m1');
      await store.untilUp();
    }
    expect(await put()).toMatchObject({ type: 'ok' });
    expect((await store.advise()).advice).toEqual([]);
  });
});
