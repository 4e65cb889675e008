/** Queries the members of a live cluster. One unreachable member does not affect the others. */
import {
  alarmsIn,
  numberIn,
  type MissingMember,
  type Scrape,
  type StoreStatus,
} from '../../etcd/advice';
import { scrapeMetrics } from '../../../chaos/stage/gauges/scrapeMetrics';
import { metricsUrl, type EtcdClient, type TlsOptions } from '../../etcd/client';

export interface MetricsEndpoints {
  readonly urls: readonly string[];
  readonly tls?: TlsOptions | undefined;
  /** The metrics URL of each member, in the order of `urls`, if it is not the client URL. */
  readonly metricsUrls?: readonly string[] | undefined;
}

/** No member's metrics could be read, so no advice is possible. */
export class StoreUnreachable extends Error {
  override readonly name = 'StoreUnreachable';
}

export interface MetricsSample {
  /** The scrapes by client URL, in the order of the URLs. */
  readonly scrapes: ReadonlyMap<string, Scrape>;
  /** Why a member's metrics could not be read, by client URL. */
  readonly errors: ReadonlyMap<string, string>;
}

/** Scrapes the metrics of all members. Throws `StoreUnreachable` if no member has metrics. */
export async function sampleMetrics({
  urls,
  tls,
  metricsUrls,
}: MetricsEndpoints): Promise<MetricsSample> {
  const scrapes = new Map<string, Scrape>();
  const errors = new Map<string, string>();
  const requests = urls.map(async (url, i) => {
    const customUrl = metricsUrls?.[i];
    const address = customUrl === undefined ? metricsUrl(url, tls) : new URL('/metrics', customUrl);
    try {
      return await scrapeMetrics(address, tls);
    } catch (error) {
      const hint = customUrl === undefined ? ' (--metrics sets another URL)' : '';
      return `no metrics at ${address.href}${hint}: ${(error as Error).message}`;
    }
  });
  for (const [i, result] of (await Promise.all(requests)).entries()) {
    if (typeof result === 'string') errors.set(urls[i]!, result);
    else scrapes.set(urls[i]!, result);
  }
  if (scrapes.size === 0) throw new StoreUnreachable([...errors.values()].join('; '));
  return { scrapes, errors };
}

const STATUS_LIMIT_MS = 3_000;

export interface ClusterStatus extends Omit<StoreStatus, 'quotaBytes'> {
  readonly learners: readonly string[];
  /** Why a member did not report its alarms; undefined if all members did. */
  readonly rejection: string | undefined;
  /** The cluster id in hex; undefined if no member reported it. */
  readonly clusterId: string | undefined;
}

/**
 * Requests each member's status. Newer versions require a login for that, which fails without a
 * leader, so the leader and some alarms are also taken from the metrics.
 * @param urls the endpoints of the client.
 */
export async function readClusterStatus(
  client: EtcdClient,
  urls: readonly string[],
  scrapeByUrl: MetricsSample['scrapes'],
): Promise<ClusterStatus> {
  const scrapes = [...scrapeByUrl.values()];
  const members = new Map<string, string>();
  const missing: MissingMember[] = [];
  // A learner may reject the login that its status needs.
  const learners = [...scrapeByUrl].flatMap(([url, scrape]) => (isLearner(scrape) ? url : []));
  const errors: string[] = [];
  const leaders: boolean[] = [];
  const revisions: number[] = [];
  let clusterId: string | undefined;
  let rejection: string | undefined;
  const outcomes = await Promise.all(
    urls.map((_, endpoint) => client.status({ endpoint, timeoutMs: STATUS_LIMIT_MS })),
  );
  for (const [i, outcome] of outcomes.entries()) {
    const url = urls[i]!;
    if (outcome.type === 'ok') {
      members.set(outcome.memberId === 0n ? url : String(outcome.memberId), url);
      if (outcome.clusterId !== 0n) clusterId ??= outcome.clusterId.toString(16);
      revisions.push(Number(outcome.revision));
      // A store without Raft, such as kine, reports neither a term nor a leader.
      const { leader, raftTerm } = outcome.value;
      if (leader !== 0n || raftTerm !== 0n) leaders.push(leader !== 0n);
      if (outcome.value.isLearner) learners.push(url);
      errors.push(...outcome.value.errors);
    } else if (/^(?:unavailable|deadlineExceeded)$/.test(outcome.code)) {
      missing.push({ url, why: rootError(outcome.error) });
    } else {
      members.set(url, url);
      rejection = outcome.error;
    }
  }
  const alarms = [...alarmsIn(errors), ...scrapes.flatMap((scrape) => scrape.alarms)];
  const gauges = scrapes.map((scrape) => numberIn(scrape, 'etcd_server_has_leader'));
  leaders.push(...gauges.filter((value) => value !== undefined).map((value) => value === 1));
  return {
    members,
    learners: [...new Set(learners)],
    missing,
    rejection,
    clusterId,
    alarms: [...new Map(alarms.map((alarm) => [`${alarm.kind} ${alarm.member}`, alarm])).values()],
    hasLeader: leaders.length === 0 ? undefined : leaders.some(Boolean),
    revision: revisions.length === 0 ? undefined : BigInt(Math.max(...revisions)),
  };
}

export function isLearner(scrape: Scrape): boolean {
  return numberIn(scrape, 'etcd_server_is_learner') === 1;
}

/** Extracts the connection error from gRPC's longer message. */
function rootError(error: string): string {
  return /Last error: (?:Error: )?(.+?)\. Resolution note/.exec(error)?.[1] ?? error;
}
