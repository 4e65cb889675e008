import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Random } from '../../time/random';
import { damageFile, dataFiles } from './fileDamage';

const USED_BYTES = 8_192;
/** A file as stores preallocate it: some data, and then many zeros. */
const content = Buffer.concat([Buffer.alloc(USED_BYTES, 'data'), Buffer.alloc(1_000_000)]);
const random = new Random('damage');
let directory: string;
let path: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-damage-'));
  mkdirSync(join(directory, 'wal'));
  path = join(directory, 'wal', '1');
  writeFileSync(path, content);
});
afterEach(() => rmSync(directory, { recursive: true }));

it('only files with content are listed', async () => {
  writeFileSync(join(directory, 'lock'), '');
  expect(await dataFiles(directory)).toEqual(['wal/1']);
});

it('flips and truncation hit the data, not the preallocated zeros', async () => {
  for (let i = 0; i < 10; i += 1) {
    writeFileSync(path, content);
    const effect = await damageFile(path, 'flip', random);
    const damaged = readFileSync(path);
    const changed = damaged.subarray(0, USED_BYTES).filter((byte, at) => byte !== content[at]);
    expect(changed).toHaveLength(Number.parseInt(effect!));
    expect(damaged.subarray(USED_BYTES).equals(content.subarray(USED_BYTES))).toBe(true);
    await damageFile(path, 'truncate', random);
    expect(readFileSync(path).length).toBeLessThan(USED_BYTES);
  }
});

it('a file is rolled back or deleted', async () => {
  expect(await damageFile(path, 'rollback', random, Buffer.from('old'))).toBeDefined();
  expect(readFileSync(path, 'utf8')).toBe('old');
  expect(await damageFile(path, 'delete', random)).toBe('deleted');
  expect(existsSync(path)).toBe(false);
});

it('damage that would change nothing is not reported as done', async () => {
  expect(await damageFile(path, 'rollback', random, content)).toBeUndefined();
  expect(await damageFile(join(directory, 'gone'), 'delete', random)).toBeUndefined();
  writeFileSync(path, Buffer.alloc(100));
  expect(await damageFile(path, 'flip', random)).toBeUndefined();
});
