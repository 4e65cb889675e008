/** Runs the disk suite on the real and the simulated disk, and tests the simulated faults. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import type { DiskError } from '../../src/reference/storage/disk';
import { FileDisk } from '../../src/reference/storage/fileDisk';
import { describeDisk } from './diskSuite';
import { TestDisk } from './testDisk';

describeDisk('the disk of a real file system', () => {
  const root = mkdtempSync(join(tmpdir(), 'crucible-disk-'));
  return { disk: new FileDisk(), root, remove: () => rmSync(root, { recursive: true }) };
});

describeDisk('the simulated disk', () => {
  const disk = new TestDisk(1);
  disk.createDirectory('root');
  return { disk, root: 'root', settle: () => disk.settle(), remove: () => undefined };
});

describe('a simulated disk that loses power', () => {
  const data = fc.uint8Array({ maxLength: 1500 });

  test('keeps synced bytes, and leaves unsynced bytes intact, zeroed or missing', () => {
    fc.assert(
      fc.property(fc.nat(), fc.array(data), fc.array(data), (seed, synced, unsynced) => {
        const disk = new TestDisk(seed);
        const file = disk.create('f');
        for (const part of synced) file.append(part);
        file.syncNow();
        disk.syncDirectoryNow('');
        for (const part of unsynced) file.append(part);
        const written = [...file.read(0, file.size)];
        const syncedBytes = synced.reduce((sum, part) => sum + part.length, 0);
        disk.crash();
        expect(() => disk.open('f')).toThrow('the power is off');
        disk.reopen();
        expect(() => file.read(0, 1)).toThrow('no longer open');
        const surviving = [...disk.bytesOf('f')];
        expect(surviving.length).toBeLessThanOrEqual(written.length);
        expect(surviving.slice(0, syncedBytes)).toEqual(written.slice(0, syncedBytes));
        expect(surviving.every((byte, i) => byte === written[i] || byte === 0)).toBe(true);
      }),
    );
  });

  test('may or may not undo an unsynced truncation', () => {
    const sizes = new Set<number>();
    for (let seed = 0; seed < 40; seed++) {
      const disk = new TestDisk(seed);
      const file = disk.create('f');
      file.append(Uint8Array.from([1, 2, 3]));
      file.syncNow();
      disk.syncDirectoryNow('');
      file.truncate(1);
      disk.crash();
      sizes.add(disk.bytesOf('f').length);
    }
    expect([...sizes].sort()).toEqual([1, 3]);
  });

  test('may undo the rename of a synced file if its directory was not synced', () => {
    const surviving = new Set<string>();
    for (let seed = 0; seed < 40; seed++) {
      const disk = new TestDisk(seed);
      const file = disk.create('old');
      file.append(Uint8Array.from([1]));
      file.syncNow();
      disk.syncDirectoryNow('');
      disk.rename('old', 'new');
      disk.crash();
      surviving.add(disk.paths().join());
    }
    expect([...surviving].sort()).toEqual(['new', 'old']);
  });

  test('does not run sync callbacks of a killed process', () => {
    const disk = new TestDisk(1);
    const file = disk.create('f');
    let results = 0;
    file.sync(() => results++);
    disk.kill();
    disk.settle();
    expect(results).toBe(0);
  });
});

describe('a simulated disk with injected faults', () => {
  function codeOf(call: () => void): string | undefined {
    try {
      call();
      return undefined;
    } catch (error) {
      return (error as DiskError).code;
    }
  }

  test('fails only the selected operation on the selected file, once', () => {
    const disk = new TestDisk(1);
    const first = disk.create('one');
    const second = disk.create('two');
    disk.failNext('append', 'EIO', 'two');
    first.append(Uint8Array.from([1]));
    expect(codeOf(() => second.append(Uint8Array.from([1])))).toBe('EIO');
    second.append(Uint8Array.from([1]));
    expect(first.size).toBe(1);
  });

  test('fails with ENOSPC when full, and frees space on truncation', () => {
    const disk = new TestDisk(1);
    const file = disk.create('f');
    disk.capacityBytes = 10;
    file.append(new Uint8Array(8));
    expect(codeOf(() => file.append(new Uint8Array(3)))).toBe('ENOSPC');
    expect(file.size).toBeLessThanOrEqual(10);
    file.truncate(0);
    file.append(new Uint8Array(10));
    expect(disk.usedBytes).toBe(10);
  });

  test('reports success after a failed sync, although the data may be lost', () => {
    const sizes = new Set<number>();
    for (let seed = 0; seed < 20; seed++) {
      const disk = new TestDisk(seed);
      const file = disk.create('f');
      disk.syncDirectoryNow('');
      file.append(Uint8Array.from([1]));
      disk.failNext('sync', 'EIO');
      const results: unknown[] = [];
      file.sync((error) => results.push(error?.code));
      disk.settle();
      file.sync((error) => results.push(error?.code));
      disk.settle();
      expect(results).toEqual(['EIO', undefined]);
      disk.crash();
      sizes.add(disk.bytesOf('f').length);
    }
    expect(sizes.has(0)).toBe(true);
  });

  test('may lose a synced file when lyingSync is set', () => {
    const fileCounts = new Set<number>();
    for (let seed = 0; seed < 20; seed++) {
      const disk = new TestDisk(seed);
      disk.lyingSync = true;
      const file = disk.create('f');
      disk.syncDirectoryNow('');
      file.append(Uint8Array.from([1]));
      file.syncNow();
      disk.crash();
      fileCounts.add(disk.paths().length);
    }
    expect(fileCounts.has(0)).toBe(true);
  });

  test('loses power after the number of writes given to powerOffAfter', () => {
    const disk = new TestDisk(1);
    disk.powerOffAfter(2);
    const file = disk.create('f');
    file.append(Uint8Array.from([1]));
    expect(codeOf(() => file.append(Uint8Array.from([2])))).toBe('EPOWER');
    expect(codeOf(() => disk.list(''))).toBe('EPOWER');
    disk.reopen();
    expect(disk.list('').length).toBeLessThanOrEqual(1);
  });
});
