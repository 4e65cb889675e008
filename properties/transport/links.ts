/**
 * Connects three members over a network that breaks, blackholes and slows connections. Members
 * restart, addresses are dead or wrong, and member 1 does not know member 3. Only sent messages may
 * arrive, once and in order, and every link must recover when the network heals.
 */
import fc from 'fast-check';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { frameHeader, pingFrame } from '../../src/reference/transport/frames';
import { encodeQuery } from '../../src/reference/transport/handshake';
import type { PeerAddress, PeerEndpoint } from '../../src/reference/transport/peerEndpoint';
import { TcpTransport } from '../../src/reference/transport/tcpTransport';
import { MemoryNetwork } from '../../src/reference/transport/testing/memoryNetwork';
import { chunk, entry, raft } from '../../src/reference/transport/testing/tcpMember';
import type { PeerMessage } from '../../src/reference/transport/transport';
import { assertTrue, assertSame } from '../checks/assertions';
import { weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';

const claim = {
  check: 'links',
  sentence: 'Messages arrive once and in order, and links recover as soon as they can.',
};
const RUNS = 1;
const ids = [1, 2, 3] as const;
const IDLE_MS = 600;
const RECONNECT_MS = 20;
const RECONNECT_MAX_MS = 400;
const CONNECTIONS_MAX = 8;
/** Long enough to detect a silent connection and to dial every address of a peer. */
const RECOVERY_MS = 3000;
/** Long enough for both ends of a connection to notice that it closed. */
const CLOSE_DELAY_MS = 300;
/** Long enough for the hello and welcome round trip, even in fragments. */
const HANDSHAKE_MS = 150;
/** Bytes that a slow link transfers every few milliseconds. */
const SLOW_BYTES_PER_STEP = 2_500;
const STEP_MS = 20;
const HEARTBEAT_MS = 60;
/** Enough disconnects for the reconnect backoff to reach its maximum. */
const DISCONNECTS = 6;
const CHUNK_BYTES = 200 * 1024;
const CHUNKS = 6;
const FRAME_BYTES_MAX = CHUNK_BYTES + 1024;
/** Number of small messages that together exceed a socket's write buffer. */
const SMALL_MESSAGES = 600;
const SMALL_BYTES = 1000;

const member = fc.constantFrom(...ids);
const actions = fc.oneof(
  weighted(8, 'send', {
    from: member,
    to: member,
    bytes: fc.constantFrom(0, 0, 10, 5_000, CHUNK_BYTES),
  }),
  weighted(4, 'pass', { ms: fc.nat(300) }),
  weighted(3, 'disturb', { isSilent: fc.boolean() }),
  weighted(1, 'restart', { id: member }),
  weighted(3, 'query', { id: member }),
);

const inputs = fc.record({
  list: fc.array(actions, { maxLength: 40, size: 'max' }),
  /** For each member, which of its two addresses is unreachable (0 or 1), or 2 for neither. */
  dead: fc.tuple(fc.nat(2), fc.nat(2), fc.nat(2)),
  bytesPerStep: fc.constantFrom(Infinity, Infinity, SLOW_BYTES_PER_STEP),
  /** Whether member 1 is misconfigured: its address for member 2 leads to member 3. */
  isMixedUp: fc.boolean(),
});

type Input = ValueOf<typeof inputs>;

export const checkLinks = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  const harness = new LinkHarness(input);
  for (const action of input.list) harness.act(action);
  harness.breakWhileBusy();
  harness.healNetwork();
  harness.blackholeConnections();
  harness.reconnect();
  harness.queryFromNonMembers();
  harness.sendSnapshot();
  harness.sendMany();
  harness.sendInvalidMessages();
  harness.remove();
  harness.close();
}

const endpointsOf = (id: number): readonly PeerEndpoint[] => [
  { host: `m${id}`, port: 1 },
  { host: `m${id}`, port: 2 },
];

