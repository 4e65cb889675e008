/** Tests the advice for an idle member, whose metrics and keys are all that is left to go by. */
import { GIB, KIB, MIB } from '../../base/helpers/sizes';
import type { KeyFacts, RewrittenKey } from './keys';
import { memoryOf } from './memory';
import { needsMoreKeys, retentionOf } from './retention';
import { memberAdviceFor } from './rules';
import { scrapeOf } from './scrape';
import { bytesText } from './text';

interface Store {
  readonly version?: string;
  readonly heapMiB: number;
  readonly databaseMiB: number;
  readonly metrics?: Readonly<Record<string, number>>;
}

function adviceFor(store: Store, found: Partial<KeyFacts>, limitBytes?: number) {
  const { version = '3.7.4', heapMiB, databaseMiB } = store;
  const numbers = {
    etcd_server_proposals_applied_total: 2_600,
    etcd_debugging_mvcc_current_revision: 2_600,
    etcd_debugging_mvcc_compact_revision: -1,
    etcd_debugging_mvcc_keys_total: 2_001,
    etcd_mvcc_put_total: 2_600,
    etcd_mvcc_db_total_size_in_bytes: databaseMiB * MIB,
    etcd_mvcc_db_total_size_in_use_in_bytes: databaseMiB * MIB,
    etcd_server_quota_backend_bytes: 2 * GIB,
    go_memstats_next_gc_bytes: 2 * heapMiB * MIB,
    go_memstats_heap_alloc_bytes: 1.5 * heapMiB * MIB,
    process_resident_memory_bytes: 2 * heapMiB * MIB,
    ...store.metrics,
  };
  const lines = Object.entries(numbers).map(([name, value]) => `${name} ${value}`);
  const last = scrapeOf(
    [...lines, `etcd_server_version{server_version="${version}"} 1`].join('\n'),
    0,
  );
  const memory = memoryOf(last, last, {});
  const none = {
    keysRead: 0,
    bytesRead: 0,
    typicalBytes: 0,
    recentBytes: 0,
    isComplete: false,
    rewritten: [],
  };
  const retention = retentionOf(last, memory, { ...none, ...found });
  const limit = { memoryLimitBytes: limitBytes ?? 8 * GIB, isLimitAssumed: !limitBytes };
  const input = { urls: ['m1'], first: last, last, memory, retention, newestApplied: 0, ...limit };
  const advice = memberAdviceFor(input);
  return { memory, retention, advice, rules: advice.map(({ rule }) => rule) };
}

const incident = { heapMiB: 610, databaseMiB: 605 };
const status: RewrittenKey = {
  key: '/status',
  valueBytes: MIB,
  version: 600,
  modRevision: 2_600n,
  historyBytes: 599 * MIB,
};
const allKeys = (bytesRead: number) => ({ keysRead: 2_001, bytesRead, isComplete: true });

it.each([
  ['3.4.23', '190 GiB'],
  ['3.7.4', '9.2 GiB'],
])('on etcd %s the warnings name the key, and project the log to %s', (version, projection) => {
  const found = { ...allKeys(3 * MIB), rewritten: [status] };
  const { advice, memory } = adviceFor({ ...incident, version }, found);
  expect(advice).toMatchObject([
    { rule: 'log-size', level: 'warning' },
    { rule: 'history', level: 'warning' },
  ]);
  const [log, database] = advice.map(({ what }) => what);
  expect(log).toContain(`takes ${bytesText(memory.parts!.log.bytes)} for 3.0 MiB of live data`);
  expect(log).toContain(`take it to ${projection}`);
  expect(log).not.toContain('8.0 GiB');
  expect(database).toContain('about 1,400 more such writes fill the quota');
  for (const text of [log, database]) expect(text).toContain('"/status" (1.0 MiB) was written 600');
  expect(advice[0]!.remedies[0]!.what).toContain('to free the memory now');
});

it('a rewritten key is evidence enough, without a scan', () => {
  const { rules, retention } = adviceFor(incident, { rewritten: [status] });
  expect([rules, needsMoreKeys(retention)]).toEqual([['log-size', 'history'], false]);
});

