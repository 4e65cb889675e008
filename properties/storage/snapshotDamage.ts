/**
 * Truncates snapshot files, flips bits, and misdirects blocks within and between them. A restart
 * must use the newest intact snapshot, a read must be correct or fail, and a partly received
 * snapshot must be intact once its transfer completes.
 */
import fc from 'fast-check';
import { emptyConf } from '../../src/reference/raft';
import type { SnapshotMetadata } from '../../src/reference/raft/types';
import { CorruptionError } from '../../src/reference/storage/errors';
import { SnapshotStore, type SnapshotWriter } from '../../src/reference/storage/snapshotStore';
import { assertTrue, assertSame } from '../checks/assertions';
import { choice, listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { diskSeeds, TestDisk } from './testDisk';

const claim = {
  check: 'snapshotDamage',
  sentence: 'A corrupted snapshot is skipped, and the newest intact snapshot is used instead.',
};
const indices = [3, 6, 9];
/** Index of the snapshot that is being received from another member. */
const INCOMING = 12;
const options = { chunkBytes: 64 };

const location = { file: fc.nat(indices.length), at: choice };
const damages = fc.oneof(
  weighted(1, 'truncate', location),
  weighted(1, 'flipBit', { ...location, bit: fc.nat(7) }),
  // If `from` is null, the block is copied from the same offset in the source file.
  weighted(1, 'copyBlock', { ...location, source: choice, from: fc.option(choice, { freq: 2 }) }),
);
const size = fc.nat(399);
/** Snapshots to write, and corruptions that are each applied separately to intact copies. */
const inputs = fc.record({
  seed: diskSeeds,
  sizes: fc.tuple(size, size, size, size),
  receivedBytes: choice,
  damages: listOf(damages, 12),
});

export const checkSnapshotDamage = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ seed, sizes, receivedBytes, damages }: ValueOf<typeof inputs>): void {
  const disk = new TestDisk(seed);
  const payloads = new Map([...indices, INCOMING].map((at, i) => [at, payloadOf(at, sizes[i]!)]));
  const store = SnapshotStore.open(disk, 'snapshots', options);
  for (const index of indices) {
    const writer = store.create(metadataOf(index));
    writer.append(payloads.get(index)!);
    commit(disk, writer);
  }
  const last = payloads.get(INCOMING)!;
  const received = last.subarray(0, receivedBytes % Math.max(1, last.length));
  store.receive(metadataOf(INCOMING), last.length).append(received);
  store.close();
  const intact = new Map(disk.paths().map((path) => [path, disk.bytesOf(path)]));
  for (const damage of damages) {
    for (const path of disk.paths()) if (!intact.has(path)) disk.remove(path);
    for (const [path, content] of intact) {
      if (!disk.exists(path)) disk.create(path);
      disk.replaceBytes(path, content);
    }
    disk.replaceBytes([...intact.keys()][damage.file]!, applyDamage([...intact.values()], damage));
    disk.kill();
    reopen(disk, payloads, damage.file);
  }
}

/** Reopens the store and checks it. `damagedAt` indexes the damaged file, oldest first. */
function reopen(
  disk: TestDisk,
  payloads: ReadonlyMap<number, Uint8Array>,
  damagedAt: number,
): void {
  const store = SnapshotStore.open(disk, 'snapshots', options);
  assertSame('the number of open files after opening the store', disk.openFiles, 0);
  const newest = store.newest()?.index ?? 0;
  const intact = indices.findLast((_, position) => position !== damagedAt)!;
  assertTrue(
    newest >= intact,
    `the newest snapshot is at ${newest}, but snapshot ${intact} is intact`,
  );
  assertSame(`the snapshot at ${newest}`, read(store, newest), payloads.get(newest));
  for (const index of indices) {
    try {
      assertSame(`the snapshot at ${index}`, read(store, index), payloads.get(index));
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
    }
  }
  const payload = payloads.get(INCOMING)!;
  const receiver = store.receive(metadataOf(INCOMING), payload.length);
  receiver.append(payload.subarray(receiver.offset));
  commit(disk, receiver);
  assertSame('the received snapshot', read(store, INCOMING), payload);
  store.close();
}

function commit(disk: TestDisk, writer: SnapshotWriter): void {
  let isDurable = false;
  writer.commit((error) => (isDurable = error === undefined));
  disk.settle();
  assertTrue(isDurable, 'a snapshot commit failed');
}

function read(store: SnapshotStore, index: number): Uint8Array {
  const reader = store.open(metadataOf(index));
  try {
    return reader.read(0, Infinity);
  } finally {
    reader.close();
  }
}

function applyDamage(files: readonly Uint8Array[], damage: ValueOf<typeof damages>): Uint8Array {
  const bytes = files[damage.file]!.slice();
  const at = damage.at % bytes.length;
  if (damage.do === 'truncate') return bytes.slice(0, at);
  if (damage.do === 'flipBit') return bytes.with(at, bytes[at]! ^ (1 << damage.bit));
  const source = files[damage.source % files.length]!;
  const from = damage.from === null ? at : damage.from % source.length;
  bytes.set(source.subarray(from, from + Math.min(80, bytes.length - at)), at);
  return bytes;
}

function metadataOf(index: number): SnapshotMetadata {
  return { index, term: 1, conf: { ...emptyConf, voters: [1, 2, 3] } };
}

function payloadOf(index: number, length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, i) => i * 7 + index * 13);
}
