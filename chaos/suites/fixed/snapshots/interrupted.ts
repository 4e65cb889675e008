/**
 * A snapshot transfer is interrupted: its receiver is paused, killed or partitioned while clients
 * keep writing. The cluster must converge without a snapshot loop, and a stalled receiver must not
 * grow the leader's memory.
 *
 * Every etcd version so far fails the last check: it stops compacting its in-memory log while a
 * snapshot is in flight. The leader is compared with a healthy follower, which normally keeps as
 * many log entries, so that only the cost of the stalled receiver remains.
 */
import { defineCheck, findingKinds, findingOf } from '../../../../models';
import { judgeMemory, formatMib, type MemorySample } from '../../../../models/memory';
import { failed, inconclusive, passed, skipped, type CheckResult } from '../../../../reports';
import { MIB } from '../../../../src/base/helpers/sizes';
import { faults } from '../../../cluster/faults/faults';
import { dataFiles } from '../../../cluster/faults/fileDamage';
import { inOrder, healLinks } from '../../../cluster/faults/healing';
import type { Stage } from '../../../stage';
import { snapshotsInstalled } from '../../../stage/gauges/snapshotLog';
import { checkSameState } from '../../../stage/sameState';
import { unsupportedReason } from '../../../cluster/targets/target';
import { scenarioOf, decided } from '../../harness/scenario';
import { isLogCall } from '../durability/phases';

const VALUE_BYTES = 64 * 1024;
/** Number of keys; enough that a snapshot takes a while to send. */
const KEY_COUNT = 2_000;
/** In a store whose log we cannot read, a transfer is under way once a new file has this size. */
const intoTheSnapshot = { bytes: 4 * MIB, limitMs: 30_000 };
/** Bytes to write while the receiver is stalled; far more than needed to expose log growth. */
const stalledBytes = { full: 512 * MIB, short: 224 * MIB };
/** Space quota; large, since a stalled snapshot makes etcd keep all overwritten data on disk. */
const QUOTA_BYTES = 8 * 1024 * MIB;
/** Time to resend the whole state on a busy machine, assuming 1 MiB per second. */
const RECOVERY_LIMIT_MS = 180_000;
/** Snapshots allowed per interruption; more would indicate a loop. */
const SNAPSHOTS_MAX = 2;

const interruptions = ['kill', 'partition', 'pause'] as const;
type Interruption = (typeof interruptions)[number];

const CHECK_TITLE =
  'A follower recovers from an interrupted snapshot, and leader memory stays bounded';

export const snapshot = scenarioOf({
  name: 'snapshot',
  promise: CHECK_TITLE,
  needs: ['ownStore', 'leader'],
  clusterOptions: { snapshotCount: 100, catchUpEntries: 200, quotaBytes: QUOTA_BYTES },
  seconds: 240,
  healLimitMs: RECOVERY_LIMIT_MS,
  run: async (stage, { isShort }) => {
    const skipReason = unsupportedReason(interruptions, stage.target);
    if (skipReason !== undefined) {
      return [skipped({ id: 'interrupted-snapshot', title: CHECK_TITLE }, skipReason)];
    }
    await stage.write({ count: KEY_COUNT, valueBytes: VALUE_BYTES, key, compactBytes: 64 * MIB });
    const results: CheckResult[] = [];
    for (const fault of interruptions) {
      stage.progress(`interrupted by ${fault}`);
      results.push(...(await interrupt(stage, fault, stalledBytes[isShort ? 'short' : 'full'])));
    }
    return [...results, await checkSameState(stage)];
  },
});

function key(i: number): string {
  return `k${i % KEY_COUNT}`;
}

async function interrupt(
  stage: Stage,
  kind: Interruption,
  bytesMax: number,
): Promise<readonly CheckResult[]> {
  const { cluster } = stage;
  await stage.untilHealed();
  const leader = await stage.leader();
  const [follower, healthy] = stage.names.filter((name) => name !== leader) as [string, string];
  const retained = stage.isReference ? 200 : 5_000;
  const countBefore = snapshotsInstalled(cluster, follower);
  await cluster.kill(follower);
  await stage.write({ count: retained + 300, valueBytes: VALUE_BYTES, key });
  const isProven = await startUntilReceiving(stage, follower);
  if (!isProven)
    stage.notes.push(`There is no proof that "${kind}" hit the transfer of a snapshot.`);
  const wasInFlight = snapshotsInstalled(cluster, follower) === countBefore;
  const excess: MemorySample[] = [];
  const fault = faults[kind]({ member: follower });
  const name = `${kind} receiver of a snapshot`;
  const heal = inOrder((...args) => fault.heal(...args), healLinks);
  await stage.during({ ...fault, name, heal }, async () => {
    const startBytes = stage.writer.writtenBytes;
    const bytes = kind === 'pause' ? bytesMax : bytesMax / 8;
    while (stage.writer.writtenBytes - startBytes < bytes) {
      await stage.write({ count: 128, valueBytes: VALUE_BYTES, key, compactBytes: 64 * MIB });
      const [leaderSample, peerSample] = [leader, healthy].map((m) => stage.writer.curve(m).at(-1));
      if (!leaderSample || !peerSample) continue;
      const anonBytes = leaderSample.anonBytes - peerSample.anonBytes;
      excess.push({ writtenBytes: leaderSample.writtenBytes - startBytes, anonBytes });
    }
  });
  const converged = await converges(stage, follower, kind, wasInFlight);
  const countAfter = snapshotsInstalled(cluster, follower);
  const count = countAfter === undefined ? 0 : countAfter - (countBefore ?? 0);
  return [
    converged,
    checkNoLoop(kind, count),
    ...(kind === 'pause' ? [checkLeaderMemory(excess, wasInFlight)] : []),
  ];
}

