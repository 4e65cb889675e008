/** Tests the parts of the Jest set-up whose failure would go unnoticed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const PROJECT = mkdtempSync(join(tmpdir(), 'crucible-setup-'));
afterAll(() => rmSync(PROJECT, { recursive: true }));

it('a pure test fails if it starts a process or a server, even if it catches the error', () => {
  const calls = {
    nothing: '',
    spawn: "require('node:child_process').execFile('true')",
    spawnSync: "require('node:child_process').spawnSync('true')",
    listen: "require('node:http').createServer().listen(0, '127.0.0.1').close()",
  };
  for (const [name, call] of Object.entries(calls)) {
    const code = `it('passes', () => { try { ${call} } catch {} });`;
    writeFileSync(join(PROJECT, `${name}.test.js`), code);
  }
  const testEnvironment = join(__dirname, 'pureEnvironment.mjs');
  const config = JSON.stringify({ rootDir: PROJECT, testEnvironment, transform: {}, cache: false });
  const argv = [require.resolve('jest/bin/jest'), '--runInBand', '--json', '--config', config];
  const { stdout } = spawnSync(process.execPath, argv, { encoding: 'utf8' });
  expect(JSON.parse(stdout)).toMatchObject({ numPassedTestSuites: 1, numFailedTestSuites: 3 });
  for (const name of ['spawn', 'spawnSync', 'listen']) {
    expect(stdout).toContain(`A pure test called ${name}()`);
  }
});

it('the resources of a test file are disposed of when it has ended', () => {
  const rootDir = mkdtempSync(join(tmpdir(), 'crucible-resources-'));
  const marker = join(rootDir, 'disposed');
  const code = `
    const { existsSync, writeFileSync } = require('node:fs');
    const marker = ${JSON.stringify(marker)};
    it('adds one', () => testFileResources.defer(() => writeFileSync(marker, '')));
    it('still has it', () => expect(existsSync(marker)).toBe(false));`;
  writeFileSync(join(rootDir, 'resources.test.js'), code);
  const testEnvironment = join(__dirname, 'environment.mjs');
  const config = JSON.stringify({ rootDir, testEnvironment, transform: {}, cache: false });
  const argv = [require.resolve('jest/bin/jest'), '--runInBand', '--config', config];
  const { status } = spawnSync(process.execPath, argv);
  const wasDisposed = existsSync(marker);
  rmSync(rootDir, { recursive: true });
  expect({ status, wasDisposed }).toEqual({ status: 0, wasDisposed: true });
});

it('precompiled code is used only for the text that it was compiled from', () => {
  const program = `
    import { readFileSync } from 'node:fs';
    import { resolve } from 'node:path';
    import { precompiled } from './precompile.mjs';
    const path = resolve('../../src/base/helpers/sizes.ts');
    const map = '../../node_modules/.cache/precompiled/src/base/helpers/sizes.js.map';
    const [text] = JSON.parse(readFileSync(map, 'utf8')).sourcesContent;
    console.log(JSON.stringify([text, text + ' '].map((one) => precompiled(one, path)?.code)));`;
  const options = { cwd: __dirname, input: program, encoding: 'utf8' } as const;
  const printed = execFileSync(process.execPath, ['--input-type=module'], options);
  expect(JSON.parse(printed)).toEqual([expect.stringContaining('exports.MIB ='), null]);
});
