import { issueWithId } from '../../reports/defects/upstream';
import { affects } from '../../reports/defects/upstreamIssue';
import { expectGeneratedPage } from '../../src/testing/generatedPage';
import { builtInCheckIds } from '../../src/testing/reference/checksPage';
import { knownDefectsPage } from './knownDefectsPage';
import { readRecord, type ReleaseRecord, type Sighting } from './record';
import { unreportedDefects } from './unreportedDefects';

const record = readRecord();

function withNewRelease(sighting: Sighting): readonly ReleaseRecord[] {
  return [...record, { ...record[0]!, version: '3.9.0', sightings: [sighting] }];
}

it('docs/reference/known-defects.md is current', () => {
  expectGeneratedPage('docs/reference/known-defects.md', knownDefectsPage(record));
});

it('a new sighting appears only in the row of its defect', () => {
  const sighting = { check: 'requests-alive', issue: 'etcd-io/etcd#22376' };
  const lines = knownDefectsPage(withNewRelease(sighting)).split('\n');
  const firstCells = lines.filter((line) => line.includes('3.9.0')).map((line) => line.slice(0, 9));
  expect(firstCells).toEqual(['|[#22376]', '|etcd 3.4']);
});

it('a sighting without an issue or a description is an error', () => {
  expect(() => knownDefectsPage(withNewRelease({ check: 'stored-alarms' }))).toThrow(
    'describe the etcd failure of stored-alarms in unreportedDefects.ts',
  );
});

it('no etcd defect was seen in a release that its issue does not affect', () => {
  const contradictions = record
    .filter(({ store }) => store === 'etcd')
    .flatMap(({ version, sightings }) => sightings.map(({ issue }) => ({ version, issue })))
    .filter(({ version, issue }) => {
      const known = issueWithId(issue);
      return issue !== undefined && (!known || !affects(known, version));
    });
  expect(contradictions).toEqual([]);
});

it('unreported defects name only checks that a run can report', () => {
  const reportedIds = builtInCheckIds();
  const named = unreportedDefects.flatMap(({ checks }) => checks);
  expect(named.filter((id) => !reportedIds.includes(id))).toEqual([]);
});
