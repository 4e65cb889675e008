import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';

import { LinkFlow, type FlowShape } from './linkFlow';

/** Two socket pairs joined by a LinkFlow: bytes written to `input` come out of `output`. */
class TestLink implements AsyncDisposable {
  private constructor(
    private readonly servers: readonly Server[],
    readonly input: Socket,
    readonly output: Socket,
    readonly flow: LinkFlow,
    private readonly innerSockets: readonly Socket[],
  ) {}

  static async open(): Promise<TestLink> {
    const [a, b] = [createServer(), createServer()];
    const accepted: Socket[] = [];
    for (const server of [a, b]) {
      server.on('connection', (socket) => accepted.push(socket));
      server.listen(0, '127.0.0.1');
      await once(server, 'listening');
    }
    const dial = async (server: Server): Promise<Socket> => {
      const { port } = server.address() as AddressInfo;
      const socket = connect(port, '127.0.0.1');
      await Promise.all([once(socket, 'connect'), once(server, 'connection')]);
      return socket;
    };
    const input = await dial(a);
    const sink = await dial(b);
    const flow = new LinkFlow(accepted[0]!, sink, () => 0.5);
    return new TestLink([a, b], input, accepted[1]!, flow, [accepted[0]!, sink]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.flow.close();
    for (const socket of [this.input, this.output, ...this.innerSockets]) socket.destroy();
    for (const server of this.servers) {
      server.close();
      await once(server, 'close');
    }
  }
}

async function collect(output: Socket, bytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of output) {
    chunks.push(chunk as Buffer);
    length += (chunk as Buffer).length;
    if (length >= bytes) break;
  }
  return Buffer.concat(chunks);
}

describe('one direction of a proxied connection', () => {
  const shapes: readonly (readonly [string, FlowShape, number])[] = [
    ['open', {}, 0],
    ['delayed', { delayMs: 60, jitterMs: 20 }, 55],
    ['throttled', { bytesPerSecond: 1_000_000 }, 250],
  ];

  it.each(shapes)('delivers bytes in order when the link is: %s', async (_, shape, atLeastMs) => {
    await using line = await TestLink.open();
    line.flow.set(true, shape);
    const sent = Buffer.from(Array.from({ length: 300_000 }, (__, i) => i % 251));
    const start = performance.now();
    line.input.write(sent);
    const received = await collect(line.output, sent.length);
    expect(received.equals(sent)).toBe(true);
    expect(performance.now() - start).toBeGreaterThanOrEqual(atLeastMs);
  });

  it('holds back bytes during a cut and delivers them once it is healed', async () => {
    await using line = await TestLink.open();
    line.flow.set(false, {});
    line.input.write('waiting');
    let arrivedEarly = false;
    line.output.once('data', () => (arrivedEarly = true));
    line.input.write(' more');
    await new Promise((resolve) => setImmediate(resolve));
    expect(arrivedEarly).toBe(false);
    line.output.removeAllListeners('data');
    line.flow.set(true, {});
    expect((await collect(line.output, 12)).toString()).toBe('waiting more');
  });
});

it('a throttled link keeps its queue when the same settings are applied again', () => {
  const [source, sink] = [new PassThrough(), new PassThrough()];
  const flow = new LinkFlow(source as never, sink as never, () => 0.5);
  const shape = { bytesPerSecond: 1 };
  flow.set(true, shape);
  source.emit('data', Buffer.alloc(1_000));
  flow.set(true, shape);
  expect(sink.readableLength).toBe(0);
  flow.set(true, {});
  expect(sink.readableLength).toBe(1_000);
});
