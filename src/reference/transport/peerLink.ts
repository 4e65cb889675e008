/**
 * The outgoing connection to one peer: dials, handshakes, sends, and reconnects with backoff. Raft
 * messages and snapshot chunks have separate byte-limited queues, and Raft goes first, so a
 * snapshot delays heartbeats by at most one chunk. Messages are encoded only when the socket can
 * take them, so a slow peer holds no copies of log entries.
 *
 *   waiting -> dialling -> greeting -> ready -> (broken) waiting ...            any -> closed
 */
import type { NodeId } from '../raft/types';
import { Distribution, exponentialBounds } from '../../base/runtime/distribution';
import type { Runtime, Timer } from '../../base/runtime/runtime';
import type { Checksum } from '../storage/crc32';
import { bytesOf, encodeFrame, peerMessageBytes } from './codec';
import { FRAME_HEADER_BYTES, FrameParser, frameHeader, pingFrame } from './frames';
import {
  decodeHelloReply,
  encodeHello,
  HANDSHAKE_BYTES_MAX,
  REMOVED_REASON,
  type HandshakeRejection,
} from './handshake';
import { endpointsOf, type PeerAddress, type PeerEndpoint } from './peerEndpoint';
import type { PeerMessage } from './transport';

/** Limit on the bytes buffered in Node's socket; enough for one event loop turn of messages. */
export const SOCKET_BYTES_MAX = 256 * 1024;

/** Histogram buckets for ping round-trip times, as in etcd: from 0.1 ms to 3.3 s. */
const roundTripSeconds = exponentialBounds(0.0001, 16);

/**
 * The lowest bandwidth of a working connection. A ping may wait behind several MiB in the OS's
 * buffers, so its timeout is extended by the time those bytes need at this rate.
 */
const SLOWEST_BYTES_PER_MS = 100;

/** The subset of a socket that a PeerLink uses. */
export interface Wire {
  /** Bytes buffered in this process. */
  readonly writableLength: number;
  /** Total bytes passed to `write`. */
  readonly bytesWritten: number;
  write(bytes: Uint8Array): unknown;
  cork(): void;
  uncork(): void;
  destroy(): unknown;
}

export interface WireEvents {
  readonly connected: () => void;
  readonly drained: () => void;
  readonly data: (chunk: Uint8Array) => void;
  /** Called when the socket fails or closes, possibly more than once. */
  readonly ended: (reason: string) => void;
}

export interface LinkOptions {
  readonly runtime: Runtime;
  readonly clusterId: string;
  readonly id: NodeId;
  /** Returns this member's endpoints, which are advertised to the peer. */
  readonly ownEndpoints: () => readonly PeerEndpoint[];
  /** Returns the endpoints that a connected peer advertised, in case it has moved. */
  readonly advertisedEndpoints: (peer: NodeId) => readonly PeerEndpoint[];
  readonly frameBytesMax: number;
  readonly raftQueueBytesMax: number;
  readonly snapshotQueueBytesMax: number;
  readonly reconnectDelayMs: number;
  readonly reconnectDelayMaxMs: number;
  readonly idleTimeoutMs: number;
  readonly log: (level: 'info' | 'warn' | 'error', text: string) => void;
  readonly unreachable: (peer: NodeId) => void;
  /** Opens a socket. Its events must be emitted asynchronously. */
  readonly connect: (endpoint: PeerEndpoint, events: WireEvents) => Wire;
  /** Called when a peer reports that this member was removed, with the current voters. */
  readonly removed: (by: NodeId, voters: readonly NodeId[]) => void;
  readonly checksum: Checksum;
}

/** A FIFO queue of messages, limited in bytes. */
class ByteQueue {
  private messages: PeerMessage[] = [];
  private head = 0;
  bytes = 0;

  constructor(private readonly bytesMax: number) {}

  get empty(): boolean {
    return this.head === this.messages.length;
  }

  /** Queues a message; returns false if the queue is full. An empty queue accepts any size. */
  push(message: PeerMessage): boolean {
    const cost = peerMessageBytes(message);
    if (!this.empty && this.bytes + cost > this.bytesMax) return false;
    this.messages.push(message);
    this.bytes += cost;
    return true;
  }

  shift(): PeerMessage {
    const message = this.messages[this.head++]!;
    this.bytes -= peerMessageBytes(message);
    if (this.empty) this.clear();
    else if (this.head >= 256) {
      this.messages = this.messages.slice(this.head);
      this.head = 0;
    }
    return message;
  }

  clear(): void {
    this.messages = [];
    this.head = 0;
    this.bytes = 0;
  }
}

