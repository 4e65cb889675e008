/**
 * Unprivileged proxies between members, and between members and their companions.
 *
 * Each side is given a proxy's address, so all traffic passes through here. When members share a
 * proxy, the dialling member is found in the system's socket table (source port to socket to
 * process). So each direction of each pair can be cut separately, on unmodified binaries.
 *
 * A cut behaves like dropped packets: data in flight stalls without errors, new connections hang,
 * and after healing the bytes arrive late but intact. Links can also be slowed and connections
 * reset. Packet-level faults are not possible at this layer. Cuts and delays also apply to UDP.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

import { TargetError, TestMistake } from '../target';
import { DatagramProxies, type Owner } from './datagramProxies';
import { LinkFlow, type FlowShape } from './linkFlow';
import type { MemberSockets } from './memberSockets';
import { acceptSocks } from './socks';
import { SocketReader, socketsOf, tcpSockets, udpSocketsAt, type TcpSocket } from './socketTable';

/** A proxied route to one process. */
export interface LinkRoute {
  /** The connecting member; undefined if it must be looked up in the socket table. */
  readonly from: string | undefined;
  readonly to: string;
  /** The address and port that `to` really listens on. Default address: 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /** The proxy port that is advertised to others. */
  readonly proxyPort: number;
  /** The port of another proxy that traffic goes through next. Default none. */
  readonly viaPort?: number | undefined;
}

/** A TCP connection through a proxy, with its sockets on both sides. */
interface Link {
  /** The member that opened the connection; undefined until looked up, or if it is no member. */
  from: string | undefined;
  isLookedUp: boolean;
  readonly route: LinkRoute;
  readonly near: Socket;
  far: Socket | undefined;
  /** The two directions of the connection; undefined until the proxy has connected onward. */
  flows: readonly [LinkFlow, LinkFlow] | undefined;
}

type Members = Pick<MemberSockets, 'ownersOf' | 'assertNoBypass'>;

export class LinkProxies {
  private readonly servers: Server[] = [];
  private readonly links = new Set<Link>();
  private readonly cuts = new Set<string>();
  private readonly shapes = new Map<string, FlowShape>();
  /** Directions (`from>to`) in which a fault has affected traffic since the last heal. */
  private readonly hits = new Set<string>();

  private readonly datagrams = new DatagramProxies({
    isAnyActive: () => this.cuts.size + this.shapes.size > 0,
    between: (from, to) => this.faultOfDatagram(from, to),
    ownerOf: (port) => {
      const [inode] = udpSocketsAt(port);
      const name = inode && this.members?.ownersOf([inode]).get(inode)?.name;
      // The socket may have been closed during the lookup.
      return name ?? (inode && udpSocketsAt(port).includes(inode) ? undefined : null);
    },
  });
  private readonly reader = new SocketReader();
  /** The local ports of all connections that the proxies have opened. */
  private readonly sourcePorts = new Set<number | undefined>();
  private isLookingUp = false;
  private wasUsed = false;
  /** Whether members were verified to use these proxies since the last heal. */
  private isUseVerified = false;

  private constructor(
    private readonly routes: readonly LinkRoute[],
    private readonly members: Members | undefined,
  ) {}

  /** Opens one proxy per route. `members` identifies who connects to a route without `from`. */
  static async forRoutes(routes: readonly LinkRoute[], members?: Members): Promise<LinkProxies> {
    const proxies = new LinkProxies(routes, members);
    try {
      for (const route of routes)
        await proxies.listen(route.proxyPort, (near) => proxies.accept(near, route));
    } catch (error) {
      proxies.close();
      throw error;
    }
    return proxies;
  }

  /** Opens a UDP proxy for each route. */
  async listenForDatagrams(): Promise<void> {
    for (const { proxyPort, to, port, host } of this.routes)
      await this.datagrams.listen(proxyPort, to, port, host);
  }

  /** Opens a SOCKS proxy for one member. It leads to the same routes, also by their real ports. */
  listenForSocks(from: string, socksPort: number): Promise<void> {
    const routeTo = (wanted: number | undefined) =>
      this.routes.find(({ port, proxyPort }) => wanted === port || wanted === proxyPort);
    return this.listen(socksPort, (near) => {
      acceptSocks(near, routeTo, (route) => this.accept(near, { ...route, from }));
    });
  }

