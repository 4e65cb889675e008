import { op } from '../../../../src/history';
import { limitsOf } from '../../format/flags';
import type { Request } from '../../format/plan';
import { access } from '../../draw/requests';
import { emptyState, inspectionsOf } from './expected';
import { Model } from './model';
import { failureOfMismatch, type Exchange } from './responses';
import type { Reply } from './reply';
import { failureOfWatch } from './watchEvents';
import type { RecordedWatch } from './recordedWatch';

const served = (revision: number, value = {}): Reply => ({ type: 'served', revision, value });
const rejected = (error = 'no'): Reply => ({
  type: 'rejected',
  error,
  isDenial: error === 'permission denied',
  isCertain: true,
});
const staleGet = op.range('a', { serializable: true });
const lost: Reply = { type: 'lost', error: 'timeout' };
const full: Reply = { type: 'full', error: 'no space' };
const pair = (value: string, mod: number, version = 1, create = mod) => ({
  key: 'a',
  value,
  mod,
  create,
  version,
});
const read = (revision: number, ...kvs: object[]) =>
  served(revision, { kvs, count: kvs.length, more: false });
const [put, get] = [op.put('a', '1'), op.range('a')];

type Row = readonly [Request, Reply, Partial<Exchange>?];

function modelAfter(
  rows: readonly (Row | readonly Row[])[],
  flags: string[] = [],
  hasGaps = false,
) {
  const model = new Model({ limits: limitsOf(flags), isKubernetes: false, hasGaps });
  for (const [i, row] of rows.entries()) {
    const group = (Array.isArray(row[0]) ? row : [row]) as readonly Row[];
    const times = { startMs: 2 * i, endMs: 2 * i + 1 };
    const mismatch = model.observe(
      group.map(([request, reply, more]) => ({ request, reply, user: 'root', ...times, ...more })),
    );
    if (mismatch === undefined) continue;
    const { symptom } = failureOfMismatch(mismatch, model);
    return { model, symptom, suspicion: mismatch.suspicion };
  }
  return { model, symptom: model.isOn ? 'none' : 'gave up' };
}

const enable: readonly Row[] = [
  access({ change: 'addUser', user: 'root' }),
  access({ change: 'grantRole', user: 'root', role: 'root' }),
  access({ change: 'addUser', user: 'u' }),
  access({ change: 'enable' }),
].map((request) => [request, served(0)]);
const noSpace: Row = [{ f: 'alarmRaise', value: { alarm: 'NOSPACE' } }, served(0)];
const shortLease: readonly Row[] = [
  [{ f: 'leaseGrant', value: { lease: '3', ttlSeconds: 1 } }, served(1, { lease: '3' })],
  [op.put('a', '1', { lease: '3' }), served(2)],
];
const twoPuts: readonly Row[] = [
  [put, served(3)],
  [op.put('a', '2'), served(2)],
];
const wide = op.txn({ success: [get, op.txn({ success: [get, get, get] })] });
const quota = ['--quota-backend-bytes=1000'];

