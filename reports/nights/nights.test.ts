import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import type { PropertyResult, Verdict } from '../result/runReport';
import { sampleReport } from '../result/testing';
import { writeNightsSummary } from './nightsSummary';
import { writeReports } from '../write/writeReports';
import { nightlyFindings, streakOf } from './findings';
import { nightStateOf, nightsOf } from './nights';
import { nightHeadline } from './headline';
import type { StoredRun } from '../result/storedRuns';
import { writeNights } from './writeNights';

type CheckOutcome = Verdict | 'known';

function property(id: string, outcome: CheckOutcome): PropertyResult {
  const verdict = outcome === 'known' ? 'fail' : outcome;
  const known = outcome === 'known' ? { known: 'a bug, until 2999-12-31' } : {};
  return { id, title: `${id} holds`, verdict, evidence: {}, ...known };
}

/** Builds a run on a day in December from a map of check names to outcomes. */
function run(
  day: number,
  outcomes: Readonly<Record<string, CheckOutcome>>,
  overrides: Partial<StoredRun> = {},
): StoredRun {
  return {
    path: `run-${day}`,
    title: 'chaos',
    seconds: 60,
    seed: 'x',
    command: 'crucible chaos',
    startedAt: new Date(Date.UTC(2026, 11, day, 2, 17)).toISOString(),
    target: { name: 'etcd', how: 'etcd', memberCount: 3 },
    label: 'etcd 3.6',
    operations: 100,
    faults: [{ name: 'kill', label: 'kill', colour: 'red', count: 3 }],
    environment: {},
    memoryMiB: 0,
    notes: [],
    properties: Object.entries(outcomes).map(([id, outcome]) => property(id, outcome)),
    ...overrides,
  };
}

/** Groups runs that are given oldest first. `nightsOf` expects them newest first. */
function nights(...runs: readonly StoredRun[]) {
  return nightsOf([...runs].reverse());
}

it('the nightly chat message says what was tested, and why a night did not run', () => {
  const messageFor = (name: string, verdict: Verdict = 'ok'): string | undefined => {
    const folder = mkdtempSync(join(tmpdir(), 'crucible-nights-'));
    const target = { name, how: 'not started', memberCount: 0, clusterName: 'prod' };
    const properties = [{ ...property('completed', verdict), reason: 'm1 exited\nbad flag' }];
    mkdirSync(join(folder, 'run'));
    writeReports({ ...sampleReport(), target, properties }, join(folder, 'run'));
    const message = writeNights(folder)?.message;
    rmSync(folder, { recursive: true });
    return message;
  };
  expect(messageFor('etcd')).toMatch(/^Nightly test of a temporary cluster, not of prod itself: /);
  expect(messageFor('etcd', 'unknown')).toMatch(
    /^Did not run: .* prod .*\n.*\nReason: m1 exited bad flag\n/,
  );
  expect(messageFor('endpoints')).toMatch(/^Nightly test of prod: /);
});

describe('a new failure in the nightly report', () => {
  it('is one that no earlier night had', () => {
    const all = nights(run(1, { a: 'ok' }), run(2, { a: 'unknown' }), run(3, { a: 'fail' }));
    expect(nightlyFindings(all, 'new')).toMatchObject([{ title: 'a holds', target: 'etcd 3.6' }]);
    expect(nightHeadline(all).sentence).toBe('1 new finding on etcd 3.6.');
  });

  it('excludes repeated failures, known failures and failures on other targets', () => {
    const all = nights(
      run(1, { a: 'fail', b: 'known', c: 'ok' }),
      run(1, { c: 'fail' }, { label: 'etcd 3.5' }),
      run(2, { a: 'fail', b: 'fail', c: 'ok' }),
      run(2, { c: 'fail' }, { label: 'etcd 3.5' }),
    );
    expect(nightlyFindings(all, 'new')).toEqual([]);
    expect(nightlyFindings(all, 'broken')).toHaveLength(3);
    expect(nightHeadline(all).sentence).toBe(
      'No new findings; 3 earlier findings remain on etcd 3.5 and etcd 3.6.',
    );
  });

  it("groups a check's failures in several workloads, and their symptoms, as one finding", () => {
    const symptom = { ...property('kill/agree', 'fail'), symptomOf: 'kill/durable' };
    const last = run(2, { 'kill/durable': 'fail', 'disk/durable': 'fail', 'lag/durable': 'ok' });
    const all = nights({ ...last, properties: [...last.properties, symptom] });
    const [finding, ...others] = nightlyFindings(all, 'new');
    expect(others).toEqual([]);
    expect(finding).toMatchObject({ parts: ['kill', 'disk'] });
    expect(finding!.symptoms.map(({ promise }) => promise)).toEqual(['kill/agree']);
  });
});

