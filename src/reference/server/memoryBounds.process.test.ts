/**
 * Tests the memory that a member accounts for, by comparing workloads that write the same bytes.
 * Simulated devices make the figures deterministic. `bench/memory.ts` measures the whole process.
 */
import type { RequestOp } from '../kv';
import { DurableMembers, FLUSH_BYTES } from './testing/durableMembers';
import { KIB } from '../../base/helpers/sizes';

const CACHE_BYTES = 64 * KIB;
const TOTAL_BYTES = 512 * KIB;
/** Bytes proposed in one batch. */
const BATCH_BYTES = 32 * KIB;
const APPLYING_BYTES = 64 * KIB;
const options = { maxApplyingBytes: APPLYING_BYTES, catchUpEntries: 30, snapshotEntries: 20 };
/** Memory bound: cached log, applied but unsynced data (twice during a commit), data in flight. */
const BOUND_BYTES = CACHE_BYTES + 3 * FLUSH_BYTES + APPLYING_BYTES + 2 * BATCH_BYTES;

const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };

function putOp(key: string, bytes: number, fill: number): RequestOp {
  const value = new Uint8Array(bytes).fill(fill);
  return { kind: 'put', request: { key, value, ...flags } };
}

function accountedBytes({ cluster }: DurableMembers, id = 1): number {
  const driver = cluster.driver(id);
  const pendingBytes = driver.machine.durability!.pendingBytes;
  return cluster.log(id).cachedBytes + driver.load().inflightBytes + pendingBytes;
}

/** Proposes the transactions in batches, and returns samples of the accounted memory. */
function write(members: DurableMembers, txns: readonly RequestOp[][], txnBytes: number): number[] {
  const { cluster } = members;
  const samples: number[] = [];
  const batchSize = Math.max(1, Math.floor(BATCH_BYTES / txnBytes));
  for (let first = 0; first < txns.length; first += batchSize) {
    let pendingCount = 0;
    for (const success of txns.slice(first, first + batchSize)) {
      pendingCount++;
      const command = { kind: 'txn', request: { compare: [], success, failure: [] } } as const;
      cluster.driver(1).propose(command, (outcome) => {
        expect(outcome).toMatchObject({ result: { succeeded: true } });
        pendingCount--;
      });
    }
    samples.push(accountedBytes(members));
    while (pendingCount > 0) {
      cluster.runtime.advance(1);
      samples.push(accountedBytes(members));
    }
  }
  return samples;
}

function median(samples: readonly number[]): number {
  return [...samples].sort((a, b) => a - b)[samples.length >> 1]!;
}

function singleMember(): DurableMembers {
  const members = new DurableMembers([1], options, { cacheBytesMax: CACHE_BYTES });
  members.cluster.leader();
  return members;
}

function maxToMinRatio(medians: readonly number[]): number {
  return Math.max(...medians) / Math.min(...medians);
}

