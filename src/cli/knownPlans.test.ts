import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { emptyReport } from '../../chaos';
import { planText } from '../../chaos/plans/format/planFile';
import { findingKinds, findingOf } from '../../models';
import { failed } from '../../reports';
import { writeJson } from '../../reports/write/json';
import { storedBy, versionsWith } from '../../properties/stored/testing/versions';
import { unmatchableNotes } from '../../reports/verdict/known/knownNotes';
import { openKnownFile } from './knownOptions';
import { earlierDefects } from './knownPlans';

const FILE = 'known-with-plans.yaml';

afterEach(() => jest.restoreAllMocks());

it.each(versionsWith(FILE))('the plans that %s stored are read with their entries', (version) => {
  const { plans } = earlierDefects({ known: openKnownFile(storedBy(version, FILE), false) });
  const numbers = [21845, 22209, 22209, 22209];
  expect(plans.map(({ names }) => names)).toEqual(numbers.map((one) => [`etcd-io/etcd#${one}`]));
});

it('the known.yaml of 7bf058ca keeps its entries and its three plans', () => {
  const known = openKnownFile(storedBy('7bf058ca', 'known.yaml'), false);
  expect(known.entries).toHaveLength(9);
  expect(unmatchableNotes(known.entries)).toEqual([]);
  expect(earlierDefects({ known }).plans.flatMap(({ names }) => names)).toEqual([
    'etcd-io/etcd#22209',
    'etcd-io/etcd#22445',
    'explore:field-Maintenance.header',
  ]);
});

it('each of the eight plans of 906cbd41 is read with its entry', () => {
  const known = openKnownFile(storedBy('906cbd41', 'known.yaml'), false);
  expect(new Set(earlierDefects({ known }).plans.map(({ text }) => text)).size).toBe(8);
});

it('a plan whose entry was deleted is not replayed, and gets a warning', () => {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const path = storedBy(versionsWith(FILE)[0]!, FILE);
  expect(earlierDefects({ known: { path, entries: [] } }).plans).toEqual([]);
  expect(write).toHaveBeenCalledTimes(4);
});

it('a search is not told to accept the finding of an expired entry', () => {
  const entries = [
    { finding: 'lost', reason: 'expired', until: '2020-01-01' },
    { finding: 'stale', reason: 'current', until: '2999-01-01' },
  ];
  expect(earlierDefects({ known: { path: 'none.yaml', entries } }).accepted).toEqual(['stale']);
});

describe('a stored plan', () => {
  const shows = { signature: 'lost', title: 'Lost', runs: 1, failures: 1 };
  const intact = planText({ cluster: { members: 1 }, steps: [{ f: 'status' }] }, shows);
  const directory = mkdtempSync(join(tmpdir(), 'known-plans-'));
  afterAll(() => rmSync(directory, { recursive: true }));

  function written(file: string, text: string): string {
    const path = join(directory, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }

  /** Stores the plan beside known.yaml and in an earlier run, and reads both. */
  function readBack(plan: string) {
    const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    const finding = findingOf(findingKinds.lost, { observed: 'a is gone', plan });
    const run = emptyReport({ title: 'explore', command: 'crucible' }, 'etcd', '');
    const properties = [failed({ id: 'durable', title: 'No write is lost' }, {}, finding)];
    written('nights/monday/result.json', writeJson({ ...run, properties }));
    written('known.plans/lost.1.json', plan);
    const known = openKnownFile(written('known.yaml', '- lost'), false);
    const { plans } = earlierDefects({ known, earlier: join(directory, 'nights') });
    return { texts: plans.map(({ text }) => text), warnings: write.mock.calls.join('') };
  }

  it('is repaired if an earlier version masked its format', () => {
    const { texts, warnings } = readBack(intact.replace('raft-crucible', 'REDACTED'));
    expect({ texts, warnings }).toEqual({ texts: [intact, intact], warnings: '' });
  });

  it.each([
    ['a masked step', intact.replace('status', 'REDACTED')],
    ['no end', intact.slice(0, 40)],
    ['no content', ''],
  ])('with %s is named in a warning, and does not stop the run', (_, plan) => {
    const { texts, warnings } = readBack(plan);
    expect(texts).toEqual([]);
    expect(warnings).toMatch(/lost\.1\.json[^]*lost\s+in\s+\S+monday/);
  });
});
