/**
 * A member repeatedly creates and removes keys, leases, watches, streams, entries and snapshots.
 * Counting reachable objects after a warm-up and again later finds leaks in any component.
 */
import fc from 'fast-check';
import { WatchHub, type KeyCommand } from '../../src/reference/kv';
import { emptyConf } from '../../src/reference/raft';
import { LeaseMember, TICK_MS } from '../../src/reference/server/testing/leaseMember';
import { LogStore } from '../../src/reference/storage/logStore';
import { SnapshotStore } from '../../src/reference/storage/snapshotStore';
import { assertTrue } from '../checks/assertions';
import { everything } from '../kv/commands';
import { seededRandom, TestDisk } from '../storage/testDisk';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'steadyMemory',
  sentence: "A member's memory does not grow with completed work.",
};
/** Warm-up rounds of the workload: enough to fill every bounded cache and queue. */
const WARM_UP_ROUNDS = 300;
const ROUNDS = 300;
const ROUNDS_PER_COMPACTION = 50;
/** Limit on new objects per workload round. A leak adds at least one object per round. */
const GROWTH_MAX = 0.5;

const putFlags = { prevKv: false, ignoreValue: false, ignoreLease: false };
const conf = { ...emptyConf, voters: [1, 2, 3] };
const watch = {
  key: '\0',
  rangeEnd: '\0',
  startRevision: 0,
  progressNotify: false,
  noPut: false,
  noDelete: false,
  prevKv: false,
  watchId: 0n,
  fragment: false,
};

/** Runs a fixed workload. The seed only varies value sizes and disk timing, so is not shrunk. */
export const checkSteadyMemory = propertyCheck(claim, fc.noShrink(fc.noBias(fc.nat())), run, 1);

function run(seed: number): void {
  const components = new MemberComponents(seed);
  for (let round = 1; round <= WARM_UP_ROUNDS; round++) components.runRound(round);
  const before = components.size();
  for (let round = 1; round <= ROUNDS; round++) components.runRound(WARM_UP_ROUNDS + round);
  const after = components.size();
  const isSteady = after - before < GROWTH_MAX * ROUNDS;
  assertTrue(isSteady, `memory grew from ${before} to ${after} objects in ${ROUNDS} rounds`);
}

class MemberComponents {
  private readonly random: (n: number) => number;
  private readonly disk: TestDisk;
  private readonly member = new LeaseMember();
  private readonly hub = new WatchHub(this.member.machine);
  private readonly reader = this.hub.open(() => undefined);
  private readonly log: LogStore;
  private readonly snapshots: SnapshotStore;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.disk = new TestDisk(seed);
    this.log = LogStore.open(this.disk, 'log', { segmentBytesMax: 2_000, cacheBytesMax: 5_000 });
    this.snapshots = SnapshotStore.open(this.disk, 'snapshots', { chunkBytes: 64 });
    this.member.lead(2);
    this.reader.create(watch);
  }

  runRound(round: number): void {
    this.changeKeys(round);
    this.watch(round);
    this.log.append({
      hard: { term: 1, vote: 1, commit: round - 1 },
      entries: [{ index: round, term: 1, type: 'normal', data: new Uint8Array(this.random(50)) }],
    });
    if (round % ROUNDS_PER_COMPACTION === 0) this.compactAll(round);
  }

  /** Counts the reachable objects, excluding the simulated disk. */
  size(): number {
    const { member, hub, log, snapshots, disk } = this;
    return countReachable([member.machine, member.leases, hub, log, snapshots], [disk]);
  }

  private changeKeys(round: number): void {
    const { member } = this;
    const id = BigInt(round);
    const key = `k${round}`;
    const value = new Uint8Array(this.random(20));
    this.apply({ kind: 'leaseGrant', id, ttlSeconds: 1e6 });
    this.apply({ kind: 'put', request: { ...putFlags, key, value, lease: id } });
    this.apply({ kind: 'put', request: { ...putFlags, key: 'busy', value, lease: 0n } });
    member.request('renew', id);
    member.confirm();
    member.machine.startRange({ ...everything, rangeEnd: key, limit: 1 }).step(noScanLimit);
    this.apply({ kind: 'leaseRevoke', id });
    member.advance(TICK_MS);
  }

  /** Cancels a watch and closes a stream while both have undelivered events. */
  private watch(round: number): void {
    const { reader, hub, member } = this;
    reader.create({ ...watch, key: `k${round}`, rangeEnd: '', watchId: 7n });
    const closedStream = hub.open(() => undefined);
    closedStream.create({ ...watch, startRevision: member.machine.revision });
    while (hub.pump());
    reader.cancel(7n);
    closedStream.close();
    while (reader.take() !== undefined);
  }

  /** Removes old revisions, log entries and snapshots. */
  private compactAll(round: number): void {
    const { member, log, snapshots, disk } = this;
    const { revision } = member.machine;
    this.apply({ kind: 'compact', request: { revision, physical: true } });
    while (member.machine.compactStep());
    const metadata = { index: round, term: 1, conf };
    const writer = snapshots.create(metadata);
    writer.append(new Uint8Array(100));
    writer.commit(() => undefined);
    disk.settle();
    snapshots.retain(1, round);
    log.setSnapshot(metadata);
    log.compact(round - 10);
    log.sync(() => undefined);
    disk.settle();
  }

  private apply(command: KeyCommand): void {
    const { machine } = this.member;
    const { revision } = machine;
    const outcome = this.member.apply(command);
    if (machine.revision > revision && 'events' in outcome) {
      this.hub.publish(outcome.revision, outcome.events);
    }
  }
}

const noScanLimit = { entries: Infinity, bytes: Infinity };

/** Counts the objects and collection items reachable from `roots`, skipping `excluded`. */
function countReachable(roots: readonly object[], excluded: readonly object[]): number {
  const visited = new Set<unknown>(excluded);
  const queue: unknown[] = [...roots];
  let count = 0;
  while (queue.length > 0) {
    const next = queue.pop();
    if (typeof next === 'object' && next !== null && visited.has(next)) continue;
    count++;
    if (typeof next !== 'object' || next === null) continue;
    visited.add(next);
    if (ArrayBuffer.isView(next)) continue;
    if (next instanceof Map) for (const [key, value] of next) queue.push(key, value);
    else if (next instanceof Set) for (const item of next) queue.push(item);
    else for (const value of Object.values(next)) queue.push(value);
  }
  return count;
}