it.each<[string, string, readonly (Row | readonly Row[])[], string[]?]>([
  [
    'a write that is read back',
    'none',
    [
      [put, served(2)],
      [get, read(2, pair('1', 2))],
    ],
  ],
  [
    'a read with a wrong value, at the revision before a concurrent write',
    'wrong-value:range',
    [
      [put, served(2)],
      [
        [get, read(2, pair('7', 2))],
        [op.put('b', '1'), served(3)],
      ],
    ],
  ],
  [
    'a write that a read misses',
    'wrong-kvs:range',
    [
      [put, served(2)],
      [get, read(2)],
    ],
  ],
  [
    'a write without a response that appears late',
    'none',
    [
      [put, lost],
      [get, read(1)],
      [get, read(2, pair('1', 2))],
    ],
  ],
  [
    'such a write that appears twice',
    'wrong-revision',
    [
      [put, lost],
      [get, read(3, pair('1', 3, 2, 2))],
    ],
  ],
  [
    'a rejected write that appears',
    'wrong-revision',
    [
      [op.put('a', '1', { lease: '1' }), rejected('requested lease not found')],
      [get, read(2, pair('1', 2))],
    ],
  ],
  ['concurrent writes in either order', 'none', [twoPuts, [get, read(3, pair('1', 3, 2, 2))]]],
  [
    'writes in an order that their times exclude',
    'wrong-revision',
    [[twoPuts[0]!, [twoPuts[1]![0], twoPuts[1]![1], { startMs: 5, endMs: 6 }]]],
  ],
  ['too many writes without a response', 'gave up', Array.from({ length: 5 }, () => [put, lost])],
  ['a lease that expires after its TTL', 'none', [...shortLease, [get, read(3), { endMs: 1_001 }]]],
  ['a lease that expires early', 'wrong-revision', [...shortLease, [get, read(3), { endMs: 999 }]]],
  ['a denied read', 'none', [...enable, [get, rejected('permission denied'), { user: 'u' }]]],
  [
    'a read without a permission',
    'ignored-permissions:range',
    [...enable, [get, read(1), { user: 'u' }]],
  ],
  ['root being denied', 'denied:range', [...enable, [get, rejected('permission denied')]]],
  ['a put that an alarm stops', 'none', [noSpace, [put, full]]],
  ['a put despite an alarm', 'ignored-NOSPACE:put', [noSpace, [put, served(2)]]],
  ['no space without a cause', 'no-space:put', [[put, full]]],
  [
    'the write that exceeds a quota',
    'none',
    [
      [put, full],
      [get, read(2, pair('1', 2))],
    ],
    quota,
  ],
  ['a read that a quota stops', 'no-space:range', [[get, full]], quota],
  [
    'a transaction that is too wide',
    'none',
    [[wide, rejected('too many operations in txn request')]],
    ['--max-txn-ops=4'],
  ],
  ['an error of another kind', 'wrong-error:put', [[op.put('', '1'), rejected()]]],
  [
    'a stale serializable read',
    'none',
    [
      [put, served(2)],
      [staleGet, read(1)],
    ],
  ],
  [
    'a serializable read of no revision',
    'wrong-kvs:range',
    [
      [put, served(2)],
      [staleGet, read(2)],
    ],
  ],
  ['a status from the future', 'wrong-revision', [[{ f: 'status' }, served(2), { isAlone: true }]]],
  ['a status without a revision', 'none', [[{ f: 'status' }, served(0), { isAlone: true }]]],
  [
    'a stale comparison',
    'stale-comparison',
    [
      [put, served(2)],
      [op.txn({}), served(1, { succeeded: true, results: [] })],
    ],
  ],
  ['two puts of one key', 'written-twice', [[op.txn({ success: [put, put] }), served(2)]]],
  [
    'a put in an open-ended delete',
    'written-twice-open',
    [[op.txn({ success: [put, op.delete('a', { end: '\0' })] }), served(2)]],
  ],
  [
    'an overlap that changes a key once',
    'none',
    [
      [
        op.txn({ success: [op.delete('a'), put] }),
        served(2, { succeeded: true, results: [{ deleted: 0 }, {}] }),
      ],
    ],
  ],
  ['a transaction that just fits', 'rejected:txn', [[wide, rejected()]], ['--max-txn-ops=5']],
])('the model of explore, on %s: %s', (_, symptom, rows, flags = []) => {
  expect(modelAfter(rows, flags).symptom).toBe(symptom);
});

it('with other writers, the model accepts gaps in revisions but no step back', () => {
  const first: Row = [put, served(7)];
  const { model, symptom } = modelAfter([first, [get, read(9, pair('1', 7))]], [], true);
  expect([symptom, model.revisionFor(-1), model.revisionFor(-2)]).toEqual(['none', 7, 1]);
  expect(modelAfter([first, [put, served(7)]], [], true).symptom).toBe('wrong-revision');
});

const [one, two] = [pair('1', 2), pair('1', 3, 2, 2)].map((kv) => ({ type: 'put', kv }) as const);
const second = { ...two!, prevKv: one!.kv };

