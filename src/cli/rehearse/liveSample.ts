/**
 * Reads what a drill compares with its backup: the members, the revision and the keys of a live
 * cluster. It uses the request filter of `advise`, and is throttled to 1% of one member's time.
 *
 * A large cluster cannot be read whole at that rate. So the first pages come from each kind of the
 * backup and from each interval between them, which is where a kind that the backup lacks must be.
 */
import { resolveAccess, storeClient } from '../../../chaos';
import { keyStateOf, type KeyState } from '../../../chaos/operate/rehearsal/drill/backupKeys';
import type { LiveSample } from '../../../chaos/operate/rehearsal/drill/comparison';
import { kindOf } from '../../../chaos/operate/rehearsal/drill/keyKinds';
import { listed } from '../../base/helpers/words';
import { KeyPager, prefixEnd, type Page, type PageRequest } from '../../etcd/advice/keyPager';
import { FROM_KEY, toWire, type EtcdClient } from '../../etcd/client';
import type { LiveAccess } from '../advise/liveAccess';
import { SearchGate } from '../advise/searchGate';
import { ReadError, ThrottledReader } from '../advise/throttledReader';

const FIRST_KEY = '\0';
const REQUEST_LIMIT_MS = 5_000;
const SAMPLE_KEYS = 10;
/** The kinds must be read within the first limit. The other keys are read only until the second. */
const KINDS_LIMIT_MS = 180_000;
const SCAN_LIMIT_MS = 30_000;
/** The first page of a scan makes the member count all its keys once more. */
const SCAN_KEYS_MAX = 200_000;
/** An application may have a prefix for each of its users, so the search for kinds needs an end. */
const UNKNOWN_KINDS_MAX = 100;

type Interval = Omit<PageRequest, 'limit'>;
type Identity = Pick<LiveSample, 'memberIds' | 'revision' | 'silentUrls'>;

/** Returns the reason instead if the cluster cannot be read. */
export async function sampleCluster(
  access: LiveAccess,
  kinds: readonly string[],
  signal: AbortSignal,
): Promise<LiveSample | string> {
  const reasons: string[] = [];
  // A member may be down, cut off or a learner, so each endpoint gets its turn as the first.
  for (const url of access.urls) {
    signal.throwIfAborted();
    const login = await resolveAccess(access, url).catch((error: Error) => error);
    if (login instanceof Error) {
      reasons.push(login.message);
      continue;
    }
    const endpoints = [url, ...access.urls.filter((other) => other !== url)];
    using client = storeClient(endpoints, { ...login, gate: new SearchGate() });
    // Only a linearizable read shows that the member has all that an earlier backup can have.
    const options = { endpoint: 0, timeoutMs: REQUEST_LIMIT_MS };
    const read = await client.range({ key: FIRST_KEY, countOnly: true }, options);
    if (read.type !== 'ok') {
      reasons.push(`${url}: ${read.error}`);
      continue;
    }
    const identity = await identityOf(client, read.revision);
    if (typeof identity === 'string') return identity;
    return { ...identity, ...(await new KeyReader(client, signal).read(kinds)) };
  }
  return `the observed cluster could not be read: ${reasons.join('; ')}`;
}

async function identityOf(client: EtcdClient, revision: number): Promise<Identity | string> {
  const { endpoints } = client;
  const timeoutMs = REQUEST_LIMIT_MS;
  const statuses = await Promise.all(
    endpoints.map((_, endpoint) => client.status({ endpoint, timeoutMs })),
  );
  const responses = statuses.filter((status) => status.type === 'ok');
  const clusterIds = [...new Set(responses.map(({ clusterId }) => clusterId.toString(16)))];
  if (clusterIds.length > 1)
    return `the endpoints of --observe belong to different clusters: ${listed(clusterIds)}`;
  const list = await client.memberList({}, { endpoint: 0, timeoutMs });
  if (list.type !== 'ok') return `the observed cluster did not list its members: ${list.error}`;
  const silentUrls = endpoints.filter((_, i) => {
    const status = statuses[i]!;
    return status.type !== 'ok' && ['unavailable', 'deadlineExceeded'].includes(status.code);
  });
  return { revision, silentUrls, memberIds: list.value.members.map(({ ID }) => ID.toString(16)) };
}

