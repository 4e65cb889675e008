/**
 * The peer transport over TCP. Each member sends only on connections that it dialed, and reads from
 * those it accepted, so each direction fails and recovers independently.
 *
 * An unknown member that connects is dialed back while it stays connected, because a member that
 * was down while all others were replaced must catch up from members it does not know.
 *
 * Sending never blocks: a message that cannot be queued is dropped and its peer is reported as
 * unreachable. `close` releases all sockets and timers.
 */
import type { Server, Socket } from 'node:net';
import { crc32 } from 'node:zlib';
import { CorruptData } from '../bytes/byteReader';
import type { NodeId } from '../raft/types';
import type { Distribution } from '../../base/runtime/distribution';
import type { Runtime } from '../../base/runtime/runtime';
import { decodePeerMessage } from './codec';
import { FrameParser, frameHeader, pingFrame } from './frames';
import {
  decodeHello,
  decodeQuery,
  encodeHelloReply,
  HANDSHAKE_BYTES_MAX,
  rejectionOf,
  type Hello,
  type PeerQuery,
} from './handshake';
import { endpointsOf, sameAddress, type PeerAddress, type PeerEndpoint } from './peerEndpoint';
import {
  PeerLink,
  SOCKET_BYTES_MAX,
  type LinkOptions,
  type Wire,
  type WireEvents,
} from './peerLink';
import { tcpSockets, type PeerSockets, type PeerTls } from './peerSockets';
import type { PeerMessage, Transport } from './transport';
import { MIB } from '../../base/helpers/sizes';

export type { PeerAddress };

/** Traffic statistics for one peer. */
export interface PeerTraffic {
  readonly id: NodeId;
  /** Whether the outgoing connection to the peer is up. */
  readonly isConnected: boolean;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** Number of messages that could not be queued. */
  readonly sendFailures: number;
  /** Ping round-trip times in seconds. */
  readonly roundTrips: Distribution;
}

export interface TcpTransportOptions {
  readonly runtime: Runtime;
  /** The cluster id, at most 256 bytes of UTF-8. Peers with another one are rejected. */
  readonly clusterId: string;
  readonly id: NodeId;
  /** The endpoint to listen on. If its `tls` is set, only TLS connections are accepted. */
  readonly listen: PeerEndpoint;
  /** Additional endpoints to listen on. */
  readonly alsoListen?: readonly PeerEndpoint[] | undefined;
  /** Certificates for both incoming and outgoing connections. */
  readonly tls?: PeerTls | undefined;
  /** Responds to queries from non-members. Default: an empty response. */
  readonly handleQuery?: ((query: PeerQuery) => Uint8Array) | undefined;
  /** Called when a peer reports that this member was removed, with the current voters. */
  readonly onRemoved?: ((by: NodeId, voters: readonly NodeId[]) => void) | undefined;
  /** The initial peers. An entry with this member's own id sets its advertised address. */
  readonly peers: readonly PeerAddress[];
  /** Maximum frame size, sent or received. Default 16 MiB: a full message plus a large entry. */
  readonly frameBytesMax?: number | undefined;
  /** Limit on Raft messages queued for one peer. Default 16 MiB, twice the inflight limit. */
  readonly raftQueueBytesMax?: number | undefined;
  /** Bytes of snapshot chunks queued for one peer. Default 4 MiB: four chunks. */
  readonly snapshotQueueBytesMax?: number | undefined;
  /** Maximum number of incoming connections; more are closed immediately. Default 64. */
  readonly connectionsMax?: number | undefined;
  /** Initial reconnect delay. Default 50 ms, doubled up to `reconnectDelayMaxMs` (2000 ms). */
  readonly reconnectDelayMs?: number | undefined;
  readonly reconnectDelayMaxMs?: number | undefined;
  /** A connection is dropped after this long without a ping response. Default 5000 ms. */
  readonly idleTimeoutMs?: number | undefined;
  readonly log?: ((level: 'info' | 'warn' | 'error', text: string) => void) | undefined;
  /** The socket factory. Default: real TCP sockets. */
  readonly sockets?: PeerSockets | undefined;
}

/** An incoming connection from a member. */
interface IncomingConnection {
  readonly socket: Socket;
  readonly endpoints: readonly PeerEndpoint[];
}

