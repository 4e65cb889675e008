/** Each of the README's four core tests must fail on a store with the defect that it targets. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { hasProc } from './targets/systemFiles';

jest.setTimeout(600_000);

const ROOT = join(__dirname, '..');
const OUT_DIR = mkdtempSync(join(tmpdir(), 'crucible-core-'));
afterAll(() => rmSync(OUT_DIR, { recursive: true, force: true }));

const noEngine = { DOCKER_HOST: `unix://${join(OUT_DIR, 'missing.sock')}`, CHAOS_RUNTIME: '' };

async function runJest(argv: readonly string[], variables: Record<string, string>) {
  const env = { ...process.env, CHAOS_TARGET: '', CRUCIBLE_OUT: OUT_DIR, FORCE_COLOR: '0' };
  const child = spawn(process.execPath, [require.resolve('jest/bin/jest'), ...argv, '-i'], {
    cwd: ROOT,
    env: { ...env, ...variables },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const [output] = await Promise.all([text(child.stderr), once(child, 'close')]);
  return { code: child.exitCode, output };
}

/** The defects reach only local processes, so each run also tests the fallback without Docker. */
async function failureOn(DEFECT: string, ...argv: readonly string[]): Promise<string> {
  const defectScript = join(__dirname, 'testing', 'plantInMembers.cjs');
  const NODE_OPTIONS = `${process.env['NODE_OPTIONS'] ?? ''} --require "${defectScript}"`;
  const { code, output } = await runJest(argv, { ...noEngine, DEFECT, NODE_OPTIONS });
  expect(output).toMatch(/Running reference on local processes, not in containers, because /);
  expect({ code, output }).toMatchObject({ code: 1 });
  return output;
}

test('linearizability.property.ts detects stale reads and shrinks the failing case', async () => {
  const defectScript = join(ROOT, 'properties', 'testing', 'plantStaleReads.ts');
  const argv = ['properties/linearizability.property.ts', `--setupFilesAfterEnv=${defectScript}`];
  const { code, output } = await runJest(argv, { PROPERTY_SEED: '', PROPERTY_RUNS: '' });
  expect(output).toContain('is not linearizable for the model etcd');
  expect(code).toBe(1);
  const [plan] = JSON.parse(/Counterexample: (.*)/.exec(output)![1]!) as [Record<string, []>];
  expect(plan['operations']!.length).toBeLessThanOrEqual(4);
  expect(plan['faults']!.length).toBeLessThanOrEqual(2);
});

test('kill.chaos.ts detects a member that skips a log entry after a restart', async () => {
  const output = await failureOn('skipsEntryAfterRestart', 'chaos/kill.chaos.ts');
  expect(output).toMatch(/^\s+> \d+ \|\s+await expect\(clients\)\.toHold\(\)/m);
  expect(output).toMatch(/^\s+counterexample$/m);
});

test('lag.chaos.ts detects a leader that never sends a snapshot', async () => {
  const output = await failureOn('neverSendsSnapshots', 'chaos/lag.chaos.ts', '-t', 'kill');
  expect(output).toMatch(/m\d to catch up/);
});

if (hasProc()) {
  test('memory.chaos.ts detects a store that keeps its whole log in memory', async () => {
    const output = await failureOn('keepsEveryEntryInMemory', 'chaos/memory.chaos.ts');
    expect(output).toMatch(/\d+ MiB written +\d+ MiB of memory/);
  });
} else it.todo('skipped: needs Linux');

test('the chaos tests fail without Docker if containers were explicitly requested', async () => {
  const variables = { ...noEngine, CHAOS_RUNTIME: 'container' };
  const { code, output } = await runJest(['chaos/kill.chaos.ts'], variables);
  expect(output).toContain('error: cannot run in containers');
  expect(code).toBe(64);
});
