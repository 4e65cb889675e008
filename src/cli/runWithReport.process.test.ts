import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { writeNights, type RunReport } from '../../reports';
import * as writer from '../../reports/write/writeReports';
import { sampleReport } from '../../reports/result/testing';
import { notifyRunFinished, metricsOf, reportUrlOf } from './notify';
import { runWithReport, type ReportedRunPlan } from './runWithReport';
import { runFlags } from './runOutput';
import { newCommand } from './flags';

let root: string;
let plan: ReportedRunPlan;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'crucible-keep-'));
  const invocation = { name: 'chaos', operands: ['kill'], options: [] };
  const runInfo = { title: 'chaos kill', invocation, seed: 'x', target: 'etcd' };
  plan = { ...runInfo, runsDirectory: root };
});

afterEach(() => rmSync(root, { recursive: true }));

function readLatest(name: string): string {
  return readFileSync(join(root, 'latest', name), 'utf8');
}

describe("the store version in a run's report", () => {
  const target = { name: 'etcd', how: 'etcd', version: '3.4.23', memberCount: 3 };
  const storedTarget = (): unknown => (JSON.parse(readLatest('result.json')) as RunReport).target;

  it('is stored as soon as it is known, in case the run is killed', async () => {
    let targetDuringRun: unknown;
    await runWithReport(plan, (_, { onTarget }) => {
      onTarget(target);
      targetDuringRun = storedTarget();
      return Promise.resolve(sampleReport());
    });
    expect(targetDuringRun).toEqual(target);
  });

  it('is kept if the run throws, or returns a report without a version', async () => {
    const failing = runWithReport(plan, (_, { onTarget }) => {
      onTarget(target);
      return Promise.reject(new Error('it broke'));
    });
    await expect(failing).rejects.toThrow('it broke');
    expect(storedTarget()).toEqual(target);
    const { report } = await runWithReport(plan, (_, { onTarget }) => {
      onTarget(target);
      return Promise.resolve({
        ...sampleReport(),
        target: { name: 'etcd', how: '', memberCount: 3 },
      });
    });
    expect(report.target).toEqual(target);
  });
});

function noSpaceError(): Error {
  return Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
}

describe('the report files of a run', () => {
  it('say "inconclusive" during the run, and `latest` already links to them', async () => {
    await runWithReport(plan, () => Promise.resolve(sampleReport()));
    const shard = { index: 2, count: 4 };
    await runWithReport({ ...plan, shard }, (directory) => {
      const pendingReport = { verdict: 'unknown', seed: 'x', shard };
      expect(JSON.parse(readLatest('result.json'))).toMatchObject(pendingReport);
      expect(readFileSync(join(directory, 'junit.xml'), 'utf8')).toContain('errors="1"');
      return Promise.resolve(sampleReport());
    });
    expect(JSON.parse(readLatest('result.json'))).toMatchObject({ verdict: 'fail' });
  });

  it('contain the reason when the run could not start, and the error is rethrown', async () => {
    const run = runWithReport(plan, () => Promise.reject(new Error('no etcd on PATH')));
    await expect(run).rejects.toThrow('no etcd on PATH');
    for (const name of ['result.json', 'junit.xml', 'summary.md']) {
      expect(readLatest(name)).toContain('no etcd on PATH');
    }
  });

  it.each([true, false])('record whether the run was interrupted: %s', async (isInterrupted) => {
    const signal = isInterrupted ? AbortSignal.abort() : new AbortController().signal;
    await runWithReport({ ...plan, signal }, () => Promise.resolve(sampleReport()));
    expect('isInterrupted' in JSON.parse(readLatest('result.json'))).toBe(isInterrupted);
  });

  it('are still written when the disk fills up, with the verdicts or the reason', async () => {
    const { writeReports } = writer;
    const full = jest.spyOn(writer, 'writeReports').mockImplementation((report, directory) => {
      // Simulate a full disk: a report with time series fits only once `.reserve` is deleted.
      const isReserved = existsSync(join(directory, '.reserve'));
      if (isReserved && report.series.length > 0) throw noSpaceError();
      return writeReports(report, directory);
    });
    const { report } = await runWithReport(plan, () => Promise.resolve(sampleReport()));
    full.mockRestore();
    expect(report.notes.at(-1)).toContain('ENOSPC');
    expect(JSON.parse(readLatest('result.json'))).toMatchObject({ verdict: 'fail', series: [] });
    const abortedRun = await runWithReport(plan, () => Promise.reject(noSpaceError()));
    expect(abortedRun.report.properties).toMatchObject([{ verdict: 'unknown', id: 'completed' }]);
  });
});

