/** Tests the link proxies, which must reject a network fault that would have no effect. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { waitFor } from '../../../time/wait';
import { reservedPorts } from '../../../testing/reservedPorts';
import { LinkProxies } from './linkProxies';
import { MemberSockets } from './memberSockets';
import { canIdentifySockets, tcpSockets } from './socketTable';

describe('the TCP proxies between members', () => {
  if (!canIdentifySockets()) {
    it.todo('skipped: needs Linux');
    return;
  }
  const sockets: Socket[] = [];
  let proxies: LinkProxies;
  let members: MemberSockets;
  let server: Server;
  let peerPort: number;
  let proxyPort: number;

  /** Connects to member `b` from this process, which the proxies identify as member `a`. */
  const dial = async (port: number): Promise<void> => {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => undefined);
    sockets.push(socket);
    await Promise.all([once(socket, 'connect'), once(server, 'connection')]);
  };

  beforeEach(async () => {
    [peerPort, proxyPort] = (await reservedPorts(2)) as [number, number];
    server = createServer((socket) => sockets.push(socket)).listen(peerPort, '127.0.0.1');
    await once(server, 'listening');
    const unit = { pid: process.pid, pids: () => [process.pid] };
    members = new MemberSockets([{ name: 'a', clientPort: 1, peerPort: 1, ports: {}, unit }]);
    const route = { from: undefined, to: 'b', port: peerPort, proxyPort };
    proxies = await LinkProxies.forRoutes([route], members);
  });

  afterEach(() => {
    proxies.close();
    for (const socket of sockets.splice(0)) socket.destroy();
    server.close();
  });

  it('allow a cut once a member has connected through them', async () => {
    await dial(proxyPort);
    expect(() => proxies.cut('a', 'b')).not.toThrow();
  });

  it.each(['cut', 'shape'] as const)('detect if a %s fault affected traffic', async (kind) => {
    await dial(proxyPort);
    proxies[kind]('a', 'b', { delayMs: 1 });
    expect(proxies.wasHit('a', 'b')).toBe(false);
    sockets[0]!.write('x');
    await waitFor(() => proxies.wasHit('a', 'b') || undefined, { what: 'a hit', limitMs: 60_000 });
    expect(proxies.wasHit('b', 'a')).toBe(false);
    proxies.healAll();
    expect(proxies.wasHit('a', 'b')).toBe(false);
  });

  it('hold a connection that is opened during a cut until the cut is healed', async () => {
    await dial(proxyPort);
    proxies.cut('a', 'b');
    const pendingDial = dial(proxyPort);
    await waitFor(() => proxies.wasHit('a', 'b') || undefined, { what: 'a hit', limitMs: 60_000 });
    expect(sockets).toHaveLength(3);
    proxies.healAll();
    await pendingDial;
    expect(sockets).toHaveLength(4);
  });

  it('refuse to cut a link if no member has connected through them', () => {
    expect(() => proxies.cut('a', 'b')).toThrow('no member has connected through the proxy');
  });

  describe('with a connection of another process', () => {
    let dialler: ChildProcess;
    beforeEach(async () => {
      dialler = spawn(process.execPath, ['-e', `net.connect(${proxyPort}, '127.0.0.1')`]);
      await once(server, 'connection');
    });
    afterEach(() => dialler.kill('SIGKILL'));

    it('refuse a cut if that process is no member', () => {
      expect(() => proxies.cut('a', 'b')).toThrow('no member has connected through the proxy');
    });

    it('allow a cut if the connection closed while its owner was looked up', () => {
      jest.spyOn(members, 'ownersOf').mockImplementation(([wanted]) => {
        while (tcpSockets().some(({ inode }) => inode === wanted)) dialler.kill('SIGKILL');
        return new Map();
      });
      expect(() => proxies.cut('a', 'b')).not.toThrow();
    });
  });

  it('accept SOCKS requests for the real ports behind them, and no others', async () => {
    const [socksPort] = (await reservedPorts(1)) as [number];
    await proxies.listenForSocks('c', socksPort);
    const request = async (address: readonly number[], port: number) => {
      const socket = connect(socksPort, '127.0.0.1').on('error', () => undefined);
      sockets.push(socket);
      socket.write(Buffer.of(5, 1, 0));
      await once(socket, 'data');
      socket.write(Buffer.of(5, 1, 0, ...address, port >> 8, port & 255));
      const [reply] = (await once(socket, 'data')) as [Buffer];
      return { socket, isAccepted: reply[1] === 0 };
    };
    expect((await request([1, 127, 0, 0, 1], socksPort)).isAccepted).toBe(false);
    expect((await request([3, 1, ...Buffer.from('x')], peerPort)).isAccepted).toBe(false);
    const arrival = once(server, 'connection') as Promise<[Socket]>;
    const { socket } = await request([1, 127, 0, 0, 1], peerPort);
    const [far] = await arrival;
    proxies.cut('c', 'b');
    socket.write('x');
    await waitFor(() => proxies.wasHit('c', 'b') || undefined, { what: 'a hit', limitMs: 60_000 });
    proxies.healAll();
    expect(String(await once(far, 'data'))).toBe('x');
  });

  it('look up which member owns a connection only when a fault needs it', async () => {
    const ownersOf = jest.spyOn(members, 'ownersOf');
    for (let i = 0; i < 3; i += 1) await dial(proxyPort);
    expect(ownersOf).not.toHaveBeenCalled();
    proxies.cut('a', 'b');
    expect(ownersOf.mock.calls[0]![0]).toHaveLength(3);
  });
});

