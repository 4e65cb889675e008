/** TLS for clients and between members, with certificates made for the test. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservedPorts } from '../../../chaos/testing/reservedPorts';
import { EtcdClient } from '../../etcd/client';
import { withProgram } from '../../etcd/client/testing/withProgram';
import { MemberCluster, untilOk } from './testing/memberCluster';

interface Certificate {
  readonly cert: Buffer;
  readonly key: Buffer;
}

let directory: string;
let ca: Buffer;

function openssl(...args: readonly string[]): void {
  execFileSync('openssl', args, { cwd: directory, stdio: 'pipe' });
}

/**
 * A self-signed CA, or a certificate for 127.0.0.1 that `signedBy` signs. The commands avoid
 * `req -CA`, which needs OpenSSL 3, because macOS has LibreSSL.
 */
function certificate(name: string, signedBy?: string): Certificate {
  const isCa = signedBy === undefined;
  const extensions = isCa ? 'basicConstraints=critical,CA:TRUE' : 'subjectAltName=IP:127.0.0.1';
  writeFileSync(join(directory, 'extensions'), `${extensions}\n`);
  openssl('ecparam', '-name', 'prime256v1', '-genkey', '-noout', '-out', `${name}.key`);
  openssl('req', '-new', '-key', `${name}.key`, '-subj', `/CN=${name}`, '-out', 'request');
  const signer = isCa
    ? ['-signkey', `${name}.key`]
    : ['-CA', `${signedBy}.crt`, '-CAkey', `${signedBy}.key`, '-CAcreateserial'];
  const request = ['-req', '-in', 'request', '-days', '2', '-sha256', '-extfile', 'extensions'];
  openssl('x509', ...request, ...signer, '-out', `${name}.crt`);
  const read = (kind: string): Buffer => readFileSync(join(directory, `${name}.${kind}`));
  return { cert: read('crt'), key: read('key') };
}

withProgram(describe, 'openssl', ['version'])('a cluster with TLS', () => {
  let cluster: MemberCluster;
  let clientCert: Certificate;
  let untrustedCert: Certificate;
  const clients: EtcdClient[] = [];
  let metricsUrl: string;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-tls-'));
    ca = certificate('ca').cert;
    certificate('other');
    const member = certificate('member', 'ca');
    clientCert = certificate('client', 'ca');
    untrustedCert = certificate('stranger', 'other');
    cluster = await MemberCluster.make(directory, 3, {}, 'https');
    for (const name of ['n1', 'n2', 'n3']) {
      const tls = { ...member, ca, clientCertAuth: true };
      cluster.reconfigure(name, { clientTls: tls, peerTls: tls });
    }
    const [port] = await reservedPorts(1);
    metricsUrl = `https://127.0.0.1:${port}`;
    cluster.reconfigure('n1', { metricsListen: [{ host: '127.0.0.1', port: port!, tls: true }] });
    await cluster.start('n1', 'n2', 'n3');
  });

  afterAll(async () => {
    for (const client of clients) client.close();
    await cluster.close();
    rmSync(directory, { recursive: true });
  });

  function clientWith(
    certificate: Partial<Certificate>,
    name = 'n1',
    serverName?: string,
  ): EtcdClient {
    const newClient = new EtcdClient({
      endpoints: [cluster.url(name)],
      timeoutMs: 5_000,
      tls: {
        rootCerts: ca,
        ...(serverName !== undefined && { serverName }),
        ...(certificate.cert && { certChain: certificate.cert }),
        ...(certificate.key && { privateKey: certificate.key }),
      },
    });
    clients.push(newClient);
    return newClient;
  }

  it('a TLS cluster elects a leader and serves clients with a trusted certificate', async () => {
    const put = await untilOk(() => clientWith(clientCert, 'n2').put({ key: 'a', value: '1' }));
    const n3Client = clientWith(clientCert, 'n3');
    const read = await untilOk(() => n3Client.range({ key: 'a' }));
    expect(read.value.count).toBe(1);
    expect(read.revision).toBe(put.revision);
  });

  it.each(['none', 'signed by another CA'])(
    'a member rejects a client without a trusted certificate (%s)',
    async (certificateKind) => {
      const untrustedClient = clientWith(certificateKind === 'none' ? {} : untrustedCert);
      const outcome = await untrustedClient.range({ key: 'a' }, { timeoutMs: 1_000 });
      expect(outcome.type).not.toBe('ok');
    },
  );

  // An IP address is never sent as the SNI name, but the certificate must still match it.
  it.each([
    ['127.0.0.1', true],
    ['127.0.0.2', false],
    ['localhost', false],
  ])('TLS needs a certified server name: %s (%s)', async (serverName, isServed) => {
    const namedClient = clientWith(clientCert, 'n1', serverName);
    const read = () => namedClient.range({ key: 'a' }, { timeoutMs: 1_000 });
    const outcome = await (isServed ? untilOk(read) : read());
    expect('value' in outcome).toBe(isServed);
  });

  it('a member serves /health over TLS on both its client and metrics ports', async () => {
    for (const base of [cluster.url('n1'), metricsUrl]) {
      expect(await get(new URL('/health', base))).toContain('"health":"true"');
    }
  });

  async function get(url: URL): Promise<string> {
    return new Promise<string>((resolve, reject) => {
      const httpRequest = request(url, { ca, ...clientCert, agent: false }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => resolve(Buffer.concat(chunks).toString()));
      });
      httpRequest.on('error', reject).end();
    });
  }
});
