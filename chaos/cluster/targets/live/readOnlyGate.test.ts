import { KVService, LeaseService, MaintenanceService, WatchService } from '../../../../src/api';
import { FROM_KEY, toBuffer, toWire, type Keyed } from '../../../../src/etcd/client';
import { watchCreateRequest } from '../../../../src/etcd/client/watchStream';
import type { RangeInput } from '../../../../src/history';
import { ReadOnlyGate } from './readOnlyGate';

const gate = new ReadOnlyGate();
const rejectionOf = (path: string, request: unknown) => gate.admit(path, request).refusal;
const range = (init: Keyed<RangeInput>) =>
  rejectionOf(KVService.range.path, toWire.range(init.key, init));
const watch = (init: Parameters<typeof watchCreateRequest>[0]) =>
  rejectionOf(WatchService.watch.path, {
    requestUnion: { $case: 'createRequest', value: watchCreateRequest(init) },
  });

it('ReadOnlyGate allows paged reads, and watches from the current revision', () => {
  expect(range({ key: 'a', end: FROM_KEY, limit: 1_000 })).toBeUndefined();
  expect(range({ key: 'a' })).toBeUndefined();
  expect(watch({ key: 'a', end: FROM_KEY })).toBeUndefined();
  expect(rejectionOf(MaintenanceService.status.path, {})).toBeUndefined();
});

it('ReadOnlyGate rejects writes and expensive reads', () => {
  expect(range({ key: 'a', end: FROM_KEY })).toMatch('only pages');
  expect(range({ key: 'a', end: FROM_KEY, limit: 1_001 })).toMatch('only pages');
  expect(range({ key: 'a', revision: 7 })).toMatch('only pages');
  expect(range({ key: 'a', end: FROM_KEY, limit: 9, sortOrder: 'descend' })).toMatch('pages');
  expect(watch({ key: 'a', revision: 7 })).toMatch('new events');
  expect(watch({ key: 'a', prevKv: true })).toMatch('new events');
  const writeCalls = [KVService.put, KVService.txn, KVService.compact, LeaseService.leaseGrant];
  for (const { path } of [...writeCalls, MaintenanceService.defragment]) {
    expect(rejectionOf(path, { key: toBuffer('a') })).toMatch('is read-only');
  }
});
