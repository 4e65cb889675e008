/**
 * Summarizes a member's data for comparison: one hash of keys, revisions and values per lease.
 *
 * Leases may expire during the rehearsal and take their keys with them. So a lease's keys are
 * compared only while it exists, and the lease must live for at least its remaining TTL.
 */
import { createHash, type Hash } from 'node:crypto';

import { KVService, type KeyValue } from '../../../src/api';
import { counted } from '../../../src/base/helpers/words';
import { FROM_KEY, prefixEnd, toText, toWire, type EtcdClient } from '../../../src/etcd/client';
import type { RequestOutcome } from '../../../src/etcd/client/outcome';
import { TargetError } from '../../cluster/targets/target';
import { waitFor, WaitTimeout } from '../../time/wait';

/** Keys in the first range page. Later pages are larger: some versions scan all keys per page. */
const PAGE_KEYS_FIRST = 500;
const PAGE_KEYS_MAX = 50_000;
const PAGE_BYTES = 8 * 2 ** 20;
const RESPONSE_LIMIT_MS = 30_000;
const CATCH_UP_LIMIT_MS = 120_000;
const NO_LEASE = '0';

export interface MemberContents {
  readonly keys: number;
  /** Hash of each lease's keys, by decimal lease id; `0` is for keys without a lease. */
  readonly hashes: ReadonlyMap<string, string>;
  readonly leases: readonly string[];
  readonly members: readonly string[];
}

export interface ScanOptions {
  /** Keys with this prefix are excluded. */
  readonly excludedPrefix: string;
  readonly signal: AbortSignal;
  readonly onKey?: (kv: KeyValue) => void;
}

/** Returns the endpoint indexes of the voters, once each has applied all committed entries. */
export async function votersAmong(
  client: EtcdClient,
  signal: AbortSignal,
): Promise<readonly number[]> {
  const voters: number[] = [];
  for (const endpoint of client.endpoints.keys()) {
    const votes = async (): Promise<boolean> => {
      if (valueOf(await client.status({ endpoint }), 'its status').isLearner) return false;
      valueOf(await client.range({ key: 'any' }, { endpoint }), 'a key');
      return true;
    };
    const wait = { what: 'a member to catch up', limitMs: CATCH_UP_LIMIT_MS, intervalMs: 100 };
    const isVoter = await waitFor(votes, { ...wait, signal }).catch((error: Error) => {
      throw error instanceof WaitTimeout ? new TargetError('notReady', error.message) : error;
    });
    if (isVoter) voters.push(endpoint);
  }
  return voters;
}

/** Reads a member's local data, without involving its peers. */
export async function contentsOf(
  client: EtcdClient,
  endpoint: number,
  { excludedPrefix, signal, onKey }: ScanOptions,
): Promise<MemberContents> {
  const options = { endpoint, timeoutMs: RESPONSE_LIMIT_MS };
  const hashes = new Map<string, Hash>();
  let keys = 0;
  let limit = PAGE_KEYS_FIRST;
  const intervals = [
    { key: '\0', end: excludedPrefix },
    { key: prefixEnd(excludedPrefix), end: FROM_KEY },
  ];
  for (const { key: firstKey, end } of intervals) {
    let key = firstKey;
    for (let hasMore = true; hasMore;) {
      signal.throwIfAborted();
      // Real data is large and mostly binary, so hash the raw bytes without decoding them.
      const page = toWire.range(key, { end, limit, serializable: true });
      const outcome = await client.call(KVService.range, page, options);
      // After many small values, a page of large ones can exceed the size of a gRPC message.
      if (outcome.type !== 'ok' && outcome.code === 'resourceExhausted' && limit > 1) {
        limit = Math.ceil(limit / 8);
        continue;
      }
      const { kvs, more: isMore } = valueOf(outcome, 'its keys');
      let bytes = 1;
      for (const kv of kvs) {
        bytes += kv.key.length + kv.value.length;
        const lease = String(kv.lease);
        const hash = hashes.get(lease) ?? createHash('sha256');
        hashes.set(lease, hash);
        const { createRevision, modRevision, version } = kv;
        const metadata = [kv.key.length, kv.value.length, createRevision, modRevision, version];
        hash.update(metadata.join(' ')).update(kv.key).update(kv.value);
        keys++;
        onKey?.(kv);
      }
      const keysPerPage = Math.ceil((kvs.length * PAGE_BYTES) / bytes);
      limit = Math.max(1, Math.min(PAGE_KEYS_MAX, 8 * limit, keysPerPage));
      hasMore = isMore && kvs.length > 0;
      if (hasMore) key = `${toText(kvs.at(-1)!.key)}\0`;
    }
  }
  const { leases } = valueOf(await client.leaseLeases(options), 'its leases');
  const { members } = valueOf(await client.memberList({}, options), 'its members');
  return {
    keys,
    hashes: new Map([...hashes].map(([lease, hash]) => [lease, hash.digest('hex')])),
    leases: leases.toSorted(),
    members: members.map(({ name }) => name).sort(),
  };
}

