/** Finds the real bugs of two unmodified Raft libraries from npm, as a user's project would. */

import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { codeBlocks } from '../../src/testing/codeBlocks';
import { readPage } from '../../src/testing/manual';
import { pinFlags } from '../../src/testing/pinnedPackages';
import { sampled } from '../setup/sample';

const ROOT = join(__dirname, '..', '..');
const PROJECT = mkdtempSync(join(tmpdir(), 'crucible-libraries-'));
afterAll(() => rmSync(PROJECT, { recursive: true, force: true }));

/** They are no dev dependencies, because they bring a hundred outdated packages with them. */
const packages = ['gaggle@2.1.4', '@markwylde/liferaft@1.4.0', 'memdown@5.1.0'];

/** Returns the reason if the installation fails, usually no network. */
function install(): string | undefined {
  writeFileSync(join(PROJECT, 'package.json'), '{ "name": "example", "private": true }');
  const flags = ['--ignore-scripts', '--no-audit', '--loglevel=error', '--fetch-retries=0'];
  const options = { cwd: PROJECT, encoding: 'utf8', timeout: 120_000 } as const;
  const argv = ['install', ...flags, ...pinFlags, ...packages];
  const { status, stderr } = spawnSync('npm', argv, options);
  if (status !== 0) return `npm install failed (${stderr.trim().split('\n')[0]})`;
  const modules = join(PROJECT, 'node_modules');
  mkdirSync(join(modules, 'raft-crucible'));
  cpSync(join(ROOT, 'package.json'), join(modules, 'raft-crucible', 'package.json'));
  symlinkSync(join(ROOT, 'dist'), join(modules, 'raft-crucible', 'dist'));
  symlinkSync(join(ROOT, 'node_modules', 'fast-check'), join(modules, 'fast-check'));
  return undefined;
}

interface Failure {
  readonly message: string;
  readonly path?: string;
  readonly plan?: { readonly operations: readonly unknown[] };
}

/** Runs a test file in a new process, with further options for `linearizable`. */
function failureOf(glue: string, options: object, hasSetup = true): Failure {
  const input = `
    const test = (_, run) => run().then(() => ({ message: 'passed' }), (error) => error)
      .then(({ message, path, plan }) => console.log(JSON.stringify({ message, path, plan })));
    const extra = ${JSON.stringify({ ...options, diagram: false })};
    const withExtra = (options) => linearizable({ ...options, ...extra });
    ${glue.replace('linearizable(', 'withExtra(')}`;
  const args = [...(hasSetup ? ['--require', 'raft-crucible/property/setup'] : []), '-'];
  const run = spawnSync(process.execPath, args, { cwd: PROJECT, input, encoding: 'utf8' });
  if (run.status !== 0) throw new Error(run.stderr);
  return JSON.parse(run.stdout) as Failure;
}

const gaggle = codeBlocks(readPage('docs/write-tests/property.md'), 'js')[0]!;
const liferaft = readFileSync(join(__dirname, 'liferaftGlue.js'), 'utf8');
const skipReason = install();

describe('a Raft library from npm', () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }

  sampled(1).each([
    ['gaggle', /^entry 1 was committed as [^]*APPEND_ENTRIES arrives\n.*VIOLATED/, gaggle],
    ['liferaft', /without the committed entry 1[^]*its log has terms \[\]\n.*VIOLATED/, liferaft],
  ])('%s has a safety bug, which is shrunk and replays in a new process', (_, trace, glue) => {
    expect(glue.trim().split('\n').length).toBeLessThanOrEqual(35);
    const { message, path, plan } = failureOf(glue, { seed: 1 });
    expect(message).toMatch(trace);
    expect(plan!.operations.length).toBeLessThanOrEqual(3);
    const replayed = failureOf(glue, { seed: 1, path, shrinks: false });
    expect(replayed.plan).toEqual(plan);
    expect(replayed.message).toMatch(trace);
  });

  it('is named as the cause if the setup module is missing', () => {
    expect(failureOf(gaggle, { seed: 1 }, false).message).toMatch(
      /^the store uses a real timer[^]*bluebird[^]*--require raft-crucible\/property\/setup/,
    );
  });
});
