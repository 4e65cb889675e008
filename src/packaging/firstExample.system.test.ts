/** Tests the manual's first example in another project, with its own fast-check 4 or 5. */

import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { transformSync } from 'esbuild';

import { codeBlocks } from '../testing/codeBlocks';
import { pinFlags } from '../testing/pinnedPackages';

const ROOT = join(__dirname, '..', '..');
const PROJECT = mkdtempSync(join(tmpdir(), 'crucible-example-'));
const MODULES = join(PROJECT, 'node_modules');
afterAll(() => rmSync(PROJECT, { recursive: true, force: true }));

/** Installs fast-check. Returns the reason if that fails, usually no network. */
function installFastCheck(): string | undefined {
  writeFileSync(join(PROJECT, 'package.json'), '{ "name": "example", "private": true }');
  const versions = ['fast-check@4', 'fast-check-5@npm:fast-check@5'];
  const flags = ['--no-audit', '--no-fund', '--loglevel=error', '--fetch-retries=0'];
  const { status, stderr } = spawnSync('npm', ['install', ...flags, ...pinFlags, ...versions], {
    cwd: PROJECT,
    encoding: 'utf8',
    timeout: 60_000,
  });
  return status === 0 ? undefined : `npm install failed (${stderr.trim().split('\n')[0]})`;
}

function unpack(file: string, name: string): string {
  const folder = join(MODULES, name);
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['xzf', file, '--strip-components=1', '-C', folder], { cwd: PROJECT });
  rmSync(resolve(PROJECT, file));
  return folder;
}

interface ProcessResult {
  readonly code: number | null;
  readonly out: string;
}

function node(...args: readonly string[]): ProcessResult {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: PROJECT,
    encoding: 'utf8',
  });
  return { code: status, out: stdout + stderr };
}

/** Writes a program as CommonJS and as ESM, declaring the `test` of a test framework. */
function write(program: string, name: string): readonly string[] {
  const test = 'declare const test: (name: string, run: () => Promise<void>) => void;\n';
  return ['cts', 'mts'].map((extension) => {
    writeFileSync(join(PROJECT, `${name}.${extension}`), `${test}${program}`);
    return `${name}.${extension}`;
  });
}

const resolutions = [
  ['node16', 'typescript7', { module: 'node16' }],
  ['node16, in an older TypeScript', 'typescript', { module: 'node16' }],
  ['bundler', 'typescript7', { module: 'esnext', moduleResolution: 'bundler' }],
] as const;

function check(compiler: string, options: object, files: readonly string[]): ProcessResult {
  const compilerOptions = {
    target: 'es2022',
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: false,
    noEmit: true,
    types: [],
    ...options,
  };
  writeFileSync(join(PROJECT, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  return node(join(ROOT, 'node_modules', compiler, 'bin', 'tsc'), '--pretty', 'false', '-p', '.');
}

function run(program: string, name: string, format: 'cjs' | 'esm'): ProcessResult {
  const test = 'const test = (_, run) => run().catch(({ message }) => console.log(message));\n';
  const { code } = transformSync(`${test}${program}`, { loader: 'ts', format });
  const file = join(PROJECT, `${name}.${format === 'cjs' ? 'cjs' : 'mjs'}`);
  writeFileSync(file, code);
  return node(file);
}

const skipReason = installFastCheck();

describe('the first example in docs/write-tests/property.md', () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  const typesPath = join(ROOT, 'dist', 'src', 'index.d.ts');
  if (!existsSync(typesPath)) throw new Error(`${typesPath} is missing: npm run build`);

  const examples: Record<string, string> = {};
  beforeAll(() => {
    const flags = ['--silent', '--offline', '--ignore-scripts', '--pack-destination', PROJECT];
    const whole = execFileSync('npm', ['pack', ...flags], { cwd: ROOT, encoding: 'utf8' }).trim();
    const packScript = join(ROOT, 'src', 'packaging', 'packJudge.mjs');
    const judge = execFileSync(process.execPath, [packScript], { cwd: PROJECT, encoding: 'utf8' });
    const folders = [unpack(whole, 'raft-crucible'), unpack(judge.trim(), 'raft-crucible-judge')];
    const [fullExample, lean] = folders.map((folder) => {
      const page = readFileSync(join(folder, 'docs', 'write-tests', 'property.md'), 'utf8');
      return codeBlocks(page, 'ts')[0]!;
    });
    const readme = readFileSync(join(folders[1]!, 'README.md'), 'utf8');
    Object.assign(examples, { whole: fullExample, lean });
    codeBlocks(readme, 'ts').forEach((program, i) => (examples[`readme${i}`] = program));
    // Test two copies of fast-check: ours for raft-crucible, the project's for raft-crucible-judge.
    for (const name of ['fast-check', 'pure-rand']) {
      const target = join(MODULES, 'raft-crucible', 'node_modules', name);
      cpSync(join(ROOT, 'node_modules', name), target, { recursive: true });
    }
  });

  it.each(resolutions)('type-checks with module resolution %s', (_, compiler, options) => {
    expect(Object.keys(examples)).toEqual(['whole', 'lean', 'readme0', 'readme1']);
    const files = Object.entries(examples).flatMap(([name, program]) => write(program, name));
    const misspelled = examples['whole']!.replace('store.failover()', 'store.failsOver()');
    const wrongFiles = write(misspelled, 'wrong');
    // One compilation checks both, since most of its time goes to the declarations of the packages.
    const { out } = check(compiler, options, [...files, ...wrongFiles]);
    const error = "'failsOver' does not exist on type 'Store'";
    expect(out.trim().split('\n')).toEqual(
      wrongFiles.map((file): unknown => expect.stringMatching(`^${file}\\(.*${error}`)),
    );
  });

  it.each(['cjs', 'esm'] as const)('finds the documented bug when built as %s', (format) => {
    for (const name of ['whole', 'lean', 'readme1']) {
      const { code, out } = run(examples[name]!, name, format);
      expect(out).toMatch(/^not linearizable: .* cannot be linearized/);
      expect(code).toBe(0);
    }
    const { out } = run(examples['readme0']!, 'readme0', format);
    const page = readFileSync(join(MODULES, 'raft-crucible-judge', 'README.md'), 'utf8');
    expect(out).toBe(codeBlocks(page, 'text')[0]);
  });

  it('type-checks and finds the documented bug with fast-check 5', () => {
    const program = examples['whole']!.replace("from 'fast-check'", "from 'fast-check-5'");
    expect(program).toContain('fast-check-5');
    // That version is only an ES module.
    const files = write(program, 'five').filter((file) => file.endsWith('.mts'));
    expect(check('typescript7', { module: 'node16' }, files)).toEqual({ code: 0, out: '' });
    expect(run(program, 'five', 'esm').out).toMatch(/^not linearizable: .* cannot be linearized/);
  });
});
