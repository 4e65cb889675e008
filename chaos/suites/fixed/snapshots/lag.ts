/**
 * A follower falls behind, then catches up from the log or by snapshot, depending on its lag. The
 * cluster is idle before the fault, so the follower's last index is known; the others' compacted
 * indexes are read when it returns. `lagRules` predicts the outcome from these. At the end all
 * members must have the same data at every revision.
 */
import { defineCheck } from '../../../../models';
import { formatMib } from '../../../../models/memory';
import { skipped, type CheckResult } from '../../../../reports';
import { faults } from '../../../cluster/faults/faults';
import type { Stage } from '../../../stage';
import { compactedIndex } from '../../../stage/gauges/logWindow';
import { snapshotsInstalled } from '../../../stage/gauges/snapshotLog';
import { memoryBytesMax } from '../../../stage/memory';
import { checkSameState } from '../../../stage/sameState';
import { unsupportedReason } from '../../../cluster/targets/target';
import { waitFor } from '../../../time/wait';
import { scenarioOf, decided } from '../../harness/scenario';
import { needsThreeMembers } from '../../harness/situation';
import { untilSeen, openReader, type EventReader } from '../watches/eventReader';
import {
  checkAsPredicted,
  checkBySnapshot,
  predict,
  checkRecovered,
  stepsOf,
  checkFollowerWatches,
  checkLogWindow,
  type LagOutcome,
  type LagStep,
} from './lagRules';

const VALUE_BYTES = 512;
const RECOVER_LIMIT_MS = 60_000;
/** A follower that is only slow is unlikely to be ready within this time after a further write. */
const AFTER_WRITE_MS = 5_000;
const IDLE_LIMIT_MS = 20_000;
const WATCH_LIMIT_MS = 60_000;
/** Writes between two checks of whether the follower's last entry has been compacted. */
const WRITES_PER_POLL = 50;
/** Give up if the leader retains this many entries; a snapshot only delays log compaction. */
const RETAINED_ENTRIES_MAX = 40_000;

const shortWindow = { snapshotCount: 200, catchUpEntries: 400 };

export const lag = scenarioOf({
  name: 'lag',
  promise: 'A follower that fell behind catches up, from the log or by a snapshot',
  needs: ['ownStore', 'leader'],
  skipReason: needsThreeMembers,
  clusterOptions: shortWindow,
  seconds: 240,
  healLimitMs: RECOVER_LIMIT_MS,
  run: async (stage, { isShort }) => {
    const { capabilities, missing } = stage.target;
    // etcd keeps 5,000 entries, regardless of its settings.
    const window = { entries: stage.isReference ? 400 : 5_000, snapshotInterval: 200 };
    const steps = stepsOf(window, isShort);
    const supported = steps.filter(({ cause }) => capabilities.has(cause));
    const outcomes: LagOutcome[] = [];
    await write(stage, window.snapshotInterval + 50);
    for (const [i, step] of supported.entries()) {
      const { cause, distance } = step;
      const extent = distance === 'forgotten' ? 'until compaction' : `for ${distance} writes`;
      stage.progress(`${i + 1} of ${supported.length}, ${cause} ${extent}`);
      outcomes.push(await fallBehind(stage, step));
    }
    const skippedChecks = [...new Set(steps.map(({ cause }) => cause))]
      .filter((cause) => !capabilities.has(cause))
      .map((cause) => {
        const reason = `the target cannot ${cause}: ${missing?.get(cause) ?? 'not possible'}`;
        return skipped({ id: `lag-${cause}`, title: `Lag by ${cause}` }, reason);
      });
    return [
      checkRecovered(outcomes, RECOVER_LIMIT_MS),
      checkAsPredicted(outcomes),
      checkLogWindow(outcomes, window),
      checkFollowerWatches(outcomes),
      await checkSameState(stage),
      checkMemoryBound(stage),
      ...skippedChecks,
    ];
  },
});

/** One follower lags past the catch-up window while writes go on, for `verify --quick`. */
export const quickLag = scenarioOf({
  ...lag.tests[0]!,
  promise: 'A follower that lags past the catch-up window recovers from a snapshot',
  skipReason: (target) => unsupportedReason(['kill'], target) ?? needsThreeMembers(target),
  clusterOptions: { ...shortWindow, partitions: false },
  seconds: 15,
  run: async (stage) => {
    await write(stage, WRITES_PER_POLL);
    const outcome = await fallBehind(stage, { cause: 'kill', distance: 'forgotten' });
    const recovered = checkRecovered([outcome], RECOVER_LIMIT_MS);
    if (recovered.verdict !== 'ok') return [recovered];
    const stateChecks = [await checkSameState(stage), checkMemoryBound(stage)];
    return [recovered, checkBySnapshot(outcome), ...stateChecks];
  },
});

function write(stage: Stage, count: number): Promise<void> {
  const key = (i: number): string => `k${i % 100}`;
  return stage.write({ count, key, valueBytes: VALUE_BYTES, concurrency: 32 });
}

