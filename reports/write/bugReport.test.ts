/** Each finding has its own title and its own folder. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf, type Finding } from '../../models';
import { failed } from '../result/checkResults';
import { diagnose } from '../verdict/diagnose';
import { causeTitle } from './findingText';
import { reportWith } from '../verdict/testing';
import type { Script } from '../result/runReport';
import { writeReports } from './writeReports';
import { bugReportOf } from './bugReport';

const directory = mkdtempSync(join(tmpdir(), 'crucible-bug-report-'));
afterAll(() => rmSync(directory, { recursive: true }));

const HOSTILE = '```\n# <img src=x> @everyone';

function result(id: string, fields: Partial<Finding>, script?: Script) {
  const finding = { ...findingOf(findingKinds.stale, { observed: HOSTILE }), ...fields };
  return failed({ id, title: id }, {}, finding, { title: '', lines: [HOSTILE], script });
}

function crash(line: string, fields: Partial<Finding> = {}) {
  const exit = { process: 'm1', exit: 'exit code 2', isPanic: true, reason: 'new words', line };
  const own = { signature: line, observed: 'crash', crash: exit, trigger: 'client' } as const;
  return result(line, { ...findingOf(findingKinds.crash, own), ...fields });
}

function on(name: string, ...results: ReturnType<typeof result>[]) {
  return { ...reportWith(...results), target: { name, how: '', version: '3.7.4', memberCount: 3 } };
}

const titlesOf = (run: ReturnType<typeof on>) => diagnose(run).map(causeTitle);

it('two crashes have two titles, and only a request makes a possible vulnerability', () => {
  expect(titlesOf(on('etcd', crash('a.go:1'), crash('a.go:2', { trigger: 'fault' })))).toEqual([
    'A member crashed (a.go:1) (possible vulnerability)',
    'A member crashed (a.go:2)',
  ]);
});

it('a known crash is recognised by its shrunk requests, whatever it prints', () => {
  const traits = ['txn: delete to the end', 'txn: put', 'txn: put with ignoreLease'];
  const [short, long] = [2, 30].map((steps) => crash('a.go:1', { traits, counts: { steps } }));
  expect(titlesOf(on('etcd', short!))[0]).toContain('#22445');
  expect(titlesOf(on('etcd', long!))[0]).not.toContain('#22445');
});

it('behaviour that upstream intends is marked, and comes after less severe findings', () => {
  const intended = result('situations/forced-cluster-from-a-learner', { category: 'outage' });
  const run = on('etcd', intended, result('other', { signature: 'other', category: 'api' }));
  expect(titlesOf(run)[1]).toMatch(/#13213\) \(documented or intended\)$/);
});

it('a report is marked private, and speaks of upstream issues only where they are listed', () => {
  const [etcd, other] = ['etcd', 'other'].map((name) => {
    const run = on(name, crash('a.go:1'));
    return bugReportOf(diagnose(run)[0]!, run);
  });
  expect(etcd).toMatch(/^> \*\*PRIVATE.*No upstream issue/);
  expect(other).toMatch(/^> \*\*PRIVATE/);
  expect(other).not.toContain('upstream');
});

it("a run gets a folder for each finding, and a second report keeps the user's files", () => {
  const run = { outcome: 'reproduced', output: HOSTILE } as const;
  const control = { outcome: 'not reproduced', output: '', store: 'baseline' } as const;
  const setup = { memberCount: 1, commandLine: 'etcd --some-flag' };
  const stale = result('stale', {}, { text: 'exit 1', run, setup, control });
  writeReports(on('etcd', crash('a.go:1'), stale), directory);
  const read = (path: string) => readFileSync(join(directory, path), 'utf8');
  for (const path of ['1-private/report.md', '2/report.md', '2/reproduce.sh']) {
    expect(read('index.html')).toContain(`href="findings/${path}"`);
    expect(existsSync(join(directory, 'findings', path))).toBe(true);
  }
  const text = read('findings/2/report.md');
  expect(text).toContain('## Steps\n\n````text');
  expect(text).toMatch(/3\.7\.4, 1 member[^]*--some-flag[^]*#linearizability[^]*: reproduced/);
  expect(text.replaceAll(/^````text$[^]*?^````$/gm, '')).not.toContain('<img');
  writeFileSync(join(directory, 'findings/2/notes'), '');
  writeReports(on('etcd', stale), directory);
  const files = readdirSync(join(directory, 'findings'), { recursive: true });
  expect(files.sort()).toEqual(['1', '1/report.md', '1/reproduce.sh', '2', '2/notes']);
});

it('a report calls no script a reproduction without a control, and has a copy of the plan', () => {
  const script = { text: 'exit 1', run: { outcome: 'reproduced', output: '' } } as const;
  const invocation = { name: 'verify', operands: [], options: [] };
  const stale = result('stale', { plan: '{}', planFile: '/elsewhere/plan-1.json' }, script);
  writeReports({ ...on('etcd', stale), invocation }, directory);
  const read = (name: string) => readFileSync(join(directory, 'findings/1', name), 'utf8');
  expect(read('report.md')).toMatch(/had no control[^]*crucible replay plan\.json/);
  expect(read('plan.json')).toBe('{}');
});
