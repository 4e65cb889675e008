/** Tests `crucible advise` as a daily job, on fixed metrics so that timing does not matter. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { makeCertificates } from '../../../chaos/cluster/targets/certificates';
import { certificatesOf } from './certificates';

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');
const RECORDED = readFileSync(join(__dirname, '../../etcd/advice/testing/idle-3.4.23.txt'), 'utf8');
const METRICS = `${RECORDED.split('# look at ')[1]}etcd_server_has_leader 1\n`;

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('`advise` sets its exit code and calls the webhook, even if the cluster is down', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'crucible-daily-'));
  const messages: string[] = [];
  let status = 200;
  // The server does not speak gRPC, so it acts as a member that only serves metrics.
  const server = createServer((request, response) => {
    if (request.url === '/metrics') response.writeHead(status).end(METRICS);
    else void text(request).then((body) => response.end(String(messages.push(body))));
  });
  const address = await listen(server);
  const notify = ['--name', 'prod', '--metrics-file', 'a.prom', '--webhook', `http://${address}/`];
  const advise = async (...extraArgs: readonly string[]): Promise<unknown> => {
    const args = [PROGRAM, 'advise', address, '--seconds', '1', ...notify, ...extraArgs];
    return (await once(execFile(process.execPath, args, { cwd }), 'close'))[0];
  };
  const metricsFile = (): string => readFileSync(join(cwd, 'a.prom'), 'utf8');
  try {
    expect(await advise('--history', 'looks.json')).toBe(0);
    expect(messages.at(-1)).toMatch(
      /prod \(.*3\.4\.23\): 2 warnings.*known-defects: etcd 3\.4\.23/,
    );
    expect(metricsFile()).toMatch(/^crucible_run_ok\{title="advise",.*name="prod"\} 0$/m);
    expect(await advise('--history', 'looks.json', '--strict')).toBe(1);

    const entry = (rule: string) => `- { promise: ${rule}, reason: planned, until: 2999-01-01 }\n`;
    writeFileSync(join(cwd, 'known.yaml'), entry('known-defects') + entry('missing-members'));
    expect(await advise('--known', 'known.yaml', '--strict')).toBe(2);
    expect(messages.at(-1)).toContain('no new problems, 2 known, check incomplete');
    expect(metricsFile()).toContain('rule="known-defects",level="warning",known="true"} 1');
    expect(await advise('--history', 'known.yaml')).toBe(64);

    const env = { ...process.env, ETCDCTL_ENDPOINTS: address };
    const inherited = execFile(process.execPath, [PROGRAM, 'advise', '--seconds', '1'], { env });
    expect((await once(inherited, 'close'))[0]).toBe(0);

    status = 503;
    expect(await advise()).toBe(64);
    expect(messages.at(-1)).toContain('prod (endpoints): unreachable: no metrics');
    expect(metricsFile()).not.toContain('rule=');
  } finally {
    server.close();
    rmSync(cwd, { recursive: true });
  }
}, 180_000);

it('`advise` reads the member and CA certificates, even if they have expired', async () => {
  const { ca, cert, key } = makeCertificates(Date.UTC(2020, 0, 1));
  const server = createTlsServer({ cert, key }, (socket) => socket.resume());
  const url = `https://${await listen(server)}`;
  const certificates = await certificatesOf([url], { rootCerts: Buffer.from(ca) });
  server.close();
  const untilSeconds = Date.UTC(2020, 0, 31) / 1_000;
  expect(certificates).toMatchObject([
    { what: `the certificate of ${url}`, untilSeconds },
    { what: 'the CA crucible authority', untilSeconds },
  ]);
});
