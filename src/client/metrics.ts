/** Fetches `/metrics` from a server's client address, using the client's TLS credentials. */
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import type { TlsOptions } from './tlsCredentials';

const TIMEOUT_MS_DEFAULT = 2_000;
const BODY_BYTES_MAX = 16 * 2 ** 20;

export class MetricsTimeout extends Error {}

export interface MetricsText {
  readonly text: string;
  /** The server's time in seconds since 1970; undefined if it sent no `Date` header. */
  readonly serverSeconds: number | undefined;
}

export function fetchMetrics(
  url: URL,
  tls: TlsOptions | undefined,
  timeoutMs = TIMEOUT_MS_DEFAULT,
): Promise<MetricsText> {
  const tlsOptions = {
    ca: tls?.rootCerts,
    cert: tls?.certChain,
    key: tls?.privateKey,
    servername: tls?.serverName,
  };
  const tlsEntries = Object.entries(tlsOptions).filter(([, value]) => value !== undefined);
  const get = url.protocol === 'https:' ? httpsGet : httpGet;
  const options = { timeout: timeoutMs, agent: false as const, ...Object.fromEntries(tlsEntries) };
  return new Promise((resolve, reject) => {
    const request = get(url, options, (response) => {
      const { statusCode = 0, headers } = response;
      if (statusCode !== 200) {
        request.destroy(new Error(`${url.href} responded with status ${statusCode}`));
        return;
      }
      const dateMs = Date.parse(headers.date ?? '');
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
        if (text.length > BODY_BYTES_MAX) request.destroy(new Error('the response is too large'));
      });
      response.on('end', () => {
        resolve({ text, serverSeconds: Number.isNaN(dateMs) ? undefined : dateMs / 1_000 });
      });
      response.on('error', reject);
    });
    request.on('timeout', () => request.destroy(new MetricsTimeout('the request timed out')));
    request.on('error', reject);
  });
}

/** Returns the `/metrics` URL on a member's client port, where etcd serves it by default. */
export function metricsUrl(clientUrl: string, tls: TlsOptions | undefined): URL {
  const isSecure = clientUrl.startsWith('https:') || tls !== undefined;
  return new URL('/metrics', clientUrl.replace(/^http:/, isSecure ? 'https:' : 'http:'));
}