export class TcpTransport implements Transport {
  private readonly servers: readonly { readonly endpoint: PeerEndpoint; readonly server: Server }[];
  private readonly links = new Map<NodeId, PeerLink>();
  /** Members that have connected to this one without being configured as its peers. */
  private readonly unknownPeers = new Set<NodeId>();
  private ownEndpoints: readonly PeerEndpoint[] = [];
  /** Every open socket, dialled or accepted. */
  private readonly sockets = new Set<Socket>();
  /** The latest incoming connection from each member. */
  private readonly accepted = new Map<NodeId, IncomingConnection>();
  private acceptedCount = 0;
  /** Removed members, each with the last known list of voters. */
  private readonly removed = new Map<NodeId, readonly NodeId[]>();
  private readonly receivedBytes = new Map<NodeId, number>();
  private readonly network: PeerSockets;
  private readonly linkOptions: LinkOptions;
  private readonly unknownPeerOptions: LinkOptions;
  private readonly connectionsMax: number;
  private unreachable = new Set<NodeId>();
  private state: 'new' | 'started' | 'closed' = 'new';
  private receive: (message: PeerMessage) => void = () => undefined;
  private report: (peer: NodeId) => void = () => undefined;
  private whenClosed: (() => void)[] = [];

  constructor(private readonly options: TcpTransportOptions) {
    this.network = options.sockets ?? tcpSockets;
    this.linkOptions = {
      runtime: options.runtime,
      clusterId: options.clusterId,
      id: options.id,
      ownEndpoints: () => this.ownEndpoints,
      advertisedEndpoints: (peer) => this.accepted.get(peer)?.endpoints ?? [],
      frameBytesMax: options.frameBytesMax ?? 16 * MIB,
      raftQueueBytesMax: options.raftQueueBytesMax ?? 16 * MIB,
      snapshotQueueBytesMax: options.snapshotQueueBytesMax ?? 4 * MIB,
      reconnectDelayMs: options.reconnectDelayMs ?? 50,
      reconnectDelayMaxMs: options.reconnectDelayMaxMs ?? 2000,
      idleTimeoutMs: options.idleTimeoutMs ?? 5000,
      log: options.log ?? (() => undefined),
      unreachable: (peer) => this.markUnreachable(peer),
      connect: (endpoint, events) => this.connect(endpoint, events),
      removed: (by, voters) => options.onRemoved?.(by, voters),
      checksum,
    };
    this.connectionsMax = options.connectionsMax ?? 64;
    this.unknownPeerOptions = {
      ...this.linkOptions,
      // Advertise no address, or two members unknown to each other would dial back forever.
      ownEndpoints: () => [],
      // All unknown peers together get the queue budget of one regular peer.
      raftQueueBytesMax: this.linkOptions.raftQueueBytesMax / this.connectionsMax,
      snapshotQueueBytesMax: this.linkOptions.snapshotQueueBytesMax / this.connectionsMax,
    };
    const { listen, tls = {} } = options;
    const accept = (socket: Socket): void => this.accept(socket);
    this.servers = [listen, ...(options.alsoListen ?? [])].map((endpoint) => ({
      endpoint,
      server: this.network.createServer(endpoint.tls === true ? tls : undefined, accept),
    }));
    for (const peer of options.peers) this.setPeer(peer);
  }

  /** Listens, then dials. Rejects with the reason when it cannot listen (port in use, ...). */
  async start(): Promise<void> {
    for (const { endpoint, server } of this.servers) await this.listen(endpoint, server);
    this.state = 'started';
    for (const link of this.links.values()) link.dial();
  }

  private listen({ host, port }: PeerEndpoint, server: Server): Promise<void> {
    return new Promise((resolve, reject) => {
      const onError = (error: NodeJS.ErrnoException): void => {
        const reason = error.code === 'EADDRINUSE' ? 'the port is in use' : error.message;
        const text = `member ${this.options.id} cannot listen on ${host}:${port}: ${reason}`;
        reject(new Error(text, { cause: error }));
      };
      server.once('error', onError);
      server.listen(port, host, () => {
        server.off('error', onError);
        server.on('error', (error) => this.linkOptions.log('error', error.message));
        resolve();
      });
    });
  }