  /** Drops traffic from `from` to `to`. @throws TestMistake if members bypass the proxies. */
  cut(from: string, to: string): void {
    this.assertNotBypassed();
    this.cuts.add(`${from}>${to}`);
    this.hits.delete(`${from}>${to}`);
    this.applyToAll();
  }

  /** Delays or throttles traffic from `from` to `to`. Throws if members bypass the proxies. */
  shape(from: string, to: string, shape: FlowShape): void {
    this.assertNotBypassed();
    this.shapes.set(`${from}>${to}`, { ...shape });
    this.applyToAll();
  }

  /** Resets a process's connections, losing data in flight. Throws if the proxies are bypassed. */
  breakConnections(name: string): void {
    this.assertNotBypassed();
    for (const link of this.links) {
      if (link.from === name || link.route.to === name) this.closeLink(link);
    }
  }

  /** Whether a fault has affected traffic from `from` to `to` since the last heal. */
  wasHit(from: string, to: string): boolean {
    for (const link of this.links) this.recordHits(link);
    return this.hits.has(`${from}>${to}`);
  }

  /** Whether a proxy may have opened a connection from this local port. */
  hasDialledFrom(port: number): boolean {
    // A proxy for Raft messages opens connections of its own.
    return this.sourcePorts.has(port) || this.routes.some(({ viaPort }) => viaPort !== undefined);
  }

  healAll(): void {
    this.hits.clear();
    this.cuts.clear();
    this.shapes.clear();
    this.isUseVerified = false;
    this.applyToAll();
  }

  /** Closes all connections and stops listening. */
  close(): void {
    this.reader.close();
    this.datagrams.close();
    for (const server of this.servers) server.close();
    for (const link of this.links) this.closeLink(link);
  }

  private faultOfDatagram(from: Owner, to: Owner): 'cut' | FlowShape | undefined {
    // A sender that has closed its socket could be any member, and no datagram may cross a cut.
    const anyCut = from === null ? [...this.cuts].find((cut) => cut.endsWith(`>${to}`)) : undefined;
    const direction = anyCut ?? `${from}>${to}`;
    const fault = this.cuts.has(direction) ? 'cut' : this.shapes.get(direction);
    if (fault !== undefined) this.hits.add(direction);
    return fault;
  }

  private recordHits({ from, route: { to }, flows }: Link): void {
    if (from === undefined) return;
    // A connection has no `flows` yet if a cut is blocking it, so the cut has affected traffic.
    if (flows?.[0].hasAffectedTraffic ?? this.isCut(from, to)) this.hits.add(`${from}>${to}`);
    if (flows?.[1].hasAffectedTraffic ?? this.isCut(to, from)) this.hits.add(`${to}>${from}`);
  }

  private assertNotBypassed(): void {
    const newLinks = this.unidentified();
    if (this.isUseVerified && newLinks.length === 0) return;
    const table = tcpSockets();
    this.identify(newLinks, table);
    if (this.isUseVerified) return;
    this.members?.assertNoBypass(table);
    if (!this.areUsed()) {
      const ports = this.routes.map(({ proxyPort }) => proxyPort).join(', ');
      const reason = `no member has connected through the proxy ports (${ports})`;
      if (this.members === undefined) throw new TargetError('notCapable', reason);
      throw new TestMistake(
        `${reason}, so network faults would have no effect. Give the members the addresses in ` +
          '`peers` (in a cluster file, {cluster}). If they connect only on demand, let clients ' +
          'run before the fault.',
      );
    }
    this.isUseVerified = true;
  }

  /** Whether members use the proxies, rather than nobody or processes that cannot be identified. */
  private areUsed(): boolean {
    const links = [...this.links];
    if (links.some(({ from }) => from !== undefined)) return true;
    // Ignore the test's own connections, and closed ones, whose owner can no longer be looked up.
    // The table is read again, because a member may have closed a connection during the lookup.
    const table = tcpSockets();
    const ownSockets = new Set(socketsOf(process.pid));
    const inodes = links.flatMap((link) => diallingSocket(link, table)?.inode ?? []);
    const wasUsed = this.wasUsed || this.datagrams.wasUsed;
    return wasUsed && inodes.every((inode) => ownSockets.has(inode));
  }

