/** The jobs that an earlier fleet has recorded still meet the bounds of known.yaml. */
import { readFileSync } from 'node:fs';

import { parseKnownFailures, type KnownFailure } from '../../reports';
import { groupFailures } from '../../src/cli/fleet/failures';
import { markKnownGroups } from '../../src/cli/fleet/knownGroups';
import { parseRecords } from '../../src/cli/fleet/record';
import { storedBy } from './testing/versions';

const read = (version: string, file: string) => readFileSync(storedBy(version, file), 'utf8');
const groups = groupFailures(parseRecords(read('65fe17b4', 'jobs.ndjson')));
const entries = parseKnownFailures(read('b03218d3', 'known.yaml')).filter((one) => !one.release);

const acceptedBy = (known: readonly KnownFailure[]) =>
  markKnownGroups(groups, known, '2027-01-08').map((group) => group.known !== undefined);

it('the entries of b03218d3 accept the three leaks that a job of 65fe17b4 has found', () => {
  expect(acceptedBy(entries)).toEqual([true, true, true]);
});

it('the job keeps its sizes, so smaller entries accept none of its leaks', () => {
  const smaller = entries.map((entry) => ({ ...entry, size: { bytes: 100 } }));
  expect(acceptedBy(smaller)).toEqual([false, false, false]);
});
