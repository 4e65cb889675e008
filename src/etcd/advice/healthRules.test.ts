import { databaseOf, withSample, type SampleHistory } from './sampleHistory';
import { healthWarnings, type HealthInput } from './healthRules';
import { scrapeOf, type Scrape } from './scrape';
import { MIB } from '../../base/helpers/sizes';

const DAY = 86_400;
const START_SECONDS = 1_800_000_000;
const URL = 'http://a:2379';
const SYNCS = 'etcd_disk_wal_fsync_duration_seconds';
const CHANGES = 'etcd_server_leader_changes_seen_total';
const FAILED = 'etcd_server_proposals_failed_total';

type Numbers = Readonly<Record<string, number>>;

function sample(age: number, more: Numbers = {}): Scrape {
  const numbers = {
    process_start_time_seconds: START_SECONDS,
    etcd_server_has_leader: 1,
    etcd_server_quota_backend_bytes: 2_048 * MIB,
    etcd_mvcc_put_total: 100_000,
    [CHANGES]: 1,
    [`${SYNCS}_count`]: 100_000,
    [`${SYNCS}_bucket{le="0.512"}`]: 100_000,
    ...more,
  };
  const text = Object.entries(numbers).map(([name, value]) => `${name} ${value}`);
  return scrapeOf(text.join('\n'), age * 1_000, START_SECONDS + age);
}

function warn(first: Scrape, last: Scrape, more: Partial<HealthInput> = {}): readonly string[] {
  const input = {
    members: [{ url: URL, first, last }],
    certificates: [],
    nowSeconds: START_SECONDS,
    ...more,
  };
  return healthWarnings(input).map(({ what }) => what);
}

/** Returns the warnings for a member of this age whose counters did not change while observed. */
const warningsAt = (age: number, numbers: Numbers, more?: Partial<HealthInput>) =>
  warn(sample(age - 15, numbers), sample(age, numbers), more);

it('health rules tolerate a rolling restart, a few slow fsyncs and a few failed proposals', () => {
  const normalCounters = { [CHANGES]: 4, [`${SYNCS}_count`]: 100_900, [FAILED]: 900 };
  expect(warningsAt(DAY, normalCounters)).toEqual([]);
  expect(warningsAt(200 * DAY, { [CHANGES]: 60 })).toEqual([]);
  expect(warn(scrapeOf('', 0), scrapeOf('', 15_000))).toEqual([]);
});

it('health rules warn about a slow disk and failed proposals that begin while observed', () => {
  expect(
    warn(sample(DAY), sample(DAY + 15, { [`${SYNCS}_count`]: 100_020, [FAILED]: 70 })),
  ).toEqual([
    'the disk is slow: 20 of 20 WAL fsyncs took over 0.512 s in the last 15 s',
    '70 proposals failed (against 0 writes) in the last 15 s',
  ]);
});

it('health rules count leader changes since the previous `advise` run or restart', () => {
  const after = (age: number, numbers: Numbers) => ({
    earlier: withSample(undefined, new Map([[URL, sample(age, numbers)]]), 'c1'),
  });
  const expected = ['the leader changed 9 times in the last 24 h'];
  expect(warningsAt(90 * DAY, { [CHANGES]: 10 }, after(89 * DAY, {}))).toEqual(expected);
  expect(warningsAt(DAY, { [CHANGES]: 10 }, after(DAY / 2, { [CHANGES]: 10 }))).toEqual([]);
  expect(warningsAt(90 * DAY, { [CHANGES]: 5 }, after(90 * DAY - 120, {}))).toEqual([
    'the leader changed 4 times in the last 2 min',
  ]);
  expect(warningsAt(DAY, { [CHANGES]: 10 }, after(-60, { [CHANGES]: 500 }))).toEqual(expected);
});

it('a member without a leader is reported as cut off only if other members have one', () => {
  const member = (name: string, hasLeader: number) => {
    const scrape = sample(DAY, { etcd_server_has_leader: hasLeader });
    return { url: name, first: scrape, last: scrape };
  };
  const health = (other: number) =>
    healthWarnings({
      members: [member('a', 0), member('b', other)],
      certificates: [],
      nowSeconds: 0,
    });
  expect(health(1)).toMatchObject([{ rule: 'cut-off', urls: ['a'] }]);
  expect(health(0)).toEqual([]);
});

it.each([
  [365, 31, []],
  [365, 29, ['it expires in 29 days']],
  [90, 29, []],
  [1, 0.3, []],
  [365, -1, ['it has expired']],
])(
  'warns about certificates near expiry: valid for %d days, %d left',
  (days, daysLeft, expected) => {
    const untilSeconds = START_SECONDS + daysLeft * DAY;
    const certificates = [{ what: 'it', untilSeconds, fromSeconds: untilSeconds - days * DAY }];
    expect(warningsAt(DAY, {}, { certificates })).toEqual(expected);
  },
);

it('a full quota is forecast only after several days of steady database growth', () => {
  const after = (...sizes: readonly number[]) => {
    let samples: SampleHistory | undefined;
    for (const [i, size] of sizes.entries()) {
      const scrape = sample(i * DAY, { etcd_mvcc_db_total_size_in_use_in_bytes: size * MIB });
      samples = withSample(samples, new Map([[URL, scrape]]), 'c1');
    }
    return databaseOf([sample(0)], samples!);
  };
  expect(after(328, 368, 408)?.trend?.fullSeconds).toBeCloseTo(41 * DAY);
  expect(warningsAt(DAY, {}, { database: after(328, 368, 408) })).toEqual([]);
  expect(warningsAt(DAY, {}, { database: after(848, 948, 1_048) })).toEqual([
    'the database grows by 100 MiB a day: its quota of 2.0 GiB fills in 10 days',
  ]);
  const levelAfter = (...sizes: readonly number[]) =>
    healthWarnings({ members: [], certificates: [], nowSeconds: 0, database: after(...sizes) })[0]
      ?.level;
  expect([levelAfter(900, 1_200, 1_500), levelAfter(1_200, 1_500, 1_800)]).toEqual([
    'warning',
    'limit',
  ]);
  for (const sizes of [
    [100, 900],
    [100, 100, 900],
    [100, 900, 800],
  ]) {
    expect(after(...sizes)?.trend).toBeUndefined();
  }
});
