import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { storedBy, versionsWith } from '../../../properties/stored/testing/versions';
import { comparisonLines, withSteps } from '../../result/checkResults';
import { diagnose } from '../../verdict/diagnose';
import { causeTitle } from '../findingText';
import { mergeRuns } from '../mergeRuns';
import { parseResultJson } from '../../result/resultFile';
import type { PropertyResult, RunReport } from '../../result/runReport';
import { sampleContradiction, sampleReport } from '../../result/testing';
import { writeReports } from '../writeReports';
import { writeHtml } from './html';
import { writeJson } from '../json';
import { escapeHtml } from './markup';
import {
  failingRun,
  failure,
  operationFailure,
  passingRun,
  requestFailure,
  runWith,
  situationFailure,
  watchFailure,
} from './testing';

/** Returns the page without its styles, scripts and data. */
function markupOf(report: RunReport): string {
  return writeHtml(report).replaceAll(/<(script|style)\b.*?<\/\1>/gs, '');
}

/** Returns the text of each match of the pattern, without tags and with single spaces. */
function textsOf(report: RunReport, pattern: RegExp): readonly string[] {
  return [...markupOf(report).matchAll(pattern)].map(([match]) =>
    match
      .replaceAll(/<[^>]*>/g, '')
      .replaceAll(/\s+/g, ' ')
      .replaceAll('&quot;', '"')
      .replaceAll('&gt;', '>')
      .trim(),
  );
}

function highlighted(result: PropertyResult): readonly string[] {
  return textsOf(runWith(result), /<li class="culprit">.*?<\/code>/gs);
}

function deadLinks(report: RunReport): readonly string[] {
  const page = markupOf(report);
  const links = [...page.matchAll(/href="#([^"]+)"/g)].map(([, to]) => decodeURIComponent(to!));
  return links.filter((to) => page.split(` id="${escapeHtml(to)}"`).length !== 2);
}

const [, passedCheck, inconclusiveCheck] = sampleReport().properties as readonly [
  PropertyResult,
  PropertyResult,
  PropertyResult,
];
const knownFailure = { ...watchFailure, known: 'reported upstream' };

describe('the headline of the HTML report', () => {
  const interrupted = (report: RunReport): RunReport => ({ ...report, isInterrupted: true });

  it.each([
    ['4 findings', failingRun()],
    ['1 finding', runWith(requestFailure)],
    ['1 new finding, 1 known', runWith(requestFailure, knownFailure)],
    ['no new findings, 1 known', runWith(passedCheck, knownFailure)],
    ['passed', passingRun()],
    ['inconclusive', runWith(passedCheck, inconclusiveCheck)],
    ['inconclusive', runWith()],
    ['inconclusive, 1 known finding', runWith(inconclusiveCheck, knownFailure)],
    ['interrupted', interrupted(passingRun())],
    ['1 finding, interrupted', interrupted(runWith(requestFailure))],
  ])('names the store, its version and the result: %s', (result, report) => {
    const stored = parseResultJson(writeJson(report), new Map());
    expect(textsOf(stored, /<(title|h1)>.*?<\/\1>/gs)).toEqual([
      `etcd 3.4.23: ${result} · verify etcd`,
      `etcd 3.4.23: ${result}`,
    ]);
  });

  it('says that a merged run was interrupted if one of its runs was', async () => {
    const root = mkdtempSync(join(tmpdir(), 'crucible-html-'));
    try {
      const [whole, partial] = [join(root, 'whole'), join(root, 'partial')];
      for (const directory of [whole, partial]) mkdirSync(directory);
      writeReports(passingRun(), whole);
      writeReports(interrupted(passingRun()), partial);
      const headlineOf = async (...runs: readonly string[]) =>
        textsOf(await mergeRuns(runs, join(root, 'out')), /<h1>.*?<\/h1>/gs);
      expect(await headlineOf(whole, partial)).toEqual(['etcd 3.4.23: interrupted']);
      expect(await headlineOf(whole)).toEqual(['etcd 3.4.23: passed']);
    } finally {
      rmSync(root, { recursive: true });
    }
  });

  it('counts the targets of a merged run if there are more than two', () => {
    const headlineOf = (...targets: readonly string[]) => {
      const report = runWith(...targets.map((target) => ({ ...passedCheck, id: target, target })));
      const target = { name: targets.join(', '), how: '', memberCount: 3 };
      return textsOf({ ...report, target }, /<header.*?<\/b>/gs)[0];
    };
    expect(headlineOf('a', 'b')).toBe('a, b: passed All 2 checks passed. verify etcd');
    expect(headlineOf('a', 'b', 'c')).toBe('3 targets: passed All 3 checks passed. a, b, c');
  });

  it('is followed by the reasons of an inconclusive run, each listed once', () => {
    const twin = { ...inconclusiveCheck, id: 'twin' };
    const reasons = /<section id="reasons">.*?<\/section>/gs;
    expect(textsOf(runWith(inconclusiveCheck, twin), reasons)).toEqual([
      'Why the run is inconclusive m2 was silent Check: All agree and 1 other check',
    ]);
    expect(textsOf(runWith(inconclusiveCheck, requestFailure), reasons)).toEqual([]);
  });
});