class LinkHarness {
  private readonly runtime = new TestRuntime();
  private readonly network = new MemoryNetwork(this.runtime);
  private readonly members = new Map<number, TcpTransport>();
  /** Sequence number of the last message on each link. Snapshot chunks are counted separately. */
  private readonly arrived = new Map<string, number>();
  private readonly unreachable = new Set<string>();
  private sentCount = 0;
  private received = 0;
  private responses = 0;
  /** Members that were notified of their removal. */
  private readonly removed: number[] = [];

  constructor(private readonly input: Input) {
    input.dead.forEach((port, i) => this.network.dead.add(`m${ids[i]}:${port + 1}`));
    this.network.bytesPerStep = input.bytesPerStep;
    for (const id of ids) this.start(id);
  }

  act(action: Input['list'][number]): void {
    switch (action.do) {
      case 'send':
        if (action.from !== action.to) this.send(action.from, action.to, action.bytes);
        return;
      case 'pass':
        for (let ms = 0; ms < action.ms; ms += STEP_MS) {
          this.runtime.advance(STEP_MS);
          this.checkPeerIdentities();
        }
        return;
      case 'disturb':
        return this.network.disturb((count) => this.runtime.random(count), action.isSilent);
      case 'restart':
        this.members.get(action.id)!.close();
        return this.start(action.id);
      case 'query':
        return this.sendQuery(action.id);
    }
  }

  /** Breaks a link with queued messages, which must be dropped and no longer counted. */
  breakWhileBusy(): void {
    this.network.bytesPerStep = SLOW_BYTES_PER_STEP;
    for (let i = 0; i < 4; i++) this.send(2, 3, CHUNK_BYTES);
    this.network.cut();
  }

  /** Heals the network, then checks that all members are connected and all queues are empty. */
  healNetwork(): void {
    this.network.bytesPerStep = Infinity;
    this.runtime.advance(RECOVERY_MS);
    this.checkAllLinks();
    for (const [id, { queuedBytes }] of this.members) {
      // Each link may have one ping queued.
      const isIdle = queuedBytes <= (ids.length - 1) * pingFrame.length;
      assertTrue(isIdle, `${queuedBytes} bytes are still queued on idle member ${id}`);
    }
  }

  /** Sends heartbeats on blackholed connections, which the OS keeps accepting writes for. */
  blackholeConnections(): void {
    const [secondsBefore, responsesBefore] = this.roundTrips();
    this.network.silence();
    for (let ms = 0; ms < RECOVERY_MS; ms += HEARTBEAT_MS) {
      for (const from of ids) for (const to of ids) if (from !== to) this.send(from, to, 0);
      this.runtime.advance(HEARTBEAT_MS);
    }
    this.checkAllLinks();
    const [seconds, responses] = this.roundTrips();
    const meanMs = (1000 * (seconds - secondsBefore)) / (responses - responsesBefore);
    assertTrue(meanMs < HANDSHAKE_MS, `new connections report a round-trip time of ${meanMs} ms`);
  }

  /** Returns the total round-trip time and the number of round trips over all links. */
  private roundTrips(): readonly [seconds: number, responses: number] {
    const traffic = [...this.members.values()].flatMap((transport) => transport.traffic());
    const responses = traffic.map(({ roundTrips }) => roundTrips.cumulative().at(-1)!);
    const sumOf = (list: readonly number[]): number => list.reduce((sum, value) => sum + value, 0);
    return [sumOf(traffic.map(({ roundTrips }) => roundTrips.sum)), sumOf(responses)];
  }

  /** A link that was working must reconnect at once, however often it broke before. */
  reconnect(): void {
    const { runtime, network } = this;
    network.dead.clear();
    // With a wrong peer address, the dialer is rejected and backs off, so recovery takes longer.
    const { isMixedUp } = this.input;
    const sentBytes = (): number => this.members.get(2)!.traffic()[0]!.sentBytes;
    for (let i = 0; i < (isMixedUp ? 1 : DISCONNECTS); i++) {
      const before = sentBytes();
      network.cut();
      runtime.advance(isMixedUp ? RECOVERY_MS : RECONNECT_MS + HANDSHAKE_MS);
      this.checkConnected();
      assertTrue(sentBytes() > before, `sentBytes did not grow: ${before} to ${sentBytes()}`);
    }
    // Wait until both ends of each broken connection have noticed.
    runtime.advance(CLOSE_DELAY_MS);
    this.checkAllLinks();
  }

