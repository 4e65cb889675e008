import { memoryOf } from './memory';
import { remedyText } from './remedies';
import type { Retention } from './retention';
import type { AdviceInput } from './ruleInput';
import { memberAdviceFor, rules } from './rules';
import { scrapeOf, type Scrape } from './scrape';
import { WriteSample, type WriteSummary } from './writes';
import { GIB, MIB } from '../../base/helpers/sizes';

type Numbers = Readonly<Record<string, number>>;

const retention: Retention = {
  log: 'normal',
  database: 'normal',
  liveBytes: 60 * MIB,
  isLiveExact: true,
  culprit: undefined,
  meanEntryBytes: 1_000,
};

/** Builds rule input from two scrapes of a healthy etcd, 10 s apart, with `changes` in both. */
function inputOf(
  changes: Numbers = {},
  overrides: Partial<AdviceInput> & { version?: string } = {},
): AdviceInput {
  const { version = '3.5.36', ...input } = overrides;
  const scrape = (seconds: number): Scrape => {
    const numbers: Numbers = {
      etcd_server_proposals_applied_total: 200_000 + 100 * seconds,
      etcd_disk_wal_write_bytes_total: 1e8 + 100_000 * seconds,
      etcd_mvcc_db_total_size_in_bytes: 90 * MIB,
      etcd_mvcc_db_total_size_in_use_in_bytes: 80 * MIB,
      etcd_server_quota_backend_bytes: 2 * GIB,
      etcd_debugging_mvcc_keys_total: 10_000,
      etcd_debugging_mvcc_current_revision: 150_000,
      etcd_debugging_mvcc_compact_revision: 140_000,
      go_memstats_next_gc_bytes: 100 * MIB,
      go_memstats_heap_alloc_bytes: 80 * MIB,
      go_memstats_sys_bytes: 150 * MIB,
      process_resident_memory_bytes: 200 * MIB,
      ...changes,
    };
    const text = Object.entries(numbers).map(([name, value]) => `${name} ${value}`);
    const info = [`etcd_server_version{server_version="${version}"} 1`];
    return scrapeOf([...text, ...info].join('\n'), seconds * 1_000, 1_800_000_000 + seconds);
  };
  const [first, last] = [scrape(0), scrape(10)];
  const memory = memoryOf(first, last, {});
  const common = { first, last, memory, memoryLimitBytes: 8 * GIB, newestApplied: 201_000 };
  return { urls: ['m1'], retention, ...common, ...input };
}

/** Builds a summary of single writes, or of transactions with `writesPerTxn` writes each. */
function writes(valueBytes: number, count: number, writesPerTxn = 1): WriteSummary {
  const sample = new WriteSample();
  for (let i = 0; i < count; i++) {
    sample.add(
      writesPerTxn === 1 ? 'merged' : `key-${i}`,
      valueBytes,
      BigInt(Math.floor(i / writesPerTxn)),
    );
  }
  return sample.summary(10, false);
}

/** Starts the WAL counter at 0, so that `largeInput` can add 100 entries of 1 MiB per second. */
const emptyWal = { etcd_disk_wal_write_bytes_total: 0 };
const largeInput = (input: Partial<AdviceInput> = {}, version = '3.5.36'): AdviceInput => {
  const { first, last } = inputOf({ ...emptyWal }, { version });
  const numbers = new Map(last.numbers).set('etcd_disk_wal_write_bytes_total', 1_000 * MIB);
  const after = { ...last, numbers };
  const memory = memoryOf(first, after, {});
  return { ...inputOf(), first, last: after, memory, ...input };
};

/** A live heap of 512 MiB, which log entries of 1 kB cannot explain. */
const largeHeap = {
  go_memstats_next_gc_bytes: GIB,
  go_memstats_heap_alloc_bytes: 700 * MIB,
  process_resident_memory_bytes: GIB,
  etcd_debugging_mvcc_watcher_total: 500,
};

const affectedMembers: Readonly<Record<string, AdviceInput>> = {
  'log-size': largeInput(),
  quota: inputOf({ etcd_mvcc_db_total_size_in_bytes: 1.97 * GIB }),
  'large-entries': largeInput(),
  'busy-key': inputOf({}, { writes: writes(MIB, 20) }),
  'raised-limits': inputOf({}, { writes: writes(1_024, 1_000, 1_000) }),
  'snapshot-under-way': inputOf({ etcd_network_snapshot_send_inflights_total: 1 }),
  lag: inputOf({}, { newestApplied: 210_000 }),
  watchers: inputOf({ etcd_debugging_mvcc_slow_watcher_total: 7 }),
  history: inputOf({ etcd_debugging_mvcc_current_revision: 5e6 }),
  'free-pages': inputOf({ etcd_mvcc_db_total_size_in_bytes: 400 * MIB }),
  'go-limit': inputOf({ go_gc_gomemlimit_bytes: 2 ** 63, process_resident_memory_bytes: 5 * GIB }),
  'old-version': inputOf({ etcd_debugging_mvcc_keys_total: 1e6 }, { version: '3.4.23' }),
  'kept-events': inputOf(largeHeap, { version: '3.6.5' }),
  memory: inputOf({ process_resident_memory_bytes: 7 * GIB }),
};

const firedRules = (input: AdviceInput): readonly string[] =>
  memberAdviceFor(input).map(({ rule }) => rule);

