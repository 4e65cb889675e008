/** Lease renewal against servers that end the stream when the client half-closes it. */
import { EventEmitter, once } from 'node:events';
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import {
  AuthenticateResponse,
  AuthService,
  KVService,
  LeaseKeepAliveResponse,
  LeaseService,
  RangeResponse,
  type LeaseKeepAliveRequest,
} from '../../api';
import { EtcdClient } from './etcdClient';
import { Login } from './login';
import { EtcdProcess } from './testing/etcdProcess';
import { withProgram } from './testing/withProgram';

type KeepAliveStream = ServerDuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>;

/**
 * Starts a server that, like etcd's gRPC proxy, drops a renewal if the client half-closes first. It
 * responds on the next range request, so an early half-close has always arrived by then.
 */
async function startProxyLikeServer(
  onStream?: (stream: KeepAliveStream) => void,
): Promise<{ readonly server: Server; readonly port: number }> {
  let respond: () => void = () => undefined;
  const server = new Server();
  server.addService(AuthService, {
    authenticate: (_: unknown, reply: (error: null, response: AuthenticateResponse) => void) =>
      reply(null, AuthenticateResponse.create({ token: 'made-up' })),
  });
  server.addService(LeaseService, {
    leaseKeepAlive: (stream: KeepAliveStream) => {
      onStream?.(stream);
      stream.on('data', ({ ID }: LeaseKeepAliveRequest) => {
        respond = () => stream.write(LeaseKeepAliveResponse.create({ ID, TTL: 60n }));
      });
      stream.on('end', () => {
        respond = () => undefined;
        stream.end();
      });
      stream.on('error', () => undefined);
    },
  });
  server.addService(KVService, {
    range: (_: unknown, reply: (error: null, response: RangeResponse) => void) => {
      respond();
      reply(null, RangeResponse.create());
    },
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, boundPort) =>
      error === null ? resolve(boundPort) : reject(error),
    );
  });
  return { server, port };
}

test('a lease renewal keeps its stream open until the response arrives', async () => {
  const { server, port } = await startProxyLikeServer();
  const client = new EtcdClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 10_000 });
  await client.range({ key: 'connected' });
  const renewal = client.leaseKeepAlive('7');
  await client.range({ key: 'answer it' });
  const outcome = await renewal;
  client.close();
  server.forceShutdown();
  expect(outcome).toMatchObject({ type: 'ok', value: { ttlSeconds: 60 } });
});

test("a stream of many renewals sends the login's token", async () => {
  const opened = new EventEmitter();
  const { server, port } = await startProxyLikeServer((stream) => opened.emit('stream', stream));
  const login = new Login({ name: 'me', password: 'x' });
  const client = new EtcdClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 10_000, login });
  await client.range({ key: 'logged in' });
  client.keepAliveStream({ onResponse: jest.fn(), onEnd: jest.fn() }).renew('7');
  const [stream] = (await once(opened, 'stream')) as [KeepAliveStream];
  client.close();
  server.forceShutdown();
  expect(stream.metadata.get('token')).toEqual(['made-up']);
});

withProgram(describe, 'etcd', ['--version'])("behind etcd's gRPC proxy", () => {
  let etcd: EtcdProcess;
  let proxy: Awaited<ReturnType<EtcdProcess['proxy']>>;
  let client: EtcdClient;

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
    proxy = await etcd.proxy();
    client = new EtcdClient({ endpoints: [proxy.endpoint], timeoutMs: 10_000 });
  });

  afterAll(async () => {
    client.close();
    await proxy[Symbol.asyncDispose]();
    await etcd.close();
  });

  test('a keep-alive renews the lease to its full TTL', async () => {
    const lease = await client.leaseGrant({ ttlSeconds: 60 });
    if (lease.type !== 'ok') throw new Error(lease.error);
    const renewed = await client.leaseKeepAlive(lease.value.lease);
    expect(renewed).toMatchObject({ type: 'ok', value: { ttlSeconds: 60 } });
  });

  test('a rejected request has the same gRPC code and outcome as without the proxy', async () => {
    expect(await client.put({ key: 'a', value: '', lease: '7' })).toEqual({
      type: 'fail',
      code: 'notFound',
      error: 'etcdserver: requested lease not found',
      reason: 'leaseNotFound',
      lacksCode: true,
    });
  });
});