it.each<[string | undefined, Partial<RecordedWatch>]>([
  [undefined, { events: [one!, second], notifications: [{ revision: 2, count: 1 }] }],
  [undefined, { events: [one!], stream: { hasEnded: true } as never }],
  ['watch:stalled', { events: [one!] }],
  ['watch:missed', { events: [second] }],
  ['watch:duplicates', { events: [one!, one!] }],
  ['watch:wrongStart', { events: [one!, second], start: 3 }],
  ['watch:previous', { events: [one!, two!] }],
  ['watch:progress', { events: [one!, second], notifications: [{ revision: 3, count: 1 }] }],
  ['watch:regress', { events: [one!, second], notifications: [{ revision: 2, count: 2 }] }],
  ['watch-cancelled', { cancellation: { reason: '', compacted: 3 } }],
])('a watch is judged as %s', (symptom, changes) => {
  const { model } = modelAfter([
    [put, served(2)],
    [put, served(3)],
  ]);
  const request = { f: 'watch', key: 'a', value: { prevKv: true } };
  const watch = {
    request,
    stream: {},
    start: 2,
    events: [],
    notifications: [],
    ...changes,
  } as RecordedWatch;
  expect(failureOfWatch(watch, model)?.symptom).toBe(symptom);
});

it('a watch fails with a trait of its own if only its first events lack previous values', () => {
  const { model } = modelAfter([2, 3, 4].map((revision): Row => [put, served(revision)]));
  const third = { type: 'put', kv: pair('1', 4, 3, 2) } as const;
  const failureWith = (...events: RecordedWatch['events']) => {
    const request = { f: 'watch', key: 'a', value: { prevKv: true } };
    const watch = {
      request,
      stream: {},
      start: 2,
      events,
      notifications: [],
    } as unknown as RecordedWatch;
    return failureOfWatch(watch, model);
  };
  expect(failureWith(one!, two!, { ...third, prevKv: two!.kv })).toMatchObject({
    symptom: 'watch:previous',
    traits: ['only the first events lack prev_kv'],
  });
  expect(failureWith(one!, second, third)?.traits).toEqual([]);
  expect(failureWith(one!, two!, third)?.traits).toEqual([]);
});

it('a transaction may be rejected for its size only if that is near the limit', () => {
  const txn = op.txn({ success: [put, ...Array.from({ length: 120 }, () => get)] });
  const symptomAt = (bytes: number) =>
    modelAfter([[txn, rejected('request is too large')]], [`--max-request-bytes=${bytes}`]).symptom;
  expect([symptomAt(1_000), symptomAt(65_536)]).toEqual(['none', 'rejected:txn']);
});

it('a write that an alarm forbids is blamed, and not the read beside it that shows it', () => {
  const together: readonly Row[] = [
    [get, read(2, pair('1', 2))],
    [put, served(2)],
  ];
  expect(modelAfter([noSpace, together]).symptom).toBe('ignored-NOSPACE:put');
});

