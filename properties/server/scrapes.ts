/** Repeated metric scrapes must show the current peers only, as members are added and removed. */
import fc from 'fast-check';
import { MemberTelemetry } from '../../src/reference/server/assembly/memberTelemetry';
import { Distribution } from '../../src/base/runtime/distribution';
import {
  MemberMetrics,
  type MetricsSource,
} from '../../src/reference/server/metrics/memberMetrics';
import { assertSame } from '../checks/assertions';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'scrapes',
  sentence: 'A metrics scrape shows the current peers and no removed ones.',
};
const RUNS = 4;

const inputs = fc.array(fc.subarray([2, 3, 4, 5]), { minLength: 2, maxLength: 4 });

export const checkScrapes = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly (readonly number[])[]): void {
  let peers: readonly number[] = [];
  const metricsNow = (): MemberMetrics => new MemberMetrics(memberWith(() => peers));
  const metrics = metricsNow();
  for (const others of list) {
    peers = others;
    assertSame('the scraped per-peer metrics', peersIn(metrics), peersIn(metricsNow()));
  }
}

/** Returns the metric series that have a peer label. */
function peersIn(metrics: MemberMetrics): readonly string[] {
  const text = metrics.text();
  return text.split('\n').filter((line) => /(?:To|From|Peer|remote)\w*="/i.test(line));
}

function memberWith(peers: () => readonly number[]): MetricsSource {
  const roundTrips = new Distribution([1]);
  const link = { isConnected: true, sentBytes: 1, receivedBytes: 1, sendFailures: 0, roundTrips };
  const snapshots = { sent: 0, failed: 0, sending: false };
  return {
    driver: { node: {}, machine: {}, load: () => ({}), snapshotsTo: () => snapshots },
    backend: { memberId: 1n, status: () => ({}) },
    log: { firstIndex: () => 1 },
    transport: { traffic: () => peers().map((id) => ({ id, ...link })) },
    watches: {},
    state: {},
    telemetry: new MemberTelemetry({ nowMs: () => 0 }),
  } as unknown as MetricsSource;
}
