/**
 * A member on a slow disk takes snapshots for log compaction, followers and clients. Every request
 * must get a snapshot, and the log must keep the entries after any snapshot that a follower may
 * need. In the end, no unnecessary entries or snapshot files may remain.
 */
import fc from 'fast-check';
import type { Durability, StateMachine } from '../../src/reference/kv';
import { emptyConf } from '../../src/reference/raft';
import { resolveDriverOptions } from '../../src/reference/member/driverOptions';
import { SnapshotTaker, SNAPSHOTS_KEPT } from '../../src/reference/member/snapshots/snapshotTaker';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import type { SyncDone } from '../../src/reference/storage/disk';
import { LogStore } from '../../src/reference/storage/logStore';
import { SnapshotStore } from '../../src/reference/storage/snapshotStore';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { TestDisk } from '../storage/testDisk';

const claim = {
  check: 'takenSnapshots',
  sentence: 'Every snapshot request is served, and unneeded snapshots and entries are deleted.',
};
const RUNS = 8;
const conf = { ...emptyConf, voters: [1, 2] };
const STALL_MS = 10_000;
const TICK_MS = 100;
const options = resolveDriverOptions({
  id: 1,
  snapshotEntries: 20,
  catchUpEntries: 5,
  snapshotStallMs: STALL_MS,
  snapshotChunkBytes: 10,
});
/** Far more disk operations than one snapshot needs. */
const DISK_STEPS_MAX = 2_000;

const inputs = fc.record({
  seed: fc.nat(),
  /** Whether the state survives a restart without a snapshot. */
  isDurable: fc.boolean(),
  steps: listOf(
    fc.oneof(
      weighted(4, 'write', { count: fc.nat(30) }),
      weighted(4, 'disk', { count: fc.nat(6) }),
      weighted(3, 'pass', { count: fc.nat(20) }),
      {
        weight: 8,
        arbitrary: fc.record({
          do: fc.constantFrom(
            ...(['request', 'want', 'synced', 'synced', 'send', 'sent', 'replace'] as const),
          ),
        }),
      },
    ),
    5,
    50,
  ),
});

type Input = ValueOf<typeof inputs>;

export const checkTakenSnapshots = propertyCheck(claim, inputs, run, RUNS);

function run({ seed, isDurable, steps }: Input): void {
  const harness = new SnapshotHarness(seed, isDurable);
  for (const step of steps) {
    harness.do(step);
    harness.check();
  }
  harness.finish();
}

class SnapshotHarness {
  private readonly runtime = new TestRuntime();
  private readonly disk: TestDisk;
  private readonly log: LogStore;
  private readonly store: SnapshotStore;
  private readonly snapshotTaker: SnapshotTaker;
  private readonly syncs: SyncDone[] = [];
  private readonly machine: {
    appliedIndex: number;
    revision: number;
    durability: Durability | undefined;
  };
  /** Index of the snapshot that is being written. */
  private takingIndex: number | undefined;
  private sendingIndex: number | undefined;
  private isWanted = false;
  private readonly requests: { readonly index: number; responseCount: number }[] = [];

  constructor(
    seed: number,
    private readonly isDurable: boolean,
  ) {
    this.disk = new TestDisk(seed);
    this.log = LogStore.open(this.disk, 'log', { bootstrap: conf });
    this.store = SnapshotStore.open(this.disk, 'snapshots');
    this.machine = Object.assign(
      // In this fake state machine, each applied entry creates one revision.
      { appliedIndex: 0, revision: 0, durability: this.durability() },
      { snapshot: () => this.view() },
    );
    const machine = this.machine as unknown as StateMachine;
    this.snapshotTaker = new SnapshotTaker(this.log, this.store, machine, this.runtime, options, {
      conf: () => conf,
      holdIndex: () => this.sendingIndex,
      failed: (error) => {
        throw error;
      },
    });
  }

  do(step: Input['steps'][number]): void {
    if (step.do === 'write') for (let i = 0; i < step.count; i++) this.write();
    else if (step.do === 'disk') for (let i = 0; i < step.count; i++) this.diskStep();
    else if (step.do === 'pass') for (let i = 0; i < step.count; i++) this.tick();
    else if (step.do === 'request') this.request();
    else if (step.do === 'want') this.isWanted = true;
    else if (step.do === 'send') this.send();
    else if (step.do === 'sent') this.sent();
    else if (step.do === 'synced') this.synced();
    else if (this.isDurable) this.replace();
  }

