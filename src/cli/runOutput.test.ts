/** The ending of a run, as a terminal of the default size shows it. */
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';

import { createRunDirectory, failed, type PropertyResult } from '../../reports';
import { reportWith } from '../../reports/verdict/testing';
import { renderText } from './runOutput';

const ROOT = mkdtempSync(join(tmpdir(), 'crucible-ending-'));
const RUNS = join(ROOT, 'reports', 'runs');
const invocation = { name: 'verify', operands: [], options: [{ flag: '--quick' }] };
const older = createRunDirectory(RUNS, new Date(0));
const newest = createRunDirectory(RUNS, new Date(1_000));

beforeAll(() => {
  symlinkSync(newest, join(RUNS, 'latest'));
  jest.spyOn(process, 'cwd').mockReturnValue(ROOT);
  jest.replaceProperty(process, 'env', { ...process.env, COLUMNS: '80', NO_COLOR: '1' });
});
afterAll(() => {
  jest.restoreAllMocks();
  rmSync(ROOT, { recursive: true });
});

function failure(id: string, title: string, lines: readonly string[] = []): PropertyResult {
  const finding = { kind: id, category: 'data', signature: id, title, observed: title } as const;
  return failed({ id: `kill/${id}`, title }, {}, finding, { title, lines });
}

function endingOf(results: readonly PropertyResult[], directory = newest): string {
  return renderText({ ...reportWith(...results), invocation, notes: [] }, directory, {});
}

it('the ending and a prompt fit 24 lines of 80 columns, and finding 1 comes first', () => {
  const sentence = fc
    .array(fc.stringMatching(/^[a-z]{1,12}$/), { minLength: 1, maxLength: 25, size: 'max' })
    .map((words) => words.join(' '));
  const texts = (minLength: number) => fc.array(sentence, { minLength, maxLength: 20 });
  fc.assert(
    fc.property(texts(1), texts(0), texts(0), (titles, steps, reasons) => {
      const open = reasons.map((reason): PropertyResult => ({
        id: 'a',
        title: 'a',
        verdict: 'unknown',
        evidence: {},
        reason,
      }));
      const failures = titles.map((title, i) => failure(`f${i}`, title, steps));
      const lines = endingOf([...failures, ...open])
        .trimEnd()
        .split('\n');
      expect(lines.length).toBeLessThan(24);
      expect(lines.filter((line) => line.length > 80)).toEqual([]);
      expect(lines[0]).toMatch(/^1 {2}DATA /);
    }),
  );
});

it('the commands use `latest` only for the run that it leads to', () => {
  const results = [failure('a', 'lost')];
  expect(endingOf(results)).toContain('\nnpx crucible report reports/runs/latest --rows\n');
  expect(endingOf(results, older)).not.toContain('latest');
});