describe.each(['a proxied port', 'any port'])('UDP that a member sends from %s', (source) => {
  if (!canIdentifySockets()) {
    it.todo('skipped: needs Linux');
    return;
  }
  let proxies: LinkProxies;
  let a: UdpSocket;
  let b: UdpSocket;
  let proxyOfB: number;
  let proxyOfA: number;

  const send = (from: UdpSocket, port: number, text: string) => from.send(text, port, '127.0.0.1');
  const receive = async (at: UdpSocket) => {
    const [datagram, { port }] = (await once(at, 'message')) as [Buffer, RemoteInfo];
    return { text: String(datagram), port };
  };
  const untilHit = (from: string, to: string) =>
    waitFor(() => proxies.wasHit(from, to) || undefined, { what: 'a hit', limitMs: 60_000 });

  beforeEach(async () => {
    const ports = await reservedPorts(4);
    const routes = ['a', 'b'].map((to, i) => {
      return { from: undefined, to, port: ports[i]!, proxyPort: ports[i + 2]! };
    });
    const unit = { pid: process.pid, pids: () => [process.pid] };
    const members = new MemberSockets([{ name: 'a', clientPort: 1, peerPort: 1, ports: {}, unit }]);
    proxies = await LinkProxies.forRoutes(routes, members);
    await proxies.listenForDatagrams();
    a = createSocket('udp4').bind(source === 'any port' ? 0 : ports[0], '127.0.0.1');
    b = createSocket('udp4').bind(ports[1], '127.0.0.1');
    await once(b, 'listening');
    proxyOfB = ports[3]!;
    send(a, proxyOfB, 'hello');
    proxyOfA = (await receive(b)).port;
  });

  afterEach(() => [proxies, a, b].forEach((one) => one.close()));

  it('is dropped only in the direction of a cut, and so are the replies', async () => {
    proxies.cut('a', 'b');
    send(a, proxyOfB, 'dropped');
    await untilHit('a', 'b');
    send(b, proxyOfA, 'reply');
    expect(await receive(a)).toEqual({ text: 'reply', port: proxyOfB });
    proxies.healAll();
    proxies.cut('b', 'a');
    send(b, proxyOfA, 'dropped');
    send(a, proxyOfB, 'healed');
    expect((await receive(b)).text).toBe('healed');
    await untilHit('b', 'a');
  });

  it('is delayed on a slow link', async () => {
    proxies.shape('a', 'b', { delayMs: 600_000 });
    send(a, proxyOfB, 'slow');
    await untilHit('a', 'b');
    proxies.shape('a', 'b', { delayMs: 1 });
    send(a, proxyOfB, 'fast');
    expect((await receive(b)).text).toBe('fast');
  });

  if (source === 'any port')
    it('does not cross a cut if the sender has closed its socket', async () => {
      proxies.cut('a', 'b');
      const socket = "dgram.createSocket('udp4').bind(0, '127.0.0.1')";
      const script = `${socket}.send('x', ${proxyOfB}, '127.0.0.1', () => process.exit())`;
      spawnSync(process.execPath, ['-e', script]);
      await untilHit('a', 'b');
    });
});
