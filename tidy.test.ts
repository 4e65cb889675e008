/**
 * Enforces the rules of the layer table and CONTRIBUTING.md that a machine can check: which folders
 * may import which, what pure code may not call, file sizes, and leftovers.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

const ROOT = __dirname;
const trees = ['src', 'models', 'properties', 'chaos', 'reports', 'bench'];
const LINES_MAX = 450;
const COLUMNS_MAX = 100;

interface Source {
  readonly path: string;
  readonly text: string;
  readonly isTest: boolean;
}

function walk(directory: string): string[] {
  return readdirSync(directory).flatMap((name) => {
    const path = join(directory, name);
    if (statSync(path).isDirectory()) {
      return ['node_modules', 'dist', 'runs', 'generated', 'programs'].includes(name)
        ? []
        : walk(path);
    }
    return /\.(?:ts|mjs|js|pl|sh|json)$/.test(path) ? [path] : [];
  });
}

const allFiles: readonly Source[] = trees
  .flatMap((tree) => walk(join(ROOT, tree)))
  .map((path) => ({
    path: relative(ROOT, path).split(sep).join('/'),
    text: readFileSync(path, 'utf8'),
    isTest: /\.(test|property|chaos)\.ts$|[sS]uite\.ts$|\/testing(\/|\.ts$)/.test(path),
  }));

const sources = allFiles.filter(({ path }) => path.endsWith('.ts'));
const product = sources.filter((source) => !source.isTest);

/** Module specifiers of a file: static, dynamic, type-only and required. */
function importsOf(source: Source): string[] {
  const pattern = /(?:\bfrom\s+|\bimport\s*\(\s*|\brequire\s*\(\s*|^import\s+)'([^']+)'/gm;
  // A specifier in a template literal is an import of the generated file, not of this one.
  const names = [...source.text.matchAll(pattern)].map((match) => match[1]!);
  return names.filter((name) => !name.startsWith('${'));
}

/** The file a relative specifier names, without its extension, from the root of the tree. */
function resolve(source: Source, specifier: string): string {
  return join(dirname(source.path), specifier).split(sep).join('/');
}

interface Layer {
  readonly folder: string;
  readonly isPure: boolean;
  /** Folders and files that the layer may import, besides its own. */
  readonly from: readonly string[];
  /** Files that may use `node:` modules: all, none, or these. */
  readonly node: boolean | readonly string[];
  /** npm packages that the layer may use. */
  readonly packages: readonly string[];
}

