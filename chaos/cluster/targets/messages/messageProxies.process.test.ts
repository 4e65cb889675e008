import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';

import fc from 'fast-check';

import { encodeFrame } from '../../../../src/reference/transport/codec';
import { frameHeader } from '../../../../src/reference/transport/frames';
import { encodeHello } from '../../../../src/reference/transport/handshake';
import { messageKinds, type MessageFields, type RaftMessage } from '../intercepted';
import { waitFor } from '../../../time/wait';
import { decodeEtcdMessage } from './etcdProtocol';
import { FrameSplitter } from './frames';
import { MessageProxies } from './messageProxies';
import { decodeReferenceFrame } from './referenceProtocol';

const numbers = fc.oneof(fc.nat(3), fc.maxSafeNat());
const messageFields = fc.record({
  kind: fc.constantFrom(...messageKinds),
  from: fc.integer({ min: 1 }),
  to: fc.integer({ min: 1 }),
  term: numbers,
  logTerm: numbers,
  index: numbers,
  commit: numbers,
  isRejection: fc.boolean(),
});

function referenceFrame({ kind, isRejection, ...fields }: MessageFields<number>): Buffer {
  const rest = { entries: [], rejectHint: 5, context: 6, transfer: false, snapshot: undefined };
  const message = { type: kind, reject: isRejection, ...fields, ...rest };
  return Buffer.concat(encodeFrame({ kind: 'raft', message }, () => 0));
}

it("the proxy reads what the reference store's encoder writes", () => {
  fc.assert(
    fc.property(messageFields, (fields) => {
      const ids = { from: BigInt(fields.from), to: BigInt(fields.to) };
      expect(decodeReferenceFrame(referenceFrame(fields))).toEqual({ ...fields, ...ids });
    }),
  );
});

it("the proxy reads etcd's messages, and passes its keep-alives unread", () => {
  // An append from the largest id to member 2, with one entry between the index and the commit.
  const append = Buffer.from('0803100218ffffffffffffffffff012007280630ac023a02080040ab02', 'hex');
  expect(decodeEtcdMessage(append)).toEqual({
    kind: 'append',
    from: 2n ** 64n - 1n,
    to: 2n,
    term: 7,
    logTerm: 6,
    index: 300,
    commit: 299,
    isRejection: false,
  });
  expect(decodeEtcdMessage(Buffer.from('080810001800', 'hex'))).toBeUndefined();
});

it('no input makes a decoder throw', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      expect(() => decodeEtcdMessage(Buffer.from(bytes))).not.toThrow();
      const header = Buffer.from('00000000000000000100', 'hex');
      expect(() => decodeReferenceFrame(Buffer.concat([header, bytes]))).not.toThrow();
    }),
  );
});

it('frames are the same however the stream is cut into chunks', () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 40 }));
  fc.assert(
    fc.property(bodies, fc.integer({ min: 1, max: 50 }), (contents, chunkBytes) => {
      const frames = contents.map((body) => Buffer.concat([Buffer.of(0, body.length), body]));
      const seen: Buffer[] = [];
      const format = { headerBytes: 2, bodyBytes: (header: Buffer) => header.readUInt16BE() };
      const splitter = new FrameSplitter(format, (frame) => void seen.push(frame));
      const stream = Buffer.concat(frames);
      for (let at = 0; at < stream.length; at += chunkBytes)
        splitter.write(stream.subarray(at, at + chunkBytes));
      expect(seen).toEqual(frames);
    }),
  );
});

it('a receiver gets the bytes of exactly the messages that were delivered', async () => {
  const received: Buffer[] = [];
  const member = createServer((socket) => {
    socket
      .once('data', () => socket.write('accepted'))
      .on('data', (chunk: Buffer) => received.push(chunk));
  });
  await once(member.listen(0, '127.0.0.1'), 'listening');
  const proxies = new MessageProxies();
  const port = await proxies.listen((member.address() as AddressInfo).port);
  const held: RaftMessage[] = [];
  const names = new Map([1n, 2n].map((id) => [id, `m${id}`]));
  proxies.intercept(names, (message) => {
    if (message.kind === 'heartbeat') message.deliver();
    else held.push(message);
  });
  const base = { from: 1, to: 2, term: 3, logTerm: 0, index: 0, commit: 0, isRejection: false };
  const [vote, append, heartbeat] = (['vote', 'append', 'heartbeat'] as const).map((kind) =>
    referenceFrame({ kind, ...base }),
  );
  const greeting = encodeHello({ clusterId: 'c', from: 1, to: 2, endpoints: [] });
  const hello = Buffer.concat([frameHeader(greeting.length), greeting]);
  const sender = connect(port, '127.0.0.1').on('error', () => undefined);
  const wait = { what: 'the messages', limitMs: 20_000 };
  try {
    sender.write(Buffer.concat([hello, vote!, append!, heartbeat!]));
    await waitFor(() => held.length === 2 || undefined, wait);
    expect(held).toMatchObject([{ kind: 'vote', from: 'm1', to: 'm2' }, { kind: 'append' }]);
    held[0]!.deliver();
    held[0]!.deliver();
    const expected = Buffer.concat([hello, heartbeat!, vote!, vote!]);
    await waitFor(() => Buffer.concat(received).length >= expected.length || undefined, wait);
    expect(Buffer.concat(received)).toEqual(expected);
  } finally {
    sender.destroy();
    proxies.close();
    member.close();
  }
});
