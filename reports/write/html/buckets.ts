/**
 * Throughput and latency over time, in time buckets of equal length.
 *
 * An operation counts in the bucket in which it completed. Percentiles are exact (nearest rank) and
 * cover completed operations only: an operation that never returned has no latency, and is counted
 * separately as indeterminate.
 */
import type { Operation } from '../../../src/history';

export interface Buckets {
  /** The midpoint of each bucket, in seconds. */
  readonly seconds: readonly number[];
  readonly bucketSeconds: number;
  /** Successful operations per second in each bucket. */
  readonly ok: readonly number[];
  readonly fail: readonly number[];
  /** Indeterminate operations per second, bucketed by invocation time. */
  readonly info: readonly number[];
  /** Latency in milliseconds; `null` for a bucket in which no operation succeeded. */
  readonly p50: readonly (number | null)[];
  readonly p95: readonly (number | null)[];
  readonly p99: readonly (number | null)[];
  readonly max: readonly (number | null)[];
}

/** A chart cannot resolve more buckets than this. */
const BUCKETS_MAX = 300;
/** With fewer operations per bucket, the plotted line is mostly noise. */
const OPERATIONS_PER_BUCKET = 25;
/** Ensures that a short run is still plotted as a line rather than a few points. */
const BUCKETS_MIN = 30;
const BUCKET_SECONDS_MIN = 0.1;

/** Bucket lengths are one of these factors times a power of ten. */
const roundFactors = [1, 2, 5];

/** Returns the shortest round bucket length in seconds that does not produce too many buckets. */
export function bucketLength(seconds: number, operations: number): number {
  const countMax = Math.min(BUCKETS_MAX, Math.max(BUCKETS_MIN, operations / OPERATIONS_PER_BUCKET));
  for (let power = BUCKET_SECONDS_MIN; ; power *= 10) {
    for (const factor of roundFactors) {
      const length = Number((factor * power).toPrecision(3));
      if (seconds / length <= countMax) return length;
    }
  }
}

/** Nearest-rank percentile of ascending values; `fraction` in (0, 1]. */
export function percentile(sortedValues: readonly number[], fraction: number): number | null {
  if (sortedValues.length === 0) return null;
  return sortedValues[Math.max(0, Math.ceil(fraction * sortedValues.length) - 1)]!;
}

export function bucketsOf(operations: readonly Operation[], seconds: number): Buckets {
  const bucketSeconds = bucketLength(seconds, operations.length);
  const count = Math.max(1, Math.ceil(seconds / bucketSeconds - 1e-9));
  const latencies: number[][] = Array.from({ length: count }, () => []);
  const fail = new Array<number>(count).fill(0);
  const info = new Array<number>(count).fill(0);
  for (const { outcome, call, return: end } of operations) {
    const time = outcome === 'info' ? call : end;
    const index = Math.min(count - 1, Math.max(0, Math.floor(time / 1e9 / bucketSeconds)));
    if (outcome === 'ok') latencies[index]!.push((end - call) / 1e6);
    else if (outcome === 'fail') fail[index]! += 1;
    else info[index]! += 1;
  }
  for (const bucket of latencies) bucket.sort((a, b) => a - b);
  const perSecond = (value: number): number => value / bucketSeconds;
  return {
    seconds: latencies.map((_, i) => Number(((i + 0.5) * bucketSeconds).toFixed(3))),
    bucketSeconds,
    ok: latencies.map((bucket) => perSecond(bucket.length)),
    fail: fail.map(perSecond),
    info: info.map(perSecond),
    p50: latencies.map((bucket) => percentile(bucket, 0.5)),
    p95: latencies.map((bucket) => percentile(bucket, 0.95)),
    p99: latencies.map((bucket) => percentile(bucket, 0.99)),
    max: latencies.map((bucket) => percentile(bucket, 1)),
  };
}
