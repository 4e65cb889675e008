/**
 * Measures the live data of a store, and looks for the keys that fill its log and database.
 *
 * A key that is rewritten all the time is among the last few revisions, so those come first. A scan
 * in key order finds it if other writes came later. Sorted and filtered ranges are not used: etcd
 * loads all values of the range for them, whatever the limit.
 */
import {
  KeyPager,
  KeySample,
  needsMoreKeys,
  numberIn,
  type KeyFacts,
  type Retention,
  type Scrape,
  type StoredKey,
  type WriteSummary,
} from '../../etcd/advice';
import { quotaLevelOf } from '../../etcd/advice/databaseRules';
import type { KeyValue } from '../../api';
import { MIB } from '../../base/helpers/sizes';
import { FROM_KEY, prefixEnd, toWire, type EtcdClient } from '../../etcd/client';
import { expectedMsOf, ReadError, ThrottledReader } from './throttledReader';
import { RECENT_REVISIONS_MAX } from './searchGate';

/** The windows grow in steps, because each revision in them may hold megabytes. */
const recentWindows = [4, 16, RECENT_REVISIONS_MAX];
const WATCH_TIMEOUT_MS = 15_000;
const PREFIX_COUNT_LIMIT_MS = 30_000;
/** The first page makes a member count all its keys. In 1% of a second it counts this many. */
const KEYS_COUNTED_PER_SECOND = 13_000;
const KEYS_ALWAYS_COUNTED = 200_000;

export interface SearchOptions {
  /** The metrics of the member that the client reads from. */
  readonly scrape: Scrape;
  /** Compares each member's log and database with the keys found so far. */
  readonly retentionsOf: (facts: KeyFacts) => readonly Retention[];
  /** The search ends after `seconds`, or after `secondsMax` while it has a question to answer. */
  readonly seconds: number;
  readonly secondsMax?: number | undefined;
  readonly onLongSearch?: (() => void) | undefined;
  readonly signal: AbortSignal;
}

export interface SearchResult {
  readonly facts: KeyFacts;
  /** The writes to the keys that were found, since their creation. */
  readonly writes: WriteSummary;
  /** Number of keys in the store, if a page reported it. */
  readonly total: number | undefined;
  /** Set if the time ran out: an estimate of the time that reading all keys would take. */
  readonly fullScanSeconds?: number;
  readonly error?: string;
}

function storedKeyOf({ key, value, version, modRevision }: KeyValue): StoredKey {
  const name = key.toString('utf8');
  return { key: name, valueBytes: value.length, version: Number(version), modRevision };
}

const rangeOf = (key: Buffer, options: Parameters<typeof toWire.range>[1]) => ({
  ...toWire.range('\0', { ...options, serializable: true }),
  key,
});

export class KeySearch {
  private readonly sample = new KeySample();
  private readonly reader: ThrottledReader;
  private readonly startMs = performance.now();
  private readonly keyCount: number | undefined;
  private readonly compactRevision: number;
  /** The remedy for a nearly full database depends on whether live keys fill it. */
  private readonly isNearQuota: boolean;
  private total: number | undefined;

  constructor(
    private readonly client: EtcdClient,
    private readonly options: SearchOptions,
  ) {
    const { scrape, signal } = options;
    this.reader = new ThrottledReader(client, signal);
    this.keyCount = numberIn(scrape, 'etcd_debugging_mvcc_keys_total');
    this.compactRevision = numberIn(scrape, 'etcd_debugging_mvcc_compact_revision') ?? 0;
    const usedBytes = numberIn(scrape, 'etcd_mvcc_db_total_size_in_use_in_bytes') ?? 0;
    const quotaBytes = numberIn(scrape, 'etcd_server_quota_backend_bytes') || Infinity;
    this.isNearQuota = quotaLevelOf(usedBytes, quotaBytes) !== undefined;
  }

  async run(): Promise<SearchResult> {
    try {
      if (this.keyCount !== undefined) await this.reader.calibrate();
      if (this.hasQuestion()) await this.readRecentRevisions();
      if (await this.scan()) return this.result(true);
      const result = { ...this.result(false), fullScanSeconds: this.fullScanSeconds() };
      if (!this.isNearQuota) return result;
      const largestPrefix = await this.countLargestPrefix(result.facts);
      return { ...result, facts: { ...result.facts, largestPrefix } };
    } catch (error) {
      if (!(error instanceof ReadError)) throw error;
      return { ...this.result(false), error: `cannot list keys: ${error.message}` };
    }
  }

  private result(isComplete: boolean): SearchResult {
    const { sample, total } = this;
    return { facts: sample.facts(isComplete), writes: sample.summary(), total };
  }

  /** A full database is too large to scan, so a count shows whether a prefix holds most of it. */
  private async countLargestPrefix(facts: KeyFacts): Promise<string | undefined> {
    const { liveBytes = Infinity } = this.options.retentionsOf(facts)[0]!;
    const endMs = performance.now() + PREFIX_COUNT_LIMIT_MS;
    for (const prefix of this.sample.prefixes.large()) {
      if (!(await this.reader.turn(endMs))) break;
      const range = { end: prefixEnd(prefix), limit: 1, countOnly: true };
      const { count } = await this.reader.read(rangeOf(Buffer.from(prefix), range));
      if (2 * Number(count) * facts.recentBytes > liveBytes) return prefix;
    }
    return undefined;
  }

