import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expectGeneratedPage } from '../generatedPage';
import { apiPage, entryPoints, exportsSection, optionTable } from './apiPage';
import { membersOf, ROOT } from './declarations';

it('docs/reference/api.md is current', () => {
  expectGeneratedPage('docs/reference/api.md', apiPage());
});

it('the API page covers every entry point in package.json', () => {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    exports: Record<string, { default?: string }>;
  };
  const published = Object.values(manifest.exports).flatMap((entry) => entry.default ?? []);
  const covered = Object.values(entryPoints).map((file) => `./dist/${file.replace(/ts$/, 'js')}`);
  expect(covered.sort()).toEqual(published.sort());
});

describe('the API generator', () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-api-page-'));
  afterAll(() => rmSync(directory, { recursive: true }));

  function fileWith(name: string, ...lines: readonly string[]): string {
    const file = join(directory, `${name}.ts`);
    writeFileSync(file, ['/** The header of the file. */', "import 'x';", ...lines].join('\n'));
    return file;
  }

  it('follows re-exports, and shows parameters and the first sentence', () => {
    fileWith('add', '/** Returns a | b. More text. */', 'export function add(a: 1, b = 2) {}');
    const index = fileWith('index', 'export { add } from "./add";', 'export type Sum = 3;');
    expect(exportsSection(index).split('\n').slice(2)).toEqual(['|`add(a, b?)`|Returns a \\| b.|']);
  });

  it.each(['function bare() {}', 'class bare {}', 'const bare = 1;'])(
    'rejects an export without a doc comment: %s',
    (declaration) => {
      const file = fileWith(declaration.split(' ')[0]!, `export ${declaration}`);
      expect(() => exportsSection(file)).toThrow(/^bare in .* has no doc comment$/);
    },
  );

  it('moves the default of an option into its own column', () => {
    const file = fileWith('options', 'interface A {', '/** A count. Default 3. */', 'n?: 3 }');
    expect(optionTable(membersOf(file, 'A'))).toContain('|`n`|A count.|3|');
  });
});