/** Number of leases to query concurrently. */
const LEASE_BATCH_SIZE = 16;
/** Tolerance for early expiry: TTLs are whole seconds, and expiry is checked periodically. */
const EXPIRY_TOLERANCE_MS = 2_000;

/** Returns the earliest local time at which each lease may expire. Restarts only extend leases. */
export async function leaseEnds(
  client: EtcdClient,
  { leases }: MemberContents,
  signal: AbortSignal,
  endpoint = 0,
): Promise<ReadonlyMap<string, number>> {
  const expiries = new Map<string, number>();
  for (let offset = 0; offset < leases.length; offset += LEASE_BATCH_SIZE) {
    signal.throwIfAborted();
    const sentMs = performance.now();
    const batch = leases.slice(offset, offset + LEASE_BATCH_SIZE).map(async (lease) => {
      const outcome = await client.leaseTimeToLive({ lease }, { endpoint });
      const { ttlSeconds } = valueOf(outcome, `the TTL of lease ${lease}`);
      expiries.set(lease, sentMs + ttlSeconds * 1_000 - EXPIRY_TOLERANCE_MS);
    });
    await Promise.all(batch);
  }
  return expiries;
}

/** The data before an upgrade, which the data after the upgrade is compared with. */
export interface Baseline {
  readonly contents: MemberContents;
  readonly leaseEnds: ReadonlyMap<string, number>;
}

/** Lists how `current`, read at `performance.now()` time `nowMs`, differs from the baseline. */
export function differences(
  { contents: baseline, leaseEnds: expiries }: Baseline,
  current: MemberContents,
  nowMs: number,
): readonly string[] {
  const problems: string[] = [];
  if (baseline.hashes.get(NO_LEASE) !== current.hashes.get(NO_LEASE)) {
    problems.push(
      `keys without a lease differ (${counted(baseline.keys, 'key')} before, ${current.keys} now)`,
    );
  }
  const liveLeases = new Set(current.leases);
  for (const [lease, endMs] of expiries) {
    if (!liveLeases.has(lease) && nowMs < endMs) problems.push(`lease ${lease} expired early`);
  }
  for (const [lease, hash] of baseline.hashes) {
    // Skip expired leases: their keys may have been deleted in the middle of the paged read.
    if (lease === NO_LEASE || !liveLeases.has(lease) || current.hashes.get(lease) === hash)
      continue;
    problems.push(`the keys of lease ${lease} differ`);
  }
  if (baseline.members.join() !== current.members.join()) {
    problems.push(`members were ${baseline.members.join(', ')}, now ${current.members.join(', ')}`);
  }
  return problems;
}

function valueOf<Value>(outcome: RequestOutcome<Value>, description: string): Value {
  if (outcome.type === 'ok') return outcome.value;
  throw new TargetError('notReady', `a member did not return ${description}: ${outcome.error}`);
}
