/** The metrics of a real one-member cluster while clients use it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservedPorts } from '../../../../chaos/testing/reservedPorts';
import { EtcdClient } from '../../../etcd/client';
import { parseCluster } from '../config/clusterConfig';
import { Logger } from '../config/logger';
import { Member } from './member';
import { MemberTelemetry } from './memberTelemetry';
import { parseExposition, type Exposition } from '../metrics/testing/exposition';

let directory: string;
let member: Member;
let client: EtcdClient;
let clientPort: number;
let metricsPort: number;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-metrics-'));
  const ports = await reservedPorts(3);
  const [peerPort, ...otherPorts] = ports as readonly [number, number, number];
  [clientPort, metricsPort] = otherPorts;
  const host = '127.0.0.1';
  const clientUrl = `http://${host}:${clientPort}`;
  const silentLogger = new Logger(
    'error',
    () => undefined,
    () => 0,
  );
  member = await Member.start(
    {
      cluster: parseCluster('n1', `n1=http://${host}:${peerPort}`, 'test'),
      dataDir: join(directory, 'n1'),
      clientListen: [{ host, port: clientPort, tls: false }],
      clientUrls: [clientUrl],
      peerListen: [{ host, port: peerPort, tls: false }],
      metricsListen: [{ host, port: metricsPort, tls: false }],
      newCluster: true,
      maxRequestBytes: 100_000,
      maxTxnOps: 128,
      driver: { tickMs: 10 },
    },
    silentLogger,
  );
  client = new EtcdClient({ endpoints: [clientUrl], timeoutMs: 10_000 });
});

afterAll(async () => {
  client.close();
  await member.close();
  rmSync(directory, { recursive: true });
});

function fetch(port: number, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path, agent: false }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve(Buffer.concat(chunks).toString()));
    }).on('error', reject);
  });
}

async function scrape(port = clientPort): Promise<Exposition> {
  return parseExposition(await fetch(port, '/metrics'));
}

/**
 * Scrapes the metrics once they are stable. A new member publishes its client URLs in a log entry
 * that may follow a client's first write, and entries are applied shortly after their commit.
 */
async function scrapeWhenSettled(): Promise<Exposition> {
  for (;;) {
    const isPublished = member.driver.machine.cluster.members[0]!.clientUrls.length > 0;
    const metrics = await scrape();
    const committedIndex = metrics.get('etcd_server_proposals_committed_total');
    if (isPublished && metrics.get('etcd_server_proposals_applied_total') === committedIndex)
      return metrics;
  }
}

async function put(key: string, value: string): Promise<void> {
  for (;;) {
    const outcome = await client.put({ key, value });
    if (outcome.type === 'ok') return;
    // A member that has just started must elect itself first.
    if (outcome.code !== 'unavailable') throw new Error(outcome.error);
  }
}

const handledMetric = (method: string, code: string, service = 'KV'): string =>
  `grpc_server_handled_total{grpc_type="unary",grpc_service="etcdserverpb.${service}",` +
  `grpc_method="${method}",grpc_code="${code}"}`;

