/** Tests that a run leaves no data behind, however it ended, and changes no other data. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { EtcdClient } from '../../../../src/etcd/client';
import { EtcdProcess } from '../../../../src/etcd/client/testing/etcdProcess';
import { withProgram } from '../../../../src/etcd/client/testing/withProgram';
import { waitFor } from '../../../time/wait';
import { Footprint } from './footprint';

withProgram(describe, 'etcd', ['--version'])('the data of a run', () => {
  let etcd: EtcdProcess;
  let client: EtcdClient;

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
    client = new EtcdClient({ endpoints: [etcd.endpoint], timeoutMs: 10_000 });
  });
  afterAll(async () => {
    client.close();
    await etcd.close();
  });

  async function keys(): Promise<readonly string[]> {
    const response = await client.range({ key: '\0', end: '\0', keysOnly: true });
    return response.type === 'ok' ? response.value.kvs.map(({ key }) => key) : [response.error];
  }

  async function leases(): Promise<readonly string[]> {
    const response = await client.leaseLeases();
    return response.type === 'ok' ? response.value.leases : ['-1'];
  }

  async function writeData(run: Footprint, count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) await client.put({ key: `${run.prefix}kv/${i}`, value: '' });
    await client.leaseGrant({ ttlSeconds: 600, lease: String(run.leases.next()) });
  }

  it('is removed from the store when the run ends; other keys and leases are kept', async () => {
    const similarKeys = ['crucible', 'crucible/mine', 'crucible/run-', 'crucible/run-x/of/mine'];
    const foreignKeys = ['application', ...similarKeys];
    for (const key of foreignKeys) await client.put({ key, value: 'x' });
    await client.leaseGrant({ ttlSeconds: 600, lease: '77' });
    const run = new Footprint(1, { endpoints: [etcd.endpoint] });
    await run.begin();
    await writeData(run, 1_203);
    expect(await keys()).toHaveLength(foreignKeys.length + 1_205);
    expect(await run.end()).toBeUndefined();
    expect(await keys()).toEqual(foreignKeys);
    expect(await leases()).toEqual(['77']);
  });

  it('is removed from the store by the next run only if its own run was killed', async () => {
    const [killed, liveRun] = [2, 3].map((id) => new Footprint(id, { endpoints: [etcd.endpoint] }));
    for (const run of [killed!, liveRun!]) {
      await run.begin();
      await writeData(run, 5);
    }
    // Simulate the expiry of the killed run's lease, which deletes its heartbeat key.
    await client.deleteRange({ key: `${killed!.prefix}alive` });
    const nextRun = new Footprint(4, { endpoints: [etcd.endpoint] });
    await nextRun.begin();
    const remainingKeys = await keys();
    expect(remainingKeys.filter((key) => key.startsWith(killed!.prefix))).toEqual([]);
    expect(remainingKeys.filter((key) => key.startsWith(liveRun!.prefix))).toHaveLength(7);
    expect((await leases()).some((id) => killed!.leases.isOurs(BigInt(id)))).toBe(false);
    await nextRun.end();
    await liveRun!.end();
    await killed!.end();
    expect((await keys()).filter((key) => key.startsWith('crucible/run-'))).toHaveLength(2);
  });

  it('is removed from the store before an exclusive run, even right after a kill', async () => {
    const [killed, liveRun, nextRun] = [6, 7, 8].map(
      (id) => new Footprint(id, { endpoints: [etcd.endpoint] }),
    );
    // Simulate a killed run: its heartbeat key remains, on a lease that nobody renews.
    const lease = String(killed!.leases.next());
    await client.leaseGrant({ ttlSeconds: 30, lease });
    await client.put({ key: `${killed!.prefix}alive`, value: new Date().toISOString(), lease });
    await client.put({ key: `${killed!.prefix}~maker`, value: 'raft-crucible' });
    await liveRun!.begin();
    await nextRun!.begin(true);
    const remainingKeys = await keys();
    expect(remainingKeys.filter((key) => key.startsWith(killed!.prefix))).toEqual([]);
    expect(await leases()).not.toContain(lease);
    expect(remainingKeys).toContain(`${liveRun!.prefix}alive`);
    for (const run of [liveRun, nextRun, killed]) await run!.end();
  });

  it("keeps the run's heartbeat key alive even while the first member is down", async () => {
    const sockets: Socket[] = [];
    const proxy = createServer((socket) => {
      const upstream = connect(Number(etcd.endpoint.split(':').at(-1)), '127.0.0.1');
      for (const end of [socket, upstream]) sockets.push(end.on('error', () => undefined));
      socket.pipe(upstream).pipe(socket);
    }).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    const run = new Footprint(5, { endpoints: [`127.0.0.1:${port}`, etcd.endpoint] });
    await run.begin();
    proxy.close();
    for (const socket of sockets) socket.destroy();
    // Revoke the lease, which deletes the heartbeat key; only the second member can restore it.
    const runLeases = (await leases()).filter((id) => run.leases.isOurs(BigInt(id)));
    expect((await client.leaseRevoke(runLeases[0]!)).type).toBe('ok');
    const isRewritten = async () => (await keys()).includes(`${run.prefix}alive`) || undefined;
    await waitFor(isRewritten, { what: 'the heartbeat key', limitMs: 120_000, intervalMs: 200 });
    expect(await run.end()).toBeUndefined();
  });
});