describe('the memory that a member tracks for its log and pending writes', () => {
  it('does not depend on the entry size for the same total bytes', () => {
    const medians = [1, 4, 16].map((kib) => {
      const members = singleMember();
      const txns = Array.from({ length: TOTAL_BYTES / (kib * KIB) }, (_, i) => [
        putOp(`k${i % 16}`, kib * KIB, i),
      ]);
      const samples = write(members, txns, kib * KIB);
      expect(Math.max(...samples)).toBeLessThanOrEqual(BOUND_BYTES);
      return median(samples.slice(samples.length >> 1));
    });
    expect(maxToMinRatio(medians)).toBeLessThan(1.5);
  });

  it('does not depend on how many transactions the same writes are split into', () => {
    const pipelines = 64;
    const states = [1, 4, 16, 64].map((parts) => {
      const members = singleMember();
      const txns: RequestOp[][] = [];
      const size = pipelines / parts;
      for (let tick = 0; tick < 16; tick++) {
        for (let part = 0; part < parts; part++) {
          txns.push(
            Array.from({ length: size }, (_, i) => {
              const pipeline = part * size + i;
              return putOp(`status/${pipeline}`, 512, tick * pipelines + pipeline);
            }),
          );
        }
      }
      const samples = write(members, txns, 512 * size);
      expect(Math.max(...samples)).toBeLessThanOrEqual(BOUND_BYTES);
      const { machine } = members.cluster.driver(1);
      const values = Array.from({ length: pipelines }, (_, i) => {
        const [kv] = machine.range({
          key: `status/${i}`,
          rangeEnd: '',
          revision: 0,
          limit: 0,
          countOnly: false,
          keysOnly: false,
          sortOrder: 'none',
          sortTarget: 'key',
          minModRevision: 0,
          maxModRevision: 0,
          minCreateRevision: 0,
          maxCreateRevision: 0,
        } as never).kvs;
        return [kv!.key, kv!.version, kv!.value[0]];
      });
      return { values, level: median(samples.slice(samples.length >> 1)) };
    });
    for (const { values } of states) expect(values).toEqual(states[0]!.values);
    // Every key has a distinct value.
    expect(new Set(states[0]!.values.map(([, , first]) => first)).size).toBe(pipelines);
    expect(maxToMinRatio(states.map(({ level }) => level))).toBeLessThan(1.5);
  });

  it('drops to the log cache plus one unsynced transaction when the load ends', () => {
    const members = singleMember();
    const txns = Array.from({ length: 64 }, (_, i) => [putOp(`k${i}`, 16 * KIB, i)]);
    write(members, txns, 16 * KIB);
    members.cluster.runtime.advance(1_000);
    const { proposalsPending, inflightBytes } = members.cluster.driver(1).load();
    expect([proposalsPending, inflightBytes]).toEqual([0, 0]);
    expect(accountedBytes(members)).toBeLessThanOrEqual(CACHE_BYTES + FLUSH_BYTES);
  });

  it('stays within its bound while the log is replayed after a restart', () => {
    const members = new DurableMembers([1], options, { cacheBytesMax: CACHE_BYTES });
    const { cluster } = members;
    cluster.leader();
    members.isStalled = true;
    for (let i = 0; i < 100; i++) {
      const success = [putOp(`k${i}`, 10 * KIB, i)];
      const command = { kind: 'txn', request: { compare: [], success, failure: [] } } as const;
      cluster.driver(1).propose(command, () => undefined);
    }
    cluster.runtime.advance(500);
    const { lastIndex } = cluster.driver(1).status();
    expect(lastIndex).toBeGreaterThan(100);
    cluster.stop(1);
    members.resume();
    cluster.start(1);
    const recoveredIndex = cluster.driver(1).machine.appliedIndex;
    // The log to replay is several times larger than the memory bound.
    expect((lastIndex - recoveredIndex) * 10 * KIB).toBeGreaterThan(2 * BOUND_BYTES);
    let peakBytes = 0;
    cluster.until(() => {
      peakBytes = Math.max(peakBytes, accountedBytes(members));
      return cluster.driver(1).machine.appliedIndex >= lastIndex;
    }, 'the replay');
    expect(peakBytes).toBeGreaterThan(0);
    expect(peakBytes).toBeLessThanOrEqual(BOUND_BYTES);
  });
});