describe('the notifications at the end of a run', () => {
  it('post a chat message, write Prometheus metrics and run the --on-finish command', async () => {
    const bodies: string[] = [];
    const server = createServer((request, response) => {
      request.on('data', (chunk: Buffer) => bodies.push(chunk.toString()));
      request.on('end', () => response.end('ok'));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const [metricsFile, output] = [join(root, 'run.prom'), join(root, 'said')];
    try {
      await notifyRunFinished(sampleReport(), root, {
        webhook: `http://127.0.0.1:${port}/hook`,
        metricsFile,
        reportUrl: 'https://ci/7',
        onFinish: `printf '%s' "$CRUCIBLE_VERDICT: $CRUCIBLE_HEADLINE $CRUCIBLE_URL" > '${output}'`,
      });
    } finally {
      server.close();
    }
    const { text } = JSON.parse(bodies.join('')) as { text: string };
    expect(text).toMatch(
      /^• No order of .*\nchaos &lt;sample&gt; on etcd 3\.4\.23: 1 finding: 1 of 3 /,
    );
    expect(text.split('\n').slice(2)).toEqual(['https://ci/7']);
    expect(readFileSync(output, 'utf8')).toBe(
      'fail: 1 of 3 checks failed, and 1 was inconclusive https://ci/7',
    );
    const metrics = readFileSync(metricsFile, 'utf8');
    expect(metrics).toContain(
      'crucible_run_properties{title="chaos <sample>",target="etcd 3.4.23",verdict="fail"} 1\n',
    );
  });

  it('link to the public URL of the report, never to a local path', () => {
    const linkOf = (environment: NodeJS.ProcessEnv, reportUrl?: string) =>
      [reportUrlOf({ reportUrl }, environment)].filter(Boolean);
    const github = {
      GITHUB_SERVER_URL: 'https://github.com',
      GITHUB_REPOSITORY: 'a/b',
      GITHUB_RUN_ID: '7',
    };
    expect(linkOf({})).toEqual([]);
    expect(linkOf(github)).toEqual(['https://github.com/a/b/actions/runs/7']);
    expect(linkOf({ CI_JOB_URL: 'https://gitlab.com/a/b/-/jobs/7' })).toEqual([
      'https://gitlab.com/a/b/-/jobs/7',
    ]);
    expect(linkOf(github, 'https://ci/report')).toEqual(['https://ci/report']);
  });

  it('name the cluster in metrics, HTML and the nightly report', async () => {
    const target = { ...sampleReport().target, clusterId: 'cdf8' };
    for (const name of ['prod', 'test']) {
      const announcements = { name, metricsFile: join(root, 'run.prom') };
      const run = () => Promise.resolve({ ...sampleReport(), target });
      const { directory } = await runWithReport({ ...plan, announcements }, run);
      expect(readFileSync(announcements.metricsFile, 'utf8')).toContain(
        `,name="${name}",cluster_id="cdf8"}`,
      );
      const page = readFileSync(join(directory, 'index.html'), 'utf8');
      expect(page).toContain(`${name} (etcd 3.4.23, cluster cdf8)`);
    }
    const { message } = writeNights(root)!;
    for (const name of ['prod', 'test']) expect(message).toContain(`etcd 3.4 [${name}]`);
  });

  it('warn about a metrics file name that the collector would ignore', () => {
    const stderrSpy = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      const command = newCommand('verify', runFlags);
      command.parseOptions(['--metrics-file', 'run.prom']);
      expect(stderrSpy).not.toHaveBeenCalled();
      command.parseOptions(['--metrics-file', 'run.txt']);
      expect(command.opts()).toMatchObject({ metricsFile: 'run.txt' });
      expect(stderrSpy.mock.calls.join()).toContain('only reads *.prom files');
    } finally {
      stderrSpy.mockRestore();
    }
  });

  it('print errors instead of failing the run', async () => {
    const stderrSpy = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      await notifyRunFinished(sampleReport(), root, {
        onFinish: 'exit 3',
        metricsFile: join(root, 'no', 'run.prom'),
      });
      expect(stderrSpy.mock.calls.join()).toMatch(/--metrics-file .*ENOENT.*--on-finish: .*3/s);
    } finally {
      stderrSpy.mockRestore();
    }
  });

  it('escape special characters in metric labels', () => {
    const report: RunReport = { ...sampleReport(), title: 'a "b"\\\n' };
    expect(metricsOf(report)).toContain(String.raw`title="a \"b\"\\\n",target`);
  });
});
