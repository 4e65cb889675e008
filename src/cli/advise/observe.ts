/**
 * Observes a live cluster without changing it: scrapes each member's metrics twice, and in between
 * watches the writes and searches the keys.
 *
 * The cost is bounded. The watch stops after a fixed number of bytes, and the search is throttled
 * to 1% of one member's time, however many keys there are.
 */
import { pause } from '../../../chaos/time/wait';
import {
  clustersOf,
  memberAdviceFor,
  memoryOf,
  numberIn,
  retentionOf,
  quotaGrowthOf,
  databaseOf,
  healthWarnings,
  storeAdviceFor,
  withSample,
  type EtcdctlAccess,
  type KeyFacts,
  type LiveKeys,
  type MemberAdvice,
  type ObservedGrowth,
  type MemberView,
  type Retention,
  type SampleHistory,
  type StoreAdvice,
  type WriteSummary,
} from '../../etcd/advice';
import { QUOTA_URGENT_SECONDS } from '../../etcd/advice/databaseRules';
import { resolveAccess, storeClient, TargetError } from '../../../chaos';
import { knownDefects, UPSTREAM_CHECKED_ON } from '../../../reports';
import type { EtcdClient } from '../../etcd/client';
import { KeySearch, type SearchResult } from './keySearch';
import { compareMembers } from './readReplicas';
import { SearchGate } from './searchGate';
import { watchWrites, type ObservedWrites } from './watchWrites';
import { certificatesOf } from './certificates';
import {
  sampleMetrics,
  readClusterStatus,
  type ClusterStatus,
  type MetricsSample,
  type MetricsEndpoints,
  isLearner,
} from './members';

/** The longest wait for a further sample, which shows whether the database keeps growing. */
const CONFIRMATION_SECONDS_MAX = 30;
/** How long to wait for a leader: enough for several elections of one second each. */
const ELECTION_MS = 4_000;
/** With fewer observed writes than this, writes are estimated from the keys' versions instead. */
const WRITES_MIN = 20;

export interface ObserveOptions extends MetricsEndpoints {
  readonly user?: { readonly name: string; readonly password: string } | undefined;
  readonly seconds: number;
  /** How long the search may go on while a large log or database is unexplained. */
  readonly secondsMax?: number | undefined;
  readonly snapshotCount?: number | undefined;
  readonly catchUpEntries?: number | undefined;
  readonly memoryLimitBytes: number;
  readonly isLimitAssumed?: boolean | undefined;
  readonly etcdctlAccess?: EtcdctlAccess | undefined;
  readonly signal: AbortSignal;
  /** The samples of earlier runs, if any. */
  readonly earlier?: SampleHistory | undefined;
  /** Called if the search for keys goes on after `seconds`. */
  readonly onLongSearch?: () => void;
  /** Receives the updated samples, to keep them for the next run. */
  readonly onSamples?: (samples: SampleHistory) => void;
}

export async function observe(options: ObserveOptions): Promise<StoreAdvice> {
  const { urls, seconds, signal } = options;
  const before = await sampleMetrics(options);
  const reachable = [...before.scrapes];
  const [firstUrl, first] = reachable.find(([, scrape]) => !isLearner(scrape)) ?? reachable[0]!;
  // Put a reachable voter first, because the key scan and the watch use the first endpoint.
  const endpoints = [firstUrl, ...urls.filter((url) => url !== firstUrl)];
  const { access, error } = await accessTo(options, firstUrl);
  const gate = new SearchGate();
  using client = storeClient(endpoints, { ...access, gate });
  const retentionsOf = (facts: KeyFacts) =>
    [...before.scrapes.values()].map((one) => retentionOf(one, memoryOf(one, one, options), facts));
  const search = new KeySearch(client, { ...options, scrape: first, retentionsOf });
  const timeUp = pause(seconds * 1_000, signal);
  const [written, stored] = await Promise.all([watchWrites(client, timeUp), search.run(), timeUp]);
  const writes = bestSummary(written, stored);
  const { after, store } = await finalSample(client, endpoints, options);
  const isFull = store.alarms.some(({ kind }) => kind === 'NOSPACE');
  gate.admitsHashes = store.alarms.some(({ kind }) => kind === 'CORRUPT');
  const downUrls = store.missing.map(({ url }) => url);
  const compared = signal.aborted ? [] : endpoints.filter((url) => !downUrls.includes(url));
  const comparison = await compareMembers(client, compared, after.scrapes, gate.admitsHashes);
  const clusters = clustersOf(comparison.views);
  const isSplit = clusters.length > 1;
  const observed = { ...written.summary, newKeys: written.newKeys };
  const later = isFull ? undefined : await confirmingSample(options, before, after, observed);
  const { learners } = store;
  const samples = { before, after, later, writes, observed, isFull, isSplit, learners };
  const { members, doubt, liveKeys } = membersOf(
    { ...options, isRewriting: written.isRewriting },
    samples,
    stored.facts,
  );
  const [last] = after.scrapes.values();
  const compacted = numberIn(last!, 'etcd_debugging_mvcc_compact_revision');
  const isCompacted = compacted === Number(store.revision);
  const gaps = [...gapsOf(store, samples), ...comparison.gaps];
  const notSeen = [error ?? written.error ?? stored.error, doubt, ...gaps].filter(Boolean);
  const quotaBytes = numberIn(last!, 'etcd_server_quota_backend_bytes');
  return {
    ...(await collectHealth(options, samples, clusterIdOf(store, clusters, options), liveKeys)),
    members,
    writes,
    keysSeen: stored.facts.keysRead,
    fullScanSeconds: stored.fullScanSeconds,
    missing: store.missing,
    advice: storeAdviceFor({
      ...store,
      quotaBytes,
      replicas: comparison.replicas,
      views: comparison.views,
      isCompacted,
      liveKeys,
      access: options.etcdctlAccess,
    }),
    memoryLimitBytes: options.memoryLimitBytes,
    isLimitAssumed: options.isLimitAssumed,
    keys: numberIn(last!, 'etcd_debugging_mvcc_keys_total') ?? stored.total,
    notSeen: notSeen.length === 0 ? undefined : notSeen.join('; '),
  };
}

