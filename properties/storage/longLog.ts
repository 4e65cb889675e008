/**
 * Compares a log of thousands of entries with its model while it is appended to, truncated,
 * compacted and read, mostly from segment files. Synced entries must survive power failures. At the
 * end, bits are flipped in a segment of the open log: reads must then be correct or fail.
 */
import fc from 'fast-check';
import { CorruptionError } from '../../src/reference/storage/errors';
import { LogStore } from '../../src/reference/storage/logStore';
import { assertTrue } from '../checks/assertions';
import { choice, listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import {
  contentOf,
  describeEntries,
  describeLog,
  filledEntry,
  modelAppend,
  modelCompact,
  modelLast,
  modelTerm,
  type ModelLog,
} from './logModel';
import { diskSeeds, seededRandom, TestDisk } from './testDisk';

const claim = { check: 'longLog', sentence: 'A log returns every entry as it was written.' };
const options = { segmentBytesMax: 20_000, cacheBytesMax: 6_000 };

const appends = fc.record({
  overwrites: fc.nat(39),
  count: fc.integer({ min: 1, max: 700 }),
  commits: choice,
  compacts: fc.constantFrom(false, false, true),
  /** Number of committed entries that the compaction keeps. */
  retained: fc.nat(499),
});
const ranges = fc.record({ from: choice, count: fc.integer({ min: 1, max: 300 }) });
const terms = fc.record({
  appends: listOf(appends, 2),
  losesPower: fc.constantFrom(false, false, true),
  reads: listOf(ranges, 6),
});
const inputs = fc.record({
  /** Determines disk timing and entry sizes. */
  seed: diskSeeds,
  terms: listOf(terms, 5),
  damagedFile: choice,
  flippedBits: listOf(fc.nat(9_999_999), 20),
  finalReads: listOf(ranges, 6),
});

export const checkLongLog = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ seed, terms, damagedFile, flippedBits, finalReads }: ValueOf<typeof inputs>): void {
  const disk = new TestDisk(seed);
  const random = seededRandom(seed);
  let store = LogStore.open(disk, 'log', options);
  let model = contentOf(store);
  for (const [i, { appends, losesPower, reads }] of terms.entries()) {
    const synced = appends.map(() => false);
    // The second sync is requested while the first is in progress.
    for (const [n, step] of appends.entries()) {
      model = append(store, model, i + 1, step, () => random(12));
      store.sync(() => (synced[n] = true));
    }
    while (synced.at(-1) === false) disk.step();
    if (losesPower) {
      disk.crash();
      disk.reopen();
      store = LogStore.open(disk, 'log', options);
      assertTrue(
        describeLog(contentOf(store)) === describeLog(model),
        'a power failure lost synced entries',
      );
    }
    for (const range of reads) read(store, model, range);
  }
  const path = disk.paths()[damagedFile % disk.paths().length]!;
  const bytes = disk.bytesOf(path).slice();
  for (const bit of flippedBits) bytes[(bit >> 3) % bytes.length]! ^= 1 << (bit & 7);
  disk.replaceBytes(path, bytes);
  for (const range of finalReads) {
    try {
      read(store, model, range);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
    }
  }
  store.close();
}

function append(
  store: LogStore,
  model: ModelLog,
  term: number,
  { overwrites, count, commits, compacts, retained }: ValueOf<typeof appends>,
  nextSize: () => number,
): ModelLog {
  const first = Math.max(model.hard.commit + 1, modelLast(model) + 1 - overwrites);
  const entries = Array.from({ length: count }, (_, i) => filledEntry(first + i, term, nextSize()));
  const commit = first + (commits % count);
  const work = { hard: { term, vote: 1, commit }, entries };
  store.append(work);
  const appended = modelAppend(model, work);
  if (!compacts) return appended;
  const snapshot = { index: commit, term: modelTerm(appended, commit)!, conf: model.snapshot.conf };
  store.setSnapshot(snapshot);
  store.compact(commit - retained);
  return modelCompact({ ...appended, snapshot }, commit - retained);
}

function read(store: LogStore, model: ModelLog, range: ValueOf<typeof ranges>): void {
  if (model.entries.length === 0) return;
  const offset = range.from % model.entries.length;
  const expected = model.entries.slice(offset, offset + range.count);
  const from = model.baseIndex + 1 + offset;
  const actual = store.entries(from, from + expected.length, Infinity) ?? [];
  const isSame = describeEntries(actual) === describeEntries(expected);
  assertTrue(isSame, `entries ${from} to ${from + expected.length - 1} are not what was written`);
  const term = store.term(from);
  assertTrue(term === modelTerm(model, from), `entry ${from} has the wrong term ${term}`);
}
