import type { EtcdClient } from '../../src/etcd/client';
import { op, type EtcdKeyValue, type EtcdRequest } from '../../src/history';
import { WrittenState, type Read } from './writtenState';

/** A request with the revision of its response, or with how it ended otherwise. */
type Sent = readonly [EtcdRequest, number | 'info' | 'fail'];

const all = { key: '\0', end: '\0' };
const a = { key: 'a', value: '1', mod: 2 };
const newer = { key: 'a', value: '2', mod: 3 };
const put: Sent = [op.put('a', '1'), 2];
const leasedPut: Sent = [op.put('a', '1', { lease: '7' }), 2];
const grant = (ttlSeconds: number): Sent => [
  { f: 'leaseGrant', value: { lease: '7', ttlSeconds } },
  1,
];
const revoke = { f: 'leaseRevoke', value: { lease: '7' } } as const;

function after(requests: readonly Sent[]): { state: WrittenState; send: (sent: Sent) => void } {
  const state = new WrittenState();
  let observer!: Parameters<EtcdClient['observe']>[0];
  state.observe({
    observe: (given) => {
      observer = given;
      return () => undefined;
    },
  });
  const send = ([request, end]: Sent): void => {
    const outcome =
      typeof end === 'number' ? { type: 'ok', revision: end, value: request.value } : { type: end };
    observer(request, 0)({ type: 'ok' }, outcome as never);
  };
  requests.forEach(send);
  return { state, send };
}

/** Returns a member that serves one key on each page. */
function memberWith(kvs: readonly EtcdKeyValue[], leases: readonly string[] = []): Read {
  const read = ({ key = '' }) => {
    const rest = kvs.filter((kv) => kv.key >= key);
    return Promise.resolve({ kvs: rest.slice(0, 1), more: rest.length > 1, leases });
  };
  return read as unknown as Read;
}

it.each<[string, Sent[], right: EtcdKeyValue[], wrong: EtcdKeyValue[]]>([
  ['a put stays', [put], [a], []],
  ['a value stays', [put], [a], [{ ...a, value: 'x' }]],
  ['a revision stays', [put], [a], [{ ...a, mod: 3 }]],
  ['a deleted key stays away', [put, [op.delete('A', { end: 'z' }), 3]], [], [a]],
  ['revisions order late responses', [[op.put('a', '2'), 3], put], [newer], [a]],
  [
    'a key can be created again',
    [
      [op.put('a', '2'), 3],
      [op.delete('a'), 2],
    ],
    [newer],
    [],
  ],
  ['a rejected put has no effect', [put, [op.put('a', '2'), 'fail']], [a], [newer]],
  ['a put without a response may apply', [put, [op.put('a', '2'), 'info']], [newer], []],
  ['a delete without a response may apply', [put, [op.delete('a'), 'info']], [], [newer]],
  ['only one branch applies', [[op.txn({ success: [], failure: [op.put('a', '1')] }), 2]], [a], []],
  ['a short lease may expire', [grant(3), leasedPut], [], [a]],
  ['a long lease keeps its key', [grant(600), leasedPut], [{ ...a, lease: '7' }], []],
  ['a revocation deletes', [grant(600), leasedPut, [revoke, 3]], [], [{ ...a, lease: '7' }]],
  [
    'later pages count, but not the keys of others',
    [put],
    [{ ...a, key: 'A' }, a],
    [{ ...a, key: 'A' }],
  ],
])('%s', async (_, requests, right, wrong) => {
  const { state } = after(requests);
  expect(await state.wrongKey(memberWith(right), all)).toBeUndefined();
  expect(await state.wrongKey(memberWith(wrong), all)).toBeDefined();
});

it.each([op.put('a', '2'), op.delete('a')])(
  'a read need not show a $f that overlaps it',
  async (request) => {
    const { state, send } = after([put]);
    const comparing = state.wrongKey(memberWith([a]), all);
    send([request, 3]);
    expect(await comparing).toBeUndefined();
  },
);

it.each<[string, Sent[], mayBeListed: boolean, mayBeGone: boolean]>([
  ['a long lease must be listed', [grant(600)], true, false],
  ['a short lease need not be listed', [grant(3)], true, true],
  ['a revoked lease must not be listed', [grant(600), [revoke, 1]], false, true],
  ['a revocation without a response may apply', [grant(600), [revoke, 'info']], true, true],
])('%s', async (_, requests, mayBeListed, mayBeGone) => {
  const { state } = after(requests);
  expect(!(await state.wrongLease(memberWith([], ['7'])))).toBe(mayBeListed);
  expect(!(await state.wrongLease(memberWith([])))).toBe(mayBeGone);
});
