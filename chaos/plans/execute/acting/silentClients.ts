/** Clients that stop: in the middle of a request, or before they read the responses of a stream. */
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { bareHost } from '../../../../src/base/helpers/hosts';
import { toBuffer, type TlsOptions } from '../../../../src/etcd/client';
import { watchCreateRequest } from '../../../../src/etcd/client/watchStream';
import { prefixEnd } from '../../../../src/history';
import { streamingRpcs, type StreamingRpc } from '../../calls/rpcs';

export interface Visit {
  readonly url: string;
  readonly tls: TlsOptions | undefined;
  readonly token: string | undefined;
  /** Whether the client is an API server, whose watches require a leader. */
  readonly isKubernetes: boolean;
  /** The prefix of the keys that the streams ask for, and the revision at which they begin. */
  readonly prefix: string;
  readonly revision: number;
}

/** A stream that responds once to each request needs so many of them to fill a buffer. */
const REPEATS = 3_000;
const FRAME_HEAD_BYTES = 5;
const HALF_PREFACE = 'PRI * HTTP/2.0\r\n';
const HALF_POST = 'POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 99\r\n\r\n{';

/** Connects such a client. Disposing of it closes its connection. */
export function silentClient(name: string, visit: Visit): Disposable {
  const socket = socketTo(visit, name === 'gateway' ? 'http/1.1' : 'h2');
  const rpc = streamingRpcs.get(name);
  if (rpc !== undefined) {
    const frame = frameOf(rpc, visit);
    const isRepeated = rpc.requestStream && name !== 'watch';
    const body = Buffer.concat(Array<Buffer>(isRepeated ? REPEATS : 1).fill(frame));
    call(socket, visit, rpc.path, body, !rpc.requestStream);
  } else if (name === 'request') {
    const frame = frameOf(streamingRpcs.get('rangeStream')!, visit);
    call(socket, visit, '/etcdserverpb.KV/Range', frame.subarray(0, -1), false);
  } else socket.write(name === 'gateway' ? HALF_POST : HALF_PREFACE);
  return { [Symbol.dispose]: () => void socket.destroy() };
}

function socketTo({ url, tls }: Visit, protocol: string): Socket {
  const { hostname, port, protocol: scheme } = new URL(url);
  const address = { host: bareHost(hostname), port: Number(port) };
  const { rootCerts: ca, privateKey: key, certChain: cert, serverName: servername } = tls ?? {};
  const socket =
    scheme === 'https:'
      ? connectTls({ ...address, ca, key, cert, servername, ALPNProtocols: [protocol] })
      : connect(address);
  // The member is free to drop such a client.
  return socket.on('error', () => undefined);
}

/** Fills in each field by which a request of the schema asks for data. */
function frameOf(rpc: StreamingRpc, { prefix, revision }: Visit): Buffer {
  const range = { key: prefix, end: prefixEnd(prefix) };
  const watch = watchCreateRequest({ ...range, revision, prevKv: true });
  const request = {
    ...rpc.requestDeserialize(Buffer.alloc(0)),
    key: watch.key,
    rangeEnd: watch.rangeEnd,
    // The candidates of an election are the keys in the folder with its name.
    name: toBuffer(prefix.slice(0, -1)),
    requestUnion: { $case: 'createRequest', value: watch },
  };
  const message = rpc.requestSerialize(request as never);
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** A window of no bytes is what a server sees of a reader whose own buffers are full. */
function call(socket: Socket, visit: Visit, path: string, body: Buffer, isWhole: boolean): void {
  const settings = { initialWindowSize: 0 };
  const session = connectHttp2(visit.url, { createConnection: () => socket, settings });
  const stream = session
    .on('error', () => undefined)
    .request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(visit.isKubernetes && path === streamingRpcs.get('watch')!.path && { hasleader: 'true' }),
      ...(visit.token !== undefined && { token: visit.token }),
    });
  stream.on('error', () => undefined).pause();
  if (isWhole) stream.end(body);
  else stream.write(body);
}
