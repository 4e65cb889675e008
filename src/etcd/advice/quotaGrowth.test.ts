/** Tests the advice for a quota that fills, with old revisions or with live keys. */
import { GIB, KIB, MIB } from '../../base/helpers/sizes';
import { quota } from './databaseRules';
import { KeySample } from './keys';
import { memoryOf } from './memory';
import { PrefixSizes } from './prefixes';
import { NewKeys, quotaGrowthOf } from './quotaGrowth';
import { retentionOf } from './retention';
import { scrapeOf, type Scrape } from './scrape';
import { storeAdviceFor } from './storeRules';

interface Load {
  /** Each write has 10 KiB. Five per second fill the quota in about 11 hours. */
  readonly writesPerSecond: number;
  readonly createsKeys?: boolean;
  readonly deletesKeys?: boolean;
  readonly isCompacted?: boolean;
  readonly endsAtSeconds?: number;
  readonly databaseBytes?: number;
}

const VALUE_BYTES = 10 * KIB;

function scrapeAt(seconds: number, load: Load): Scrape {
  const { createsKeys, deletesKeys, isCompacted, databaseBytes = 20 * MIB } = load;
  const writes = load.writesPerSecond * Math.min(seconds, load.endsAtSeconds ?? Infinity);
  const numbers = {
    etcd_server_quota_backend_bytes: 2 * GIB,
    etcd_mvcc_db_total_size_in_bytes: databaseBytes + writes * VALUE_BYTES,
    etcd_mvcc_db_total_size_in_use_in_bytes: databaseBytes + writes * VALUE_BYTES,
    etcd_debugging_mvcc_keys_total: 1_000 + (createsKeys && !deletesKeys ? writes : 0),
    etcd_debugging_mvcc_current_revision: 9_000 + writes,
    etcd_debugging_mvcc_compact_revision: isCompacted ? 8_000 : 0,
  };
  const lines = Object.entries(numbers).map((pair) => pair.join(' '));
  return scrapeOf(lines.join('\n'), seconds * 1_000, seconds);
}

function adviceFor(load: Load, liveValueBytes = 100) {
  const [first, last, later] = [scrapeAt(0, load), scrapeAt(10, load), scrapeAt(30, load)];
  const [newKeys, writes] = [new NewKeys(), 10 * load.writesPerSecond];
  for (let i = 0; load.createsKeys && i < writes; i++) newKeys.add(`/app/jobs/${i}`, VALUE_BYTES);
  const observed = { newKeys, bytes: writes * VALUE_BYTES, seconds: 10 };
  const growth = quotaGrowthOf([first, last, later], observed);
  const keys = new KeySample();
  for (let i = 0; i < 1_000; i++)
    keys.add({ key: `/app/files/${i}`, valueBytes: liveValueBytes, version: 1, modRevision: 2n });
  const memory = memoryOf(first, last, {});
  const retention = retentionOf(last, memory, keys.facts(true));
  const common = { urls: ['m1'], memoryLimitBytes: GIB, newestApplied: 0 };
  const advice = quota({ ...common, first, last, memory, retention, growth });
  return { level: advice?.level, text: JSON.stringify(advice) };
}

it('old revisions that fill the quota within a day fail, and need a compaction', () => {
  const { level, text } = adviceFor({ writesPerSecond: 5 });
  expect([level, text]).toEqual(['limit', expect.stringContaining('compact --physical')]);
});

it.each([false, true])(
  'new keys that fill it fail by their prefix (compacted: %p)',
  (isCompacted) => {
    const { level, text } = adviceFor({ writesPerSecond: 5, createsKeys: true, isCompacted });
    expect([level, text]).toEqual(['limit', expect.stringContaining('/app/jobs/')]);
    expect(text).not.toContain('compact');
  },
);

it.each<[string, Load]>([
  ['growth that takes two days', { writesPerSecond: 1, createsKeys: true }],
  ['a burst', { writesPerSecond: 5, createsKeys: true, endsAtSeconds: 10 }],
  ['old revisions that are compacted', { writesPerSecond: 5, isCompacted: true }],
  ['a queue', { writesPerSecond: 5, createsKeys: true, deletesKeys: true, isCompacted: true }],
])('there is no advice for %s', (_, load) => {
  expect(adviceFor(load).level).toBeUndefined();
});

it('a nearly full database needs a compaction only if live keys do not fill it', () => {
  const load = { writesPerSecond: 0, databaseBytes: 1.97 * GIB };
  expect(adviceFor(load).text).toContain('compact --physical');
  const growing = { ...load, writesPerSecond: 1, createsKeys: true };
  expect(adviceFor(growing).text).toContain('compact --physical');
  const { level, text } = adviceFor(load, 1.5 * MIB);
  expect([level, text]).toEqual(['limit', expect.stringContaining('/app/files/')]);
  expect(text).not.toContain('compact');
});

it('a NOSPACE alarm that live keys have caused needs a higher quota', () => {
  const [advice] = storeAdviceFor({
    members: new Map([['1', 'm1']]),
    missing: [],
    alarms: [{ kind: 'NOSPACE', member: '1' }],
    hasLeader: true,
    revision: 7n,
    quotaBytes: GIB,
    liveKeys: { prefix: '/app/' },
  });
  expect(JSON.stringify(advice)).toMatch(/\/app\/.*--quota-backend-bytes.*alarm disarm/);
  expect(JSON.stringify(advice)).not.toContain('compact');
});

it.each([
  [['/registry/events/a/1', '/registry/events/b/2', '/registry/pods/a/1'], '/registry/events/'],
  [['job-1', 'job-2', 'leader'], 'job-'],
  [['/a/1', '/b/1'], undefined],
])('most of %j is under %p', (keys, prefix) => {
  const sizes = new PrefixSizes();
  for (const key of keys) sizes.add(key, 1);
  expect(sizes.large()[0]).toBe(prefix);
});
