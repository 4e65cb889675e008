/**
 * Checks the syncs of the code that uses real files, which the simulator replaces: the disk, and
 * the state directory. A power failure between any two system calls must leave a usable state.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import fc from 'fast-check';
import { assertSame, assertTrue } from '../checks/assertions';
import type { Lmdb } from '../../src/reference/stateStore/loadLmdb';
import { StateDirectory } from '../../src/reference/stateStore/stateDirectory';
import type { SyncDone } from '../../src/reference/storage/disk';
import { FileDisk } from '../../src/reference/storage/fileDisk';
import { propertyCheck, type ValueOf } from '../checks/check';
import { FakeEngine } from '../kv/fakeEngine';
import { SyncSpy } from './syncSpy';

const claim = {
  check: 'fileSyncs',
  sentence: 'A real file is synced before it is relied on, and before the one it replaces is gone.',
};
const RUNS = 1;

/** After the first start, a new table either replaces the current one or is abandoned. */
const inputs = fc.array(fc.constantFrom('replace', 'abandon', 'restart'), { maxLength: 4 });

export const checkFileSyncs = propertyCheck(claim, inputs, run, RUNS);

function run(events: ValueOf<typeof inputs>): void {
  const path = mkdtempSync(join(tmpdir(), 'crucible-syncs-'));
  try {
    SyncSpy.during((spy) => {
      useDisk(spy, path);
      replaceTables(spy, join(path, 'state'), [...events, 'replace']);
    });
  } finally {
    rmSync(path, { recursive: true, force: true });
  }
}

/** Each sync of the disk must reach the operating system before it reports success. */
function useDisk(spy: SyncSpy, root: string): void {
  const disk = new FileDisk();
  const directory = join(root, 'a', 'b');
  disk.createDirectory(directory);
  for (const parent of [root, join(root, 'a')]) {
    assertTrue(spy.synced.has(parent), 'a directory was created, but its parent was not synced');
  }
  const file = disk.create(join(directory, 'file'));
  const checkSync = (path: string, sync: (done: SyncDone) => void): void => {
    const wasSynced: boolean[] = [];
    spy.synced.clear();
    file.append(Uint8Array.of(1));
    sync(() => wasSynced.push(spy.synced.has(path)));
    spy.completeSyncs();
    assertSame(`whether ${basename(path)} was synced when its sync returned`, wasSynced, [true]);
  };
  checkSync(file.path, (done) => file.sync(done));
  checkSync(directory, (done) => disk.syncDirectory(directory, done));
  checkSync(file.path, (done) => {
    file.syncNow();
    done(undefined);
  });
  checkSync(directory, (done) => {
    disk.syncDirectoryNow(directory);
    done(undefined);
  });
  file.close();
}

function replaceTables(spy: SyncSpy, path: string, events: ValueOf<typeof inputs>): void {
  const pointer = join(path, 'current');
  const tableIn = (file: string): string | undefined =>
    existsSync(file) ? join(path, readFileSync(file, 'utf8').trim()) : undefined;
  /** The table that the pointer named when the directory was last synced. */
  let durableTable: string | undefined;
  let renamedTable: string | undefined;
  spy.observer = {
    renaming: (from) => {
      renamedTable = tableIn(from);
      assertTrue(spy.synced.has(from), 'the pointer is replaced by a file that is not synced');
      assertTrue(spy.synced.has(renamedTable!), 'the pointer names a table that is not synced');
    },
    synced: (synced) => {
      if (synced === path) durableTable = renamedTable;
    },
    removing: (removed) => {
      assertTrue(removed !== durableTable, 'a table is removed while a restart may still open it');
    },
  };
  const lmdb = withSyncedCommits(new FakeEngine().lmdb);
  let directory = new StateDirectory(lmdb, path);
  let current = directory.open();
  for (const event of events) {
    if (event === 'restart') {
      directory = new StateDirectory(lmdb, path);
      current = directory.open();
    } else if (event === 'abandon') directory.create().close();
    else {
      // As in a member, the old table is closed before the new one is claimed.
      const table = directory.create();
      current.close();
      table.claim();
      current = table;
    }
    assertSame('the table that is sure to survive a power failure', durableTable, tableIn(pointer));
  }
}

/** Rejects the options with which LMDB reports a commit before it has synced it. */
function withSyncedCommits(lmdb: Lmdb): Lmdb {
  const open = (options: Readonly<Record<string, unknown>>): unknown => {
    const isSynced = options['overlappingSync'] === false && !options['noSync'];
    assertTrue(isSynced && !options['noMetaSync'], 'LMDB is opened without synced commits');
    return lmdb.open(options);
  };
  return { open: open as Lmdb['open'] };
}