  /** A non-member's query gets a response even after many earlier or silent connections. */
  queryFromNonMembers(): void {
    for (let i = 0; i < CONNECTIONS_MAX; i++) {
      this.network.dial(endpointsOf(1)[0]!, () => undefined).on('error', () => undefined);
    }
    this.runtime.advance(RECOVERY_MS);
    for (let i = 0; i <= CONNECTIONS_MAX; i++) {
      const before = this.responses;
      this.sendQuery(1);
      this.runtime.advance(CLOSE_DELAY_MS);
      assertTrue(this.responses > before, `query ${i + 1} got no response`);
    }
  }

  /** A slow snapshot transfer must neither hit the idle timeout nor delay heartbeats. */
  sendSnapshot(): void {
    this.network.bytesPerStep = SLOW_BYTES_PER_STEP;
    const before = this.unreachable.size;
    for (let i = 0; i < CHUNKS; i++) this.members.get(2)!.send(3, chunk(2, 3, CHUNK_BYTES));
    const number = this.send(2, 3, 0);
    const chunksAt = (): number => this.arrived.get('2 to 3, chunks') ?? 0;
    const first = chunksAt();
    while (this.arrived.get('2 to 3') !== number) {
      this.runtime.advance(IDLE_MS / 4);
      const chunksAhead = chunksAt() - first;
      assertTrue(chunksAhead < CHUNKS, 'a message was queued behind a whole snapshot');
    }
    this.runtime.advance(RECOVERY_MS);
    assertSame('the number of received chunks', chunksAt() - first, CHUNKS);
    assertSame('the number of unreachable peers', this.unreachable.size, before);
    this.network.bytesPerStep = Infinity;
  }

  /** A healthy link loses no message, however many are queued. */
  sendMany(): void {
    const before = this.received;
    for (let i = 0; i < SMALL_MESSAGES; i++) this.send(3, 2, SMALL_BYTES);
    this.runtime.advance(RECOVERY_MS);
    assertSame('the received message count', this.received - before, SMALL_MESSAGES);
  }

  /** Oversized messages and messages with a wrong sender are dropped without breaking the link. */
  sendInvalidMessages(): void {
    const before = this.received;
    const transport = this.members.get(2)!;
    const tooLong = [entry(this.sentCount, 2 * CHUNK_BYTES)];
    transport.send(3, raft(2, 3, ++this.sentCount, tooLong));
    transport.send(3, raft(1, 3, ++this.sentCount));
    // Setting a peer's address to the same value must not break the link either.
    for (const peer of this.peersOf(2)) transport.setPeer(peer);
    this.runtime.advance(CLOSE_DELAY_MS);
    assertSame('the number of invalid messages received', this.received - before, 0);
    assertTrue(transport.connectedForMs(3)! > CLOSE_DELAY_MS, 'a healthy link was closed');
  }

  /** A removed member's messages are dropped, and it is notified of its removal. */
  remove(): void {
    this.members.get(2)!.removePeer(3, []);
    this.runtime.advance(CLOSE_DELAY_MS);
    const last = this.arrived.get('3 to 2');
    this.send(3, 2, 0);
    this.runtime.advance(RECOVERY_MS);
    assertSame('the last message of a removed member', this.arrived.get('3 to 2'), last);
    assertTrue(this.removed.includes(3), 'a removed member was not notified');
  }

  /** Closes all members. No connection may remain, and member 1 must forget member 3. */
  close(): void {
    for (const id of [3, 2, 1]) {
      const transport = this.members.get(id)!;
      let isClosed = false;
      transport.close();
      void transport.closed().then(() => (isClosed = true));
      this.runtime.advance(CLOSE_DELAY_MS);
      settlePromises();
      assertTrue(isClosed, `member ${id} has connections after close()`);
      if (id === 3) assertSame("member 1's peer list", this.members.get(1)!.peerIds, [2]);
    }
  }

