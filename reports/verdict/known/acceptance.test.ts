/** Tests that an acceptance is visible in known.yaml, and ends when its entry does. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf, type FindingKind } from '../../../models';
import type { Trial } from '../../result/changes';
import { describeTrial } from '../../result/changeText';
import { legacyFailure, reportWith } from '../testing';
import { decide } from '../decide';
import { parseKnownFailures } from './knownFailures';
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
const accepted = decide(reportWith(lost), [entry], TODAY);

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
    expect(overallVerdict(decide(accepted, known, TODAY).properties)).toBe(verdict);
    stored('nights/1', accepted);
    const nights = writeNights(join(ROOT, 'nights'), {
      mark: (run) => decide(run, known, TODAY),
    });
    expect(nights?.verdict).toBe(verdict);
  });

  it('survives a merge with an inconclusive result of its check', async () => {
    const runs = [stored('a', accepted), stored('b', reportWith(open))];
    const merged = await mergeRuns(runs, join(ROOT, 'merged'));
    expect(overallVerdict(merged.properties)).toBe('unknown');
    expect(overallVerdict(decide(merged, [], TODAY).properties)).toBe('fail');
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
    const [marked] = decide(run, [], TODAY).properties;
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

describe('an update', () => {
  const namesIn = (text: string) =>
    parseKnownFailures(text).map(({ finding, release }) => finding ?? release);
  const onNewest = (...results: PropertyResult[]): RunReport => ({
    ...reportWith(...results),
    target: { ...accepted.target, version: '3.7.5' },
  });
  const verdictWith = (text: string, run: RunReport) =>
    overallVerdict(decide(run, parseKnownFailures(text), TODAY).properties);
  const signature = 'watch-ids-used-again';
  const listed = failure(`situations/${signature}`, findingKinds.missed, { signature });

  it.each(['', '[]', '[own]', '  - own\r\n', '- own\n...\n'])(
    'adds one entry for each finding, and one for the release, to %j',
    (text) => {
      const run = onNewest(stale, listed);
      const update = updateKnown(text, run, TODAY);
      expect(namesIn(update.text)).toEqual([...namesIn(text), 'stale', signature, 'etcd 3.7.5']);
      expect(updateKnown(update.text, run, TODAY)).toEqual({ text: update.text, messages: [] });
    },
  );

  it('says that the release includes losses of data, and names only those', () => {
    const messages = updateKnown('', onNewest(), TODAY).messages.join();
    expect(messages).toMatch(/including losses of data.*#22376.*etcd:loss-after-snapshot/);
    expect(messages).not.toContain('etcd:lock-status-codes');
  });

  it('can leave out the release, and the entry of a listed finding is then enough', () => {
    const { text } = updateKnown('', onNewest(listed), TODAY, false);
    expect([namesIn(text), verdictWith(text, onNewest(listed))]).toEqual([[signature], 'ok']);
  });

  it('accepts by the release only its own defects, and only in etcd', () => {
    const { text } = updateKnown('', onNewest(), TODAY);
    const onKine = { ...onNewest(listed), target: { ...accepted.target, name: 'kine' } };
    const runs = [onNewest(listed), onNewest(stale), onKine];
    expect(runs.map((run) => verdictWith(text, run))).toEqual(['ok', 'fail', 'fail']);
  });

  it('keeps new entries out of the group that earlier versions wrote', () => {
    const old = '# Expected in this release, but not seen when they were added\n- old\n';
    expect(namesIn(updateKnown(old, reportWith(lost), TODAY, false).text)).toEqual(['lost', 'old']);
  });

  it('writes one entry for joined failures, which accepts those and no further one', () => {
    const effectOf = (kind: FindingKind) => failure(kind.kind, kind, { explainedBy: 'lost' });
    const run = reportWith(lost, effectOf(findingKinds.stale));
    const { text } = updateKnown('', run, TODAY, false);
    expect(parseKnownFailures(text)).toMatchObject([{ finding: 'lost', also: ['stale'] }]);
    expect(verdictWith(text, run)).toBe('ok');
    expect(verdictWith(text, reportWith(lost, effectOf(findingKinds.missed)))).toBe('fail');
  });
});
