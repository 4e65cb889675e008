/**
 * Tests snapshot transfers on a network that loses, duplicates and delays messages, with newer
 * snapshots and leader changes. The Raft core must learn the outcome of each transfer once, so that
 * it can retry. After the network heals, the follower must get the latest snapshot.
 */
import fc from 'fast-check';
import { emptyConf, emptyMessage } from '../../src/reference/raft';
import type { Message, SnapshotMetadata } from '../../src/reference/raft/types';
import { resolveDriverOptions } from '../../src/reference/member/driverOptions';
import { SnapshotReceiver } from '../../src/reference/member/snapshots/snapshotReceiver';
import { SnapshotSender } from '../../src/reference/member/snapshots/snapshotSender';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { SnapshotStore } from '../../src/reference/storage/snapshotStore';
import type { SnapshotAck, SnapshotChunk } from '../../src/reference/transport/transport';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { seededRandom, TestDisk } from '../storage/testDisk';

const claim = {
  check: 'snapshotTransfers',
  sentence: 'A snapshot reaches its follower, or the leader is notified that the transfer failed.',
};
const RUNS = 5;
const [LEADER, FOLLOWER] = [1, 2];
const SNAPSHOT_TERM = 1;
const CHUNK_BYTES = 10;
const RETRY_MS = 1_000;
const STALL_MS = 10_000;
const TICK_MS = 250;
/** Long enough to abandon a stalled transfer and then send the largest snapshot. */
const RECOVERY_MS = STALL_MS + 30_000;
const options = resolveDriverOptions({
  id: LEADER,
  snapshotChunkBytes: CHUNK_BYTES,
  snapshotRetryMs: RETRY_MS,
  snapshotStallMs: STALL_MS,
});
const conf = { ...emptyConf, voters: [LEADER, FOLLOWER] };

const inputs = fc.record({
  seed: fc.nat(),
  phases: fc.array(
    fc.record({
      /** Number of messages lost out of ten. */
      lost: fc.constantFrom(0, 3, 10),
      forMs: fc.constantFrom(500, 3_000, STALL_MS + 2 * RETRY_MS),
      event: fc.constantFrom('nothing', 'newerSnapshot', 'newLeader', 'logCatchesUp'),
      /** How long the follower takes to install a snapshot. */
      installsForMs: fc.constantFrom(0, 0, 2_000, 2 * STALL_MS),
    }),
    { minLength: 1, maxLength: 6 },
  ),
});

export const checkSnapshotTransfers = propertyCheck(claim, inputs, run, RUNS);

function run({ seed, phases }: ValueOf<typeof inputs>): void {
  const cluster = new LeaderAndFollower(seed);
  cluster.takeSnapshot();
  for (const { lost, forMs, event, installsForMs: installMs } of phases) {
    if (event === 'newerSnapshot') cluster.takeSnapshot();
    if (event === 'newLeader') cluster.replaceLeader();
    if (event === 'logCatchesUp') cluster.core.commitIndex = cluster.newest;
    cluster.installMs = installMs;
    cluster.pass(forMs, lost);
  }
  cluster.installMs = 0;
  cluster.takeSnapshot();
  cluster.pass(RECOVERY_MS, 0);
  const { core, newest } = cluster;
  const followerIndex = core.commitIndex;
  assertTrue(
    followerIndex >= newest,
    `the follower is at index ${followerIndex} and never received snapshot ${newest}`,
  );
  // The follower receives one more snapshot and then stops responding.
  cluster.isSilent = true;
  cluster.takeSnapshot();
  cluster.pass(RECOVERY_MS, 0);
  assertSame('the log index kept for an unresponsive follower', cluster.holdIndex, undefined);
  cluster.isSilent = false;
  // The follower's log catches up by itself, so all partly received snapshots become obsolete.
  cluster.takeSnapshot();
  cluster.pass(2 * TICK_MS, 0);
  core.commitIndex = Number.MAX_SAFE_INTEGER;
  cluster.pass(3 * RETRY_MS, 0);
  assertSame('the number of open files', cluster.openFiles, 0);
  assertSame('the list of partial snapshot files', cluster.partialFiles, []);
  assertSame('the index that blocks log compaction', cluster.holdIndex, undefined);
}