describe('the metrics of a member', () => {
  it('count the puts, deletes and ranges of clients', async () => {
    await put('warm', 'up');
    const before = await scrapeWhenSettled();
    for (const key of ['a', 'b', 'c']) await put(key, 'x'.repeat(1000));
    await client.deleteRange({ key: 'a' });
    await client.range({ key: 'b' });
    await client.put({ key: '', value: 'refused' });
    const after = await scrape();
    const increase = (name: string): number => after.get(name)! - (before.get(name) ?? 0);
    expect({
      puts: increase('etcd_mvcc_put_total'),
      deletes: increase('etcd_mvcc_delete_total'),
      keys: increase('etcd_debugging_mvcc_keys_total'),
      revisions: increase('etcd_debugging_mvcc_current_revision'),
      committed: increase('etcd_server_proposals_committed_total'),
      applied: increase('etcd_server_proposals_applied_total'),
      putsOk: increase(handledMetric('Put', 'OK')),
      putsRejected: increase(handledMetric('Put', 'InvalidArgument')),
      rangesOk: increase(handledMetric('Range', 'OK')),
    }).toEqual({
      puts: 3,
      deletes: 1,
      keys: 2,
      revisions: 4,
      committed: 4,
      applied: 4,
      putsOk: 3,
      putsRejected: 1,
      rangesOk: 1,
    });
    expect(increase('etcd_disk_wal_write_bytes_total')).toBeGreaterThan(3000);
    expect(increase('etcd_disk_wal_write_bytes_total')).toBeLessThan(5000);
    expect(increase('etcd_disk_wal_fsync_duration_seconds_count')).toBeGreaterThanOrEqual(4);
    expect(increase('etcd_disk_wal_fsync_duration_seconds_sum')).toBeGreaterThan(0);
    expect(increase('mem_state_bytes')).toBeGreaterThan(3000);
    expect(increase('mem_log_bytes')).toBeGreaterThan(3000);
  });

  it('report the leader and the version', async () => {
    const metrics = await scrape();
    expect(metrics.get('etcd_server_has_leader')).toBe(1);
    expect(metrics.get('etcd_server_is_leader')).toBe(1);
    expect(metrics.get('etcd_server_is_learner')).toBe(0);
    expect(metrics.get('etcd_server_leader_changes_seen_total')).toBe(1);
    expect(metrics.get('etcd_server_version{server_version="3.4.31"}')).toBe(1);
  });

  it('report memory use and limits for the log, in-flight data and watches', async () => {
    const metrics = await scrape();
    for (const part of ['log', 'inflight', 'watch']) {
      const limit = metrics.get(`mem_${part}_limit_bytes`)!;
      expect(limit).toBeGreaterThan(0);
      expect(metrics.get(`mem_${part}_bytes`)).toBeLessThanOrEqual(limit);
    }
    expect(metrics.get('mem_inflight_bytes')).toBe(0);
    expect(metrics.get('process_resident_memory_bytes')).toBeGreaterThan(2 ** 24);
    const anonymousBytes = metrics.get('process_anonymous_memory_bytes');
    // Only Linux reports anonymous memory; other systems must leave the gauge out.
    if (process.platform !== 'linux') expect(anonymousBytes).toBeUndefined();
    else expect(anonymousBytes).toBeLessThan(metrics.get('process_resident_memory_bytes')!);
  });

  it('count watches while they are open', async () => {
    await new Promise<void>((resolve, reject) => {
      const stream = client.watch({
        onResponse: () => resolve(),
        onEnd: ({ error }) => reject(new Error(error)),
      });
      stream.create({ key: 'a' });
    });
    const metrics = await scrape();
    expect(metrics.get('etcd_debugging_mvcc_watcher_total')).toBe(1);
    expect(metrics.get('etcd_debugging_mvcc_watch_stream_total')).toBe(1);
    expect(metrics.get('etcd_debugging_mvcc_slow_watcher_total')).toBe(0);
  });

  it('are also served on the metrics port, and count health checks', async () => {
    const before = await scrape(metricsPort);
    expect(await fetch(metricsPort, '/health')).toBe('{"health":"true","reason":""}');
    const after = await scrape(metricsPort);
    expect(after.get('etcd_server_health_success')).toBe(
      before.get('etcd_server_health_success')! + 1,
    );
    expect(after.get('etcd_mvcc_put_total')).toBe((await scrape()).get('etcd_mvcc_put_total'));
  });
});

describe('leader changes', () => {
  it('increment the metric when a new leader appears, but not when the leader is lost', () => {
    const telemetry = new MemberTelemetry({ nowMs: () => 0 });
    for (const leader of [0, 3, 0, 3, 3, 5, 0]) telemetry.leaderChanged(leader);
    expect(telemetry.leaderChanges).toBe(3);
  });
});