export class PeerLink {
  private state: 'waiting' | 'dialling' | 'greeting' | 'ready' | 'closed' = 'waiting';
  private wire: Wire | undefined;
  private timer: Timer | undefined;
  private readonly raftQueue: ByteQueue;
  private readonly snapshotQueue: ByteQueue;
  private isPumpScheduled = false;
  private delayMs: number;
  /** When the peer last showed it was alive, by sending data or draining a full socket buffer. */
  private lastHeardMs = 0;
  private flushedBytes = 0;
  /** Bytes written to the socket as of the last ping. */
  private writtenBytes = 0;
  /** Bytes on this connection that the peer is known to have received. */
  private arrivedBytes = 0;
  private lastErrorText = '';
  /** Bytes sent on earlier connections. */
  private earlierBytes = 0;
  private dialCount = 0;
  /** Number of messages that were dropped instead of queued. */
  sendFailures = 0;
  /** The endpoint that was dialed last. */
  private endpoint: PeerEndpoint;
  private readySinceMs: number | undefined;
  /** Pings awaiting a response: their send time and the bytes written before them. */
  private pings: { readonly ms: number; readonly bytesBefore: number }[] = [];
  /** Ping round-trip times in seconds. */
  readonly roundTrips = new Distribution(roundTripSeconds);

  constructor(
    readonly peer: PeerAddress,
    private readonly options: LinkOptions,
  ) {
    this.raftQueue = new ByteQueue(options.raftQueueBytesMax);
    this.snapshotQueue = new ByteQueue(options.snapshotQueueBytesMax);
    this.delayMs = options.reconnectDelayMs;
    this.endpoint = peer;
  }

  get ready(): boolean {
    return this.state === 'ready';
  }

  /** How long the link has been connected without interruption; undefined if it is not. */
  get readyForMs(): number | undefined {
    if (this.state !== 'ready' || this.readySinceMs === undefined) return undefined;
    return this.options.runtime.nowMs() - this.readySinceMs;
  }

  /** Bytes waiting in the queues and in the socket. */
  get queuedBytes(): number {
    const inSocket = this.wire?.writableLength ?? 0;
    return this.raftQueue.bytes + this.snapshotQueue.bytes + inSocket;
  }

  /** Total bytes sent since this link was created. */
  get sentBytes(): number {
    return this.earlierBytes + (this.wire?.bytesWritten ?? 0);
  }

  dial(): void {
    const parser = new FrameParser(HANDSHAKE_BYTES_MAX);
    // Ignore late events from a socket that this link has already replaced.
    const ifCurrent = (run: () => void): void => {
      if (wire === this.wire) run();
    };
    const endpoints = [
      ...endpointsOf(this.peer),
      ...this.options.advertisedEndpoints(this.peer.id),
    ];
    this.endpoint = endpoints[this.dialCount++ % endpoints.length]!;
    const wire = this.options.connect(this.endpoint, {
      connected: () => ifCurrent(() => this.sendHello(wire)),
      drained: () => ifCurrent(() => this.pump()),
      data: (chunk) => ifCurrent(() => this.onData(parser, chunk)),
      ended: (reason) => ifCurrent(() => this.disconnect(reason)),
    });
    this.wire = wire;
    this.state = 'dialling';
    this.setTimer(this.options.idleTimeoutMs, () => this.disconnect('no response'));
  }

  /**
   * Cancels the reconnect backoff, because the peer has connected to this member. The initial delay
   * is never skipped, or members with flapping connections would redial in a tight loop.
   */
  resetBackoff(): void {
    const { reconnectDelayMs } = this.options;
    if (this.state !== 'waiting' || this.delayMs <= 2 * reconnectDelayMs) return;
    this.delayMs = reconnectDelayMs;
    this.dial();
  }

  /** Queues a message. Returns false and drops it if the link is down or its queue is full. */
  send(message: PeerMessage): boolean {
    const queue = message.kind === 'snapshotChunk' ? this.snapshotQueue : this.raftQueue;
    if (this.state !== 'ready' || !queue.push(message)) {
      this.sendFailures++;
      return false;
    }
    if (!this.isPumpScheduled) {
      // Defer the write, to send all messages of this event loop turn in few packets.
      this.isPumpScheduled = true;
      this.options.runtime.defer(() => {
        this.isPumpScheduled = false;
        this.pump();
      });
    }
    return true;
  }

  close(): void {
    this.state = 'closed';
    this.releaseSocket();
  }

  private sendHello(wire: Wire): void {
    const { clusterId, id, ownEndpoints } = this.options;
    const endpoints = ownEndpoints();
    const hello = encodeHello({ clusterId, from: id, to: this.peer.id, endpoints });
    this.state = 'greeting';
    wire.write(frameHeader(hello.length));
    wire.write(hello);
  }

