/** Tests the detection of a CPU cost that grows with the key count. */
import { runWithDefect, type PlantedDefect } from '../testing/plants';
import { costSituation, keyGrowth } from './costs';

it('one-key-of-many detects a member that scans all keys to read a single one', async () => {
  const defect: PlantedDefect = {
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'startRange',
    first: "if (given[0].rangeEnd === '') this.range({ ...given[0], key: 'k', rangeEnd: 'l' });",
  };
  const actual = expect.stringMatching(/^get: .* times the CPU time/) as string;
  const situation = costSituation({ ...keyGrowth, few: 10, many: 6_000, batchSize: 4 });
  expect(await runWithDefect(defect, situation)).toMatchObject({ verdict: 'fail', actual });
}, 300_000);
