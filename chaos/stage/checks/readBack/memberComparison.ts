/**
 * Compares the members' data at one revision.
 *
 * A test cluster is compared by HashKV, which covers everything. A live cluster is compared by the
 * run's keys, unless its operator permits more: HashKV needs an administrator, reads the whole
 * database, and holds the backend's read lock, which blocks every write (`hashByRev` and
 * `batchTxBuffered.Unlock` in etcd 3.5 to 3.7).
 *
 * Hashes are comparable only if the members have the same compact revision. A client may compact
 * between two responses, so all members are then queried again, up to the time limit.
 *
 * At exactly the compacted revision, hashes are never comparable: etcd returns the hash of the data
 * before the compaction, or after a restart that of the remaining data, and 3.4 returns neither. In
 * that case the keys are compared instead.
 */
import { isUnsupported, type EtcdClient, type Failure } from '../../../../src/etcd/client';
import type { EtcdKeyValue } from '../../../../src/history';
import { HEALTH_KEY } from '../../../../src/etcd/kubernetes';
import { describeDivergence, DivergenceProbe } from './divergence';
import { describeStoredKeys, type StoredKeys } from './memberDifference';
import {
  rangeOfScope,
  keyIn,
  historyRevision,
  revisionInStore,
  type StoreScope,
} from '../../../cluster/targets/storeScope';
import { ResponsiveTime } from '../../../time/clock';
import { pause, waitFor } from '../../../time/wait';
import type { Workload } from '../../workloads';

export interface ComparisonOptions {
  readonly client: Pick<EtcdClient, 'hashKv' | 'range' | 'endpoints'>;
  readonly scope: StoreScope;
  /** A revision that some member has already reported, so all members have it or soon will. */
  readonly revision: number;
  /** Whether members may be asked to hash their whole databases. */
  readonly mayHash: boolean;
  /** The ranges to compare, with linearizable reads. Default: the whole scope, read locally. */
  readonly lists?: Workload['lists'];
  /** How long a member may take to catch up. */
  readonly limitMs: number;
  /** Unresponsive endpoints, which are not queried again. Default none. */
  readonly silent?: ReadonlySet<number>;
  readonly signal: AbortSignal;
}

/** One member's data at the compared revision. */
export interface MemberData {
  /** The member's data summarized as one string; undefined if it could not be queried. */
  readonly fingerprint: string | undefined;
  /** The member's keys and values, if they were read. */
  readonly keys?: StoredKeys;
  /** The member's compact revision, if the fingerprint depends on it. */
  readonly compacted?: number;
  /** The member's revision, if it had not reached the compared revision by the time limit. */
  readonly stuckAt?: number;
  /**
   * The member's revision, if it served linearizable reads below the compared one. Unlike
   * `stuckAt`, this is divergence rather than lag, even on a live cluster.
   */
  readonly divergedAt?: number;
  /** Whether the revision was compacted before the member was queried. */
  readonly wasCompacted?: boolean;
  readonly reason?: string;
}

export interface MemberComparison {
  /** How the members were compared: `range` is for live clusters and stores without HashKV. */
  readonly by: 'HashKV' | 'range';
  readonly revision: number;
  /** Each member's data, indexed by endpoint. */
  readonly members: readonly MemberData[];
}

const ROUNDS_MIN = 5;
const RETRY_DELAY_MS = 100;

export async function compareMembers(options: ComparisonOptions): Promise<MemberComparison> {
  if (options.mayHash) {
    const byHash = await compareBy('HashKV', options);
    const isHashed = byHash.members.some(({ fingerprint }) => fingerprint !== undefined);
    if (isHashed && !isAtCompaction(byHash, options.scope)) return withKeys(byHash, options);
  }
  return compareBy('range', options);
}

/** Adds each member's keys to the comparison if the hashes differ. */
async function withKeys(
  comparison: MemberComparison,
  options: ComparisonOptions,
): Promise<MemberComparison> {
  const { members, revision } = comparison;
  const hashes = members.flatMap(({ fingerprint }) => fingerprint ?? []);
  if (new Set(hashes).size < 2) return comparison;
  const membersWithKeys = await Promise.all(
    members.map(async (member, endpoint) => {
      if (member.fingerprint === undefined) return member;
      const response = await rangeOf(endpoint, { ...options, revision });
      return 'keys' in response ? { ...member, keys: response.keys } : member;
    }),
  );
  return { ...comparison, members: membersWithKeys };
}

async function compareBy(
  by: MemberComparison['by'],
  options: ComparisonOptions,
): Promise<MemberComparison> {
  const { client, signal } = options;
  using time = new ResponsiveTime();
  let { revision } = options;
  for (let round = 1; ; round += 1) {
    const members = await Promise.all(
      client.endpoints.map((_, endpoint) => readingOf(endpoint, by, { ...options, revision })),
    );
    const comparison = { by, revision, members };
    if (signal.aborted || !racedWithCompaction(members)) return comparison;
    // A member that is behind has not applied the last compaction yet, and needs more time.
    const isWorthWaiting =
      time.elapsedMs < options.limitMs && !isAtCompaction(comparison, options.scope);
    if (round >= ROUNDS_MIN && !isWorthWaiting) return comparison;
    await pause(RETRY_DELAY_MS, signal);
    revision = Math.max(revision, await newestRevision(options));
  }
}