  private onData(parser: FrameParser, chunk: Uint8Array): void {
    this.lastHeardMs = this.options.runtime.nowMs();
    try {
      parser.push(chunk, (frame) => {
        if (this.state === 'greeting') this.onHelloReply(decodeHelloReply(frame));
        else this.onPong();
      });
    } catch (error) {
      this.disconnect((error as Error).message);
    }
  }

  /** Handles a ping response, the only frame that a peer sends here after the handshake. */
  private onPong(): void {
    const ping = this.pings.shift();
    if (ping === undefined) return;
    this.arrivedBytes = ping.bytesBefore;
    this.roundTrips.observe((this.lastHeardMs - ping.ms) / 1000);
  }

  private onHelloReply(rejection: HandshakeRejection | undefined): void {
    if (rejection !== undefined) {
      const { reason, voters } = rejection;
      if (reason === REMOVED_REASON) this.options.removed(this.peer.id, voters);
      this.delayMs = this.options.reconnectDelayMaxMs;
      return this.disconnect(`handshake rejected: ${reason}`, 'error');
    }
    this.state = 'ready';
    this.readySinceMs = this.options.runtime.nowMs();
    this.delayMs = this.options.reconnectDelayMs;
    this.lastErrorText = '';
    this.options.log('info', `connected to member ${this.peer.id} at ${this.address}`);
    this.probe();
  }

  /** Pings three times per idle timeout, and drops the connection if nothing comes back. */
  private probe(): void {
    const { idleTimeoutMs, runtime } = this.options;
    const wire = this.wire!;
    const flushed = wire.bytesWritten - wire.writableLength;
    const now = runtime.nowMs();
    const isFull = flushed < this.writtenBytes;
    if (isFull && flushed > this.flushedBytes) this.lastHeardMs = now;
    this.flushedBytes = flushed;
    const limitMs = idleTimeoutMs + (flushed - this.arrivedBytes) / SLOWEST_BYTES_PER_MS;
    if (now - this.lastHeardMs >= limitMs)
      return this.disconnect(`no response for ${idleTimeoutMs} ms`);
    this.writtenBytes = wire.bytesWritten;
    this.pings.push({ ms: now, bytesBefore: this.writtenBytes });
    wire.write(pingFrame);
    this.setTimer(idleTimeoutMs / 3, () => this.probe());
  }

  private pump(): void {
    const { wire } = this;
    if (this.state !== 'ready' || wire === undefined) return;
    wire.cork();
    while (wire.writableLength < SOCKET_BYTES_MAX) {
      const queue = this.raftQueue.empty ? this.snapshotQueue : this.raftQueue;
      if (queue.empty) break;
      this.write(wire, queue.shift());
    }
    wire.uncork();
  }

  private write(wire: Wire, message: PeerMessage): void {
    const { frameBytesMax, log, unreachable, checksum } = this.options;
    const parts = encodeFrame(message, checksum);
    const length = bytesOf(parts) - FRAME_HEADER_BYTES;
    if (length > frameBytesMax) {
      log('error', `dropped a ${message.kind} message: ${length} bytes, at most ${frameBytesMax}`);
      return unreachable(this.peer.id);
    }
    for (const part of parts) wire.write(part);
  }

  private disconnect(reason: string, level: 'warn' | 'error' = 'warn'): void {
    if (this.state === 'closed') return;
    this.releaseSocket();
    this.state = 'waiting';
    this.options.unreachable(this.peer.id);
    const text = `no connection to member ${this.peer.id} at ${this.address}: ${reason}`;
    if (text !== this.lastErrorText) this.options.log(level, text);
    this.lastErrorText = text;
    // Add jitter, so that members who lost the same peer do not redial simultaneously.
    const { runtime, reconnectDelayMaxMs } = this.options;
    const delayMs = this.delayMs / 2 + runtime.random(Math.ceil(this.delayMs / 2) + 1);
    this.delayMs = Math.min(this.delayMs * 2, reconnectDelayMaxMs);
    this.setTimer(delayMs, () => this.dial());
  }

  private releaseSocket(): void {
    this.timer?.cancel();
    this.timer = undefined;
    const { wire } = this;
    this.earlierBytes = this.sentBytes;
    this.wire = undefined;
    wire?.destroy();
    this.raftQueue.clear();
    this.snapshotQueue.clear();
    this.flushedBytes = 0;
    this.writtenBytes = 0;
    this.arrivedBytes = 0;
    this.pings = [];
  }

  private get address(): string {
    return `${this.endpoint.host}:${this.endpoint.port}`;
  }

  private setTimer(delayMs: number, run: () => void): void {
    this.timer?.cancel();
    this.timer = this.options.runtime.after(delayMs, run);
  }
}
