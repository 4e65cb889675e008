/** Tests that peers reconnect to a returning member without waiting for their backoff to end. */
import { TestRuntime } from '../server/testing/testRuntime';
import { PeerLink, type LinkOptions, type Wire, type WireEvents } from './peerLink';
import { TcpTransport } from './tcpTransport';
import { MemoryNetwork } from './testing/memoryNetwork';

const HOUR_MS = 3_600_000;
const addressOf = (id: number) => ({ id, host: `m${id}`, port: 1 });

test('a member dials a returning peer at once, regardless of its reconnect backoff', async () => {
  const runtime = new TestRuntime();
  const network = new MemoryNetwork(runtime);
  const start = async (id: number): Promise<TcpTransport> => {
    const transport = new TcpTransport({
      runtime,
      clusterId: 'blue',
      id,
      listen: addressOf(id),
      peers: [1, 2].map(addressOf),
      reconnectDelayMaxMs: HOUR_MS,
      sockets: network.socketsOf(id),
    });
    await transport.start();
    return transport;
  };
  const first = await start(1);
  runtime.advance(HOUR_MS);
  await start(2);
  runtime.advance(500);
  expect(first.isConnected(2)).toBe(true);
});

test('a peer that connects repeatedly cannot make a member skip its initial redial delay', () => {
  const runtime = new TestRuntime();
  const dials: WireEvents[] = [];
  const options: Partial<LinkOptions> = {
    runtime,
    reconnectDelayMs: 50,
    reconnectDelayMaxMs: 2000,
    idleTimeoutMs: HOUR_MS,
    advertisedEndpoints: () => [],
    log: () => undefined,
    unreachable: () => undefined,
    connect: (_, events) => {
      dials.push(events);
      return { destroy: () => undefined, bytesWritten: 0 } as Wire;
    },
  };
  const link = new PeerLink(addressOf(2), options as LinkOptions);
  const fail = (): void => dials.at(-1)!.ended('the peer closed the connection');
  link.dial();
  fail();
  runtime.advance(50);
  fail();
  expect(dials).toHaveLength(2);
  for (let i = 0; i < 10; i++) {
    link.resetBackoff();
    fail();
  }
  expect(dials).toHaveLength(3);
});
