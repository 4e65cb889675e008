import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { preloadCached, saveCompileCache } from './compileCache';

jest.mock('node:module', () => {
  const cache = {};
  return {
    Module: class {
      exports = {};
    },
    createRequire: () => ({ cache }),
  };
});

const directory = mkdtempSync(join(tmpdir(), 'crucible-cache-'));
const file = join(directory, 'bundle.js');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Loads the file as a new process would, and returns its export and its cache. */
function start() {
  const { cache } = createRequire(file);
  delete cache[file];
  preloadCached(file);
  saveCompileCache();
  const cacheFile = join(
    directory,
    readdirSync(directory).find((name) => name.endsWith('.cache'))!,
  );
  return { value: cache[file]!.exports as unknown, cacheFile, bytes: readFileSync(cacheFile) };
}

it('a compile cache is kept, but replaced if its source changes or it is damaged', () => {
  writeFileSync(file, 'module.exports = 1;');
  const first = start();
  expect(start()).toEqual({ ...first, value: 1 });
  // V8 alone would accept the old code, because the new source has the same length.
  writeFileSync(file, 'module.exports = 2;');
  const { value, cacheFile, bytes } = start();
  expect(value).toBe(2);
  writeFileSync(cacheFile, bytes.subarray(0, 40));
  const repaired = start();
  expect([repaired.value, repaired.bytes.length > 40]).toEqual([2, true]);
});