  /** Checks that a member never reports a connection to a peer that it did not actually reach. */
  private checkPeerIdentities(): void {
    for (const [id, transport] of this.members) {
      for (const to of ids) {
        const isReached = this.network.reached.has(`${id} to m${to}`);
        assertTrue(
          isReached || !transport.isConnected(to),
          `member ${id} mistook another peer for member ${to}`,
        );
      }
    }
  }

  private checkConnected(): void {
    for (const [id, transport] of this.members) {
      for (const to of ids) {
        assertTrue(id === to || transport.isConnected(to), `member ${id} does not reach ${to}`);
      }
    }
  }

  private checkAllLinks(): void {
    this.checkConnected();
    for (const from of ids) {
      for (const to of ids) {
        if (from === to) continue;
        const number = this.send(from, to, 0);
        this.runtime.advance(HANDSHAKE_MS);
        assertSame(
          `the last message from ${from} to ${to}`,
          this.arrived.get(`${from} to ${to}`),
          number,
        );
      }
    }
  }

  private send(from: number, to: number, bytes: number): number {
    const number = ++this.sentCount;
    const transport = this.members.get(from)!;
    const isLost = !transport.isConnected(to);
    this.unreachable.delete(`${from} to ${to}`);
    transport.send(to, raft(from, to, number, bytes === 0 ? [] : [entry(number, bytes)]));
    this.runtime.settle();
    const isReported = this.unreachable.has(`${from} to ${to}`);
    assertTrue(!isLost || isReported, `member ${from} got no report of a lost message to ${to}`);
    return number;
  }

  private start(id: number): void {
    const [first, second] = endpointsOf(id);
    const transport = new TcpTransport({
      runtime: this.runtime,
      sockets: this.network.socketsOf(id),
      clusterId: 'blue',
      id,
      listen: first!,
      alsoListen: [second!],
      peers: this.peersOf(id),
      connectionsMax: CONNECTIONS_MAX,
      frameBytesMax: FRAME_BYTES_MAX,
      onRemoved: () => this.removed.push(id),
      idleTimeoutMs: IDLE_MS,
      reconnectDelayMs: RECONNECT_MS,
      reconnectDelayMaxMs: RECONNECT_MAX_MS,
    });
    transport.onMessage((message) => this.receive(id, message));
    transport.onUnreachable((peer) => this.unreachable.add(`${id} to ${peer}`));
    this.members.set(id, transport);
    void transport.start();
    settlePromises();
  }

  /** Returns a member's configured peers. Member 3 knows member 1, but not the reverse. */
  private peersOf(id: number): readonly PeerAddress[] {
    return ids
      .filter((peer) => id !== 1 || peer !== 3)
      .map((peer) => {
        const isWrong = this.input.isMixedUp && id === 1 && peer === 2;
        const [first, ...others] = endpointsOf(isWrong ? 3 : peer);
        return { id: peer, ...first!, others };
      });
  }

  private receive(receiverId: number, message: PeerMessage): void {
    if (message.kind === 'snapshotChunk') {
      const link = `${message.from} to ${receiverId}, chunks`;
      this.arrived.set(link, (this.arrived.get(link) ?? 0) + 1);
      return;
    }
    assertTrue(message.kind === 'raft', `received a ${message.kind} that was never sent`);
    const { from, to, index } = message.message;
    const link = `${from} to ${to}`;
    const last = this.arrived.get(link) ?? 0;
    assertTrue(
      to === receiverId && index > last,
      `message ${index} from ${from} to ${receiverId} is misrouted or out of order (last: ${last})`,
    );
    this.arrived.set(link, index);
    this.received++;
  }

  /** Sends a membership query from a non-member, which stays connected. */
  private sendQuery(id: number): void {
    const query = encodeQuery({ kind: 'members' });
    const socket = this.network.dial(endpointsOf(id)[0]!, () => {
      socket.write(frameHeader(query.length));
      socket.write(query);
    });
    socket.on('error', () => undefined);
    socket.once('data', () => this.responses++);
  }
}
