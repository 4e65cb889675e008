/** Tests how the raw client reads a stream of the JSON gateway, against a stand-in for it. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';

import { sum } from '../../base/helpers/lists';
import { RawClient } from './rawClient';

const lineOf = (blob: string) => JSON.stringify({ result: { blob: btoa(blob) } });

async function snapshotFrom(respond: (response: ServerResponse) => unknown) {
  const server = createServer((_, response) => void respond(response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    using client = new RawClient(`http://127.0.0.1:${port}`, undefined);
    const call = client.start('Snapshot', '{}', { timeoutMs: 60_000, viaGateway: true });
    await call.ended;
    const blobs = call.messages.map((one) => Buffer.from((one as { blob: Uint8Array }).blob));
    return { ...call, blobs: blobs.map(String) };
  } finally {
    server.close();
  }
}

test.each([1, 7, 1_000])('a stream that arrives in pieces of %i is read whole', async (size) => {
  const blobs = ['first', 'second', 'the last, without a line break'];
  const text = blobs.map(lineOf).join('\n');
  const call = await snapshotFrom(async (response) => {
    for (let at = 0; at < text.length; at += size) {
      response.write(text.slice(at, at + size));
      await setImmediate();
    }
    response.end();
  });
  expect(call.error).toBeUndefined();
  expect(call).toMatchObject({ blobs, http: { status: 200, text } });
});

test('a long stream is not searched again for each of its pieces', async () => {
  const line = `${lineOf('x'.repeat(32_768))}\n`;
  const text = line.repeat(100);
  const search = jest.spyOn(String.prototype, 'lastIndexOf');
  const { blobs } = await snapshotFrom((response) => response.end(text));
  const searchedLength = sum(search.mock.contexts.map((one) => String(one).length));
  search.mockRestore();
  expect(blobs).toHaveLength(100);
  expect(searchedLength / text.length).toBeCloseTo(1, 0);
});
