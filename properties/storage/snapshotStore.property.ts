/**
 * The snapshot store under power failures at every call, corruption and a full disk. A snapshot is
 * either complete or absent, and a transfer resumes where it stopped.
 */
import fc from 'fast-check';
import type { SnapshotMetadata } from '../../src/reference/raft/types';
import { CorruptionError, StorageError } from '../../src/reference/storage/errors';
import {
  SnapshotStore,
  type ResumableWriter,
  type SnapshotWriter,
} from '../../src/reference/storage/snapshotStore';

import { TestDisk } from './testDisk';

function metadata(index: number, voters: readonly number[] = [1, 2, 3]): SnapshotMetadata {
  const conf = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  return { index, term: 2, conf };
}

function payload(index: number, length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, i) => (i * 7 + index * 13) % 256);
}

function open(disk: TestDisk, chunkBytes = 64): SnapshotStore {
  return SnapshotStore.open(disk, 'snapshots', { chunkBytes });
}

/** Writes and commits a snapshot while running the disk. Throws any error from the commit. */
function save(disk: TestDisk, writer: SnapshotWriter, data: Uint8Array, pieces = 50): void {
  for (let at = 0; at < data.length; at += pieces) writer.append(data.subarray(at, at + pieces));
  let outcome: StorageError | undefined | 'pending' = 'pending';
  writer.commit((error) => (outcome = error as StorageError | undefined));
  disk.settle();
  if (outcome === 'pending') throw new StorageError('EPOWER', '', 'the commit never completed');
  if (outcome !== undefined) throw outcome as StorageError;
}

function read(store: SnapshotStore, snapshot: SnapshotMetadata, lengthMax: number): Uint8Array {
  const reader = store.open(snapshot);
  const result = new Uint8Array(reader.totalBytes);
  for (let at = 0; at < reader.totalBytes;) {
    const piece = reader.read(at, lengthMax);
    result.set(piece, at);
    at += piece.length;
  }
  reader.close();
  return result;
}

describe('a snapshot store', () => {
  test('reads back a snapshot written and read in pieces of any size', () => {
    fc.assert(
      fc.property(
        fc.nat(700),
        fc.integer({ min: 1, max: 200 }),
        fc.integer({ min: 1, max: 200 }),
        fc.integer({ min: 1, max: 300 }),
        (length, chunkBytes, pieces, lengthMax) => {
          const disk = new TestDisk(1);
          const store = open(disk, chunkBytes);
          const data = payload(5, length);
          save(disk, store.create(metadata(5)), data, pieces);
          expect(store.newest()).toEqual(metadata(5));
          expect(read(store, metadata(5), lengthMax)).toEqual(data);
          const reader = store.open(metadata(5));
          expect(reader.read(length, 1)).toHaveLength(0);
          expect(reader.metadata).toEqual(metadata(5));
          reader.close();
        },
      ),
    );
  });

  test('exposes no snapshot before its commit or after an abort', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    const writer = store.create(metadata(5));
    writer.append(payload(5, 300));
    expect(store.newest()).toBeUndefined();
    writer.abort();
    writer.abort();
    expect(() => writer.append(payload(5, 1))).toThrow('the writer is ended');
    expect(disk.paths()).toEqual([]);
    expect(() => store.open(metadata(5))).toThrow(StorageError);
  });

  test('retains the newest snapshots, and keeps a removed one readable while it is open', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    for (const index of [3, 7, 5]) save(disk, store.create(metadata(index)), payload(index, 100));
    expect(store.newest()).toEqual(metadata(7));
    const reader = store.open(metadata(3));
    store.retain(2, 7);
    expect(disk.paths()).toHaveLength(2);
    expect(reader.read(0, 100)).toEqual(payload(3, 100));
    store.retain(1, 7);
    expect(open(disk).newest()).toEqual(metadata(7));
    expect(store.bytes).toBe(disk.usedBytes);
  });

  test('never deletes snapshots newer than the index passed to retain()', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    for (const index of [3, 5, 7, 9]) {
      save(disk, store.create(metadata(index)), payload(index, 100));
    }
    store.retain(1, 5);
    const upTo = (maxIndex: number): unknown => open(disk).newest(({ index }) => index <= maxIndex);
    expect([3, 5, 7, 9].map(upTo)).toEqual([undefined, metadata(5), metadata(7), metadata(9)]);
    store.retain(0, 8);
    expect(disk.paths()).toHaveLength(1);
    expect(open(disk).newest()).toEqual(metadata(9));
  });

  test('keeps either the old or the new snapshot intact after a power failure at any call', () => {
    const outcomes = new Set<number>();
    for (let calls = 0; ; calls++) {
      let finished = false;
      for (let seed = 0; seed < 8; seed++) {
        const disk = new TestDisk(seed);
        save(disk, open(disk).create(metadata(5)), payload(5, 150));
        const store = open(disk);
        disk.powerOffAfter(calls);
        let isCommitted = false;
        try {
          save(disk, store.create(metadata(9)), payload(9, 200));
          isCommitted = true;
          store.retain(1, 9);
          finished = true;
          disk.crash();
        } catch (error) {
          expect((error as StorageError).code).toBe('EPOWER');
        }
        disk.reopen();
        const reopened = open(disk);
        const { index } = reopened.newest()!;
        outcomes.add(index);
        if (isCommitted) expect(index).toBe(9);
        expect(read(reopened, metadata(index), 70)).toEqual(
          payload(index, index === 5 ? 150 : 200),
        );
        expect(reopened.damaged).toEqual([]);
      }
      if (finished) break;
    }
    expect([...outcomes].sort()).toEqual([5, 9]);
  });

  test('detects any changed byte or truncation, and falls back to an older snapshot', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    save(disk, store.create(metadata(5)), payload(5, 100));
    save(disk, store.create(metadata(9)), payload(9, 200));
    const path = disk.paths()[1]!;
    const bytes = disk.bytesOf(path);
    const check = (content: Uint8Array): void => {
      disk.replaceBytes(path, content);
      const reported: CorruptionError[] = [];
      const reopened = SnapshotStore.open(disk, 'snapshots', {
        chunkBytes: 64,
        onDamage: (error) => reported.push(error),
      });
      expect(reopened.newest()).toEqual(metadata(5));
      expect(reported).toHaveLength(1);
      expect(reported[0]!.path).toContain(path);
    };
    for (let at = 0; at < bytes.length; at++) {
      const copy = bytes.slice();
      copy[at]! ^= 0x10;
      check(copy);
      check(bytes.slice(0, at));
    }
    disk.replaceBytes(path, bytes);
    expect(open(disk).newest()).toEqual(metadata(9));
  });

  test('rejects a chunk that was corrupted while a reader was open', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    save(disk, store.create(metadata(5)), payload(5, 200));
    const reader = store.open(metadata(5));
    disk.flipBit(disk.paths()[0]!, disk.bytesOf(disk.paths()[0]!).length - 30, 0);
    expect(reader.read(0, 64)).toEqual(payload(5, 64));
    expect(() => reader.read(150, 50)).toThrow(CorruptionError);
  });

  test('removes the partial file on a full disk and stays usable', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    disk.capacityBytes = 500;
    expect(() => save(disk, store.create(metadata(5)), payload(5, 1000))).toThrow('ENOSPC');
    expect(disk.usedBytes).toBe(0);
    save(disk, store.create(metadata(6)), payload(6, 100));
    expect(store.newest()).toEqual(metadata(6));
  });

  test('reports a failed sync or rename in a commit, and installs no snapshot', () => {
    for (const pathPart of ['creating', 'snapshots']) {
      const disk = new TestDisk(1);
      const store = open(disk);
      const writer = store.create(metadata(5));
      if (pathPart === 'creating') disk.failNext('sync', 'EIO', pathPart);
      else disk.failNext('rename', 'EIO', pathPart);
      expect(() => save(disk, writer, payload(5, 10))).toThrow('EIO');
      expect(store.newest()).toBeUndefined();
      expect(open(disk).newest()).toBeUndefined();
    }
  });
});