/** A member's advice needs both samples. A member that is down has its own advice. */
function gapsOf({ missing, rejection }: ClusterStatus, { before, after }: Samples): string[] {
  const errors = new Map([...before.errors, ...after.errors]);
  for (const { url } of missing) errors.delete(url);
  const ofAlarms = rejection === undefined ? [] : [`the alarms could not be read: ${rejection}`];
  return [...ofAlarms, ...errors.values()];
}

/** A stray cluster at the first endpoint must not make the `--history` file seem mistaken. */
function clusterIdOf(
  store: ClusterStatus,
  clusters: readonly (readonly MemberView[])[],
  { earlier }: ObserveOptions,
): string | undefined {
  const ids = clusters.map(([member]) => member!.clusterId);
  return ids.find((id) => id === earlier?.clusterId) ?? ids[0] ?? store.clusterId;
}

/** Collects the health facts that a daily job needs: trends, certificates and known defects. */
async function collectHealth(
  { tls, urls, earlier, onSamples, etcdctlAccess: access }: ObserveOptions,
  { before, after }: Samples,
  clusterId: string | undefined,
  liveKeys: LiveKeys | undefined,
): Promise<Pick<StoreAdvice, 'clusterId' | 'at' | 'database' | 'health' | 'defectsAsOf'>> {
  if (clusterId !== undefined && (earlier?.clusterId ?? clusterId) !== clusterId) {
    const ids = `cluster ${earlier!.clusterId}, not ${clusterId}`;
    throw new TargetError('notCapable', `the --history file is from ${ids}: use another file`);
  }
  const samples = withSample(earlier, after.scrapes, clusterId);
  onSamples?.(samples);
  const database = databaseOf([...after.scrapes.values()], samples);
  const members = [...after.scrapes].flatMap(([url, last]) => {
    const first = before.scrapes.get(url);
    return first === undefined ? [] : [{ url, first, last, version: last.version }];
  });
  const certificates = await certificatesOf(urls, tls);
  const now = new Date();
  const facts = { members, earlier, database, certificates, nowSeconds: now.getTime() / 1_000 };
  // Look up defects only for real etcd: stores not written in Go merely emulate an etcd version.
  const etcdMembers = members.filter(({ last }) => last.goVersion !== '' && last.version !== '');
  const health = [...healthWarnings({ ...facts, liveKeys, access }), ...knownDefects(etcdMembers)];
  const defectsAsOf = etcdMembers.length === 0 ? undefined : UPSTREAM_CHECKED_ON;
  return { clusterId, at: now.toISOString(), database, health, defectsAsOf };
}

/** Takes the final sample. Without a leader it retries once, since an election is normal. */
async function finalSample(client: EtcdClient, endpoints: readonly string[], opts: ObserveOptions) {
  const sample = async () => {
    const after = await sampleMetrics(opts);
    return { after, store: await readClusterStatus(client, endpoints, after.scrapes) };
  };
  const firstAttempt = await sample();
  if (firstAttempt.store.hasLeader !== false || opts.signal.aborted) return firstAttempt;
  await pause(ELECTION_MS, opts.signal);
  return sample();
}

