import { storedBy, versionsWith } from '../../properties/stored/testing/versions';
import { openKnownFile } from './knownOptions';
import { earlierDefects } from './knownPlans';

const FILE = 'known-with-plans.yaml';

afterEach(() => jest.restoreAllMocks());

it.each(versionsWith(FILE))('the plans that %s stored are read with their entries', (version) => {
  const { plans } = earlierDefects({ known: openKnownFile(storedBy(version, FILE), false) });
  const numbers = [21845, 22209, 22209, 22209];
  expect(plans.map(({ names }) => names)).toEqual(numbers.map((one) => [`etcd-io/etcd#${one}`]));
});

it('a plan whose entry was deleted is not replayed, and gets a warning', () => {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const path = storedBy(versionsWith(FILE)[0]!, FILE);
  expect(earlierDefects({ known: { path, entries: [] } }).plans).toEqual([]);
  expect(write).toHaveBeenCalledTimes(4);
});