describe('the Raft log on disk', () => {
  it('keeps the configured number of entries for lagging followers', () => {
    const members = singleMember();
    const { cluster } = members;
    const log = cluster.log(1);
    for (let i = 0; i < 200; i++) {
      cluster.put(1, `k${i % 7}`, new Uint8Array(KIB));
      const retained = log.lastIndex() - log.firstIndex() + 1;
      if (log.firstIndex() > 1) expect(retained).toBeGreaterThanOrEqual(options.catchUpEntries);
      expect(retained).toBeLessThanOrEqual(2 * (options.catchUpEntries + options.snapshotEntries));
    }
    expect(log.firstIndex()).toBeGreaterThan(100);
  });

  it('is compacted again as soon as a snapshot transfer completes', () => {
    const members = new DurableMembers([1, 2, 3], { snapshotEntries: 20, catchUpEntries: 5 });
    const { cluster } = members;
    const leader = cluster.leader();
    const follower = [1, 2, 3].find((id) => id !== leader)!;
    const fill = (count: number): void => {
      for (let i = 0; i < count; i++) cluster.put(leader, `k${i % 7}`, new Uint8Array(KIB));
    };
    cluster.stop(follower);
    fill(60);
    cluster.start(follower);
    const driver = cluster.driver(leader);
    cluster.until(() => driver.snapshotsTo(follower).sent === 1, 'a transfer');
    cluster.until(() => driver.node.progressOf(follower)!.matchIndex > 60, 'the follower');
    const { lastIndex } = driver.node;
    // This deadline is long before the leader would give up on a stalled transfer.
    const deadlineMs = cluster.runtime.nowMs() + 2_000;
    fill(60);
    expect(cluster.runtime.nowMs()).toBeLessThan(deadlineMs);
    expect(driver.node.firstIndex).toBeGreaterThan(lastIndex + 20);
  });

  it('is limited to the configured number of bytes, even with few entries', () => {
    const catchUpBytes = 300 * KIB;
    const snapshotBytes = 100 * KIB;
    const segmentBytesMax = 50 * KIB;
    const entryBytes = 21 * KIB;
    const sizesWith = (bound: number): { readonly least: number; readonly most: number } => {
      const few = { catchUpEntries: 1e6, snapshotEntries: 1e6, snapshotBytes, catchUpBytes: bound };
      const log = { cacheBytesMax: CACHE_BYTES, segmentBytesMax };
      const members = new DurableMembers([1], few, log);
      const { cluster } = members;
      cluster.leader();
      const sizes: number[] = [];
      for (let i = 0; i < 100; i++) {
        cluster.put(1, `k${i % 7}`, new Uint8Array(20 * KIB).fill(i));
        expect(cluster.log(1).cachedBytes).toBeLessThanOrEqual(CACHE_BYTES);
        if (i >= 50) sizes.push(cluster.log(1).bytes);
      }
      return { least: Math.min(...sizes), most: Math.max(...sizes) };
    };
    const { least, most } = sizesWith(catchUpBytes);
    // The log may stay up to one entry below the limit, since only whole entries are kept.
    expect(least).toBeGreaterThanOrEqual(catchUpBytes - entryBytes);
    // Allow for entries written since the last snapshot, and for partly compacted log segments.
    const slack = snapshotBytes + FLUSH_BYTES + 3 * segmentBytesMax;
    expect(most).toBeLessThanOrEqual(catchUpBytes + slack);
    // With only an entry limit, as in etcd, the whole log would still be there.
    expect(sizesWith(Infinity).most).toBeGreaterThan(2 * (catchUpBytes + slack));
  });

  it('is retained during a snapshot transfer only up to a byte limit', () => {
    const indexesAfterWrites = (snapshotHoldBytes: number): { first: number; held: number } => {
      const logOptions = { snapshotEntries: 20, catchUpEntries: 5, snapshotChunkBytes: 50 * KIB };
      const stallOptions = { snapshotStallMs: 1e9, snapshotHoldBytes };
      const members = new DurableMembers([1, 2, 3], { ...logOptions, ...stallOptions });
      const { cluster } = members;
      cluster.leader();
      cluster.stop(3);
      const leader = cluster.leader();
      const fill = (count: number): void => {
        for (let i = 0; i < count; i++) {
          cluster.put(leader, `k${i % 40}`, new Uint8Array(10 * KIB).fill(i));
        }
      };
      fill(50);
      cluster.start(3);
      cluster.until(() => cluster.driver(leader).snapshotsTo(3).sending, 'a transfer');
      cluster.isolatedIds.add(3);
      const held = cluster.driver(leader).node.lastIndex;
      fill(80);
      cluster.runtime.advance(1_000);
      expect(cluster.driver(leader).snapshotsTo(3).sending).toBe(true);
      return { first: cluster.driver(leader).node.firstIndex, held };
    };
    const withHighLimit = indexesAfterWrites(100 * 1024 * KIB);
    expect(withHighLimit.first).toBeLessThanOrEqual(withHighLimit.held + 1);
    const withLowLimit = indexesAfterWrites(200 * KIB);
    expect(withLowLimit.first).toBeGreaterThan(withLowLimit.held + 50);
  });
});
