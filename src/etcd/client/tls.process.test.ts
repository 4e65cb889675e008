/** Tests TLS through a terminating load balancer whose certificate is for another name. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';

import { EtcdClient } from './etcdClient';
import { EtcdProcess } from './testing/etcdProcess';
import { withProgram } from './testing/withProgram';

const TLS_NAME = 'store.example';

/** Creates a self-signed certificate for `TLS_NAME`. */
function createCertificate(): { readonly key: Buffer; readonly cert: Buffer } {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-tls-'));
  const [key, cert] = [join(directory, 'key'), join(directory, 'cert')];
  const subject = ['-subj', `/CN=${TLS_NAME}`, '-addext', `subjectAltName=DNS:${TLS_NAME}`];
  const files = ['-nodes', '-days', '2', '-keyout', key, '-out', cert];
  const run = spawnSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', ...subject, ...files]);
  if (run.status !== 0) throw new Error(run.stderr.toString());
  const keyPair = { key: readFileSync(key), cert: readFileSync(cert) };
  rmSync(directory, { recursive: true });
  return keyPair;
}

function withPrograms(title: string, body: () => void): void {
  withProgram(describe, 'openssl', ['version'])(title, () => {
    withProgram(describe, 'etcd', ['--version'])('and etcd', body);
  });
}

withPrograms('a load balancer with a certificate for its own name', () => {
  let members: readonly EtcdProcess[];
  let balancer: Server;
  let endpoint: string;
  let rootCerts: Buffer;
  let connections = 0;

  beforeAll(async () => {
    members = [await EtcdProcess.start(), await EtcdProcess.start()];
    const { key, cert } = createCertificate();
    rootCerts = cert;
    balancer = createServer({ key, cert, ALPNProtocols: ['h2'] }, (socket) => {
      const [host, port] = members[connections++ % members.length]!.endpoint.split(':');
      const member = connect(Number(port), host);
      socket.on('error', () => member.destroy()).pipe(member);
      member.on('error', () => socket.destroy()).pipe(socket);
    });
    balancer.on('tlsClientError', () => undefined);
    await new Promise<void>((listening) => balancer.listen(0, '127.0.0.1', listening));
    // The balancer listens only on 127.0.0.1, although `localhost` may also resolve to ::1.
    endpoint = `https://localhost:${(balancer.address() as AddressInfo).port}`;
  });

  afterAll(async () => {
    balancer.close();
    for (const member of members) await member.close();
  });

  test('a client connects and reconnects if serverName matches the certificate', async () => {
    const tls = { rootCerts, serverName: TLS_NAME };
    const client = new EtcdClient({ endpoints: [endpoint], tls, timeoutMs: 20_000 });
    const first = await client.put({ key: 'a', value: '1' });
    client.reconnect(0);
    const second = await client.put({ key: 'a', value: '1' });
    client.close();
    expect([first.type, second.type]).toEqual(['ok', 'ok']);
    expect(connections).toBe(2);
  });

  test('without serverName, the certificate is rejected before a request is sent', async () => {
    const client = new EtcdClient({ endpoints: [endpoint], tls: { rootCerts }, timeoutMs: 20_000 });
    const outcome = await client.put({ key: 'a', value: '1' });
    client.close();
    expect(outcome).toMatchObject({ type: 'fail', code: 'unavailable' });
    expect((outcome as { readonly error: string }).error).toContain('altnames');
  });
});