it('an oversized log or database is a warning even if the key is unknown', () => {
  expect(adviceFor(incident, allKeys(2 * MIB)).rules).toEqual(['log-size', 'history']);
  expect(adviceFor({ ...incident, heapMiB: 10 }, allKeys(2 * MIB)).rules).toEqual(['history']);
  expect(adviceFor(incident, {}).rules).toEqual(['log-size']);
  const compacted = adviceFor({ ...incident, databaseMiB: 4 }, { keysRead: 9, bytesRead: KIB });
  expect([compacted.rules, needsMoreKeys(compacted.retention)]).toEqual([['log-size'], true]);
});

it('a partial scan of small keys decides nothing, unless no key was ever overwritten', () => {
  const found = { keysRead: 500, bytesRead: 500 * KIB, recentBytes: KIB };
  const { rules, retention } = adviceFor(incident, found);
  expect([rules, retention.log, needsMoreKeys(retention)]).toEqual([[], 'unknown', true]);
  const loadedOnce = { ...incident, metrics: { etcd_mvcc_put_total: 2_001 } };
  expect(needsMoreKeys(adviceFor(loadedOnce, found).retention)).toBe(false);
});

it('the last keys that were read explain the size only if they predict a plausible total', () => {
  const databaseAfter = (recentBytes: number) =>
    adviceFor(incident, { keysRead: 1_500, bytesRead: 9 * MIB, recentBytes }).retention.database;
  expect([KIB, MIB, 9 * MIB].map(databaseAfter)).toEqual(['unknown', 'normal', 'unknown']);
});

it.each<[string, Store, Partial<KeyFacts>]>([
  ['large live values', { heapMiB: 1_300, databaseMiB: 1_300 }, allKeys(1_200 * MIB)],
  [
    'a long log of small entries',
    {
      version: '3.5.36',
      heapMiB: 200,
      databaseMiB: 30,
      metrics: { etcd_server_proposals_applied_total: 99_000 },
    },
    allKeys(10 * MIB),
  ],
  [
    'a large key whose old versions are gone',
    { heapMiB: 70, databaseMiB: 500 },
    { keysRead: 9, recentBytes: 200 * KIB, rewritten: [{ ...status, historyBytes: 2 * MIB }] },
  ],
  [
    'thousands of connections',
    { heapMiB: 400, databaseMiB: 5, metrics: { process_open_fds: 4_000 } },
    allKeys(2 * MIB),
  ],
])('a store with %s gets no warning', (_name, store, found) => {
  expect(adviceFor(store, found).rules).toEqual([]);
});

it('the estimate of the log never exceeds the memory of the process', () => {
  const metrics = { process_resident_memory_bytes: 500 * MIB };
  const { log } = adviceFor({ ...incident, metrics }, {}).memory.parts!;
  expect(log.mostBytes).toBeLessThanOrEqual(500 * MIB);
});

it('no compaction is suggested if there is nothing to compact, since etcd would reject it', () => {
  const metrics = { etcd_debugging_mvcc_compact_revision: 2_600 };
  const [advice] = adviceFor({ ...incident, heapMiB: 10, metrics }, allKeys(MIB)).advice;
  expect(advice!.remedies.flatMap(({ command }) => command ?? [])).toEqual([
    'etcdctl --endpoints=m1 defrag --command-timeout=5m',
  ]);
});

it.each([
  [30, 4 * GIB, true],
  [30, 64 * GIB, false],
  [10, 4 * GIB, false],
])(
  'a small log of %i large writes, with a limit of %i, gets a forecast: %s',
  (count, limit, has) => {
    const metrics = {
      etcd_server_proposals_applied_total: count,
      etcd_debugging_mvcc_current_revision: count,
    };
    const key = { ...status, version: count, modRevision: BigInt(count), historyBytes: 0 };
    const found = { ...allKeys(3 * MIB), rewritten: [key] };
    const { advice } = adviceFor({ heapMiB: count + 5, databaseMiB: 4, metrics }, found, limit);
    expect(advice.some(({ forecastBytes = 0 }) => forecastBytes > 4 * GIB)).toBe(has);
  },
);
