/** The samples that `advise` keeps between runs, to measure growth over days. */
import { countsOf, countsSince, type Counts } from './counters';
import { numberIn, type Scrape } from './scrape';

export interface SampleHistory {
  readonly clusterId?: string | undefined;
  /** At most one sample per hour, oldest first. */
  readonly looks: readonly Sample[];
}

interface Sample {
  readonly seconds: number;
  /** Database size without free pages. */
  readonly bytes: number;
  /** The counters of each member, by client URL. */
  readonly counts: Readonly<Record<string, Counts>>;
}

export interface DatabaseUsage {
  /** Size of the largest database file, which is what the quota limits. */
  readonly bytes: number;
  readonly quotaBytes: number;
  /** The growth rate; undefined without several days of samples, or without steady growth. */
  readonly trend?: { readonly bytesPerDay: number; readonly fullSeconds: number } | undefined;
}

const HOUR = 3_600;
const DAY = 24 * HOUR;
const KEPT_SECONDS = 14 * DAY;
/** Minimum period of samples for a growth trend. Three daily samples always cover it. */
const TREND_SECONDS_MIN = 1.5 * DAY;

const maxOf = (scrapes: Iterable<Scrape>, name: string): number =>
  Math.max(0, ...[...scrapes].map((scrape) => numberIn(scrape, name) ?? 0));

export function withSample(
  earlier: SampleHistory | undefined,
  scrapes: ReadonlyMap<string, Scrape>,
  clusterId: string | undefined,
): SampleHistory {
  const counts = [...scrapes].map(([url, scrape]) => [url, countsOf(scrape)] as const);
  const seconds = Math.max(...counts.map(([, counts]) => counts.seconds));
  const bytes = maxOf(scrapes.values(), 'etcd_mvcc_db_total_size_in_use_in_bytes');
  const recent = (earlier?.looks ?? []).filter((sample) => sample.seconds > seconds - KEPT_SECONDS);
  const isSampleDue = seconds >= (recent.at(-1)?.seconds ?? 0) + HOUR;
  return {
    clusterId: clusterId ?? earlier?.clusterId,
    looks: isSampleDue
      ? [...recent, { seconds, bytes, counts: Object.fromEntries(counts) }]
      : recent,
  };
}

/**
 * Returns the growth of a member's counters since each sample of the last 12 hours, and since the
 * sample before those (or the member's start). So the last 12 hours are covered whether `advise`
 * runs hourly or daily.
 */
export function recentCounts(
  earlier: SampleHistory | undefined,
  url: string,
  last: Scrape,
): readonly Counts[] {
  const all = earlier?.looks.flatMap(({ counts }) => counts[url] ?? []) ?? [];
  const i = all.findLastIndex(({ seconds }) => seconds <= (last.serverSeconds ?? 0) - DAY / 2);
  return [...all.slice(i + 1).reverse(), all[i]].flatMap((one) => countsSince(one, last) ?? []);
}

/** Returns the database size and trend; undefined if the store reports no quota. */
export function databaseOf(
  scrapes: readonly Scrape[],
  { looks }: SampleHistory,
): DatabaseUsage | undefined {
  const quotaBytes = maxOf(scrapes, 'etcd_server_quota_backend_bytes');
  if (quotaBytes === 0) return undefined;
  const bytes = maxOf(scrapes, 'etcd_mvcc_db_total_size_in_bytes');
  const rate = growthOf(looks);
  if (rate <= 0) return { bytes, quotaBytes };
  const fullSeconds = Math.max(0, quotaBytes - looks.at(-1)!.bytes) / rate;
  return { bytes, quotaBytes, trend: { bytesPerDay: rate * DAY, fullSeconds } };
}

/** Returns bytes per second in the slower-growing half of the samples, to ignore a single jump. */
function growthOf(sizes: readonly Sample[]): number {
  if (sizes.length < 3) return 0;
  const [first, middle, last] = [sizes[0]!, sizes[sizes.length >> 1]!, sizes.at(-1)!];
  if (last.seconds - first.seconds < TREND_SECONDS_MIN) return 0;
  const rate = (from: Sample, to: Sample): number =>
    (to.bytes - from.bytes) / (to.seconds - from.seconds);
  return Math.min(rate(first, middle), rate(middle, last));
}
