/**
 * Checks that a member keeps no memory for finished requests, leases, watches and streams. The same
 * work is done twice, and only growth in the second pass counts: by then the member has allocated
 * its buffers, log tail and indexes.
 */
import { violation, pass, inParallel, Undecided, Unsupported, type Stage } from '../../stage';
import { nthKey } from '../filling';
import { ignoredCompaction } from '../ignoredCompaction';
import type { Situation } from '../situation';
import { Listener } from '../watches/listener';
import { withAftermathChecks } from './aftermath';
import { gaugesOf } from './gauges';
import { MIB } from '../../../src/basics/sizes';

const CONCURRENCY = 16;
/** Memory that has not been released after this long counts as leaked. */
const SETTLE_MS_DEFAULT = 15_000;
const ROUND_MS = 500;
const WAIT_LIMIT_MS = 120_000;
/** Number of operations of each kind in each of the test's two passes. */
const OPERATIONS_PER_KIND = 2_500;

/** One kind of load. If it compacts the store, it returns the compacted revision. */
type LoadGenerator = (stage: Stage, count: number) => Promise<number | void>;

const loads: Readonly<Record<string, LoadGenerator>> = {
  requests: async (stage, count) => {
    const { client } = stage;
    let revision = 0;
    await inParallel(count, CONCURRENCY, async (i) => {
      const put = { key: nthKey('k', i % 100), value: 'x'.repeat(100) };
      revision = Math.max(revision, (await stage.retried(() => client.put(put))).revision);
    });
    await stage.retried(() => client.compact({ revision, physical: true }));
    return revision;
  },
  leases: (stage, count) =>
    inParallel(count, CONCURRENCY, async () => {
      const { client } = stage;
      const { value } = await stage.retried(() => client.leaseGrant({ ttlSeconds: 600 }));
      await stage.retried(() => client.leaseRevoke(value.lease));
    }),
  watches: async (stage, count) => {
    using listener = new Listener(stage);
    for (let id = 1; id <= count; id += 1) {
      listener.stream.create({ key: nthKey('k', id), watchId: BigInt(id) });
      listener.stream.cancel(BigInt(id));
    }
    const areCanceled = (): boolean => listener.of('canceled').length >= count;
    if (!(await listener.until(areCanceled, WAIT_LIMIT_MS))) {
      throw new Undecided(`the watches were not canceled within ${WAIT_LIMIT_MS / 1_000} s`);
    }
  },
  streams: (stage, count) =>
    inParallel(count, CONCURRENCY, async (i) => {
      using listener = new Listener(stage);
      if (!(await listener.create(1, { key: nthKey('k', i % 100) }, WAIT_LIMIT_MS))) {
        throw new Undecided(`a watch was not created within ${WAIT_LIMIT_MS / 1_000} s`);
      }
    }),
};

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
  count: number,
  settleMs = SETTLE_MS_DEFAULT,
  memoryOf = liveHeap,
): Situation {
  return {
    name: 'memory-after-much-work',
    promise: 'Finished requests, leases, watches and streams leave no memory behind',
    failureTitle: 'A member kept memory after its requests, leases, watches and streams had ended',
    category: 'resources',
    trigger: 'client',
    isSentByKubernetes: true,
    needs: ['ownStore', 'compaction'],
    // Keep few log entries, so that the in-memory log has stopped growing by the second pass.
    clusterOptions: { memberCount: 1, snapshotCount: 1_000, catchUpEntries: 1_000 },
    seconds: 60,
    run: async (stage) => {
      let compacted = 0;
      const work = async (): Promise<void> => {
        for (const run of Object.values(loads)) compacted = (await run(stage, count)) ?? compacted;
      };
      // Skip early if the store does not report its memory.
      await memoryOf(stage);
      await work();
      const before = await memoryOf(stage);
      await work();
      const allowedBytes = before.bytes + before.slack;
      const { bytes } = await settledMemory(() => memoryOf(stage), stage, allowedBytes, settleMs);
      const format = (size: number): string => `${(size / MIB).toFixed(1)} MiB`;
      if (bytes > allowedBytes) {
        const ignored = await ignoredCompaction(stage, compacted);
        if (ignored !== undefined) return ignored;
        const actual = `${format(bytes)}, with no decrease for ${settleMs / 1_000} s`;
        return violation(actual, `${format(before.bytes)}, as after the first pass`);
      }
      return pass({ things: 2 * count * Object.keys(loads).length });
    },
  };
}

export const memorySituations: readonly Situation[] = [
  withAftermathChecks(memoryLeakSituation(OPERATIONS_PER_KIND)),
];
