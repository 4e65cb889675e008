/**
 * A proxy for etcd's peer protocol, which is HTTP/1.1.
 *
 * A member pulls a long-lived stream of messages from each peer. While that stream is down, the
 * peer posts single messages instead. All other requests, snapshots included, pass unread.
 */
import {
  createServer,
  request as httpRequest,
  type Server,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import { pipeline } from 'node:stream';

import type { MessageKind } from '../intercepted';
import { FrameSplitter, VarintReader, type MessageRouter, type WireMessage } from './frames';

/** The values of `MessageType` in raft.proto. */
const kindsByNumber: Readonly<Record<number, MessageKind>> = {
  2: 'propose',
  3: 'append',
  4: 'appendResponse',
  5: 'vote',
  6: 'voteResponse',
  8: 'heartbeat',
  9: 'heartbeatResponse',
  15: 'readIndex',
  16: 'readIndexResponse',
  17: 'preVote',
  18: 'preVoteResponse',
};
/** The field numbers of `Message` in raft.proto. */
const fields = { type: 1, to: 2, from: 3, term: 4, logTerm: 5, index: 6, commit: 8, reject: 10 };
const LENGTH_DELIMITED = 2;
const HEADER_BYTES = 8;
const LINK_HEARTBEAT = '\0';
const frameFormat = {
  headerBytes: HEADER_BYTES,
  bodyBytes: (header: Buffer) => Number(header.readBigUInt64BE()),
};

/** Decodes a message. Returns undefined for a keep-alive, and for kinds that always pass. */
export function decodeEtcdMessage(bytes: Buffer): WireMessage | undefined {
  const values = new Map<number, bigint>();
  for (const reader = new VarintReader(bytes); !reader.isAtEnd;) {
    const tag = Number(reader.next());
    const value = reader.next();
    if ((tag & 7) === LENGTH_DELIMITED) reader.position += Number(value);
    else values.set(tag >> 3, value);
  }
  const field = (name: keyof typeof fields): bigint => values.get(fields[name]) ?? 0n;
  const kind = kindsByNumber[Number(field('type'))];
  if (kind === undefined || field('from') === 0n) return undefined;
  return {
    kind,
    from: field('from'),
    to: field('to'),
    term: Number(field('term')),
    logTerm: Number(field('logTerm')),
    index: Number(field('index')),
    commit: Number(field('commit')),
    isRejection: field('reject') !== 0n,
  };
}

/** Returns a server that forwards to the member at `port`. It is handed its connections. */
export function etcdProxy(port: number, router: MessageRouter): Server {
  return createServer((request, response) => {
    const { url = '' } = request;
    // The encoding of this stream depends on its earlier messages, so none of them could be held
    // back. While it is not forwarded, etcd sends its appends on the general stream.
    if (url.startsWith('/raft/stream/msgapp')) keepIdle(request, response);
    else if (url === '/raft') void routePosted(port, request, response, router);
    else request.pipe(forward(port, request, response, router));
  });
}

/** If a stream timed out, etcd would count its peer as disconnected and refuse to add members. */
function keepIdle({ headers }: IncomingMessage, response: ServerResponse): void {
  response.writeHead(200, { 'x-server-version': headers['x-server-version'] ?? '' });
  const timer = setInterval(() => response.write(LINK_HEARTBEAT), 1_000);
  response.on('close', () => clearInterval(timer));
}

async function routePosted(
  port: number,
  request: IncomingMessage,
  response: ServerResponse,
  router: MessageRouter,
): Promise<void> {
  const chunks = (await request.toArray().catch(() => undefined)) as Buffer[] | undefined;
  if (chunks === undefined) return;
  const body = Buffer.concat(chunks);
  const message = decodeEtcdMessage(body);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeBigUInt64BE(BigInt(body.length));
  let hasPassed = message === undefined;
  if (message) router.route(message, Buffer.concat([header, body]), () => (hasPassed = true));
  if (hasPassed) forward(port, request, response, router).end(body);
  else response.writeHead(204).end();
}

function forward(
  port: number,
  { url: path = '', method, headers }: IncomingMessage,
  response: ServerResponse,
  router: MessageRouter,
): NodeJS.WritableStream & { end(body: Buffer): void } {
  const options = { host: '127.0.0.1', port, path, method, headers, agent: false };
  const onward = httpRequest(options, (reply) => {
    response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
    const [from, to] = ['x-raft-to', 'x-server-from'].map((name) => memberId(headers[name]));
    const isStream = path.startsWith('/raft/stream/message/') && reply.statusCode === 200;
    if (!isStream || from === undefined || to === undefined) {
      pipeline(reply, response, () => undefined);
      return;
    }
    const splitter: FrameSplitter = new FrameSplitter(frameFormat, (frame) => {
      const message = decodeEtcdMessage(frame.subarray(HEADER_BYTES));
      if (message) router.route(message, frame, () => splitter.forward(frame));
      else splitter.forward(frame);
    });
    pipeline(reply, splitter, response, () => undefined);
    router.open(from, to, splitter);
  });
  onward.setNoDelay(true);
  onward.on('error', () => response.destroy());
  response.on('close', () => onward.destroy());
  return onward;
}

function memberId(header: unknown): bigint | undefined {
  const isHex = typeof header === 'string' && /^[\da-f]+$/.test(header);
  return isHex ? BigInt(`0x${header}`) : undefined;
}
