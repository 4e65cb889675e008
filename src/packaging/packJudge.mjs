/**
 * Packs `raft-crucible-judge` (checker, models, readers, matcher and property tests), whose only
 * dependency is fast-check, from the files that its entry points import. Prints the tarball's path.
 */

import { execFileSync } from 'node:child_process';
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
import { dirname, join, posix, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const entries = ['index', 'matcher', 'property/index', 'property/setup'].map(
  (name) => `dist/src/${name}`,
);
/** The worker script, listed explicitly because it is started by path and never imported. */
const WORKER = 'dist/src/threads/partWorker';
/** The package's README, and the manual pages that apply to it. */
const README = 'src/packaging/judgeReadme.md';
const pages = [
  ...['histories', 'models', 'property', 'raft'].map((name) => `docs/write-tests/${name}.md`),
  ...['api', 'checks', 'formats'].map((name) => `docs/reference/${name}.md`),
  'docs/internals/checker.md',
];

const REQUIRE_PATH = /\b(?:require|import)\(["'](\.[^"']+)["']\)/g;
const IMPORT_PATH = /\b(?:from |import |import\()["'](\.[^"']+)["']/g;

/** Returns the files with `extension` that `names` import, directly or indirectly. */
function transitiveImports(names, extension, imports) {
  const visited = new Set();
  const visit = (file) => {
    if (visited.has(file)) return;
    visited.add(file);
    const text = readFileSync(join(root, file), 'utf8');
    for (const [, name] of text.matchAll(imports)) {
      const path = relative(root, join(root, dirname(file), name));
      const target = [path, `${path}${extension}`, `${path}/index${extension}`].find(
        (candidate) => candidate.endsWith(extension) && existsSync(join(root, candidate)),
      );
      if (target === undefined) throw new Error(`${file} imports ${name}, which does not exist`);
      visit(target);
    }
  };
  for (const name of names) visit(`${name}${extension}`);
  return [...visited];
}

/** Adapts a page to this package: replaces the package name and drops links to missing pages. */
function pageOf(source, destination) {
  return readFileSync(join(root, source), 'utf8')
    .replaceAll(/\braft-crucible\b(?!-judge|\/chaos)/g, 'raft-crucible-judge')
    .replaceAll(
      /\[([^\]]+)\]\((?!https?:|#)([^)#]+)(#[^)]*)?\)/g,
      (_, title, link, anchor = '') => {
        const target = posix.join(posix.dirname(source), link);
        const path = posix.relative(posix.dirname(destination), target);
        return pages.includes(target) ? `[${title}](${path}${anchor})` : title;
      },
    );
}

const fullManifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const { version, license, engines, exports, main, types, typesVersions } = fullManifest;
// Chaos tests need the full package.
delete exports['./chaos'];
delete typesVersions['*'].chaos;
const manifest = {
  name: 'raft-crucible-judge',
  version,
  description: 'Linearizability checker and property tests for stores of your own',
  license,
  engines,
  keywords: ['linearizability', 'property-based testing', 'fast-check'],
  dependencies: { 'fast-check': fullManifest.dependencies['fast-check'] },
  main,
  types,
  exports,
  typesVersions,
};

const staged = mkdtempSync(join(tmpdir(), 'raft-crucible-judge-'));
try {
  const files = [
    ...transitiveImports([...entries, WORKER], '.js', REQUIRE_PATH),
    ...transitiveImports(entries, '.d.ts', IMPORT_PATH),
  ];
  for (const file of files) {
    mkdirSync(join(staged, dirname(file)), { recursive: true });
    cpSync(join(root, file), join(staged, file));
  }
  for (const file of ['LICENSE', 'NOTICE']) cpSync(join(root, file), join(staged, file));
  for (const page of pages) {
    mkdirSync(join(staged, dirname(page)), { recursive: true });
    writeFileSync(join(staged, page), pageOf(page, page));
  }
  writeFileSync(join(staged, 'README.md'), pageOf(README, 'README.md'));
  writeFileSync(join(staged, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  const flags = ['--silent', '--ignore-scripts', '--pack-destination', process.cwd()];
  const name = execFileSync('npm', ['pack', ...flags], { cwd: staged, encoding: 'utf8' });
  console.log(join(process.cwd(), name.trim()));
} finally {
  rmSync(staged, { recursive: true, force: true });
}