  /**
   * Finds the members that opened new connections. Listing sockets is slow enough to make starting
   * members time out, so it is batched and done only when a fault needs it.
   */
  private identify(links: readonly Link[], table: readonly TcpSocket[]): void {
    const newLinks = links.filter(({ isLookedUp }) => !isLookedUp);
    if (newLinks.length === 0) return;
    const inodes = newLinks.map((link) => diallingSocket(link, table)?.inode);
    const owners = this.members?.ownersOf(inodes.filter((inode) => inode !== undefined));
    for (const [i, link] of newLinks.entries()) {
      link.from = owners?.get(inodes[i] ?? '')?.name;
      link.isLookedUp = true;
    }
  }

  private unidentified(): readonly Link[] {
    return [...this.links].filter(({ isLookedUp }) => !isLookedUp);
  }

  /** Whether to hold a new connection because a fault is active and its dialer is still unknown. */
  private mustWait({ isLookedUp }: Link): boolean {
    return !isLookedUp && this.cuts.size + this.shapes.size > 0;
  }

  private async listen(port: number, onConnection: (near: Socket) => void): Promise<void> {
    const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, onConnection);
    await once(server.listen(port, '127.0.0.1'), 'listening');
    server.on('error', () => undefined);
    this.servers.push(server);
  }

  private accept(near: Socket, route: LinkRoute): void {
    const { from } = route;
    const isLookedUp = from !== undefined;
    const link: Link = { from, isLookedUp, route, near, far: undefined, flows: undefined };
    this.links.add(link);
    this.wasUsed = true;
    this.closeLinkWith(near, link);
    this.apply(link);
    if (!this.isLookingUp && this.mustWait(link)) void this.lookUpWaiting();
  }

  private async lookUpWaiting(): Promise<void> {
    this.isLookingUp = true;
    while ([...this.links].some((link) => this.mustWait(link))) {
      // List the connections first: the socket table may lack any that are opened while it is read.
      const waitingLinks = this.unidentified();
      this.identify(waitingLinks, await this.reader.read());
      this.applyToAll();
    }
    this.isLookingUp = false;
  }

  private closeLinkWith(socket: Socket, link: Link): void {
    socket.setNoDelay(true);
    for (const event of ['error', 'close']) socket.on(event, () => this.closeLink(link));
  }

  private isCut(from: string | undefined, to: string): boolean {
    return from !== undefined && this.cuts.has(`${from}>${to}`);
  }

  private applyToAll(): void {
    for (const link of this.links) this.apply(link);
  }

  private apply(link: Link): void {
    if (this.mustWait(link)) return;
    const { from, flows, route } = link;
    const isCutForward = this.isCut(from, route.to);
    const isCutBack = from !== undefined && this.isCut(route.to, from);
    if (!flows) {
      // Connect onward only if both directions are open, as a TCP handshake needs both.
      if (!link.far && !isCutForward && !isCutBack) this.dial(link);
      return;
    }
    const [forward, backward] = flows;
    forward.set(!isCutForward, this.shapes.get(`${from}>${route.to}`) ?? {});
    backward.set(!isCutBack, this.shapes.get(`${route.to}>${from}`) ?? {});
  }

  private dial(link: Link): void {
    const { near, route } = link;
    const port = route.viaPort ?? route.port;
    const host = (route.viaPort === undefined ? route.host : undefined) ?? '127.0.0.1';
    const far = connect({ port, host, allowHalfOpen: true });
    far.once('connect', () => this.sourcePorts.add(far.localPort));
    link.far = far;
    this.closeLinkWith(far, link);
    far.pause();
    link.flows = [new LinkFlow(near, far, Math.random), new LinkFlow(far, near, Math.random)];
    this.apply(link);
  }

  private closeLink(link: Link): void {
    if (!this.links.delete(link)) return;
    this.recordHits(link);
    for (const flow of link.flows ?? []) flow.close();
    link.near.destroy();
    link.far?.destroy();
  }
}

/** Returns the socket at the other end of a connection to a proxy, if it is still open. */
function diallingSocket({ near, route }: Link, table: readonly TcpSocket[]): TcpSocket | undefined {
  return table.find(({ local, remote }) => local === near.remotePort && remote === route.proxyPort);
}
