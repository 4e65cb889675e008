/** Reads what the comparison of members needs. Only a sign of trouble justifies costly reads. */
import {
  agreementOf,
  clustersOf,
  numberIn,
  type ListedMember,
  type MemberView,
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

type StatusOutcome = Awaited<ReturnType<EtcdClient['status']>>;

/** The responses of one endpoint: its status in each round, and its member list. */
interface Responses {
  readonly url: string;
  readonly endpoint: number;
  readonly statuses: readonly StatusOutcome[];
  readonly members: readonly ListedMember[] | undefined;
}

export interface MemberComparison {
  readonly views: readonly MemberView[];
  readonly replicas: Replicas;
  /** Why an endpoint that responds could not be compared with the others. */
  readonly gaps: readonly string[];
}

/** `mayHash` is for a cluster that serves no keys anyway, since a hash blocks a member's writes. */
export async function compareMembers(
  client: EtcdClient,
  urls: readonly string[],
  scrapes: ReadonlyMap<string, Scrape>,
  mayHash: boolean,
): Promise<MemberComparison> {
  const responses = await askEndpoints(client, urls);
  const views = responses.flatMap(viewsOf);
  if (clustersOf(views).length > 1) return { views, replicas: { all: [], listed: [] }, gaps: [] };
  const all = responses.flatMap((one) => readingOf(one) ?? []);
  // Two addresses of one member must not count as two votes.
  const readings = [...new Map(all.map((reading) => [reading.id, reading])).values()];
  // Learners reject the request for the list, and the other members must agree about it.
  const lists = responses.flatMap(({ members }) => (members ? [members] : []));
  const listed = new Set(lists.map((list) => JSON.stringify(list))).size === 1 ? lists[0]! : [];
  const replicas = { all: await readReplicas(client, readings, scrapes, mayHash), listed };
  return { views, replicas, gaps: gapsOf(responses, readings, listed) };
}

function gapsOf(
  responses: readonly Responses[],
  readings: readonly Reading[],
  listed: readonly ListedMember[],
): readonly string[] {
  // One endpoint has nothing to be compared with, and a complete comparison lacks nothing.
  const isComplete = listed.length > 0 && readings.length >= listed.length;
  if (responses.length < 2 || isComplete) return [];
  return responses.flatMap((one) => {
    const views = viewsOf(one);
    // A store without Raft has no replicas. A rejected login is reported with the alarms.
    if (!views.some(({ firstIndex, lastIndex }) => firstIndex || lastIndex)) return [];
    if (readings.some(({ url }) => url === one.url)) return [];
    const twin = readings.find(({ id }) => id === views[0]!.id);
    const reason =
      views.length > 1
        ? 'leads to several members'
        : twin
          ? `leads to the same member as ${twin.url}`
          : 'did not always report its position';
    return `${one.url} ${reason}, so it was not compared with the others`;
  });
}

async function readReplicas(
  client: EtcdClient,
  readings: readonly Reading[],
  scrapes: ReadonlyMap<string, Scrape>,
  mayHash: boolean,
): Promise<readonly Replica[]> {
  const gauges = readings.flatMap(({ url, late }) => {
    const number = (name: string): number | undefined =>
      scrapes.has(url) ? numberIn(scrapes.get(url)!, `etcd_debugging_mvcc_${name}`) : undefined;
    // The gauges of members that have been written to since say nothing about each other.
    return number('current_revision') === late.revision ? (number('keys_total') ?? []) : [];
  });
  const { hasDiverged } = agreementOf({ all: readings, listed: [] });
  if (!mayHash && !hasDiverged && new Set(gauges).size < 2) return readings;
  const read = async (reading: Reading): Promise<Replica> => {
    const options = { endpoint: reading.endpoint, timeoutMs: READ_LIMIT_MS };
    return { ...reading, ...(await (mayHash ? readHash : countKeys)(client, reading, options)) };
  };
  return Promise.all(readings.map(read));
}

async function askEndpoints(
  client: EtcdClient,
  urls: readonly string[],
): Promise<readonly Responses[]> {
  const targets = urls.map((url) => ({
    endpoint: client.endpoints.indexOf(url),
    timeoutMs: STATUS_LIMIT_MS,
  }));
  const rounds: StatusOutcome[][] = [];
  while (rounds.length < STATUS_ROUNDS)
    rounds.push(await Promise.all(targets.map((target) => client.status(target))));
  const lists = await Promise.all(targets.map((target) => client.memberList({}, target)));
  return lists.map((list, i) => ({
    url: urls[i]!,
    endpoint: targets[i]!.endpoint,
    statuses: rounds.map((round) => round[i]!),
    members:
      list.type === 'ok'
        ? list.value.members.map(({ ID, name, peerURLs, isLearner }) => {
            return { id: ID.toString(16), name, peerUrls: peerURLs, isLearner };
          })
        : undefined,
  }));
}

/** Returns one view for each member that responded, since a load balancer leads to several. */
function viewsOf({ url, statuses, members }: Responses): readonly MemberView[] {
  const answers = statuses.filter((outcome) => outcome.type === 'ok');
  const byMember = Map.groupBy(answers, ({ clusterId, memberId }) => `${clusterId} ${memberId}`);
  return [...byMember.values()].map((own) => {
    const { clusterId, memberId, revision, value } = own.at(-1)!;
    const indexIn = (status: StatusOutcome | undefined): number | undefined =>
      status?.type === 'ok' && own.includes(status) ? Number(status.value.raftIndex) : undefined;
    const isSteady = value.leader !== 0n && own.every((one) => one.value.leader === value.leader);
    return {
      url,
      revision,
      clusterId: clusterId.toString(16),
      id: memberId.toString(16),
      leader: isSteady ? value.leader.toString(16) : undefined,
      firstIndex: indexIn(statuses[0]),
      lastIndex: indexIn(statuses.at(-1)),
      memberIds: byMember.size === 1 ? members?.map(({ id }) => id) : undefined,
    };
  });
}

function readingOf({ url, endpoint, statuses }: Responses): Reading | undefined {
  const answers = statuses.filter((outcome) => outcome.type === 'ok');
  const [first, second, third, fourth] = answers;
  // A store without Raft has no index, and a load balancer leads to several members.
  if (!first || !second?.value.raftIndex || !third?.value.raftAppliedIndex || !fourth)
    return undefined;
  if (answers.some(({ memberId }) => memberId !== first.memberId)) return undefined;
  return {
    endpoint,
    url,
    id: first.memberId.toString(16),
    version: first.value.version,
    early: { revision: first.revision, index: Number(second.value.raftIndex) },
    late: { revision: fourth.revision, index: Number(third.value.raftAppliedIndex) },
  };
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