  /** The actual port of the first listener, even if port 0 was requested. */
  get port(): number {
    const address = this.servers[0]!.server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Total bytes waiting to be sent to all peers. */
  get queuedBytes(): number {
    let bytes = 0;
    for (const link of this.links.values()) bytes += link.queuedBytes;
    return bytes;
  }

  /** The upper bound of `queuedBytes` for the current peers. */
  get queuedBytesMax(): number {
    const { raftQueueBytesMax, snapshotQueueBytesMax } = this.linkOptions;
    return this.links.size * (raftQueueBytesMax + snapshotQueueBytesMax + SOCKET_BYTES_MAX);
  }

  /** Returns traffic statistics for each peer, sorted by id. */
  traffic(): readonly PeerTraffic[] {
    return [...this.links]
      .map(([id, { ready, sentBytes, sendFailures, roundTrips }]) => {
        const receivedBytes = this.receivedBytes.get(id) ?? 0;
        return { id, isConnected: ready, sentBytes, receivedBytes, sendFailures, roundTrips };
      })
      .sort((a, b) => a.id - b.id);
  }

  /** Adds a peer or updates its address. With this member's id, sets the advertised address. */
  setPeer(peer: PeerAddress): void {
    if (peer.id === this.options.id) {
      this.ownEndpoints = endpointsOf(peer);
      return;
    }
    const oldLink = this.links.get(peer.id);
    if (this.unknownPeers.delete(peer.id) || !oldLink || !sameAddress(oldLink.peer, peer)) {
      this.link(peer, this.linkOptions);
    }
  }

  private link(peer: PeerAddress, options: LinkOptions): void {
    if (this.state === 'closed') return;
    this.links.get(peer.id)?.close();
    const link = new PeerLink(peer, options);
    this.links.set(peer.id, link);
    if (this.state === 'started') link.dial();
  }

  /** Stops dialing a peer. It may still connect to this member. */
  leavePeer(id: NodeId): void {
    this.links.get(id)?.close();
    this.links.delete(id);
    this.unknownPeers.delete(id);
  }

  /** Permanently removes a peer: closes its connection and rejects its future handshakes. */
  removePeer(id: NodeId, voters: readonly NodeId[]): void {
    this.removed.set(id, voters);
    this.leavePeer(id);
    this.accepted.get(id)?.socket.destroy();
  }

  /** Whether the outgoing connection to this peer is up. */
  isConnected(id: NodeId): boolean {
    return this.links.get(id)?.ready ?? false;
  }

  /** How long the outgoing connection to this peer has been up; undefined if it is down. */
  connectedForMs(id: NodeId): number | undefined {
    return this.links.get(id)?.readyForMs;
  }

  /** The ids of all peers with an outgoing link, sorted. */
  get peerIds(): readonly NodeId[] {
    return [...this.links.keys()].sort((a, b) => a - b);
  }

  send(to: NodeId, message: PeerMessage): void {
    if (!(this.links.get(to)?.send(message) ?? false)) this.markUnreachable(to);
  }

  onMessage(receive: (message: PeerMessage) => void): void {
    this.receive = receive;
  }

  /** Sets the callback for dropped messages. It runs at most once per peer and event loop turn. */
  onUnreachable(report: (peer: NodeId) => void): void {
    this.report = report;
  }

  close(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    for (const link of this.links.values()) link.close();
    this.links.clear();
    for (const socket of this.sockets) socket.destroy();
    for (const { server } of this.servers) {
      if (server.listening) server.close(() => this.checkClosed());
    }
  }

  /** Resolves when every socket is closed. */
  closed(): Promise<void> {
    return new Promise((resolve) => {
      this.whenClosed.push(resolve);
      this.checkClosed();
    });
  }

  private checkClosed(): void {
    if (this.state !== 'closed' || this.sockets.size > 0) return;
    if (this.servers.some(({ server }) => server.listening)) return;
    for (const resolve of this.whenClosed.splice(0)) resolve();
  }

  private trackSocket(socket: Socket): void {
    this.sockets.add(socket);
    socket.on('close', () => {
      this.sockets.delete(socket);
      this.checkClosed();
    });
  }

  private connect(endpoint: PeerEndpoint, events: WireEvents): Wire {
    const socket = this.network.dial(endpoint, this.options.tls, events.connected);
    this.trackSocket(socket);
    socket.on('drain', events.drained);
    socket.on('data', events.data);
    socket.on('error', (error) => events.ended(error.message));
    socket.on('close', () => events.ended('the peer closed the connection'));
    return socket;
  }

  private markUnreachable(peer: NodeId): void {
    if (this.unreachable.size === 0) {
      this.options.runtime.defer(() => {
        const peers = [...this.unreachable].sort((a, b) => a - b);
        this.unreachable = new Set();
        if (this.state !== 'closed') for (const id of peers) this.report(id);
      });
    }
    this.unreachable.add(peer);
  }

  private accept(socket: Socket): void {
    this.trackSocket(socket);
    // An error is always followed by a close event, which is handled below.
    socket.on('error', () => undefined);
    if (this.state === 'closed' || this.acceptedCount >= this.connectionsMax) {
      socket.destroy();
      return;
    }
    this.acceptedCount++;
    let from: NodeId | undefined;
    socket.on('close', () => {
      this.acceptedCount--;
      if (from !== undefined && this.accepted.get(from)?.socket === socket)
        this.onIncomingClosed(from);
    });
    // Close a silent connection; a live peer pings three times per idle timeout.
    socket.setTimeout(this.linkOptions.idleTimeoutMs, () => socket.destroy());
    const parser = new FrameParser(HANDSHAKE_BYTES_MAX);
    socket.on('data', (chunk: Buffer) => {
      if (from !== undefined) this.countReceived(from, chunk.length);
      try {
        parser.push(chunk, (frame) => {
          // Ignore further frames from a rejected member whose connection is closing.
          if (socket.destroyed || socket.writableEnded) return;
          if (from !== undefined) return this.onFrame(socket, from, frame);
          from = this.admit(socket, frame);
          if (from !== undefined) parser.frameBytesMax = this.linkOptions.frameBytesMax;
        });
      } catch (error) {
        // Handle only malformed input here; errors from the message handler propagate.
        if (!(error instanceof CorruptData)) throw error;
        const source = from === undefined ? socket.remoteAddress : `member ${from}`;
        this.linkOptions.log('warn', `closing the connection of ${source}: ${error.message}`);
        socket.destroy();
      }
    });
  }

  private countReceived(from: NodeId, bytes: number): void {
    this.receivedBytes.set(from, (this.receivedBytes.get(from) ?? 0) + bytes);
  }

  /** Handles a connection's first frame. Returns the member's id if it is accepted. */
  private admit(socket: Socket, frame: Uint8Array): NodeId | undefined {
    const query = decodeQuery(frame);
    if (query !== undefined) {
      const response = this.options.handleQuery?.(query) ?? new Uint8Array(0);
      socket.write(frameHeader(response.length));
      socket.end(response);
      return undefined;
    }
    const hello = decodeHello(frame);
    const { clusterId, id } = this.options;
    const denial = rejectionOf(hello, { clusterId, id, removed: this.removed });
    const response = encodeHelloReply(denial);
    socket.write(frameHeader(response.length));
    if (denial !== undefined) {
      const address = `${socket.remoteAddress}:${socket.remotePort}`;
      this.linkOptions.log(
        'error',
        `rejected member ${hello.from} at ${address}: ${denial.reason}`,
      );
      socket.end(response);
      return undefined;
    }
    socket.write(response);
    // Close the member's previous connection: a reconnect means that it is dead.
    const { from, endpoints } = hello;
    this.accepted.get(from)?.socket.destroy();
    this.accepted.set(from, { socket, endpoints });
    this.dialBack(hello);
    this.links.get(from)?.resetBackoff();
    return from;
  }

  /** Dials back a member that has connected, unless it is a configured peer. */
  private dialBack({ from, endpoints: [first, ...others] }: Hello): void {
    if (first === undefined || (this.links.has(from) && !this.unknownPeers.has(from))) return;
    this.unknownPeers.add(from);
    this.link({ id: from, ...first, others }, this.unknownPeerOptions);
  }

  /** Cleans up after an incoming connection closed. Unknown peers are forgotten entirely. */
  private onIncomingClosed(from: NodeId): void {
    this.accepted.delete(from);
    if (this.unknownPeers.has(from)) this.leavePeer(from);
    if (!this.links.has(from)) this.receivedBytes.delete(from);
  }

  private onFrame(socket: Socket, from: NodeId, frame: Uint8Array): void {
    if (frame.length === 0) {
      socket.write(pingFrame);
      return;
    }
    const message = decodePeerMessage(frame, checksum);
    const { from: sender, to } = message.kind === 'raft' ? message.message : message;
    if (sender === from && to === this.options.id) return this.receive(message);
    const text = `dropped a message of member ${from}: it claims to be from ${sender} to ${to}`;
    this.linkOptions.log('warn', text);
  }
}

/** Computes a CRC-32 with zlib, which is several times faster than the portable version. */
function checksum(bytes: Uint8Array, previous: number): number {
  return crc32(bytes, previous);
}