describe('the findings of the HTML report', () => {
  const entries = /<li class="severity-.*?<\/li>/gs;

  it('are numbered by severity with known ones last, and link to a timeline or a trace', () => {
    const bare = failure('bare', 'outage', { observed: 'no counterexample' });
    const report = runWith(knownFailure, situationFailure, operationFailure, bare);
    expect(textsOf(report, entries)).toEqual([
      '1 outage Defect of bare',
      '2 reads Defect of kv/fresh timeline',
      '3 api Defect of situations/lock trace',
      '4 known Defect of watch-ordered timeline',
    ]);
    expect(deadLinks(report)).toEqual([]);
  });

  it('show a long observation in full', () => {
    const observed = 'word '.repeat(500).trim();
    expect(markupOf(runWith(failure('long', 'other', { observed })))).toContain(observed);
  });

  it('link to their traces if the histories are missing or unreadable', () => {
    const unreadable = parseResultJson(writeJson(failingRun()), new Map());
    for (const report of [unreadable, { ...failingRun(), histories: [] }]) {
      expect(markupOf(report)).not.toContain('#timeline');
      expect(textsOf(report, entries).filter((entry) => entry.endsWith(' trace'))).toHaveLength(4);
    }
  });

  it('do not link to a timeline that has none of their operations', () => {
    const example = { lines: ['lost'], history: 'kv', operationIds: [999] };
    const report = runWith(failure('lost', 'data', { observed: 'lost' }, example));
    expect(markupOf(report)).not.toContain('#timeline-');
  });
});

