/** Tests the nights of a job: drills, reruns, pending failures, and what the message says. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { emptyReport } from '../../chaos/run/report';
import { findingKinds, findingOf } from '../../models';
import { MIB } from '../../src/base/helpers/sizes';
import { failed, inconclusive, passed } from '../result/checkResults';
import type { BackupFile, DrillFigures } from '../result/drills';
import type { PropertyResult, RunReport } from '../result/runReport';
import { labelled } from '../result/storedRuns';
import { writeJson } from '../write/json';
import { describeChange } from './builds';
import { nightVerdict } from './headline';
import { judgeNights, writeNights } from './writeNights';

const check = { id: 'explore/cases', title: 'cases', evidence: {} };
const pass = passed({ ...check, id: 'explore/other' }, {});
const loss = failed(check, {}, findingOf(findingKinds.lost, { observed: 'gone', marks: ['lost'] }));
const tally = { runs: 6, failures: 6 };
const regression: PropertyResult = {
  ...loss,
  trial: { ...loss.finding!, outcome: 'regression', target: tally, baseline: tally },
};

function runAt(day: number, name: string, properties: readonly PropertyResult[]): RunReport {
  const startedAt = new Date(Date.UTC(2027, 0, 0, 24 * day)).toISOString();
  return { ...emptyReport({ title: name, command: '' }, name, ''), startedAt, properties };
}

function testOf(day: number, flag: string, ...results: readonly PropertyResult[]): RunReport {
  const run = runAt(day, 'etcd', [pass, ...results]);
  const sinceAccepted = [`flags: none → ${flag}`];
  const options = [{ flag: '--baseline', value: 'accepted:a' }];
  return {
    ...run,
    invocation: { name: 'chaos', operands: [], options },
    baseline: { target: run.target, sinceAccepted, findings: [], responses: [] },
  };
}

interface Drill extends Partial<DrillFigures> {
  readonly mib?: number;
  readonly result?: PropertyResult;
  readonly file?: Partial<BackupFile>;
}

function drillOf(day: number, { mib = 100, result = pass, file, ...more }: Drill = {}): RunReport {
  const run = runAt(day, 'backup', [result]);
  const modifiedAt = run.startedAt.replace('T00', 'T02');
  const sizes = { databaseBytes: mib * MIB, quotaBytes: 1_000 * MIB };
  return {
    ...run,
    target: { ...run.target, clusterName: 'prod' },
    invocation: { name: 'rehearse', operands: [], options: [] },
    backup: { path: 'a.db', modifiedAt, ageSeconds: 600, ...file },
    drill: { revision: day, keys: 100, seconds: { restore: 19 }, ...sizes, ...more },
  };
}

/** Returns a drill for each night, starting with the first. */
function drillsOf(...drills: readonly Drill[]): RunReport[] {
  return drills.map((drill, i) => drillOf(i + 1, drill));
}

function lastNightOf(...runs: readonly RunReport[]) {
  const folder = mkdtempSync(join(tmpdir(), 'crucible-jobs-'));
  for (const [i, run] of runs.entries()) {
    mkdirSync(join(folder, `${i}`));
    writeFileSync(join(folder, `${i}/result.json`), writeJson(run));
  }
  const { newVerdict, message, paths } = writeNights(folder)!;
  const page = readFileSync(paths['index.html'], 'utf8');
  rmSync(folder, { recursive: true });
  return { verdict: newVerdict, message, page };
}

const pending = inconclusive(check, {}, 'no time');
const damaged = { result: loss };
const DAY_SECONDS = 86_400;
const [full, lost] = [{ unleasedKeys: 100 }, { unleasedKeys: 40 }];
const weekly = { modifiedAt: '2027-01-01T00:00:00Z', ageSecondsMax: 8 * DAY_SECONDS };
const withSecrets = (secrets: number): Drill => ({ ...full, objects: { secrets } });
const gapAt = (day: number): RunReport => ({
  ...runAt(day, 'job', [pending]),
  invocation: { name: 'nightly', operands: [], options: [] },
});

