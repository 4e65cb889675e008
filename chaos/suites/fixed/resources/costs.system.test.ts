/** Tests the detection of a CPU cost that grows with the key count. */
import { runWithDefect, type PlantedDefect } from '../testing/plants';
import { costSituation, keyGrowth } from './costs';

it('one-key-of-many detects a member that scans all keys to read a single one', async () => {
  // The scan is an ordinary range read, which comes in slices. A scan in one piece would keep a
  // slow member from answering the client's pings, and the client would drop the connection.
  const defect: PlantedDefect = {
    module: 'server/maintenance/rangeReads',
    className: 'RangeReads',
    method: 'read',
    first: `const { key, rangeEnd, revision } = given[0];
      const isPlainRead = key.startsWith('k') && rangeEnd === '' && !revision;
      const allKeys = { ...given[0], key: 'k', rangeEnd: 'l' };
      if (isPlainRead) return right.call(this, allKeys, () => right.apply(this, given));`,
  };
  const actual = expect.stringMatching(/^get: .* times the CPU time/) as string;
  // A read of a cold member can cost as much as a scan of 1,500 keys, and the limit is five reads.
  const situation = costSituation({ ...keyGrowth, few: 10, many: 30_000, batchSize: 1 });
  const result = await runWithDefect(defect, situation);
  // Unlike `toMatchObject`, this matcher prints the reason of an inconclusive run.
  expect(result).toEqual(expect.objectContaining({ verdict: 'fail', actual }));
}, 300_000);
