/** Takes one sample of a member's Prometheus metrics. */
import { scrapeOf, type Scrape } from '../../../src/etcd/advice';
import { fetchMetrics, type TlsOptions } from '../../../src/etcd/client';

const TIMEOUT_MS = 5_000;

/** Fetches and parses a member's metrics; rejects if the member serves none. */
export async function scrapeMetrics(address: URL, tls: TlsOptions | undefined): Promise<Scrape> {
  const { text, serverSeconds } = await fetchMetrics(address, tls, TIMEOUT_MS);
  return scrapeOf(text, performance.now(), serverSeconds);
}