  /** Checks that a follower restored from a snapshot can continue from the log. */
  check(): void {
    const firstIndex = this.log.firstIndex();
    for (const index of [this.takingIndex, this.sendingIndex]) {
      const isRetained = index === undefined || firstIndex <= index + 1;
      assertTrue(
        isRetained,
        `the log starts at index ${firstIndex}, leaving a gap after the snapshot at ${index}`,
      );
    }
  }

  /** Lets all work finish, writes a few more entries, and checks that nothing unneeded remains. */
  finish(): void {
    this.isWanted = false;
    this.sent();
    this.settle();
    for (const { index, responseCount } of this.requests) {
      assertSame(`the number of responses to the request at entry ${index}`, responseCount, 1);
    }
    for (let i = 0; i <= options.snapshotEntries; i++) {
      this.write();
      this.settle();
    }
    for (let ms = 0; ms <= STALL_MS; ms += TICK_MS) this.tick();
    this.settle();
    const retained = this.log.lastIndex() - this.log.firstIndex();
    const maxEntries = options.snapshotEntries + options.catchUpEntries;
    assertTrue(
      retained <= maxEntries,
      `${retained} entries were retained, expected at most ${maxEntries}`,
    );
    const files = this.disk.list('snapshots').length;
    const filesMax = this.isDurable ? 0 : SNAPSHOTS_KEPT;
    assertTrue(files <= filesMax, `${files} snapshots were retained, expected at most ${filesMax}`);
    // Stop in the middle of a snapshot. Its read view must be released, or the store never closes.
    this.write();
    this.snapshotTaker.request(() => undefined);
    this.snapshotTaker.stop();
    assertSame('the index of a snapshot still open after stop()', this.takingIndex, undefined);
  }

  private settle(): void {
    this.synced();
    for (let i = 0; i < DISK_STEPS_MAX && this.diskStep(); i++);
  }

  private durability(): Durability | undefined {
    if (!this.isDurable) return undefined;
    return { sync: (done: SyncDone) => void this.syncs.push(done) } as Durability;
  }

  private view() {
    this.takingIndex = this.machine.appliedIndex;
    return {
      chunks: () => [new Uint8Array(10), new Uint8Array(10)],
      release: () => (this.takingIndex = undefined),
    };
  }

  private write(): void {
    const index = ++this.machine.appliedIndex;
    this.machine.revision = index;
    const entry = { index, term: 1, type: 'normal', data: new Uint8Array(5) } as const;
    this.log.append({ hard: { term: 1, vote: 1, commit: index }, entries: [entry] });
    this.snapshotTaker.applied(5);
    this.runtime.settle();
  }

  private diskStep(): boolean {
    const isBusy = this.disk.step();
    this.runtime.settle();
    return isBusy;
  }

  private tick(): void {
    this.runtime.advance(TICK_MS);
    this.snapshotTaker.tick(this.isWanted);
    this.isWanted = false;
    this.runtime.settle();
  }

  private request(): void {
    const request = { index: this.machine.appliedIndex, responseCount: 0 };
    this.requests.push(request);
    this.snapshotTaker.request((snapshot) => {
      request.responseCount++;
      const index = snapshot?.index ?? 0;
      assertTrue(index >= request.index, `snapshot ${index} is older than its request`);
      assertSame('the revision of a snapshot', snapshot?.revision, index);
    });
    this.runtime.settle();
  }

  private send(): void {
    const newest = this.store.newest()?.index;
    // The Raft core sends a snapshot only if the log still has every entry after it.
    if (newest === undefined || newest + 1 < this.log.firstIndex()) return;
    this.sendingIndex = newest;
    this.snapshotTaker.transferBegan(newest);
  }

  private sent(): void {
    if (this.sendingIndex === undefined) return;
    this.sendingIndex = undefined;
    this.snapshotTaker.sent();
  }

  private synced(): void {
    for (const done of this.syncs.splice(0)) done(undefined);
  }

  /** Swaps in another storage engine with the same state, as defragmentation does. */
  private replace(): void {
    this.machine.durability = this.durability();
    this.snapshotTaker.replaced();
  }
}
