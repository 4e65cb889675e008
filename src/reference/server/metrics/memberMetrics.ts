/**
 * A member's metrics in Prometheus text format: etcd's names where the meaning is the same, plus
 * extra metrics for the memory bounds.
 *
 * Invariant: only the health check counters are stored here. Everything else is read from the
 * member during a scrape, so metrics cost almost nothing between scrapes.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { status as Status } from '@grpc/grpc-js';

import { capitalized } from '../../../base/helpers/words';
import type { WatchHub, StateMachine } from '../../kv';
import type { Driver } from '../../member/driver';
import type { DriverLoad } from '../../member/driverLoad';
import type { LogStore } from '../../storage/logStore';
import type { TcpTransport, PeerTraffic } from '../../transport/tcpTransport';
import type { MemberStateStore } from '../assembly/memberState';
import type { MemberTelemetry } from '../assembly/memberTelemetry';
import type { Backend, MemberStatus } from '../services';
import type { CallCount } from '../services/callCounts';
import { type Labels, type Series, metricText } from './prometheusText';

export interface MetricsSource {
  readonly driver: Driver;
  readonly backend: Backend;
  readonly log: LogStore;
  readonly transport: TcpTransport;
  readonly watches: WatchHub;
  readonly state: Pick<MemberStateStore, 'commits'>;
  readonly telemetry: MemberTelemetry;
}

/** All values of one scrape, read at the same moment. */
interface Scrape extends MetricsSource {
  readonly machine: StateMachine;
  readonly status: MemberStatus;
  readonly load: DriverLoad;
  readonly peers: readonly PeerTraffic[];
  readonly health: { readonly successes: number; readonly failures: number };
}

/** Returns labelled series, or one value; undefined if this system cannot provide it. */
type Read = (scrape: Scrape) => Series[] | Series[1] | undefined;
type Metrics = Readonly<Record<string, readonly [help: string, read: Read]>>;

const gauge: Metrics = {
  etcd_server_has_leader: [
    'Whether a leader is known: 1 or 0.',
    (r) => Number(r.backend.hasLeader),
  ],
  etcd_server_is_leader: [
    'Whether this member leads: 1 or 0.',
    (r) => Number(r.driver.node.role === 'leader'),
  ],
  etcd_server_is_learner: ['Whether this member is a learner.', (r) => Number(r.backend.isLearner)],
  etcd_server_proposals_committed_total: ['Commit index.', (r) => r.status.raftIndex],
  etcd_server_proposals_applied_total: ['Applied index.', (r) => r.machine.appliedIndex],
  etcd_server_proposals_pending: ['Pending proposals.', (r) => r.load.proposalsPending],
  etcd_server_snapshot_apply_in_progress_total: [
    'Whether a snapshot of the leader is being installed: 1 or 0.',
    (r) => Number(r.load.isInstalling),
  ],
  etcd_mvcc_db_total_size_in_bytes: ['Size of the state in bytes.', (r) => r.status.dbSize],
  etcd_mvcc_db_total_size_in_use_in_bytes: [
    'Bytes of the state in use.',
    (r) => r.status.dbSizeInUse,
  ],
  // etcd reports an unlimited quota as 0 in a status and as -1 in its metrics.
  etcd_server_quota_backend_bytes: [
    'Storage quota; -1 if unlimited.',
    (r) => r.status.dbSizeQuota || -1,
  ],
  etcd_debugging_mvcc_keys_total: ['Live keys.', (r) => r.machine.keyCount],
  etcd_debugging_mvcc_current_revision: [
    'Newest revision of the store.',
    (r) => r.machine.revision,
  ],
  etcd_debugging_mvcc_compact_revision: ['Compact revision.', (r) => r.machine.compactedRevision],
  etcd_debugging_mvcc_watcher_total: ['Watches.', (r) => r.watches.watcherCount],
  etcd_debugging_mvcc_slow_watcher_total: [
    'Watches that lag the store.',
    (r) => r.watches.behindCount,
  ],
  etcd_debugging_mvcc_watch_stream_total: ['Open watch streams.', (r) => r.watches.streamCount],
  log_disk_bytes: ['Bytes of the log on disk.', (r) => r.log.bytes],
  log_first_index: ['Index of the oldest retained log entry.', (r) => r.log.firstIndex()],
  mem_state_bytes: ['Bytes of keys and values, old versions included.', (r) => r.machine.bytes],
  mem_log_bytes: ['Bytes of log entries in memory.', (r) => r.log.cachedBytes],
  mem_log_limit_bytes: ['Limit of mem_log_bytes.', (r) => r.log.cacheBytesMax],
  mem_inflight_bytes: [
    'Bytes in flight: requests waiting for the log, entries being applied, messages and snapshot ' +
      'chunks queued for other members.',
    (r) => r.load.inflightBytes + r.transport.queuedBytes,
  ],
  mem_inflight_limit_bytes: [
    'Limit of mem_inflight_bytes.',
    (r) => r.load.inflightBytesMax + r.transport.queuedBytesMax,
  ],
  mem_watch_bytes: [
    'Bytes of events buffered for slow clients.',
    (r) => r.watches.waitingBytes + r.watches.sendingBytes,
  ],
  mem_watch_limit_bytes: ['Limit of mem_watch_bytes.', (r) => r.watches.totalBytesMax],
  process_resident_memory_bytes: ['Resident memory.', () => process.memoryUsage.rss()],
  process_anonymous_memory_bytes: ['Resident memory, without mapped files.', anonymousBytes],
  process_open_fds: ['Open file descriptors.', openFiles],
  process_start_time_seconds: [
    'Start time (Unix time).',
    () => Date.now() / 1000 - process.uptime(),
  ],
  etcd_network_snapshot_send_inflights_total: [
    'Snapshots that are being sent.',
    perPeer('To', ({ id }, driver) => Number(driver.snapshotsTo(id).sending)),
  ],
  etcd_network_active_peers: [
    'Whether a peer is connected: 1 or 0.',
    ({ backend, peers }) =>
      peers.map(({ id, isConnected }) => [
        { Local: backend.memberId.toString(16), Remote: id.toString(16) },
        Number(isConnected),
      ]),
  ],
  etcd_server_version: [
    'Version of the API that is served.',
    (r) => [[{ server_version: r.status.version }, 1]],
  ],
  etcd_server_id: [
    'Id of this member.',
    (r) => [[{ server_id: r.backend.memberId.toString(16) }, 1]],
  ],
};

