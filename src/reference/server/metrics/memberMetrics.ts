/**
 * A member's metrics in Prometheus text format: etcd's names where the meaning is the same, plus
 * extra metrics for the memory bounds.
 *
 * Invariant: only the health check counters are stored here. Everything else is read from the
 * member during a scrape, so metrics cost almost nothing between scrapes.
 */
import { readdirSync, readFileSync } from 'node:fs';

import { status as Status } from '@grpc/grpc-js';

import { histogramsText, headText, sampleText, type Labels } from './prometheusText';
import type { MemberReadings, PeerReading } from './readings';

interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

/** All values of one scrape, read at the same moment. */
interface Scrape extends MemberReadings {
  readonly process: ProcessReading;
  readonly health: { readonly successes: number; readonly failures: number };
}

type ReadValue = (scrape: Scrape) => number | undefined;
type ReadSamples = (scrape: Scrape) => readonly Sample[];
type Metric = readonly [type: 'gauge' | 'counter', name: string, help: string, read: ReadSamples];

const unlabelledGauges: Readonly<Record<string, readonly [help: string, read: ReadValue]>> = {
  etcd_server_has_leader: ['Whether a leader is known: 1 or 0.', (r) => Number(r.hasLeader)],
  etcd_server_is_leader: ['Whether this member leads: 1 or 0.', (r) => Number(r.isLeader)],
  etcd_server_is_learner: ['Whether this member is a learner.', (r) => Number(r.isLearner)],
  etcd_server_proposals_committed_total: ['Commit index.', (r) => r.committedIndex],
  etcd_server_proposals_applied_total: ['Applied index.', (r) => r.appliedIndex],
  etcd_server_proposals_pending: ['Pending proposals.', (r) => r.proposalsPending],
  etcd_server_snapshot_apply_in_progress_total: [
    'Whether a snapshot of the leader is being installed: 1 or 0.',
    (r) => Number(r.isInstalling),
  ],
  etcd_mvcc_db_total_size_in_bytes: ['Size of the state in bytes.', (r) => r.stateBytes],
  etcd_mvcc_db_total_size_in_use_in_bytes: ['Bytes of the state in use.', (r) => r.stateBytesInUse],
  etcd_server_quota_backend_bytes: ['Storage quota; -1 if unlimited.', (r) => r.quota],
  etcd_debugging_mvcc_keys_total: ['Live keys.', (r) => r.keys],
  etcd_debugging_mvcc_current_revision: ['Newest revision of the store.', (r) => r.revision],
  etcd_debugging_mvcc_compact_revision: ['Compact revision.', (r) => r.compactedRevision],
  etcd_debugging_mvcc_watcher_total: ['Watches.', (r) => r.watchers],
  etcd_debugging_mvcc_slow_watcher_total: ['Watches that lag the store.', (r) => r.slowWatchers],
  etcd_debugging_mvcc_watch_stream_total: ['Open watch streams.', (r) => r.watchStreams],
  log_disk_bytes: ['Bytes of the log on disk.', (r) => r.logBytesOnDisk],
  log_first_index: ['Index of the oldest retained log entry.', (r) => r.logFirstIndex],
  mem_state_bytes: [
    'Bytes of keys and values, old versions included.',
    (r) => r.memory.state.bytes,
  ],
  mem_state_limit_bytes: ['Limit of mem_state_bytes.', (r) => r.memory.state.limit],
  mem_log_bytes: ['Bytes of log entries in memory.', (r) => r.memory.log.bytes],
  mem_log_limit_bytes: ['Limit of mem_log_bytes.', (r) => r.memory.log.limit],
  mem_inflight_bytes: [
    'Bytes in flight: requests waiting for the log, entries being applied, messages and snapshot ' +
      'chunks queued for other members.',
    (r) => r.memory.inflight.bytes,
  ],
  mem_inflight_limit_bytes: ['Limit of mem_inflight_bytes.', (r) => r.memory.inflight.limit],
  mem_watch_bytes: ['Bytes of events buffered for slow clients.', (r) => r.memory.watch.bytes],
  mem_watch_limit_bytes: ['Limit of mem_watch_bytes.', (r) => r.memory.watch.limit],
  process_resident_memory_bytes: ['Resident memory.', (r) => r.process.residentBytes],
  process_anonymous_memory_bytes: [
    'Resident memory, without mapped files.',
    (r) => r.process.anonymousBytes,
  ],
  process_open_fds: ['Open file descriptors.', (r) => r.process.openFiles],
  process_start_time_seconds: ['Start time (Unix time).', (r) => r.process.startedAtSeconds],
};

