/** Checks that greedy or vanishing clients have a bounded cost and do not block other clients. */
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { EtcdClient, FROM_KEY } from '../../../etcd/client';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';
import { WatchRecorder } from './testing/watchLog';

let backend: SoloBackend;
let server: RunningGrpcServer;
let client: EtcdClient;
const internalErrors: unknown[] = [];

async function serve(options: Partial<Parameters<typeof startGrpcServer>[1]> = {}): Promise<void> {
  backend = new SoloBackend();
  server = await startGrpcServer(backend, {
    host: '127.0.0.1',
    port: 0,
    onDefect: (error) => internalErrors.push(error),
    ...options,
  });
  client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 30_000 });
}

afterEach(async () => {
  client.close();
  await server.close();
  expect(internalErrors.splice(0)).toEqual([]);
});

/** A TCP proxy that can start dropping all data while its connections stay open. */
class BlackholeProxy {
  private readonly sockets: Socket[] = [];
  private isDropping = false;

  private constructor(readonly server: ReturnType<typeof createServer>) {}

  static async to(port: number): Promise<BlackholeProxy> {
    const proxyServer = createServer((clientSide) => {
      const serverSide = connect(port, '127.0.0.1');
      for (const [from, to] of [
        [clientSide, serverSide],
        [serverSide, clientSide],
      ] as const) {
        from.on('data', (bytes) => {
          if (!proxy.isDropping) to.write(bytes);
        });
        // While the proxy drops data, it forwards a close only from the server side.
        from.on('close', () => {
          if (from === serverSide || !proxy.isDropping) to.destroy();
        });
        from.on('error', () => undefined);
      }
      proxy.sockets.push(clientSide, serverSide);
    });
    const proxy = new BlackholeProxy(proxyServer);
    await new Promise<void>((done) => proxyServer.listen(0, '127.0.0.1', done));
    return proxy;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  startDropping(): void {
    this.isDropping = true;
  }

  /** Resolves when the server has closed the connection. */
  hungUp(): Promise<void> {
    const [, serverSide] = this.sockets;
    return new Promise((done) =>
      serverSide!.destroyed ? done() : serverSide!.once('close', done),
    );
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
    this.server.close();
  }
}

test('10,000 watches on one stream are served, and freed when it closes', async () => {
  const watchCount = 10_000;
  await serve();
  const recorder = new WatchRecorder(client);
  for (let i = 0; i < watchCount; i++) recorder.stream.create({ key: `k${i % 10}` });
  await recorder.until(() => recorder.responses.length === watchCount);
  expect(recorder.responses.every(({ created, canceled }) => created && !canceled)).toBe(true);
  expect(new Set(recorder.responses.map(({ watchId }) => watchId)).size).toBe(watchCount);
  expect(backend.watches.watcherCount).toBe(watchCount);
  await client.put({ key: 'k3', value: 'x' });
  await recorder.until(() => recorder.responses.length === watchCount + watchCount / 10);
  expect(await client.healthy()).toBe(true);
  recorder.stream.close();
  await client.status();
  await client.status();
  expect(backend.watches.watcherCount).toBe(0);
});

test('a disconnected client is detected by a ping, and its watches are freed', async () => {
  await serve({ keepAliveMs: 1_000, keepAliveTimeoutMs: 500 });
  const proxy = await BlackholeProxy.to(server.port);
  const lostClient = new EtcdClient({ endpoints: [`127.0.0.1:${proxy.port}`], timeoutMs: 30_000 });
  const recorder = new WatchRecorder(lostClient);
  recorder.stream.create({ key: 'a', end: FROM_KEY });
  await recorder.until(() => recorder.responses.length === 1);
  expect(backend.watches.watcherCount).toBe(1);
  proxy.startDropping();
  await proxy.hungUp();
  // A round trip on another connection lets the server finish handling the close.
  await client.status();
  expect(backend.watches.watcherCount).toBe(0);
  lostClient.close();
  proxy.close();
});

test('a client that sends half a request does not delay other clients', async () => {
  await serve();
  const socket = connect(server.port, '127.0.0.1');
  socket.on('error', () => undefined);
  await new Promise<void>((done) => socket.once('connect', () => done()));
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  // Send a HEADERS frame that is never completed.
  socket.write(Buffer.from([0, 0x20, 0, 1, 4, 0, 0, 0, 1, 0x83]));
  expect(await client.healthy()).toBe(true);
  socket.destroy();
});