/** A burst of writes must not fail the check, so a forecast of hours needs a second interval. */
async function confirmingSample(
  options: ObserveOptions,
  before: MetricsSample,
  after: MetricsSample,
  observed: ObservedGrowth,
): Promise<MetricsSample | undefined> {
  const isInDoubt = [...after.scrapes].some(([url, last]) => {
    const first = before.scrapes.get(url);
    if (first === undefined || quotaGrowthOf([first, last], observed) === undefined) return false;
    return (memoryOf(first, last, options).quota?.fullSeconds ?? Infinity) >= QUOTA_URGENT_SECONDS;
  });
  if (!isInDoubt) return undefined;
  await pause(1_000 * Math.min(2 * options.seconds, CONFIRMATION_SECONDS_MAX), options.signal);
  return options.signal.aborted ? undefined : sampleMetrics(options);
}

/** Logs in if possible. Without a leader the login fails, but the metrics are still useful. */
async function accessTo({ tls, user }: ObserveOptions, url: string) {
  const login = { ...(tls === undefined ? {} : { tls }), ...(user === undefined ? {} : { user }) };
  try {
    return { access: await resolveAccess(login, url) };
  } catch (error) {
    if (error instanceof TargetError) throw error;
    const access = tls === undefined ? {} : { tls };
    return { access, error: `login failed: ${(error as Error).message}` };
  }
}

interface Samples {
  readonly before: MetricsSample;
  readonly after: MetricsSample;
  /** Taken only if the first two forecast a full quota. */
  readonly later: MetricsSample | undefined;
  readonly writes: WriteSummary | undefined;
  readonly observed: ObservedGrowth;
  readonly isFull: boolean;
  /** Whether the members belong to several clusters, whose positions cannot be compared. */
  readonly isSplit: boolean;
  readonly learners: readonly string[];
}

interface MemberFindings {
  readonly members: readonly MemberAdvice[];
  readonly doubt: string | undefined;
  readonly liveKeys: LiveKeys | undefined;
}

const DOUBT = 'too few keys were read to tell whether live data explains the size of the';

/** Computes the advice for the members that responded to both scrapes, and what stays unknown. */
function membersOf(
  options: ObserveOptions & Pick<ObservedWrites, 'isRewriting'>,
  { before, after, later, writes, observed, isFull, isSplit, learners }: Samples,
  keys: KeyFacts,
): MemberFindings {
  const { memoryLimitBytes, isLimitAssumed, etcdctlAccess: access } = options;
  const applied = [...after.scrapes.values()].map(
    (scrape) => numberIn(scrape, 'etcd_server_proposals_applied_total') ?? 0,
  );
  const urls = [...after.scrapes.keys()];
  const common = { urls, learners, access, writes, memoryLimitBytes, isLimitAssumed, isFull };
  const unknownParts = new Set<string>();
  const retentions: Retention[] = [];
  const members = [...after.scrapes].flatMap(([url, last]) => {
    const first = before.scrapes.get(url);
    if (first === undefined) return [];
    const growth = quotaGrowthOf([first, last, later?.scrapes.get(url)], observed);
    const estimate = memoryOf(first, last, options);
    const memory = growth?.isSustained ? { ...estimate, quota: growth.forecast } : estimate;
    const retention = retentionOf(last, memory, keys);
    retentions.push(retention);
    const newestApplied = isSplit ? 0 : Math.max(...applied);
    const advice = memberAdviceFor({
      ...common,
      first,
      last,
      memory,
      retention,
      growth,
      newestApplied,
    });
    // A warning about the log is an answer, also if it rests on the observed writes alone.
    const isOpen = !advice.some(({ rule }) => rule === 'log-size');
    if (isOpen && retention.log === 'unknown') unknownParts.add('Raft log');
    if (isOpen && retention.database === 'unknown') unknownParts.add('database');
    const databaseBytes = numberIn(last, 'etcd_mvcc_db_total_size_in_bytes');
    return [{ url, version: last.version, memory, databaseBytes, advice }];
  });
  const doubt = unknownParts.size === 0 ? undefined : `${DOUBT} ${[...unknownParts].join(' and ')}`;
  // If one member has free pages or old revisions, the usual steps help at least that member.
  const isLive = retentions.every(({ liveKeys }) => liveKeys !== undefined);
  return { members, doubt, liveKeys: isLive ? retentions[0]?.liveKeys : undefined };
}

/** Summarizes the observed writes, or estimates them from the stored keys if there were too few. */
function bestSummary(
  { summary, isRewriting }: ObservedWrites,
  stored: SearchResult,
): WriteSummary | undefined {
  if (summary.writes < WRITES_MIN && !isRewriting && stored.writes.writes > 0) return stored.writes;
  return summary.writes === 0 ? undefined : summary;
}
