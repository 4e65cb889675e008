/**
 * A log of a few large entries, with a member's default limits. The log is longer than the read
 * buffer used in recovery, so some entries span two reads.
 */
import fc from 'fast-check';
import type { Entry } from '../../src/reference/raft/types';
import { LogStore } from '../../src/reference/storage/logStore';
import { assertTrue } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { diskSeeds, TestDisk } from './testDisk';

const claim = {
  check: 'largeEntries',
  sentence: 'A restart recovers every durable entry, however large it is.',
};
/** The default limit on the size of a request. */
const ENTRY_BYTES_MAX = 1.5 * 2 ** 20;
const LOG_BYTES = 6 * 2 ** 20;

/** Entries of these sizes are appended until the log reaches `LOG_BYTES`, usually after nine. */
const inputs = fc.record({ seed: diskSeeds, sizes: listOf(fc.nat(ENTRY_BYTES_MAX - 1), 20) });

export const checkLargeEntries = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ seed, sizes }: ValueOf<typeof inputs>): void {
  const disk = new TestDisk(seed);
  const written: Entry[] = [];
  let store = LogStore.open(disk, 'log');
  for (const size of sizes) {
    if (store.retainedBytes >= LOG_BYTES) break;
    const index = written.length + 1;
    written.push({ index, term: 1, type: 'normal', data: new Uint8Array(size).fill(index) });
    store.append({ hard: { term: 1, vote: 1, commit: index - 1 }, entries: written.slice(-1) });
  }
  store.sync(() => undefined);
  disk.settle();
  store.close();
  disk.kill();
  store = LogStore.open(disk, 'log');
  const recovered = store.entries(1, store.lastIndex() + 1, Infinity) ?? [];
  assertTrue(
    recovered.length === written.length,
    `recovered ${recovered.length} of ${written.length} entries`,
  );
  for (const { index, data } of recovered) {
    const isSame = Buffer.compare(data, written[index - 1]!.data) === 0;
    assertTrue(isSame, `entry ${index} of ${data.length} bytes is not what was written`);
  }
  store.close();
}