it.each<[string, string, RunReport[]]>([
  ['a corrected rerun', 'ok', [testOf(1, '--a', regression), testOf(1.25, '--b')]],
  ['a lucky rerun', 'fail', [testOf(1, '--a', loss), testOf(1.25, '--a')]],
  [
    'the replaced build again',
    'fail',
    [testOf(1, '--a', regression), testOf(1.25, '--b'), testOf(2, '--a')],
  ],
  ['a failure still pending', 'unknown', [testOf(1, '--a', pending), testOf(2, '--a', pending)]],
  ['a second damaged backup', 'fail', [drillOf(1, damaged), drillOf(2, damaged)]],
  ['a repaired backup', 'ok', [drillOf(1, damaged), drillOf(1.25)]],
  ['a damaged backup and a good build', 'fail', [drillOf(1, damaged), testOf(1.25, '--a')]],
  ['two drills of one backup', 'ok', [drillOf(1), drillOf(1.25, { revision: 1 })]],
  ['half of the keys', 'ok', [drillOf(1), drillOf(2, { keys: 50 })]],
  ['the end of a storm of events', 'ok', drillsOf({ ...full, keys: 9_000 }, full)],
  ['a loss among events', 'fail', drillsOf({ ...full, keys: 9_000 }, { ...lost, keys: 8_940 })],
  ['the second backup after a loss', 'fail', drillsOf(full, lost, lost)],
  ['a loss that was undone', 'ok', drillsOf(full, lost, full)],
  ['a loss that was confirmed', 'ok', drillsOf(full, lost, { ...lost, keysMin: 30 }, lost)],
  ['fewer keys than --min-keys', 'fail', drillsOf({ ...lost, keysMin: 41 })],
  ['a loss in two steps', 'fail', drillsOf(full, { unleasedKeys: 60, mib: 990 }, lost)],
  ['no more secrets', 'fail', drillsOf(withSecrets(20), { ...full, objects: {} })],
  ['fewer secrets', 'ok', drillsOf(withSecrets(20), withSecrets(5))],
  ['a storm before an update', 'ok', drillsOf({ keys: 9_000 }, full, full)],
  ['a backup of two days', 'ok', drillsOf({ file: { ageSeconds: 2 * DAY_SECONDS } })],
  ['a backup of three days', 'fail', drillsOf({ file: { ageSeconds: 3 * DAY_SECONDS } })],
  [
    'a weekly backup',
    'ok',
    drillsOf({ file: weekly }, { revision: 1, file: { ...weekly, ageSeconds: 7 * DAY_SECONDS } }),
  ],
  ['95% of the quota', 'ok', drillsOf({ mib: 950 })],
  ['96% of the quota', 'fail', drillsOf({ mib: 960 })],
  ['growth that fills the quota in a day', 'fail', drillsOf({ mib: 300 }, { mib: 700 })],
  ['growth that fills it in two days', 'ok', drillsOf({ mib: 400 }, { mib: 600 })],
  ['a burst of growth', 'fail', drillsOf({}, {}, {}, {}, {}, { mib: 600 })],
  ['a step that did not run', 'unknown', [drillOf(1), gapAt(1.1)]],
  ['a rerun of that step', 'ok', [gapAt(1), drillOf(1.1)]],
  [
    'a step that begins 12 hours after a manual run',
    'ok',
    [
      drillOf(1),
      ...[drillOf(1.49), testOf(1.51, '--a')].map((run) => ({ ...run, seed: '2027-01-01T11' })),
    ],
  ],
])('a night with %s is %s', (_, verdict, runs) => {
  expect(lastNightOf(...runs).verdict).toBe(verdict);
});

it.each<[string, string, RunReport, RunReport]>([
  ['a lucky rerun', 'fail', testOf(1, '--a', loss), testOf(1.25, '--a')],
  ['a corrected rerun', 'ok', testOf(1, '--a', regression), testOf(1.25, '--b')],
  ['a rerun of an inconclusive test', 'ok', testOf(1, '--a', pending), testOf(1.25, '--a')],
  ['a second drill of one backup', 'ok', drillOf(1), drillOf(1.25, { revision: 1 })],
  ['the same backup after a wrong clock', 'ok', drillOf(6), drillOf(1, { revision: 6 })],
  ['a loss of keys after a wrong clock', 'fail', drillOf(6), drillOf(1, { revision: 7, keys: 9 })],
])('a night that has just made %s is %s', (_, verdict, earlier, own) => {
  const stored = { operations: 0, memoryMiB: 0 };
  const runs = labelled([
    { ...own, ...stored, path: 'own', isTonight: true },
    { ...earlier, ...stored, path: 'earlier' },
  ]);
  expect(nightVerdict(judgeNights({ runs, unreadable: [] }, {}), true)).toBe(verdict);
});

