/** Checks that a connection survives any number of canceled calls, and that none is left over. */
import { once } from 'node:events';
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';

/** A gRPC message with a request to watch the key "k". */
const watchRequest = Buffer.from([0, 0, 0, 0, 5, 0x0a, 3, 0x0a, 1, 0x6b]);

let backend: SoloBackend;
let server: RunningGrpcServer;
let session: ClientHttp2Session;
const internalErrors: unknown[] = [];

beforeEach(async () => {
  backend = new SoloBackend();
  const onDefect = (error: unknown) => internalErrors.push(error);
  server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, onDefect });
  session = connect(`http://127.0.0.1:${server.port}`);
});

afterEach(async () => {
  session.destroy();
  await server.close();
  expect(internalErrors.splice(0)).toEqual([]);
});

function openWatch(): ClientHttp2Stream {
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request({ ...headers, ':path': '/etcdserverpb.Watch/Watch' });
  stream.write(watchRequest);
  return stream;
}

async function untilStreamsAre(count: number): Promise<void> {
  while (backend.watches.streamCount !== count) await sleep(10);
}

it.each([
  ['after their first response', true],
  ['as soon as they are sent', false],
])('a client cancels 2,500 streams %s, and keeps its other watch', async (_, waits) => {
  await once(openWatch(), 'data');
  for (let batch = 0; batch < 25; batch++) {
    const streams = Array.from({ length: 100 }, openWatch);
    if (waits) await Promise.all(streams.map((stream) => once(stream, 'data')));
    for (const stream of streams) stream.close(constants.NGHTTP2_CANCEL);
    await Promise.all(streams.map((stream) => once(stream.resume(), 'close')));
  }
  await once(openWatch(), 'data');
  await untilStreamsAre(2);

  session.destroy();
  await untilStreamsAre(0);
});
