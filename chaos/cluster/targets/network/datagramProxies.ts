/**
 * UDP proxies between members, on the same port numbers as the TCP proxies.
 *
 * Invariant: a receiver never learns the real address of a sender, so replies pass through here
 * too. A datagram from a proxied port is forwarded from that port's proxy. Any other socket gets a
 * stand-in, as behind a NAT, and its owner is looked up when a fault needs it.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';

import { HELD_BYTES_MAX, latencyMs, type FlowShape } from './linkFlow';

/** A socket of a member, and the socket that represents it to the others. */
interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly proxy: Socket;
  /** Returns the member that owns the socket. */
  readonly owner: () => Owner;
}

/** A member's name; undefined for another process, and null if the socket is already closed. */
export type Owner = string | undefined | null;

export interface DatagramFaults {
  readonly isAnyActive: () => boolean;
  /** Returns the fault that applies to one datagram, if any. */
  readonly between: (from: Owner, to: Owner) => 'cut' | FlowShape | undefined;
  readonly ownerOf: (port: number) => Owner;
}

const PROXY_HOST = '127.0.0.1';
/** Beyond this many stand-ins, the least recently used one is closed. */
const STAND_INS_MAX = 256;

export class DatagramProxies {
  wasUsed = false;
  private readonly proxied = new Map<string, Endpoint>();
  private readonly standIns = new Map<string, Endpoint>();
  /** For each throttled link, when it will have transmitted all datagrams accepted so far. */
  private readonly freeAtMs = new WeakMap<FlowShape, number>();
  private readonly timers = new Set<NodeJS.Timeout>();
  private heldBytes = 0;

  constructor(private readonly faults: DatagramFaults) {}

  /** Forwards what arrives at `proxyPort` to a port of the member. */
  async listen(proxyPort: number, member: string, port: number, host = PROXY_HOST): Promise<void> {
    const endpoint = this.open(proxyPort, { host, port, owner: () => member });
    this.proxied.set(`${host}:${port}`, endpoint);
    await once(endpoint.proxy, 'listening');
  }

  close(): void {
    for (const timer of this.timers) clearTimeout(timer);
    for (const endpoints of [this.proxied, this.standIns]) {
      for (const { proxy } of endpoints.values()) proxy.close();
      endpoints.clear();
    }
  }

  private open(proxyPort: number, real: Omit<Endpoint, 'proxy'>): Endpoint {
    const endpoint = { ...real, proxy: createSocket('udp4') };
    endpoint.proxy
      .on('message', (datagram, source) => this.forward(datagram, source, endpoint))
      .on('error', () => undefined)
      .bind(proxyPort, PROXY_HOST);
    return endpoint;
  }

  private endpointOf({ address: host, port }: RemoteInfo): Endpoint {
    const { proxied, standIns, faults } = this;
    const key = `${host}:${port}`;
    if (proxied.has(key)) return proxied.get(key)!;
    let member: Owner;
    const owner = (): Owner => (member ??= faults.ownerOf(port));
    const endpoint = standIns.get(key) ?? this.open(0, { host, port, owner });
    standIns.delete(key);
    standIns.set(key, endpoint);
    if (standIns.size > STAND_INS_MAX) {
      const [oldestKey, { proxy }] = standIns.entries().next().value!;
      standIns.delete(oldestKey);
      proxy.close();
    }
    return endpoint;
  }

  private forward(datagram: Buffer, source: RemoteInfo, to: Endpoint): void {
    const { faults } = this;
    this.wasUsed = true;
    const send = (): void => this.endpointOf(source).proxy.send(datagram, to.port, to.host);
    const fault =
      faults.isAnyActive() && faults.between(this.endpointOf(source).owner(), to.owner());
    if (!fault) send();
    else if (fault !== 'cut') this.delay(datagram.length, fault, send);
  }

  /** UDP has no backpressure, so a full queue drops the datagram, as a router does. */
  private delay(bytes: number, shape: FlowShape, send: () => void): void {
    if (this.heldBytes + bytes > HELD_BYTES_MAX) return;
    const nowMs = performance.now();
    const transmitMs = (bytes / (shape.bytesPerSecond ?? Infinity)) * 1_000;
    const freeAtMs = Math.max(this.freeAtMs.get(shape) ?? 0, nowMs) + transmitMs;
    this.freeAtMs.set(shape, freeAtMs);
    this.heldBytes += bytes;
    const deliver = (): void => {
      this.timers.delete(timer);
      this.heldBytes -= bytes;
      send();
    };
    const timer = setTimeout(deliver, freeAtMs - nowMs + latencyMs(shape, Math.random));
    this.timers.add(timer);
  }
}
