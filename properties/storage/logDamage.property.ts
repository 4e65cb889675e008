/**
 * Corrupts a small log exhaustively: truncation at each byte, changes to each byte, and misdirected
 * writes. The store must either drop only an unsynced tail, or reject the log and name the file.
 */
import { emptyConf } from '../../src/reference/raft';
import { CorruptionError } from '../../src/reference/storage/errors';
import { LogStore } from '../../src/reference/storage/logStore';
import {
  contentOf,
  describeLog,
  filledEntry,
  modelAppend,
  modelCompact,
  type ModelLog,
} from './logModel';
import { TestDisk } from './testDisk';

const conf = { ...emptyConf, voters: [1, 2, 3], learners: [4] };

interface SmallLog {
  readonly disk: TestDisk;
  /** The state after each batch. Later records prove that states up to `durable` were synced. */
  readonly states: readonly ModelLog[];
  readonly durable: number;
}

/** Builds a log with votes, entries, a conflict, a snapshot, a compaction and an unsynced tail. */
function smallLog(): SmallLog {
  const disk = new TestDisk(5);
  const store = LogStore.open(disk, 'log', { bootstrap: conf, segmentBytesMax: 700 });
  const states = [contentOf(store)];
  const write = (work: Parameters<LogStore['append']>[0]): void => {
    store.append(work);
    states.push(modelAppend(states[states.length - 1]!, work));
  };
  const sync = (): void => {
    store.sync(() => undefined);
    disk.settle();
  };
  write({ hard: { term: 1, vote: 2, commit: 0 } });
  write({ entries: [filledEntry(1, 1, 20), filledEntry(2, 1, 3), filledEntry(3, 1, 200)] });
  sync();
  write({ hard: { term: 2, vote: 1, commit: 2 }, entries: [filledEntry(3, 2, 100)] });
  sync();
  write({ entries: [filledEntry(4, 2, 0), filledEntry(5, 2, 50)] });
  store.setSnapshot({ index: 3, term: 2, conf });
  states.push({ ...states[states.length - 1]!, snapshot: { index: 3, term: 2, conf } });
  sync();
  write({ entries: [filledEntry(6, 2, 120)] });
  sync();
  // This compaction removes no file, because the first segment still has live entries.
  store.compact(1);
  states.push(modelCompact(states[states.length - 1]!, 1));
  sync();
  const durable = states.length - 1;
  write({ entries: [filledEntry(7, 2, 40)] });
  write({
    hard: { term: 3, vote: 3, commit: 6 },
    entries: [filledEntry(8, 3, 10), filledEntry(9, 3, 10)],
  });
  store.close();
  disk.kill();
  return { disk, states, durable };
}

/** Returns the index of the state that a damaged log recovers to, or the corruption error. */
function outcomeOf(disk: TestDisk, states: readonly ModelLog[]): number | CorruptionError {
  let store: LogStore;
  try {
    store = LogStore.open(disk, 'log', { bootstrap: conf, segmentBytesMax: 700 });
  } catch (error) {
    if (error instanceof CorruptionError) return error;
    throw error;
  }
  const found = describeLog(contentOf(store));
  store.close();
  return states.findIndex((state) => describeLog(state) === found);
}

