/**
 * Checks that a member keeps no memory for finished requests, leases, watches and streams. The same
 * work is done twice, and only growth in the second pass counts: by then the member has allocated
 * its buffers, log tail and indexes.
 */
import { MIB } from '../../../../src/base/helpers/sizes';
import { violation, pass, inParallel, Unsupported, type Stage } from '../../../stage';
import { nthKey } from '../filling';
import { ignoredCompaction } from '../ignoredCompaction';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { Listener } from '../watches/listener';
import { gaugesOf } from './gauges';

const CONCURRENCY = 16;
/** Memory that has not been released after this long counts as leaked. */
const SETTLE_MS_DEFAULT = 15_000;
const ROUND_MS = 500;
const KINDS_OF_WORK = 4;
/** Number of operations of each kind in each of the test's two passes. */
const OPERATIONS_PER_KIND = 2_500;

/** Makes `count` puts, leases, watches and streams, and ends them. Returns the compact revision. */
async function work(stage: Stage, count: number): Promise<number> {
  const { client } = stage;
  const key = (i: number): string => nthKey('k', i % 100);
  await stage.write({ count, key, valueBytes: 100, concurrency: CONCURRENCY });
  const { revision } = stage.writer;
  await stage.retried(() => client.compact({ revision, physical: true }));
  await inParallel(count, CONCURRENCY, async () => {
    const { value } = await stage.retried(() => client.leaseGrant({ ttlSeconds: 600 }));
    await stage.retried(() => client.leaseRevoke(value.lease));
  });
  const shared = new Listener(stage);
  for (let id = 1; id <= count; id += 1) {
    shared.stream.create({ key: nthKey('k', id), watchId: BigInt(id) });
    shared.stream.cancel(BigInt(id));
  }
  await shared.mustReceive('canceled', count);
  shared.stream.close();
  await inParallel(count, CONCURRENCY, async (i) => {
    using listener = new Listener(stage);
    listener.request(1, () => ({ key: key(i) }));
    await listener.mustReceive('created');
  });
  return revision;
}

/** Memory use in bytes; `slack` is the allowed noise. */
export interface Memory {
  readonly bytes: number;
  readonly slack: number;
}

/** Estimates the live Go heap as half the next GC target; total memory would hide a leak. */
async function liveHeap(stage: Stage): Promise<Memory> {
  const nextGcBytes = (await gaugesOf(stage, 0)).get('go_memstats_next_gc_bytes');
  if (nextGcBytes !== undefined) return { bytes: nextGcBytes / 2, slack: 1.5 * MIB };
  throw new Unsupported('the store does not report the size of its live heap');
}

/** Returns the lowest memory use of an idle member, waiting as long as it keeps falling. */
async function settledMemory(
  memoryOf: () => Promise<Memory>,
  stage: Stage,
  allowedBytes: number,
  settleMs: number,
): Promise<Memory> {
  let lowest = await memoryOf();
  // Count rounds instead of time: it is their garbage that makes the member collect.
  for (let rounds = 0; lowest.bytes > allowedBytes && rounds * ROUND_MS < settleMs; rounds += 1) {
    // Send reads to create garbage: an idle member may not run its GC for minutes.
    await inParallel(200, CONCURRENCY, () => stage.client.range({ key: 'k', end: 'l' }));
    await stage.sleep(ROUND_MS);
    const current = await memoryOf();
    if (current.bytes < 0.98 * lowest.bytes) rounds = -1;
    if (current.bytes < lowest.bytes) lowest = current;
  }
  return lowest;
}

/** Builds the memory leak test, which runs `count` operations of each kind, twice. */
export function memoryLeakSituation(
  count = OPERATIONS_PER_KIND,
  settleMs = SETTLE_MS_DEFAULT,
  memoryOf = liveHeap,
): Situation {
  return {
    name: 'memory-after-much-work',
    promise: 'Finished requests, leases, watches and streams leave no memory behind',
    failureTitle: 'A member kept memory after its requests, leases, watches and streams had ended',
    category: 'resources',
    ...oneMemberAndClients,
    needs: ['ownStore', 'compaction'],
    // Keep few log entries, so that the in-memory log has stopped growing by the second pass.
    clusterOptions: { memberCount: 1, snapshotCount: 1_000, catchUpEntries: 1_000 },
    seconds: 60,
    run: async (stage) => {
      // Skip early if the store does not report its memory.
      await memoryOf(stage);
      await work(stage, count);
      const before = await memoryOf(stage);
      const compacted = await work(stage, count);
      const allowedBytes = before.bytes + before.slack;
      const { bytes } = await settledMemory(() => memoryOf(stage), stage, allowedBytes, settleMs);
      const format = (size: number): string => `${(size / MIB).toFixed(1)} MiB`;
      if (bytes > allowedBytes) {
        const ignored = await ignoredCompaction(stage, compacted);
        if (ignored !== undefined) return ignored;
        const actual = `${format(bytes)}, with no decrease for ${settleMs / 1_000} s`;
        return violation(actual, `${format(before.bytes)}, as after the first pass`);
      }
      return pass({ things: 2 * KINDS_OF_WORK * count });
    },
  };
}
