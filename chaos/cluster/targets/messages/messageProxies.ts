/**
 * Proxies that read the Raft messages between members, and pass each to a handler. They stand
 * behind the link proxies, so partitions still work. Connections of other protocols pass unread.
 *
 * Invariant: a member receives only bytes that the named sender wrote for it. Messages can be lost,
 * delayed, reordered and repeated, but are never changed or forged.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

import type { MessageHandler } from '../intercepted';
import { TargetError } from '../target';
import { etcdProxy } from './etcdProtocol';
import type { FrameSplitter, MessageRouter, WireMessage } from './frames';
import { isReferenceGreeting, referenceFilter } from './referenceProtocol';

/** The number of bytes that tell the protocols apart. */
const SNIFF_BYTES = 8;
/** The most messages that wait for a link to be reconnected. Older ones are lost. */
const WAITING_MAX = 1_000;

export class MessageProxies implements MessageRouter {
  /** Whether any member has sent a message that could be decoded. */
  hasSeenMessages = false;
  private readonly servers: Server[] = [];
  private readonly sockets = new Set<Socket>();
  private readonly outlets = new Map<string, FrameSplitter>();
  private readonly waiting = new Map<string, readonly Buffer[]>();
  private handler: MessageHandler | undefined;
  private names: ReadonlyMap<bigint, string> = new Map();

  /** Opens a proxy in front of a member's peer port, and returns the proxy's port. */
  async listen(peerPort: number): Promise<number> {
    const http = etcdProxy(peerPort, this);
    const server = createServer({ noDelay: true }, (near) => {
      this.track(near);
      const sniff = (): void => {
        const start = near.read(SNIFF_BYTES) as Buffer | null;
        if (start === null) return;
        near.off('readable', sniff).unshift(start);
        if (/^(?:GET|POST) /.test(start.toString('latin1'))) http.emit('connection', near);
        else this.relay(near, peerPort, isReferenceGreeting(start));
      };
      near.on('readable', sniff);
    });
    this.servers.push(server);
    await once(server.on('error', () => undefined).listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  /** Passes each message to `handler`, until the returned function is called. */
  intercept(names: ReadonlyMap<bigint, string>, handler: MessageHandler): () => void {
    if (this.handler) throw new TargetError('wrongState', 'messages are already intercepted');
    this.names = names;
    this.handler = handler;
    return () => {
      if (this.handler === handler) this.handler = undefined;
    };
  }

  open(from: bigint, to: bigint, outlet: FrameSplitter): void {
    const link = `${from}>${to}`;
    this.outlets.set(link, outlet);
    for (const frame of this.waiting.get(link) ?? []) outlet.forward(frame);
    this.waiting.delete(link);
  }

  route(message: WireMessage, frame: Buffer, pass: () => void): void {
    this.hasSeenMessages = true;
    const [from, to] = [message.from, message.to].map((id) => this.names.get(id));
    if (this.handler === undefined || from === undefined || to === undefined) return pass();
    let isInFlight = true;
    const deliver = (): void => {
      if (isInFlight) pass();
      else this.deliverLate(`${message.from}>${message.to}`, frame);
      isInFlight = false;
    };
    this.handler({ ...message, from, to, deliver });
    isInFlight = false;
  }

  close(): void {
    for (const server of this.servers) server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private deliverLate(link: string, frame: Buffer): void {
    const outlet = this.outlets.get(link);
    if (outlet?.writable) outlet.forward(frame);
    else this.waiting.set(link, [...(this.waiting.get(link) ?? []), frame].slice(-WAITING_MAX));
  }

  private relay(near: Socket, port: number, isReference: boolean): void {
    const far = this.track(connect({ port, host: '127.0.0.1', noDelay: true }));
    const closeBoth = (): void => {
      near.destroySoon();
      far.destroySoon();
    };
    if (isReference) pipeline(near, referenceFilter(this, far), far, closeBoth);
    else pipeline(near, far, closeBoth);
    pipeline(far, near, closeBoth);
  }

  private track(socket: Socket): Socket {
    this.sockets.add(socket);
    return socket.on('error', () => undefined).on('close', () => this.sockets.delete(socket));
  }
}
