/**
 * Writes a random log, then truncates a segment, flips a bit or misdirects a write. Recovery must
 * either reject the log and report where it is corrupt, or return an earlier state of the log that
 * includes everything that a later record proves was synced.
 */
import fc from 'fast-check';
import { CorruptionError } from '../../src/reference/storage/errors';
import { LogStore, type LogWork } from '../../src/reference/storage/logStore';
import { RECORD_HEADER_BYTES } from '../../src/reference/storage/record';
import { assertTrue } from '../checks/assertions';
import { choice, listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import {
  contentOf,
  describeLog,
  filledEntry,
  modelAppend,
  modelLast,
  type ModelLog,
} from './logModel';
import { diskSeeds, TestDisk } from './testDisk';

const claim = {
  check: 'logDamage',
  sentence: 'A corrupted log is either rejected or recovered to a state that it once had.',
};
const options = { segmentBytesMax: 600 };

const appends = fc.record({
  isNewTerm: fc.constantFrom(false, false, true),
  overwrites: fc.nat(2),
  vote: fc.nat(2),
  commits: fc.boolean(),
  sizes: listOf(fc.constantFrom(0, 8, 16, 24, 32, 40), 0, 3),
});
const copyFields = {
  file: choice,
  at: choice,
  to: choice,
  length: fc.integer({ min: 32, max: 95 }),
};
const damages = fc.oneof(
  weighted(1, 'truncate', { file: choice, at: choice }),
  weighted(1, 'flipBit', { file: choice, at: choice, bit: fc.nat(7) }),
  weighted(1, 'copyBlock', copyFields),
  // Falls back to `copyBlock` if the segment has no other record of the same size.
  weighted(1, 'copyRecord', copyFields),
);
/** A log to write, and corruptions that are each applied separately to an intact copy. */
const inputs = fc.record({
  seed: diskSeeds,
  appends: listOf(appends, 6, 15),
  damages: listOf(damages, 24),
});

interface DamagedFile {
  readonly bytes: Uint8Array;
  readonly description: string;
  /** Offset from which the file is unchanged. */
  readonly end: number;
}

export const checkLogDamage = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ seed, appends, damages }: ValueOf<typeof inputs>): void {
  const disk = new TestDisk(seed);
  const { states, lastPath, lastBatchAt } = writeLog(disk, appends);
  // The last batch proves that earlier ones were synced, but nothing proves that it was itself.
  const lastSynced = states.length - 2;
  const intact = disk.paths().map((path) => [path, disk.bytesOf(path)] as const);
  for (const damage of damages) {
    const [path, original] = intact[damage.file % intact.length]!;
    const { bytes, description, end } = applyDamage(original, damage);
    for (const [name, content] of intact) {
      if (!disk.exists(name)) disk.create(name);
      disk.replaceBytes(name, name === path ? bytes : content);
    }
    disk.kill();
    const recovered = recover(disk);
    if (recovered === undefined) continue;
    const at = states.lastIndexOf(describeLog(recovered));
    assertTrue(at >= 0, `${path} with ${description} was recovered as ${describeLog(recovered)}`);
    // Damage that reaches the last batch cannot be distinguished from a torn tail.
    if (path === lastPath && end > lastBatchAt) continue;
    assertTrue(
      at >= lastSynced,
      `${path} with ${description} lost synced data: got state ${at}, synced ${lastSynced}`,
    );
  }
}

/** Returns the state after each batch, and the file and offset at which the last batch starts. */
function writeLog(disk: TestDisk, batches: readonly ValueOf<typeof appends>[]) {
  const store = LogStore.open(disk, 'log', options);
  let model = contentOf(store);
  const states = [describeLog(model)];
  let term = 1;
  let lastBatchAt = 0;
  let lastPath = '';
  for (const { isNewTerm, overwrites, vote, commits, sizes } of batches) {
    if (isNewTerm) term++;
    const first = Math.max(model.hard.commit + 1, modelLast(model) + 1 - overwrites);
    const work: LogWork = {
      hard: { term, vote, commit: commits ? first - 1 : model.hard.commit },
      entries: sizes.map((size, i) => filledEntry(first + i, term, size)),
    };
    const before = newestFile(disk);
    store.append(work);
    lastPath = newestFile(disk).path;
    lastBatchAt = lastPath === before.path ? before.size : 0;
    model = modelAppend(model, work);
    states.push(describeLog(model));
    store.sync(() => undefined);
    disk.settle();
  }
  store.close();
  disk.kill();
  return { states, lastPath, lastBatchAt };
}

function newestFile(disk: TestDisk): { path: string; size: number } {
  const path = disk.paths().at(-1)!;
  return { path, size: disk.bytesOf(path).length };
}

/** Returns the recovered log, or undefined if it was rejected as corrupt. */
function recover(disk: TestDisk): ModelLog | undefined {
  try {
    const store = LogStore.open(disk, 'log', options);
    const content = contentOf(store);
    store.close();
    return content;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

function applyDamage(original: Uint8Array, damage: ValueOf<typeof damages>): DamagedFile {
  const bytes = original.slice();
  const at = damage.at % bytes.length;
  if (damage.do === 'truncate') {
    return { bytes: bytes.slice(0, at), description: `a truncation at byte ${at}`, end: Infinity };
  }
  if (damage.do === 'flipBit') {
    bytes[at]! ^= 1 << damage.bit;
    return { bytes, description: `a bit flipped in byte ${at}`, end: at + 1 };
  }
  const record = damage.do === 'copyRecord' ? recordCopy(bytes, damage.at, damage.to) : undefined;
  const [from, to, length] = record ?? [at, damage.to % bytes.length, damage.length];
  bytes.copyWithin(to, from, from + length);
  return { bytes, description: `${length} bytes copied from ${from} to ${to}`, end: to + length };
}

/** Picks a record to copy over another of the same size, which is the hardest damage to detect. */
function recordCopy(bytes: Uint8Array, source: number, target: number) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const records: { at: number; size: number }[] = [];
  for (let at = 0; at + RECORD_HEADER_BYTES <= bytes.length; at += records.at(-1)!.size) {
    records.push({ at, size: RECORD_HEADER_BYTES + view.getUint32(at + 4, true) });
  }
  const from = records[source % records.length];
  const others = records.filter(({ at, size }) => at !== from?.at && size === from?.size);
  const to = others[target % others.length];
  return from && to && ([from.at, to.at, from.size] as const);
}
