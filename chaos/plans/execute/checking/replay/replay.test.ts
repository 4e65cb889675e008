import { create, get, update } from '../../../../../src/etcd/kubernetes/requests';
import { op, type EtcdKeyValue } from '../../../../../src/history';
import type { Reply } from '../reply';
import { recordingAt, type WatchBatch } from './recording';
import { replay } from './replay';
import { lost, modelOptions, RecordedStore } from './testing/recordings';

const old = { key: 'a', value: '0', mod: 2, create: 2, version: 1 };
const a = { key: 'a', value: '1', mod: 3, create: 2, version: 2 };
const b = { key: 'b', value: '1', mod: 4, create: 4, version: 1 };
const read = (...kvs: EtcdKeyValue[]) => ({ kvs, count: kvs.length, more: false });
const served = (value: object, revision: number) => ({
  alter: (): Reply => ({ type: 'served', value, revision }),
});
const rejected = (error: string) => ({
  alter: (): Reply => ({ type: 'rejected', error, isDenial: false, isCertain: true }),
});
const written = () =>
  new RecordedStore().send(op.put('a', '0')).send(op.put('a', '1')).send(op.put('b', '1'));
const ifValue = (value: string) =>
  op.txn({ compare: [op.compare('a', 'value', value)], success: [op.range('a')] });
const list = op.range('a', { end: 'z' });
const grant = { f: 'leaseGrant', value: { lease: '7', ttlSeconds: 1 } } as const;
const revoke = { f: 'leaseRevoke', value: { lease: '7' } } as const;
const symptomsOf = (store: RecordedStore, isKubernetes = false) =>
  store.check(isKubernetes).violations.map(({ failure }) => failure.symptom);

describe('without any watch, the acknowledged writes decide a response', () => {
  it.each([
    [[], ifValue('1'), { succeeded: true, results: [read(a)] }, 4],
    [['wrong-succeeded:txn'], ifValue('0'), { succeeded: true, results: [read(a)] }, 4],
    [['wrong-value:txn'], ifValue('1'), { succeeded: true, results: [read(old)] }, 4],
    [['wrong-kvs:range'], list, read(b), 4],
    [['wrong-value:range'], list, read(old, b), 4],
    [['wrong-kvs:range'], op.range('a', { end: 'z', revision: 3 }), read(a, b), 4],
    [['stale:range'], op.range('a'), read(old), 2],
    [['older-revision'], op.range('a'), read(a), 3],
    [[], op.range('a', { serializable: true }), read(old), 2],
    [['wrong-value:range'], op.range('a', { serializable: true }), read(a), 2],
    [['reused-revision'], op.put('c', '1'), {}, 4],
  ])('it finds %j in %j', (symptoms, request, value, revision) => {
    expect(symptomsOf(written().send(request, served(value, revision)))).toEqual(symptoms);
  });

  it('a read may be old if it began before the write had ended', () => {
    const store = written().send(op.range('a'), { ...served(read(old), 2), beforeMs: 25 });
    expect(store.check()).toEqual({ violations: [], checkedCount: 4 });
  });

  it('a rejection must be right at some revision', () => {
    const noKey = rejected('etcdserver: key not found');
    const keeping = (key: string) => op.put(key, '', { ignoreValue: true });
    expect(symptomsOf(written().send(keeping('c')))).toEqual([]);
    expect(symptomsOf(written().send(keeping('a'), noKey))).toEqual(['rejected:put']);
  });
});

describe('a recording that is cut off', () => {
  const symptomsAt = (store: RecordedStore, nowMs: number) =>
    replay(recordingAt(store, nowMs), modelOptions).violations.map((one) => one.failure.symptom);

  it('keeps its wrong responses, and forgets the later changes without a cause', () => {
    const store = written().send(list, served(read(b), 4));
    store.apply(op.delete('a'));
    expect(symptomsAt(store.watch(), 45)).toEqual(['wrong-kvs:range']);
  });

  it('still has a write in flight as the cause of what a read has seen', () => {
    const store = written().send(op.put('c', '1'), { afterMs: 100 }).send(list).watch();
    expect(symptomsAt(store, 55)).toEqual([]);
  });
});

