/**
 * Bounded memory: while large values are overwritten, no member's anonymous memory may grow with
 * the bytes written or exceed its cap, and small and large entries must cost about the same.
 */
import { defineCheck, findingKinds, findingOf } from '../../../../models';
import { judgeEntrySize, formatMib, type MemorySample } from '../../../../models/memory';
import { failed, inconclusive, passed, skipped } from '../../../../reports';
import { logCause, MEMORY_UNMEASURABLE_REASON, sizeOfMemory } from '../../../stage/checks/memory';
import type { Stage } from '../../../stage';
import { inMemoryLogOf } from '../../../stage/memory';
import { scenarioOf, type LongTest, type Scenario } from '../../harness/scenario';
import { leakTest } from '../../leaks/tests';
import { MIB } from '../../../../src/base/helpers/sizes';

const SNAPSHOT_COUNT = 100;
/** Allowed ratio of memory use between entry sizes; larger for third-party stores. */
const ratioLimits = { reference: 1.5, other: 4 };

const growthTest: LongTest = {
  name: 'memory',
  promise: 'Memory use does not grow with the amount of data written',
  needs: ['ownStore'],
  clusterOptions: ({ isShort }) => ({ memberCount: isShort ? 1 : 3 }),
  seconds: 180,
  run: (stage, { isShort }) => stage.boundedMemory({ isShort }),
};

const entrySizeCheck = defineCheck({
  ...findingKinds.memory,
  id: 'entry-size',
  title: 'The same amount of data uses about the same memory in small and in large entries',
  failureTitle: 'The memory used for the same amount of data depended on the entry size',
  evidence: { 'MiB each': 1 },
});

const sizeTest: LongTest = {
  name: 'memory-large',
  promise: entrySizeCheck.title,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1, snapshotCount: SNAPSHOT_COUNT },
  seconds: 60,
  run: async (stage, { isShort, startCluster }) => {
    const bytes = (isShort ? 32 : 128) * MIB;
    const window = await inMemoryLogOf(stage, stage.names[0]!, SNAPSHOT_COUNT);
    const large = await measureMemoryCurve(stage, bytes, MIB);
    if (large.length === 0) return [skipped(entrySizeCheck, MEMORY_UNMEASURABLE_REASON)];
    const peakBytes = stage.writer.peakBytes(stage.names[0]!);
    await stage.close();
    const small = await measureMemoryCurve(await startCluster('memory-small'), bytes, 4 * 1024);
    const ratioMax = stage.isReference ? ratioLimits.reference : ratioLimits.other;
    const { verdict, because } = judgeEntrySize(small, large, { ratioMax });
    const evidence = { counts: { 'MiB each': bytes / MIB } };
    if (verdict === 'ok') return [{ ...passed(entrySizeCheck, evidence), reason: because }];
    if (verdict === 'unknown') return [inconclusive(entrySizeCheck, evidence, because)];
    const cause = logCause(window, { entries: bytes / MIB, entryBytes: MIB, peakBytes });
    const size = sizeOfMemory(peakBytes, bytes);
    const finding = findingOf(entrySizeCheck, { observed: because, size, ...cause });
    return [failed(entrySizeCheck, evidence, finding)];
  },
};

async function measureMemoryCurve(
  stage: Stage,
  bytes: number,
  valueBytes: number,
): Promise<readonly MemorySample[]> {
  stage.progress(`writing ${formatMib(bytes)} in entries of ${valueBytes} bytes`);
  const intervals = { sampleBytes: bytes / 32, compactBytes: bytes / 4 };
  await stage.write({ count: bytes / valueBytes, valueBytes, concurrency: 16, ...intervals });
  return stage.writer.curve(stage.names[0]!);
}

/** The growth test in its short form, for `verify --quick`. */
export const quickMemory: Scenario = scenarioOf({
  ...growthTest,
  clusterOptions: { memberCount: 1 },
  seconds: 20,
  run: (stage) => stage.boundedMemory({ isShort: true }),
});

export const memoryScenario: Scenario = {
  ...scenarioOf(growthTest, sizeTest, leakTest),
  memberMiB: 2545,
};
