/** Tests crash recovery, log compaction and snapshots for members with an on-disk state. */
import { DurableMembers } from './testing/durableMembers';
import type { DriverCluster } from './testing/driverCluster';
import { KIB } from '../../base/helpers/sizes';

const value = (i: number, bytes = 10 * KIB) => new Uint8Array(bytes).fill(i);

function putKeys(cluster: DriverCluster, leader: number, count: number, bytes?: number): void {
  for (let i = 0; i < count; i++) {
    expect(cluster.put(leader, `k${i % 40}`, value(i, bytes))).toMatchObject({ events: [{}] });
  }
}

const shortLogOptions = { snapshotEntries: 20, catchUpEntries: 5, snapshotChunkBytes: 50 * KIB };

/** Returns a cluster with a stopped member that lags so far that it will need a snapshot. */
function clusterWithLaggingMember(): { members: DurableMembers; leader: number; last: number } {
  const members = new DurableMembers([1, 2, 3], shortLogOptions);
  const { cluster } = members;
  cluster.leader();
  cluster.stop(3);
  const leader = cluster.leader();
  putKeys(cluster, leader, 40, 20 * KIB);
  return { members, leader, last: cluster.driver(leader).machine.hash() };
}

describe('a member whose state is on disk', () => {
  it('recovers all acknowledged writes after a crash, whether or not the state was synced', () => {
    for (const stalled of [false, true]) {
      const members = new DurableMembers([1]);
      const { cluster } = members;
      putKeys(cluster, cluster.leader(), 10);
      members.isStalled = stalled;
      putKeys(cluster, 1, 8);
      const hash = cluster.driver(1).machine.hash();
      cluster.stop(1);
      members.isStalled = false;
      cluster.start(1);
      const { machine } = cluster.driver(1);
      const recoveredIndex = machine.appliedIndex;
      cluster.leader();
      cluster.until(() => machine.hash() === hash, 'the state from before the crash');
      // Part of the state was already durable, so the log was not replayed from the start.
      expect(recoveredIndex).toBeGreaterThan(0);
    }
  });

  it('compacts the log only once the state is durable', () => {
    const members = new DurableMembers([1], { snapshotEntries: 10, catchUpEntries: 0 });
    const { cluster } = members;
    cluster.leader();
    members.isStalled = true;
    const firstIndex = cluster.driver(1).node.firstIndex;
    putKeys(cluster, 1, 12, 10);
    cluster.runtime.advance(1_000);
    expect(cluster.driver(1).node.firstIndex).toBe(firstIndex);
    members.resume();
    cluster.until(() => cluster.driver(1).node.firstIndex > firstIndex, 'a shorter log');
  });

  it('limits unsynced writes in memory while the disk stalls, and resumes afterwards', () => {
    const members = new DurableMembers([1]);
    const { cluster } = members;
    cluster.leader();
    members.isStalled = true;
    const { machine } = cluster.driver(1);
    let responseCount = 0;
    for (let i = 0; i < 100; i++) {
      const request = { key: `k${i}`, value: value(i), lease: 0n };
      const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
      const command = { kind: 'put', request: { ...request, ...flags } } as const;
      cluster.driver(1).propose(command, () => responseCount++);
    }
    cluster.runtime.advance(500);
    expect(machine.durability?.backlogged).toBe(true);
    expect(machine.durability?.pendingBytes).toBeLessThan(160 * KIB);
    expect(responseCount).toBeLessThan(20);
    members.resume();
    cluster.until(() => responseCount === 100, 'all responses');
  });

  it('stops with an error if its state cannot be written, and loses no acknowledged write', () => {
    const members = new DurableMembers([1]);
    const { cluster } = members;
    putKeys(cluster, cluster.leader(), 5);
    const error = new Error('writing the state: no space left');
    members.writeErrors.set(1, error);
    let acknowledged = 0;
    try {
      for (; acknowledged < 100; acknowledged++) cluster.put(1, `more${acknowledged}`, value(1));
    } catch (thrown) {
      expect(thrown).toBe(error);
    }
    expect(cluster.failures).toEqual([error]);
    expect(cluster.driver(1).status().failed).toBe(true);
    expect(acknowledged).toBeGreaterThan(0);
    members.writeErrors.clear();
    cluster.failures.length = 0;
    cluster.stop(1);
    cluster.start(1);
    const { machine } = cluster.driver(1);
    cluster.leader();
    cluster.until(() => machine.keyCount >= 5 + acknowledged, 'all acknowledged writes');
  });
});