/** Starts a follower, and returns whether a part of its snapshot was seen to arrive. */
async function startUntilReceiving(stage: Stage, follower: string): Promise<boolean> {
  const { cluster, absences } = stage;
  const { bytes, limitMs } = intoTheSnapshot;
  if (!cluster.capabilities.has('files')) return absences.startUntilReceiving(follower, limitMs);
  const directory = cluster.dataDirectory!(follower);
  const before = await dataFiles(directory);
  const isSnapshot = (file: string): boolean => !before.includes(file) && !isLogCall({ file });
  const isArriving = async () => (await dataFiles(directory, bytes)).some(isSnapshot);
  return absences.startUntilReceiving(follower, limitMs, isArriving);
}

async function converges(
  stage: Stage,
  follower: string,
  kind: Interruption,
  wasInFlight: boolean,
): Promise<CheckResult> {
  const check = defineCheck({
    ...findingKinds.diverged,
    id: `converges-${kind}`,
    title: `A follower recovers when "${kind}" interrupts its snapshot`,
    evidence: { faults: 1 },
  });
  const startMs = performance.now();
  const stateCheck = await checkSameState(stage, RECOVERY_LIMIT_MS);
  const seconds = (performance.now() - startMs) / 1_000;
  const evidence = { faults: 1, seconds };
  if (stateCheck.verdict === 'fail') {
    const fault = { name: `${kind} (${follower})`, isActive: false };
    const finding = { ...stateCheck.finding, fault, trigger: 'fault' } as const;
    return failed(check, evidence, finding, stateCheck.counterexample);
  }
  if (wasInFlight) return passed(check, evidence);
  return inconclusive(check, evidence, 'the snapshot was installed before the fault was injected');
}

function checkNoLoop(kind: Interruption, count: number): CheckResult {
  const check = defineCheck({
    id: `no-cycle-${kind}`,
    kind: 'snapshot-cycle',
    title: `After "${kind}" no more than ${SNAPSHOTS_MAX} snapshots are needed`,
    failureTitle:
      `A follower needed more than ${SNAPSHOTS_MAX} ` + `snapshots after one was interrupted`,
    category: 'resources',
    evidence: { snapshots: 1 },
  });
  const counts = { snapshots: count };
  const observed = `${count} snapshots were installed after "${kind}"`;
  return decided(
    check,
    { counts },
    count > SNAPSHOTS_MAX && { observed, counts, trigger: 'fault' },
  );
}

const stalledReceiver = defineCheck({
  id: 'stalled-receiver-costs-nothing',
  title:
    'A receiver that stalls in the middle of a snapshot does not grow the memory of the leader',
  failureTitle: 'The memory of the leader grew while the receiver of a snapshot was stalled',
  category: 'resources',
  evidence: { samples: 1 },
});

function checkLeaderMemory(excess: readonly MemorySample[], wasInFlight: boolean): CheckResult {
  const check = stalledReceiver;
  if (excess.length === 0) return skipped(check, 'the memory of the members cannot be measured');
  const growth = judgeMemory(excess, { warmUpBytes: 0, levelMaxBytes: 256 * MIB });
  const peak = Math.max(...excess.map(({ anonBytes }) => anonBytes));
  const counts = { samples: excess.length, 'MiB more than a follower': Math.round(peak / MIB) };
  if (!wasInFlight) return inconclusive(check, { counts }, 'the snapshot completed too early');
  if (growth.verdict === 'ok') return passed(check, { counts });
  const observed = `${growth.because}; at most ${formatMib(peak)} more than a healthy follower`;
  if (growth.verdict === 'unknown') return inconclusive(check, { counts }, observed);
  return failed(check, { counts }, findingOf(check, { observed, trigger: 'fault' }));
}