const intervalOf = (kind: string): Interval => ({ key: kind, end: prefixEnd(kind, kind.length) });

/** Returns the intervals before, between and after the kinds, which are sorted and disjoint. */
function intervalsBetween(kinds: readonly string[]): readonly Interval[] {
  // A kind ends with a separator, so its interval always has an end.
  const starts = [FIRST_KEY, ...kinds.map((kind) => intervalOf(kind).end!)];
  return starts.map((key, i) => ({ key, end: kinds[i] })).filter(({ key, end }) => key !== end);
}

class KeyReader {
  private readonly keys = new Map<string, KeyState>();
  private readonly counts = new Map<string, number>();
  private readonly startMs = performance.now();
  private readonly reader: ThrottledReader;
  private total: number | undefined;

  constructor(
    client: EtcdClient,
    private readonly signal: AbortSignal,
  ) {
    this.reader = new ThrottledReader(client, signal);
  }

  async read(kinds: readonly string[]): Promise<Omit<LiveSample, keyof Identity>> {
    let gap: string | undefined;
    try {
      await this.reader.calibrate();
      await this.readKinds(kinds);
      if (this.total! <= SCAN_KEYS_MAX && this.keys.size < this.total!) await this.scan();
    } catch (error) {
      if (!(error instanceof ReadError)) throw error;
      gap = `the keys of the observed cluster could not be read: ${error.message}`;
    }
    this.signal.throwIfAborted();
    return { keys: this.keys, counts: this.counts, total: this.total, gap };
  }

  private async readKinds(all: readonly string[]): Promise<void> {
    // The keys of a kind that contains another are read with the intervals.
    const kinds = all.filter((kind) => !all.some((one) => one !== kind && one.startsWith(kind)));
    const unread: Interval[] = [];
    let total = 0;
    for (const kind of kinds) total += await this.count(kind);
    for (const interval of intervalsBetween(kinds.toSorted())) {
      const page = await this.sample(interval);
      total += page.count;
      if (page.hasMore) unread.push({ ...interval, key: page.keys.at(-1)! });
    }
    this.total = total;
    // Each turn counts the kind at which a page has ended, and then looks at what follows it.
    for (let turn = 0; turn < UNKNOWN_KINDS_MAX && turn < unread.length; turn++) {
      const { key: last, end } = unread[turn]!;
      const kind = kindOf(last);
      if (kind === undefined || !(await this.reader.turn(this.startMs + KINDS_LIMIT_MS))) continue;
      await this.count(kind);
      const key = intervalOf(kind).end!;
      if (end !== undefined && key >= end) continue;
      const page = await this.page({ key, end, limit: SAMPLE_KEYS }, KINDS_LIMIT_MS);
      if (page?.hasMore) unread.push({ key: page.keys.at(-1)!, end });
    }
  }

  private async count(kind: string): Promise<number> {
    const { count } = await this.sample(intervalOf(kind));
    this.counts.set(kind, count);
    return count;
  }

  private async sample(interval: Interval): Promise<Page> {
    const page = await this.page({ ...interval, limit: SAMPLE_KEYS }, KINDS_LIMIT_MS);
    if (page !== undefined) return page;
    throw new ReadError(`at 1% of the member's time, that takes over ${KINDS_LIMIT_MS / 1_000} s`);
  }

  private async scan(): Promise<void> {
    const pager = new KeyPager(true);
    while (pager.request !== undefined) {
      const page = await this.page(pager.request, SCAN_LIMIT_MS);
      if (page === undefined) return;
      pager.advance(page);
    }
  }

  /** Returns undefined if the request would be due only after the limit. */
  private async page(request: PageRequest, limitMs: number): Promise<Page | undefined> {
    if (!(await this.reader.turn(this.startMs + limitMs))) return undefined;
    const { key, end = FROM_KEY, limit } = request;
    const { kvs, count, more } = await this.reader.read({
      ...toWire.range(FIRST_KEY, { limit, serializable: true }),
      key: Buffer.from(key, 'latin1'),
      rangeEnd: Buffer.from(end, 'latin1'),
    });
    const keys = kvs.map((kv) => kv.key.toString('latin1'));
    for (const [i, kv] of kvs.entries()) this.keys.set(keys[i]!, keyStateOf(kv));
    const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 0);
    return { keys, bytes, count: Number(count), hasMore: more };
  }
}