it.each([
  [{ revision: 1 }, 'revision has stopped advancing: it is 1, and was 1 on 2027-01-01'],
  [{ keys: 49 }, 'lost many of its keys: it has 49, and had 100 on 2027-01-01'],
])('a backup with %j fails its night', (figures, text) => {
  const { verdict, message } = lastNightOf(drillOf(1), drillOf(2, figures));
  expect([verdict, message]).toEqual(['fail', expect.stringContaining(text)]);
});

it.each([
  [[100, 200, 300], '2027-01-10'],
  [[900, 100, 200], '2027-01-11'],
  [[100, 100, 100], undefined],
  [[100], undefined],
])('backups of %j MiB reach the quota on %s', (sizes, date) => {
  const { message, page } = lastNightOf(...sizes.map((mib, i) => drillOf(i + 1, { mib })));
  expect(/reaches its quota .* (\S+)/.exec(message)?.[1]).toBe(date);
  expect(page).toContain('Recovery times on this machine');
});

it.each<[Drill, string]>([
  [{}, 'restores in 19 s. 1 new finding on etcd.'],
  [{ mib: 990 }, 'restores in 19 s, but fails its drill. 2 new findings'],
  [{ result: { ...loss, id: 'drill-restore' } }, 'does not restore. 2 new findings'],
  [{ result: pending, seconds: {} }, 'could not be tested. 1 new finding'],
])('the message and the page begin with a backup with %j', (drill, text) => {
  const { message, page } = lastNightOf(drillOf(1, drill), testOf(1.1, '--a', loss));
  const opening = `The backup of prod from 02:00 UTC ${text}`;
  expect(message.slice(0, opening.length)).toBe(opening);
  expect(message).toContain('not of prod itself:\n• ');
  expect(page).toContain(`<h1>${opening}`);
});

it.each<[Drill, string]>([
  [{ file: { ageSeconds: 0 } }, "after this machine's clock, so its age is unknown"],
  [{ mib: 850 }, 'takes 85.0% of the quota'],
  [
    { rewritten: { valueBytes: 2 * MIB, writes: 250, share: 0.5, logEntries: 5_120 } },
    'the Raft log of a live member would hold 5.0 GiB',
  ],
])('a backup with %j only warns', (drill, text) => {
  const { verdict, message } = lastNightOf(drillOf(1, drill));
  expect([verdict, message]).toEqual(['ok', expect.stringContaining(text)]);
});

it('a forecast that has failed its check is not repeated as a warning', () => {
  const rewritten = { valueBytes: 2 * MIB, writes: 250, share: 0.5, logEntries: 5_120 };
  const result = { ...loss, id: 'drill-log-memory' };
  const { verdict, message } = lastNightOf(drillOf(1, { rewritten, result }));
  expect([verdict, message]).toEqual(['fail', expect.not.stringContaining('Warning')]);
});

it('the grid of the page counts findings, as the headline does', () => {
  const { page } = lastNightOf(testOf(1, '--a', loss, { ...loss, id: 'kill/cases' }));
  expect(page).toMatch(/<h1>1 new finding[^]*<li class="new"><a [^>]*>1<\/a>/);
});

it('the message says why checks were inconclusive, and what to do', () => {
  const { message } = lastNightOf(testOf(1, '--a', inconclusive(check, {}, 'the disk is full')));
  expect(message).toMatch(
    /1 check was inconclusive.\nReason: the disk is full \(in explore\)[^]*To do/,
  );
});

it('the reason follows the count of inconclusive checks in a night with a finding too', () => {
  const open = inconclusive({ ...check, id: 'kill/cases' }, {}, 'the disk is full');
  const { message } = lastNightOf(testOf(1, '--a', regression, open));
  expect(message).toContain('1 inconclusive check\nReason: the disk is full');
});

it('a change of flags names only those that differ', () => {
  expect(describeChange('flags: --a=1 --b=2 --c → --b=2 --a=3 --d')).toBe(
    '--a=1 → --a=3, removed --c, added --d',
  );
});
