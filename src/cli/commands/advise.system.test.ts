/** `crucible advise` finds the most expensive keys of a live etcd, and changes nothing. */
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { etcdProcess } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { describeWithEtcd, quickTimings } from '../../../chaos/testing';
import { clientOf } from '../../../chaos';
import { MaintenanceService } from '../../api';
import type { EtcdClient } from '../../etcd/client';
import { StoreUnreachable } from '../advise/members';
import { observe } from '../advise/observe';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';

const baseOptions = { seconds: 1, memoryLimitBytes: 2 ** 33, signal: new AbortController().signal };

/** Flushes etcd's write batch by requesting a hash, so that the database size is up to date. */
async function flushWrites(client: EtcdClient): Promise<void> {
  for (const endpoint of client.endpoints.keys()) {
    await client.range({ key: 'merged', countOnly: true }, { endpoint });
    await client.call(MaintenanceService.hash, {}, { endpoint });
  }
}

describeWithEtcd('advise on a live etcd', () => {
  it('reports the key with the most bytes written, both during and after the writes', async () => {
    await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    using client = Object.assign(clientOf(cluster), { [Symbol.dispose]: () => client.close() });
    const urls = cluster.members().map(({ clientUrl }) => clientUrl);
    let isWriting = true;
    let lastRevision = 0;
    const load = async (): Promise<void> => {
      for (let i = 0; isWriting; i++) {
        await client.put({ key: `small-${i % 5}`, value: 'x' });
        const outcome = await client.put({ key: 'merged', value: 'x'.repeat(50_000) });
        if (outcome.type === 'ok') lastRevision = outcome.revision;
      }
    };
    const loading = load();
    const busyAdvice = await observe({ ...baseOptions, urls });
    isWriting = false;
    await loading;
    expect(busyAdvice.writes?.keys[0]).toMatchObject({ key: 'merged', largestBytes: 50_006 });

    await flushWrites(client);
    const idleAdvice = await observe({ ...baseOptions, urls, seconds: 5 });
    expect(idleAdvice.writes).toMatchObject({ seconds: 0 });
    expect(idleAdvice.writes?.keys.map(({ key }) => key).slice(0, 1)).toEqual(['merged']);
    expect(idleAdvice).toMatchObject({ keysSeen: 6, notSeen: undefined });
    expect(idleAdvice.members[0]!.advice).toEqual([]);
    const finalRead = await client.range({ key: 'merged' });
    expect(finalRead).toMatchObject({ type: 'ok', revision: lastRevision });
    expect(await client.leaseLeases()).toMatchObject({ value: { leases: [] } });
  });

  it('names an overwritten key at rest: behind later writes, and after its deletion', async () => {
    await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    using client = Object.assign(clientOf(cluster), { [Symbol.dispose]: () => client.close() });
    const urls = cluster.members().map(({ clientUrl }) => clientUrl);
    const put = async (key: string, bytes: number, count: number): Promise<void> => {
      const request = { key, value: 'x'.repeat(bytes) };
      for (let i = 0; i < count; i++) await client.put(request, { timeoutMs: 60_000 });
    };
    const warnings = async () => {
      await flushWrites(client);
      const { members } = await observe({ ...baseOptions, urls, secondsMax: 600 });
      return members[0]!.advice.filter(({ what }) => what.includes('"status" (1.0 MiB)'));
    };
    await put('status', 2 ** 20, 90);
    await put('heartbeat', 1, 60);
    expect(await warnings()).toMatchObject([{ rule: 'log-size' }, { rule: 'history' }]);
    await put('status', 2 ** 20, 1);
    await client.deleteRange({ key: 'status' });
    const [, history] = await warnings();
    const commands = history!.remedies.flatMap(({ command }) => command ?? []);
    expect(commands).toHaveLength(3);
    const cwd = dirname(cluster.dataDirectory!('m1'));
    const env = programEnvironment({ ETCDCTL_API: '3' });
    for (const command of commands) await promisify(execFile)('sh', ['-c', command], { env, cwd });
    const { database } = await observe({ ...baseOptions, urls });
    expect(database!.bytes).toBeLessThan(10 * 2 ** 20);
  }, 900_000);

  it('fails if the endpoints lead to two clusters, whichever comes first', async () => {
    await using one = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    await using other = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    const urls = [one, other].map((cluster) => cluster.members()[0]!.clientUrl);
    const { clusterId } = await observe({ ...baseOptions, urls: urls.slice(1) });
    const { advice } = await observe({ ...baseOptions, urls, earlier: { clusterId, looks: [] } });
    expect(advice).toMatchObject([{ rule: 'split-cluster', level: 'limit' }]);
    for (const url of urls) expect(advice[0]!.what).toContain(url);
  });

  it('says that two addresses of one member hide another member', async () => {
    await using cluster = await etcdProcess(quickTimings).start();
    const [first, second] = cluster.members().map(({ clientUrl }) => clientUrl);
    const alias = first!.replace('127.0.0.1', 'localhost');
    const { advice, notSeen } = await observe({ ...baseOptions, urls: [first!, alias, second!] });
    expect([advice, notSeen]).toEqual([[], expect.stringContaining('the same member')]);
  });

  it('checks the reachable members when one member is down', async () => {
    await using cluster = await etcdProcess(quickTimings).start();
    const [first, ...others] = cluster.members();
    await cluster.kill(first!.name);
    const urls = [first!, ...others].map(({ clientUrl }) => clientUrl);
    const store = await observe({ ...baseOptions, urls });
    expect(store.members.map(({ url }) => url)).toEqual(urls.slice(1));
    expect(store.missing).toMatchObject([{ url: urls[0] }]);
    expect(store.advice).toMatchObject([{ rule: 'missing-members', level: 'warning' }]);
    expect(store.notSeen).toBeUndefined();
  });

  it('fails with the metrics URL in the error if no metrics are served there', async () => {
    const observing = observe({ ...baseOptions, urls: ['http://127.0.0.1:9'] });
    await expect(observing).rejects.toThrow(StoreUnreachable);
    await expect(observing).rejects.toThrow('no metrics at http://127.0.0.1:9/metrics (--metrics');
  });
});
