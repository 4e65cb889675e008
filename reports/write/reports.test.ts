import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { inflateSync } from 'node:zlib';

import fc from 'fast-check';

import type { Operation } from '../../src/history';
import {
  createRunDirectory,
  headline,
  overallVerdict,
  readRun,
  renderDiagnosis,
  writeReports,
  type PropertyResult,
  type Verdict,
} from '..';
import { bucketsOf, percentile } from './html/buckets';
import { encodeColumns, lanesOf } from './html/columns';
import { describeCompletion, describeInvocation } from '../result/describe';
import { countDuringFaults, faultWindows } from '../result/faultWindows';
import { writeAmongRuns } from '../nights/writeAmongRuns';
import { sampleHistory, sampleReport } from '../result/testing';
import { writeHtml } from './html/html';
import { writeJunit } from './junit';
import { writeMarkdown } from './markdown';

/** Throws unless the text is a tree of elements with escaped text in between. */
function assertWellFormed(xml: string): void {
  const open: string[] = [];
  const pattern = /<\?[^>]*\?>|<(\/?)([A-Za-z-]+)((?:\s+[A-Za-z-]+="[^"<]*")*)\s*(\/?)>|([^<]+)/gy;
  let end = 0;
  for (const match of xml.matchAll(pattern)) {
    if (match.index !== end) throw new Error(`no XML at ${end}: ${xml.slice(end, end + 60)}`);
    end += match[0].length;
    const [, closing, name, , empty, text] = match;
    if (/&(?!(amp|lt|gt|quot|#\d+);)/.test(match[0])) throw new Error(`bare & in ${match[0]}`);
    if (text !== undefined || name === undefined || empty) continue;
    if (!closing) open.push(name);
    else if (open.pop() !== name) throw new Error(`</${name}> closes nothing`);
  }
  if (end !== xml.length || open.length > 0) throw new Error(`ends inside ${open.join('/')}`);
}

const verdicts = ['ok', 'fail', 'unknown', 'skipped'] as const;

describe('the overall verdict', () => {
  const verdictOf = (...list: readonly Verdict[]) =>
    overallVerdict(list.map((verdict) => ({ verdict })));

  it('is the worst verdict, ignoring skipped checks', () => {
    expect(verdictOf('ok', 'skipped')).toBe('ok');
    expect(verdictOf('ok', 'unknown')).toBe('unknown');
    expect(verdictOf('unknown', 'fail', 'ok')).toBe('fail');
  });

  it('is never ok when nothing was checked', () => {
    expect(verdictOf()).toBe('unknown');
    expect(verdictOf('skipped')).toBe('unknown');
  });

  it('has a headline that counts the checks', () => {
    const headlineOf = (...list: readonly Verdict[]) =>
      headline(list.map((verdict) => ({ id: '', title: '', verdict, evidence: {} })));
    expect(headlineOf('fail', 'ok', 'skipped')).toBe('1 of 2 checks failed');
    expect(headlineOf('unknown', 'ok')).toBe('1 of 2 checks was inconclusive');
    expect(headlineOf('ok', 'ok')).toBe('All 2 checks passed');
    expect(headlineOf('skipped')).toBe('Nothing was checked');
  });
});

describe('a store that was upgraded', () => {
  it('is reported with the versions that each member ran in each workload', () => {
    const report = sampleReport();
    const members = [
      { history: 'kv', name: 'm1', versions: ['3.5.36'] },
      { history: 'kv', name: 'm2', versions: ['3.5.36', '3.6.17'] },
      { history: 'txn', name: 'm1', versions: ['3.6.17'] },
    ];
    const upgradedReport = { ...report, target: { ...report.target, members } };
    for (const text of [
      renderDiagnosis(upgradedReport, { colours: false }),
      writeMarkdown(upgradedReport),
      writeHtml(upgradedReport),
    ]) {
      expect(text).toMatch(/versions: kv: m1 3\.5\.36, m2 3\.5\.36 (?:\\?>|&gt;) 3\.6\.17/i);
      expect(text).toMatch(/versions: txn: m1 3\.6\.17/i);
    }
    expect(renderDiagnosis(report, { colours: false })).not.toContain('versions:');
  });
});

describe('the time windows of faults', () => {
  it('extend from the start of the injection to the verified recovery', () => {
    const { faults, operations } = sampleHistory();
    const windows = faultWindows(faults);
    expect(windows).toMatchObject([{ fault: 'kill leader', start: 1.2e9, end: 2.6e9 }]);
    expect(countDuringFaults(operations, windows)).toBe(2);
  });

  it('stay open and record the error when recovery was not verified', () => {
    const records = [
      { fault: 'f', phase: 'inject' as const, targets: ['m1'], time: 1 },
      { fault: 'f', phase: 'failed' as const, targets: ['m1'], time: 2, detail: 'no leader' },
    ];
    expect(faultWindows(records)).toMatchObject([{ end: Infinity, failure: 'no leader' }]);
  });
});

describe('the time buckets of the throughput and latency charts', () => {
  it('count every operation exactly once', () => {
    const operations = fc.array(
      fc.record({
        call: fc.integer({ min: 0, max: 60_000 }),
        took: fc.integer({ min: 0, max: 5_000 }),
        outcome: fc.constantFrom('ok' as const, 'fail' as const, 'info' as const),
      }),
    );
    fc.assert(
      fc.property(operations, (list) => {
        const history = list.map(({ call, took: duration, outcome }) => {
          const end = outcome === 'info' ? Infinity : call + duration;
          return { call: call * 1e6, return: end * 1e6, outcome } as Operation;
        });
        const buckets = bucketsOf(history, 65);
        const sum = (values: readonly number[]): number =>
          Math.round(values.reduce((total, value) => total + value * buckets.bucketSeconds, 0));
        for (const outcome of ['ok', 'fail', 'info'] as const) {
          expect(sum(buckets[outcome])).toBe(list.filter((o) => o.outcome === outcome).length);
        }
      }),
    );
  });

  it('have exact percentiles', () => {
    const values = Array.from({ length: 100 }, (_, i) => i + 1);
    expect(percentile(values, 0.5)).toBe(50);
    expect(percentile(values, 0.99)).toBe(99);
    expect(percentile(values, 1)).toBe(100);
    expect(percentile([], 0.5)).toBeNull();
  });
});

describe('the column encoding of a history for the HTML page', () => {
  it('stores each field of the operations as a column', () => {
    const { operations } = sampleHistory();
    const columns = encodeColumns(operations);
    const bytes = inflateSync(Buffer.from(columns.numbers, 'base64'));
    const n = columns.count;
    expect(bytes.length).toBe(22 * n);
    const u32 = (column: number): number[] =>
      Array.from({ length: n }, (_, i) => bytes.readUInt32LE(4 * (column * n + i)));
    expect(u32(0)).toEqual([0, 1e6, 1e6, 1e6, 1e6]);
    expect(u32(1)).toEqual([5e5, 5e5, 0xffffffff, 5e5, 5e5]);
    expect(u32(2)).toEqual(operations.map(({ id }) => id));
    const texts = inflateSync(Buffer.from(columns.texts, 'base64')).toString('utf8').split('\n');
    expect(texts).toHaveLength(2 * n);
    expect(texts[0]).toBe('write k0 1');
    expect(columns.members).toEqual(['m1', 'm2']);
    expect([...bytes.subarray(21 * n)]).toEqual([0, 0, 2, 1, 0]);
  });

  it('keeps a client in its timeline row when it gets a new process id after a timeout', () => {
    expect(lanesOf(sampleHistory().operations)).toEqual([0, 1, 0, 1, 0]);
  });
});

describe('the description of an operation', () => {
  const input = (fields: Partial<Operation>) =>
    describeInvocation({ ...sampleHistory().operations[0]!, key: 'k0', ...fields });
  const outcomeText = (fields: Partial<Operation>) =>
    describeCompletion({
      ...sampleHistory().operations[0]!,
      f: 'range',
      input: {},
      rev: undefined,
      ...fields,
    });

  it('shows the request', () => {
    expect(input({ f: 'cas', input: [1, 2] })).toBe('cas k0 1 → 2');
    expect(input({ f: 'put', input: { value: 'v' } })).toBe('put "k0" = "v"');
    expect(input({ f: 'range', input: { end: 'l', limit: 2 } })).toBe('get "k0".."l", limit 2');
    const compare = [{ key: 'k0', target: 'mod', result: 'equal', value: 3 }];
    const success = [{ f: 'put', key: 'k1', value: { value: 'x' } }];
    const failure = [{ f: 'range', key: 'k0', value: {} }];
    const txn = { f: 'txn', key: undefined, input: { compare, success, failure } };
    expect(input(txn)).toBe('txn if mod of "k0" = 3 then { put "k1" = "x" } else { get "k0" }');
  });

  it('shows the outcome', () => {
    expect(outcomeText({ output: undefined })).toBe('ok');
    expect(outcomeText({ outcome: 'info', error: 'gone' })).toBe('unknown (gone)');
    expect(outcomeText({ outcome: 'fail', error: 'no' })).toBe('rejected (no)');
    const kv = { key: 'k0', value: 'v', mod: 7, create: 7, version: 1 };
    expect(outcomeText({ output: { kvs: [kv], count: 1 }, rev: 9 })).toBe(
      '"k0" = "v" (created 7, changed 7, version 1); count 1 at revision 9',
    );
    const results = [{ kvs: [], count: 0 }, { deleted: 2 }];
    expect(outcomeText({ output: { succeeded: false, results } })).toBe(
      'else { no keys; count 0; 2 deleted }',
    );
  });

  it('truncates long values', () => {
    expect(input({ f: 'put', input: 'x'.repeat(10_000) }).length).toBeLessThan(300);
  });
});

describe('junit.xml', () => {
  it('counts failed, inconclusive and skipped checks', () => {
    const xml = writeJunit(sampleReport());
    assertWellFormed(xml);
    expect(xml).toContain('tests="4" failures="1" errors="1" skipped="1"');
    expect(xml).toContain('<failure message="k0 &amp; k1 went back"');
    expect(xml).toContain('read(k0) -&gt; &quot;&lt;/pre&gt;&quot;');
    expect(xml).toContain('<skipped message="no clock faults"/>');
  });

  it('is well-formed XML for arbitrary strings from a store', () => {
    const property = fc.record({
      id: fc.string({ unit: 'binary' }),
      title: fc.string({ unit: 'binary' }),
      verdict: fc.constantFrom(...verdicts),
      evidence: fc.constant({}),
      reason: fc.string({ unit: 'binary' }),
    });
    fc.assert(
      fc.property(fc.array(property), fc.string({ unit: 'binary' }), (properties, seed) => {
        assertWellFormed(writeJunit({ ...sampleReport(), properties, seed }));
      }),
    );
  });
});

describe('index.html', () => {
  const page = writeHtml(sampleReport());

  it('loads no external resources', () => {
    expect(page).not.toMatch(/<(script|link|img)[^>]+(src|href)=/);
    expect(page).not.toMatch(/@import|url\((?!data:)/);
    expect(page).toContain('default-src &#39;none&#39;');
  });

  it('contains syntactically valid scripts and JSON data', () => {
    const scripts = [...page.matchAll(/<script([^>]*)>([\s\S]*?)<\/script>/g)];
    expect(scripts).toHaveLength(3);
    for (const [, attributes, source] of scripts) {
      // The joined modules import nothing, so without `export` they parse as one script.
      const code = `'use strict'; { ${source!.replaceAll(/^export /gm, '')}\n}`;
      if (!attributes!.includes('json')) expect(() => new Script(code)).not.toThrow();
    }
    const data = JSON.parse(scripts[0]![2]!) as { histories: Record<string, unknown>[] };
    expect(data.histories).toHaveLength(1);
    expect(data.histories[0]).toMatchObject({ name: 'sample', seconds: 4.5, badIds: [0, 4] });
    expect(data.histories[0]!['faults']).toMatchObject([{ start: 1.2, end: 2.6, targets: ['m1'] }]);
  });

  it('shows the verdict, the checks, the evidence and the reproduce command', () => {
    expect(page).toContain('1 of 3 checks failed');
    expect(page).toContain('12,345 operations · 1 fault · 5.0 s');
    expect(page).toContain('a read was &lt;stale&gt;');
    expect(page).toContain('read(k0) -&gt; &quot;&lt;/pre&gt;&quot;');
    expect(page).toContain('crucible chaos --seed &quot;a b&quot;');
  });

  it('lists failed checks first', () => {
    const { properties, ...rest } = sampleReport();
    const reversed = writeHtml({ ...rest, properties: [...properties].reverse() });
    const ids = [...reversed.matchAll(/<tr id="property-([^"]+)"/g)].map(([, id]) => id);
    const verdictOf = new Map(properties.map(({ id, verdict }) => [id, verdict]));
    expect(ids).toHaveLength(properties.length);
    expect(verdictOf.get(ids[0]!)).toBe('fail');
    expect(verdictOf.get(ids.at(-1)!)).toBe('skipped');
  });

  it('escapes the name of the run', () => {
    expect(page).not.toContain('<sample>');
    expect(page).toContain('chaos &lt;sample&gt;');
  });

  it('stays small with many operations', () => {
    const [template] = sampleHistory().operations;
    const operations = Array.from({ length: 20_000 }, (_, id): Operation => {
      return { ...template!, id, call: id * 1e5, return: id * 1e5 + 9e4, input: id };
    });
    const history = { meta: {}, operations, faults: [] };
    const largePage = writeHtml({ ...sampleReport(), histories: [{ name: 'sample', history }] });
    expect(largePage.length - page.length).toBeLessThan(600_000);
  });
});

describe('summary.md', () => {
  it('has a row for each check and shows the counterexample', () => {
    const text = writeMarkdown(sampleReport());
    expect(text).toContain(
      '| Reads return the newest write<br>a read was \\<stale\\> | ❌ failed |',
    );
    expect(text).toContain('| All agree<br>m2 was silent | ❔ inconclusive |');
    expect(text).toContain('```text\nwrite(k0, 1)');
    expect(text).toContain('kill leader ×1');
  });

  it('fits a CI job page by keeping the most severe results and counting the omitted ones', () => {
    const { properties, ...rest } = sampleReport();
    const [failed, passed, inconclusive, skipped] = properties as [
      PropertyResult,
      PropertyResult,
      PropertyResult,
      PropertyResult,
    ];
    const copies = (property: PropertyResult, count: number): PropertyResult[] =>
      Array.from({ length: count }, (_, i) => ({ ...property, title: `${property.title} ${i}` }));
    const long = { ...failed.counterexample!, lines: Array<string>(9_000).fill('é'.repeat(300)) };
    const text = writeMarkdown({
      ...rest,
      properties: [
        ...copies(skipped, 2_000),
        ...copies(passed, 9_000),
        inconclusive,
        { ...failed, title: 'Torn', counterexample: long },
        ...copies(failed, 3),
      ],
    });
    // A GitHub Actions step shows at most 1 MiB, and several summaries must fit into that.
    expect(Buffer.byteLength(text)).toBeLessThan(200 * 1024);
    const lines = text.split('\n');
    expect(lines.findIndex((line) => line.startsWith('| Torn'))).toBeLessThan(
      lines.findIndex((line) => line.startsWith('| All agree')),
    );
    expect(lines.filter((line) => line.includes('<b>reads</b>'))).toHaveLength(1);
    expect(lines.some((line) => /^\.\.\. and [\d,]+ more lines$/.test(line))).toBe(true);
    const leftOut = lines.find((line) => line.startsWith('Omitted: '));
    expect(leftOut).toMatch(/ [\d,]+ passed checks, 2,000 skipped checks\. .*index\.html/);
    expect(text).toContain('## Reproduce');
    expect(writeMarkdown(sampleReport())).not.toContain('Omitted');
  });
});

describe('stored runs', () => {
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'crucible-reports-test-'));
  });

  afterEach(() => rmSync(root, { recursive: true }));

  it('can be read back and written again', async () => {
    const directory = createRunDirectory(root, new Date(0));
    const paths = writeReports(sampleReport(), directory);
    const report = await readRun(directory);
    expect(report.properties).toEqual(sampleReport().properties);
    expect(report.histories[0]?.history.operations).toHaveLength(5);
    const originalJson = readFileSync(paths['result.json'], 'utf8');
    writeReports(report, directory);
    expect(readFileSync(paths['result.json'], 'utf8')).toBe(originalJson);
    const names = ['history.jsonl', 'index.html', 'junit.xml', 'result.json', 'summary.md'];
    expect(readdirSync(directory).sort()).toEqual(['findings', ...names]);
  });

  it('are listed newest first, and `latest` links to the newest', () => {
    const older = createRunDirectory(root, new Date(0));
    const newer = createRunDirectory(root, new Date(1_000));
    for (const directory of [older, newer]) {
      writeAmongRuns(sampleReport(), directory);
    }
    const unfinished = createRunDirectory(root, new Date(2_000));
    expect(unfinished).not.toBe(newer);
    expect(join(root, readlinkSync(join(root, 'latest')))).toBe(newer);
    const list = readFileSync(join(root, 'index.html'), 'utf8');
    expect(list.indexOf('00-00-01')).toBeLessThan(list.indexOf('00-00-00'));
    expect(list).not.toContain('<sample>');
  });

  it('get separate directories even if they start at the same time', () => {
    const startedAt = new Date(0);
    expect(createRunDirectory(root, startedAt)).not.toBe(createRunDirectory(root, startedAt));
  });

  it('fail with the reason when the directory is not writable', () => {
    const file = join(root, 'file');
    writeFileSync(file, '');
    expect(() => createRunDirectory(join(file, 'runs'), new Date())).toThrow(
      /cannot write reports to .*file\/runs: ENOTDIR/,
    );
  });

  it('are rejected when their format version is unknown', async () => {
    mkdirSync(join(root, 'run'));
    writeFileSync(join(root, 'run', 'result.json'), '{"formatVersion": 99, "histories": []}');
    await expect(readRun(join(root, 'run'))).rejects.toThrow(
      /format version 1, but it has version 99/,
    );
  });
});
