/** Tests maintenance on real members: snapshot restore, quota, alarms and leadership transfer. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  ClusterService,
  MaintenanceService,
} from '../../../api';
import { EtcdClient } from '../../../etcd/client';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { ConfigError, parseCluster } from '../config/clusterConfig';
import { Logger } from '../config/logger';
import { restoreMember } from '../assembly/restoring';
import { SavedSnapshotError } from './savedSnapshot';
import { MemberCluster, untilOk } from '../testing/memberCluster';
import { programEnvironment } from '../../../../chaos/cluster/targets/processes/programEnvironment';

const silentLogger = new Logger(
  'error',
  () => undefined,
  () => 0,
);
const allKeys = { key: '\0', end: '\0' };

let directory: string;
let cluster: MemberCluster;
const clients: EtcdClient[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-maintenance-'));
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
});

async function startCluster(size: number, overrides: object = {}): Promise<EtcdClient> {
  cluster = await MemberCluster.make(directory, size);
  const names = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  for (const name of names) cluster.reconfigure(name, overrides);
  await cluster.start(...names);
  return client('n1');
}

function client(name: string): EtcdClient {
  const newClient = new EtcdClient({ endpoints: [cluster.url(name)], timeoutMs: 20_000 });
  clients.push(newClient);
  return newClient;
}

async function hashOf(via: EtcdClient): Promise<number> {
  return (await untilOk(() => via.call(MaintenanceService.hashKv, { revision: 0n }))).value.hash;
}

withProgram(describe, 'etcdctl', ['version'])('a saved snapshot', () => {
  const etcdctl = (memberName: string, ...args: readonly string[]) =>
    promisify(execFile)('etcdctl', ['--endpoints', cluster.url(memberName), ...args], {
      env: programEnvironment({ ETCDCTL_API: '3' }),
    });

  it('restores into a new cluster with the same state and different members', async () => {
    const oldClient = await startCluster(1);
    for (let i = 0; i < 50; i++) {
      await untilOk(() => oldClient.put({ key: `k${i}`, value: 'x'.repeat(2_000) }));
    }
    await untilOk(() => oldClient.deleteRange({ key: 'k7' }));
    await untilOk(() => oldClient.compact({ revision: 20 }));
    await untilOk(() => oldClient.leaseGrant({ lease: '5', ttlSeconds: 1_000 }));
    const file = join(directory, 'saved');
    await etcdctl('n1', 'snapshot', 'save', file);
    const hashBefore = await hashOf(oldClient);
    await cluster.close();
    const freshDirectory = join(directory, 'fresh');
    cluster = await MemberCluster.make(freshDirectory, 3);
    for (const name of ['n1', 'n2', 'n3']) {
      const { cluster: config, dataDir } = cluster.config(name);
      const restored = await restoreMember(file, dataDir, config, silentLogger);
      expect(restored).toMatchObject({ keys: 49, revision: 52 });
    }
    await cluster.start('n1', 'n2', 'n3');
    const restored = client('n1');
    expect((await untilOk(() => restored.range(allKeys))).value.count).toBe(49);
    for (const name of ['n1', 'n2', 'n3']) expect(await hashOf(client(name))).toBe(hashBefore);
    const list = () => restored.call(ClusterService.memberList, { linearizable: true });
    const { members } = (await untilOk(list)).value;
    expect(members.map(({ name }) => name).sort()).toEqual(['n1', 'n2', 'n3']);
    const put = await untilOk(() => restored.put({ key: 'new', value: '' }));
    expect(put.revision).toBe(53);
    const leases = await untilOk(() => restored.leaseLeases());
    expect(leases.value.leases).toEqual(['5']);
  });

  it('a restore needs no LMDB, and rejects a used directory or a damaged snapshot', async () => {
    const oldClient = await startCluster(1);
    await untilOk(() => oldClient.put({ key: 'a', value: '1' }));
    const file = join(directory, 'saved');
    await etcdctl('n1', 'snapshot', 'save', file);
    const config = parseCluster('n1', `n1=${cluster.peerUrl('n1')}`, 'restored');
    const target = join(directory, 'target');
    await expect(
      restoreMember(file, cluster.config('n1').dataDir, config, silentLogger),
    ).rejects.toThrow(ConfigError);
    const bytes = readFileSync(file);
    bytes[600] = bytes[600]! ^ 1;
    writeFileSync(`${file}.bad`, bytes);
    await expect(restoreMember(`${file}.bad`, target, config, silentLogger)).rejects.toThrow(
      SavedSnapshotError,
    );
    await restoreMember(file, target, config, silentLogger);
    await cluster.stopAll();
    rmSync(join(target, 'member', 'state'), { recursive: true });
    cluster.reconfigure('n1', { dataDir: target, cluster: config, backend: 'memory' });
    await cluster.start('n1');
    const restoredClient = client('n1');
    expect((await untilOk(() => restoredClient.range({ key: 'a' }))).value.count).toBe(1);
  });
});

describe('storage space', () => {
  it('is limited by the quota until keys are deleted and the alarm is disarmed', async () => {
    // Use the memory backend, where deleting and compacting frees space immediately.
    const via = await startCluster(1, { quotaBackendBytes: 20_000, backend: 'memory' });
    const put = (name: string) => via.put({ key: name, value: 'x'.repeat(5_000) });
    await untilOk(() => put('a'));
    await untilOk(() => put('b'));
    await untilOk(() => put('c'));
    const overQuota = await put('d');
    expect(overQuota).toMatchObject({ error: 'etcdserver: mvcc: database space exceeded' });
    const get = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
    const raised = await untilOk(() => via.call(MaintenanceService.alarm, get));
    expect(raised.value.alarms).toMatchObject([{ alarm: AlarmType.NOSPACE }]);
    const status = await untilOk(() => via.call(MaintenanceService.status, {}));
    expect(status.value).toMatchObject({ dbSizeQuota: 20_000n });
    expect(status.value.errors[0]).toMatch(/^memberID:\d+ alarm:NOSPACE $/);
    // Freeing space is not enough: the alarm must also be disarmed.
    const deletion = await untilOk(() => via.deleteRange(allKeys));
    await untilOk(() => via.compact({ revision: deletion.revision, physical: true }));
    expect(await put('small')).toMatchObject({ code: 'resourceExhausted' });
    const disarm = { ...raised.value.alarms[0]!, action: AlarmRequest_AlarmAction.DEACTIVATE };
    await untilOk(() => via.call(MaintenanceService.alarm, disarm));
    await untilOk(() => put('e'));
  });

  it('is freed after a compaction, even without further writes', async () => {
    const via = await startCluster(1, { backend: 'memory' });
    const value = 'x'.repeat(1_000);
    let revision = 0;
    for (let i = 0; i < 300; i++) {
      ({ revision } = await untilOk(() => via.put({ key: 'k', value })));
    }
    await untilOk(() => via.compact({ revision }));
    const bytesInUse = async (): Promise<number> => {
      const status = await untilOk(() => via.call(MaintenanceService.status, {}));
      return Number(status.value.dbSizeInUse);
    };
    while ((await bytesInUse()) > 10_000);
  });

  it('is reclaimed by defragmentation without data loss', async () => {
    const via = await startCluster(1);
    for (let i = 0; i < 40; i++) {
      await untilOk(() => via.put({ key: `k${i}`, value: 'x'.repeat(100_000) }));
    }
    // Restart, so that the whole state is on disk.
    await cluster.stop('n1');
    await cluster.start('n1');
    const deletion = await untilOk(() => via.deleteRange({ key: 'k1', end: 'k9' }));
    await untilOk(() => via.compact({ revision: deletion.revision, physical: true }));
    const size = async (): Promise<number> => {
      const status = await untilOk(() => via.call(MaintenanceService.status, {}));
      return Number(status.value.dbSize);
    };
    const [sizeBefore, hashBefore] = [await size(), await hashOf(via)];
    const writes = Array.from({ length: 20 }, (_, i) => via.put({ key: `while${i}`, value: 'x' }));
    const together = await Promise.all([1, 2, 3].map(() => via.defragment({ timeoutMs: 60_000 })));
    expect(together.map(({ type }) => type)).toEqual(['ok', 'ok', 'ok']);
    for (const write of writes) expect((await write).type).toBe('ok');
    expect(await size()).toBeLessThan(sizeBefore / 2);
    await untilOk(() => via.deleteRange({ key: 'while', end: 'whilf' }));
    const after = await untilOk(() => via.range(allKeys));
    expect(after.value.count).toBe(2);
    await cluster.stop('n1');
    await cluster.start('n1');
    const secondRead = await untilOk(() => via.range(allKeys));
    expect(secondRead.value).toEqual(after.value);
    expect(hashBefore).not.toBe(await hashOf(via));
  });
});

test('MoveLeader transfers leadership, and only the leader accepts it', async () => {
  const n1Client = await startCluster(3);
  const status = await untilOk(async () => {
    const response = await n1Client.call(MaintenanceService.status, {});
    return response.type === 'ok' && response.value.leader === 0n
      ? { type: 'info' as const }
      : response;
  });
  const { members } = (
    await untilOk(() => n1Client.call(ClusterService.memberList, { linearizable: false }))
  ).value;
  const leader = members.find(({ ID }) => ID === status.value.leader)!;
  const target = members.find(({ ID }) => ID !== leader.ID)!;
  const move = (name: string, targetID: bigint) =>
    client(name).call(MaintenanceService.moveLeader, { targetID });
  expect(await move(target.name, target.ID)).toMatchObject({
    error: 'etcdserver: not leader',
  });
  expect(await move(leader.name, 1n)).toMatchObject({
    error: 'etcdserver: bad leader transferee',
  });
  await untilOk(() => move(leader.name, target.ID));
  const newStatus = await untilOk(() => client(target.name).call(MaintenanceService.status, {}));
  expect(newStatus.value.leader).toBe(target.ID);
});
