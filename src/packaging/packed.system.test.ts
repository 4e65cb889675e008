/** Tests the contents, types and runtime of the `npm pack` tarball in another project. */

import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { sampled } from '../../properties/setup/sample';
import { codeBlocks } from '../testing/codeBlocks';

const ROOT = join(__dirname, '../..');
const MODULES = join(ROOT, 'node_modules');
let project: string;
let packageDir: string;
let files: readonly string[];

function pack(): readonly string[] {
  const flags = ['--offline', '--ignore-scripts', '--json', '--pack-destination', project];
  const output = execFileSync('npm', ['pack', ...flags], {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [packed] = JSON.parse(output) as [{ filename: string; files: { path: string }[] }];
  execFileSync('tar', ['xzf', packed.filename, '--strip-components=1', '-C', packageDir], {
    cwd: project,
  });
  rmSync(join(project, packed.filename));
  return packed.files.map(({ path }) => path);
}

/** Links one of this repository's installed packages into the project. */
function link(name: string): void {
  const path = join(project, 'node_modules', name);
  if (existsSync(path)) return;
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(join(MODULES, name), path);
}

/** Links the packages that an installation of the tarball would bring. */
function linkDependencies(): void {
  const manifest = readFileSync(join(packageDir, 'package.json'), 'utf8');
  const { dependencies, optionalDependencies } = JSON.parse(manifest) as Record<string, object>;
  Object.keys({ ...dependencies, ...optionalDependencies }).forEach(link);
}

beforeAll(() => {
  const typesPath = join(ROOT, 'dist', 'src', 'index.d.ts');
  if (!existsSync(typesPath)) throw new Error(`${typesPath} is missing: npm run build`);
  project = mkdtempSync(join(tmpdir(), 'crucible-packed-'));
  packageDir = join(project, 'node_modules', 'raft-crucible');
  mkdirSync(packageDir, { recursive: true });
  files = pack();
});

afterAll(() => {
  rmSync(project, { recursive: true, force: true });
});

function write(name: string, ...lines: readonly string[]): string {
  const path = join(project, name);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

interface ProcessResult {
  readonly code: number | null;
  readonly out: string;
}

function node(...args: readonly string[]): ProcessResult {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: project,
    encoding: 'utf8',
    env: { ...process.env, FORCE_COLOR: '0' },
  });
  return { code: status, out: stdout + stderr };
}

const operations = [
  'const asked = { key: "x", call: 0, return: 5, outcome: "ok" } as const;',
  'const good = [',
  '  { ...asked, id: 0, process: 0, f: "write", input: 1, output: 1 },',
  '  { ...asked, id: 1, process: 1, f: "read", input: null, output: 1, call: 6, return: 9 },',
  '];',
  'const bad = good.map((one) => (one.f === "read" ? { ...one, output: 2 } : one));',
];
const withoutTypes = operations.map((line) => line.replace(' as const', ''));

describe('the packed tarball', () => {
  it('contains no tests, sources or build-only files', () => {
    const unwanted = /\.(?:test|property|chaos)\.|\/testing|tsbuildinfo|\.map$/;
    const sources = /^(?:bench|src|models|chaos|\.)/;
    const data = /^chaos\/(?:stores|plans\/saved)\/|\.pl$|\/(?:helpers\.sh|olderPlans\.json)$/;
    const examples = /^docs\/(?:example|recipes)\//;
    const packaged = files.filter((path) => !examples.test(path) && !data.test(path));
    expect(packaged.filter((path) => unwanted.test(path) || sources.test(path))).toEqual([]);
    expect(files).toContain('chaos/cluster/targets/fileCalls/gate.pl');
    expect(files).toContain('chaos/stage/script/helpers.sh');
    expect(files).toContain('chaos/suites/record/parts/olderPlans.json');
    expect(files).toContain('chaos/plans/saved/watch-from-compaction.json');
    expect(files.filter((path) => path.includes('mutants/'))).toEqual([]);
    expect(files).toEqual(expect.arrayContaining(['LICENSE', 'NOTICE', 'README.md']));
  });

  it('contains no copy of another package', () => {
    expect(files.filter((path) => path.includes('node_modules/'))).toEqual([]);
  });

  it('runs no script of its own when it is installed', () => {
    const manifest = readFileSync(join(packageDir, 'package.json'), 'utf8');
    const { scripts } = JSON.parse(manifest) as { scripts: Record<string, string> };
    const installHooks = ['preinstall', 'install', 'postinstall'];
    expect(installHooks.filter((name) => name in scripts)).toEqual([]);
  });

  it('contains every file that its documentation links to', () => {
    const pages = files.filter((path) => path.endsWith('.md'));
    expect(pages.length).toBeGreaterThan(5);
    const missing = pages.flatMap((page) => {
      const links = readFileSync(join(packageDir, page), 'utf8').matchAll(/\]\(([^)#:]+)\)/g);
      return [...links]
        .map(([, target]) => join(dirname(page), target!))
        .filter((target) => !target.startsWith('.github'))
        .filter((target) => !existsSync(join(packageDir, target)))
        .map((target) => `${page}: ${target}`);
    });
    expect(missing).toEqual([]);
  });
});

describe("the package's type declarations", () => {
  const newestTs = 'typescript7';
  const olderTs = 'typescript';
  const resolutions = [
    ['node16', newestTs, { module: 'node16', moduleResolution: 'node16' }],
    ['node16, in an older TypeScript', olderTs, { module: 'node16', moduleResolution: 'node16' }],
    ['bundler', newestTs, { module: 'esnext', moduleResolution: 'bundler' }],
    [
      'node10, the default of older projects',
      olderTs,
      // Needs skipLibCheck: fast-check's types import modules that node10 cannot find.
      {
        module: 'commonjs',
        moduleResolution: 'node10',
        ignoreDeprecations: '6.0',
        skipLibCheck: true,
      },
    ],
  ] as const;
  const consumer = [
    "import { checkInThreads, checkLinearizable, explainFailure, models } from 'raft-crucible';",
    "import { modelNamed } from 'raft-crucible';",
    "import type { History, Model, Verdict } from 'raft-crucible';",
    "import { linearizabilityMatchers } from 'raft-crucible/matcher';",
    "import { linearizable } from 'raft-crucible/property';",
    'const property: Promise<void> = linearizable({',
    '  model: models.queue(),',
    '  start: ({ hop }) => ({ enqueue: () => hop(), dequeue: () => hop() }),',
    '});',
    ...operations,
    'const { verdict }: Verdict = checkLinearizable(good, models.register());',
    'const told: "ok" | "fail" | "unknown" = verdict;',
    'const seen: History = { meta: {}, operations: bad, faults: [] };',
    'const why: string | undefined =',
    '  explainFailure(seen, models.kv()).counterexamples[0]?.message;',
    'const later: Promise<Verdict> = checkInThreads(bad, modelNamed("kv")!, { threads: 1 });',
    '// @ts-expect-error -- the step returns a string, but the state is a number',
    'const wrong: Model<number> = { name: "wrong", init: () => 0, step: () => "one" };',
    'export { property, later, linearizabilityMatchers, told, why, wrong };',
  ];

  function check(compiler: string, options: object, ...sources: readonly string[]): ProcessResult {
    const compilerOptions = {
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      target: 'es2022',
      noEmit: true,
      skipDefaultLibCheck: true,
      ...options,
    };
    const tsconfig = JSON.stringify({ compilerOptions, files: sources });
    return node(
      join(MODULES, compiler, 'bin', 'tsc'),
      '--pretty',
      'false',
      '-p',
      write('tsconfig.json', tsconfig),
    );
  }

  it.each(resolutions)('compile with module resolution %s', (_, compiler, options) => {
    ['fast-check', 'pure-rand'].forEach((name) => link(name));
    write('consumer.ts', ...consumer);
    // Load no other types: the library must not depend on Node's types.
    expect(check(compiler, { ...options, types: [] }, 'consumer.ts')).toEqual({ code: 0, out: '' });
  });

  sampled(1).each(resolutions)(
    'compile the chaos examples with resolution %s',
    (_, compiler, options) => {
      ['@types', '@jest', 'expect', '@bufbuild', '@grpc', 'fast-check', 'pure-rand'].forEach(link);
      const page = readFileSync(join(packageDir, 'docs', 'write-tests', 'chaos.md'), 'utf8');
      const tests = codeBlocks(page, 'js').slice(0, 3);
      const program = [
        "import { faults, makeFault, withCluster } from 'raft-crucible/chaos';",
        ...tests.map((code) => code.replace(/^const .* = require\(.*\n/, '')),
        '// @ts-expect-error',
        "faults.kill('m1');",
      ];
      const names = [
        write('chaos.ts', ...program),
        write('chaosModule.mts', "import { expect } from '@jest/globals';", ...program),
      ];
      const result = check(compiler, { ...options, types: ['node', 'jest'] }, ...names);
      expect(result).toEqual({ code: 0, out: '' });
    },
  );

  it('type-check the documentation examples, including the matchers', () => {
    ['@types', '@jest', 'expect'].forEach(link);
    const text = (name: string): string =>
      readFileSync(join(packageDir, 'docs', 'write-tests', name), 'utf8');
    write('models.ts', ...codeBlocks(text('models.md'), 'ts'));
    const programs = codeBlocks(text('histories.md'), 'ts');
    expect(programs).toHaveLength(3);
    const names = programs.map(
      (program, i) => (write(`library${i}.ts`, program), `library${i}.ts`),
    );
    const options = { module: 'node20', types: ['node', 'jest'], lib: ['es2023'] };
    const result = check(newestTs, { ...options, skipLibCheck: true }, 'models.ts', ...names);
    expect(result).toEqual({ code: 0, out: '' });
  });
});

describe('the installed package', () => {
  const print = [
    'console.log(checkLinearizable(good, models.register()).verdict);',
    'console.log(checkLinearizable(bad, models.register()).verdict);',
    'console.log(typeof linearizabilityMatchers.toBeLinearizable);',
  ];

  it('can be imported as ESM without any other package', () => {
    const script = write(
      'script.mjs',
      "import { checkLinearizable, models } from 'raft-crucible';",
      "import { linearizabilityMatchers } from 'raft-crucible/matcher';",
      ...withoutTypes,
      ...print,
    );
    expect(node(script)).toEqual({ code: 0, out: 'ok\nfail\nfunction\n' });
  });

  it('can be required from CommonJS', () => {
    const script = write(
      'script.cjs',
      "const { checkLinearizable, models } = require('raft-crucible');",
      "const { linearizabilityMatchers } = require('raft-crucible/matcher');",
      ...withoutTypes,
      ...print,
    );
    expect(node(script)).toEqual({ code: 0, out: 'ok\nfail\nfunction\n' });
  });

  it('checks a history on worker threads when a quick first search is inconclusive', () => {
    const script = write(
      'threads.mjs',
      "import { checkInThreads, modelNamed } from 'raft-crucible';",
      ...withoutTypes,
      'const options = { deciders: false, threads: 2, trialNodes: 1, nodesMax: 1000 };',
      'for (const one of [good, bad]) {',
      "  const { verdict } = await checkInThreads(one, modelNamed('register'), options);",
      '  console.log(verdict);',
      '}',
    );
    expect(node(script)).toEqual({ code: 0, out: 'ok\nfail\n' });
  });

  it('provides a Jest matcher that passes and fails tests correctly', () => {
    write(
      'consumer.test.js',
      "const { models } = require('raft-crucible');",
      "expect.extend(require('raft-crucible/matcher').linearizabilityMatchers);",
      ...withoutTypes,
      "test('good', () => expect(good).toBeLinearizable(models.register()));",
      "test('not bad', () => expect(bad).not.toBeLinearizable(models.register()));",
      "test('bad', () => expect(bad).toBeLinearizable(models.register()));",
    );
    write('package.json', '{ "name": "consumer", "private": true }');
    const jest = join(MODULES, 'jest', 'bin', 'jest.js');
    const { code, out } = node(jest, '--rootDir', project, '--no-cache', '--watchman=false');
    expect(code).toBe(1);
    expect(out).toContain('✓ good');
    expect(out).toContain('✓ not bad');
    expect(out).toContain('✕ bad');
    expect(out).toContain('not linearizable for the model register: read(x) -> 2 by process 1');
  });

  it.each([
    ['the libraries for histories and properties', ['raft-crucible', 'raft-crucible/property'], []],
    ['the command `check`', ['./node_modules/raft-crucible/dist/src/cli/commands/check'], []],
    ['the chaos library', ['raft-crucible/chaos'], ['@grpc/grpc-js']],
  ])('loads only the large dependencies that are needed for %s', (_, modules, expected) => {
    linkDependencies();
    const script = write(
      'loaded.cjs',
      ...modules.map((name) => `require('${name}');`),
      'const paths = Object.keys(require.cache);',
      'const isLoaded = (name) => paths.some((path) => path.includes(`node_modules/${name}/`));',
      "console.log(JSON.stringify(['@grpc/grpc-js', 'lmdb', 'testcontainers'].filter(isLoaded)));",
    );
    expect(node(script)).toEqual({ code: 0, out: `${JSON.stringify(expected)}\n` });
  });

  it('loads every CLI command, starts a cluster and writes an HTML report', () => {
    linkDependencies();
    const load = "require('./node_modules/raft-crucible/dist/src/cli/commands/registry.js')";
    const names = `${load}.commands.map((one) => one.load().name() === one.name)`;
    const loaded = node('-p', `new Set(${names})`);
    expect(loaded).toEqual({ code: 0, out: 'Set(1) { true }\n' });
    const chaos = write(
      'chaos.mjs',
      "import { faults, withCluster } from 'raft-crucible/chaos';",
      'await withCluster({ members: 1 }, (one) => one.during(faults.pause(), console.log))();',
    );
    expect(node(chaos)).toEqual({ code: 0, out: "[ 'm1' ]\n" });
    const main = join(packageDir, 'dist', 'src', 'cli', 'main.js');
    const mutants = node(main, 'mutants');
    expect(mutants).toEqual({ code: 64, out: expect.stringContaining('in a clone') as string });
    const history = write(
      'history.jsonl',
      '{"id":0,"process":0,"type":"invoke","f":"write","key":"x","value":1,"time":1}',
      '{"id":0,"process":0,"type":"ok","f":"write","key":"x","value":1,"time":2}',
    );
    const result = node(main, 'check', history, '--html', 'page.html');
    expect(result).toMatchObject({ code: 0 });
    expect(readFileSync(join(project, 'page.html'), 'utf8')).toContain('linearizable');
  });
});
