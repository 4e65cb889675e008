/** Piped output of the commands fits 80 columns, except for a path or a command. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeReports } from '../../reports';
import { lossyStoreFailures, reportWith } from '../../reports/verdict/testing';
import { ProgressLine } from '../base/runtime/command/progress';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-width-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

it.each([
  ['check capital-cas-refused-fail.jsonl', join(__dirname, 'check/testing/cases'), /^fail /m],
  ['simulate --seeds 1', DIRECTORY, /\n1 seed: 0 failed, 0 inconclusive\n$/],
  ['report . --show', DIRECTORY, /^1 {2}DATA [^]*\n3 findings: [^]*\nreport: index.html\n$/],
])(
  'the output fits for: crucible %s',
  (line, cwd, expected) => {
    writeReports(reportWith(...lossyStoreFailures), DIRECTORY);
    const options = { cwd, encoding: 'utf8', env: {} } as const;
    const { stdout, stderr } = spawnSync(process.execPath, [MAIN, ...line.split(' ')], options);
    expect(stdout).toMatch(expected);
    const wide = `${stdout}${stderr}`.split('\n').filter(({ length }) => length > 80);
    expect(wide.filter((text) => !/^(?:crucible |- \{ finding)/.test(text))).toEqual([]);
  },
  120_000,
);

it('a notice is wrapped, and a status line that is rewritten in place ends at a word', () => {
  let output = '';
  const progress = new ProgressLine({
    isTTY: true,
    columns: 20,
    write: (text) => (output += text),
  });
  progress.line('one two three four five six');
  progress.update('one two three four five six');
  expect(output).toBe('one two three four\n  five six\n\r\u001b[Kone two three ...');
});
