/** Fetches `/metrics` from a server's client address, using the client's TLS credentials. */
import { sendHttp, urlAt } from './http';
import type { TlsOptions } from './tlsCredentials';

const TIMEOUT_MS_DEFAULT = 2_000;
const BODY_BYTES_MAX = 16 * 2 ** 20;

export interface MetricsText {
  readonly text: string;
  /** The server's time in seconds since 1970; undefined if it sent no `Date` header. */
  readonly serverSeconds: number | undefined;
}

export async function fetchMetrics(
  url: URL,
  tls: TlsOptions | undefined,
  timeoutMs = TIMEOUT_MS_DEFAULT,
): Promise<MetricsText> {
  const options = { tls, timeoutMs, responseBytesMax: BODY_BYTES_MAX };
  const { status, text, date = '' } = await sendHttp(url, options);
  if (status !== 200) throw new Error(`${url.href} responded with status ${status}`);
  const dateMs = Date.parse(date);
  return { text, serverSeconds: Number.isNaN(dateMs) ? undefined : dateMs / 1_000 };
}

/** Returns the `/metrics` URL on a member's client port, where etcd serves it by default. */
export function metricsUrl(clientUrl: string, tls: TlsOptions | undefined): URL {
  return urlAt('/metrics', clientUrl, tls);
}