  private hasQuestion(): boolean {
    const retentions = this.options.retentionsOf(this.sample.facts(false));
    return this.isNearQuota || retentions.some(needsMoreKeys);
  }

  private allowedSeconds(): number {
    const { seconds, secondsMax = seconds } = this.options;
    return this.hasQuestion() ? secondsMax : seconds;
  }

  private async turn(): Promise<boolean> {
    const { seconds, onLongSearch } = this.options;
    const isDue = await this.reader.turn(this.startMs + 1_000 * this.allowedSeconds());
    if (isDue && performance.now() > this.startMs + 1_000 * seconds) onLongSearch?.();
    return isDue;
  }

  private fullScanSeconds(): number {
    const keyCount = this.keyCount ?? this.total ?? 0;
    const { keysRead } = this.sample.facts(false);
    // The first pages are small and count all keys, so only a longer scan can be extrapolated.
    const keysPerSecond = Math.max(keysRead / Math.max(1, this.reader.paidSeconds), 1_000);
    return Math.ceil(Math.max(2 * this.options.seconds, (1.5 * keyCount) / keysPerSecond));
  }

  private async readRecentRevisions(): Promise<void> {
    for (const count of recentWindows) {
      if (!(await this.turn())) return;
      const { header } = await this.reader.read(rangeOf(Buffer.from('\0'), { countOnly: true }));
      const newest = Number(header?.revision ?? 0);
      const oldest = Math.max(2, this.compactRevision);
      if (newest < oldest) return;
      const kvs = await this.eventsBetween(Math.max(oldest, newest - count + 1), newest);
      const bytes = kvs.reduce((sum, { value }) => sum + value.length, 0);
      // The latency of such a watch is mostly the wait for etcd's next sync, not its work.
      this.reader.charge(expectedMsOf({ keysReturned: kvs.length, keysCounted: 0, bytes }));
      for (const kv of kvs.toReversed()) await this.noteIfRewritten(kv);
      // A wider window is pointless once the key is known, and costly after large values.
      if (!this.hasQuestion() || bytes > 4 * MIB || newest - count < oldest) return;
    }
  }

  /** Returns the changes of these revisions, or fewer if the watch fails: the scan follows. */
  private eventsBetween(first: number, last: number): Promise<readonly KeyValue[]> {
    const { signal } = this.options;
    const kvs: KeyValue[] = [];
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', finish);
        resolve(kvs);
        stream.close();
      };
      const timer = setTimeout(finish, WATCH_TIMEOUT_MS);
      signal.addEventListener('abort', finish);
      const stream = this.client.watch({
        onResponse: ({ events, canceled }) => {
          for (const { kv } of events) if (kv !== undefined) kvs.push(kv);
          if (canceled || (kvs.at(-1)?.modRevision ?? 0n) >= last) finish();
        },
        onEnd: finish,
      });
      stream.create({ key: '\0', end: FROM_KEY, revision: first });
    });
  }

  private async noteIfRewritten(kv: KeyValue): Promise<void> {
    const stored = storedKeyOf(kv);
    if (!this.sample.isNewlyRewritten(stored)) return;
    this.sample.addRewritten({ ...stored, historyBytes: await this.historyBytesOf(kv) });
  }

  /** Estimates the size of a key's old versions, from the oldest one that is not compacted. */
  private async historyBytesOf(kv: KeyValue): Promise<number> {
    const revision = Math.max(Number(kv.createRevision), this.compactRevision);
    if (this.keyCount === undefined || revision >= kv.modRevision) return 0;
    if (!(await this.turn())) return 0;
    try {
      const [oldest] = (await this.reader.read(rangeOf(kv.key, { revision }))).kvs;
      if (oldest === undefined) return 0;
      return (Number(kv.version - oldest.version) * (kv.value.length + oldest.value.length)) / 2;
    } catch (error) {
      // A compaction may have discarded that revision meanwhile.
      if (error instanceof ReadError) return 0;
      throw error;
    }
  }

  /** Reads pages until the time is up. @returns whether all keys were read. */
  private async scan(): Promise<boolean> {
    const keysMax = Math.max(KEYS_ALWAYS_COUNTED, KEYS_COUNTED_PER_SECOND * this.allowedSeconds());
    if ((this.keyCount ?? 0) > keysMax) return false;
    const pager = new KeyPager(this.keyCount !== undefined);
    while (pager.request !== undefined) {
      if (!(await this.turn())) return false;
      const { key, end = FROM_KEY, limit } = pager.request;
      const request = rangeOf(Buffer.from(key, 'latin1'), { limit });
      const page = await this.reader.read({ ...request, rangeEnd: Buffer.from(end, 'latin1') });
      const count = Number(page.count);
      this.total ??= count;
      let bytes = 0;
      for (const kv of page.kvs) {
        bytes += kv.key.length + kv.value.length;
        await this.noteIfRewritten(kv);
        this.sample.add(storedKeyOf(kv));
      }
      const keys = page.kvs.map((kv) => kv.key.toString('latin1'));
      pager.advance({ keys, bytes, count, hasMore: page.more });
    }
    return true;
  }
}
