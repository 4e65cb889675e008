/**
 * Forecasts whether a database reaches its quota before the next daily check, and what fills it.
 *
 * Old revisions go away at the next compaction, but new keys stay. The number of keys therefore
 * predicts a full quota even in a store that compacts, where the size of the database cannot.
 */
import { quotaForecast, type QuotaForecast } from './memory';
import { PrefixSizes } from './prefixes';
import { KEY_OVERHEAD_BYTES, type LiveKeys } from './retention';
import { numberIn, type Scrape } from './scrape';

const DAY_SECONDS = 86_400;

/** The keys without a lease that were created during the observation. */
export class NewKeys {
  count = 0;
  bytes = 0;
  readonly prefixes = new PrefixSizes();

  add(key: string, valueBytes: number): void {
    this.count++;
    this.bytes += key.length + valueBytes;
    this.prefixes.add(key, key.length + valueBytes);
  }
}

export interface ObservedGrowth {
  readonly newKeys: NewKeys;
  /** The size of all observed writes, and the time in which they were observed. */
  readonly bytes: number;
  readonly seconds: number;
}

export interface QuotaGrowth {
  readonly forecast: QuotaForecast;
  /** Whether a second interval has confirmed the forecast, so that it is no short burst. */
  readonly isSustained: boolean;
  /** Set if new keys cause the growth. */
  readonly liveKeys: LiveKeys | undefined;
}

function keysForecast(
  first: Scrape,
  last: Scrape,
  { newKeys, seconds }: ObservedGrowth,
): QuotaForecast | undefined {
  const keysAt = (scrape: Scrape): number =>
    numberIn(scrape, 'etcd_debugging_mvcc_keys_total') ?? 0;
  const quotaBytes = numberIn(last, 'etcd_server_quota_backend_bytes') ?? 0;
  const usedBytes = numberIn(last, 'etcd_mvcc_db_total_size_in_use_in_bytes') ?? 0;
  // The gauge accounts for deleted keys, and the watch leaves out the keys that will expire.
  const netRate = (1_000 * (keysAt(last) - keysAt(first))) / (last.atMs - first.atMs);
  const keysPerSecond = Math.min(netRate, newKeys.count / seconds);
  if (!(keysPerSecond > 0) || quotaBytes <= 0) return undefined;
  const bytesPerSecond = keysPerSecond * (newKeys.bytes / newKeys.count + KEY_OVERHEAD_BYTES);
  return { bytesPerSecond, fullSeconds: Math.max(0, quotaBytes - usedBytes) / bytesPerSecond };
}

function growthBetween(
  first: Scrape,
  last: Scrape,
  observed: ObservedGrowth,
): QuotaGrowth | undefined {
  const ofKeys = keysForecast(first, last, observed);
  const [forecast] = [ofKeys, quotaForecast(first, last, DAY_SECONDS)]
    .filter((one) => one !== undefined)
    .sort((a, b) => a.fullSeconds - b.fullSeconds);
  if (forecast === undefined || forecast.fullSeconds > DAY_SECONDS) return undefined;
  const areMostWritesNew = 2 * (ofKeys?.bytesPerSecond ?? 0) > observed.bytes / observed.seconds;
  const isLive = forecast === ofKeys || areMostWritesNew;
  const liveKeys = isLive ? { prefix: observed.newKeys.prefixes.large()[0] } : undefined;
  return { forecast, isSustained: false, liveKeys };
}

/** `later` is a further sample of the member. Returns undefined if the quota lasts for a day. */
export function quotaGrowthOf(
  [first, last, later]: readonly [first: Scrape, last: Scrape, later?: Scrape | undefined],
  observed: ObservedGrowth,
): QuotaGrowth | undefined {
  const growth = growthBetween(first, last, observed);
  const second = growth && later && growthBetween(last, later, observed);
  if (growth === undefined || second === undefined) return growth;
  const isSlower = second.forecast.fullSeconds > growth.forecast.fullSeconds;
  return { ...growth, forecast: (isSlower ? second : growth).forecast, isSustained: true };
}
