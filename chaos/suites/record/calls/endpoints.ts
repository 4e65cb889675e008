/** Records the metrics and the health endpoints of a member. */
import { sendHttp, urlAt } from '../../../../src/etcd/client/http';
import type { RawClient } from '../../../../src/etcd/client/rawClient';
import type { Fact } from '../facts';
import { withoutNumbers } from '../../sampleCalls/observe';
import type { Seen } from '../../sampleCalls/seen';

export const METRICS = '/metrics';
const paths = [
  '/health',
  '/health?serializable=true',
  '/health?exclude=NOSPACE',
  '/livez?verbose',
  '/readyz?verbose',
  '/version',
];
const peerPaths = ['/members', '/members/hashkv', '/leases', '/downgrade/enabled'];
/** These metrics appear only after a timer, a lost message, or a health check. */
const INCIDENTAL = /^etcd_network_\w*(?:failures|disconnected|round_trip)|^etcd_server_healthcheck/;
/** These describe the runtime, or measure time, sizes, ids and work that is still in progress. */
const UNSTEADY = new RegExp(
  '^(?:go|process|promhttp|os|grpc|nodejs|etcd_(?:network|disk))_|seconds|bytes|version|' +
    '_(?:bucket|last|id|pending|enabled)$|open_read|heartbeat|slow_',
);
const TIMEOUT_MS = 1_500;

export interface Metrics {
  /** The type and the names of the labels of each metric. */
  readonly types: Seen;
  /** The value of each series that only requests should move. */
  readonly counts: Readonly<Record<string, number>>;
}

export function metricsIn(text: string): Metrics {
  const blocks = text
    .split(/^# TYPE /m)
    .slice(1)
    .filter((block) => !INCIDENTAL.test(block));
  const types = blocks.map((block) => {
    const [name, type] = block.split(/\s/, 2);
    const labels = [...block.matchAll(/[{,](\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => label!);
    return [name!, `${type}{${[...new Set(labels)].sort().join()}}`] as const;
  });
  const counts = blocks
    .filter((_, i) => !UNSTEADY.test(types[i]![0]))
    .flatMap((block) => [...block.matchAll(/\n(\w+)(\{.*\})? (\S+)$/gm)])
    .filter(([, name]) => !UNSTEADY.test(name!))
    .map(([, name, labels = '', value]) => [name + labels, Number(value)] as const);
  return { types: Object.fromEntries(types), counts: Object.fromEntries(counts) };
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
  if (path === METRICS) return { outcome: 'served', ...metricsIn(text).types };
  // The ids of the members decide their order.
  if (path === peerPaths[0]) return { outcome: 'served', status: String(status) };
  // An unhealthy member serves this request too. Its checks come in no fixed order.
  const body = withoutNumbers(text.trim().split('\n').sort().join('; '));
  return { outcome: 'served', status: String(status), body };
}

export function endpointFacts(
  client: RawClient,
  conditions: readonly string[],
  isNeeded: (path: string) => boolean,
  isPeerPort: boolean,
): Promise<readonly Fact[]> {
  const factAt = async (path: string): Promise<Fact> => {
    const kind = path === METRICS ? 'metric' : 'call';
    return { kind, subject: path, conditions, seen: await seenAt(path, client) };
  };
  const all = [METRICS, ...paths, ...(isPeerPort ? peerPaths : [])];
  return Promise.all(all.filter((path) => isNeeded(path)).map(factAt));
}
