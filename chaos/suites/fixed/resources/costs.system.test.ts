/** Tests the detection of a CPU cost that grows with the key count. */
import { runWithDefect, type PlantedDefect } from '../testing/plants';
import { costSituation, keyGrowth } from './costs';

it('one-key-of-many detects a member that scans all keys to read a single one', async () => {
  const defect: PlantedDefect = {
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'startRange',
    first: `const { key, rangeEnd, revision } = given[0];
      const isPlainRead = key.startsWith('k') && rangeEnd === '' && !revision;
      if (isPlainRead) this.range({ ...given[0], key: 'k', rangeEnd: 'l' });`,
  };
  const actual = expect.stringMatching(/^get: .* times the CPU time/) as string;
  // A read of a cold member can cost as much as a scan of 1,500 keys, and the limit is five reads.
  const situation = costSituation({ ...keyGrowth, few: 10, many: 30_000, batchSize: 4 });
  expect(await runWithDefect(defect, situation)).toMatchObject({ verdict: 'fail', actual });
}, 300_000);
