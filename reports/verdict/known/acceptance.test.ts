/** Tests that an acceptance is visible in known.yaml, and ends when its entry does. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf, type FindingKind } from '../../../models';
import type { Trial } from '../../result/changes';
import { describeTrial } from '../../result/changeText';
import { legacyFailure, reportWith } from '../testing';
import { parseKnownFailures, withKnown } from './knownFailures';
import { updateKnown } from './knownUpdate';
import { mergeRuns } from '../../write/mergeRuns';
import { writeNights } from '../../nights/writeNights';
import {
  headline,
  overallVerdict,
  type PropertyResult,
  type RunReport,
} from '../../result/runReport';
import { readRun, writeReports } from '../../write/writeReports';

const TODAY = '2026-12-31';
const ROOT = mkdtempSync(join(tmpdir(), 'crucible-acceptance-'));
afterAll(() => rmSync(ROOT, { recursive: true }));

const failure = (id: string, kind: FindingKind, details = {}): PropertyResult =>
  legacyFailure(id, 'x', { finding: findingOf(kind, { observed: 'x', ...details }) });
const lost = failure('kv/durable', findingKinds.lost);
const stale = failure('kv/linearizable', findingKinds.stale);
const open: PropertyResult = { id: lost.id, title: '', verdict: 'unknown', evidence: {} };
const entry = { finding: 'lost', reason: 'ours', until: TODAY };
const accepted = withKnown(reportWith(lost), [entry], TODAY);

function stored(name: string, run: RunReport): string {
  const directory = join(ROOT, name);
  mkdirSync(directory, { recursive: true });
  writeReports(run, directory);
  return directory;
}

describe('an accepted failure of a stored run', () => {
  it.each([
    ['remains', 'ok', [entry]],
    ['was the only one, and is deleted', 'fail', []],
    ['is deleted', 'fail', [{ ...entry, finding: 'stale' }]],
    ['has expired', 'fail', [{ ...entry, until: '2026-12-30' }]],
  ])('whose entry %s has the verdict %s', (_, verdict, known) => {
    expect(overallVerdict(withKnown(accepted, known, TODAY).properties)).toBe(verdict);
    stored('nights/1', accepted);
    const nights = writeNights(join(ROOT, 'nights'), {
      mark: (run) => withKnown(run, known, TODAY),
    });
    expect(nights?.verdict).toBe(verdict);
  });

  it('survives a merge with an inconclusive result of its check', async () => {
    const runs = [stored('a', accepted), stored('b', reportWith(open))];
    const merged = await mergeRuns(runs, join(ROOT, 'merged'));
    expect(overallVerdict(merged.properties)).toBe('unknown');
    expect(overallVerdict(withKnown(merged, [], TODAY).properties)).toBe('fail');
  });

  it.each([
    ['both', 'a comparison', true, lost],
    ['regression', 'a comparison', false, lost],
    ['both', 'a night', false, stale],
    ['both', 'a night', false, lost],
  ] as const)('with the outcome %s in %s stays excused: %s', (outcome, job, isExcused, result) => {
    const { signature, title } = result.finding!;
    const tally = { runs: 6, failures: 6 };
    const trial: Trial = { signature, title, outcome, target: tally, baseline: tally };
    const sinceAccepted = job === 'a night' ? [] : undefined;
    const baseline = { target: accepted.target, sinceAccepted, findings: [trial], responses: [] };
    const run = { ...reportWith({ ...result, trial, known: 'ours' }), baseline };
    const [marked] = withKnown(run, [], TODAY).properties;
    expect(marked!.known).toBe(isExcused ? describeTrial(trial) : undefined);
  });
});

it.each<[string, string, PropertyResult[]]>([
  ['ok', 'No new failure; 1 known failure', [{ ...open, verdict: 'skipped' }]],
  ['unknown', '1 of 1 check was inconclusive; 1 known failure', [open]],
  ['unknown', 'Nothing was checked; 2 known failures', [{ ...open, known: 'ours' }]],
])('a run with an accepted failure and no pass is %s: %s', (verdict, text, others) => {
  const results = [...accepted.properties, ...others];
  expect([overallVerdict(results), headline(results)]).toEqual([verdict, text]);
});

it('a moved run names its own copy of a plan, if it has one', async () => {
  const files = [join(ROOT, 'first/explore/plan-1.json'), join(ROOT, 'mine/plan-1.json')];
  const results = files.map((planFile) => failure('kv/durable', findingKinds.lost, { planFile }));
  const directory = stored('first', reportWith(...results));
  mkdirSync(join(directory, 'explore'));
  writeFileSync(files[0]!, '{}');
  renameSync(directory, join(ROOT, 'moved'));
  const { properties } = await readRun(join(ROOT, 'moved'));
  const expected = [join(ROOT, 'moved/explore/plan-1.json'), files[1]];
  expect(properties.map(({ finding }) => finding!.planFile)).toEqual(expected);
});

describe('the defects that a run has not seen', () => {
  const groupsIn = (text: string) =>
    text
      .split(/^ *# Expected.*/m)
      .map((part) => parseKnownFailures(part).map(({ finding }) => finding));
  const onNewest = (...results: PropertyResult[]): RunReport => ({
    ...reportWith(...results),
    target: { ...accepted.target, version: '3.7.5' },
  });

  it.each(['', '[]', '[own]', '  - own\r\n', '- own\n...\n'])(
    'stay under one heading in %j',
    (text) => {
      const first = updateKnown(text, reportWith(lost), TODAY).text;
      const second = updateKnown(first, onNewest(stale), TODAY).text;
      expect(groupsIn(second)).toEqual([
        [...groupsIn(text)[0]!, 'lost', 'stale'],
        expect.arrayContaining(['etcd-io/etcd#17780', 'etcd:loss-after-snapshot']),
      ]);
      expect(updateKnown(second, onNewest(stale), TODAY)).toEqual({ text: second, messages: [] });
    },
  );

  it('exclude those that any run of a folder has seen, under any name', () => {
    const signature = 'watch-ids-used-again';
    const earlier = onNewest(
      failure('situations/permissions-locks', findingKinds.stale),
      failure(`situations/${signature}`, findingKinds.missed, { signature }),
    );
    const [seen] = groupsIn(updateKnown('', [onNewest(), earlier], TODAY).text);
    expect(seen).toEqual(['etcd-io/etcd#14850', signature, 'etcd:reused-watch-id']);
  });

  it('are counted, and only those that lose data are named', () => {
    const { text, messages } = updateKnown('', onNewest(), TODAY);
    expect(messages[0]).toContain(`added ${parseKnownFailures(text).length} defects`);
    expect(messages.join()).toMatch(/#22376.*etcd:loss-after-snapshot/);
    expect(messages.join()).not.toContain('etcd:lock-status-codes');
  });
});
