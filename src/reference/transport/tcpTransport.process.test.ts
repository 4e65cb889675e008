/** Tests the transport over loopback sockets. Tests wait for events instead of sleeping. */
import { NodeRuntime } from '../../base/runtime/nodeRuntime';
import type { Timer } from '../../base/runtime/runtime';
import { encodePeerMessage } from './codec';
import { frameHeader } from './frames';
import { encodeHello } from './handshake';
import {
  chunk,
  closeAll,
  entry,
  framed,
  TcpTestMember,
  startPair,
  raft,
  startMember,
  startRawServer,
  sendRaw,
} from './testing/tcpMember';
import type { PeerMessage } from './transport';

/** A runtime that can wait for a number of timers to be started, to count pings. */
class CountingRuntime extends NodeRuntime {
  private timers = 0;
  private waiting: { count: number; resolve: () => void } | undefined;

  override after(delayMs: number, run: () => void): Timer {
    this.timers++;
    if (this.waiting && this.timers >= this.waiting.count) this.waiting.resolve();
    return super.after(delayMs, run);
  }

  untilTimers(count: number): Promise<void> {
    return new Promise((resolve) => {
      this.waiting = { count: this.timers + count, resolve };
    });
  }
}

afterEach(closeAll);

describe('two members connected by the TCP transport', () => {
  test('exchange messages of every size in order', async () => {
    const [first, second] = await startPair();
    const sent = [
      raft(1, 2),
      raft(1, 2, 5, [entry(1, 0), entry(2, 100), entry(3, 1_500_000)]),
      chunk(1, 2, 1_000_000),
    ];
    for (let i = 0; i < 200; i++) sent.push(raft(1, 2, i));
    for (const message of sent) first.transport.send(2, message);
    second.transport.send(1, raft(2, 1, 7));
    await second.until(() => second.received.length === sent.length);
    await first.until(() => first.received.length === 1);
    // Raft messages are sent before the snapshot chunk that was queued among them.
    const expected = sent.filter(({ kind }) => kind === 'raft').concat(sent[2]!);
    const bytesOf = (messages: readonly PeerMessage[]): Buffer =>
      Buffer.concat(messages.flatMap((message) => encodePeerMessage(message)));
    const actual = second.received.filter(({ kind }) => kind === 'raft');
    actual.push(...second.received.filter(({ kind }) => kind !== 'raft'));
    expect(bytesOf(actual).equals(bytesOf(expected))).toBe(true);
    expect(first.received).toEqual([raft(2, 1, 7)]);
    expect(first.unreachable.concat(second.unreachable)).toEqual([]);
  });

  test('count sent and received bytes, and keep the counts after a disconnect', async () => {
    const [first, second] = await startPair();
    first.transport.send(2, raft(1, 2, 1, [entry(1, 5000)]));
    await second.until(() => second.received.length === 1);
    const [sent] = first.transport.traffic();
    const [received] = second.transport.traffic();
    expect(sent).toMatchObject({ id: 2, isConnected: true });
    expect(received!.receivedBytes).toBeGreaterThan(5000);
    expect(sent!.sentBytes).toBeGreaterThan(received!.receivedBytes);
    second.transport.close();
    await first.until(() => first.unreachable.includes(2));
    expect(first.transport.traffic()).toMatchObject([{ isConnected: false }]);
    expect(first.transport.traffic()[0]!.sentBytes).toBeGreaterThanOrEqual(sent!.sentBytes);
  });

  test('reconnect after one of them restarts', async () => {
    const [first, second] = await startPair();
    const { port } = second.transport;
    second.transport.close();
    await second.transport.closed();
    await first.until(() => first.unreachable.includes(2));
    expect(first.transport.isConnected(2)).toBe(false);
    first.lines.length = 0;
    const restarted = await startMember(2, { listen: { host: '127.0.0.1', port } });
    await first.untilLine('connected to member 2');
    first.transport.send(2, raft(1, 2, 3));
    await restarted.until(() => restarted.received.length === 1);
  });

  test('reconnect when one of them moves to another address', async () => {
    const [first] = await startPair();
    const moved = await startMember(2);
    first.lines.length = 0;
    first.transport.setPeer(moved.addressOf());
    await first.untilLine('connected to member 2');
    first.transport.send(2, raft(1, 2, 4));
    await moved.until(() => moved.received.length === 1);
  });
});

