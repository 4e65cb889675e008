/**
 * Writes the Prometheus text format. A library would add a tenth to a member's startup time, and a
 * microsecond to each histogram observation.
 *
 * Label values are method names, ids and numbers, so they need no escaping.
 */
import type { Distribution } from '../../../runtime/distribution';
import type { MemberReadings } from './readings';

export type Labels = Readonly<Record<string, string>>;

export function headText(
  name: string,
  type: 'gauge' | 'counter' | 'histogram',
  help: string,
): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
}

export function sampleText(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`);
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`;
}

type Series = readonly [labels: Labels, distribution: Distribution];

const histograms: readonly (readonly [
  name: string,
  help: string,
  read: (readings: MemberReadings) => readonly Series[],
])[] = [
  [
    'etcd_disk_wal_fsync_duration_seconds',
    'How long a sync of the log took.',
    ({ syncs }) => [[{}, syncs]],
  ],
  [
    'etcd_disk_backend_commit_duration_seconds',
    'How long a state transaction took to commit to disk.',
    ({ commits }) => [[{}, commits]],
  ],
  [
    'etcd_network_peer_round_trip_time_seconds',
    'Round-trip time of a ping, by peer.',
    ({ peers }) => peers.map(({ id, roundTrips }) => [{ To: id.toString(16) }, roundTrips]),
  ],
  [
    'grpc_server_handling_seconds',
    'Duration of a gRPC call.',
    ({ calls }) =>
      calls.map(({ type, service, method, durations }) => [
        { grpc_type: type, grpc_service: service, grpc_method: method },
        durations,
      ]),
  ],
];

/** The histograms of a member as Prometheus text, with etcd's names, labels and bounds. */
export function histogramsText(readings: MemberReadings): string {
  return histograms
    .map(([name, help, read]) => {
      const series = read(readings).map((labelled) => seriesText(name, labelled));
      return headText(name, 'histogram', help) + series.join('');
    })
    .join('\n');
}

function seriesText(name: string, [labels, distribution]: Series): string {
  const counts = distribution.cumulative();
  const buckets = counts.map((count, i) => {
    const le = String(distribution.bounds[i] ?? '+Inf');
    return sampleText(`${name}_bucket`, { ...labels, le }, count);
  });
  const sum = sampleText(`${name}_sum`, labels, distribution.sum);
  return buckets.join('') + sum + sampleText(`${name}_count`, labels, counts.at(-1)!);
}
