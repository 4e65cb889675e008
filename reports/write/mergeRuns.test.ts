import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { overallVerdict, type PropertyResult, type RunReport } from '../result/runReport';
import { mergeRuns } from './mergeRuns';
import { sampleReport } from '../result/testing';
import { writeHtml } from './html/html';
import { writeJunit } from './junit';
import { readRun, writeReports } from './writeReports';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'crucible-merge-'));
});

afterEach(() => rmSync(root, { recursive: true }));

function storeRun(name: string, overrides: Partial<RunReport> = {}): string {
  const directory = join(root, name);
  mkdirSync(directory);
  writeReports({ ...sampleReport(), ...overrides }, directory);
  return directory;
}

const inContainers = {
  target: { name: 'etcd', how: 'containers of etcd', version: '3.4.23', memberCount: 3 },
};
const ok: PropertyResult = { id: 'alive', title: 'No member ends', verdict: 'ok', evidence: {} };

function casesOf(report: RunReport): readonly string[] {
  return [...writeJunit(report).matchAll(/<testcase (classname="[^"]*" name="[^"]*")/g)].map(
    ([, names]) => names!,
  );
}

describe('a merged report', () => {
  it('gives process and container runs distinct ids, histories and JUnit names', async () => {
    const report = await mergeRuns([storeRun('a'), storeRun('b', inContainers)], join(root, 'out'));
    const ids = report.properties.map(({ id }) => id);
    expect(ids).toContain('etcd-3.4/linearizable');
    expect(ids).toContain('etcd-3.4-in-containers/linearizable');
    expect(new Set(ids).size).toBe(8);
    expect(report.histories.map(({ name }) => name)).toEqual([
      'etcd 3.4: sample',
      'etcd 3.4 in containers: sample',
    ]);
    expect(new Set(casesOf(report)).size).toBe(8);
  });

  it('keeps the check ids of a run the same, whatever it is merged with', async () => {
    const a = storeRun('a');
    const singleMerge = await mergeRuns([a], join(root, 'alone'));
    const doubleMerge = await mergeRuns([a, storeRun('b', inContainers)], join(root, 'both'));
    expect(doubleMerge.properties.map(({ id }) => id)).toEqual(
      expect.arrayContaining(singleMerge.properties.map(({ id }) => id)),
    );
  });

  it('links each failure to its own counterexample and history', async () => {
    const report = await mergeRuns([storeRun('a'), storeRun('b')], join(root, 'out'));
    const page = writeHtml(report);
    const links = [...page.matchAll(/href="#(counterexample-[^"]*)"/g)].map(([, to]) => to!);
    const ids = [...page.matchAll(/id="(counterexample-[^"]*)"/g)].map(([, id]) => id!);
    expect(new Set(ids).size).toBe(2);
    expect(new Set(links.map(decodeURIComponent))).toEqual(new Set(ids));
    const histories = report.properties.flatMap(
      ({ counterexample }) => counterexample?.history ?? [],
    );
    expect(histories).toEqual(report.histories.map(({ name }) => name));
    expect(new Set(casesOf(report)).size).toBe(report.properties.length);
  });

  it('is inconclusive when a run has no result, and names that run', async () => {
    const emptyRun = join(root, 'dead');
    mkdirSync(emptyRun);
    const runs = [storeRun('a', { properties: [ok] }), emptyRun, join(root, 'never')];
    const { properties } = await mergeRuns(runs, join(root, 'out'));
    expect(overallVerdict(properties)).toBe('unknown');
    expect(properties.slice(0, 2)).toMatchObject([
      { title: 'The run dead has a result' },
      { title: 'The run never has a result', reason: 'its directory is missing' },
    ]);
    expect(properties[0]!.reason).toContain('it produced no result');
    await expect(mergeRuns([emptyRun], join(root, 'out'))).rejects.toThrow(/result\.json/);
  });

  it('keeps the verdicts and counts of a run whose history cannot be read', async () => {
    const [damagedRun, runWithoutHistory] = [storeRun('damaged'), storeRun('lost', inContainers)];
    writeFileSync(join(damagedRun, 'history.jsonl'), '{"hello":1}\n{}\n');
    rmSync(join(runWithoutHistory, 'history.jsonl'));
    const out = join(root, 'out');
    const report = await mergeRuns([damagedRun, runWithoutHistory, storeRun('whole')], out);
    expect(report.properties.filter(({ verdict }) => verdict === 'fail')).toHaveLength(3);
    expect(report.missing).toBeUndefined();
    expect(report.notes.filter((note) => note.includes('cannot be read'))).toHaveLength(2);
    writeReports(report, out);
    const { histories } = JSON.parse(readFileSync(join(out, 'result.json'), 'utf8')) as {
      histories: readonly { operations: number }[];
    };
    expect(histories.map(({ operations }) => operations)).toEqual([5, 5, 5]);
    // Unlike merging, reading this run alone throws: rewriting its report would lose the charts.
    await expect(readRun(damagedRun)).rejects.toThrow('history.jsonl:1');
    expect((await readRun(out)).histories).toHaveLength(3);
  });

  it('lists the runs without a verdict, with their target if it is known', async () => {
    const shard = (index: number) => ({ properties: [ok], shard: { index, count: 2 } });
    const aborted: PropertyResult = { ...ok, id: 'completed', verdict: 'unknown' };
    const runs = [
      storeRun('process-1', shard(1)),
      storeRun('process-2', { ...shard(2), properties: [aborted] }),
      storeRun('container-1', { ...shard(1), ...inContainers }),
      join(root, 'container-2'),
    ];
    const { missing } = await mergeRuns(runs, join(root, 'out'));
    expect(missing).toEqual([
      { name: 'part 2 of 2', target: 'etcd 3.4 in containers' },
      { name: 'part 2 of 2', target: 'etcd 3.4' },
    ]);
    const others = await mergeRuns([...runs, join(root, 'elsewhere')], join(root, 'others'));
    expect(others.missing).toContainEqual({ name: 'elsewhere' });
  });

  it('is inconclusive when a shard of a job is missing', async () => {
    const shard = (index: number) => ({ properties: [ok], shard: { index, count: 3 } });
    const runs = [storeRun('a', shard(1)), storeRun('b', shard(3))];
    const { properties } = await mergeRuns(runs, join(root, 'out'));
    expect(properties.map(({ id, verdict }) => `${id} ${verdict}`)).toEqual([
      'etcd-3.4/part-2-of-3 unknown',
      'etcd-3.4/alive ok',
    ]);
  });
});

test('a check has the same JUnit name whether its scenario ran alone or with others', () => {
  const unprefixedResult = { ...ok, promise: 'kill/alive' };
  const prefixedResult = { ...ok, id: 'kill/alive', title: 'kill: No member ends' };
  const [junitName] = casesOf({ ...sampleReport(), properties: [unprefixedResult] });
  expect(junitName).toBe('classname="crucible.etcd-3-4" name="kill/alive: No member ends"');
  expect(casesOf({ ...sampleReport(), properties: [prefixedResult] })).toEqual([junitName]);
});

it('a merged report lists what each shard could run only on the baseline', async () => {
  const runs = ['kill', 'lag'].map((name) =>
    storeRun(name, {
      baseline: { ...inContainers, findings: [], responses: [], onlyOnBaseline: ['tls', name] },
    }),
  );
  const { baseline } = await mergeRuns(runs, join(root, 'out'));
  expect(baseline!.onlyOnBaseline).toEqual(['tls', 'kill', 'lag']);
});
