/** Records the metrics and the health endpoints of a member. */
import { sendHttp, urlAt } from '../../../../src/etcd/client/http';
import type { RawClient } from '../../../../src/etcd/client/rawClient';
import type { Fact, Seen } from '../facts';
import { withoutNumbers } from '../observe';

const METRICS = '/metrics';
const paths = [
  '/health',
  '/health?serializable=true',
  '/health?exclude=NOSPACE',
  '/livez?verbose',
  '/readyz?verbose',
  '/version',
];
/** These metrics appear only after a timer, a lost message, or a health check. */
const INCIDENTAL = /^etcd_network_\w*(?:failures|disconnected|round_trip)|^etcd_server_healthcheck/;
const TIMEOUT_MS = 1_500;

/** Returns the type and the names of the labels of each metric. */
export function metricsIn(text: string): Seen {
  const metrics = text
    .split(/^# TYPE /m)
    .slice(1)
    .filter((block) => !INCIDENTAL.test(block));
  return Object.fromEntries(
    metrics.map((block) => {
      const [name, type] = block.split(/\s/, 2);
      const labels = [...block.matchAll(/[{,](\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => label!);
      return [name!, `${type}{${[...new Set(labels)].sort().join()}}`];
    }),
  );
}

async function seenAt(path: string, { url, tls }: RawClient): Promise<Seen> {
  const options = { tls, timeoutMs: TIMEOUT_MS };
  const response = await sendHttp(urlAt(path, url, tls), options).catch(() => undefined);
  if (response === undefined) return { outcome: 'no response' };
  const { status, text } = response;
  if (status >= 400 && status < 500)
    return {
      outcome: status === 401 || status === 403 ? 'denied' : 'unsupported',
      code: `HTTP ${status}`,
    };
  if (path === METRICS) return { outcome: 'served', ...metricsIn(text) };
  // An unhealthy member serves this request too. Its checks come in no fixed order.
  const body = withoutNumbers(text.trim().split('\n').sort().join('; '));
  return { outcome: 'served', status: String(status), body };
}

export function endpointFacts(
  client: RawClient,
  conditions: readonly string[],
  isNeeded: (path: string) => boolean,
): Promise<readonly Fact[]> {
  const factAt = async (path: string): Promise<Fact> => {
    const kind = path === METRICS ? 'metric' : 'call';
    return { kind, subject: path, conditions, seen: await seenAt(path, client) };
  };
  return Promise.all([METRICS, ...paths].filter((path) => isNeeded(path)).map(factAt));
}