describe('a store that ignores a rule, which a write without a response may have lifted', () => {
  const asUser = { user: 'u' };
  const compact: Request = { f: 'compact', value: { revision: 1 } };
  const grant: Request = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 60 } };
  const lostDisable: Row = [access({ change: 'disable' }), lost];
  const lostDisarm: Row = [{ f: 'alarmDisarm', value: { alarm: 'NOSPACE' } }, lost];
  const denied: Row = [get, rejected('permission denied'), asUser];
  const nestedPut = op.txn({ success: [op.txn({ success: [put] })] });
  const written = { succeeded: true, results: [{ succeeded: true, results: [{}] }] };
  const login: Request = { f: 'login', value: { name: 'root', password: 'first' } };

  it.each<[string, readonly Row[]]>([
    ['permissions of compact', [...enable, lostDisable, [compact, served(1), asUser], denied]],
    [
      'permissions of leaseGrant',
      [...enable, lostDisable, [grant, served(1, { lease: '1' }), { user: '' }], denied],
    ],
    ['NOSPACE of txn', [noSpace, lostDisarm, [nestedPut, served(2, written)], [put, full]]],
    ['NOSPACE of txn', [noSpace, [nestedPut, lost], [get, read(2, pair('1', 2))]]],
    ['permissions of put', [...enable, [put, lost, asUser], [get, read(2, pair('1', 2))]]],
  ])('is suspected of it: served despite %s', (symptom, rows) => {
    const { model, suspicion } = modelAfter(rows);
    expect(failureOfMismatch(suspicion!.breach, model).symptom).toBe(
      `ignored-${symptom.replace(' of ', ':')}`,
    );
  });

  it('is cleared by a read of a state that the suspicion does not predict', () => {
    const { suspicion } = modelAfter([...enable, lostDisable, [get, read(1), asUser], denied]);
    const isRefuted = (reply: Reply): boolean =>
      suspicion!.model.observe([{ request: login, reply, user: '', startMs: 90, endMs: 91 }]) !==
      undefined;
    expect(inspectionsOf(suspicion!.model.states[0]!)).toContainEqual(login);
    expect([isRefuted(served(0)), isRefuted(rejected('not enabled'))]).toEqual([false, true]);
  });

  it('passes as long as the write explains every response', () => {
    const rows: Row[] = [...enable, lostDisable, [compact, served(1), asUser]];
    expect(modelAfter([...rows, [get, read(1), asUser]]).symptom).toBe('none');
  });

  it('is not suspected because of a rejection, which shows that its rule was in force', () => {
    const lostEnable: Row = [access({ change: 'enable' }), lost];
    const rows: Row[] = [...enable.slice(0, -1), lostEnable, denied, [compact, served(1), asUser]];
    const { symptom, suspicion } = modelAfter(rows);
    expect([symptom, suspicion]).toEqual(['ignored-permissions:compact', undefined]);
  });
});

const compacted = rejected('etcdserver: mvcc: required revision has been compacted');

it.each([
  ['0', 9_000, 'rejected:range'],
  ['1h', 9_000, 'rejected:range'],
  ['0.5h', 9_000, 'rejected:range'],
  ['1', 9_000, 'rejected:range'],
  ['1s', 500, 'rejected:range'],
  ['1s', 1_000, 'none'],
  ['2 --auto-compaction-mode=revision', 9_000, 'rejected:range'],
  ['1 --auto-compaction-mode=revision', 9_000, 'none'],
])('with the retention %s, a compaction after %d ms has the symptom %s', (text, endMs, symptom) => {
  const writes = [2, 3, 4].map((revision): Row => [put, served(revision)]);
  const rows: Row[] = [...writes, [op.range('a', { revision: 2 }), compacted, { endMs }]];
  expect(modelAfter(rows, [`--auto-compaction-retention=${text}`]).symptom).toBe(symptom);
});

it.each<[string, Row, string]>([
  ['a right read', [get, read(5, pair('1', 4))], 'fits'],
  ['a wrong read', [get, read(5)], 'differs'],
  ['a wrong revision', [put, served(7)], 'differs'],
  ['a read of the unknown past', [op.range('a', { revision: 3 }), read(5)], 'fits'],
  ['an earlier compaction', [op.range('a', { revision: 4 }), compacted], 'fits'],
  ['a compaction of the present', [op.range('a', { revision: 5 }), compacted], 'differs'],
  ['a stale serializable read', [staleGet, read(3)], 'fits'],
  ['a read after a lease may have expired', [get, read(6), { endMs: 100 }], 'is not followed'],
])(
  'the model judges %s by the state that it has adopted',
  (_, [request, reply, more], expected) => {
    const { model } = modelAfter([[{ f: 'call', rpc: 'put', request: {} }, served(4)]]);
    const kv = emptyState().kv.copy(5);
    kv.states.fill([pair('1', 4)]);
    model.adopt({ ...emptyState(), kv }, 100);
    const mismatch = model.observe([
      { request, reply, user: 'root', startMs: 8, endMs: 9, ...more },
    ]);
    expect(model.isOn ? (mismatch ? 'differs' : 'fits') : 'is not followed').toBe(expected);
  },
);
