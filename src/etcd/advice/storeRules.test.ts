import { alarmsIn, storeAdviceFor, type StoreStatus } from './storeRules';

const healthy: StoreStatus = {
  members: new Map([
    ['1', 'http://a:2379'],
    ['2', 'http://b:2379'],
    ['3', 'http://c:2379'],
  ]),
  missing: [],
  alarms: [],
  hasLeader: true,
  revision: 77n,
  quotaBytes: 2 ** 31,
};
const twoMembers = new Map([...healthy.members].slice(0, 2));
const downMember = { url: 'http://c:2379', why: 'connect ECONNREFUSED' };

const stepsOf = (overrides: Partial<StoreStatus>): readonly string[] =>
  storeAdviceFor({ ...healthy, ...overrides })[0]!.remedies.map(({ what }) => what);

it('a cluster gets no advice if it is healthy or reports no status', () => {
  expect(storeAdviceFor(healthy)).toEqual([]);
  expect(storeAdviceFor({ ...healthy, hasLeader: undefined, revision: undefined })).toEqual([]);
});

it('alarmsIn parses the alarm format of each etcd version, and ignores other errors', () => {
  const errors = ['memberID:104 alarm:NOSPACE ', 'memberID:7  alarm:CORRUPT', 'alarm:CORRUPT'];
  expect(alarmsIn([...errors, 'etcdserver: no leader'])).toEqual([
    { kind: 'NOSPACE', member: '104' },
    { kind: 'CORRUPT', member: '7' },
    { kind: 'CORRUPT', member: '0' },
  ]);
});

it('the NOSPACE advice lists the steps to clear the alarm, with a down member last', () => {
  const alarms = [
    { kind: 'NOSPACE', member: '1' },
    { kind: 'NOSPACE', member: '2' },
  ];
  expect(stepsOf({ alarms })).toEqual([
    'etcdctl --endpoints=http://a:2379 snapshot save etcd-backup-77.db',
    'etcdctl --endpoints=http://a:2379 compact --physical 77 --command-timeout=5m',
    'etcdctl --endpoints=http://a:2379 defrag --command-timeout=5m',
    'etcdctl --endpoints=http://b:2379 defrag --command-timeout=5m',
    'etcdctl --endpoints=http://c:2379 defrag --command-timeout=5m',
    'etcdctl --endpoints=http://a:2379 alarm disarm',
  ]);
  expect(stepsOf({ alarms, members: twoMembers, missing: [downMember] }).slice(-2)).toEqual([
    'etcdctl --endpoints=http://a:2379 alarm disarm',
    'once that member is back up',
  ]);
});

it('the member of a CORRUPT alarm is not blamed, and no other step disarms that alarm', () => {
  const alarms = ['NOSPACE', 'CORRUPT'].map((kind) => ({ kind, member: '2' }));
  const advice = storeAdviceFor({ ...healthy, alarms });
  expect(advice[0]?.what).toContain('it is not known which member is wrong');
  expect(JSON.stringify(advice)).not.toMatch(/member remove|alarm disarm/);
});

it('the advice reports down members, and lists them before alarms if there is no leader', () => {
  const [advice] = storeAdviceFor({ ...healthy, members: twoMembers, missing: [downMember] });
  expect(advice).toMatchObject({ rule: 'missing-members', level: 'warning' });
  expect(advice?.what).toBe(
    '1 of 3 members does not respond: http://c:2379 (connect ECONNREFUSED); ' +
      'if one more fails, the cluster loses its quorum',
  );
  const fiveMembers = new Map([...twoMembers, ['4', 'http://d:2379'], ['5', 'http://e:2379']]);
  const [another] = storeAdviceFor({ ...healthy, members: fiveMembers, missing: [downMember] });
  expect(another?.what).toMatch(/; 1 more can fail without losing the quorum$/);

  const alarms = [{ kind: 'NOSPACE', member: '1' }];
  const lost = storeAdviceFor({ ...healthy, alarms, hasLeader: false, missing: [downMember] });
  expect(lost.map(({ rule, level }) => [rule, level])).toEqual([
    ['missing-members', 'limit'],
    ['alarm', 'limit'],
  ]);
  // Even if no member reports on the leader, one member of three cannot have elected one.
  const single = new Map([...twoMembers].slice(0, 1));
  const gone = { members: single, missing: [downMember, { ...downMember, url: 'http://b:2379' }] };
  const [unknown] = storeAdviceFor({ ...healthy, ...gone, hasLeader: undefined });
  expect(unknown).toMatchObject({ level: 'limit' });
  const [noLeader] = storeAdviceFor({ ...healthy, hasLeader: false });
  expect(noLeader?.rule).toBe('no-leader');
});
