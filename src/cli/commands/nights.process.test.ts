/** Runs the nightly report job for several nights, and checks its headlines and exit codes. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { writeReports, type PropertyResult } from '../../../reports';
import { sampleReport } from '../../../reports/result/testing';
import { ReportJob } from './testing/reportJob';

let root: string;
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'crucible-nightly-'))));
afterEach(() => rmSync(root, { recursive: true }));

const SHARD_COUNT = 4;

/** Creates the artifacts of one night; each machine ran a different scenario. */
function artifactsOf(day: string, failed: readonly string[]): string {
  const directory = join(root, `artifacts-${day}`);
  for (const name of ['reference', 'etcd']) {
    for (const runtime of ['process', 'container']) {
      for (let index = 1; index <= SHARD_COUNT; index += 1) {
        const artifact = `chaos-${name}-${runtime}-${index}-${SHARD_COUNT}`;
        const isFailed = failed.includes(artifact);
        const property: PropertyResult = {
          id: `s${index}/alive`,
          title: `s${index}: No member ends`,
          evidence: {},
          verdict: isFailed ? 'fail' : 'ok',
        };
        const how = runtime === 'container' ? 'containers of etcd' : 'etcd';
        mkdirSync(join(directory, artifact), { recursive: true });
        const report = {
          ...sampleReport(),
          startedAt: `${day}T02:17:00.000Z`,
          properties: [property],
          target: { name, how, version: '3.4.23', memberCount: 3 },
          shard: { index, count: SHARD_COUNT },
        };
        writeReports(report, join(directory, artifact));
        // A machine that fails may also leave a corrupt history.
        if (isFailed) writeFileSync(join(directory, artifact, 'history.jsonl'), '{}\n{}\n');
      }
    }
  }
  return directory;
}

it('the nightly report separates new from old findings and fails if a shard is missing', () => {
  const job = new ReportJob(root);
  const failed = ['chaos-etcd-process-2-4'];
  const run = (day: string, failing: readonly string[], missing: readonly string[] = []) => {
    const artifacts = artifactsOf(day, failing);
    for (const name of missing) rmSync(join(artifacts, name), { recursive: true });
    const { code, summary, directory } = job.run(day, artifacts);
    const [headline] = summary.split('\n');
    expect(readFileSync(join(directory, 'nights', 'index.html'), 'utf8')).toContain(
      `<h1>${headline!.slice(2)}</h1>`,
    );
    return [code, headline];
  };
  expect(run('2026-12-20', [])).toEqual([0, '# No new findings: 16 checks passed on 4 targets.']);
  expect(run('2026-12-21', failed)).toEqual([1, '# 1 new finding on etcd 3.4.']);
  expect(run('2026-12-22', failed)).toEqual([
    0,
    '# No new findings; 1 earlier finding remains on etcd 3.4.',
  ]);
  expect(run('2026-12-23', [], ['chaos-reference-container-3-4'])).toEqual([
    2,
    '# Inconclusive: reference 3.4 in containers: part 3 of 4 produced no result.',
  ]);
  const machines = ['process', 'container'].flatMap((runtime) =>
    [1, 2, 3, 4].map((index) => `chaos-etcd-${runtime}-${index}-4`),
  );
  for (const day of ['2026-12-24', '2026-12-25']) {
    const [code, headline] = run(day, [], machines);
    expect([code, headline]).toEqual([2, expect.stringContaining('produced no result') as string]);
  }
});
