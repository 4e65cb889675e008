/** Reads the gauges that a member exposes at /metrics. */
import type { Scrape } from '../../../src/etcd/advice';
import { metricsUrl, HttpTimeout } from '../../../src/etcd/client';
import { Undecided, Unsupported, type Stage } from '../../stage';
import { scrapeMetrics } from '../../stage/gauges/scrapeMetrics';

/** Values by metric name; series with the same name are summed. */
export type Gauges = Scrape['numbers'];

/** Attempts to read the metrics of a member that is too busy to respond. */
const ATTEMPTS = 6;

/** @throws Unsupported if the member serves no metrics. */
export async function gaugesOf({ cluster, signal }: Stage, endpoint: number): Promise<Gauges> {
  const { clientUrl, name } = cluster.members()[endpoint]!;
  const { tls } = cluster.access;
  for (let attempt = 1; ; attempt += 1) {
    signal.throwIfAborted();
    try {
      return (await scrapeMetrics(metricsUrl(clientUrl, tls), tls)).numbers;
    } catch (error) {
      const { message } = error as Error;
      const reason = `the metrics of ${name} cannot be read: ${message}`;
      if (!(error instanceof HttpTimeout)) throw new Unsupported(reason);
      if (attempt === ATTEMPTS) throw new Undecided(reason);
    }
  }
}
