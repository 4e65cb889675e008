/**
 * The workload of Easegress, an API gateway: it writes the statistics of 1,000 pipelines every few
 * seconds, either merged into one key or split into transactions of 20 or 128 puts.
 *
 * If a store bounds its in-memory log by entry count, its memory grows with the entry size; the
 * report shows that prediction next to the measurement. Each key must also read back its own value:
 * the first version that split the writes gave all keys of a transaction the same value.
 */
import { defineCheck, findingKinds } from '../../../../models';
import { MEMORY_PER_BYTE, formatMib, type EntryWindow } from '../../../../models/memory';
import { passed, skipped, type CheckResult } from '../../../../reports';
import { MIB } from '../../../../src/base/helpers/sizes';
import { op } from '../../../../src/history';
import { checkGrowth, type MemoryGrowth } from '../../../stage/checks/memory';
import { inParallel, type Stage } from '../../../stage';
import { memoryAmounts, memoryBytesMax, inMemoryLogOf } from '../../../stage/memory';
import { decided, type LongTest, type Scenario } from '../../harness/scenario';

const PIPELINES = 1_000;
const STATUS_BYTES = 1_536;
const TICK_BYTES = PIPELINES * STATUS_BYTES;
/** The `snapshot-count` that Easegress configures, to save memory. */
const SNAPSHOT_COUNT = 5_000;
const TICKS_BETWEEN_COMPACTIONS = 60;
const SENDERS = 8;
const MERGED_KEY = '/status/objects';
const LABEL_LENGTH = 24;
const BASE_BYTES = 22 * MIB;
/** Assumed number of log entries in memory, for an etcd-like store of unknown version. */
const defaultWindow: EntryWindow = { least: 5_000, most: 5_000 + SNAPSHOT_COUNT };
/** The reference store's bound on its in-memory log, and the baseline memory of Node. */
const referenceModel = { logBytes: 64 * MIB, baseBytes: 110 * MIB };

/** Keys per transaction, or `merged` to store all pipelines' statistics in one key. */
type Variant = number | 'merged';

export const easegress: Scenario = {
  name: 'easegress',
  promise: 'Memory stays bounded and data intact under the write load of Easegress, an API gateway',
  memberMiB: 2314,
  tests: (['merged', 20, 128] as const).map(testForVariant),
};

function keyOf(pipeline: number): string {
  return `${MERGED_KEY}/pipeline-${pipeline}/member-1`;
}

/** Returns the number of log entries for one update of all pipelines. */
function entriesPerTick(variant: Variant): number {
  return variant === 'merged' ? 1 : Math.ceil(PIPELINES / variant);
}

/** Updates all pipelines. A status has its pipeline and its tick, and then random characters. */
function writeTick({ client, writer }: Stage, variant: Variant, tick: number): Promise<void> {
  const statuses = Array.from(
    { length: PIPELINES },
    (_, i) => `${i}@${tick};`.padEnd(LABEL_LENGTH) + writer.value(STATUS_BYTES - LABEL_LENGTH),
  );
  if (variant === 'merged') {
    const put = { key: MERGED_KEY, value: statuses.join('') };
    return writer.send(TICK_BYTES, (endpoint) => client.put(put, { endpoint }));
  }
  const puts = statuses.map((status, i) => op.put(keyOf(i), status));
  return inParallel(entriesPerTick(variant), SENDERS, (txn) => {
    const success = puts.slice(txn * variant, (txn + 1) * variant);
    const bytes = success.length * STATUS_BYTES;
    return writer.send(bytes, (endpoint) => client.txn({ success }, { endpoint }));
  });
}