describe('recovery of a small corrupted log', () => {
  const { disk, states, durable } = smallLog();
  const paths = disk.paths();
  const intact = new Map(paths.map((path) => [path, disk.bytesOf(path)]));

  function recoverWith(path: string, bytes: Uint8Array): number | CorruptionError {
    // Opening the log may remove or truncate files, so restore all of them first.
    for (const [name, content] of intact) {
      if (!disk.exists(name)) disk.create(name);
      disk.replaceBytes(name, name === path ? bytes : content);
    }
    disk.kill();
    const found = new Map(disk.paths().map((name) => [name, disk.bytesOf(name)]));
    const outcome = outcomeOf(disk, states);
    if (outcome instanceof CorruptionError) {
      // A rejected log must be left unchanged, for later investigation.
      expect(disk.paths()).toEqual([...found.keys()]);
      for (const [name, content] of found) {
        if (Buffer.compare(disk.bytesOf(name), content) !== 0) throw new Error(`${name} changed`);
      }
    }
    return outcome;
  }

  const last = paths[paths.length - 1]!;

  test('recovers the latest state from several intact segments', () => {
    expect(paths.length).toBeGreaterThanOrEqual(2);
    expect(recoverWith(last, intact.get(last)!)).toBe(states.length - 1);
  });

  test.each(paths.map((path) => [path]))(
    'rejects the log or recovers a prefix when a segment is truncated at any byte: %s',
    (path) => {
      const bytes = intact.get(path)!;
      for (let length = 0; length < bytes.length; length++) {
        const outcome = recoverWith(path, bytes.slice(0, length));
        if (path !== last) expect(outcome).toBeInstanceOf(CorruptionError);
        // Truncating a synced tail leaves no evidence, so any prefix is acceptable.
        else if (!(outcome instanceof CorruptionError)) expect(outcome).toBeGreaterThanOrEqual(0);
      }
    },
  );

  test.each(paths.map((path) => [path]))(
    'rejects the log or drops only its unsynced tail when any byte of a segment changes: %s',
    (path) => {
      const bytes = intact.get(path)!;
      const outcomes = new Set<string>();
      for (let offset = 0; offset < bytes.length; offset++) {
        for (const change of [0x01, 0x80, 0xff]) {
          const copy = bytes.slice();
          copy[offset]! ^= change;
          const outcome = recoverWith(path, copy);
          if (outcome instanceof CorruptionError) {
            expect(outcome.path).toContain('log/');
            outcomes.add('refused');
            continue;
          }
          // Recovery may drop only data that no later record proves was synced.
          expect(outcome).toBeGreaterThanOrEqual(durable);
          expect(path).toBe(last);
          outcomes.add(`state ${outcome}`);
        }
      }
      expect(outcomes.has('refused')).toBe(true);
      if (path === last) expect(outcomes.size).toBe(states.length - durable);
    },
  );

  test('never loses synced data silently after a misdirected sector write', () => {
    const bytes = intact.get(last)!;
    for (let from = 0; from + 64 <= bytes.length; from += 16) {
      for (let to = 0; to + 64 <= bytes.length; to += 48) {
        if (from === to) continue;
        const copy = bytes.slice();
        copy.copyWithin(to, from, from + 64);
        const outcome = recoverWith(last, copy);
        if (!(outcome instanceof CorruptionError)) expect(outcome).toBeGreaterThanOrEqual(durable);
      }
    }
  });

  test('rejects a missing segment, and a segment with the content of another', () => {
    for (const path of paths.slice(0, -1)) {
      recoverWith(last, intact.get(last)!);
      disk.remove(path);
      const remainingPaths = disk.paths();
      expect(outcomeOf(disk, states)).toBeInstanceOf(CorruptionError);
      expect(disk.paths()).toEqual(remainingPaths);
      recoverWith(last, intact.get(last)!);
      expect(recoverWith(path, intact.get(last)!)).toBeInstanceOf(CorruptionError);
    }
  });

  test('never returns an entry that was corrupted while the store was open', () => {
    recoverWith(last, intact.get(last)!);
    const store = LogStore.open(disk, 'log', { cacheBytesMax: 0 });
    const bytes = disk.bytesOf(last);
    for (let offset = 0; offset < bytes.length; offset++) {
      disk.flipBit(last, offset, 3);
      try {
        const found = store.entries(store.firstIndex(), store.lastIndex() + 1, Infinity)!;
        const expected = states[states.length - 1]!.entries;
        expect(found).toEqual(expected);
      } catch (error) {
        expect(error).toBeInstanceOf(CorruptionError);
      }
      disk.flipBit(last, offset, 3);
    }
    store.close();
  });
});

test('recovery detects a record that overwrote another of the same size and kind', () => {
  const disk = new TestDisk(1);
  const store = LogStore.open(disk, 'log', { bootstrap: conf });
  store.append({
    hard: { term: 1, vote: 1, commit: 0 },
    entries: [1, 2, 3].map((i) => filledEntry(i, 1, 0)),
  });
  const offsets: number[] = [];
  for (const commit of [1, 2, 3]) {
    offsets.push(store.bytes);
    store.append({ hard: { term: 1, vote: 1, commit } });
    store.sync(() => undefined);
    disk.settle();
  }
  const length = store.bytes - offsets[2]!;
  store.close();
  const [path] = disk.paths();
  const bytes = disk.bytesOf(path!);
  // Copy the first commit record over the second. The log looks valid otherwise.
  bytes.copyWithin(offsets[1]!, offsets[0]!, offsets[0]! + length);
  disk.replaceBytes(path!, bytes);
  expect(() => LogStore.open(disk, 'log')).toThrow(CorruptionError);
});
