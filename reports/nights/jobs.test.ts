/** Tests the nights of nightly.sh: drills, reruns, pending failures, and what the message says. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { emptyReport } from '../../chaos/run/report';
import { findingKinds, findingOf } from '../../models';
import { MIB } from '../../src/base/helpers/sizes';
import { failed, inconclusive, passed } from '../result/checkResults';
import type { PropertyResult, RunReport } from '../result/runReport';
import { writeJson } from '../write/json';
import { describeChange } from './builds';
import { writeNights } from './writeNights';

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

function drillOf(
  day: number,
  { revision = day, keys = 100, mib = 100, result = pass } = {},
): RunReport {
  return {
    ...runAt(day, 'backup', [result]),
    invocation: { name: 'rehearse', operands: [], options: [] },
    drill: {
      revision,
      keys,
      databaseBytes: mib * MIB,
      quotaBytes: 1_000 * MIB,
      seconds: { restore: 2 },
    },
  };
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
])('a night with %s is %s', (_, verdict, runs) => {
  expect(lastNightOf(...runs).verdict).toBe(verdict);
});

it.each([
  [{ revision: 1 }, 'revision has stopped advancing: it is 1, and was 1 on 2027-01-01'],
  [{ keys: 49 }, 'lost most of its keys: it has 49, and had 100 on 2027-01-01'],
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
