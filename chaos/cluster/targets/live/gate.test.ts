/** Tests which requests may reach a live cluster, with an allowed and a rejected case per rule. */
import { KVService, LeaseService, MaintenanceService, WatchService } from '../../../../src/api';
import { toWire } from '../../../../src/etcd/client';
import { watchCreateRequest } from '../../../../src/etcd/client/watchStream';
import { op, type TxnOperation } from '../../../../src/history';
import { Allowance, intrusionNames, type Intrusion } from './allowance';
import { StoreGate } from './gate';
import { RunLeases } from './runLeases';

const PREFIX = 'crucible/run-7/';
const leases = new RunLeases(7);

function rejectionOf(path: string, request: unknown, intrusions: readonly Intrusion[] = []) {
  const gate = new StoreGate({ prefix: PREFIX, leases, allowance: new Allowance({ intrusions }) });
  return gate.admit(path, request).refusal;
}

const RUN_KEY = `${PREFIX}kv/k1`;
const OWN_END = `${PREFIX}kv/k3`;

describe('the request filter of a live cluster, for keys', () => {
  const senders = {
    range: (key: string, end = '') => rejectionOf(KVService.range.path, toWire.range(key, { end })),
    delete: (key: string, end = '') =>
      rejectionOf(KVService.deleteRange.path, toWire.delete(key, { end })),
    watch: (key: string, end = '') =>
      rejectionOf(WatchService.watch.path, {
        requestUnion: {
          $case: 'createRequest',
          value: watchCreateRequest({ key, end }),
        },
      }),
  };

  it.each(Object.entries(senders))("allows only the run's own keys in: %s", (_, send) => {
    expect(send(RUN_KEY)).toBeUndefined();
    expect(send(RUN_KEY, OWN_END)).toBeUndefined();
    expect(send(PREFIX, 'crucible/run-70')).toBeUndefined();
    expect(send('key')).toBe('"key" is not below crucible/run-7/');
    expect(send('crucible/run-70/k')).toContain('is not below');
    expect(send(RUN_KEY, '\0')).toContain('is not below');
    expect(send(RUN_KEY, 'crucible/run-71')).toContain('is not below');
    expect(send('\0', '\0')).toContain('is not below');
    expect(send('', OWN_END)).toContain('is not below');
  });

  it('rejects other keys in a put, a comparison or a nested transaction', () => {
    const foreignKey = 'key';
    expect(rejectionOf(KVService.put.path, toWire.put(RUN_KEY, { value: '' }))).toBeUndefined();
    expect(rejectionOf(KVService.put.path, toWire.put(foreignKey, { value: '' }))).toBeDefined();
    const inTxn = (operation: TxnOperation) => {
      const nested = toWire.txn({ failure: [op.txn({ success: [operation] })] });
      return rejectionOf(KVService.txn.path, nested);
    };
    expect(inTxn(op.put(RUN_KEY, ''))).toBeUndefined();
    expect(inTxn(op.put(foreignKey, ''))).toBeDefined();
    expect(inTxn(op.delete(RUN_KEY, { end: '\0' }))).toBeDefined();
    const compare = [op.compare(foreignKey, 'mod', 0)];
    expect(rejectionOf(KVService.txn.path, toWire.txn({ compare }))).toBeDefined();
  });
});

it('the request filter rejects a transaction that both writes and reads a past revision', () => {
  const put = op.put(RUN_KEY, '');
  const pastRead = op.range(RUN_KEY, { revision: 5 });
  const send = (...success: readonly TxnOperation[]) =>
    rejectionOf(KVService.txn.path, toWire.txn({ success }));
  expect(send(pastRead)).toBeUndefined();
  expect(send(put, op.range(RUN_KEY))).toBeUndefined();
  expect(send(put, pastRead)).toContain('replicas diverge');
  expect(send(op.txn({ success: [put] }), pastRead)).toContain('replicas diverge');
});

describe('the request filter of a live cluster, for leases', () => {
  it("assigns lease ids from the run's range and rejects the use of other leases", () => {
    const gate = new StoreGate({ prefix: PREFIX, leases, allowance: new Allowance() });
    const granted = gate.admit(LeaseService.leaseGrant.path, { TTL: 5n, ID: 0n });
    if (granted.refusal !== undefined) throw new Error(granted.refusal);
    const { ID } = granted.request;
    expect(leases.isInBlock(ID)).toBe(true);
    for (const { path } of [
      LeaseService.leaseRevoke,
      LeaseService.leaseKeepAlive,
      LeaseService.leaseTimeToLive,
    ]) {
      expect(rejectionOf(path, { ID })).toBeUndefined();
      expect(rejectionOf(path, { ID: 1234n })).toBe('lease 1234 does not belong to this run');
    }
    const putWithLease = toWire.put(RUN_KEY, { value: '', lease: '1234' });
    expect(rejectionOf(KVService.put.path, putWithLease)).toContain('lease 1234');
  });

  it('accepts a lease whose id the store chose itself', () => {
    const runLeases = new RunLeases(8);
    const gate = new StoreGate({ prefix: PREFIX, leases: runLeases, allowance: new Allowance() });
    gate.answered(LeaseService.leaseGrant.path, { ID: 0n }, { ID: 5n, TTL: 10n });
    expect(runLeases.liveIds).toEqual([5n]);
    expect(gate.admit(LeaseService.leaseRevoke.path, { ID: 5n }).refusal).toBeUndefined();
    expect(gate.admit(LeaseService.leaseRevoke.path, { ID: 6n }).refusal).toBeDefined();
    gate.answered(LeaseService.leaseRevoke.path, { ID: 5n }, {});
    expect(runLeases.liveIds).toEqual([]);
  });
});

describe('the request filter, for operations that affect other clients', () => {
  const calls = {
    compaction: KVService.compact.path,
    defragment: MaintenanceService.defragment.path,
    'move-leader': MaintenanceService.moveLeader.path,
    hash: MaintenanceService.hashKv.path,
  };

  it.each(intrusionNames)('allows %s only with --allow', (name) => {
    expect(rejectionOf(calls[name], {})).toBe(`others use this store (--allow ${name})`);
    expect(rejectionOf(calls[name], {}, [name])).toBeUndefined();
  });

  it.each([
    MaintenanceService.alarm,
    MaintenanceService.snapshot,
    MaintenanceService.downgrade,
    { path: '/etcdserverpb.Cluster/MemberRemove' },
    { path: '/etcdserverpb.Auth/AuthEnable' },
    { path: '/etcdserverpb.New/Call' },
  ])('rejects $path whatever --allow says', ({ path }) => {
    expect(rejectionOf(path, {}, intrusionNames)).toBe('others use this store');
  });
});