describe('a snapshot from the leader', () => {
  it('is installed in chunks while the follower keeps responding to its leader', () => {
    const { members, leader, last } = clusterWithLaggingMember();
    const { cluster } = members;
    const { term } = cluster.driver(leader).status();
    cluster.start(3);
    let turnsInstalling = 0;
    cluster.until(() => {
      if (cluster.driver(3).load().isInstalling) turnsInstalling++;
      return cluster.driver(3).machine.hash() === last;
    }, 'the state of the leader');
    // Installing 800 KiB in 256 KiB chunks, with commits in between, takes several Raft ticks.
    expect(turnsInstalling).toBeGreaterThan(3);
    expect(cluster.driver(3).status()).toMatchObject({ term, leader });
  });

  it("is deleted from the leader's disk once it has been sent", () => {
    const { members, leader, last } = clusterWithLaggingMember();
    const { cluster } = members;
    const snapshotFiles = (): readonly string[] => {
      const names = cluster.members.get(leader)!.disk.list('snapshots');
      return names.filter((name) => name.endsWith('.snap'));
    };
    const catchUp = (hash: number): void => {
      cluster.start(3);
      cluster.until(() => cluster.driver(leader).snapshotsTo(3).sending, 'a transfer');
      expect(snapshotFiles()).toHaveLength(1);
      cluster.until(() => cluster.driver(3).machine.hash() === hash, 'the state of the leader');
      cluster.until(() => snapshotFiles().length === 0, 'a disk without snapshots');
    };
    catchUp(last);
    // A follower that lags again gets a new snapshot. The leader then restarts with no snapshot.
    cluster.stop(3);
    putKeys(cluster, leader, 40, 20 * KIB);
    catchUp(cluster.driver(leader).machine.hash());
    const hash = cluster.driver(leader).machine.hash();
    cluster.stop(leader);
    cluster.start(leader);
    cluster.until(
      () => cluster.driver(leader).machine.hash() === hash,
      'the leader to recover its state',
    );
  });

  it('is installed atomically, no matter when the follower crashes', () => {
    for (let afterMs = 0; afterMs <= 240; afterMs += 80) {
      const { members, last } = clusterWithLaggingMember();
      const { cluster } = members;
      cluster.start(3);
      cluster.runtime.advance(afterMs);
      cluster.stop(3);
      cluster.start(3);
      cluster.until(() => cluster.driver(3).machine.hash() === last, `crash after ${afterMs} ms`);
    }
  });

  it('delays log compaction for only a limited time if the follower disconnects', () => {
    const { members, leader } = clusterWithLaggingMember();
    const { cluster } = members;
    cluster.start(3);
    cluster.until(() => cluster.driver(leader).snapshotsTo(3).sending, 'a transfer');
    cluster.isolatedIds.add(3);
    const firstIndex = cluster.driver(leader).node.firstIndex;
    putKeys(cluster, leader, 60, 10);
    expect(cluster.driver(leader).node.firstIndex).toBeLessThan(firstIndex + 60);
    cluster.runtime.advance(11_000);
    putKeys(cluster, leader, 60, 10);
    cluster.runtime.advance(1_000);
    const { lastIndex } = cluster.driver(leader).status();
    expect(cluster.driver(leader).node.firstIndex).toBeGreaterThan(lastIndex - 60);
    cluster.isolatedIds.clear();
    const hash = (): number => cluster.driver(leader).machine.hash();
    cluster.until(() => cluster.driver(3).machine.hash() === hash(), 'the follower to come back');
  });
});