class LeaderAndFollower {
  installMs = 0;
  /** If true, the leader sees the follower's log index as 0, as if it did not respond. */
  isSilent = false;
  /** Index of the leader's latest snapshot. */
  newest = 0;
  /** Stub of the follower's Raft core, which accepts a snapshot as soon as it is delivered. */
  readonly core = { isRestoring: false, commitIndex: 0 };
  private readonly runtime = new TestRuntime();
  private readonly random: (n: number) => number;
  private readonly disk: TestDisk;
  private readonly receiver: SnapshotReceiver;
  private leader: { readonly disk: TestDisk; readonly store: SnapshotStore };
  private sender: SnapshotSender;
  private term = 1;
  /** For each snapshot index, the latest term in which a chunk of it was sent. */
  private readonly termByIndex = new Map<number, number>();
  private readonly inFlight: (() => void)[] = [];
  /** The snapshot in transfer. Raft sends the follower nothing else until it learns the outcome. */
  private sending: SnapshotMetadata | undefined;
  private sentMs = 0;
  private lastAckMs = 0;
  /** When a message was last lost, or the follower was last busy with another snapshot. */
  private lastFaultMs = 0;
  private preparedIndex: number | undefined;
  /** When the follower last acknowledged a higher offset, or was installing the snapshot. */
  private progressMs = 0;
  private offset = 0;
  private totalBytes = 0;
  private chunks = 0;
  /** How many chunks may have been sent, excluding retries: one per transfer plus one per ack. */
  private chunksMax = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.disk = new TestDisk(seed);
    this.leader = this.newLeader();
    this.sender = this.newSender();
    this.receiver = new SnapshotReceiver(SnapshotStore.open(this.disk, 'snap'), {
      send: (ack) => void this.inFlight.push(() => this.acknowledge(ack)),
      prepare: ({ index }, done) => this.prepare(index, done),
      deliver: (message) => this.deliver(message),
      discard: ({ index }) => {
        // A discarded snapshot is never installed, so its `prepare` callback must not run.
        if (this.preparedIndex === index) this.preparedIndex = undefined;
      },
      core: this.core,
      failed: (error) => {
        throw error;
      },
    });
  }

  get holdIndex(): number | undefined {
    return this.sender.holdIndex();
  }

  get partialFiles(): readonly string[] {
    return this.disk.list('snap').filter((name) => name.endsWith('.receiving'));
  }

  get openFiles(): number {
    return this.disk.openFiles + this.leader.disk.openFiles;
  }

  /** Takes a newer snapshot, which the core may request while an older one is in flight. */
  takeSnapshot(): void {
    this.save(this.newest + 10);
    if (this.random(2) === 0) this.sending = undefined;
  }

  /** Switches to a new leader, whose latest snapshot is the same or slightly older. */
  replaceLeader(): void {
    this.sender.stop();
    this.sending = undefined;
    this.term++;
    this.leader = this.newLeader();
    this.sender = this.newSender();
    this.save(this.newest - this.random(2));
  }

  pass(forMs: number, lossesPerTen: number): void {
    for (const endMs = this.runtime.nowMs() + forMs; this.runtime.nowMs() < endMs;) {
      if (this.sending === undefined && this.core.commitIndex < this.newest) this.requestSnapshot();
      for (const arrive of this.inFlight.splice(0)) {
        if (this.random(10) < lossesPerTen) {
          this.lastFaultMs = this.runtime.nowMs();
          continue;
        }
        // Some messages arrive one step late, and some arrive twice.
        const roll = this.random(10);
        if (roll > 0) arrive();
        if (roll < 2) this.inFlight.push(arrive);
      }
      this.disk.settle();
      this.runtime.advance(TICK_MS);
      this.tick();
    }
  }

  private newLeader(): { readonly disk: TestDisk; readonly store: SnapshotStore } {
    const disk = new TestDisk(this.term);
    return { disk, store: SnapshotStore.open(disk, 'snap') };
  }

  private newSender(): SnapshotSender {
    return new SnapshotSender(LEADER, this.leader.store, this.runtime, options, {
      send: (chunk) => this.send(chunk),
      report: (_, isDone) => this.report(isDone),
    });
  }

  private save(index: number): void {
    this.newest = index;
    const { disk, store } = this.leader;
    const writer = store.create({ index, term: SNAPSHOT_TERM, conf });
    // The same state has the same bytes on every member.
    writer.append(Uint8Array.from({ length: 5 + ((index * 7) % 80) }, (_, i) => i));
    writer.commit((error) => assertTrue(error === undefined, 'a healthy disk failed'));
    disk.settle();
  }

  private requestSnapshot(): void {
    const snapshot = { index: this.newest, term: SNAPSHOT_TERM, conf };
    this.sending = snapshot;
    this.offset = 0;
    this.lastAckMs = this.progressMs = this.runtime.nowMs();
    this.chunksMax++;
    this.sender.start({ ...emptyMessage('snapshot', LEADER, FOLLOWER, this.term), snapshot });
  }

  private tick(): void {
    const nowMs = this.runtime.nowMs();
    this.sender.tick(nowMs, () => (this.isSilent ? 0 : this.core.commitIndex));
    this.receiver.tick();
    assertTrue(this.chunks <= this.chunksMax + nowMs / RETRY_MS, `too many chunks: ${this.chunks}`);
    if (this.sending === undefined) return;
    if ((this.preparedIndex ?? this.sending.index) !== this.sending.index) this.lastFaultMs = nowMs;
    assertTrue(nowMs - this.lastAckMs <= STALL_MS, 'a stalled transfer was not reported');
    assertTrue(nowMs - this.sentMs <= RETRY_MS, 'a lost chunk was not sent again');
  }

  private send(chunk: SnapshotChunk): void {
    this.chunks++;
    this.sentMs = this.runtime.nowMs();
    this.totalBytes = chunk.totalBytes;
    assertTrue(chunk.data.length <= CHUNK_BYTES, `oversized chunk: ${chunk.data.length} bytes`);
    this.inFlight.push(() => {
      // Ignore chunks from a deposed leader.
      if (chunk.term < this.term) return;
      this.termByIndex.set(chunk.snapshot.index, chunk.term);
      this.receiver.receive(chunk);
    });
  }

  private prepare(index: number, done: () => void): void {
    this.preparedIndex = index;
    this.runtime.after(this.installMs, () => {
      if (this.preparedIndex !== index) return;
      this.preparedIndex = undefined;
      done();
    });
  }

  private deliver({ snapshot, term }: Message): void {
    const { index } = snapshot!;
    // The follower's log already covers this snapshot, whichever leader sent it.
    if (index <= this.core.commitIndex) return;
    assertSame('the term of a snapshot message', term, this.termByIndex.get(index));
    if (term === this.term) this.core.commitIndex = index;
  }

  private acknowledge(ack: SnapshotAck): void {
    // Ignore acknowledgements addressed to a deposed leader.
    if (ack.term !== this.term) return;
    const { sending: awaited } = this;
    if (awaited !== undefined && ack.index === awaited.index) {
      this.lastAckMs = this.runtime.nowMs();
      const isInstalling = ack.offset === this.totalBytes;
      if (isInstalling || ack.offset > this.offset) this.progressMs = this.lastAckMs;
      this.offset = Math.max(this.offset, ack.offset);
    }
    this.chunksMax++;
    this.sender.acknowledged(ack);
  }

  private report(isDone: boolean): void {
    const { sending: awaited } = this;
    assertTrue(
      awaited !== undefined,
      'Raft received the outcome of a snapshot transfer that it did not request',
    );
    if (isDone) {
      assertTrue(
        this.core.commitIndex >= awaited.index,
        'an incomplete transfer was reported as done',
      );
      assertSame('the index that blocks log compaction', this.holdIndex, awaited.index);
    } else {
      const quietMs = this.runtime.nowMs() - this.progressMs;
      assertTrue(quietMs >= STALL_MS, `a transfer was abandoned after only ${quietMs} ms`);
      const hadFault = this.lastFaultMs >= this.progressMs;
      assertTrue(hadFault, 'a transfer was abandoned although no fault affected it');
    }
    this.sending = undefined;
  }
}