describe('a defect that a search finds', () => {
  /** Builds a run whose checks are numbered in the order of these signatures. */
  const found = (day: number, signatures: string[], overrides: Partial<StoredRun> = {}) => {
    const properties = signatures.map((signature, i) => ({
      ...property(`explore/generated-cases${i === 0 ? '' : `-${i + 1}`}`, 'fail'),
      finding: { kind: 'x', signature, title: signature, category: 'api' as const, observed: '' },
    }));
    return run(
      day,
      { 'explore/generated-cases': 'ok' },
      { ...(signatures[0] && { properties }), ...overrides },
    );
  };
  const newIn = (...runs: StoredRun[]) =>
    nightlyFindings(nights(...runs), 'new').map(({ cause }) => cause!.signature);
  const replayOf = (outcome: 'fixed' | 'undecided') => ({
    replays: [
      { names: ['A'], signature: 'A', title: 'A', outcome, tally: { runs: 3, failures: 0 } },
    ],
  });

  it('is new exactly if no earlier night had it, whichever checks show it', () => {
    const night = fc.shuffledSubarray(['A', 'B', 'C', 'D']);
    fc.assert(
      fc.property(fc.array(night, { maxLength: 5 }), night, night, (earlier, one, other) => {
        const runs = earlier.map((signatures, i) => found(i + 1, signatures));
        const expected = [...new Set([...one, ...other])].filter(
          (x) => !earlier.flat().includes(x),
        );
        const actual = newIn(...runs, found(9, one), found(9, other, { path: 'second' }));
        expect(actual.sort()).toEqual(expected.sort());
      }),
    );
  });

  it('is new although an accepted defect failed the same check before', () => {
    const first = found(1, ['A']);
    const accepted = { ...first, properties: [{ ...first.properties[0]!, known: 'accepted' }] };
    expect(newIn(accepted, found(2, ['B']))).toEqual(['B']);
  });

  it('is not new if only a night that is no longer shown had it', () => {
    const quiet = Array.from({ length: 35 }, (_, i) => found(i + 2, []));
    expect(newIn(found(1, ['A']), ...quiet, found(40, ['A']))).toEqual([]);
  });

  it('is not new under another signature if it repeats the plan of an earlier night', () => {
    const second = found(2, ['B']);
    const [result] = second.properties;
    const properties = [{ ...result!, finding: { ...result!.finding!, aliases: ['A'] } }];
    expect(newIn(found(1, ['A']), { ...second, properties })).toEqual([]);
  });

  it('is fixed only by a replay of its plan, and then it is new if it returns', () => {
    const [first, fixed] = [found(1, ['A']), found(2, [], replayOf('fixed'))];
    expect(writeNightsSummary(nights(first, fixed))).toContain('## Fixed\n\n- A');
    expect(writeNightsSummary(nights(first, found(2, [])))).not.toContain('Fixed');
    expect(writeNightsSummary(nights(first, fixed, found(3, [], replayOf('fixed'))))).not.toContain(
      'Fixed',
    );
    expect(newIn(first, fixed, found(3, ['A']))).toEqual(['A']);
    expect(newIn(first, found(2, [], replayOf('undecided')), found(3, ['A']))).toEqual([]);
  });
});

