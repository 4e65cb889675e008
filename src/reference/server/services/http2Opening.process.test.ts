import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { setImmediate } from 'node:timers/promises';
import fc from 'fast-check';
import { collectGarbage } from '../../../base/runtime/collectGarbage';
import { startGrpcServer } from './grpcServer';
import { Http2Opening } from './http2Opening';
import { SoloBackend } from './testing/soloBackend';

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

function frame(type: number, flags: number, payload: readonly number[] = []): Buffer {
  return Buffer.from([
    0,
    payload.length >> 8,
    payload.length & 255,
    type,
    flags,
    0,
    0,
    0,
    0,
    ...payload,
  ]);
}

const text = (value: string): number[] => [value.length, ...Buffer.from(value)];
const settings = frame(4, 0, [0, 3, 0, 0, 0, 100]);
const acknowledgement = frame(4, 1);
const URL = 'http://127.0.0.1:2379';
/** An HPACK block: POST, a table size update, a literal header, the authority, another header. */
const block = (authority: string): number[] => [
  0x83,
  0x3f,
  0xe1,
  0x1f,
  0x40,
  ...text('te'),
  ...text('trailers'),
  0x41,
  ...text(authority),
  0x0f,
  0x0d,
  ...text('7'),
];
const request = frame(1, 4, block(URL));
const rewritten = frame(1, 4, block('m'));

/** Feeds the chunks to an `Http2Opening`; returns its bytes for the server and for the client. */
function feedAll(chunks: readonly Buffer[]): { handOver: Buffer | undefined; reply: Buffer } {
  const opening = new Http2Opening();
  const replies: Buffer[] = [];
  let handOver: Buffer | undefined;
  for (const chunk of chunks) {
    // Bytes after the hand-over go directly to the gRPC server.
    if (handOver !== undefined) handOver = Buffer.concat([handOver, chunk]);
    else {
      const step = opening.feed(chunk);
      replies.push(step.reply);
      handOver = step.handOver;
    }
  }
  return { handOver, reply: Buffer.concat(replies) };
}

describe('Http2Opening, which rewrites the :authority of the first request', () => {
  it.each([
    ['before', [preface, settings, acknowledgement, request]],
    ['after', [preface, settings, request, acknowledgement]],
  ])('rewrites it whether the SETTINGS ack comes before or after: %s', (_, frames) => {
    const expected = Buffer.concat([preface, settings, rewritten]);
    const allBytes = Buffer.concat(frames);
    for (let at = 0; at <= allBytes.length; at++) {
      const { handOver, reply } = feedAll([allBytes.subarray(0, at), allBytes.subarray(at)]);
      expect(handOver).toEqual(expected);
      expect(reply).toHaveLength(0);
    }
    const laterBytes = Buffer.from('more');
    expect(feedAll([allBytes, laterBytes]).handOver).toEqual(Buffer.concat([expected, laterBytes]));
  });

  it('waits for both a request and a SETTINGS ack, and replies to pings', () => {
    expect(feedAll([preface, settings, acknowledgement]).handOver).toBeUndefined();
    expect(feedAll([preface, settings, request]).handOver).toBeUndefined();
    const ping = [1, 2, 3, 4, 5, 6, 7, 8];
    const { reply, handOver } = feedAll([preface, settings, frame(6, 0, ping)]);
    expect(reply).toEqual(frame(6, 1, ping));
    expect(handOver).toBeUndefined();
  });

  it('also rewrites frames with padding or priority, and skips those without :authority', () => {
    const begin = [preface, settings, acknowledgement];
    const padded = (authority: string) =>
      frame(1, 0x2c, [2, 0, 0, 0, 0, 9, ...block(authority), 0, 0]);
    const rewrite = (allBytes: Buffer) =>
      feedAll([...begin, allBytes]).handOver!.subarray(preface.length + settings.length);
    expect(rewrite(padded(URL))).toEqual(padded('m'));
    const noAuthority = frame(1, 4, [0x83, 0x86]);
    expect(rewrite(noAuthority)).toEqual(noAuthority);
    const truncated = frame(1, 4, [0x41, 0x7f]);
    expect(rewrite(truncated)).toEqual(truncated);
  });

  it("never makes the client's header block longer", () => {
    const begin = [preface, settings, acknowledgement];
    for (const authority of ['a', 'a:1', 'etcd', URL]) {
      const { handOver } = feedAll([...begin, frame(1, 4, block(authority))]);
      expect(handOver!.length).toBeLessThanOrEqual(
        preface.length + settings.length + 9 + block(authority).length,
      );
    }
    // An empty `:authority` is shorter than the replacement, so it must stay unchanged.
    const empty = frame(1, 4, block(''));
    expect(feedAll([...begin, empty]).handOver).toEqual(Buffer.concat([preface, settings, empty]));
  });

  it('passes oversized frames and frame floods on, for the gRPC server to reject', () => {
    const hugeFrame = Buffer.from([0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0]);
    expect(feedAll([preface, hugeFrame]).handOver).toEqual(Buffer.concat([preface, hugeFrame]));
    const flood = Array.from({ length: 20 }, () => frame(0, 0, new Array<number>(8_000).fill(0)));
    expect(feedAll([preface, ...flood]).handOver).toBeDefined();
  });

  it('never throws on arbitrary bytes', () => {
    fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 60 })), (chunks) => {
        feedAll([preface, settings, acknowledgement, ...chunks.map((bytes) => Buffer.from(bytes))]);
        const blocks = chunks.map((bytes) => frame(1, 4, [...bytes]));
        feedAll([preface, settings, acknowledgement, ...blocks]);
      }),
    );
  });

  it('is freed with its frames while its connection stays open', async () => {
    const feed = jest.spyOn(Http2Opening.prototype, 'feed');
    const server = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
    const session = connect(`http://127.0.0.1:${server.port}`);
    try {
      await once(session.request({ ':path': '/' }).resume(), 'response');
      const opening = new WeakRef(feed.mock.contexts[0]);
      feed.mockRestore();
      // A new weak reference keeps its target until the current job has ended.
      await setImmediate();
      collectGarbage();
      expect(opening.deref()).toBeUndefined();
    } finally {
      session.destroy();
      await server.close();
    }
  });

  it('accepts a URL as the authority, as sent by etcdctl 3.4', async () => {
    const server = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
    const session = connect(`http://127.0.0.1:${server.port}`);
    const call = (path: string) =>
      new Promise<unknown>((resolve, reject) => {
        const stream = session.request({
          ':method': 'POST',
          ':path': path,
          ':authority': URL,
          'content-type': 'application/grpc',
          te: 'trailers',
        });
        stream.on('error', reject);
        stream.on('response', (headers) => resolve(headers[constants.HTTP2_HEADER_STATUS]));
        stream.resume();
        stream.end(Buffer.alloc(5));
      });
    expect(await call('/etcdserverpb.Maintenance/Status')).toBe(200);
    session.close();
    await server.close();
  });
});