it('a healthy member of any etcd version gets no advice', () => {
  const busyMember = { writes: writes(1_024, 500) };
  for (const version of ['3.4.23', '3.5.36', '3.6.17', '3.7.4', '']) {
    expect(firedRules(inputOf({}, { ...busyMember, version }))).toEqual([]);
  }
});

it.each(Object.keys(rules))('advice rule %s fires when its problem is present', (name) => {
  expect(rules[name]!(affectedMembers[name]!)).toBeDefined();
});

it('the warning about retained watch events needs watchers and an affected etcd version', () => {
  for (const version of ['3.5.36', '3.6.9', '3.7.4']) {
    expect(firedRules(inputOf(largeHeap, { version }))).toEqual([]);
  }
  const withoutWatchers = { ...largeHeap, etcd_debugging_mvcc_watcher_total: 0 };
  expect(firedRules(inputOf(withoutWatchers, { version: '3.6.5' }))).toEqual([]);
});

it('a warning about the Raft log size suppresses the warnings that it already covers', () => {
  expect(firedRules(largeInput({ writes: writes(MIB, 1_000) }))).toEqual(['log-size']);
});

it('member advice lists exceeded limits first, with the savings of each remedy', () => {
  const [first] = memberAdviceFor(largeInput({ writes: writes(MIB, 1_000) }));
  expect(first).toMatchObject({ rule: 'log-size', level: 'limit' });
  expect(first?.what).toContain('the most written key is "merged"');
  expect(first?.remedies.map(({ what }) => what)).toEqual([
    expect.stringMatching(/^to free the memory now/),
    'set --experimental-snapshot-catchup-entries=100 --snapshot-count=100',
    'have the application split "merged" into 513 keys, written separately',
  ]);
  // The log shrinks from 105,001 to 201 entries of 1 MiB.
  expect(first!.remedies[1]!.lessBytes! / GIB).toBeCloseTo(102.3 * 1.85, 0);
});

it('a suggested flag exists in the version, and comes with the memory that it leaves', () => {
  const flagText = (memoryLimitBytes: number, version: string): string | undefined => {
    const [advice] = memberAdviceFor(largeInput({ memoryLimitBytes }, version));
    return advice!.remedies.map(remedyText).find((text) => text.startsWith('set '));
  };
  const oldText = 'set --snapshot-count=1000 (needs a rolling restart): the log then needs at most';
  expect(flagText(4 * GIB, '3.4.23')).toBe(`${oldText} 11 GiB, still above your 4.0 GiB`);
  expect(flagText(16 * GIB, '3.5.13')).toBe(`${oldText} 11 GiB, still 68% of your 16 GiB`);
  expect(flagText(4 * GIB, '3.5.14')).toMatch(/^set --experimental-snapshot-catchup-entries=100 /);
  expect(flagText(4 * GIB, '3.7.4')).toMatch(/^set --snapshot-catchup-entries=100 .* 372 MiB$/);
});

it.each(Object.keys(rules))('rule %s has a remedy, and its commands can be pasted', (name) => {
  const access = { flags: ['--cacert=ca.pem'], hasTls: true };
  const input = { ...affectedMembers[name]!, urls: ['http://[::1]:2379'], access };
  const texts = rules[name]!(input)!.remedies.map(remedyText);
  expect(texts).not.toEqual([]);
  for (const text of texts.filter((one) => one.includes('etcdctl'))) {
    expect(text).toContain("etcdctl --endpoints='https://[::1]:2379' --cacert=ca.pem ");
    // Only a backup has no timeout by default.
    expect(text).toMatch(/--command-timeout=5m|snapshot save/);
  }
});

it.each(['log-size', 'go-limit', 'memory'])('rule %s calls a default limit assumed', (name) => {
  const textOf = (isLimitAssumed: boolean) =>
    rules[name]!({ ...affectedMembers[name]!, isLimitAssumed })!.what;
  expect(textOf(true)).toContain('of an assumed 8.0 GiB (set --memory-limit)');
  expect(textOf(false)).toContain('of the 8.0 GiB limit');
});

it('no full quota is forecast if a compaction will free space before then', () => {
  const size = 'etcd_mvcc_db_total_size_in_bytes';
  const growingMember = (compacted: number, changes: Numbers = {}): AdviceInput => {
    const { first, last, ...common } = inputOf({
      etcd_debugging_mvcc_compact_revision: compacted,
      ...changes,
    });
    const numbers = new Map(last.numbers);
    numbers.set(size, last.numbers.get(size)! + 10 * MIB);
    numbers.set('etcd_debugging_mvcc_current_revision', 150_200);
    const after = { ...last, numbers };
    return { ...common, first, last: after, memory: memoryOf(first, after, {}) };
  };
  // The 2 GiB quota fills in 33 minutes. Revisions are kept for 8 minutes, or forever (-1).
  expect(firedRules(growingMember(140_000))).toEqual([]);
  expect(firedRules(growingMember(-1))).toEqual(['quota']);
  expect(memberAdviceFor(growingMember(-1))[0]).toMatchObject({ level: 'warning' });
  expect(firedRules(growingMember(-1, { etcd_server_quota_backend_bytes: 0 }))).toEqual([]);
});

it('the log-size rule recommends smaller transactions when no single value is large', () => {
  const input = largeInput({ writes: writes(8_192, 1_280, 128) });
  const [first] = memberAdviceFor(input);
  expect(first?.remedies.map(({ what }) => what)).toContain(
    'have the application write at most 20 keys in a transaction',
  );
});
