import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { emptyReport } from '../../../chaos';
import { writeReports } from '../../../reports';

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');
const cwd = mkdtempSync(join(tmpdir(), 'crucible-report-'));
afterAll(() => rmSync(cwd, { recursive: true }));

function report(...words: readonly string[]) {
  return spawnSync(process.execPath, [MAIN, 'report', ...words], { cwd, encoding: 'utf8' });
}

it('a bare report shows the latest run, or says that there is none', () => {
  const withoutRun = report();
  expect(withoutRun.status).toBe(64);
  expect(withoutRun.stderr).toContain('there is no reports/runs/latest');

  const latest = join(cwd, 'reports/runs/latest');
  mkdirSync(latest, { recursive: true });
  writeReports(emptyReport({ title: 'verify', command: '' }, 'etcd', ''), latest);
  expect(report()).toMatchObject({ status: 0, stdout: report(latest, '--show').stdout });
});
