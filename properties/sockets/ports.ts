/**
 * Client ports on real sockets: gRPC and plain HTTP clients arrive in any order and in fragments,
 * and some send too much or stay idle. Closing the server must close every connection.
 */
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import fc from 'fast-check';
import { EtcdClient } from '../../src/etcd/client';
import { startGrpcServer } from '../../src/reference/server/services';
import { ChunkingProxy } from '../../src/reference/server/services/testing/chunkingProxy';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertTrue, assertSame } from '../checks/assertions';
import { asyncPropertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'ports',
  sentence: 'A client port serves both gRPC and HTTP, and closes all connections on shutdown.',
};
const RUNS = 6;
const HOST = '127.0.0.1';
const TIMEOUT_MS = 10_000;
const SHUTDOWN_GRACE_MS = 20;
/** How long the server waits for a connection's first bytes, in runs that test this timeout. */
const SILENCE_LIMIT_MS = 500;
/** Time limit for closing the server: half the timeout that would close connections anyway. */
const CLOSE_LIMIT_MS = 5_000;
/** Each piece of a value takes a turn of the event loop, and thousands would outlast a timeout. */
const PIECES_MAX = 50;
const REQUEST_BYTES_MAX = 10_000;
/** Bytes by which a gRPC message may exceed the request size limit. */
const OVERHEAD_BYTES = 512 * 1024;
/** After this many bytes of the HTTP/2 preface, the server no longer times out a connection. */
const PREFACE_BYTES = 14;
const HTTP2_PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

const pieceBytes = fc.constantFrom(1, 2, 3, 7, 20, 1_000);
const connections = fc.oneof(
  fc.record({
    kind: fc.constant('http'),
    // PROPFIND and PROPPATCH share their first two letters with the HTTP/2 preface.
    method: fc.constantFrom('GET', 'PUT', 'PROPFIND', 'PROPPATCH'),
    pieceBytes: fc.constantFrom(1, 2),
  }),
  fc.record({ kind: fc.constant('grpc'), valueBytes: fc.nat(5_000), pieceBytes }),
  fc.record({
    kind: fc.constant('large'),
    valueBytes: fc.constantFrom(REQUEST_BYTES_MAX, REQUEST_BYTES_MAX + OVERHEAD_BYTES),
  }),
  fc.record({ kind: fc.constant('silent'), sentBytes: fc.nat(HTTP2_PREFACE.length) }),
  fc.record({ kind: fc.constant('idle') }),
);

type Connection = ValueOf<typeof connections>;

const inputs = fc.array(connections, { minLength: 2, maxLength: 6 });

export const checkPorts = asyncPropertyCheck(claim, inputs, run, RUNS);

async function run(list: readonly Connection[]): Promise<void> {
  const backend = new SoloBackend();
  const [first] = list;
  const testsTimeout = first!.kind === 'silent' && first!.sentBytes < PREFACE_BYTES;
  const server = await startGrpcServer(backend, {
    host: HOST,
    port: 0,
    extraAddresses: [{ host: HOST, port: 0 }],
    maxRequestBytes: REQUEST_BYTES_MAX,
    graceMs: SHUTDOWN_GRACE_MS,
    ...(testsTimeout && { firstBytesMs: SILENCE_LIMIT_MS }),
    http: (request, response) => response.end(`${request.method} ${request.url}`),
  });
  const clients = new TestClients();
  try {
    await Promise.all(
      list.map((connection, i) => clients.connect(server.ports[i % 2]!, connection, i)),
    );
    await clients.startPendingRead(server.port, backend);
    if (testsTimeout) await withinTimeout('closing a silent connection', clients.firstClosed());
    await withinTimeout('closing the server', server.close());
    await withinTimeout('closing all connections', clients.allClosed());
  } finally {
    clients.closeAll();
    await server.close();
  }
}

class TestClients {
  private readonly clients: EtcdClient[] = [];
  private readonly proxies: ChunkingProxy[] = [];
  /** Connections that stay open and idle, with or without having sent data. */
  private readonly idleSockets: Socket[] = [];
  private readonly pendingReads: Promise<unknown>[] = [];

