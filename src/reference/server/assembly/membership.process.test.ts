/** Real members that are added, removed and restarted: over gRPC, on real files and sockets. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterService, MaintenanceService, type Member as WireMember } from '../../../api';
import { EtcdClient } from '../../../etcd/client';
import { ConfigError } from '../config/clusterConfig';
import { RemovedMemberError } from '../config/dataDirectory';
import { MemberCluster, untilOk } from '../testing/memberCluster';

let directory: string;
let cluster: MemberCluster;
const clients: EtcdClient[] = [];
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-membership-'));
  cluster = await MemberCluster.make(directory, 3);
  await cluster.start('n1', 'n2', 'n3');
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
});

function client(name: string): EtcdClient {
  const newClient = new EtcdClient({ endpoints: [cluster.url(name)], timeoutMs: 10_000 });
  clients.push(newClient);
  return newClient;
}

async function members(via: EtcdClient): Promise<readonly WireMember[]> {
  const call = () => via.call(ClusterService.memberList, { linearizable: true });
  return (await untilOk(call)).value.members;
}

/** Waits until `count` members have published their client URLs. */
async function waitForStarted(via: EtcdClient, count: number): Promise<readonly WireMember[]> {
  for (;;) {
    const list = await members(via);
    if (list.filter(({ clientURLs }) => clientURLs.length > 0).length === count) return list;
  }
}

async function idOf(via: EtcdClient, peerUrl: string): Promise<bigint> {
  return (await members(via)).find(({ peerURLs }) => peerURLs.includes(peerUrl))!.ID;
}

async function leader(via: EtcdClient): Promise<string> {
  const status = await untilOk(() => via.call(MaintenanceService.status, {}));
  const list = await members(via);
  return list.find(({ ID }) => ID === status.value.leader)!.name;
}

test('a learner joins and is promoted to voter, then the leader is removed', async () => {
  const n1Client = client('n1');
  expect(await waitForStarted(n1Client, 3)).toMatchObject(
    (await members(n1Client)).map(({ name }) => ({
      name,
      peerURLs: [cluster.peerUrl(name)],
      clientURLs: [cluster.url(name)],
      isLearner: false,
    })),
  );
  await untilOk(() => n1Client.put({ key: 'a', value: '1' }));
  const peerUrl = await cluster.extend('n4');
  const startBeforeAdd = cluster.start('n4');
  await expect(startBeforeAdd).rejects.toThrow(ConfigError);
  await expect(startBeforeAdd).rejects.toThrow(`no member with the peer URL ${peerUrl}`);
  const request = { peerURLs: [peerUrl], isLearner: true };
  const addResponse = await untilOk(() => n1Client.call(ClusterService.memberAdd, request));
  expect(addResponse.value).toMatchObject({ member: { name: '', isLearner: true } });
  await cluster.start('n4');
  await waitForStarted(n1Client, 4);
  const n4Client = client('n4');
  const localRead = await untilOk(() => n4Client.range({ key: 'a', serializable: true }));
  expect(localRead.value.count).toBe(1);
  const { ID } = addResponse.value.member!;
  const promoteResponse = await untilOk(() => promote(ID));
  expect(promoteResponse.value.members.filter(({ isLearner }) => isLearner)).toEqual([]);
  const oldLeader = await leader(n1Client);
  const remainingNames = ['n1', 'n2', 'n3', 'n4'].filter((name) => name !== oldLeader);
  const survivor = client(remainingNames[0]!);
  const removedId = await idOf(survivor, cluster.peerUrl(oldLeader));
  await untilOk(() => survivor.call(ClusterService.memberRemove, { ID: removedId }));
  expect(await cluster.member(oldLeader).ended).toBe('removed');
  await cluster.stop(oldLeader);
  await expect(cluster.start(oldLeader)).rejects.toThrow(RemovedMemberError);
  expect((await members(survivor)).map(({ name }) => name).sort()).toEqual(remainingNames);
  await untilOk(() => survivor.put({ key: 'b', value: '2' }));

  /** Sends the promotion to member n1, because a learner rejects the request. */
  function promote(id: bigint) {
    return n1Client.call(ClusterService.memberPromote, { ID: id });
  }
});

