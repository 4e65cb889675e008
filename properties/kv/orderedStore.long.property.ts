/**
 * Runs the ordered-store suite on `MemoryStore`, and on `OverlayStore` over an in-memory table
 * whose transactions finish only when the test lets them.
 */
import { MemoryStore, MemoryTables, OverlayStore, type OrderedStore } from '../../src/reference/kv';
import {
  describeDurability,
  describeOrderedStore,
  type TestDataDirectory,
} from './orderedStoreSuite';

/** A small flush threshold, so that even a short test has transactions in progress. */
const FLUSH_BYTES = 1000;

describeOrderedStore('MemoryStore', () => new MemoryStore());

/** An in-memory data directory. Writes finish on `settle`; keys over `keyBytesMax` are split. */
class SimulatedDataDirectory implements TestDataDirectory {
  private writes: (() => void)[] = [];
  private readonly tables: MemoryTables;

  constructor(keyBytesMax: number) {
    this.tables = new MemoryTables((run) => this.writes.push(run), keyBytesMax);
  }

  restart(): Promise<OrderedStore> {
    // The crashed process loses its writes in progress.
    this.writes = [];
    const store = new OverlayStore(this.tables.open(), { flushBytes: FLUSH_BYTES });
    return Promise.resolve(store);
  }

  createSibling(): OrderedStore {
    return new OverlayStore(this.tables.create(), { flushBytes: FLUSH_BYTES });
  }

  settle(): Promise<void> {
    for (let next = this.writes.shift(); next; next = this.writes.shift()) next();
    return Promise.resolve();
  }

  remove(): void {
    this.writes = [];
  }
}

describe.each([8, 9, 10, 64])(
  'on a table that splits long keys, with the key size limit: %d',
  (keyBytesMax) => {
    describeOrderedStore('OverlayStore', () => new SimulatedDataDirectory(keyBytesMax).restart());
    describeDurability('OverlayStore', () => new SimulatedDataDirectory(keyBytesMax));

    test('deleting a split key removes all its pieces from the table', () => {
      const tables = new MemoryTables((run) => run(), keyBytesMax);
      const table = tables.open();
      const store = new OverlayStore(table);
      const keys = Array.from({ length: 20 }, (_, i) => 'k'.repeat(i * 7) + String(i));
      store.batch(keys.map((key) => ({ key, value: Uint8Array.of(1) })));
      store.durability.syncNow();
      store.batch(keys.slice(1).map((key) => ({ key, value: undefined })));
      store.durability.syncNow();
      // The table keeps the one remaining key, plus the id counter for long keys.
      expect(table.entries).toBe(2);
      expect(store.size).toBe(1);
    });
  },
);

describe('an idle OverlayStore', () => {
  function setUp() {
    const writes: (() => void)[] = [];
    const table = new MemoryTables((run) => void writes.push(run)).open();
    const timers: (() => void)[] = [];
    const failed = jest.fn();
    const later = (run: () => void) => {
      timers.push(run);
      return { cancel: () => void timers.splice(timers.indexOf(run), 1) };
    };
    const store = new OverlayStore(table, { later, failed, flushBytes: 1000 });
    const put = (key: string, bytes = 1): void =>
      store.batch([{ key, value: new Uint8Array(bytes) }]);
    return { writes, table, timers, failed, store, put };
  }

  test('flushes its buffered writes to the table and keeps accepting writes', () => {
    const { writes, table, timers, store, put } = setUp();
    put('a');
    put('b');
    expect(timers).toHaveLength(1);
    // There was another write after the timer started, so the timer is restarted.
    timers.shift()!();
    expect([timers.length, writes.length]).toEqual([1, 0]);
    timers.shift()!();
    expect([timers.length, writes.length]).toEqual([0, 1]);
    // A write during a flush starts a new timer, whose flush must not overlap the current one.
    put('c');
    timers.shift()!();
    expect([timers.length, writes.length]).toEqual([1, 1]);
    writes.shift()!();
    expect([store.pendingBytes > 0, table.entries]).toEqual([true, 2]);
    timers.shift()!();
    writes.shift()!();
    expect([store.pendingBytes, table.entries, timers.length]).toEqual([0, 3, 0]);
  });

  test('does not flush when nothing is buffered or the store is closed', () => {
    const { writes, timers, store, put } = setUp();
    put('a');
    store.sync(() => undefined);
    writes.shift()!();
    timers.shift()!();
    expect([timers.length, writes.length]).toEqual([0, 0]);
    put('b');
    store.close();
    expect([timers.length, writes.length]).toEqual([0, 0]);
  });

  test('reports a failed flush to its `failed` callback', () => {
    const { table, timers, failed, put } = setUp();
    const error = new Error('no space left');
    table.write = () => {
      throw error;
    };
    put('a');
    timers.shift()!();
    timers.shift()?.();
    expect(failed).toHaveBeenCalledWith(error);
  });
});

test('a failed write to the backing table stops OverlayStore and fails all pending syncs', () => {
  const table = new MemoryTables((run) => run()).open();
  let finish: (error: Error | undefined) => void = () => undefined;
  table.write = (_, done) => {
    finish = done;
  };
  const reported: unknown[] = [];
  const store = new OverlayStore(table, { failed: (error) => reported.push(['failed', error]) });
  store.batch([{ key: 'a', value: Uint8Array.of(1) }]);
  store.sync((error) => reported.push(['one', error]));
  store.sync((error) => reported.push(['two', error]));
  const error = new Error('no space left');
  finish(error);
  expect(reported).toEqual([
    ['one', error],
    ['two', error],
    ['failed', error],
  ]);
  expect(() => store.batch([])).toThrow(error);
  expect(() => store.sync(() => undefined)).toThrow(error);
  expect(store.get('a')).toEqual(Uint8Array.of(1));
});
