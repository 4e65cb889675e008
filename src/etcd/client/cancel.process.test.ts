/** Closing a watch sends the frames that etcd's Go client sends: a reset, and no half-close. */
import { once } from 'node:events';
import { createServer as createHttp2Server } from 'node:http2';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';

import { EtcdClient } from './etcdClient';

const HALF_CLOSE = '000000000100000001';
const RESET = '00000403000000000100000008';

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

it('a watch stream ends with a reset alone', async () => {
  const store = createHttp2Server();
  const storePort = await portOf(store);
  let sent = '';
  const tap = createServer((socket) => {
    const upstream = connect(storePort, '127.0.0.1').on('error', () => socket.destroy());
    socket
      .on('data', (data) => (sent += data.toString('hex')))
      .on('error', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  using client = new EtcdClient({ endpoints: [`127.0.0.1:${await portOf(tap)}`] });
  const watch = client.watch({ onResponse: () => undefined, onEnd: () => undefined });
  watch.create({ key: 'a' });
  await new Promise((resolve) => {
    store.on('stream', (stream) =>
      stream
        .on('data', () => watch.close())
        .on('error', resolve)
        .on('close', resolve),
    );
  });
  for (const server of [store, tap]) server.close();
  expect(sent).toContain(RESET);
  expect(sent).not.toContain(HALF_CLOSE);
});
