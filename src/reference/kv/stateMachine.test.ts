import {
  MemoryStore,
  NO_LEASE,
  KvError,
  StateMachine,
  type Command,
  type PutRequest,
  type RangeRequest,
} from '.';
import { bytesOfString, stringOfBytes } from '../bytes/byteStrings';

const put = (key: string, value: string, overrides: Partial<PutRequest> = {}): Command => ({
  kind: 'put',
  request: {
    key,
    value: bytesOfString(value),
    lease: NO_LEASE,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
    ...overrides,
  },
});

const remove = (key: string, rangeEnd = ''): Command => ({
  kind: 'deleteRange',
  request: { key, rangeEnd, prevKv: false },
});

const compact = (revision: number): Command => ({
  kind: 'compact',
  request: { revision, physical: false },
});

const range = (key: string, overrides: Partial<RangeRequest> = {}): RangeRequest => ({
  key,
  rangeEnd: '',
  limit: 0,
  revision: 0,
  sortOrder: 'none',
  sortTarget: 'key',
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
  ...overrides,
});

class Harness {
  index = 0;
  constructor(readonly machine: StateMachine = new StateMachine()) {}

  do(command: Command) {
    return this.machine.apply(command, ++this.index)!;
  }

  value(key: string, revision = 0): string | undefined {
    const kv = this.machine.range(range(key, { revision })).kvs[0];
    return kv === undefined ? undefined : stringOfBytes(kv.value);
  }
}

describe('a new key-value state machine', () => {
  test('starts at revision 1 with no compaction', () => {
    const { machine } = new Harness();
    expect([machine.revision, machine.compactedRevision, machine.appliedIndex]).toEqual([1, -1, 0]);
  });

  test('accepts a compaction at revision 0 only once', () => {
    const harness = new Harness();
    expect(harness.do(compact(0)).result).toEqual({ kind: 'compact' });
    expect(harness.do(compact(0)).result).toMatchObject({
      code: 'outOfRange',
      message: 'etcdserver: mvcc: required revision has been compacted',
    });
  });
});

describe('the key-value state machine', () => {
  test('serves reads at every revision that is not compacted', () => {
    const harness = new Harness();
    harness.do(put('a', '1'));
    harness.do(put('a', '2'));
    harness.do(remove('a'));
    harness.do(put('a', '3'));
    expect([1, 2, 3, 4, 5].map((revision) => harness.value('a', revision))).toEqual([
      undefined,
      '1',
      '2',
      undefined,
      '3',
    ]);
    harness.do(compact(3));
    expect(harness.value('a', 3)).toBe('2');
    expect(() => harness.value('a', 2)).toThrow(KvError);
    expect(() => harness.value('a', 6)).toThrow('required revision is a future revision');
  });

  test('ignores a command whose log index is already applied', () => {
    const harness = new Harness();
    harness.do(put('a', '1'));
    expect(harness.machine.apply(put('a', '2'), 1)).toBeUndefined();
    expect(harness.value('a')).toBe('1');
  });

  test('resumes from the state in an existing store', () => {
    const store = new MemoryStore();
    const harness = new Harness(new StateMachine({ store }));
    harness.do(put('a', '1'));
    harness.do(compact(2));
    const reopened = new StateMachine({ store });
    expect(reopened.hash()).toBe(harness.machine.hash());
    expect(reopened.appliedIndex).toBe(2);
    expect(reopened.compactedRevision).toBe(2);
  });

  test('refuses to open a store that has keys but lacks the index of their newest versions', () => {
    const store = new MemoryStore();
    const machine = new StateMachine({ store });
    machine.apply(put('a', '1'), 1);
    expect(new StateMachine({ store }).keyCount).toBe(1);
    store.batch([{ key: 'na\0', value: undefined }]);
    expect(() => new StateMachine({ store })).toThrow('empty the data directory');
  });

  test('deletes all keys of a revoked lease in one revision, in key order', () => {
    const harness = new Harness();
    harness.do({ kind: 'leaseGrant', id: 7n, ttlSeconds: 10 });
    harness.do(put('b', '1', { lease: 7n }));
    harness.do(put('a', '1', { lease: 7n }));
    harness.do(put('c', '1', { lease: 7n }));
    harness.do(put('c', '2'));
    expect(harness.machine.leaseKeys(7n)).toEqual(['a', 'b']);
    const { events, revision } = harness.do({ kind: 'leaseRevoke', id: 7n });
    expect(events.map((event) => [event.type, event.kv.key, event.kv.modRevision])).toEqual([
      ['delete', 'a', revision],
      ['delete', 'b', revision],
    ]);
    expect(harness.machine.leases()).toEqual([]);
  });

  test('rejects the whole transaction if it reads a compacted revision', () => {
    const harness = new Harness();
    harness.do(put('a', '1'));
    harness.do(put('a', '2'));
    harness.do(compact(3));
    const hash = harness.machine.hash();
    const { result, events } = harness.do({
      kind: 'txn',
      request: {
        compare: [],
        success: [put('b', '1') as never, { kind: 'range', request: range('a', { revision: 2 }) }],
        failure: [],
      },
    });
    expect(result).toBeInstanceOf(KvError);
    expect(events).toEqual([]);
    expect(harness.machine.hash()).toBe(hash);
    expect(harness.machine.revision).toBe(3);
  });

  test('keeps a delete event at the compacted revision until the next compaction', () => {
    const harness = new Harness();
    harness.do(put('k', 'v'));
    harness.do(remove('k'));
    harness.do(compact(3));
    while (harness.machine.compactStep());
    const page = harness.machine.history(3);
    expect(page.revisions[0]!.events[0]).toMatchObject({ type: 'delete', kv: { key: 'k' } });
    harness.do(put('other', 'v'));
    harness.do(compact(4));
    while (harness.machine.compactStep());
    expect(harness.machine.history(4).revisions.map((page) => page.revision)).toEqual([4]);
    expect(() => harness.machine.history(3)).toThrow(KvError);
  });
});