function testForVariant(variant: Variant): LongTest {
  return {
    name: variant === 'merged' ? 'easegress-merged' : `easegress-split-${variant}`,
    promise: `${describe(variant)}: memory is bounded, and each key has its own value`,
    needs: ['ownStore'],
    clusterOptions: { memberCount: 1, snapshotCount: SNAPSHOT_COUNT },
    seconds: 80,
    run: async (stage, { isShort }) => {
      const { bytes, warmUp } = memoryAmounts[isShort ? 'short' : 'full'];
      const ticks = Math.ceil(bytes / TICK_BYTES);
      const window = await inMemoryLogOf(stage, stage.names[0]!, SNAPSHOT_COUNT);
      for (let tick = 1; ; tick += 1) {
        await writeTick(stage, variant, tick);
        if (tick % (isShort ? 6 : 12) === 0) {
          stage.writer.sample();
          stage.progress(`tick ${tick} of ${tick > ticks ? 2 * ticks : ticks}`);
        }
        if (tick % TICKS_BETWEEN_COMPACTIONS === 0) await stage.writer.compact();
        if (tick % ticks !== 0) continue;
        const memory = checkMemory(stage, variant, { window, ...warmUp });
        // Writing twice as much shows whether the growth levels off.
        if (memory.verdict === 'unknown' && tick === ticks) continue;
        return [memory, await readBack(stage, variant, tick)];
      }
    },
  };
}

function checkMemory(
  stage: Stage,
  variant: Variant,
  known: Pick<MemoryGrowth, 'window' | 'warmUpBytes'>,
): CheckResult {
  const { writer, names, isReference } = stage;
  const curve = writer.curve(names[0]!);
  const peakBytes = writer.peakBytes(names[0]!);
  const check = defineCheck({
    ...findingKinds.memory,
    id: 'memory',
    title: `${describe(variant)}: memory is bounded, however much is written`,
    evidence: 'every',
  });
  if (curve.length === 0) return skipped(check, 'the memory of the member cannot be measured');
  const entryBytes = TICK_BYTES / entriesPerTick(variant);
  const levelMaxBytes = memoryBytesMax(stage);
  const growth = checkGrowth({ curve, peakBytes, entryBytes, levelMaxBytes, ...known });
  const keptEntries = Math.min(writer.writes, (known.window ?? defaultWindow).most);
  const predicted = isReference
    ? referenceModel.baseBytes + referenceModel.logBytes
    : BASE_BYTES + MEMORY_PER_BYTE * keptEntries * entryBytes;
  const counts = {
    'MiB written': Math.round(writer.writtenBytes / MIB),
    'MiB predicted': Math.round(predicted / MIB),
    'MiB measured': Math.round(peakBytes / MIB),
  };
  if (growth.verdict === 'ok') return passed(check, { counts });
  const sizes = `predicted at most ${formatMib(predicted)}, measured ${formatMib(peakBytes)}`;
  const observed = `${growth.reason}; ${sizes}`;
  return decided(
    check,
    { counts },
    growth.verdict === 'fail' && { observed, ...growth.cause },
    observed,
  );
}

async function readBack({ client }: Stage, variant: Variant, tick: number): Promise<CheckResult> {
  const check = defineCheck({
    id: 'own-value',
    title: `${describe(variant)}: each key reads back its own value`,
    failureTitle: 'A key did not return the value that was last written to it',
    category: 'data',
    evidence: { pipelines: 1 },
  });
  const merged = variant === 'merged' && (await client.range({ key: MERGED_KEY }));
  const [lines, errors]: [string[], string[]] = [[], []];
  for (let i = 0; i < PIPELINES; i += 1) {
    const read = merged || (await client.range({ key: keyOf(i) }));
    if (read.type !== 'ok') {
      errors.push(`not all reads succeeded: ${read.error}`);
      continue;
    }
    const value = read.value.kvs[0]?.value;
    const status = merged ? value?.slice(i * STATUS_BYTES, (i + 1) * STATUS_BYTES) : value;
    const got = status?.slice(0, LABEL_LENGTH).trim() ?? 'nothing';
    const wanted = `${i}@${tick};`;
    if (got !== wanted || status?.length !== STATUS_BYTES)
      lines.push(`pipeline ${i}: ${got} instead of ${wanted}`);
  }
  const counts = { pipelines: PIPELINES - errors.length };
  const observed = `${lines.length} of ${counts.pipelines} pipelines read back a wrong value`;
  return decided(check, { counts }, lines.length > 0 && { observed, lines }, errors[0]);
}

function describe(variant: Variant): string {
  return variant === 'merged'
    ? 'Statistics merged into one key'
    : `Statistics split, ${variant} keys per transaction`;
}
