/** Sends range requests to one member, with pauses that hold them to 1% of its time. */
import { setTimeout as pause } from 'node:timers/promises';

import { KVService, type RangeRequest, type RangeResponse } from '../../api';
import { MIB } from '../../base/helpers/sizes';
import { toWire, type EtcdClient } from '../../etcd/client';

// Estimates how much of a member's time a read took. Its latency overstates that whenever this
// process or the network stalls. So a single slow read counts only in part, while a member that is
// slow on most reads is charged in full.

/** What a member did for a read. */
interface ReadWork {
  readonly keysReturned: number;
  readonly keysCounted: number;
  readonly bytes: number;
}

/** The CPU time of etcd 3.4 and 3.7, from `npm run bench -- advise --cases reads`. */
const REQUEST_MS = 0.4;
const RETURNED_KEY_MS = 0.002;
const COUNTED_KEY_MS = 0.000_2;
const MIB_MS = 5;
const READS_REMEMBERED = 8;
/** Even an isolated slow read is charged this share of its latency. */
const OUTLIER_SHARE = 0.1;

export function expectedMsOf({ keysReturned, keysCounted, bytes }: ReadWork): number {
  const keysMs = keysReturned * RETURNED_KEY_MS + keysCounted * COUNTED_KEY_MS;
  return REQUEST_MS + keysMs + (MIB_MS * bytes) / MIB;
}

export class ReadCost {
  /** For each recent read, its measured time divided by its expected time. */
  private slowdowns: readonly number[] = [1];

  /** @param latencyMs the latency of the read beyond that of a trivial request. */
  costMsOf(work: ReadWork, latencyMs: number): number {
    const [measuredMs, expectedMs] = [REQUEST_MS + latencyMs, expectedMsOf(work)];
    this.slowdowns = [...this.slowdowns, measuredMs / expectedMs].slice(-READS_REMEMBERED);
    const lowerQuartile = this.slowdowns.toSorted((a, b) => a - b)[this.slowdowns.length >> 2]!;
    const usualMs = expectedMs * Math.max(1, lowerQuartile);
    return Math.max(Math.min(measuredMs, usualMs), OUTLIER_SHARE * measuredMs);
  }
}

const PAUSE_FACTOR = 100;
/** This much work needs no pause first, so that a small store is read at once. */
const BURST_MS = 10;
const READ_TIMEOUT_MS = 5_000;

export class ReadError extends Error {
  override readonly name = 'ReadError';
}

export class ThrottledReader {
  private readonly startMs = performance.now();
  private readonly cost = new ReadCost();
  private roundTripMs = 0;
  private spentMs = 0;

  constructor(
    private readonly client: EtcdClient,
    private readonly signal: AbortSignal,
  ) {}

  /** The time for which the work so far uses 1% of the member. */
  get paidSeconds(): number {
    return (this.spentMs * PAUSE_FACTOR) / 1_000;
  }

  /** Measures the round trip of the network, which is not the member's time. */
  async calibrate(): Promise<void> {
    const request = toWire.range('\0', { serializable: true, countOnly: true });
    // The first request also opens the connection.
    const times = [await this.send(request), await this.send(request), await this.send(request)];
    this.roundTripMs = Math.min(...times.map(({ tookMs }) => tookMs));
  }

  /** Waits until the next request is due. Returns false at once if that is after `endMs`. */
  async turn(endMs: number): Promise<boolean> {
    const nowMs = performance.now();
    const dueMs = Math.max(nowMs, this.startMs + (this.spentMs - BURST_MS) * PAUSE_FACTOR);
    if (dueMs > endMs) return false;
    await pause(dueMs - nowMs, undefined, { signal: this.signal }).catch(() => undefined);
    return !this.signal.aborted;
  }

  /** Accounts for work that another kind of request has caused. */
  charge(costMs: number): void {
    this.spentMs += costMs;
  }

  /** @throws ReadError if the member rejects the request or does not respond. */
  async read(request: RangeRequest): Promise<RangeResponse> {
    const { response, tookMs } = await this.send(request);
    const { kvs, count } = response;
    const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    const work = { keysReturned: kvs.length, keysCounted: Number(count), bytes };
    this.charge(this.cost.costMsOf(work, Math.max(0, tookMs - this.roundTripMs)));
    return response;
  }

  private async send(request: RangeRequest) {
    const sentMs = performance.now();
    let tookMs = 0;
    // The clock stops before the response is decoded, which is the time of this process.
    const responseDeserialize = (bytes: Buffer): RangeResponse => {
      tookMs = performance.now() - sentMs;
      return KVService.range.responseDeserialize(bytes);
    };
    const method = { ...KVService.range, responseDeserialize };
    const outcome = await this.client.call(method, request, { timeoutMs: READ_TIMEOUT_MS });
    if (outcome.type === 'ok') return { response: outcome.value, tookMs };
    const isTimeout = performance.now() - sentMs >= 0.9 * READ_TIMEOUT_MS;
    throw new ReadError(isTimeout ? `no response in ${READ_TIMEOUT_MS / 1_000} s` : outcome.error);
  }
}
