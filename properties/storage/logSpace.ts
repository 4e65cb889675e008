/** Segment size and disk usage stay bounded under constant writes, compactions and snapshots. */
import fc from 'fast-check';
import type { Entry } from '../../src/reference/raft/types';
import { emptyConf } from '../../src/reference/raft';
import { LogStore } from '../../src/reference/storage/logStore';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { TestDisk } from './testDisk';

const claim = {
  check: 'logSpace',
  sentence: 'A log uses little more disk space than its entries, in segments of bounded size.',
};
const RUNS = 3;
const SEGMENT_BYTES_MAX = 2_000;
/** Upper bound on the overhead per entry, including batch framing. */
const RECORD_BYTES = 100;
const conf = { ...emptyConf, voters: [1] };

const inputs = fc.record({
  seed: fc.nat(),
  /** Disk operations that complete per appended entry. With few, the disk always lags. */
  diskSteps: fc.constantFrom(0, 1, 1, 3),
  rounds: fc.array(
    fc.record({
      entries: fc.nat(150),
      bytes: fc.constantFrom(0, 10, 300),
      then: fc.constantFrom('nothing', 'compact', 'install'),
    }),
    { minLength: 1, maxLength: 8 },
  ),
});

export const checkLogSpace = propertyCheck(claim, inputs, run, RUNS);

function run({ seed, diskSteps, rounds }: ValueOf<typeof inputs>): void {
  const disk = new TestDisk(seed);
  const log = LogStore.open(disk, 'log', {
    bootstrap: conf,
    segmentBytesMax: SEGMENT_BYTES_MAX,
  });
  const sync = (): void =>
    log.sync((error) =>
      assertTrue(error === undefined, `a healthy disk failed: ${error?.message}`),
    );
  const path = disk.paths()[0]!;
  let oldest = disk.bytesOf(path);
  let index = 0;
  let largestBytes = 0;
  for (const { entries, bytes, then } of rounds) {
    largestBytes = Math.max(largestBytes, bytes);
    for (let i = 0; i < entries; i++) {
      const data = new Uint8Array(bytes);
      const entry: Entry = { index: ++index, term: 1, type: 'normal', data };
      log.append({ hard: { term: 1, vote: 1, commit: index - 1 }, entries: [entry] });
      sync();
      for (let step = 0; step < diskSteps; step++) disk.step();
    }
    const fileBytesMax = 2 * SEGMENT_BYTES_MAX + largestBytes + RECORD_BYTES;
    const [files, minFiles] = [disk.list('log').length, Math.floor(log.bytes / fileBytesMax)];
    assertTrue(
      files >= minFiles,
      `${log.bytes} bytes in ${files} files exceed ${fileBytesMax} bytes per file`,
    );
    if (disk.exists(path)) oldest = disk.bytesOf(path).slice();
    if (then === 'install') index += 10;
    if (then === 'install') {
      const snapshot = { index, term: 1, conf };
      log.append({ hard: { term: 1, vote: 1, commit: index }, snapshot });
    }
    if (then === 'compact') {
      log.setSnapshot({ index, term: 1, conf });
      log.compact(index);
    }
    sync();
    disk.settle();
    const count = log.lastIndex() - log.firstIndex() + 1;
    // Allow two extra files: one with the oldest live entry, and the active segment.
    const maxBytes = log.retainedBytes + count * RECORD_BYTES + 2 * fileBytesMax;
    assertTrue(
      log.bytes <= maxBytes,
      `${log.bytes} bytes are used for ${count} entries, limit ${maxBytes}`,
    );
  }
  log.close();
  if (!disk.exists(path)) undoRemoval(disk, path, oldest, log.firstIndex());
}

/** Restores a deleted segment, as an unjournaled file system may. Recovery must ignore it. */
function undoRemoval(disk: TestDisk, path: string, bytes: Uint8Array, firstIndex: number): void {
  const file = disk.create(path);
  file.append(bytes);
  file.syncNow();
  file.close();
  disk.syncDirectoryNow('log');
  const log = LogStore.open(disk, 'log', { segmentBytesMax: SEGMENT_BYTES_MAX });
  disk.settle();
  assertSame('the first index after a segment reappeared', log.firstIndex(), firstIndex);
  assertTrue(!disk.exists(path), 'recovery kept a deleted segment that had reappeared');
  log.close();
}
