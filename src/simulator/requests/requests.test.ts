/** Each check of planned requests passes the reference store, and fails it with a planted bug. */
import { op } from '../../history';
import { Lessor, StateMachine, WatchHub } from '../../reference/kv';
import { WriteSet } from '../../reference/kv/writeSet';
import { calmOptions, simulate, type SimPlan } from '..';
import type { PlannedCall } from '../plan/requests';
import { judgeHistory } from '../sweep/judge';

afterEach(() => jest.restoreAllMocks());

/** One client sends a call every 400 ms, beside a watcher of all keys. */
function planOf(calls: readonly PlannedCall[]): SimPlan {
  return {
    seed: '1',
    members: 3,
    options: { ...calmOptions, safetyMs: 5_000 },
    faults: [],
    operations: [],
    requests: calls.map((call, i) => ({ atMs: 1_500 + 400 * i, client: 0, member: 1, call })),
    watchers: [{ atMs: 0, member: 2, from: 'now', prevKv: true, takeMs: 0, reconnectMs: 0 }],
  };
}

/** Makes a method get other arguments than it was called with. */
function alterArguments(prototype: object, name: string, alter: (...args: never[]) => unknown[]) {
  const methods = prototype as Record<string, (...args: never[]) => unknown>;
  const method = methods[name]!;
  jest.spyOn(methods, name).mockImplementation(function (this: object, ...args) {
    return Reflect.apply(method, this, alter(...args));
  });
}

const put = { f: 'put', key: 0 } as const;
const grant = { f: 'leaseGrant', lease: 1, ttlSeconds: 2 } as const;
const renew = { f: 'leaseKeepAlive', lease: 1 } as const;

const bugs: readonly [string, readonly PlannedCall[], () => void, string, RegExp][] = [
  [
    'a put that does not keep the lease',
    [grant, { ...put, lease: 1 }, { ...put, ignoreLease: true }],
    () => alterArguments(WriteSet.prototype, 'put', (one: object) => [{ ...one, ignoreLease: 0 }]),
    'sequentialModel',
    /causes the events .*\nbut the model has .*"lease":"1"/,
  ],
  [
    'a put that does not return the previous value',
    [put, { ...put, ignoreValue: true, prevKv: true }],
    () => alterArguments(WriteSet.prototype, 'put', (one: object) => [{ ...one, prevKv: false }]),
    'sequentialModel',
    /returns {"revision":3,"response":{}}/,
  ],
  [
    'a range that is not sorted',
    [put, { ...put, key: 1 }, { f: 'range', key: 0, end: 'last', sortOrder: 'descend' }],
    () =>
      alterArguments(StateMachine.prototype, 'range', (one: object) => [
        { ...one, sortOrder: 'none' },
      ]),
    'sequentialModel',
    /"sortOrder":"descend".*\nreturns/,
  ],
  [
    'a renewal that has no effect',
    [grant, renew, renew],
    () => alterArguments(Lessor.prototype, 'renew', (id) => [id, 0]),
    'leaseLifetime',
    /lease 1 .* (?:must live for another|expires \d+ ms after)/,
  ],
  [
    'a lease that expires early',
    [grant],
    () => alterArguments(Lessor.prototype, 'expired', (nowMs: number, max) => [nowMs + 500, max]),
    'leaseLifetime',
    /lease 1 with a TTL of 2 s expires 15\d\d ms after it was granted/,
  ],
  [
    'a lease that never expires',
    [grant],
    () => jest.spyOn(Lessor.prototype, 'expired').mockReturnValue([]),
    'leaseLifetime',
    /lease 1 with a TTL of 2 s exists, although n\d has led for/,
  ],
  [
    'a revoked lease that can be renewed',
    [grant, { f: 'leaseRevoke', lease: 1 }, renew],
    () => jest.spyOn(Lessor.prototype, 'revoke').mockReturnValue(),
    'leaseLifetime',
    /lease 1 has 2 s left, although it did not exist during the request/,
  ],
  [
    'an event without its previous value',
    [put, put],
    () =>
      alterArguments(WatchHub.prototype, 'publish', (revision, events: object[]) => [
        revision,
        events.map((event) => ({ ...event, prevKv: undefined })),
      ]),
    'watch',
    /at revision 3 .* with the previous value none, not {"key":"k0"/,
  ],
];

it.each(bugs)('the simulator notices %s', (_, calls, plant, invariant, details) => {
  const plan = planOf(calls);
  const { verdict, violation } = simulate(plan, { judge: judgeHistory });
  expect({ verdict, violation }).toEqual({ verdict: 'ok' });
  plant();
  const failure = simulate(plan).violation;
  expect(failure?.invariant).toBe(invariant);
  expect(failure?.details).toMatch(details);
});

it('the history has the changes of an expiry, and of a put that keeps its value', () => {
  const { history } = simulate(planOf([grant, put, { ...put, lease: 1, ignoreValue: true }]));
  const writes = history.operations.filter(({ f, key }) => f !== 'range' && key !== 'k1000000');
  expect(writes.map(({ input }) => input)).toEqual([
    { value: '1' },
    op.txn({ success: [op.put('k0', '1', { lease: '1' })] }).value,
    op.txn({ success: [op.delete('k0')] }).value,
  ]);
});