const unlabelledCounters: Readonly<Record<string, readonly [help: string, read: ReadValue]>> = {
  etcd_server_leader_changes_seen_total: ['Leader changes seen.', (r) => r.leaderChanges],
  etcd_server_proposals_failed_total: ['Requests that timed out.', (r) => r.proposalsFailed],
  etcd_mvcc_put_total: ['Puts applied by this member.', (r) => r.puts],
  etcd_mvcc_delete_total: ['Keys deleted by this member.', (r) => r.deletes],
  etcd_disk_wal_write_bytes_total: ['Bytes written to the log.', (r) => r.walBytesWritten],
  etcd_network_client_grpc_sent_bytes_total: [
    'Bytes of messages sent to clients.',
    (r) => r.clientBytesSent,
  ],
  etcd_network_client_grpc_received_bytes_total: [
    'Bytes of messages received from clients.',
    (r) => r.clientBytesReceived,
  ],
  process_cpu_seconds_total: ['CPU time used.', (r) => r.process.cpuSeconds],
  etcd_server_health_success: ['Health checks that succeeded.', (r) => r.health.successes],
  etcd_server_health_failures: ['Health checks that failed.', (r) => r.health.failures],
};

function perPeer(label: 'To' | 'From', read: (peer: PeerReading) => number): ReadSamples {
  return ({ peers }) =>
    peers.map((peer) => ({ labels: { [label]: peer.id.toString(16) }, value: read(peer) }));
}

const labelledMetrics: readonly Metric[] = [
  [
    'counter',
    'etcd_network_peer_sent_bytes_total',
    'Bytes sent to a member.',
    perPeer('To', (peer) => peer.sentBytes),
  ],
  [
    'counter',
    'etcd_network_peer_received_bytes_total',
    'Bytes received from a member.',
    perPeer('From', (peer) => peer.receivedBytes),
  ],
  [
    'counter',
    'etcd_network_peer_sent_failures_total',
    'Messages to a member that were dropped: no connection, or a full send queue.',
    perPeer('To', (peer) => peer.sendFailures),
  ],
  [
    'counter',
    'etcd_network_snapshot_send_success',
    'Snapshots that were sent completely.',
    perPeer('To', (peer) => peer.snapshotsSent),
  ],
  [
    'counter',
    'etcd_network_snapshot_send_failures',
    'Snapshots whose transfer failed.',
    perPeer('To', (peer) => peer.snapshotsFailed),
  ],
  [
    'gauge',
    'etcd_network_snapshot_send_inflights_total',
    'Snapshots that are being sent.',
    perPeer('To', (peer) => peer.snapshotsSending),
  ],
  [
    'gauge',
    'etcd_network_active_peers',
    'Whether a peer is connected: 1 or 0.',
    ({ id, peers }) =>
      peers.map((peer) => ({
        labels: { Local: id.toString(16), Remote: peer.id.toString(16) },
        value: Number(peer.isConnected),
      })),
  ],
  [
    'counter',
    'grpc_server_started_total',
    'Calls that were started.',
    ({ calls }) =>
      calls.map(({ type, service, method, started }) => ({
        labels: { grpc_type: type, grpc_service: service, grpc_method: method },
        value: started,
      })),
  ],
  [
    'counter',
    'grpc_server_handled_total',
    'Calls that were completed, by status.',
    ({ calls }) =>
      calls.flatMap(({ type, service, method, handled }) =>
        codes.map((code) => ({
          labels: {
            grpc_type: type,
            grpc_service: service,
            grpc_method: method,
            grpc_code: codeName(code),
          },
          value: handled.get(code) ?? 0,
        })),
      ),
  ],
  [
    'gauge',
    'etcd_server_version',
    'Version of the API that is served.',
    ({ version }) => [{ labels: { server_version: version }, value: 1 }],
  ],
  [
    'gauge',
    'etcd_server_id',
    'Id of this member.',
    ({ id }) => [{ labels: { server_id: id.toString(16) }, value: 1 }],
  ],
];