describe('the summary of a nightly test run', () => {
  it('takes the worst verdict of all runs that start within 12 hours of the first', () => {
    const late = { startedAt: '2026-12-01T23:50:00.000Z' };
    const early = { startedAt: '2026-12-02T00:20:00.000Z' };
    const all = nights(run(1, { a: 'fail' }, late), run(2, { a: 'ok' }, early));
    expect(all.nights).toHaveLength(1);
    expect(nightStateOf(all.targets[0]!, 0)).toBe('new');
  });

  it('reports a target or a shard that produced no result', () => {
    const targetMissing = nights(run(1, { a: 'ok' }), run(2, { a: 'ok' }, { label: 'etcd 3.5' }));
    expect(nightHeadline(targetMissing).sentence).toContain('etcd 3.6 produced no result');
    const shards = [1, 3].map((index) => run(1, { a: 'ok' }, { shard: { index, count: 3 } }));
    expect(nightHeadline(nights(...shards)).sentence).toContain('part 2 of 3 produced no result');
  });

  it('mentions that a target without a result had one the night before', () => {
    const all = nights(run(1, { a: 'ok' }), run(2, { a: 'ok' }, { label: 'etcd 3.5' }));
    expect(nightHeadline(all).sentence).toMatch(/no result, unlike in the previous nightly run\.$/);
  });

  it('is inconclusive if a shard has no verdict, and passes once all shards have one', () => {
    const outcomes = { a: 'ok' } as const;
    const missing = [{ name: 'part 2 of 4', target: 'etcd 3.6' }, { name: 'shard-7' }];
    // In a merged report, the placeholder result of a missing run has no target.
    const merged = run(2, {}, { label: 'etcd 3.5, etcd 3.6', missing });
    const properties = ['etcd 3.5', 'etcd 3.6'].map((target) => ({
      ...property('a', 'ok'),
      target,
    }));
    const lost = { ...merged, properties: [...properties, property('runs/shard-7', 'unknown')] };
    const complete = { ...merged, ...run(3, {}), properties, missing: [] };
    const all = nights(run(1, outcomes), lost);
    expect(nightHeadline(all)).toMatchObject({
      tone: 'unknown',
      details: ['shard-7 produced no result'],
      sentence: 'Inconclusive: etcd 3.6: part 2 of 4 produced no result.',
    });
    expect(all.targets.map((target) => [target.target, nightStateOf(target, 1)])).toEqual([
      ['etcd 3.5', 'ok'],
      ['etcd 3.6', 'unknown'],
    ]);
    expect(nightHeadline(nights(run(1, outcomes), lost, complete)).tone).toBe('ok');
  });

  it('reports an aborted run as missing unless it was rerun', () => {
    const aborted = run(2, { completed: 'unknown' });
    const all = nights(run(1, { a: 'ok' }), aborted);
    expect(nightHeadline(all).details).toContain('etcd 3.6: chaos produced no result');
    expect(nightHeadline(nights(run(1, { a: 'ok' }), aborted, run(2, { a: 'ok' }))).sentence).toBe(
      '1 check was inconclusive.',
    );
  });

  it('names a scenario that could not run only on the first night that this happens', () => {
    const complete = run(1, { 'kill/alive': 'ok', 'lag/alive': 'ok' });
    const notRun = (day: number) => run(day, { 'kill/played': 'unknown', 'lag/alive': 'ok' });
    expect(nightHeadline(nights(complete, notRun(2))).sentence).toBe(
      'Inconclusive: etcd 3.6: all checks in kill were inconclusive.',
    );
    expect(nightHeadline(nights(complete, notRun(2), notRun(3))).sentence).toBe(
      '1 check was inconclusive.',
    );
  });

  it('reports a pass only if at least one check passed', () => {
    const passed = nights(run(1, { a: 'ok', b: 'skipped' }));
    expect(nightHeadline(passed).sentence).toBe('No new findings: 1 check passed on 1 target.');
    const skipped = nights(run(1, { a: 'skipped' }));
    expect(nightHeadline(skipped)).toMatchObject({ tone: 'unknown' });
  });
});

