/** Tests the verdict, message and page of nights that are compared with an accepted build. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf, type Finding } from '../../../models';
import { decide, failed, writeNights } from '../../../reports';
import type { Trial } from '../../../reports/result/changes';
import { writeJson } from '../../../reports/write/json';
import { crashFinding } from '../../stage/checks/crash';
import { noRuns } from '../../plans/triage/rates';
import { emptyReport } from '../report';
import { withComparison } from './results';

const lost = findingOf(findingKinds.lost, { observed: 'gone' });
const hang = findingOf(findingKinds.hang, { observed: 'silent' });
const missed = findingOf(findingKinds.missed, { observed: 'none', neededFaults: ['pause'] });
const deviation = findingOf(findingKinds.versions, { observed: '2' });
const FLAGS = ['flags: none → --a'];

/** Returns the reports of two nights that have the same findings, and of a third with none. */
function threeNights(sinceAccepted: string[] | undefined, ...all: [Finding, Trial['outcome']][]) {
  const folder = mkdtempSync(join(tmpdir(), 'crucible-nights-'));
  const properties = all.map(([finding], i) =>
    failed({ id: `explore/cases-${i}`, title: 'cases' }, { counts: { cases: 70 } }, finding),
  );
  const trials = all.map(([{ signature, title }, outcome]) => ({
    signature,
    title,
    outcome,
    target: noRuns,
    baseline: noRuns,
  }));
  const run = { ...emptyReport({ title: 'chaos', command: '' }, 'etcd', ''), properties };
  const report = decide(withComparison(run, { ...run, sinceAccepted, trials }), [], '');
  const nights = ['2027-01-01', '2027-01-02', '2027-01-03'].map((startedAt, i) => {
    const own = report.properties.filter(({ verdict }) => i < 2 || verdict === 'ok');
    mkdirSync(join(folder, startedAt));
    writeFileSync(
      join(folder, startedAt, 'result.json'),
      writeJson({ ...report, properties: own, startedAt }),
    );
    const { newVerdict, message, paths } = writeNights(folder)!;
    return { newVerdict, message, page: readFileSync(paths['index.html'], 'utf8') };
  });
  rmSync(folder, { recursive: true });
  return nights;
}

it.each([
  ['a regression', FLAGS, missed, 'regression', ['fail', 'fail', 'fail']],
  ['an old loss', FLAGS, lost, 'both', ['fail', 'ok', 'ok']],
  ['an old hang', FLAGS, hang, 'both', ['fail', 'ok', 'ok']],
  ['an old missed event', FLAGS, missed, 'both', ['fail', 'ok', 'ok']],
  ['an old deviation of the API', FLAGS, deviation, 'both', ['ok', 'ok', 'ok']],
  ['a new deviation of the API', FLAGS, deviation, 'regression', ['fail', 'fail', 'fail']],
  ['an old loss and an ordinary baseline', undefined, lost, 'both', ['ok', 'ok', 'ok']],
] as const)('nights with %s have the right verdicts', (_, since, finding, outcome, expected) => {
  expect(threeNights(since, [finding, outcome]).map(({ newVerdict }) => newVerdict)).toEqual(
    expected,
  );
});

it('the message leads with the regression, its fault, the change and the work', () => {
  const [night] = threeNights(FLAGS, [lost, 'both'], [missed, 'regression']);
  expect(night!.message.split('\n').slice(1)).toEqual([
    `• regression: ${missed.title}; needs: pause`,
    `• ${lost.title}; seen in explore; the previous build has it too`,
    'Changed since the previous build: added --a',
    'Ran 70 generated tests.',
    'To do: keep this change out of production, correct it, and run the job again',
    'To do: read the findings in the report',
  ]);
});

it('the page says why a finding does not fail its night', () => {
  const [night] = threeNights(FLAGS, [deviation, 'both']);
  expect(night!.page).toContain('only a deviation of the API');
});

it('the message names an old defect only once', () => {
  const nights = threeNights(FLAGS, [missed, 'both']);
  expect(nights.map(({ message }) => message.includes(missed.title))).toEqual([true, false, false]);
});

it('the page withholds a request that crashes the store', () => {
  const crash = crashFinding({ process: 'm1', exit: '2', isPanic: true, function: 'put' }, '');
  const request = { observed: 'REQUEST', controls: { crashRequest: 'REQUEST' } };
  for (const { page } of threeNights(FLAGS, [{ ...crash, ...request }, 'both']).slice(0, 2)) {
    expect(page).toContain('possible vulnerability');
    expect(page).not.toContain('REQUEST');
  }
});
