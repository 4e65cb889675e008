/** The terminal output, the Markdown summary and the HTML pages report the same findings. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { mergeRuns, writeNights, writeReports, type RunReport } from '..';
import { sampleReport } from '../result/testing';
import { writeHtml } from './html/html';
import { writeMarkdown } from './markdown';
import { diagnose } from '../verdict/diagnose';
import { renderDiagnosis } from './screen';
import { legacyFailure, lossyStoreFailures, reportWith } from '../verdict/testing';

const report = reportWith(...lossyStoreFailures);
const LOSS_TITLE = 'After kill all at 2.1 s, 107 acknowledged changes were gone';

it('terminal, HTML and Markdown output escape markup and control codes from the store', () => {
  const xss = '<img>\u001b[2J';
  const hostileReport = reportWith(
    legacyFailure(`kv/${xss}`, xss, { counterexample: { title: xss, lines: [xss] } }),
  );
  expect(renderDiagnosis(hostileReport, { colours: false })).not.toContain('\u001b');
  expect(writeHtml(hostileReport)).not.toContain('<img>');
  expect(writeMarkdown(hostileReport).replaceAll(/```text[^]*?```/g, '')).not.toContain('<img>');
});

it('Markdown and HTML reports lead with the worst finding and link its upstream issue', () => {
  expect(writeMarkdown(report).split('\n')[0]).toBe(`# ❌ ${LOSS_TITLE}`);
  expect(/<ol class="causes">.*?<\/li>/s.exec(writeHtml(report))?.[0]).toContain(LOSS_TITLE);
  for (const write of [writeMarkdown, writeHtml]) {
    expect(write(report)).toContain('https://github.com/etcd-io/etcd/issues/15220');
  }
});

it.each([report, sampleReport()])('the HTML report has exactly one anchor per link', (report) => {
  const page = writeHtml(report);
  const links = [...page.matchAll(/href="#([^"]+)"/g)].map(([, to]) => decodeURIComponent(to!));
  expect(links).not.toEqual([]);
  expect(links.filter((to) => page.split(` id="${to}"`).length !== 2)).toEqual([]);
});

describe('the saved results of several runs', () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'crucible-diagnosis-'));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  function storeRun(version: string, overrides: Partial<RunReport> = {}): string {
    const directory = join(root, version);
    mkdirSync(directory);
    writeReports({ ...report, target: { ...report.target, version }, ...overrides }, directory);
    return directory;
  }

  it('keep their own store version and reproduction command when they are merged', async () => {
    const runs = ['3.4.23', '3.5.36'].map((version) =>
      storeRun(version, { command: `test ${version}` }),
    );
    const causes = diagnose(await mergeRuns(runs, join(root, 'merged')));
    const events = causes.filter(({ harm }) => harm === 'events');
    expect(events.map(({ again, upstream }) => `${again}: ${upstream?.id}`).sort()).toEqual([
      'test 3.4.23: etcd-io/etcd#15220',
      'test 3.5.36: undefined',
    ]);
  });

  it('appear in the nightly report with next steps and environment changes', () => {
    const environment = { ...report.environment, node: 'v20.18.0' };
    storeRun('3.4.22', { startedAt: '2026-01-30T12:00:00.000Z', properties: [], environment });
    storeRun('3.4.23');
    for (const path of Object.values(writeNights(root)!.paths)) {
      const text = readFileSync(path, 'utf8');
      expect(text).toMatch(/3\.4\.22 → 3\.4\.23[^]*node: v20\.18\.0 → v20\.19\.0/);
      expect(text).not.toContain('GiB →');
      expect(text).toMatch(/107 acknowledged[^]*--only txn[^]*issues\/15220[^]*compact 7/);
      expect(text).toContain('- { finding: etcd-io/etcd#15220, reason: ');
    }
  });
});
