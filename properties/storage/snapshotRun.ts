/**
 * Writes, receives and deletes snapshots in any order, across restarts and power failures. Every
 * snapshot that was reported as durable and not deleted must stay intact.
 */
import fc from 'fast-check';
import type { SnapshotMetadata } from '../../src/reference/raft/types';
import { SnapshotStore, type SnapshotWriter } from '../../src/reference/storage/snapshotStore';
import { assertTrue, assertSame } from '../checks/assertions';
import { weighted } from '../arbitraries/lists';
import { TestDisk } from './testDisk';

const CHUNK_BYTES = 64;
const INDEX_MAX = 6;

/** One test step. `index` is the log index that identifies a snapshot. */
type SnapshotStep =
  | { readonly do: 'write'; readonly index: number }
  | { readonly do: 'receive'; readonly index: number; readonly upTo: number }
  | { readonly do: 'retain'; readonly index: number; readonly count: number }
  | { readonly do: 'wait' | 'restart' | 'crash' };

const index = fc.integer({ min: 1, max: INDEX_MAX });
const step: fc.Arbitrary<SnapshotStep> = fc.oneof(
  weighted(2, 'write', { index }),
  weighted(4, 'receive', {
    index,
    /** Percentage of the snapshot to receive. At 100 it is committed. */
    upTo: fc.oneof(fc.nat(99), fc.constant(100)),
  }),
  weighted(2, 'retain', { index, count: fc.nat(2) }),
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constantFrom('wait' as const, 'restart' as const, 'crash') }),
  },
);

export const snapshotRuns = fc.record({
  seed: fc.nat(),
  steps: fc.array(step, { maxLength: 30, size: 'max' }),
});

type PlannedRun = typeof snapshotRuns extends fc.Arbitrary<infer T> ? T : never;

class SnapshotRun {
  private readonly disk: TestDisk;
  private store: SnapshotStore;
  /** Indices of the snapshots that must exist. */
  private readonly durable = new Set<number>();
  /** Indices of the snapshots whose commit is in progress. */
  private committing = new Set<number>();
  /** The received snapshot that is being committed. No other is received until it is done. */
  private received: number | undefined;

  constructor(seed: number) {
    this.disk = new TestDisk(seed);
    this.store = this.open();
  }

  do(step: SnapshotStep): void {
    switch (step.do) {
      case 'write': {
        if (this.isTaken(step.index)) return;
        const writer = this.store.create(metadataOf(step.index));
        writer.append(payloadOf(step.index));
        return this.commit(writer, step.index);
      }
      case 'receive':
        return this.receive(step.index, step.upTo);
      case 'retain':
        return this.retain(step.index, step.count);
      case 'wait':
        return this.disk.settle();
      case 'restart':
        this.store.close();
        this.disk.kill();
        this.store = this.open();
        return;
      case 'crash':
        this.disk.crash();
        this.disk.reopen();
        this.store = this.open();
    }
  }

  check(): void {
    for (const index of this.durable) {
      const reader = this.store.open(metadataOf(index));
      const content = reader.read(0, Infinity);
      reader.close();
      assertSame(`the snapshot at ${index}`, content, payloadOf(index));
    }
    const newest = this.store.newest()?.index ?? 0;
    const newestDurable = Math.max(0, ...this.durable);
    assertTrue(
      newest >= newestDurable,
      `the newest snapshot is at ${newest}, but ${newestDurable} is durable`,
    );
  }

  private isTaken(index: number): boolean {
    return this.durable.has(index) || this.committing.has(index);
  }

  private open(): SnapshotStore {
    this.committing = new Set();
    this.received = undefined;
    const store = SnapshotStore.open(this.disk, 'snapshots', { chunkBytes: CHUNK_BYTES });
    const [damage] = store.damaged;
    assertTrue(damage === undefined, `a crash damaged a finished snapshot: ${damage?.message}`);
    const unfinished = this.disk.list('snapshots').filter((name) => name.endsWith('.creating'));
    assertSame('the list of unfinished files after a restart', unfinished, []);
    return store;
  }

  private receive(index: number, upTo: number): void {
    if (this.isTaken(index) || this.received !== undefined) return;
    const data = payloadOf(index);
    const receiver = this.store.receive(metadataOf(index), data.length);
    const end = Math.floor((data.length * upTo) / 100);
    if (receiver.offset < end) receiver.append(data.subarray(receiver.offset, end));
    if (receiver.offset < data.length) return;
    this.received = index;
    this.commit(receiver, index);
  }

  /** Commits a snapshot. The callback runs later, unless the process is killed first. */
  private commit(writer: SnapshotWriter, index: number): void {
    this.committing.add(index);
    writer.commit((error) => {
      if (error !== undefined) throw error;
      this.committing.delete(index);
      this.durable.add(index);
      if (this.received === index) this.received = undefined;
    });
  }

  private retain(index: number, count: number): void {
    // Query the store, since a power failure may have brought back a deleted snapshot.
    const exists = (at: number): boolean =>
      this.store.newest((snapshot) => snapshot.index === at) !== undefined;
    const candidates = Array.from({ length: index }, (_, i) => index - i).filter(exists);
    this.store.retain(count, index);
    for (const deleted of candidates.slice(count)) this.durable.delete(deleted);
  }
}

function metadataOf(index: number): SnapshotMetadata {
  const emptyFields = { learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  return { index, term: 1, conf: { voters: [1, 2, 3], ...emptyFields } };
}

/** Some payloads end at a chunk boundary, and others inside a chunk. */
function payloadOf(index: number): Uint8Array {
  const length = index * CHUNK_BYTES + (index % 2) * 20;
  return Uint8Array.from({ length }, (_, i) => i * 7 + index * 13);
}

/** Throws if the store loses or corrupts a durable snapshot. */
export function runSnapshots({ seed, steps }: PlannedRun): void {
  const run = new SnapshotRun(seed);
  for (const step of steps) {
    run.do(step);
    run.check();
  }
}
