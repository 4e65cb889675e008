/**
 * In-memory peer sockets on a fake clock. Simulates slow links, arbitrarily split streams,
 * half-open connections and black holes.
 */
import { EventEmitter } from 'node:events';
import type { Server, Socket } from 'node:net';
import type { Runtime, Timer } from '../../../base/runtime/runtime';
import type { PeerEndpoint } from '../peerEndpoint';
import type { PeerSockets } from '../peerSockets';

/** One-way latency, and the interval at which a slow link transfers data. */
const LATENCY_MS = 5;
/** Bytes that the simulated kernel buffer accepts for a black-holed connection. */
const KERNEL_BUFFER_BYTES = 64 * 1024;
/** A socket that has buffered this many bytes emits `drain` once it is empty. */
const HIGH_WATER_BYTES = 16 * 1024;
/** Maximum delay before a destroyed socket emits `close`. */
const CLOSE_DELAY_MS_MAX = 200;

const nameOf = ({ host, port }: PeerEndpoint): string => `${host}:${port}`;

export class MemoryNetwork {
  /** Bandwidth: the bytes that a link transfers every `LATENCY_MS`. */
  bytesPerStep = Infinity;
  /** Addresses that cannot be reached. */
  readonly dead = new Set<string>();
  /** The connections that were established, each as `<member id> to <host>`. */
  readonly reached = new Set<string>();
  private readonly servers = new Map<string, MemoryServer>();
  private readonly connections = new Set<MemorySocket>();

  constructor(readonly runtime: Runtime) {}

  /** Returns the socket factory for one member. */
  socketsOf(memberId: number): PeerSockets {
    return {
      dial: (endpoint, _tls, connected) => {
        const socket = this.dial(endpoint, () => {
          this.reached.add(`${memberId} to ${endpoint.host}`);
          connected();
        });
        return socket as unknown as Socket;
      },
      createServer: (_tls, accept) => {
        const server = new MemoryServer(this.servers, (socket) => {
          accept(socket as unknown as Socket);
        });
        return server as unknown as Server;
      },
    };
  }

  dial(endpoint: PeerEndpoint, connected: () => void): MemorySocket {
    const socket = new MemorySocket(this);
    this.runtime.after(LATENCY_MS, () => {
      const server = this.dead.has(nameOf(endpoint))
        ? undefined
        : this.servers.get(nameOf(endpoint));
      if (socket.destroyed) return;
      if (server === undefined) return socket.fail('connection refused');
      const other = new MemorySocket(this);
      socket.pair(other);
      this.connections.add(socket);
      socket.once('close', () => this.connections.delete(socket));
      server.accept(other);
      connected();
    });
    return socket;
  }

  /** Breaks one connection, or black-holes it without notifying either end. */
  disturb(pick: (count: number) => number, isSilent: boolean): void {
    if (this.connections.size === 0) return;
    const socket = [...this.connections][pick(this.connections.size)]!;
    if (isSilent) socket.silence();
    else socket.fail('connection reset');
  }

  /** Black-holes all current connections without notifying either end. */
  silence(): void {
    for (const socket of this.connections) socket.silence();
  }

  /** Breaks all connections. */
  cut(): void {
    for (const socket of [...this.connections]) socket.fail('connection reset');
  }
}

class MemoryServer extends EventEmitter {
  listening = false;
  private name = '';

  constructor(
    private readonly servers: Map<string, MemoryServer>,
    readonly accept: (socket: MemorySocket) => void,
  ) {
    super();
  }

  listen(port: number, host: string, done: () => void): void {
    this.name = nameOf({ host, port });
    this.servers.set(this.name, this);
    this.listening = true;
    done();
  }

  close(done: () => void): void {
    this.listening = false;
    if (this.servers.get(this.name) === this) this.servers.delete(this.name);
    done();
  }
}

/** The subset of a socket that the transport uses. */
export class MemorySocket extends EventEmitter {
  readonly remoteAddress = 'memory';
  destroyed = false;
  writableEnded = false;
  writableLength = 0;
  bytesWritten = 0;
  private other: MemorySocket | undefined;
  private unsent: Uint8Array[] = [];
  private isTransferScheduled = false;
  private isSilent = false;
  private discardedBytes = 0;
  private needsDrain = false;
  private idle: { readonly ms: number; readonly run: () => void; timer: Timer } | undefined;

  constructor(private readonly network: MemoryNetwork) {
    super();
  }

  pair(other: MemorySocket): void {
    this.other = other;
    other.other = this;
  }

  cork(): void {
    // No-op: writes are already delayed and batched.
  }

  uncork(): void {
    // No-op, like `cork`.
  }

  write(bytes: Uint8Array): boolean {
    if (this.destroyed || this.writableEnded) return false;
    this.unsent.push(bytes);
    this.writableLength += bytes.length;
    this.bytesWritten += bytes.length;
    this.needsDrain ||= this.writableLength >= HIGH_WATER_BYTES;
    this.scheduleTransfer();
    return !this.needsDrain;
  }

  end(bytes: Uint8Array): void {
    this.write(bytes);
    this.writableEnded = true;
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.idle?.timer.cancel();
    const { runtime } = this.network;
    runtime.after(runtime.random(CLOSE_DELAY_MS_MAX), () => this.emit('close'));
    const { other } = this;
    if (!this.isSilent) runtime.after(LATENCY_MS, () => other?.destroy());
  }

  fail(reason: string): void {
    if (this.destroyed) return;
    this.emit('error', new Error(reason));
    this.destroy();
  }

  silence(): void {
    this.isSilent = true;
    if (this.other !== undefined) this.other.isSilent = true;
  }

  setTimeout(ms: number, run: () => void): void {
    this.idle?.timer.cancel();
    this.idle = { ms, run, timer: this.network.runtime.after(ms, run) };
  }

  private scheduleTransfer(): void {
    if (this.isTransferScheduled) return;
    this.isTransferScheduled = true;
    this.network.runtime.after(LATENCY_MS, () => {
      this.isTransferScheduled = false;
      if (this.destroyed || this.other === undefined) return;
      if (this.isSilent) this.discard();
      else this.deliverTo(this.other);
      if (this.unsent.length > 0) return this.isSilent ? undefined : this.scheduleTransfer();
      if (this.writableEnded) return this.destroy();
      if (this.needsDrain) {
        this.needsDrain = false;
        this.emit('drain');
      }
    });
  }

  private discard(): void {
    while (this.unsent.length > 0 && this.discardedBytes < KERNEL_BUFFER_BYTES) {
      const { length } = this.unsent.shift()!;
      this.discardedBytes += length;
      this.writableLength -= length;
    }
  }

  private deliverTo(other: MemorySocket): void {
    const { runtime, bytesPerStep } = this.network;
    let budget = bytesPerStep;
    while (budget > 0 && this.unsent.length > 0 && !other.destroyed) {
      const first = this.unsent.shift()!;
      const cut = Math.min(
        budget,
        runtime.random(4) === 0 ? runtime.random(first.length) + 1 : Infinity,
      );
      const bytes = first.subarray(0, cut);
      if (bytes.length < first.length) this.unsent.unshift(first.subarray(bytes.length));
      budget -= bytes.length;
      this.writableLength -= bytes.length;
      other.receive(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    }
  }

  private receive(bytes: Buffer): void {
    if (this.idle !== undefined) this.setTimeout(this.idle.ms, this.idle.run);
    this.emit('data', bytes);
  }
}
