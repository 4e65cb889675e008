import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { makeCertificates } from '../../chaos/cluster/targets/certificates';
import { postToWebhook, proxyFor } from './webhook';

const MODULE = join(__dirname, '../../dist/src/cli/webhook.js');
const servers: Server[] = [];
afterAll(() => servers.forEach((server) => server.close()));

async function listen(server: Server): Promise<string> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts a proxy that needs the login `me:p@ss`, and sends every tunnel to one address. */
function proxyTo(address: string, targets: string[] = []): Promise<string> {
  const proxy = createServer().on('connect', ({ url = '', headers }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:p@ss')}`) {
      socket.end('HTTP/1.1 407 Login\r\n\r\n');
      return;
    }
    targets.push(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const upstream = connect(Number(address.split(':')[1]), '127.0.0.1');
    socket.pipe(upstream).pipe(socket);
    for (const end of [socket, upstream]) end.on('error', () => end.destroy());
  });
  return listen(proxy);
}

it('the webhook goes through HTTPS_PROXY, and still verifies the certificate', async () => {
  const { ca, cert, key } = makeCertificates();
  const [bodies, targets] = [[] as string[], [] as string[]];
  const chat = await listen(
    createTlsServer({ cert, key }, (request, response) => {
      void text(request).then((body) => response.end(String(bodies.push(body))));
    }),
  );
  const proxy = await proxyTo(chat, targets);
  const url = `https://${chat}/hooks/SECRET`;
  const env = { HTTPS_PROXY: `http://me:p%40ss@${proxy}` };
  await expect(postToWebhook(url, 'hi', env)).rejects.toThrow(/through the proxy .*certificate/);
  await expect(postToWebhook(url, 'hi', { HTTPS_PROXY: proxy })).rejects.toThrow(
    `cannot post to ${chat} through the proxy ${proxy}: the proxy responded with HTTP status 407`,
  );
  // Node reads additional CAs only when it starts.
  const directory = mkdtempSync(join(tmpdir(), 'crucible-webhook-'));
  const NODE_EXTRA_CA_CERTS = join(directory, 'ca.pem');
  writeFileSync(NODE_EXTRA_CA_CERTS, ca);
  const script = 'require(process.argv[1]).postToWebhook(process.argv[2], "hi")';
  await promisify(execFile)(process.execPath, ['-e', script, MODULE, url], {
    env: { ...env, NODE_EXTRA_CA_CERTS },
  }).finally(() => rmSync(directory, { recursive: true }));
  expect([bodies, targets]).toEqual([['{"text":"hi"}'], [chat, chat]]);
}, 60_000);

it.each([
  ['https://chat.example.com/', '', true],
  ['https://chat.example.com/', 'ample.com,chat.example.com:8443', true],
  ['https://chat.example.com/', 'a.test, .example.com', false],
  ['https://chat.example.com/', 'chat.example.com:443', false],
  ['https://chat.example.com/', '*', false],
  ['http://chat.example.com/', '', false],
])('for %s and NO_PROXY "%s", the proxy applies: %p', (url, NO_PROXY, applies) => {
  const proxy = proxyFor(new URL(url), { HTTPS_PROXY: 'proxy.test:3128', NO_PROXY });
  expect(proxy?.host).toBe(applies ? 'proxy.test:3128' : undefined);
});

it.each<[string, RequestListener]>([
  ['HTTP status 404: channel_not_found', (_, res) => res.writeHead(404).end('channel_not_found\n')],
  ['HTTP status 404', ({ url }, res) => res.writeHead(404).end(`no route for ${url}`)],
  ['HTTP status 302: redirects are not followed', (_, res) => res.writeHead(302).end()],
  ['socket hang up', ({ socket }) => void socket.end()],
])('a failed post says "%s", without the secret path', async (reason, listener) => {
  const chat = await listen(createServer(listener));
  const limits = { attemptsMax: 1, secondsMax: 60 };
  const post = postToWebhook(`http://${chat}/hooks/SECRET`, 'hi', {}, limits);
  await expect(post).rejects.toMatchObject({ message: `cannot post to ${chat}: ${reason}` });
});

it('a message arrives once after a dropped connection, a rate limit and an outage', async () => {
  const failures: RequestListener[] = [
    ({ socket }) => void socket.end(),
    (_, response) => response.writeHead(429, { 'retry-after': '1' }).end(),
    (_, response) => response.writeHead(503, { 'retry-after': '1' }).end(),
  ];
  const bodies: string[] = [];
  const accept: RequestListener = (request, response) =>
    void text(request).then((body) => response.end(String(bodies.push(body))));
  const chat = await listen(createServer((...call) => (failures.shift() ?? accept)(...call)));
  await postToWebhook(`http://${chat}/hooks/SECRET`, 'hi', {});
  expect(bodies).toEqual(['{"text":"hi"}']);
}, 60_000);
