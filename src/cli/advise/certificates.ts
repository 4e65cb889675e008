/** Collects the certificates that a client can see: those of the members, their CAs and its own. */
import { X509Certificate } from 'node:crypto';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import type { Certificate } from '../../etcd/advice';
import { bareHost } from '../../base/helpers/hosts';
import { metricsUrl, type TlsOptions } from '../../etcd/client';

const HANDSHAKE_LIMIT_MS = 5_000;

function parseCert(what: string, raw: Buffer): Certificate {
  const { validFrom, validTo } = new X509Certificate(raw);
  const [fromMs, untilMs] = [Date.parse(validFrom), Date.parse(validTo)];
  return { what, fromSeconds: fromMs / 1_000, untilSeconds: untilMs / 1_000 };
}

/** Returns a member's certificate chain; empty if the member is unreachable. */
function chainOf(url: string, tls: TlsOptions | undefined): Promise<readonly Certificate[]> {
  const { protocol, hostname, port } = metricsUrl(url, tls);
  if (protocol !== 'https:') return Promise.resolve([]);
  const address = { host: bareHost(hostname), port: Number(port || 443) };
  const auth = { ca: tls?.rootCerts, cert: tls?.certChain, key: tls?.privateKey };
  return new Promise((resolve) => {
    // Skip verification, so that expired certificates can be read. No data is sent here.
    const options = { ...address, ...auth, servername: tls?.serverName, rejectUnauthorized: false };
    const socket = connect(options, () => {
      const chain = new Set<DetailedPeerCertificate>();
      let link: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
      for (; link?.raw !== undefined && !chain.has(link); link = link.issuerCertificate)
        chain.add(link);
      const describe = ({ raw, subject }: DetailedPeerCertificate, i: number): Certificate =>
        parseCert(i === 0 ? `the certificate of ${url}` : `the CA ${String(subject.CN)}`, raw);
      resolve([...chain].map(describe));
      socket.end();
    });
    socket.setTimeout(HANDSHAKE_LIMIT_MS, () => socket.destroy());
    socket.on('error', () => undefined).on('close', () => resolve([]));
    socket.resume();
  });
}

export async function certificatesOf(
  urls: readonly string[],
  tls: TlsOptions | undefined,
): Promise<readonly Certificate[]> {
  const all = (await Promise.all(urls.map((url) => chainOf(url, tls)))).flat();
  if (tls?.certChain !== undefined) all.push(parseCert('the certificate of --cert', tls.certChain));
  return [...new Map(all.map((cert) => [`${cert.what} ${cert.untilSeconds}`, cert])).values()];
}
