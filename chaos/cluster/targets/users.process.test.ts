/** Tests which clients a cluster with authentication accepts, and as which user. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { EtcdClient, FROM_KEY } from '../../../src/etcd/client';
import { clientOf } from './storeClient';
import { describeWithEtcd } from '../../testing';
import { makeTarget } from './makeTarget';

test('with authentication and TLS, clients must log in and only root may compact', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-users-'));
  const choice = { kind: 'reference', runtime: 'process', auth: true, tls: true } as const;
  const target = await makeTarget(choice, directory, { memberCount: 1 });
  const cluster = await target.start();
  const { tls, login } = cluster.access;
  const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
  const clients = [
    clientOf(cluster, { timeoutMs: 10_000 }),
    new EtcdClient({ endpoints, tls: tls!, login: login!, timeoutMs: 10_000 }),
    new EtcdClient({ endpoints, tls: tls!, timeoutMs: 10_000 }),
  ] as const;
  try {
    const [admin, user, anonymous] = clients;
    const put = await admin.put({ key: 'n', value: '1' });
    expect(put).toMatchObject({ type: 'ok' });
    const allKeys = { key: FROM_KEY, end: FROM_KEY };
    expect(await user.range(allKeys)).toMatchObject({ type: 'ok', value: { count: 1 } });
    const compaction = { revision: 2 };
    expect(await user.compact(compaction)).toMatchObject({ code: 'permissionDenied' });
    expect(await admin.compact(compaction)).toMatchObject({ type: 'ok' });
    const noUserError = { type: 'fail', error: 'etcdserver: user name is empty' };
    expect(await anonymous.range({ key: 'n' })).toMatchObject(noUserError);
  } finally {
    for (const client of clients) client.close();
    await cluster[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  }
});

describeWithEtcd('the root user of an etcd with authentication', () => {
  it('is logged in automatically even if the first request is a maintenance RPC', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-users-'));
    const choice = { kind: 'etcd', runtime: 'process', auth: true } as const;
    const cluster = await (await makeTarget(choice, directory, { memberCount: 1 })).start();
    const client = clientOf(cluster, { timeoutMs: 60_000 });
    try {
      expect(await client.hashKv(0)).toMatchObject({ type: 'ok' });
    } finally {
      client.close();
      await cluster[Symbol.asyncDispose]();
      rmSync(directory, { recursive: true });
    }
  });
});
