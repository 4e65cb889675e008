/** Tests an `EventReader` whose connection to a healthy member breaks. */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { EtcdClient } from '../../../../src/etcd/client';
import { clientOf } from '../../../cluster/targets/storeClient';
import type { RunningCluster } from '../../../cluster/targets/target';
import { referenceProcess } from '../../../cluster/targets/processes/referenceProcess';
import { quickTimings } from '../../../testing';
import { EventReader, untilSeen } from './eventReader';

/** A TCP proxy whose connections can be broken on demand. */
class TcpProxy implements Disposable {
  private readonly sockets = new Set<Socket>();
  private readonly server: Server;
  private isRejecting = false;

  constructor(targetUrl: string) {
    const { hostname, port } = new URL(targetUrl);
    this.server = createServer((socket) => {
      if (this.isRejecting) {
        socket.destroy();
        return;
      }
      const upstream = connect(Number(port), hostname);
      for (const side of [socket, upstream]) {
        this.sockets.add(side);
        side.on('error', () => undefined);
        side.on('close', () => (socket.destroy(), upstream.destroy()));
      }
      socket.pipe(upstream).pipe(socket);
    });
  }

  async url(): Promise<string> {
    await new Promise<void>((done) => this.server.listen(0, '127.0.0.1', done));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Breaks all connections, and optionally rejects new ones too. */
  break(isPermanent = false): void {
    this.isRejecting = isPermanent;
    for (const socket of this.sockets) socket.destroy();
    this.sockets.clear();
  }

  [Symbol.dispose](): void {
    this.break(true);
    this.server.close();
  }
}

describe('an EventReader (one watch)', () => {
  let cluster: RunningCluster;
  let client: EtcdClient;
  const { signal } = new AbortController();

  beforeAll(async () => {
    cluster = await referenceProcess({ ...quickTimings, memberCount: 1 }).start();
    client = clientOf(cluster);
  });
  afterAll(async () => {
    client.close();
    await cluster[Symbol.asyncDispose]();
  });

  async function put(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      expect((await client.put({ key: 'w', value: String(i) })).type).toBe('ok');
    }
  }

  it('resumes after the last event when its connection breaks, and loses no event', async () => {
    using proxy = new TcpProxy(cluster.members()[0]!.clientUrl);
    using reader = new EventReader('one', await proxy.url(), cluster.access, { key: 'w' });
    // The watch starts at the current revision, so wait for it before writing.
    while (!reader.isReady) await new Promise(setImmediate);
    await put(3);
    expect(await untilSeen([reader], 3, 60_000, signal)).toBeUndefined();
    proxy.break();
    await put(3);
    expect(await untilSeen([reader], 6, 60_000, signal)).toBeUndefined();
    expect(reader.interrupted).toBeDefined();
    expect(reader.problemsFor(6)).toEqual([]);
  });

  it('is inconclusive when it cannot reconnect', async () => {
    using proxy = new TcpProxy(cluster.members()[0]!.clientUrl);
    using reader = new EventReader('one', await proxy.url(), cluster.access, { key: 'w' });
    while (!reader.isReady) await new Promise(setImmediate);
    proxy.break(true);
    await put(1);
    const doubt = await untilSeen([reader], 1, 1_000, signal);
    expect(doubt).toMatch(/^one was interrupted and could not reconnect: /);
    expect(reader.problemsFor(1)).toEqual([]);
  });

  it('reports an expected event that never arrived', async () => {
    const [{ clientUrl } = { clientUrl: '' }] = cluster.members();
    using reader = new EventReader('one', clientUrl, cluster.access, { key: 'w' });
    while (!reader.isReady) await new Promise(setImmediate);
    await put(1);
    expect(await untilSeen([reader], 1, 60_000, signal)).toBeUndefined();
    expect(reader.problemsFor(2)).toEqual(['one: 1 of 2 events']);
  });
});