  async connect(port: number, connection: Connection, i: number): Promise<void> {
    switch (connection.kind) {
      case 'http': {
        const body = await httpResponseOf(
          await this.openProxy(port, connection.pieceBytes),
          connection.method,
          `/${i}`,
        );
        return assertSame('the HTTP response', body, `${connection.method} /${i}`);
      }
      case 'grpc': {
        const client = this.client(await this.openProxy(port, connection.pieceBytes));
        const valueBytes = Math.min(connection.valueBytes, PIECES_MAX * connection.pieceBytes);
        const value = String(i % 10).repeat(valueBytes);
        assertSame('the put outcome', (await client.put({ key: `${i}`, value })).type, 'ok');
        const read = await client.range({ key: `${i}` });
        assertTrue(read.type === 'ok', 'a read was rejected');
        return assertSame('the value read', read.value.kvs[0]?.value, value);
      }
      case 'large': {
        const value = 'x'.repeat(connection.valueBytes);
        const outcome = await this.client(port).put({ key: 'large', value });
        const code =
          connection.valueBytes > OVERHEAD_BYTES ? 'resourceExhausted' : 'invalidArgument';
        return assertSame('the oversized put error', 'code' in outcome && outcome.code, code);
      }
      case 'silent': {
        const socket = await this.openIdleSocket(port);
        socket.resume().write(HTTP2_PREFACE.slice(0, connection.sentBytes));
        return;
      }
      case 'idle': {
        const socket = await this.openIdleSocket(port);
        socket.write('GET / HTTP/1.1\r\nhost: n1\r\n\r\n');
        await once(socket, 'data');
      }
    }
  }

  /** Starts a read that never completes, so that it is still pending when the server closes. */
  async startPendingRead(port: number, backend: SoloBackend): Promise<void> {
    const readStarted = new Promise<void>((resolve) => {
      backend.linearizableRead = () => new Promise(() => resolve());
    });
    this.pendingReads.push(this.client(port).range({ key: 'a' }));
    await withinTimeout('starting a pending read', readStarted);
  }

  async allClosed(): Promise<void> {
    await Promise.all(this.pendingReads);
    const open = this.idleSockets.filter(({ closed }) => !closed);
    await Promise.all(open.map((socket) => once(socket, 'close')));
  }

  /** Waits until the first idle connection is closed. */
  async firstClosed(): Promise<void> {
    const [first] = this.idleSockets;
    if (!first!.closed) await once(first!, 'close');
  }

  closeAll(): void {
    for (const client of this.clients) client.close();
    for (const proxy of this.proxies) proxy.close();
    for (const socket of this.idleSockets) socket.destroy();
  }

  private async openIdleSocket(port: number): Promise<Socket> {
    const socket = connect(port, HOST);
    this.idleSockets.push(socket);
    socket.on('error', () => undefined);
    await once(socket, 'connect');
    return socket;
  }

  private client(port: number): EtcdClient {
    const client = new EtcdClient({ endpoints: [`${HOST}:${port}`], timeoutMs: TIMEOUT_MS });
    this.clients.push(client);
    return client;
  }

  private async openProxy(port: number, bytes: number): Promise<number> {
    const proxy = await ChunkingProxy.open(port, bytes);
    this.proxies.push(proxy);
    return proxy.port;
  }
}

function httpResponseOf(port: number, method: string, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = httpRequest({ host: HOST, port, method, path, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (part: string) => (text += part));
      response.on('end', () => resolve(text));
    });
    request.setTimeout(TIMEOUT_MS, () => request.destroy(new Error('no HTTP response')));
    request.on('error', reject).end();
  });
}

async function withinTimeout<T>(label: string, ended: Promise<T>): Promise<void> {
  const timer = new AbortController();
  const limit = pause(CLOSE_LIMIT_MS, 'late', { signal: timer.signal }).catch(() => 'ended');
  const first = await Promise.race([ended.then(() => 'ended'), limit]);
  timer.abort();
  assertTrue(first === 'ended', `${label} took more than ${CLOSE_LIMIT_MS} ms`);
}