describe('after a write without a response', () => {
  const afterLoss = () => written().send(op.delete('b'), { alter: lost });

  it('a response counts as unchecked, until a watch or a read of all keys gives the state', () => {
    const wrongList = (store: RecordedStore) => store.send(list, served(read(), 5));
    expect(wrongList(afterLoss()).check()).toEqual({ violations: [], checkedCount: 3 });
    expect(symptomsOf(wrongList(afterLoss()).watch())).toEqual(['wrong-kvs:range']);
    const store = afterLoss();
    expect(symptomsOf(wrongList(store.send(store.allKeys)))).toEqual(['wrong-kvs:range']);
  });

  it('that write may cause one change, but not two', () => {
    const store = written().send(op.put('a', '2'), { alter: lost });
    expect(symptomsOf(store.watch())).toEqual([]);
    store.apply(op.put('a', '2'));
    expect(symptomsOf(store.watch())).toEqual(['doubled-write']);
  });
});

describe('each change needs a cause', () => {
  it('a rejected write is none', () => {
    expect(symptomsOf(written().send(op.put('a', '2'), rejected('denied')).watch())).toEqual([
      'phantom-write',
    ]);
  });

  it('a key without a lease must stay', () => {
    const store = written();
    store.apply(op.delete('a'));
    expect(symptomsOf(store.watch())).toEqual(['uncaused-change']);
  });

  it.each([
    [900, ['early-expiry']],
    [1_000, []],
  ])('a lease of 1 s that ends after %i ms gives %j', (waitMs, symptoms) => {
    const store = written()
      .send(grant)
      .send(op.put('a', '2', { lease: '7' }));
    store.nowMs += waitMs;
    store.apply(revoke);
    expect(symptomsOf(store.watch())).toEqual(symptoms);
  });

  it('a revoked lease must take its keys along', () => {
    const store = written()
      .send(grant)
      .send(op.put('a', '2', { lease: '7' }));
    const left = store.model.current[0]!;
    store.send(revoke).send(op.range('a'), served(read(left), 6));
    expect(symptomsOf(store)).toEqual(['rule:lease-revoked']);
  });
});

describe('watches', () => {
  const withSecond = (change: (batches: WatchBatch[]) => unknown) => {
    const store = written().watch('m1').watch('m2');
    change(store.watches[1]!.batches);
    return symptomsOf(store);
  };

  it('must all deliver the same changes, in order', () => {
    expect(withSecond(() => undefined)).toEqual([]);
    expect(withSecond((batches) => batches.splice(1, 1))).toEqual(['watch:missed']);
    expect(withSecond((batches) => batches.push(batches[0]!))).toEqual(['watch:disorder']);
  });

  it('must deliver the changes of each acknowledged write', () => {
    const store = written().send(op.put('c', '1')).watch();
    store.watches[0]!.batches.splice(2, 1);
    expect(symptomsOf(store)).toEqual(['watch:missed']);
  });

  it('are blamed for a missed event, and not for the previous value of the next one', () => {
    const store = written().send(op.put('a', '2')).watch();
    store.watches[0]!.batches.splice(1, 1);
    expect(symptomsOf(store)).toEqual(['watch:missed']);
  });

  it('must deliver the right previous value', () => {
    const store = written().watch();
    const { batches } = store.watches[0]!;
    batches[1] = { ...batches[1]!, events: [{ type: 'put', kv: a, prevKv: b }] };
    expect(symptomsOf(store)).toEqual(['watch:previous']);
  });
});

it('Kubernetes needs no header of a conflict, but does need its object', () => {
  const conflict = (current: EtcdKeyValue) => {
    const store = new RecordedStore().send(create('a', '0')).send(update('a', 2, '1'));
    const value = { succeeded: false, results: [read(current)] };
    return store.send(update('a', 2, '2'), served(value, 0)).send(get('a'));
  };
  expect(symptomsOf(conflict(a), true)).toEqual([]);
  expect(symptomsOf(conflict(old), true)).toEqual(['wrong-value:txn']);
});
