/** Runs the code in the documentation and compares its output with the documented output. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { readClusterFile } from '../../chaos';
import { parseKnownFailures } from '../../reports';
import { checkLinearizable, models, readHistory, registeredModels } from '..';
import { codeBlocks } from './codeBlocks';
import { manualPages, readPage } from './manual';

const ROOT = join(__dirname, '../..');

/** Runs TypeScript that imports the library by its package name, and returns its output. */
function run(source: string): string {
  const { outputFiles } = buildSync({
    stdin: { contents: source, loader: 'ts', resolveDir: ROOT },
    alias: { 'raft-crucible': join(ROOT, 'src', 'index.ts') },
    bundle: true,
    platform: 'node',
    format: 'cjs',
    write: false,
  });
  return execFileSync(process.execPath, ['-'], { input: outputFiles[0]!.text, encoding: 'utf8' });
}

describe('code examples print the documented output', () => {
  test('the blocks of the page on models, run as one program, print the output shown', () => {
    const page = readPage('docs/write-tests/models.md');
    const outputs = codeBlocks(page, 'text');
    expect(outputs).toHaveLength(2);
    expect(run(codeBlocks(page, 'ts').join('\n'))).toBe(outputs.join(''));
  });

  test('the recorder example prints the output shown, and the sample history fails', () => {
    const page = readPage('docs/write-tests/histories.md');
    expect(run(codeBlocks(page, 'ts')[0]!)).toBe(codeBlocks(page, 'text')[0]);
    const history = readHistory(codeBlocks(page, 'jsonl')[0]!);
    expect(checkLinearizable(history, models.register()).verdict).toBe('fail');
  });

  test('the excerpts in the page on chaos tests match the example project', () => {
    const excerpts = codeBlocks(readPage('docs/write-tests/chaos.md'), 'js').slice(3);
    expect(excerpts).toHaveLength(2);
    for (const excerpt of excerpts) expect(readPage('docs/example/setup.js')).toContain(excerpt);
  });

  test('the excerpts in the page on Raft match the example project', () => {
    const excerpts = codeBlocks(readPage('docs/write-tests/raft.md'), 'js');
    expect(excerpts).toHaveLength(2);
    for (const excerpt of excerpts)
      expect(readPage('docs/example/raft.test.js')).toContain(excerpt);
  });

  test('the set-up of each recipe is short', () => {
    const stores = ['nats', 'redis', 'zookeeper'];
    const setups = stores.map((store) => readPage(`docs/recipes/${store}.js`));
    for (const setup of setups) expect(setup.trimEnd().split('\n').length).toBeLessThanOrEqual(40);
  });

  test('only the pages whose examples are tested contain programs', () => {
    const hasProgram = (path: string): boolean => /^```[jt]s$/m.test(readPage(path));
    expect(manualPages.filter((path) => path !== 'README.md' && hasProgram(path)).sort()).toEqual(
      ['chaos', 'crashes', 'histories', 'models', 'property', 'raft'].map(
        (name) => `docs/write-tests/${name}.md`,
      ),
    );
  });
});

describe('configuration examples are valid', () => {
  test('each cluster file can be read', () => {
    const examples = codeBlocks(readPage('docs/test-a-store/targets.md'), 'yaml');
    expect(examples).toHaveLength(3);
    const directory = mkdtempSync(join(tmpdir(), 'crucible-docs-'));
    try {
      for (const example of examples) {
        writeFileSync(join(directory, 'store.yaml'), example);
        expect(() => readClusterFile(join(directory, 'store.yaml'))).not.toThrow();
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  test('known.yaml can be read', () => {
    const [example] = codeBlocks(readPage('docs/ci/what-changed.md'), 'yaml');
    expect(parseKnownFailures(example!)).toHaveLength(3);
  });
});

describe('the built-in models', () => {
  test('the library exports exactly the models that are registered', () => {
    const exported = Object.values(models).map((make) => make().name);
    // These registered models have no export of their own: each is another model plus an option.
    const variants = ['bank-overdrawn', 'cas-register', 'set-full-linearizable'];
    const registered = registeredModels.map(({ name }) => name);
    expect([...exported, ...variants].sort()).toEqual([...registered].sort());
  });
});
