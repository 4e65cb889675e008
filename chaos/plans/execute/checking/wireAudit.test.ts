import { limitsOf } from '../../format/flags';
import { rpcDefinitions, type CalmFacts, type RpcName } from './responseFields';
import { WireAudit, wrongFieldsOf } from './wireAudit';

const header = { clusterId: 1n, memberId: 2n, revision: 5n, raftTerm: 3n };
const blank = Buffer.alloc(0);
const requestOf = (rpc: RpcName, fields: object) => ({
  ...rpcDefinitions[rpc].requestDeserialize(blank),
  ...fields,
});
const responseOf = (rpc: RpcName, fields: object) => ({
  ...rpcDefinitions[rpc].responseDeserialize(blank),
  header,
  ...fields,
});

type Call = readonly [rpc: RpcName, request: object, ...responses: object[]];

function symptomsOf(calls: readonly Call[], audit = new WireAudit()): string[] {
  for (const [rpc, request, ...responses] of calls) {
    const call = audit.tap({ endpoint: 'm1', path: rpcDefinitions[rpc].path, token: undefined })!;
    call.onRequest(requestOf(rpc, request));
    for (const response of responses) call.onResponse(responseOf(rpc, response));
    const timeout = { type: 'info', code: 'deadlineExceeded', error: '' } as const;
    call.onEnd(responses.length > 0 ? undefined : timeout, true);
  }
  return [...audit.failures.keys()];
}

const bytes = (text: string) => Buffer.from(text);
const grant: Call = ['leaseGrant', { ID: 7n, TTL: 60n }, { ID: 7n, TTL: 60n }];
const member = { ID: 9n, peerURLs: ['u'], isLearner: false };
const leader = { name: bytes('e'), key: bytes('e/1'), rev: 2n, lease: 7n };
const alarm = { memberID: 4n, alarm: 1 };

it.each<[RpcName, object, object, Record<string, unknown>]>([
  ['leaseGrant', { ID: 8n }, { ID: 8n, TTL: 1n }, { ID: 9n, TTL: 0n, error: 'no' }],
  ['leaseKeepAlive', { ID: 7n }, { ID: 7n, TTL: 60n }, { ID: 0n, TTL: 59n }],
  [
    'leaseTimeToLive',
    { ID: 7n },
    { ID: 7n, TTL: 59n, grantedTTL: 60n },
    { ID: 0n, TTL: 20n, grantedTTL: 61n },
  ],
  ['leaseTimeToLive', { ID: 8n }, { ID: 8n, TTL: -1n }, { TTL: 0n }],
  [
    'memberAdd',
    member,
    { member, members: [member] },
    { member: { ...member, isLearner: true }, members: [] },
  ],
  ['memberRemove', { ID: 1n }, { members: [member] }, { members: [{ ...member, ID: 1n }] }],
  ['memberUpdate', member, { members: [member] }, { members: [{ ...member, peerURLs: [] }] }],
  ['memberPromote', member, { members: [member] }, { members: [{ ...member, isLearner: true }] }],
  ['alarm', { action: 1, ...alarm }, { alarms: [alarm] }, { alarms: [] }],
  [
    'watch',
    {},
    { events: [{ kv: { modRevision: 5n } }] },
    { events: [{ kv: { modRevision: 6n } }] },
  ],
  ['authenticate', {}, { token: 't' }, { token: '' }],
  ['lock', { name: bytes('l') }, { key: bytes('l/1') }, { key: bytes('m/1') }],
  ['campaign', { name: bytes('e'), lease: 7n }, { leader }, { leader: { ...leader, rev: 0n } }],
  ['leader', { name: bytes('e') }, { kv: leader }, { kv: undefined }],
])('a right response to %s passes, and each wrong field fails', (rpc, request, right, wrong) => {
  expect(symptomsOf([grant, [rpc, request, right]])).toEqual([]);
  for (const [field, value] of Object.entries(wrong))
    expect(symptomsOf([grant, [rpc, request, { ...right, [field]: value }]])).toEqual([
      expect.stringMatching(new RegExp(`^field:${rpc}\\.${field}$`, 'i')),
    ]);
});

