/** Tests the detection of bugs that appear only after many leader changes or many watches. */
import { beyondSample } from '../../../../properties/setup/sample';
import { runWithDefect, type PlantedDefect } from '../testing/plants';
import { longLifeSituations } from './longLives';

const situationOf = (name: string) => longLifeSituations.find((test) => test.name === name)!;

beyondSample(it)(
  'the leader-change test detects a member that loses its leases in its fifth term',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/lease',
      className: 'Lessor',
      method: 'promote',
      first: 'if ((this.terms = (this.terms ?? 0) + 1) === 5) this.restore([], given[0]);',
    };
    const actual = expect.stringMatching(/^no such lease on day \d+$/) as string;
    const result = await runWithDefect(defect, situationOf('months-in-seconds'));
    expect(result).toMatchObject({ verdict: 'fail', actual });
  },
  300_000,
);

beyondSample(it)(
  'the id wraparound test detects a member whose watch ids wrap at 12 bits',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/watch/watchStream',
      className: 'KvWatchStream',
      method: 'newId',
      first: 'return right.apply(this, given) % 4096n;',
    };
    const result = await runWithDefect(defect, situationOf('ids-that-come-round'));
    const actual = 'a duplicate id after 4,000 watches';
    expect(result).toMatchObject({ verdict: 'fail', actual });
  },
  300_000,
);
