import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeReports, type RunReport } from '../../../reports';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { reportCommand } from './report';

const report: RunReport = {
  title: 'verify etcd',
  startedAt: '2026-12-20T12:00:00.000Z',
  seconds: 1,
  environment: {},
  command: 'crucible verify',
  target: { name: 'etcd', how: 'etcd', memberCount: 3 },
  seed: 'x',
  faults: [],
  series: [],
  histories: [],
  notes: [],
  properties: [
    { id: 'linearizable', title: 'reads are fresh', verdict: 'ok', evidence: {} },
    { id: 'bounded-memory', title: 'memory is bounded', verdict: 'fail', evidence: {} },
  ],
};

test("crucible report sets its exit code from a saved run's verdict and known.yaml", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-report-'));
  const stdoutSpy = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  const savedExitCode = process.exitCode;
  const codeOf = async (...words: readonly string[]) => {
    process.exitCode = undefined;
    await reportCommand().parseAsync([directory, ...words], { from: 'user' });
    return process.exitCode ?? exitCodes.ok;
  };
  try {
    writeReports(report, directory);
    const known = join(directory, 'known.yaml');
    writeFileSync(known, '- { promise: bounded-memory, reason: by design, until: 2999-12-31 }\n');
    expect(await codeOf()).toBe(exitCodes.ok);
    expect(stdoutSpy.mock.lastCall![0]).toContain(join(directory, 'junit.xml'));
    await codeOf('--show');
    expect(stdoutSpy.mock.lastCall![0]).toMatch(/^1 {2}RESOURCES {2}The memory of a member/);
    await codeOf('--all');
    expect(stdoutSpy.mock.lastCall![0]).toMatch(/^reads are fresh +passed$[^]*RESOURCES/m);
    expect(await codeOf('--exit-code')).toBe(exitCodes.violated);
    expect(await codeOf('--exit-code', '--known', known)).toBe(exitCodes.ok);
  } finally {
    process.exitCode = savedExitCode;
    stdoutSpy.mockRestore();
    rmSync(directory, { recursive: true });
  }
});
