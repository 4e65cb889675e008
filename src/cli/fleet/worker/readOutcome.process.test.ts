import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Job } from '../job';
import { readOutcome } from './readOutcome';
import { runCommand } from './runCommand';

const job: Job = { build: 'b', kind: 'seeds', from: 1, minutes: 5 };
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-outcome-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

/** Returns the outcome of a job whose command is a shell script. */
async function outcomeOf(script: string, secondsMax = 60, overrides: Partial<Job> = {}) {
  const program = ['/bin/sh', '-c', script];
  const { signal } = new AbortController();
  const result = await runCommand({ program, words: [], directory: DIRECTORY, secondsMax, signal });
  return readOutcome({ ...job, ...overrides }, result, DIRECTORY);
}

const summary = (failed: string): string =>
  `echo '{"summary":true,"seeds":9,"simulatedMs":5000,"failed":[${failed}],"replays":[]}';`;

it('a job passes if its command exits with 0 and reports no failure', async () => {
  const totals = { target: 'simulator', seeds: 9, simulatedSeconds: 5 };
  expect(await outcomeOf(summary(''))).toEqual({ ...totals, verdict: 'passed' });
});

it('a job is inconclusive if its command was killed, timed out or crashed', async () => {
  expect(await outcomeOf('kill -9 $$')).toMatchObject({
    verdict: 'unknown',
    reason: 'killed by SIGKILL, perhaps out of memory',
  });
  expect(await outcomeOf('exec sleep 60', 0.1)).toMatchObject({
    verdict: 'unknown',
    reason: 'timed out',
  });
  expect(await outcomeOf('echo "Error: no such file" >&2; exit 1')).toMatchObject({
    verdict: 'unknown',
    reason: 'exited with code 1: Error: no such file',
  });
});

it('a job fails if its command reported a failure, even if it was killed later', async () => {
  const line = { seed: '4', verdict: 'violation', violation: { invariant: 'x', sentence: 'X.' } };
  const outcome = await outcomeOf(`echo '${JSON.stringify(line)}'; ${summary('"4"')} kill -9 $$`);
  const failure = { promise: 'x', title: 'X.', seed: '4', times: 1 };
  expect(outcome).toMatchObject({ verdict: 'failed', failures: [failure] });
});

it('a self-test (canary) job passes only if the planted bug is found, not on a crash', async () => {
  const canary = { kind: 'canary' } as const;
  expect(await outcomeOf(`${summary('"1"')} exit 1`, 60, canary)).toMatchObject({
    verdict: 'passed',
  });
  expect(await outcomeOf(summary(''), 60, canary)).toMatchObject({ verdict: 'failed' });
  expect(await outcomeOf('exit 1', 60, canary)).toMatchObject({ verdict: 'unknown' });
});
