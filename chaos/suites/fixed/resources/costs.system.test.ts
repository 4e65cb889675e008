/** Tests the detection of a CPU cost that grows with the key count, and of a memory leak. */
import { beyondSample } from '../../../../properties/setup/sample';
import type { Stage } from '../../../stage';
import { anonymousMiB } from '../../../stage/gauges/memorySampler';
import { runWithDefect, type PlantedDefect } from '../testing/plants';
import { costSituation, keyGrowth } from './costs';
import { memoryLeakSituation, type Memory } from './heldMemory';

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

beyondSample(it)(
  'memory-after-much-work detects a member that leaks memory for each watch stream',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/watch/watchHub',
      className: 'WatchHub',
      method: 'open',
      first: '(globalThis.kept ??= []).push(Buffer.alloc(2_500_000, 1));',
    };
    // A fixed tolerance suffices, since the injected leak is far larger than any GC overhead.
    const memoryOf = ({ cluster }: Stage): Promise<Memory> => {
      const bytes = (anonymousMiB(cluster.members()[0]!.pid) ?? NaN) * 2 ** 20;
      return Promise.resolve({ bytes, slack: 64 * 2 ** 20 });
    };
    const situation = memoryLeakSituation(40, 1_000, memoryOf);
    const actual = expect.stringMatching(/MiB, with no decrease for 1 s$/) as string;
    expect(await runWithDefect(defect, situation)).toMatchObject({ verdict: 'fail', actual });
  },
  300_000,
);
