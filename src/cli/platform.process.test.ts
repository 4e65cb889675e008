/** Tests the command line on a simulated Windows, and for a user without a name. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-platform-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

function crucible(preloadSource: string, words: readonly string[]) {
  const preload = join(DIRECTORY, 'imitation.cjs');
  writeFileSync(preload, preloadSource);
  const cwd = mkdtempSync(join(DIRECTORY, 'run-'));
  const run = spawnSync(process.execPath, ['-r', preload, MAIN, ...words], {
    cwd,
    encoding: 'utf8',
  });
  return { ...run, files: readdirSync(cwd) };
}

describe('the CLI on native Windows', () => {
  const fakeWindows = `process.env.TEMP = ${JSON.stringify(DIRECTORY)};
    Object.defineProperty(process, 'platform', { value: 'win32' });`;

  it.each(['verify', 'chaos kill', 'validate', 'compare reference reference', 'serve'])(
    'recommends WSL and writes no files for the command: %s',
    (command) => {
      const { status, stderr, files } = crucible(fakeWindows, command.split(' '));
      expect(stderr).toMatch(/^error: [^]*\sWSL\s/);
      expect({ status, files }).toEqual({ status: 64, files: [] });
    },
  );

  it('runs `check` without WSL', () => {
    const history = join(__dirname, 'check/testing/cases/args-list-ok.jsonl');
    expect(crucible(fakeWindows, ['check', history]).status).toBe(0);
  });
});

it('a user who is not in /etc/passwd can start members', () => {
  const namelessUser = "require('node:os').userInfo = () => { throw new Error('ENOENT'); };";
  const { status, stderr } = crucible(namelessUser, ['validate']);
  expect({ status, stderr }).toMatchObject({ status: 0 });
});

it('the build makes the program executable', () => {
  expect(statSync(MAIN).mode & 0o111).toBe(0o111);
});