describe('a snapshot received from the leader', () => {
  const data = payload(9, 1000);

  /** Appends the missing data in pieces until the receiver has `stop` bytes. */
  function feed(receiver: ResumableWriter, stop: number): void {
    while (receiver.offset < stop) {
      const end = Math.min(stop, receiver.offset + 77);
      receiver.append(data.subarray(receiver.offset, end));
    }
  }

  test('resumes at the offset where its transfer was interrupted', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    feed(store.receive(metadata(9), 1000), 500);
    const reopened = store.receive(metadata(9), 1000);
    expect(reopened.offset).toBe(500);
    feed(reopened, 1000);
    save(disk, reopened, new Uint8Array(0));
    expect(read(store, metadata(9), 100)).toEqual(data);
  });

  test('resumes at an intact offset after restarts and power failures', () => {
    fc.assert(
      fc.property(
        fc.nat(),
        fc.array(fc.record({ stop: fc.nat(1000), crash: fc.boolean() }), { maxLength: 6 }),
        (seed, stops) => {
          const disk = new TestDisk(seed);
          let store = open(disk);
          for (const { stop, crash } of stops) {
            const receiver = store.receive(metadata(9), 1000);
            feed(receiver, stop);
            const { offset } = receiver;
            if (crash) disk.crash();
            else store.close();
            disk.reopen();
            disk.kill();
            store = open(disk);
            const resumed = store.receive(metadata(9), 1000).offset;
            expect(resumed).toBeLessThanOrEqual(offset);
            if (!crash) expect(resumed).toBe(offset - (offset % 64));
          }
          const receiver = store.receive(metadata(9), 1000);
          feed(receiver, 1000);
          save(disk, receiver, new Uint8Array(0));
          expect(read(store, metadata(9), 1000)).toEqual(data);
        },
      ),
    );
  });

  test('is discarded when a different snapshot starts to arrive', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    const oldReceiver = store.receive(metadata(9), 1000);
    feed(oldReceiver, 500);
    for (const other of [metadata(10), metadata(9, [1])]) {
      expect(store.receive(other, 1000).offset).toBe(0);
      expect(disk.paths()).toHaveLength(1);
    }
    expect(() => oldReceiver.append(data)).toThrow('the writer is ended');
    feed(store.receive(metadata(9, [1]), 900), 500);
    store.close();
    const reopened = open(disk);
    const receiver = reopened.receive(metadata(9), 900);
    expect(receiver.offset).toBe(0);
    feed(receiver, 900);
    save(disk, receiver, new Uint8Array(0));
    expect(read(reopened, metadata(9), 900)).toEqual(data.subarray(0, 900));
  });

  test('rejects more bytes than announced, and a commit before all have arrived', () => {
    const disk = new TestDisk(1);
    const store = open(disk);
    const receiver = store.receive(metadata(9), 100);
    receiver.append(data.subarray(0, 60));
    expect(() => receiver.append(data.subarray(60, 101))).toThrow('snapshot size 100');
    expect(() => receiver.commit(() => undefined)).toThrow('has 60 bytes');
    feed(receiver, 100);
    save(disk, receiver, new Uint8Array(0));
    expect(store.newest()).toEqual(metadata(9));
  });
});
