/** Tests how linearizability counterexamples appear in the reports of single and merged runs. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { explainFailure, register } from '../../models';
import type { Operation } from '../../src/history';
import {
  contradictionLines,
  contradictionOf,
  mergeRuns,
  readRun,
  writeReports,
  type RunReport,
} from '..';
import { sampleContradiction, sampleReport } from './testing';
import { writeHtml } from '../write/html/html';
import { writeMarkdown } from '../write/markdown';

function failedReport(): RunReport {
  const report = sampleReport();
  const [first, ...rest] = report.properties;
  const contradictions = [sampleContradiction()];
  const counterexample = { ...first!.counterexample!, contradictions, page: 'linearizable.html' };
  return { ...report, properties: [{ ...first!, counterexample }, ...rest] };
}

describe('a contradiction (operations that cannot be linearized together)', () => {
  const operation: Operation = {
    id: 0,
    process: 0,
    f: 'write',
    key: 'x',
    input: 1,
    output: 1,
    outcome: 'ok',
    call: 1e9,
    return: 2e9,
    member: 'm1',
  };
  const lost = { ...operation, id: 1, process: 1, input: 2, outcome: 'info', return: Infinity };
  const read = { id: 2, process: 2, f: 'read', input: null, call: 3e9, return: 4e9 };
  const operations = [operation, lost as Operation, { ...operation, ...read, output: null }];

  it("is built from the checker's counterexample", () => {
    const [counterexample] = explainFailure(operations, register()).counterexamples;
    const contradiction = contradictionOf(counterexample!, ({ id }) => `operation ${id}`);
    expect(contradiction).toMatchObject({ key: 'x', isMinimal: true });
    expect(contradiction.operations).toEqual([
      { id: 0, role: 'core', text: 'operation 0', process: 0, member: 'm1', call: 1, end: 2 },
      { id: 2, role: 'culprit', text: 'operation 2', process: 2, member: 'm1', call: 3, end: 4 },
    ]);
    expect(contradiction.order).toEqual([{ text: 'operation 0', state: '1' }]);
  });

  it('is printed as a list of operations followed by a valid order of the others', () => {
    expect(contradictionLines(sampleContradiction(), { timed: true })).toEqual([
      sampleContradiction().message,
      '2 of these 3 operations contradict each other, and none can be omitted:',
      '  - 0.000000 .. 0.500000 s  m1  write(k0, 1) by process 0',
      '  · 2.000000 .. never s  -  cas(k0, <1>, 2) by process 0 (context only)',
      '  ! 4.000000 .. 4.500000 s  -  read(k0) -> 2 by process 2',
      'without the operation marked !, a valid order is:',
      '  write(k0, 1)  then <1>',
    ]);
  });

  it('is printed in the singular when it has only one operation', () => {
    const [, , culprit] = sampleContradiction().operations;
    const singleOperation = { ...sampleContradiction(), operations: [culprit!], order: [] };
    expect(contradictionLines(singleOperation)[1]).toBe('this operation is impossible:');
  });
});

describe('the report files of a run with a linearizability counterexample', () => {
  it('show the operations, their times and the reason on the HTML page', () => {
    const page = writeHtml(failedReport());
    expect(page).toContain(sampleContradiction().message.replaceAll('>', '&gt;'));
    expect(page).toMatch(/<li class="culprit">\s*<div>\s*<code>read\(k0\) -&gt; 2<\/code>/);
    expect(page).toMatch(/<li class="context">\s*<div>\s*<code>cas\(k0, &lt;1&gt;, 2\)<\/code>/);
    expect(page).toContain('process 2 · 4.000000 .. 4.500000 s');
    expect(page).toContain('href="linearizable.html#key=k0"');
    expect(page).toContain('href="#timeline-linearizable"');
    expect(page).toContain('href="#counterexample-linearizable"');
  });

  it('show plain text lines for a counterexample that has no structured operations', () => {
    const page = writeHtml(sampleReport());
    expect(page).toContain('<code>write(k0, 1)</code>');
    expect(page).toContain('<code>read(k0) -&gt; &quot;&lt;/pre&gt;&quot;</code>');
  });

  it('link from the Markdown summary to the linearization page', () => {
    const text = writeMarkdown(failedReport());
    expect(text).toContain('Linearization timeline: [linearizable.html](linearizable.html)');
  });
});

describe('stored runs with a linearizability counterexample', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-contradictions-'));
  });

  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  function storeRun(name: string): string {
    const run = join(directory, name);
    mkdirSync(run);
    writeReports(failedReport(), run);
    writeFileSync(join(run, 'linearizable.html'), `the page of ${name}`);
    return run;
  }

  it("keep the counterexample's operations when they are read back", async () => {
    const { properties } = await readRun(storeRun('a'));
    expect(properties[0]!.counterexample?.contradictions).toEqual([sampleContradiction()]);
  });

  it('keep their linearization pages when they are merged', async () => {
    const mergedDirectory = join(directory, 'merged');
    const { properties } = await mergeRuns([storeRun('a'), storeRun('b')], mergedDirectory);
    const pages = properties.flatMap(({ counterexample }) => counterexample?.page ?? []);
    expect(pages).toEqual([join('a', 'linearizable.html'), join('b', 'linearizable.html')]);
    expect(readFileSync(join(mergedDirectory, pages[1]!), 'utf8')).toBe('the page of b');
    expect(existsSync(join(mergedDirectory, pages[0]!))).toBe(true);
  });
});