describe('a counterexample in the HTML report', () => {
  it.each([
    ['a request search', requestFailure, 'm1: get "a" -> no keys'],
    ['a rule', operationFailure, 'read k0 -> stale'],
    ['a watch', watchFailure, '2.500000 s revision 7'],
    ['a situation', situationFailure, '0.200 s lock "q" -> ok'],
  ])('highlights the offending step of %s', (_, result, text) => {
    expect(highlighted(result)).toEqual([text]);
  });

  it('highlights the last request of a search that sent other revisions', () => {
    const details = { observed: '', actual: 'a', expected: 'b', step: { text: 'compact 2' } };
    const lines = ['m1: put', 'm1: compact 902', ...withSteps(comparisonLines('a', 'b')).lines];
    expect(highlighted(failure('x', 'api', details, { lines }))).toEqual(['m1: compact 902']);
  });

  it('adds an offending step that no line shows, and invents none', () => {
    const example = { lines: ['first', 'last'] };
    const step = { text: 'third', seconds: 1 };
    expect(highlighted(failure('x', 'api', { observed: '', step }, example))).toEqual(['third']);
    expect(highlighted(failure('x', 'api', { observed: '' }, example))).toEqual([]);
  });

  it('marks the request that crashed a member, and does not print it again', () => {
    const lines = ['m1: alarm -> no result'];
    const example = { lines, steps: lines.map((text) => ({ text })) };
    const details = { observed: '', step: { text: 'alarm' } };
    expect(highlighted(failure('x', 'api', details, example))).toEqual(lines);
  });

  it('shows each operation once, with its bar, and the fault between them', () => {
    const report = runWith(operationFailure);
    expect(textsOf(report, /<li class="(?:core|fault|culprit)">.*?<\/code>/gs)).toEqual([
      'write k0 11 -> ok',
      'kill leader',
      'read k0 -> stale',
    ]);
    expect(markupOf(report).match(/left:[^"]+/g)).toEqual([
      'left:0.0%;right:99.7%',
      'left:30.9%;right:34.7%',
      'left:99.7%;right:0.0%',
    ]);
    for (const text of ['write k0 11', 'a read was stale']) {
      expect(markupOf(report).split(text)).toHaveLength(2);
    }
  });

  it('replaces an observation that only repeats it, but not one that says more', () => {
    const steps = withSteps([
      { text: 'first', role: 'offending' },
      'get "a"',
      ...comparisonLines('no keys', 'one key'),
    ]);
    const current = { ...requestFailure, counterexample: { title: '', ...steps } };
    expect(highlighted(current)).toEqual(['first']);
    expect(markupOf(runWith(current)).split('one key')).toHaveLength(2);
    const observed = `${requestFailure.reason}. Every member lacked it`;
    const finding = { ...requestFailure.finding!, observed };
    expect(markupOf(runWith({ ...requestFailure, finding }))).toContain('Every member lacked it');
  });

  it("states the checker's message once, and gives each key its own place on the timeline", () => {
    const first = sampleContradiction();
    const contradictions = [first, { ...first, key: 'k1', message: 'k1 went back' }];
    const example = { lines: [], history: 'kv', contradictions };
    const report = runWith(failure('linearizable', 'data', { observed: first.message }, example));
    const page = markupOf(report);
    expect(page.split(escapeHtml(first.message))).toHaveLength(2);
    expect(page).toMatch(/Key k1 is not linearizable.*#timeline2-linearizable.*k1 went back/s);
    expect(deadLinks(report)).toEqual([]);
  });

  it('of an inconclusive check is shown with that check', () => {
    const { counterexample } = operationFailure;
    const report = runWith({ ...inconclusiveCheck, counterexample: counterexample! });
    expect(markupOf(report)).toMatch(/id="checks-unknown".*read k0.*href="#timeline-agree"/s);
    expect(deadLinks(report)).toEqual([]);
  });
});

it('the HTML report shows three notes, and collapses further ones', () => {
  const notesOf = (...notes: readonly string[]) =>
    textsOf({ ...passingRun(), notes }, /<section id="notes">.*?<\/section>/gs);
  expect(notesOf('a', 'b', 'a', 'c', 'd')).toEqual(['Notes abc More notes (1) d']);
  expect(notesOf()).toEqual([]);
});

it.each(versionsWith('failed.json.gz'))(
  'the failed runs that %s stored are rendered',
  (version) => {
    const text = gunzipSync(readFileSync(storedBy(version, 'failed.json.gz'))).toString();
    for (const stored of Object.values(JSON.parse(text) as Record<string, object>)) {
      const report = parseResultJson(JSON.stringify(stored), new Map());
      const titles = textsOf(report, /<h3 class="title">.*?<\/h3>/gs);
      expect(titles.length).toBe(diagnose(report).length);
      expect(titles[0]).toBe(causeTitle(diagnose(report)[0]!));
      expect(deadLinks(report)).toEqual([]);
      expect(markupOf(report)).not.toMatch(/\bundefined\b|\bNaN\b/);
    }
  },
);