/** Returns the code spans in a table cell. */
function codeSpans(cell: string): readonly string[] {
  return [...cell.matchAll(/`([^`]+)`/g)].map(([, name]) => name!);
}

/** Parses the layer table. */
function readLayers(text: string): readonly Layer[] {
  const rows = text.matchAll(/^\| `([^`]+)` \|([^|]*)\|([^|]*)\|([^|]*)\|$/gm);
  return [...rows].map(([, folder, content, from, outside]): Layer => {
    const files = /`node:` in (.*)$/.exec(outside!.trim())?.[1];
    const own = codeSpans(files ?? '').map((file) => `${folder}/${file}`);
    const modules = codeSpans(outside!).filter((name) => !name.endsWith('.ts'));
    return {
      folder: folder!,
      isPure: content!.includes('PURE'),
      from: codeSpans(from!),
      node: files === undefined ? modules.includes('node:') : own,
      packages: modules.filter((name) => name !== 'node:'),
    };
  });
}

/** Returns the folder directly in `chaos` or `reports` that holds a path, if there is one. */
function floorOf(path: string): string | undefined {
  return /^(?:chaos|reports)\/[^/]+(?=\/)/.exec(path)?.[0];
}

/** A floor imports the floors before it. Its row cannot name another, so there is no cycle. */
function withLowerFloors(layer: Layer, at: number, all: readonly Layer[]): Layer {
  if (floorOf(`${layer.folder}/`) === undefined) return layer;
  const isSibling = (folder: string): boolean => isBelow(folder, layer.folder.split('/')[0]!);
  const lower = all.slice(0, at).map(({ folder }) => folder);
  const from = [...layer.from.filter((one) => !isSibling(one)), ...lower.filter(isSibling)];
  return { ...layer, from };
}

const layerTables = readFileSync(join(ROOT, 'docs/internals/layers.md'), 'utf8');
const layers = readLayers(layerTables).map(withLowerFloors);

/** The most specific row that a file falls into. */
function layerOf(path: string): Layer | undefined {
  const [closest] = layers
    .filter(({ folder }) => isBelow(path, folder))
    .sort((a, b) => b.folder.length - a.folder.length);
  return closest;
}

function isBelow(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

function importProblems(layer: Layer, source: Source): string[] {
  const nodeAllowed = layer.node === true || (layer.node && layer.node.includes(source.path));
  return importsOf(source).flatMap((specifier) => {
    if (specifier.startsWith('node:')) {
      return nodeAllowed ? [] : [`${source.path} imports ${specifier}`];
    }
    if (specifier.startsWith('.')) {
      const target = resolve(source, specifier);
      const allowed = [layer.folder, 'src/base/helpers', ...layer.from].some((folder) =>
        isBelow(target, folder),
      );
      return allowed ? [] : [`${source.path} imports ${target}`];
    }
    const known = layer.packages.some((name) => isBelow(specifier, name));
    return known ? [] : [`${source.path} imports ${specifier}`];
  });
}

describe('imports', () => {
  it('have a rule in the layer table for every folder', () => {
    // The package's entry points, directly in `src`, are above all layers.
    const free = product.filter(({ path }) => layerOf(path) === undefined);
    expect(free.map(({ path }) => path).filter((path) => !/^src\/[^/]+$/.test(path))).toEqual([]);
  });

  it('have a rule for each floor of chaos and reports', () => {
    const floors = new Set(product.flatMap(({ path }) => floorOf(path) ?? []));
    expect([...floors].filter((floor) => layerOf(floor)?.folder !== floor)).toEqual([]);
  });

  it.each(layers.map((layer) => [layer.folder, layer] as const))(
    '%s imports only what its layer may know',
    (_, layer) => {
      const files = product.filter((source) => layerOf(source.path) === layer);
      expect(files.length).toBeGreaterThan(0);
      expect(files.flatMap((source) => importProblems(layer, source))).toEqual([]);
    },
  );

  it('never lead into the CLI, not even from tests', () => {
    const importers = sources
      .filter(({ path }) => !isBelow(path, 'src/cli'))
      .filter((source) =>
        importsOf(source).some(
          (name) => name.startsWith('.') && /^src\/cli\/(?!fleet\/)/.test(resolve(source, name)),
        ),
      );
    expect(importers.map(({ path }) => path)).toEqual([]);
  });

  it.each([
    ['chaos/stage', '../cluster/faults/faults', true],
    ['chaos/stage', '../plans/format/plan', false],
    ['chaos/stage', '..', false],
    ['reports/verdict', '../result/runReport', true],
    ['reports/verdict', '../write/terminal', false],
  ])('from %s to %s are allowed: %s', (floor, specifier, isAllowed) => {
    const importer = { path: `${floor}/x.ts`, isTest: false, text: `import '${specifier}';` };
    expect(importProblems(layerOf(floor)!, importer)).toHaveLength(isAllowed ? 0 : 1);
  });

  it('the parts of the server that the simulator runs are pure', () => {
    const reached = new Set<string>();
    const visit = (path: string): void => {
      if (reached.has(path)) return;
      reached.add(path);
      const source = product.find((candidate) => candidate.path === path);
      for (const specifier of source === undefined ? [] : importsOf(source)) {
        if (!specifier.startsWith('.')) continue;
        const target = resolve(source!, specifier);
        const file = [`${target}.ts`, `${target}/index.ts`].find((name) =>
          product.some((candidate) => candidate.path === name),
        );
        if (file !== undefined) visit(file);
      }
    };
    for (const source of product) {
      if (layerOf(source.path)?.folder === 'src/simulator') visit(source.path);
    }
    const impure = product.filter(
      (source) =>
        reached.has(source.path) && importsOf(source).some((name) => name.startsWith('node:')),
    );
    expect(impure.map((source) => source.path)).toEqual([]);
    expect(reached.has('src/reference/member/driver.ts')).toBe(true);
  });
});

/** An import from one subfolder of `parent` into another, both by their names. */
interface InnerImport {
  readonly path: string;
  readonly from: string;
  readonly to: string;
}

function subfolderOf(parent: string, path: string): string | undefined {
  if (!isBelow(path, parent)) return undefined;
  const [name, ...rest] = path.slice(parent.length + 1).split('/');
  return rest.length > 0 ? name : undefined;
}

function innerImports(parent: string, files: readonly Source[]): readonly InnerImport[] {
  const folders = new Set(files.map(({ path }) => dirname(path)));
  return files.flatMap((source) => {
    const from = subfolderOf(parent, source.path);
    if (from === undefined) return [];
    return importsOf(source)
      .filter((specifier) => specifier.startsWith('.'))
      .map((specifier) => resolve(source, specifier))
      .map((target) => (folders.has(target) ? `${target}/index` : target))
      .flatMap((target) => subfolderOf(parent, target) ?? [])
      .filter((to) => to !== from)
      .map((to) => ({ path: source.path, from, to }));
  });
}

function importsOnCycles(imports: readonly InnerImport[]): readonly InnerImport[] {
  const reachableFrom = (start: string): ReadonlySet<string> => {
    const reached = new Set([start]);
    for (const folder of reached) {
      for (const { from, to } of imports) if (from === folder) reached.add(to);
    }
    return reached;
  };
  return imports.filter(({ from, to }) => reachableFrom(to).has(from));
}

describe('subfolders', () => {
  const orders = [...layerTables.matchAll(/^- `([^`]+)`: (.*)$/gm)].map(
    ([, parent, names]) => [parent!, codeSpans(names!)] as const,
  );

  it.each(orders)('of %s import only those that are listed before them', (parent, order) => {
    const existing = new Set(product.flatMap(({ path }) => subfolderOf(parent, path) ?? []));
    expect(existing).toEqual(new Set(order));
    const upward = innerImports(parent, product).filter(
      ({ from, to }) => order.indexOf(to) > order.indexOf(from),
    );
    expect(upward).toEqual([]);
  });

  it('of models, and of each folder in src, chaos and reports, form no cycle', () => {
    const floors = product.flatMap(
      ({ path }) => /^(?:models|(?:src|chaos|reports)\/[^/]+)(?=\/)/.exec(path) ?? [],
    );
    const cyclic = [...new Set(floors)].flatMap((floor) =>
      importsOnCycles(innerImports(floor, product)),
    );
    expect(cyclic).toEqual([]);
  });

  it('are on a cycle even if it passes through a third folder and its index', () => {
    const files = [
      { path: 'models/a/x.ts', isTest: false, text: "import '../b/x';" },
      { path: 'models/b/x.ts', isTest: false, text: "import '../c';" },
      { path: 'models/c/index.ts', isTest: false, text: "import type { X } from '../a/x';" },
    ];
    expect(importsOnCycles(innerImports('models', files))).toHaveLength(3);
    expect(importsOnCycles(innerImports('models', files.slice(1)))).toEqual([]);
  });
});

const pureFolders = ['src/reference/bytes', 'src/reference/storage/simulated'];

function isPure({ path }: Source): boolean {
  return layerOf(path)?.isPure === true || pureFolders.some((folder) => isBelow(path, folder));
}

const bannedInPure: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\b|\bnew Date\(\)/, 'the wall clock (take a clock as a parameter)'],
  [/\bperformance\.now\b/, 'a clock (take a clock as a parameter)'],
  [/\bMath\.random\b|\bcrypto\.random/, 'hidden randomness (take a random source)'],
  [/\bset(?:Timeout|Immediate|Interval)\s*\(/, 'timers (use Runtime.after)'],
  [/\bprocess\./, 'the process'],
  [/\bconsole\./, 'the console'],
  [/\bstructuredClone\s*\(/, 'structuredClone (share immutable records instead)'],
];

const bannedEverywhere: readonly (readonly [RegExp, string])[] = [
  [/\b(?:TODO|FIXME|XXX|HACK)\b/, 'a leftover note (mend it, or say it in the docs)'],
  [/\bdebugger\b/, 'a debugger statement'],
  [/\b(?:describe|it|test)\.(?:only|skip)\b/, 'a focused or skipped test'],
  [/\b(?:x(?:it|test|describe)|f(?:it|describe))\(['"`]/, 'a focused or skipped test'],
  [/\b(?:it|test)\.todo\((?!['"`]skipped: )/, "a todo that does not say 'skipped: <reason>'"],
  [/\{ skip \} = /, "a skipped test without its reason: it.todo('skipped: <reason>')"],
  [/@ts-(?:ignore|nocheck)/, 'a silenced compiler'],
  [/\.\.\.\{ [^{}]* \},?$/, 'a literal spread into another (write its fields)'],
  [/^export \*/m, 'export * (name what is exported)'],
];

const misnamedConstants: readonly (readonly [RegExp, string])[] = [
  [/^(?:export )?const [a-z]\w* = (?:-?\d[\d_. *]*|'[^']*'|\/.*\/\w*);$/, 'use UPPER_CASE'],
  [/^(?:export )?const [A-Z][A-Z\d_]+\b[^=]* = (?:\{|new (?:Map|Set)\b)/, 'use camelCase'],
  [/^const (?:KIB|MIB|GIB) =/, 'import it from src/base/helpers/sizes'],
];

/** Files that may create clients: the login check, the one for all runs, and the cleanup. */
const clientCreators = [
  'chaos/cluster/targets/live/endpoints.ts',
  'chaos/cluster/targets/live/footprint.ts',
  'chaos/cluster/targets/storeClient.ts',
];

/** Code without comments and the contents of strings, line numbers kept. */
function codeOf(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/(^|[^:])\/\/[^\n]*/g, '$1');
}

function findings(
  files: readonly Source[],
  banned: readonly (readonly [RegExp, string])[],
  view: (text: string) => string,
): string[] {
  return files.flatMap((source) =>
    view(source.text)
      .split('\n')
      .flatMap((line, at) =>
        banned
          .filter(([pattern]) => pattern.test(line))
          .map(([, what]) => `${source.path}:${at + 1}: ${what}`),
      ),
  );
}

describe('calls', () => {
  it('pure code reads no clock, draws no hidden number and starts no timer', () => {
    const pure = product.filter(isPure);
    expect(findings(pure, bannedInPure, codeOf)).toEqual([]);
  });

  it('a live cluster is reached only through the request gate', () => {
    const runners = product.filter(({ path }) =>
      ['chaos', 'src/cli'].some((one) => isBelow(path, one)),
    );
    const makers = runners.filter(({ text }) => codeOf(text).includes('new EtcdClient('));
    expect(makers.map(({ path }) => path).sort()).toEqual(clientCreators);
  });

  it('no child process inherits our whole environment', () => {
    const starters = product.filter(({ path }) => isBelow(path, 'chaos'));
    const spread = [[/\.\.\.process\.env\b/, 'use programEnvironment()']] as const;
    expect(findings(starters, spread, codeOf)).toEqual([]);
  });

  it('no leftover note, skipped test or silenced compiler error is committed', () => {
    expect(findings(sources, bannedEverywhere, (text) => text)).toEqual([]);
  });

  it('the checks of this file detect planted violations', () => {
    const bad = { path: 'x.ts', isTest: false, text: 'const now = Date.now(); // TO' + 'DO later' };
    expect(findings([bad], bannedInPure, codeOf)).toHaveLength(1);
    expect(findings([bad], bannedEverywhere, (text) => text)).toHaveLength(1);
    for (const text of ["xit('", "fdescribe('", 'describe.skip(', "it.todo('later')"]) {
      expect(findings([{ ...bad, text }], bannedEverywhere, (whole) => whole)).toHaveLength(1);
    }
    const withReason = { ...bad, text: "it.todo('skipped: no etcd on PATH')" };
    expect(findings([withReason], bannedEverywhere, (whole) => whole)).toEqual([]);
    const layer = layerOf('src/reference/raft')!;
    const importer = { ...bad, path: 'src/reference/raft/x.ts', text: "import fs from 'node:fs';" };
    expect(importProblems(layer, importer)).toEqual(['src/reference/raft/x.ts imports node:fs']);
    const upwardImporter = { ...importer, text: "import { a } from '../kv/types';" };
    expect(importProblems(layer, upwardImporter)).toEqual([
      'src/reference/raft/x.ts imports src/reference/kv/types',
    ]);
  });
});

describe('test files', () => {
  const tests = sources.filter(({ path }) => /\.(?:test|property)\.ts$/.test(path));
  const tierOf = ({ path }: Source): string => /\.(\w+)\.\w+\.ts$/.exec(path)?.[1] ?? 'pure';

  it('name a tier that exists, since a misspelled one would run as pure', () => {
    expect(new Set(tests.map(tierOf))).toEqual(new Set(['pure', 'long', 'process', 'system']));
  });

  // `pureEnvironment.mjs` catches the processes and servers that a helper starts.
  it('of the pure tiers import nothing that starts a process, a container or a browser', () => {
    const starter = /^(?:node:(?:child_process|worker_threads)|testcontainers|playwright-core)$/;
    const impure = tests
      .filter((source) => ['pure', 'long'].includes(tierOf(source)))
      .filter((source) => importsOf(source).some((name) => starter.test(name)));
    expect(impure.map(({ path }) => path)).toEqual([]);
  });
});

describe('files', () => {
  it(`no file has more than ${LINES_MAX} lines`, () => {
    const long = sources
      .map((source) => ({ path: source.path, lines: source.text.split('\n').length }))
      .filter(({ lines }) => lines > LINES_MAX);
    expect(long).toEqual([]);
  });

  it(`no line is wider than ${COLUMNS_MAX} columns`, () => {
    const wide = sources.flatMap((source) =>
      source.text
        .split('\n')
        .flatMap((line, at) => (line.length > COLUMNS_MAX ? [`${source.path}:${at + 1}`] : [])),
    );
    expect(wide).toEqual([]);
  });

  it('constants are UPPER_CASE for numbers, strings and patterns, and otherwise camelCase', () => {
    const current = sources.filter(({ path }) => !isBelow(path, 'reports/verdict/legacy'));
    expect(findings(current, misnamedConstants, codeOf)).toEqual([]);
    const text = 'const limitMs = 5_000;\nconst LIMITS = { ms: 1 };\nconst MIB = 2 ** 20;';
    expect(findings([{ ...current[0]!, text }], misnamedConstants, codeOf)).toHaveLength(3);
  });

  it('every file starts with a header comment', () => {
    // A test file is exempt, because its `describe` titles say what it is about.
    const withoutHeader = sources
      .filter((source) => !source.path.endsWith('.test.ts'))
      .filter((source) => !/^(?:#![^\n]*\n)?\s*\/\*\*/.test(source.text));
    expect(withoutHeader.map((source) => source.path)).toEqual([]);
  });
});
