/** Test helpers: transports on loopback sockets, and raw sockets that talk to them. */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { Entry, Message } from '../../raft/types';
import { NodeRuntime } from '../../../base/runtime/nodeRuntime';
import { frameHeader } from '../frames';
import { TcpTransport, type TcpTransportOptions } from '../tcpTransport';
import type { PeerMessage } from '../transport';

export function raft(
  from: number,
  to: number,
  index = 0,
  entries: readonly Entry[] = [],
): PeerMessage {
  const message: Message = {
    type: entries.length > 0 ? 'append' : 'heartbeat',
    from,
    to,
    term: 1,
    logTerm: 0,
    index,
    entries,
    commit: 0,
    reject: false,
    rejectHint: 0,
    context: 0,
    transfer: false,
    snapshot: undefined,
  };
  return { kind: 'raft', message };
}

export function chunk(from: number, to: number, bytes: number): PeerMessage {
  const conf = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const snapshot = { index: 9, term: 1, conf };
  const data = new Uint8Array(bytes);
  const kind = 'snapshotChunk';
  return { kind, from, to, term: 1, snapshot, offset: 0, totalBytes: bytes, data, crc: 0 };
}

export function entry(index: number, bytes: number): Entry {
  return { term: 1, index, type: 'normal', data: new Uint8Array(bytes).fill(index) };
}

/** A transport that records its messages, unreachable reports and log lines for tests to await. */
export class TcpTestMember {
  readonly received: PeerMessage[] = [];
  readonly unreachable: number[] = [];
  readonly lines: string[] = [];
  readonly transport: TcpTransport;
  private waiters: (() => void)[] = [];

  constructor(
    readonly id: number,
    options: Partial<TcpTransportOptions> = {},
  ) {
    this.transport = new TcpTransport({
      runtime: new NodeRuntime(),
      clusterId: 'blue',
      id,
      listen: { host: '127.0.0.1', port: 0 },
      peers: [],
      reconnectDelayMs: 1,
      reconnectDelayMaxMs: 5,
      log: (_, text) => this.record(() => this.lines.push(text)),
      ...options,
    });
    this.transport.onMessage((message) => this.record(() => this.received.push(message)));
    this.transport.onUnreachable((peer) => this.record(() => this.unreachable.push(peer)));
  }

  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (condition()) resolve();
        else this.waiters.push(check);
      };
      check();
    });
  }

  untilLine(text: string): Promise<void> {
    return this.until(() => this.lines.some((line) => line.includes(text)));
  }

  addressOf(): { id: number; host: string; port: number } {
    return { id: this.id, host: '127.0.0.1', port: this.transport.port };
  }

  private record(change: () => void): void {
    change();
    for (const waiter of this.waiters.splice(0)) waiter();
  }
}

/** The transports and servers that the current test has opened. */
const openResources: { close(): void; closed(): Promise<void> }[] = [];

export async function startMember(
  id: number,
  options: Partial<TcpTransportOptions> = {},
): Promise<TcpTestMember> {
  const member = new TcpTestMember(id, options);
  openResources.push(member.transport);
  await member.transport.start();
  return member;
}

/** Starts two members and waits until they are connected in both directions. */
export async function startPair(
  options: Partial<TcpTransportOptions> = {},
): Promise<[TcpTestMember, TcpTestMember]> {
  const first = await startMember(1, options);
  const second = await startMember(2, options);
  first.transport.setPeer(second.addressOf());
  second.transport.setPeer(first.addressOf());
  await first.untilLine('connected to member 2');
  await second.untilLine('connected to member 1');
  return [first, second];
}

/** Starts a raw TCP server that passes each connection to `onSocket`, and returns its port. */
export async function startRawServer(onSocket: (socket: Socket) => void): Promise<number> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    onSocket(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const whenClosed = new Promise<void>((resolve) => server.on('close', () => resolve()));
  openResources.push({
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
    closed: () => whenClosed,
  });
  return (server.address() as AddressInfo).port;
}

/** Sends raw bytes to a member, and resolves when the member closes the connection. */
export function sendRaw(port: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(bytes));
    socket.on('error', () => undefined);
    socket.on('data', () => undefined);
    socket.on('close', () => resolve());
  });
}

export function framed(...frames: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(frames.flatMap((frame) => [frameHeader(frame.length), frame]));
}

/** Closes what a test has opened, and waits until it is closed. */
export async function closeAll(): Promise<void> {
  const resources = openResources.splice(0);
  for (const resource of resources) resource.close();
  await Promise.all(resources.map((resource) => resource.closed()));
}