const counter: Metrics = {
  etcd_server_leader_changes_seen_total: ['Leader changes seen.', (r) => r.telemetry.leaderChanges],
  etcd_server_proposals_failed_total: ['Requests that timed out.', (r) => r.load.proposalsFailed],
  etcd_mvcc_put_total: ['Puts applied by this member.', (r) => r.telemetry.puts],
  etcd_mvcc_delete_total: ['Keys deleted by this member.', (r) => r.telemetry.deletes],
  etcd_disk_wal_write_bytes_total: ['Bytes written to the log.', (r) => r.log.bytesWritten],
  etcd_network_client_grpc_sent_bytes_total: [
    'Bytes of messages sent to clients.',
    (r) => r.telemetry.calls.sentBytes,
  ],
  etcd_network_client_grpc_received_bytes_total: [
    'Bytes of messages received from clients.',
    (r) => r.telemetry.calls.receivedBytes,
  ],
  process_cpu_seconds_total: ['CPU time used.', cpuSeconds],
  etcd_server_health_success: ['Health checks that succeeded.', (r) => r.health.successes],
  etcd_server_health_failures: ['Health checks that failed.', (r) => r.health.failures],
  etcd_network_peer_sent_bytes_total: [
    'Bytes sent to a member.',
    perPeer('To', (peer) => peer.sentBytes),
  ],
  etcd_network_peer_received_bytes_total: [
    'Bytes received from a member.',
    perPeer('From', (peer) => peer.receivedBytes),
  ],
  etcd_network_peer_sent_failures_total: [
    'Messages to a member that were dropped: no connection, or a full send queue.',
    perPeer('To', (peer) => peer.sendFailures),
  ],
  etcd_network_snapshot_send_success: [
    'Snapshots that were sent completely.',
    perPeer('To', ({ id }, driver) => driver.snapshotsTo(id).sent),
  ],
  etcd_network_snapshot_send_failures: [
    'Snapshots whose transfer failed.',
    perPeer('To', ({ id }, driver) => driver.snapshotsTo(id).failed),
  ],
  grpc_server_started_total: [
    'Calls that were started.',
    perMethod((call, labels) => [[labels, call.started]]),
  ],
  grpc_server_handled_total: [
    'Calls that were completed, by status.',
    perMethod(({ handled }, labels) =>
      codes.map((code) => [{ ...labels, grpc_code: codeName(code) }, handled.get(code) ?? 0]),
    ),
  ],
};

const histogram: Metrics = {
  etcd_disk_wal_fsync_duration_seconds: [
    'How long a sync of the log took.',
    (r) => r.telemetry.syncDurations,
  ],
  etcd_disk_backend_commit_duration_seconds: [
    'How long a state transaction took to commit to disk.',
    (r) => r.state.commits,
  ],
  etcd_network_peer_round_trip_time_seconds: [
    'Round-trip time of a ping, by peer.',
    perPeer('To', (peer) => peer.roundTrips),
  ],
  grpc_server_handling_seconds: [
    'Duration of a gRPC call.',
    perMethod((call, labels) => [[labels, call.durations]]),
  ],
};

function perPeer(label: string, read: (peer: PeerTraffic, driver: Driver) => Series[1]): Read {
  return ({ peers, driver }) =>
    peers.map((peer) => [{ [label]: peer.id.toString(16) }, read(peer, driver)]);
}

function perMethod(read: (call: CallCount, labels: Labels) => Series[]): Read {
  return ({ telemetry }) =>
    telemetry.calls.read().flatMap((call) => {
      const labels = { grpc_type: call.type, grpc_service: call.service, grpc_method: call.method };
      return read(call, labels);
    });
}

export class MemberMetrics {
  readonly contentType: string = 'text/plain; version=0.0.4; charset=utf-8';
  private readonly health = { successes: 0, failures: 0 };

  constructor(private readonly source: MetricsSource) {}

  text(): string {
    const { source, health } = this;
    const { driver, backend, transport } = source;
    const readings = { status: backend.status(), load: driver.load(), peers: transport.traffic() };
    const scrape = { ...source, ...readings, machine: driver.machine, health };
    const texts = Object.entries({ gauge, counter, histogram }).flatMap(([type, metrics]) =>
      Object.entries(metrics).map(([name, [help, read]]) => {
        const value = read(scrape) ?? [];
        return metricText(name, type, help, Array.isArray(value) ? value : [[{}, value]]);
      }),
    );
    return texts.join('\n');
  }

  recordHealthCheck(isHealthy: boolean): void {
    this.health[isHealthy ? 'successes' : 'failures']++;
  }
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
  return name.toLowerCase().split('_').map(capitalized).join('');
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Heap and buffers, excluding mapped files: the memory that must fit in RAM. */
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
