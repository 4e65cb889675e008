/** Test suite for real and simulated disks. `disks.property.ts` adds power failures. */
import type { Disk, DiskError, DiskFile } from '../../src/reference/storage/disk';

export interface DiskUnderTest {
  readonly disk: Disk;
  /** A directory that exists and is empty. */
  readonly root: string;
  /** Completes the syncs in progress. A real disk completes them by itself. */
  settle?(): void;
  remove(): void;
}

function bytes(...values: number[]): Uint8Array {
  return Uint8Array.from(values);
}

function contentOf(file: DiskFile): number[] {
  return [...file.read(0, file.size)];
}

function codeOf(call: () => unknown): string {
  try {
    call();
  } catch (error) {
    return (error as DiskError).code;
  }
  return 'nothing was thrown';
}

export function describeDisk(name: string, makeDisk: () => DiskUnderTest): void {
  describe(name, () => {
    let fixture: DiskUnderTest;
    let disk: Disk;
    let path: string;
    beforeEach(() => {
      fixture = makeDisk();
      disk = fixture.disk;
      path = `${fixture.root}/file`;
    });
    afterEach(() => fixture.remove());

    describeFiles();
    describeNames();
    describeSyncs();

    function describeFiles(): void {
      test('append writes its buffers in order and updates the size', () => {
        const file = disk.create(path);
        file.append(bytes(1, 2), bytes(), bytes(3));
        file.append(bytes(4));
        expect(file.size).toBe(4);
        expect(contentOf(file)).toEqual([1, 2, 3, 4]);
        file.close();
      });

      test('append accepts more buffers than one writev call allows', () => {
        const file = disk.create(path);
        file.append(...Array.from({ length: 3000 }, (_, i) => bytes(i % 251)));
        expect(file.size).toBe(3000);
        expect(contentOf(file).every((value, i) => value === i % 251)).toBe(true);
        file.close();
      });

      test('the caller may reuse a buffer after append returns', () => {
        const file = disk.create(path);
        const part = bytes(7);
        file.append(part);
        part[0] = 8;
        expect(contentOf(file)).toEqual([7]);
        file.close();
      });

      test('read stops at the end of the file and returns a copy', () => {
        const file = disk.create(path);
        file.append(bytes(1, 2, 3));
        const readBytes = file.read(1, 10);
        expect([...readBytes]).toEqual([2, 3]);
        readBytes[0] = 9;
        expect([...file.read(1, 1)]).toEqual([2]);
        expect([...file.read(5, 1)]).toEqual([]);
        file.close();
      });

      test('append continues at the new end after a truncation', () => {
        const file = disk.create(path);
        file.append(bytes(1, 2, 3, 4));
        file.truncate(1);
        file.append(bytes(5));
        expect(contentOf(file)).toEqual([1, 5]);
        file.close();
      });

      test('a reopened file keeps its content and appends at its end', () => {
        disk.create(path).append(bytes(1));
        const file = disk.open(path);
        file.append(bytes(2));
        expect(contentOf(file)).toEqual([1, 2]);
        file.close();
      });

      test('creating an existing file truncates it', () => {
        disk.create(path).append(bytes(1));
        const file = disk.create(path);
        expect(file.size).toBe(0);
        file.close();
      });

      test('operations on a closed file fail with EBADF', () => {
        const file = disk.create(path);
        file.close();
        file.close();
        expect(codeOf(() => file.append(bytes(1)))).toBe('EBADF');
        expect(codeOf(() => file.read(0, 1))).toBe('EBADF');
        expect(codeOf(() => file.sync(() => undefined))).toBe('EBADF');
      });
    }

    function describeNames(): void {
      test('a directory lists its files and directories in order', () => {
        disk.create(`${fixture.root}/b`).close();
        disk.createDirectory(`${fixture.root}/c/d`);
        disk.create(`${fixture.root}/a`).close();
        disk.createDirectory(`${fixture.root}/c/d`);
        expect(disk.list(fixture.root)).toEqual(['a', 'b', 'c']);
        expect(disk.list(`${fixture.root}/c`)).toEqual(['d']);
        expect(disk.exists(`${fixture.root}/c/d`)).toBe(true);
      });

      test('rename replaces an existing target file', () => {
        disk.create(path).append(bytes(1));
        disk.create(`${path}2`).append(bytes(2));
        disk.rename(`${path}2`, path);
        expect(disk.list(fixture.root)).toEqual(['file']);
        const file = disk.open(path);
        expect(contentOf(file)).toEqual([2]);
        file.close();
      });

      test('a removed file stays readable through open handles', () => {
        const file = disk.create(path);
        file.append(bytes(1));
        disk.remove(path);
        expect(disk.exists(path)).toBe(false);
        expect(contentOf(file)).toEqual([1]);
        file.close();
      });

      test('operations on a missing path fail with ENOENT', () => {
        for (const call of [
          () => disk.open(path),
          () => disk.remove(path),
          () => disk.rename(path, `${path}2`),
          () => disk.list(path),
          () => disk.create(`${path}/below`),
        ]) {
          expect(codeOf(call)).toBe('ENOENT');
        }
      });
    }

    function describeSyncs(): void {
      test('sync calls its callback once, and never synchronously', async () => {
        const file = disk.create(path);
        file.append(bytes(1));
        const results: unknown[] = [];
        const syncs = [
          new Promise((resolve) => file.sync((error) => resolve(results.push(error)))),
          new Promise((resolve) => {
            disk.syncDirectory(fixture.root, (error) => resolve(results.push(error)));
          }),
        ];
        expect(results).toEqual([]);
        fixture.settle?.();
        await Promise.all(syncs);
        expect(results).toEqual([undefined, undefined]);
        file.close();
      });

      test('a sync in progress completes even if the file is closed', async () => {
        const file = disk.create(path);
        const results: unknown[] = [];
        const sync = new Promise((resolve) => file.sync((error) => resolve(results.push(error))));
        file.close();
        fixture.settle?.();
        await sync;
        expect(results).toStrictEqual([undefined]);
      });

      test('synchronous file and directory syncs succeed', () => {
        const file = disk.create(path);
        file.append(bytes(1));
        file.syncNow();
        disk.syncDirectoryNow(fixture.root);
        file.close();
      });
    }
  });
}
