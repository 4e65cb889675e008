/** Runs Jest as a child process to test the example repository, skips, timeouts and signals. */
import { chmodSync, cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { transformSync } from 'esbuild';

import { beyondSample } from '../../properties/setup/sample';
import { codeBlocks } from '../../src/testing/codeBlocks';
import { readPage } from '../../src/testing/manual';
import { commandLine } from '../cluster/targets/processes/processTable';
import { waitFor } from '../time/wait';
import { Project, ROOT } from './testing/project';
import { fileGateSkipReason } from '../cluster/targets/fileCalls/fileGate';

let project: Project;
beforeEach(() => {
  project = new Project();
});
afterEach(() => project.remove());

const read = (name: string): string => readFileSync(join(project.folder, name), 'utf8');
const PREAMBLE = `const { faults, withCluster } = require('raft-crucible/chaos');
  const store = { command: () => ['sleep', 1000], ready: () => true, members: 1 };`;

describe('the example project in docs/example', () => {
  beforeEach(() => cpSync(join(ROOT, 'docs', 'example'), project.folder, { recursive: true }));

  it('passes all of its tests', async () => {
    const results = Object.values(await project.jest().results);
    expect(results.flatMap(({ failureMessages }) => failureMessages)).toEqual([]);
    const passedTests = results.filter(({ status }) => status === 'passed');
    // Network faults between processes need Linux.
    expect(passedTests.length).toBeGreaterThanOrEqual(process.platform === 'linux' ? 5 : 3);
  }, 600_000);

  beyondSample(it)(
    'fails its crash test when the server is changed not to persist its state',
    async () => {
      project.write('server.js', read('server.js').replace('saved: onDisk', 'saved: undefined'));
      const title = 'writes survive a crash of all members';
      const results = await project.jest('chaos.test', '-t', title).results;
      // The final reads show no loss if the clients have overwritten every key since the crash.
      expect(results[title]!.failureMessages[0]).toMatch(
        /(?:acknowledged writes? w\w+ lost|cannot be linearized).*Log of m1.*Report: /s,
      );
    },
  );
});

it('the Jest examples in the manual pass', async () => {
  const chaosPage = readPage('docs/write-tests/chaos.md');
  const examples = [
    ...codeBlocks(chaosPage, 'js').slice(0, 3),
    codeBlocks(readPage('README.md'), 'ts')[1]!,
    codeBlocks(readPage('docs/write-tests/histories.md'), 'ts')[1]!,
  ];
  for (const [i, example] of examples.entries())
    project.write(`${i}.test.js`, transformSync(example, { loader: 'ts', format: 'cjs' }).code);
  const results = Object.values(await project.jest().results);
  expect(results.flatMap(({ failureMessages }) => failureMessages)).toEqual([]);
  const sweep = fileGateSkipReason() === undefined ? 'passed' : 'pending';
  const statuses = results.map(({ status }) => status);
  expect(statuses.sort()).toEqual(['passed', 'passed', 'passed', 'passed', sweep]);
}, 600_000);

beyondSample(describe)('the example of a crash sweep', () => {
  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }

  it('finds a store that cannot start after a torn record', async () => {
    const [example] = codeBlocks(readPage('docs/write-tests/crashes.md'), 'js');
    const store = join(__dirname, 'testing', 'diskStore.cjs');
    project.write('server', `#!/bin/sh\nexec '${process.execPath}' '${store}' "$@" torn\n`);
    chmodSync(join(project.folder, 'server'), 0o755);
    project.write('a.test.js', example!);
    const [result] = Object.values(await project.jest().results);
    expect(result!.failureMessages[0]).toMatch(/power failure of m1.*a torn record/s);
  }, 600_000);
});

it('Jest skips an unsupported test, and fails one that hangs or never runs', async () => {
  project.write(
    'a.test.js',
    `${PREAMBLE}
    test('skips', withCluster(store, (cluster) => cluster.require('loss')));
    test('hangs', withCluster(store, () => new Promise(() => {})), 300);
    test('awaits', async () => { await withCluster(store, () => {}); });
    test('returns', () => withCluster(store, () => {}));
    test('drops', () => { withCluster(store, () => {}); });
    test('passes', withCluster(store, () => {}));`,
  );
  const { skips, hangs, passes, awaits, returns, drops } = await project.jest().results;
  for (const unrun of [awaits, returns, drops])
    expect(unrun!.failureMessages).toEqual([expect.stringContaining('not called and awaited')]);
  expect([skips!.status, hangs!.status, passes!.status]).toEqual(['pending', 'failed', 'passed']);
  expect(hangs!.failureMessages).toEqual([expect.stringMatching(/timed out after 300 ms.*Seed/s)]);
});

it.each(['SIGINT', 'SIGKILL'] as const)(
  'no member process or file is left behind when Jest receives the signal: %s',
  async (signal) => {
    project.write(
      'a.test.js',
      `${PREAMBLE}
    test('waits', withCluster(store, (cluster) => cluster.during(faults.pause(), () => {
      require('fs').writeFileSync('pid', String(cluster.control.members()[0].pid));
      return cluster.sleep(600000);
    })));`,
    );
    // This flag makes Jest run the test in a worker process, which outlives the killed parent.
    const { child } = project.jest(
      ...(signal === 'SIGKILL' ? ['--workerIdleMemoryLimit=1GB'] : []),
    );
    const limitMs = 120_000;
    const pid = await waitFor(() => Number(read('pid')) || undefined, {
      what: 'a member',
      limitMs,
    });
    expect(readdirSync(project.out)).toHaveLength(1);
    child.kill(signal);
    const isCleanedUp = (): boolean => !commandLine(pid) && readdirSync(project.out).length === 0;
    await waitFor(() => isCleanedUp() || undefined, { what: 'the clean-up', limitMs });
  },
);
