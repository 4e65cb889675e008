/** Passing and failing cases for the checks of durable state, transfers and access control. */
import { op } from '../../history';
import { KvError, type Applied } from '../../reference/kv';
import type { AccessChange } from '../../reference/kv/access/accessChange';
import { noPermission } from '../../reference/kv/access/accessState';
import { emptyConf } from '../../reference/raft';
import { AccessOracle } from '../access/accessOracle';
import type { UserRequest } from '../plan/userRequests';
import { DurableState } from './durableState';
import { TransferTarget } from './transfers';
import type { Report } from './invariant';

let reports: string[];
const report: Report = (_invariant, details) => void reports.push(details);
beforeEach(() => {
  reports = [];
});

describe('durableState', () => {
  const rely = (states: number[], syncedLog = { from: 10, to: 25 }): void =>
    new DurableState(report).relying(1, 'compacts its log', {
      states,
      writtenLog: { from: 20, to: 30 },
      syncedLog,
    });

  it('accepts a durable state from which the log can be replayed', () => {
    rely([0, 20]);
    rely([5, 20], { from: 0, to: 8 });
    expect(reports).toEqual([]);
  });

  it('reports a log that starts after the newest durable state', () => {
    rely([0, 19]);
    expect(reports).toEqual([expect.stringContaining('written log needs one at an index from 20')]);
  });

  it('reports a state that fits only the unsynced part of the log', () => {
    rely([20], { from: 0, to: 8 });
    expect(reports).toEqual([expect.stringContaining('synced log needs one at an index from 0')]);
  });
});

describe('transferTarget', () => {
  const conf = { ...emptyConf, voters: [1, 2], learners: [3] };
  const node = { id: 1, role: 'leader' as const, term: 1, lastIndex: 5, transferee: 2, conf };

  it.each([
    ['times out', { transferee: 0, lastIndex: 6 }, 'timer', ''],
    ['ends with its target', { transferee: 0, conf: { ...conf, voters: [1] } }, 'work', ''],
    ['outlives its target', { conf: { ...conf, voters: [1] } }, 'work', 'not a voter'],
    ['goes to a learner', { transferee: 3 }, 'request', 'not a voter'],
    ['lets the log grow', { lastIndex: 6 }, 'request', 'appends entry 6'],
    ['is dropped for no reason', { transferee: 0 }, 'work', 'abandons'],
  ] as const)('checks a transfer that %s', (_name, change, event, problem) => {
    const invariant = new TransferTarget(report, () => undefined);
    invariant.observe(node, 'request');
    invariant.observe({ ...node, ...change }, event);
    expect(reports).toEqual(problem === '' ? [] : [expect.stringContaining(problem)]);
  });
});

describe('the access oracle', () => {
  const success: Applied = { result: { kind: 'access' }, revision: 1, events: [] };
  const denial = 'etcdserver: permission denied';
  const changeBy = (oracle: AccessOracle, fields: Partial<AccessChange>): void => {
    const defaults = { user: 'ann', role: 'r', secret: '', permission: noPermission };
    const request = { f: 'access', value: { change: 'enable', ...defaults, ...fields } } as const;
    oracle.applied({ user: 'root', request, admittedAt: oracle.lastIndex }, success);
  };
  const withReaderOfA = (): AccessOracle => {
    const oracle = new AccessOracle((details) => reports.push(details));
    for (const user of ['root', 'ann']) changeBy(oracle, { change: 'addUser', user });
    changeBy(oracle, { change: 'grantRole', user: 'root', role: 'root' });
    for (const change of ['addRole', 'grantRole', 'enable'] as const) changeBy(oracle, { change });
    changeBy(oracle, { change: 'grantPermission', permission: { ...noPermission, key: 'a' } });
    return oracle;
  };
  const nested = (key: string): UserRequest =>
    op.txn({ success: [op.txn({ failure: [op.range(key)] })] });

  it('accepts the right decisions on nested transactions, and reports the wrong ones', () => {
    const oracle = withReaderOfA();
    const index = oracle.lastIndex;
    const call = (key: string) => ({ user: 'ann', request: nested(key), admittedAt: index });
    oracle.check(call('a'), index, undefined);
    oracle.check(call('b'), index, denial);
    expect(reports).toEqual([]);
    oracle.check(call('a'), index, denial);
    oracle.check(call('b'), index, undefined);
    expect(reports).toEqual([
      expect.stringContaining('must be allowed'),
      expect.stringContaining('must be denied'),
    ]);
  });

  it('decides by the rules at the index of the member, and rejects an outdated login', () => {
    const oracle = withReaderOfA();
    const call = { user: 'ann', request: nested('a'), admittedAt: oracle.lastIndex };
    changeBy(oracle, { change: 'revokeRole' });
    expect(oracle.decide(call, call.admittedAt)).toBe('allowed');
    expect(oracle.decide(call, oracle.lastIndex)).toBe('outdated');
  });

  it('reports that the expiry of a lease was denied', () => {
    withReaderOfA().expired('1', { ...success, result: new KvError('permissionDenied', denial) });
    expect(reports).toEqual([expect.stringContaining("a member's own command")]);
  });
});