describe('MVCC compaction', () => {
  const keys = Array.from({ length: 100 }, (_, i) => `key${i}`);
  const value = 'x'.repeat(100);

  /** Overwrites all keys in one transaction, then compacts the older versions. */
  function overwrite(harness: Harness): void {
    const success = keys.map((key) => put(key, value) as never);
    harness.do({ kind: 'txn', request: { compare: [], success, failure: [] } });
    harness.do(compact(harness.machine.revision));
  }

  test('removes old versions as fast as large transactions produce them', () => {
    const harness = new Harness();
    for (let round = 0; round < 10; round++) overwrite(harness);
    const { bytes } = harness.machine;
    for (let round = 0; round < 50; round++) overwrite(harness);
    expect(harness.machine.bytes).toBeLessThan(1.5 * bytes);
  });
});

describe('a state machine snapshot', () => {
  function populatedHarness(): Harness {
    const harness = new Harness();
    harness.do({ kind: 'leaseGrant', id: -5n, ttlSeconds: 10 });
    for (let i = 0; i < 300; i++) {
      harness.do(put(`key${i % 40}`, `value ${i}`, { lease: i % 3 === 0 ? -5n : NO_LEASE }));
    }
    harness.do(remove('key1', 'key2'));
    harness.do(compact(250));
    return harness;
  }

  test('restores a consistent state although writes continue during the transfer', () => {
    const harness = populatedHarness();
    const hash = harness.machine.hash();
    const source = harness.machine.snapshot();
    const target = new StateMachine();
    const restorer = target.restorer();
    for (const chunk of source.chunks(100)) {
      expect(chunk.length).toBeLessThanOrEqual(100);
      restorer.write(chunk);
      harness.do(put('key7', 'newer'));
    }
    restorer.finish();
    source.release();
    expect(target.hash()).toBe(hash);
    expect(target.appliedIndex).toBe(source.index);
    expect(target.range(range('\0', { rangeEnd: '\0', revision: 260 }))).toEqual(
      harness.machine.range(range('\0', { rangeEnd: '\0', revision: 260 })),
    );
  });

  test('fails to restore if truncated, and leaves the old state intact', () => {
    const [first] = populatedHarness().machine.snapshot().chunks(1000);
    const target = new Harness();
    target.do(put('mine', '1'));
    const restorer = target.machine.restorer();
    restorer.write(first!);
    expect(() => restorer.finish()).toThrow('is truncated');
    expect(target.value('mine')).toBe('1');
  });
});