test('a joining learner rejects requests until it has learned its role from the log', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  const request = { peerURLs: [await cluster.extend('n4')], isLearner: true };
  await untilOk(() => n1Client.call(ClusterService.memberAdd, request));
  // n4 gets the member list from n1, but without a quorum nobody can send it the log.
  await cluster.stop('n2', 'n3');
  await cluster.start('n4');
  const n4Client = client('n4');
  const notCapable = { type: 'fail', code: 'unavailable', error: 'etcdserver: not capable' };
  const a = 'a';
  expect(await n4Client.range({ key: a })).toMatchObject(notCapable);
  expect(await n4Client.range({ key: a, serializable: true })).toMatchObject(notCapable);
  expect(await n4Client.call(ClusterService.memberList, { linearizable: false })).toMatchObject(
    notCapable,
  );
  expect(await n4Client.put({ key: a, value: a })).toMatchObject(notCapable);
  const status = await n4Client.call(MaintenanceService.status, {});
  expect(status).toMatchObject({ type: 'ok', value: { isLearner: false } });
  const { errors } = (status as Extract<typeof status, { type: 'ok' }>).value;
  expect(errors).toContain('etcdserver: not capable');
  await cluster.start('n2', 'n3');
  await waitForStarted(n1Client, 4);
  await untilOk(() => n4Client.range({ key: a, serializable: true }));
  const learnerError = { error: 'etcdserver: rpc not supported for learner' };
  expect(await n4Client.range({ key: a })).toMatchObject(learnerError);
});

test('a member that was removed while it was down stops after its restart', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  await cluster.stop('n3');
  const ID = await idOf(n1Client, cluster.peerUrl('n3'));
  await untilOk(() => n1Client.call(ClusterService.memberRemove, { ID }));
  await cluster.start('n3');
  expect(await cluster.member('n3').ended).toBe('removed');
  await cluster.stop('n3');
  await expect(cluster.start('n3')).rejects.toThrow('was removed from its cluster');
});

test('a cluster shrinks to one member, and removed members stop', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  for (const name of ['n3', 'n2']) {
    const ID = await idOf(n1Client, cluster.peerUrl(name));
    await untilOk(() => n1Client.call(ClusterService.memberRemove, { ID }));
    expect(await cluster.member(name).ended).toBe('removed');
    await cluster.stop(name);
  }
  await untilOk(() => n1Client.put({ key: 'a', value: '1' }));
});

test('a member that lost its disk is replaced, and cannot rejoin under its old id', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  await cluster.stop('n3');
  rmSync(cluster.config('n3').dataDir, { recursive: true });
  await expect(cluster.start('n3')).rejects.toThrow('has already been bootstrapped');
  cluster.reconfigure('n3', { newCluster: false });
  await expect(cluster.start('n3')).rejects.toThrow('has already been bootstrapped');
  const peerUrl = cluster.peerUrl('n3');
  const ID = await idOf(n1Client, peerUrl);
  await untilOk(() => n1Client.call(ClusterService.memberRemove, { ID }));
  const request = { peerURLs: [peerUrl], isLearner: false };
  await untilOk(() => n1Client.call(ClusterService.memberAdd, request));
  await cluster.start('n3');
  await waitForStarted(n1Client, 3);
  expect(await idOf(n1Client, peerUrl)).not.toBe(ID);
  await untilOk(() => n1Client.put({ key: 'a', value: '1' }));
  const n3Client = client('n3');
  expect((await untilOk(() => n3Client.range({ key: 'a' }))).value.count).toBe(1);
});

test('a member keeps serving writes after its peer URL is updated', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  const ID = await idOf(n1Client, cluster.peerUrl('n3'));
  await cluster.stop('n3');
  const peerUrl = await cluster.extend('n3');
  const request = { ID, peerURLs: [peerUrl] };
  const updateResponse = await untilOk(() => n1Client.call(ClusterService.memberUpdate, request));
  expect(updateResponse.value.members.find((member) => member.ID === ID)).toMatchObject({
    peerURLs: [peerUrl],
  });
  await cluster.start('n3');
  const n3Client = client('n3');
  await untilOk(() => n3Client.put({ key: 'a', value: '1' }));
});

test('a voter that was down while all others were replaced catches up', async () => {
  const n1Client = client('n1');
  await waitForStarted(n1Client, 3);
  await cluster.stop('n3');
  for (const name of ['n4', 'n5']) {
    const request = { peerURLs: [await cluster.extend(name)], isLearner: false };
    await untilOk(() => n1Client.call(ClusterService.memberAdd, request));
    await cluster.start(name);
    await waitForStarted(n1Client, Number(name.slice(1)));
  }
  const n4Client = client('n4');
  for (const name of ['n1', 'n2']) {
    const ID = await idOf(n4Client, cluster.peerUrl(name));
    await untilOk(() => n4Client.call(ClusterService.memberRemove, { ID }));
    await cluster.stop(name);
  }
  await untilOk(() => n4Client.put({ key: 'a', value: '1' }));
  // Every peer that n3 knows has been removed, so it must accept members it has never seen.
  await cluster.start('n3');
  const n3Client = client('n3');
  expect((await untilOk(() => n3Client.range({ key: 'a' }))).value.count).toBe(1);
});
