/** Reads what the comparison of members needs. Only a sign of trouble justifies costly reads. */
import {
  agreementOf,
  numberIn,
  type ListedMember,
  type Replica,
  type Replicas,
  type Scrape,
} from '../../etcd/advice';
import { FROM_KEY, type EtcdClient, type RequestOptions } from '../../etcd/client';

const STATUS_ROUNDS = 4;
const STATUS_LIMIT_MS = 3_000;
const READ_LIMIT_MS = 120_000;

interface Reading extends Replica {
  readonly endpoint: number;
  readonly version: string;
}

/** `mayHash` is for a cluster that serves no keys anyway, since a hash blocks a member's writes. */
export async function readReplicas(
  client: EtcdClient,
  urls: readonly string[],
  scrapes: ReadonlyMap<string, Scrape>,
  mayHash: boolean,
): Promise<Replicas> {
  const readings = await readPositions(client, urls);
  const gauges = readings.flatMap(({ url, late }) => {
    const number = (name: string): number | undefined =>
      scrapes.has(url) ? numberIn(scrapes.get(url)!, `etcd_debugging_mvcc_${name}`) : undefined;
    // The gauges of members that have been written to since say nothing about each other.
    return number('current_revision') === late.revision ? (number('keys_total') ?? []) : [];
  });
  const { hasDiverged } = agreementOf({ all: readings, listed: [] });
  if (!mayHash && !hasDiverged && new Set(gauges).size < 2) return { all: readings, listed: [] };
  const read = async (reading: Reading): Promise<Replica> => {
    const options = { endpoint: reading.endpoint, timeoutMs: READ_LIMIT_MS };
    return { ...reading, ...(await (mayHash ? readHash : countKeys)(client, reading, options)) };
  };
  return {
    all: await Promise.all(readings.map(read)),
    listed: await listMembers(client, readings),
  };
}

async function readPositions(
  client: EtcdClient,
  urls: readonly string[],
): Promise<readonly Reading[]> {
  const endpoints = urls.map((url) => client.endpoints.indexOf(url));
  const ask = (endpoint: number) => client.status({ endpoint, timeoutMs: STATUS_LIMIT_MS });
  const rounds: Awaited<ReturnType<typeof ask>>[][] = [];
  while (rounds.length < STATUS_ROUNDS) rounds.push(await Promise.all(endpoints.map(ask)));
  const clusterId = rounds.flat().find((outcome) => outcome.type === 'ok')?.clusterId;
  const readings = endpoints.flatMap((endpoint, i): Reading | [] => {
    const statuses = rounds.map((round) => round[i]!).filter((outcome) => outcome.type === 'ok');
    const [first, second, third, fourth] = statuses;
    // A store without Raft has no index, and a load balancer leads to several members.
    if (!first || !second?.value.raftIndex || !third?.value.raftAppliedIndex || !fourth) return [];
    if (statuses.some((one) => one.memberId !== first.memberId || one.clusterId !== clusterId))
      return [];
    return {
      endpoint,
      url: urls[i]!,
      id: first.memberId.toString(16),
      version: first.value.version,
      early: { revision: first.revision, index: Number(second.value.raftIndex) },
      late: { revision: fourth.revision, index: Number(third.value.raftAppliedIndex) },
    };
  });
  // Two addresses of one member must not count as two votes.
  return [...new Map(readings.map((reading) => [reading.id, reading])).values()];
}

async function countKeys(
  client: EtcdClient,
  { late }: Reading,
  options: RequestOptions,
): Promise<Pick<Replica, 'keys'>> {
  const all = { key: '\0', end: FROM_KEY, limit: 1, countOnly: true, serializable: true };
  const outcome = await client.range(all, options);
  return outcome.type === 'ok' && outcome.revision === late.revision
    ? { keys: outcome.value.count }
    : {};
}

async function readHash(
  client: EtcdClient,
  { late, version }: Reading,
  options: RequestOptions,
): Promise<Pick<Replica, 'hash'>> {
  // At a compacted revision, etcd rejects an explicit request or returns a hash that it has cached.
  const outcome = await client.hashKv(0, options);
  if (outcome.type !== 'ok' || outcome.revision !== late.revision) return {};
  const { hash: value, compactRevision } = outcome.value;
  return { hash: { value, basis: `${version} ${compactRevision}` } };
}

/** Returns the member list, unless members disagree about that too. Learners reject the request. */
async function listMembers(
  client: EtcdClient,
  readings: readonly Reading[],
): Promise<readonly ListedMember[]> {
  const outcomes = await Promise.all(
    readings.map(({ endpoint }) => client.memberList({}, { endpoint, timeoutMs: STATUS_LIMIT_MS })),
  );
  const lists = outcomes
    .filter((outcome) => outcome.type === 'ok')
    .map(({ value }) =>
      value.members.map(({ ID, name, peerURLs, isLearner }) => {
        return { id: ID.toString(16), name, peerUrls: peerURLs, isLearner };
      }),
    );
  return new Set(lists.map((list) => JSON.stringify(list))).size === 1 ? lists[0]! : [];
}
