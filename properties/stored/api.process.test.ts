/** Every export, command and flag of an earlier version still exists, and its types still fit. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { missingIn, type Api } from './testing/api';
import { storedBy, versionsWith } from './testing/versions';

const ROOT = join(__dirname, '../..');

describe('the public API', () => {
  let now: Api;

  beforeAll(() => {
    // A separate process lists the API, because the compiler is several times slower in Jest.
    const argv = ['-r', 'esbuild-register', join(__dirname, 'testing/listApi.ts')];
    now = JSON.parse(execFileSync(process.execPath, argv, { cwd: ROOT, encoding: 'utf8' })) as Api;
  });

  it.each(versionsWith('api.json'))('keeps all exports and flags of version %s', (version) => {
    const before = JSON.parse(readFileSync(storedBy(version, 'api.json'), 'utf8')) as Api;
    expect(missingIn(now, before)).toEqual([]);
  });
});

it('the typed programs of earlier versions compile', () => {
  // Inside the repository, the name of the package resolves to its build.
  const programs = ['programs/typed.ts', 'programs/upgraded.ts'].flatMap((file) =>
    versionsWith(file).map((version) => storedBy(version, file)),
  );
  const flags = '--ignoreConfig --noEmit --strict --skipLibCheck --module node16 --target es2022';
  const argv = ['node_modules/typescript7/bin/tsc', ...flags.split(' '), '--types', 'node,jest'];
  const { stdout, status } = spawnSync(process.execPath, [...argv, ...programs], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
});

describe('the check for removed public API', () => {
  const flags = (...options: readonly string[]) => ({
    arguments: ['file'],
    options: options.map((option) => ({ flags: option, long: /--[\w-]+/.exec(option)![0] })),
    models: ['kv'],
  });
  const before: Api = {
    package: 'p',
    version: '1',
    subpaths: ['.'],
    bin: ['crucible'],
    exports: {
      '.': [
        { name: 'Outcome', kind: 'type', signature: '"ok" | "fail"' },
        { name: 'Options', kind: 'interface', members: { 'now?': 'number' } },
        { name: 'check', kind: 'function' },
      ],
    },
    cli: { commands: { check: flags('-m, --model <name>', '--json') } },
  };
  const [outcome, options, check] = before.exports['.'] as [object, object, object];
  const withExports = (...list: readonly object[]) =>
    ({ ...before, exports: { '.': list } }) as Api;
  const withCheck = (command: object) =>
    ({ ...before, cli: { commands: { check: command } } }) as Api;

  it.each([
    ['nothing new', before],
    [
      'a new literal',
      withExports({ ...outcome, signature: '"fail" | "info" | "ok"' }, options, check),
    ],
    ['a new flag', withCheck(flags('-m, --model <name>', '--json', '--out <path>'))],
    ['a flag that may have a value now', withCheck(flags('-m, --model <name>', '--json [file]'))],
  ])('accepts the compatible change: %s', (_, now) => {
    expect(missingIn(now, before)).toEqual([]);
  });

  it.each([
    ['an export', withExports(outcome, options), 'function check of .'],
    [
      'a member',
      withExports(outcome, { ...options, members: {} }, check),
      'member now of Options of .',
    ],
    [
      'a literal',
      withExports({ ...outcome, signature: '"ok"' }, options, check),
      '"fail" in Outcome of .',
    ],
    ['a flag', withCheck(flags('-m, --model <name>')), '--json of crucible check'],
    ['a short flag', withCheck(flags('--model <name>', '--json')), '-m of crucible check'],
    [
      'the value of a flag',
      withCheck(flags('-m, --model', '--json')),
      '--model with a value of crucible check',
    ],
    [
      'an argument',
      withCheck({ ...flags('-m, --model <name>', '--json'), arguments: [] }),
      'argument 1 of crucible check',
    ],
    [
      'a model',
      withCheck({ ...flags('-m, --model <name>', '--json'), models: ['set'] }),
      'kv of crucible check',
    ],
  ])('reports the removal of: %s', (_, now, missing) => {
    expect(missingIn(now, before)).toEqual([missing]);
  });
});