describe('the sending side of the TCP transport', () => {
  test('reports an unknown peer as unreachable once per event loop turn', async () => {
    const first = await startMember(1);
    for (let i = 0; i < 5; i++) first.transport.send(9, raft(1, 9));
    await first.until(() => first.unreachable.length > 0);
    expect(first.unreachable).toEqual([9]);
  });

  test('drops messages that exceed the Raft or snapshot queue limit', async () => {
    const limits = { raftQueueBytesMax: 3_000_000, snapshotQueueBytesMax: 1_000_000 };
    const [first, second] = await startPair(limits);
    for (let i = 1; i <= 5; i++) first.transport.send(2, raft(1, 2, i, [entry(i, 1_000_000)]));
    for (let i = 0; i < 5; i++) first.transport.send(2, chunk(1, 2, 400_000));
    expect(first.transport.queuedBytes).toBeLessThanOrEqual(4_000_000);
    await first.until(() => first.unreachable.length > 0);
    await second.until(() => second.received.length === 4);
    const kinds = second.received.map(({ kind }) => kind);
    expect(kinds).toEqual(['raft', 'raft', 'snapshotChunk', 'snapshotChunk']);
    first.transport.send(2, raft(1, 2, 9));
    await second.until(() => second.received.length === 5);
  });

  test('drops and reports an oversized message without breaking the connection', async () => {
    const [first, second] = await startPair({ frameBytesMax: 10_000 });
    first.transport.send(2, raft(1, 2, 1, [entry(1, 20_000)]));
    first.transport.send(2, raft(1, 2, 2));
    await first.untilLine('at most 10000');
    await second.until(() => second.received.length === 1);
    await first.until(() => first.unreachable.length > 0);
    expect(first.unreachable).toEqual([2]);
  });

  test('disconnects from a peer that accepts the connection but sends nothing', async () => {
    const port = await startRawServer(() => undefined);
    const peers = [{ id: 2, host: '127.0.0.1', port }];
    const first = await startMember(1, { peers, idleTimeoutMs: 30 });
    await first.untilLine('no response');
    await first.until(() => first.unreachable.includes(2));
  });

  test('disconnects from a peer that stops sending after the handshake', async () => {
    const reply = framed(Uint8Array.of(0x31, 0x50, 0x43, 0x52, 0));
    const port = await startRawServer((socket) => socket.once('data', () => socket.write(reply)));
    const peers = [{ id: 2, host: '127.0.0.1', port }];
    const first = await startMember(1, { peers, idleTimeoutMs: 30 });
    await first.untilLine('connected to member 2');
    await first.untilLine('no response for 30 ms');
  });

  test('keeps an idle connection alive with pings', async () => {
    const runtime = new CountingRuntime();
    // The default timeout is far longer than a busy machine may leave this process waiting.
    const [first, second] = await startPair({ runtime });
    // Both members ping on this runtime, three times per idle timeout.
    await runtime.untilTimers(12);
    first.transport.send(2, raft(1, 2, 8));
    await second.until(() => second.received.length === 1);
    expect(first.lines.filter((line) => line.includes('no connection'))).toEqual([]);
    expect(second.lines.filter((line) => line.includes('closing the connection'))).toEqual([]);
  });
});

describe('the listening side of the TCP transport', () => {
  test('fails to start with a clear error if its port is in use', async () => {
    const first = await startMember(1);
    const other = new TcpTestMember(2, {
      listen: { host: '127.0.0.1', port: first.transport.port },
    });
    await expect(other.transport.start()).rejects.toThrow(
      `member 2 cannot listen on 127.0.0.1:${first.transport.port}: the port is in use`,
    );
    other.transport.close();
    await other.transport.closed();
  });

  test('rejects a member of another cluster, and both sides log the reason', async () => {
    const first = await startMember(1);
    const other = await startMember(2, { clusterId: 'red', peers: [first.addressOf()] });
    await other.untilLine('handshake rejected: this is cluster blue, not red');
    await first.untilLine('rejected member 2');
    other.transport.send(1, raft(2, 1));
    await other.until(() => other.unreachable.length > 0);
    expect(first.received).toEqual([]);
  });

  test('rejects a connection meant for another member', async () => {
    const first = await startMember(1);
    const peers = [{ ...first.addressOf(), id: 3 }];
    const second = await startMember(2, { peers });
    await second.untilLine('this is member 1, not 3');
  });

  test('closes connections that send garbage, oversized frames or corrupt messages', async () => {
    const first = await startMember(1);
    const { port } = first.transport;
    const hello = encodeHello({ clusterId: 'blue', from: 2, to: 1, endpoints: [] });
    const damaged = Buffer.concat(encodePeerMessage(raft(2, 1, 5)));
    damaged[8]! ^= 1;
    await sendRaw(port, Buffer.from('GET / HTTP/1.1\r\n\r\n'));
    await sendRaw(port, framed(new Uint8Array(20)));
    await sendRaw(port, Buffer.concat([framed(hello), frameHeader(0x7fffffff)]));
    await sendRaw(port, framed(hello, damaged));
    expect(first.lines.filter((line) => line.includes('closing the connection'))).toHaveLength(4);
    expect(first.received).toEqual([]);
  });

  test('drops messages whose sender id differs from the id in the handshake', async () => {
    const first = await startMember(1);
    const hello = encodeHello({ clusterId: 'blue', from: 2, to: 1, endpoints: [] });
    const forged = Buffer.concat(encodePeerMessage(raft(3, 1)));
    const genuine = Buffer.concat(encodePeerMessage(raft(2, 1)));
    void sendRaw(first.transport.port, framed(hello, forged, genuine));
    await first.until(() => first.received.length === 1);
    expect(first.received).toEqual([raft(2, 1)]);
    expect(first.lines.join()).toContain('it claims to be from 3 to 1');
  });

  test('closes connections above the connection limit, and those that send nothing', async () => {
    const first = await startMember(1, { connectionsMax: 1, idleTimeoutMs: 40 });
    const disconnects = [0, 1, 2].map(() => sendRaw(first.transport.port, new Uint8Array(0)));
    await Promise.all(disconnects);
    expect(first.received).toEqual([]);
  });

  test('drops its queues and disconnects from its peers when it is closed', async () => {
    const [first, second] = await startPair();
    first.transport.send(2, raft(1, 2, 1, [entry(1, 1_000_000)]));
    first.transport.close();
    first.transport.close();
    await first.transport.closed();
    expect(first.transport.queuedBytes).toBe(0);
    first.transport.send(2, raft(1, 2));
    await second.until(() => second.unreachable.includes(1));
    second.transport.removePeer(1, [2]);
    expect(second.transport.isConnected(1)).toBe(false);
  });
});
