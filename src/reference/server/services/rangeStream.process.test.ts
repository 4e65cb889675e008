/** Checks that RangeStream returns the same result as Range for any request. */
import fc from 'fast-check';
import { EtcdClient, type Keyed } from '../../../etcd/client';
import type { RangeInput } from '../../../history';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';

const KEY_COUNT = 60;
let backend: SoloBackend;
let server: RunningGrpcServer;
let client: EtcdClient;

beforeAll(async () => {
  backend = new SoloBackend();
  // A low request limit makes the chunks small, so 100-byte values need several chunks.
  server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, maxRequestBytes: 2_000 });
  client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
  for (let i = 0; i < KEY_COUNT; i += 1) {
    await client.put({ key: `k${i}`, value: 'x'.repeat(100 + i) });
  }
});
afterAll(async () => {
  client.close();
  await server.close();
});

const requests: fc.Arbitrary<Keyed<RangeInput>> = fc.record({
  key: fc.constantFrom('k', 'k1', 'k55', 'z'),
  end: fc.constantFrom('', 'k3', 'l', '\0'),
  limit: fc.constantFrom(0, 1, 9, 10, 11, 40, 1_000),
  revision: fc.constantFrom(0, 1, 20, KEY_COUNT + 1, KEY_COUNT + 2),
  countOnly: fc.boolean(),
  keysOnly: fc.boolean(),
});

it('RangeStream returns the same result as Range', async () => {
  await fc.assert(
    fc.asyncProperty(requests, async (request) => {
      expect(await client.rangeStream(request)).toEqual(await client.range(request));
    }),
    { numRuns: 200 },
  );
});

it('RangeStream reads all chunks at the revision of the first chunk', async () => {
  const request = { key: 'k', end: 'l' };
  const expected = await client.range(request);
  let chunkCount = 0;
  backend.beforeRange = async () => {
    chunkCount += 1;
    await client.put({ key: `k${KEY_COUNT + chunkCount}`, value: 'later' });
    await client.deleteRange({ key: `k${chunkCount * 10}` });
  };
  // Writes between the chunks must not show up in the result.
  const streamed = await client.rangeStream({ ...request, revision: KEY_COUNT + 1 });
  expect(chunkCount).toBeGreaterThan(2);
  if (streamed.type !== 'ok' || expected.type !== 'ok') throw new Error('a range request failed');
  expect(streamed.value.kvs).toEqual(expected.value.kvs);
  expect(streamed.value.count).toEqual(expected.value.count);
});

it('RangeStream rejects any order other than ascending by key', async () => {
  const outcome = await client.rangeStream({ key: 'k', end: 'l', sortOrder: 'descend' });
  expect(outcome).toMatchObject({ type: 'fail', code: 'unimplemented' });
});