async function fallBehind(stage: Stage, step: LagStep): Promise<LagOutcome> {
  const { cluster } = stage;
  await stage.untilHealed();
  const leader = await stage.leader();
  const follower = stage.names.find((name) => name !== leader)!;
  const others = stage.names.filter((name) => name !== follower);
  const compacted = () => Promise.all(others.map((name) => compactedIndex(cluster, name)));
  const matched = await untilIdle(stage);
  const installedBefore = snapshotsInstalled(cluster, follower);
  const watch = { name: `the watch at ${follower}`, member: follower, key: 'k', end: 'l' };
  using reader = step.cause === 'kill' ? undefined : await openReader(stage, watch);
  const { revision } = stage.writer;
  const isReset = step.cause === 'partition' && cluster.capabilities.has('reset');
  const keepsConnections = step.cause !== 'kill' && !isReset;
  let caughtUp = false;
  let hasWaitedForWrite = false;
  const fault = {
    ...faults[step.cause]({ member: follower }),
    name: `${step.cause}, lag ${step.distance}`,
    // Record a follower that does not catch up as a failure, instead of ending the test.
    verifyHealed: async () => {
      caughtUp = await catchUp(stage, follower, RECOVER_LIMIT_MS);
      if (caughtUp) return;
      await stage.write({ count: 1, key: () => 'k0', valueBytes: VALUE_BYTES, members: others });
      hasWaitedForWrite = await catchUp(stage, follower, AFTER_WRITE_MS);
    },
  };
  const { missed, before, healMs } = await stage.during(fault, async () => {
    if (step.distance === 'forgotten') await writeUntilCompacted(stage, leader, matched);
    else await write(stage, step.distance);
    const index = Number((await cluster.status(leader, IDLE_LIMIT_MS)).raftIndex);
    if (isReset) await cluster.breakConnections(follower);
    return { missed: index - matched, before: await compacted(), healMs: performance.now() };
  });
  const recoveredMs = caughtUp ? performance.now() - healMs : undefined;
  stage.writer.sample();
  // If the leader has changed, any other member may have sent the entries.
  const isSameLeader = (await cluster.leader()) === leader;
  // Newer etcd stops logging the compacted index after sending a snapshot; assume it grew.
  const after = (await compacted()).map((index) => index ?? Infinity);
  const logStarts = others.flatMap((name, i) =>
    isSameLeader && name !== leader ? [] : [before[i], after[i]],
  );
  const installed = snapshotsInstalled(cluster, follower);
  const hasCounts = installedBefore !== undefined && installed !== undefined;
  const seen = !hasCounts ? 'unknown' : installed > installedBefore ? 'snapshot' : 'log';
  const expected = predict(keepsConnections, matched, logStarts);
  const watched = reader && (await watchProblems(stage, reader, stage.writer.revision - revision));
  const recovery = { recoveredMs, hasWaitedForWrite };
  return { ...step, lag: missed, expected, seen, ...recovery, watchErrors: watched };
}

/**
 * Waits for a watch to deliver `count` events, and returns its problems. Returns undefined if the
 * watch was disconnected, which is expected when a member stalls for long.
 */
async function watchProblems(
  { signal }: Stage,
  reader: EventReader,
  count: number,
): Promise<readonly string[] | undefined> {
  const waitProblem = await untilSeen([reader], count, WATCH_LIMIT_MS, signal);
  const isConclusive = waitProblem === undefined && reader.interrupted === undefined;
  return isConclusive ? reader.problemsFor(count) : undefined;
}

/** Waits until all members have the same last log index, and returns that index. */
function untilIdle({ cluster, names, signal }: Stage): Promise<number> {
  const commonIndex = async (): Promise<number | undefined> => {
    const statuses = await Promise.all(names.map((name) => cluster.status(name)));
    const indexes = statuses.map(({ raftIndex }) => Number(raftIndex));
    return new Set(indexes).size === 1 ? indexes[0] : undefined;
  };
  const what = 'all members to have all entries';
  return waitFor(commonIndex, { what, limitMs: IDLE_LIMIT_MS, signal });
}

/** Writes until the leader has compacted past index `matched`, or 6,000 entries if unknown. */
async function writeUntilCompacted(stage: Stage, leader: string, matched: number): Promise<void> {
  for (let written = 0; written < RETAINED_ENTRIES_MAX; written += WRITES_PER_POLL) {
    await write(stage, WRITES_PER_POLL);
    const compacted = await compactedIndex(stage.cluster, leader);
    if (compacted === undefined ? written > 6_000 : compacted > matched) return;
  }
  throw new Error(`${leader} keeps more than ${RETAINED_ENTRIES_MAX} entries`);
}

/** Waits for the follower to serve the last write, and returns whether it did so in time. */
function catchUp(stage: Stage, follower: string, limitMs: number): Promise<boolean> {
  const options = { endpoint: stage.names.indexOf(follower), timeoutMs: 2_000 };
  stage.client.reconnect(options.endpoint);
  return stage.becomesTrue(limitMs, async () => {
    // Use a serializable read, which needs no leader. The Status RPC is stale after a snapshot.
    const read = await stage.client.range({ key: 'k0', serializable: true }, options);
    return read.type === 'ok' && read.revision >= stage.writer.revision;
  });
}

function checkMemoryBound(stage: Stage): CheckResult {
  const peaks = stage.names.map((name) => stage.writer.peakBytes(name));
  const peak = Math.max(...peaks);
  const bytesMax = memoryBytesMax(stage);
  const check = defineCheck({
    id: 'memory-while-lagging',
    title: `No member uses more than ${formatMib(bytesMax)} while a follower lags`,
    failureTitle: `A member used more than ${formatMib(bytesMax)} while a follower lagged`,
    category: 'resources',
    evidence: { 'MiB at most': 1 },
  });
  if (peak === 0) return skipped(check, 'the memory of the members cannot be measured');
  const evidence = { counts: { 'MiB at most': Math.round(peak / 2 ** 20) } };
  const observed = `${stage.names[peaks.indexOf(peak)]} used ${formatMib(peak)}`;
  return decided(check, evidence, peak > bytesMax && { observed, trigger: 'fault' });
}