test("a check's streak of nightly failures starts after its most recent pass", () => {
  const states = ['new', 'ok', 'new', undefined, 'unknown', 'broken', 'known'] as const;
  expect(streakOf(states)).toEqual({ since: 2, broken: 4, checked: 5 });
});

describe('the nightly report files', () => {
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'crucible-nights-'));
  });

  afterEach(() => rmSync(root, { recursive: true }));

  it('include runs in nested folders, and link to each run unless they are published', () => {
    const directory = join(root, 'nights', '2026-01-31', 'chaos 1');
    mkdirSync(directory, { recursive: true });
    writeReports(sampleReport(), directory);
    const documents = writeNights(join(root, 'nights'), { out: root })!;
    expect(documents.verdict).toBe('fail');
    const page = readFileSync(documents.paths['index.html'], 'utf8');
    const href = 'nights/2026-01-31/chaos%201/index.html#counterexample-linearizable';
    expect(page).toContain(`href="${href}"`);
    expect(page).not.toMatch(/<(script [^>]*src|link|img)\b/);
    const { paths } = writeNights(join(root, 'nights'), { out: join(root, 'public') })!;
    expect(readFileSync(paths['index.html'], 'utf8')).not.toMatch(/href="(?!https:|data:)/);
    const summary = readFileSync(documents.paths['summary.md'], 'utf8');
    expect(summary).toContain('# 1 new finding on etcd 3.4.');
  });

  it('report an unreadable result of the last night, and ignore unrelated files', () => {
    for (const day of ['2026-01-30', '2026-01-31']) {
      const directory = join(root, day, 'etcd');
      mkdirSync(directory, { recursive: true });
      const properties = [property('a', 'ok')];
      writeReports({ ...sampleReport(), startedAt: `${day}T12:00:00.000Z`, properties }, directory);
    }
    const writeResult = (path: string, text: string): void => {
      mkdirSync(join(root, path), { recursive: true });
      writeFileSync(join(root, path, 'result.json'), text);
    };
    writeResult('2026-01-30/reference', '{"formatVersion": 1, "tit');
    writeResult('2026-01-31/other', '{"passed": true}');
    expect(writeNights(root)).toMatchObject({ verdict: 'ok', newVerdict: 'ok' });
    writeResult('2026-01-31/reference', '{"formatVersion": 1, "tit');
    expect(writeNights(root)).toMatchObject({
      verdict: 'unknown',
      newVerdict: 'unknown',
      sentence: 'Inconclusive: 2026-01-31/reference produced no result.',
    });
  });

  it('keep the summary within the size limit of a CI job page, however many checks fail', () => {
    const reason = 'x'.repeat(5_000);
    const failingRun = (day: number) => {
      const failed = Array.from({ length: 800 }, (_, i) => property(`a/b${i}`, 'fail'));
      const properties = failed.map((result) => ({ ...result, reason }));
      return run(day, {}, { properties: day === 1 ? properties.slice(400) : properties });
    };
    const text = writeNightsSummary(nights(failingRun(1), failingRun(2)));
    expect(Buffer.byteLength(text)).toBeLessThan(200 * 1024);
    expect(text).toContain('## New');
    expect(text).toMatch(/^Omitted: [\d,]+ new findings, 400 earlier findings\. /m);
  });

  it('are inconclusive if known failures are all that a night could show', () => {
    mkdirSync(join(root, 'run'));
    const properties = [property('a', 'known'), property('b', 'unknown')];
    writeReports({ ...sampleReport(), properties }, join(root, 'run'));
    expect(writeNights(root)).toMatchObject({ newVerdict: 'unknown' });
  });

  it('are not written for a folder without runs', () => {
    expect(writeNights(root)).toBeUndefined();
  });
});