const metrics: readonly Metric[] = [
  ...unlabelledMetrics('gauge', unlabelledGauges),
  ...unlabelledMetrics('counter', unlabelledCounters),
  ...labelledMetrics,
];

export class MemberMetrics {
  readonly contentType: string = 'text/plain; version=0.0.4; charset=utf-8';
  private readonly health = { successes: 0, failures: 0 };

  constructor(
    private readonly read: () => MemberReadings,
    private readonly wallMs: () => number,
  ) {}

  text(): string {
    const scrape = { ...this.read(), process: readProcess(this.wallMs()), health: this.health };
    const texts = metrics.map(([type, name, help, read]) => {
      const samples = read(scrape).map(({ labels, value }) => sampleText(name, labels, value));
      return headText(name, type, help) + samples.join('');
    });
    return [...texts, histogramsText(scrape)].join('\n');
  }

  recordHealthCheck(isHealthy: boolean): void {
    this.health[isHealthy ? 'successes' : 'failures']++;
  }
}

function unlabelledMetrics(type: Metric[0], metrics: typeof unlabelledGauges): readonly Metric[] {
  return Object.entries(metrics).map(([name, [help, read]]) => [type, name, help, asSamples(read)]);
}

/** Wraps an unlabelled reading. An undefined value, such as an unset limit, yields no sample. */
function asSamples(read: ReadValue): ReadSamples {
  return (scrape) => {
    const value = read(scrape);
    return value === undefined ? [] : [{ labels: {}, value }];
  };
}

/**
 * All gRPC status codes. As in etcd, each is exported even with a count of 0, because dashboards
 * subtract handled from started calls, and a rate needs two values of a series.
 */
const codes = Object.values(Status).filter((code): code is Status => typeof code === 'number');

/** Returns a status name as gRPC's metrics spell it: `OK`, `NotFound`, `Canceled` (one l). */
function codeName(code: Status): string {
  if (code === Status.OK) return 'OK';
  if (code === Status.CANCELLED) return 'Canceled';
  const name = Status[code] ?? `Code(${String(code)})`;
  return name
    .toLowerCase()
    .split('_')
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join('');
}

interface ProcessReading {
  readonly residentBytes: number;
  /** Heap and buffers, excluding mapped files: the memory that must fit in RAM. */
  readonly anonymousBytes: number | undefined;
  readonly cpuSeconds: number;
  readonly openFiles: number | undefined;
  readonly startedAtSeconds: number;
}

/** Resource usage of this process. Values read from /proc are undefined on systems without it. */
function readProcess(wallMs: number): ProcessReading {
  const { user, system } = process.cpuUsage();
  return {
    residentBytes: process.memoryUsage.rss(),
    anonymousBytes: anonymousBytes(),
    cpuSeconds: (user + system) / 1e6,
    openFiles: openFiles(),
    startedAtSeconds: wallMs / 1000 - process.uptime(),
  };
}

function anonymousBytes(): number | undefined {
  try {
    const match = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'));
    return match === null ? undefined : Number(match[1]) * 1024;
  } catch {
    return undefined;
  }
}

function openFiles(): number | undefined {
  try {
    return readdirSync('/proc/self/fd').length;
  } catch {
    return undefined;
  }
}
