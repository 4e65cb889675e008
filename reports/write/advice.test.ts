import type { MemberAdvice, StoreAdvice } from '../../src/etcd/advice';
import { MIB } from '../../src/base/helpers/sizes';
import { adviceMessage, adviceText } from './advice';

function member(i: number, residentMiB = 46, advice: MemberAdvice['advice'] = []): MemberAdvice {
  const memory = { residentBytes: residentMiB * MIB } as MemberAdvice['memory'];
  return { url: `https://10.0.0.${i}:2379`, version: '3.7.4', memory, databaseBytes: MIB, advice };
}

const healthy: StoreAdvice = {
  name: 'prod',
  clusterId: '96dbda7c0b8864f0',
  at: '2027-01-05T08:00:00.000Z',
  defectsAsOf: '2026-12-26',
  members: [1, 2, 3, 4, 5].map((i) => member(i)),
  missing: [],
  advice: [],
  database: { bytes: MIB, quotaBytes: 2 ** 31 },
  writes: {
    seconds: 15,
    entries: 30,
    writes: 30,
    bytes: 3_000,
    largestEntry: { bytes: 100, writes: 1 },
    keys: [{ key: '/registry/leases/node-1', writes: 30, bytes: 3_000, largestBytes: 100 }],
    endedEarly: false,
  },
  memoryLimitBytes: 2 ** 33,
  isLimitAssumed: true,
  keysSeen: 900,
  keys: 900,
  notSeen: undefined,
};

it('the advice for a healthy cluster starts with the verdict, and takes under 15 lines', () => {
  const text = adviceText(healthy);
  expect(text).toMatch(/^prod \(.*\): no problems found/);
  expect(text.trimEnd().split('\n').length).toBeLessThan(15);
  expect(text).toMatch(/^ {2}member +etcd +memory +Raft log +database$/m);
  expect(text).toContain('known etcd defects is from 2026-12-26, 10 days ago.');
  expect(text).not.toContain('8.0 GiB');
});

it('an incomplete key scan is in the verdict, with the flag that extends it', () => {
  const store = { ...healthy, keys: 90_000, fullScanSeconds: 100 };
  for (const text of [adviceText(store, 200), adviceMessage(store)]) {
    expect(text).toMatch(/^.*: no warnings so far, key scan incomplete/);
    expect(text).toMatch(/Read 900 of 90,000 keys.* --seconds 2m/);
  }
});

it('a warning for several members has the figures of the largest, and says so', () => {
  const warned = (i: number, size: number) =>
    member(i, size, [{ rule: 'memory', level: 'warning', what: `uses ${size}`, remedies: [] }]);
  const text = adviceText({ ...healthy, members: [warned(1, 700), warned(2, 900)] }, 200);
  expect(text).toContain('WARNING: uses 900 (all members; figures of https://10.0.0.2:2379)');
});
