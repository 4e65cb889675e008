/** Each of the README's four core tests must fail on a store with the defect that it targets. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { beyondSample } from '../../properties/setup/sample';
import { hasProc } from '../../src/base/runtime/systemFiles';

/** The time limit of `npm run test:chaos`, which a busy machine needs for the leak check. */
const TIMEOUT_MS = 1_200_000;
jest.setTimeout(1.5 * TIMEOUT_MS);

const ROOT = join(__dirname, '../..');
const OUT_DIR = mkdtempSync(join(tmpdir(), 'crucible-core-'));
afterAll(() => rmSync(OUT_DIR, { recursive: true, force: true }));

async function runJest(argv: readonly string[], variables: Record<string, string>) {
  const env = { ...process.env, CHAOS_TARGET: '', CRUCIBLE_OUT: OUT_DIR, FORCE_COLOR: '0' };
  const flags = ['-i', `--testTimeout=${TIMEOUT_MS}`];
  const child = spawn(process.execPath, [require.resolve('jest/bin/jest'), ...argv, ...flags], {
    cwd: ROOT,
    env: { ...env, ...variables },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const [output] = await Promise.all([text(child.stderr), once(child, 'close')]);
  return { code: child.exitCode, output };
}

async function failureOn(DEFECT: string, ...argv: readonly string[]): Promise<string> {
  const defectScript = join(__dirname, 'plantInMembers.cjs');
  const NODE_OPTIONS = `${process.env['NODE_OPTIONS'] ?? ''} --require "${defectScript}"`;
  const { code, output } = await runJest(argv, { CHAOS_RUNTIME: 'process', DEFECT, NODE_OPTIONS });
  expect({ code, output }).toMatchObject({ code: 1 });
  return output;
}

async function propertyFailureOn(DEFECT: string, variables = {}): Promise<string> {
  const defectScript = join(ROOT, 'properties', 'testing', 'plantInSimulator.ts');
  const argv = ['properties/linearizability.property.ts', `--setupFilesAfterEnv=${defectScript}`];
  const defaults = { PROPERTY_SEED: '', PROPERTY_RUNS: '', PROPERTY_CASE: '' };
  const { code, output } = await runJest(argv, { ...defaults, ...variables, DEFECT });
  expect({ code, output }).toMatchObject({ code: 1 });
  return output;
}

test('linearizability.property.ts detects, shrinks and replays stale reads', async () => {
  const output = await propertyFailureOn('staleReads');
  expect(output).toMatch(/FAIL {2}linearizability [^]* cannot be linearized/);
  expect(output.match(/^ +\d+ client /gm)!.length).toBeLessThanOrEqual(4);
  expect(output.match(/^ +\d+ fault /gm)?.length ?? 0).toBeLessThanOrEqual(2);
  const command = /To reproduce: PROPERTY_SEED=(\d+) PROPERTY_CASE=(\d+) npm test.*/.exec(output)!;
  const [line, PROPERTY_SEED, PROPERTY_CASE] = command;
  expect(await propertyFailureOn('staleReads', { PROPERTY_SEED, PROPERTY_CASE })).toContain(line);
});

test.each([
  ['onlyFirstComparisonCounts', /FAIL {2}sequentialModel [^]* txn if \[[^,\]]+, [^,\]]+\]/],
  ['transactionMissesOwnWrites', /FAIL {2}sequentialModel [^]* \[(?:put|delete) [^,]+, range /],
  ['snapshotLosesLeaseTimers', /FAIL {2}leaseLifetime [^]* leaseGrant /],
])('linearizability.property.ts detects the defect %s', async (defect, report) => {
  expect(await propertyFailureOn(defect)).toMatch(report);
});

test('kill.chaos.ts detects a member that skips a log entry after a restart', async () => {
  const output = await failureOn('skipsEntryAfterRestart', 'chaos/kill.chaos.ts', '-t', 'killed');
  expect(output).toMatch(/^\s+> \d+ \|\s+await expect\(clients\)\.toHold\(\)/m);
  expect(output).toMatch(/^\s+counterexample$/m);
});

/** The failure must name its cause in the first lines under the title of the test. */
function lagDetects(defect: string, title: string, cause: RegExp): void {
  beyondSample(test)(`lag.chaos.ts detects the defect ${defect}`, async () => {
    const output = await failureOn(defect, 'chaos/lag.chaos.ts', '-t', title);
    const [, failure = ''] = output.split(/● .* \(local processes\)\n\n/);
    expect(failure.split('\n', 3).join('\n')).toMatch(cause);
  });
}

lagDetects('neverSendsSnapshots', 'recovers', /m\d to log that a snapshot is arriving/);

if (hasProc()) {
  test('kill.chaos.ts detects a log that is never synced, which no kill can show', async () => {
    const output = await failureOn('neverSyncsLog', 'chaos/kill.chaos.ts', '--verbose');
    expect(output).toMatch(/✓ .* is killed/);
    expect(output).toMatch(/✕ .* loses power/);
  });
  lagDetects('doesNotClaimSnapshot', 'recovers', /m\d crashed/);
  lagDetects('damagesValuesOfSnapshot', 'recovers', /m\d has large\/0 .* where m\d has/);
  lagDetects('ignoresLeasesOfSnapshot', 'recovers', /the leader m\d to expire a lease/);
  lagDetects('buffersWholeSnapshot', 'recovers', /m\d, a follower, reached \d+ MiB/);
  lagDetects('keepsLogByEntries', 'slow', /exceeded its limit of disk space/);
  lagDetects('cachesLogByEntries', 'slow', /reached \d+ MiB of memory during "1000 kB\/s/);
  lagDetects('queuesWithoutLimit', 'slow', /m\d, the leader, reached \d+ MiB of memory during/);
  beyondSample(test)(
    'memory.chaos.ts detects a store that keeps its whole log in memory',
    async () => {
      const output = await failureOn(
        'keepsEveryEntryInMemory',
        'chaos/memory.chaos.ts',
        '-t',
        'MiB',
      );
      expect(output).toMatch(/\d+ MiB written +\d+ MiB of memory/);
    },
  );
} else it.todo('skipped: needs Linux');

beyondSample(test)('memory.chaos.ts names a leak of one object for each put', async () => {
  const output = await failureOn('remembersEveryPut', 'chaos/memory.chaos.ts', '-t', 'leaks');
  expect(output).toMatch(/keep \d+ bytes for each key that is written and\s+deleted/);
});

describe('without a Docker engine', () => {
  const noEngine = { DOCKER_HOST: `unix://${join(OUT_DIR, 'missing.sock')}` };
  const argv = ['chaos/kill.chaos.ts'];

  beyondSample(it)('the chaos tests fall back to local processes and print a notice', async () => {
    const { code, output } = await runJest(argv, { ...noEngine, CHAOS_RUNTIME: '' });
    expect(output).toMatch(/Running reference on local processes, not in containers, because /);
    expect(output).toMatch(/^Tests: .*passed, 2 total/m);
    expect(code).toBe(0);
  });

  it('the chaos tests fail if containers were explicitly requested', async () => {
    const { code, output } = await runJest(argv, { ...noEngine, CHAOS_RUNTIME: 'container' });
    expect(output).toContain('error: cannot run in containers');
    expect(code).toBe(64);
  });
});