const calm: CalmFacts = {
  isLearner: false,
  voterIds: [2n],
  leader: 2n,
  alarmCount: 0,
  revision: 5n,
  hasKeys: true,
  isAuthEnabled: true,
  compacted: 3n,
  limits: limitsOf(['--quota-backend-bytes=100']),
};
const status = { version: '3.7.5', dbSize: 9n, dbSizeInUse: 8n, dbSizeQuota: 100n, leader: 2n };
const started = { ID: 2n, name: 'm1', clientURLs: ['u'] };

it.each<[RpcName, object, Record<string, unknown>]>([
  [
    'status',
    { ...status, raftTerm: 3n, raftIndex: 6n, raftAppliedIndex: 6n },
    {
      version: '',
      dbSize: 7n,
      dbSizeInUse: 0n,
      dbSizeQuota: 1n,
      leader: 0n,
      raftTerm: 2n,
      raftAppliedIndex: 5n,
      errors: ['NOSPACE'],
      isLearner: true,
      downgradeInfo: { enabled: true },
    },
  ],
  ['hashKv', { compactRevision: 3n, hashRevision: 5n }, { compactRevision: -1n, hashRevision: 4n }],
  ['memberList', { members: [started] }, { members: [{ ...started, name: '' }] }],
  ['authStatus', { enabled: true }, { enabled: false }],
])('on a calm cluster, each wrong field of %s fails', (rpc, right, wrong) => {
  const fieldsOf = (response: object, facts: object = { calm }) =>
    wrongFieldsOf(rpc, responseOf(rpc, response), { request: requestOf(rpc, {}), ...facts }).map(
      ({ symptom }) => symptom.split('.')[1],
    );
  expect(fieldsOf(right)).toEqual([]);
  for (const [field, value] of Object.entries(wrong))
    expect(fieldsOf({ ...right, [field]: value })).toEqual([field]);
  expect(fieldsOf({ ...right, ...wrong }, {})).toEqual([]);
});

it('a grant without a response leaves the TTL of its lease open', () => {
  const renewal: Call = ['leaseKeepAlive', { ID: 7n }, { ID: 7n, TTL: 5n }];
  expect(symptomsOf([grant, ['leaseGrant', { ID: 7n, TTL: 5n }], renewal])).toEqual([]);
});

it('the chunks of a snapshot must add up, and only the first needs a header', () => {
  const first = { remainingBytes: 2n, blob: bytes('a') };
  const after = (blob: string) =>
    symptomsOf([['snapshot', {}, first, { blob: bytes(blob), header: undefined }]]);
  expect([after('bc'), after('b')]).toEqual([[], ['field:Snapshot.remainingBytes']]);
});

it('missing ids are one defect if reads lack them, and else one for each service', () => {
  const bare = { header: { revision: 1n } };
  expect(
    symptomsOf([
      ['range', {}, bare],
      ['defragment', {}, bare],
    ]),
  ).toEqual(['field:KV.header']);
  expect(
    symptomsOf([
      ['range', {}, {}],
      ['defragment', {}, bare],
    ]),
  ).toEqual(['field:Maintenance.header']);
});

it("a member's id changes only if it has joined again", () => {
  const other: Call = ['range', {}, { header: { ...header, memberId: 3n } }];
  expect(symptomsOf([['range', {}, {}], other])).toEqual(['field:KV.ids']);
  const audit = new WireAudit();
  symptomsOf([['range', {}, {}]], audit);
  const stream = audit.tap({ endpoint: 'm1', path: rpcDefinitions.watch.path, token: undefined })!;
  audit.forgetIds();
  symptomsOf([other], audit);
  stream.onResponse(responseOf('watch', {}));
  expect(symptomsOf([], audit)).toEqual([]);
});
