/** Tests creating directories, and that impossible paths throw instead of hanging. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeDirectories } from './makeDirectories';

let root: string;
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'crucible-mkdir-'))));
afterEach(() => rmSync(root, { recursive: true, force: true }));

describe('makeDirectories', () => {
  it('creates all missing directories and returns the topmost one', () => {
    expect(makeDirectories(join(root, 'a', 'b', 'c'))).toBe(join(root, 'a'));
    expect(existsSync(join(root, 'a', 'b', 'c'))).toBe(true);
    expect(makeDirectories(join(root, 'a', 'b', 'c'))).toBeUndefined();
  });

  it('throws ENOTDIR if a file is in the way', () => {
    writeFileSync(join(root, 'file'), '');
    expect(() => makeDirectories(join(root, 'file'))).toThrow('ENOTDIR');
    expect(() => makeDirectories(join(root, 'file', 'below'))).toThrow('ENOTDIR');
  });

  if (!existsSync('/proc/self')) {
    it.todo('skipped: needs Linux');
    return;
  }
  it('throws ENOENT under /proc, where nothing can be created', () => {
    expect(() => makeDirectories('/proc/no-such-thing/below')).toThrow('ENOENT');
  });
});