/** Whether a compaction happened while the members were being queried. */
function racedWithCompaction(members: readonly MemberData[]): boolean {
  const hashedMembers = members.filter(({ fingerprint }) => fingerprint !== undefined);
  const compactRevisions = new Set(hashedMembers.map(({ compacted }) => compacted));
  return compactRevisions.size > 1 || members.some(({ wasCompacted }) => wasCompacted);
}

/** Whether the hashes may differ only because the compared revision is the compact revision. */
function isAtCompaction({ members, revision }: MemberComparison, scope: StoreScope): boolean {
  const storeRevision = revisionInStore(scope, revision);
  const isAffected = ({ compacted, wasCompacted }: MemberData): boolean =>
    wasCompacted || compacted === storeRevision;
  return racedWithCompaction(members) && members.some(isAffected);
}

async function newestRevision({ client, scope }: ComparisonOptions): Promise<number> {
  for (const endpoint of client.endpoints.keys()) {
    const response = await client.range({ key: scope.keyPrefix || HEALTH_KEY }, { endpoint });
    if (response.type === 'ok') return historyRevision(scope, response.revision);
  }
  return 0;
}

/** Reads a member's local data at a revision, without involving its peers. */
async function readingOf(
  endpoint: number,
  by: MemberComparison['by'],
  options: ComparisonOptions,
): Promise<MemberData> {
  const { client, scope, revision, limitMs, signal, silent } = options;
  if (silent?.has(endpoint))
    return { fingerprint: undefined, reason: 'the member did not respond' };
  const read = by === 'HashKV' ? hashOf : rangeOf;
  let lastError: ReadError = { error: 'no response', isFinal: false };
  const divergence = new DivergenceProbe({ ...options, endpoint });
  try {
    return await waitFor(
      async () => {
        const response = await read(endpoint, options);
        if ('fingerprint' in response) return response;
        lastError = response;
        const wasCompacted = response.reason === 'compacted';
        if (response.isFinal)
          return { fingerprint: undefined, reason: `${by}: ${response.error}`, wasCompacted };
        if (response.reason !== 'futureRevision') return undefined;
        const at = await divergence.afterRejection();
        if (at === undefined) return undefined;
        const reason = describeDivergence(at, revision);
        return { fingerprint: undefined, reason, stuckAt: at, divergedAt: at };
      },
      { what: `${by} at revision ${revision}`, limitMs, intervalMs: 50, signal },
    );
  } catch (error) {
    const reason = `${(error as Error).message}: ${lastError.error}`;
    if (signal.aborted) return { fingerprint: undefined, reason };
    const localRead = await client.range(
      { key: scope.keyPrefix || '\0', serializable: true },
      { endpoint },
    );
    const hasRevision = localRead.type === 'ok' && localRead.revision > 0;
    const at = hasRevision ? historyRevision(scope, localRead.revision) : revision;
    return { fingerprint: undefined, reason, ...(at < revision ? { stuckAt: at } : {}) };
  }
}

interface ReadError {
  readonly error: string;
  readonly isFinal: boolean;
  readonly reason?: Failure['reason'];
}

/** Calls HashKV. Ignores the header, which has the member's newest revision, not the hashed one. */
async function hashOf(
  endpoint: number,
  { client, scope, revision }: ComparisonOptions,
): Promise<MemberData | ReadError> {
  const storeRevision = revisionInStore(scope, revision);
  const outcome = await client.hashKv(storeRevision, { endpoint });
  if (outcome.type !== 'ok') return readError(outcome);
  const { hash, compactRevision, hashRevision } = outcome.value;
  // etcd reports `hashRevision` since 3.6.
  if (hashRevision > 0n && hashRevision !== BigInt(storeRevision)) {
    return { error: `revision ${hashRevision} was hashed, not ${storeRevision}`, isFinal: true };
  }
  const compacted = Number(compactRevision);
  return { fingerprint: `hash ${hash}, compacted at ${compacted}`, compacted };
}

async function rangeOf(
  endpoint: number,
  { client, scope, revision, lists }: ComparisonOptions,
): Promise<(MemberData & { readonly keys: StoredKeys }) | ReadError> {
  const { keyPrefix } = scope;
  const ranges = lists?.map(({ key, end }) => ({ key: keyPrefix + key, end: keyPrefix + end }));
  const kvs: EtcdKeyValue[] = [];
  for (const range of ranges ?? [{ ...rangeOfScope(scope), serializable: true }]) {
    const outcome = await client.range(
      { ...range, revision: revisionInStore(scope, revision) },
      { endpoint },
    );
    if (outcome.type !== 'ok') return readError(outcome);
    for (const kv of outcome.value.kvs) kvs.push(kv);
  }
  const fingerprint = kvs.map((kv) => JSON.stringify([kv.key, kv.value, kv.mod])).join(';');
  const keys = describeStoredKeys(kvs, (key) => keyIn(scope, key) ?? key);
  return { fingerprint, keys };
}

function readError(failure: Failure): ReadError {
  const { code, error, reason } = failure;
  const isFinal = reason === 'compacted' || isUnsupported(failure);
  return { error: `${code}: ${error}`, isFinal, reason };
}
