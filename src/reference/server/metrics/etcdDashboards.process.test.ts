/** Tests that members export the metrics that etcd's monitoring mixin and dashboard use. */
import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '../../../etcd/client';
import { MemberCluster, untilOk } from '../testing/memberCluster';
import { parseExposition } from './testing/exposition';

const methodLabels = ['grpc_method', 'grpc_service', 'grpc_type'];

const requiredMetrics = [
  ['etcd_server_has_leader', 'gauge', []],
  ['etcd_server_leader_changes_seen_total', 'counter', []],
  ['etcd_server_proposals_failed_total', 'counter', []],
  ['etcd_server_proposals_pending', 'gauge', []],
  ['etcd_server_proposals_committed_total', 'gauge', []],
  ['etcd_server_proposals_applied_total', 'gauge', []],
  ['etcd_server_quota_backend_bytes', 'gauge', []],
  ['etcd_mvcc_db_total_size_in_bytes', 'gauge', []],
  ['etcd_mvcc_db_total_size_in_use_in_bytes', 'gauge', []],
  ['etcd_disk_wal_fsync_duration_seconds', 'histogram', []],
  ['etcd_disk_backend_commit_duration_seconds', 'histogram', []],
  ['etcd_network_peer_sent_failures_total', 'counter', ['To']],
  ['etcd_network_peer_round_trip_time_seconds', 'histogram', ['To']],
  ['etcd_network_peer_sent_bytes_total', 'counter', ['To']],
  ['etcd_network_peer_received_bytes_total', 'counter', ['From']],
  ['etcd_network_client_grpc_sent_bytes_total', 'counter', []],
  ['etcd_network_client_grpc_received_bytes_total', 'counter', []],
  ['grpc_server_started_total', 'counter', methodLabels],
  ['grpc_server_handled_total', 'counter', ['grpc_code', ...methodLabels]],
  ['grpc_server_handling_seconds', 'histogram', methodLabels],
  ['process_resident_memory_bytes', 'gauge', []],
] as const;

let directory: string;
let cluster: MemberCluster;
let client: EtcdClient;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-dashboards-'));
  cluster = await MemberCluster.make(directory, 3);
  await cluster.start('n1', 'n2', 'n3');
  client = new EtcdClient({ endpoints: [cluster.url('n1')], timeoutMs: 10_000 });
  await untilOk(() => client.put({ key: 'a', value: '1' }));
});
afterAll(async () => {
  client.close();
  await cluster.close();
  rmSync(directory, { recursive: true });
});

function scrape(name: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get(`${cluster.url(name)}/metrics`, { agent: false }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve(Buffer.concat(chunks).toString()));
    }).on('error', reject);
  });
}

/** Returns a member's id in the hex format used in metric labels. */
async function idOf(name: string): Promise<string> {
  return /^etcd_server_id{server_id="(\w+)"}/m.exec(await scrape(name))![1]!;
}

/** Returns the distinct sets of label names among the samples of a metric. */
function labelsOf(text: string, name: string, type: string): readonly string[] {
  const suffix = type === 'histogram' ? '_bucket' : '';
  const samples = [...parseExposition(text).keys()].filter((key) =>
    new RegExp(`^${name}${suffix}({|$)`).test(key),
  );
  const labels = samples.map((key) => [...key.matchAll(/(\w+)="/g)].map((match) => match[1]!));
  return [...new Set(labels.map((names) => names.sort().join(' ')))];
}

it("a member exports every metric that etcd's dashboards and alerts use", async () => {
  const text = await scrape('n1');
  const actual = requiredMetrics.map(([name, type]) => {
    const declaredType = new RegExp(`^# TYPE ${name} (\\w+)$`, 'm').exec(text)?.[1];
    return [name, declaredType, labelsOf(text, name, type)];
  });
  const expected = requiredMetrics.map(([name, type, labels]) => {
    const names = type === 'histogram' ? [...labels, 'le'] : [...labels];
    return [name, type, [names.sort().join(' ')]];
  });
  expect(actual).toEqual(expected);
});

it('a member exports the gRPC stream counters before any stream has ended', async () => {
  const metrics = parseExposition(await scrape('n1'));
  const watch = 'grpc_type="bidi_stream",grpc_service="etcdserverpb.Watch",grpc_method="Watch"';
  expect(metrics.get(`grpc_server_started_total{${watch}}`)).toBe(0);
  expect(metrics.get(`grpc_server_handled_total{${watch},grpc_code="OK"}`)).toBe(0);
});

it("a member's metrics measure call durations, client traffic and peer round trips", async () => {
  const put = '{grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"}';
  const before = parseExposition(await scrape('n1'));
  const value = 'x'.repeat(1000);
  await untilOk(() => client.put({ key: 'a', value }));
  const after = parseExposition(await scrape('n1'));
  const increase = (name: string): number => after.get(name)! - before.get(name)!;
  expect(increase(`grpc_server_handling_seconds_count${put}`)).toBe(1);
  expect(increase(`grpc_server_handling_seconds_sum${put}`)).toBeGreaterThan(0);
  // Only the protobuf message is counted, without framing: two fields with tags and lengths.
  expect(increase('etcd_network_client_grpc_received_bytes_total')).toBe(3 + 1003);
  expect(increase('etcd_network_client_grpc_sent_bytes_total')).toBeGreaterThan(4);
  expect(after.get('etcd_server_quota_backend_bytes')).toBe(2 * 1024 ** 3);
  const peerId = await idOf('n2');
  const roundTripsMetric = `etcd_network_peer_round_trip_time_seconds_count{To="${peerId}"}`;
  expect(after.get(roundTripsMetric)).toBeGreaterThan(0);
});

it("a member's metrics count the messages dropped because a peer is down", async () => {
  const downId = await idOf('n3');
  await cluster.stop('n3');
  const failuresMetric = `etcd_network_peer_sent_failures_total{To="${downId}"}`;
  const sum = async (): Promise<number> => {
    const texts = await Promise.all(['n1', 'n2'].map(scrape));
    return texts.reduce((total, text) => total + parseExposition(text).get(failuresMetric)!, 0);
  };
  const before = await sum();
  // The leader keeps sending heartbeats.
  while ((await sum()) < before + 5) await untilOk(() => client.put({ key: 'a', value: '1' }));
});
