/** Runs the ordered-store and durability suites on real LMDB files. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as lmdb from 'lmdb';
import { OverlayStore, type DurableTable, type OrderedStore } from '../../src/reference/kv';
import { loadLmdb } from '../../src/reference/stateStore/loadLmdb';
import { StateDirectory } from '../../src/reference/stateStore/stateDirectory';
import {
  describeDurability,
  describeOrderedStore,
  type TestDataDirectory,
} from './orderedStoreSuite';

const FLUSH_BYTES = 1000;

/**
 * A data directory on the real disk. Writes that LMDB's thread has started may or may not survive a
 * crash, so a restart waits for those writes and for nothing else.
 */
class RealDataDirectory implements TestDataDirectory {
  private readonly path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
  private directory = new StateDirectory(lmdb, this.path);
  private tables: TrackedTable[] = [];

  async restart(): Promise<OrderedStore> {
    await this.end();
    this.directory = new StateDirectory(lmdb, this.path);
    return this.storeOn(this.directory.open());
  }

  createSibling(): OrderedStore {
    return this.storeOn(this.directory.create());
  }

  async settle(): Promise<void> {
    for (const table of this.tables) await table.settle();
  }

  async remove(): Promise<void> {
    await this.end();
    rmSync(this.path, { recursive: true, force: true });
  }

  private async end(): Promise<void> {
    for (const table of this.tables) await table.end();
    this.tables = [];
  }

  private storeOn(table: DurableTable): OrderedStore {
    const tracked = new TrackedTable(table);
    this.tables.push(tracked);
    return new OverlayStore(table, { flushBytes: FLUSH_BYTES });
  }
}

/** Tracks the write in progress, and can detach the table from its store to mimic a crash. */
class TrackedTable {
  private isDetached = false;
  private isClosed = false;
  private pendingWrite: Promise<void> | undefined;

  constructor(private readonly table: DurableTable) {
    const write = table.write.bind(table);
    const close = table.close.bind(table);
    table.write = (ops, done) => {
      if (this.isDetached) return;
      this.pendingWrite = new Promise((resolve) => {
        write(ops, (error) => {
          this.pendingWrite = undefined;
          if (!this.isDetached) done(error);
          resolve();
        });
      });
    };
    table.close = () => {
      if (this.isClosed) return;
      this.isClosed = true;
      close();
    };
  }

  async settle(): Promise<void> {
    while (this.pendingWrite !== undefined) await this.pendingWrite;
  }

  async end(): Promise<void> {
    this.isDetached = true;
    await this.pendingWrite;
    this.table.close();
    // LMDB closes its files in the background, so wait one event loop turn.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const directories: RealDataDirectory[] = [];
const newDirectory = (): RealDataDirectory => {
  const directory = new RealDataDirectory();
  directories.push(directory);
  return directory;
};
afterAll(async () => {
  for (const directory of directories) await directory.remove();
});

describeOrderedStore('OverlayStore on LMDB', () => newDirectory().restart(), 30);
describeDurability('OverlayStore on LMDB', newDirectory, 15);

describe('the state directory', () => {
  test('removes database files that the `current` file does not point to', async () => {
    const path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
    const directory = new StateDirectory(lmdb, path);
    directory.open();
    directory.create();
    expect(readdirSync(path).filter((name) => name.endsWith('.mdb'))).toEqual(['1.mdb', '2.mdb']);
    new StateDirectory(lmdb, path);
    expect(readdirSync(path).filter((name) => name.endsWith('.mdb'))).toEqual(['1.mdb']);
    rmSync(path, { recursive: true });
    await Promise.resolve();
  });

  test('rejects a corrupt `current` file or database file, and names it in the error', () => {
    const path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
    writeFileSync(join(path, 'current'), '../elsewhere\n');
    expect(() => new StateDirectory(lmdb, path)).toThrow('current is damaged');
    writeFileSync(join(path, 'current'), '7.mdb\n');
    writeFileSync(join(path, '7.mdb'), 'x'.repeat(20_000));
    expect(() => new StateDirectory(lmdb, path).open()).toThrow(`opening the state in ${path}`);
    rmSync(path, { recursive: true });
  });

  test('refuses a table in which a bit of a key or a value has flipped', async () => {
    const path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
    const reopened = async (work: (table: DurableTable) => void): Promise<void> => {
      const directory = new StateDirectory(lmdb, path);
      const table = directory.open();
      work(table);
      table.close();
      await directory.closed();
    };
    const [first, second] = [Buffer.from('first value'), Buffer.from('second value')];
    const ops = [first, undefined, second].map((value) => ({ key: 'the only key', value }));
    await reopened((table) => table.writeNow([...ops, { key: 'empty', value: Buffer.alloc(0) }]));
    await reopened((table) => expect(table.entries).toBe(2));
    const intact = readFileSync(join(path, '1.mdb'));
    for (const text of ['the only key', 'second value', '\xff'.repeat(100)]) {
      const damaged = Buffer.from(intact);
      damaged[intact.indexOf(text, 0, 'latin1') + 5]! ^= 1;
      // A new name keeps LMDB from reusing the environment that it is still closing.
      writeFileSync(join(path, `${text.length}${text.charCodeAt(0)}.mdb`), damaged);
      writeFileSync(join(path, 'current'), `${text.length}${text.charCodeAt(0)}.mdb`);
      expect(() => new StateDirectory(lmdb, path).open()).toThrow('it is damaged');
    }
    rmSync(path, { recursive: true });
  });

  test('reports why LMDB failed to load', async () => {
    const loaded = await loadLmdb(() => Promise.reject(new Error('no such file\nstack')));
    expect(loaded).toEqual({
      missing: `lmdb has no binary that loads on ${process.platform}-${process.arch}: no such file`,
    });
  });
});

describe('an LMDB store on a full disk', () => {
  /** Runs in a child process whose file size is limited to 4 MB. */
  const script = `
    const { OverlayStore } = require('./src/reference/kv');
    const { loadLmdb } = require('./src/reference/stateStore/loadLmdb');
    const { StateDirectory } = require('./src/reference/stateStore/stateDirectory');
    loadLmdb().then((lmdb) => {
      const directory = new StateDirectory(lmdb, process.argv[1]);
      const log = (label) => (error) => console.log(label + ': ' + (error ? error.message : 'ok'));
      const store = new OverlayStore(directory.open(), { failed: log('failed') });
      let written = 0;
      const more = () => {
        store.batch([{ key: 'k' + written++, value: new Uint8Array(200000).fill(written) }]);
        store.sync((error) => {
          if (error === undefined) return more();
          log('sync')(error);
          console.log('readable: ' + [...Array(written).keys()].every((i) => store.get('k' + i)));
          try { store.batch([]); } catch (error) { log('batch')(error); }
        });
      };
      more();
    });`;

  test('fails with the file name and the free space, and keeps the synced data', () => {
    const path = mkdtempSync(join(tmpdir(), 'crucible-state-'));
    const command = 'ulimit -f 4000; exec "$0" -r esbuild-register -e "$1" "$2"';
    const run = spawnSync('bash', ['-c', command, process.execPath, script, path], {
      encoding: 'utf8',
    });
    const message = `writing the state to ${join(path, '1.mdb')}: Input/output error`;
    const lines = run.stdout.trim().split('\n');
    expect(lines).toHaveLength(4);
    expect(lines.find((line) => line.startsWith('sync'))).toContain(message);
    expect(lines.find((line) => line.startsWith('failed'))).toMatch(/\d+ bytes are free/);
    expect(lines.find((line) => line.startsWith('batch'))).toContain(message);
    expect(lines).toContain('readable: true');
    const store = new OverlayStore(new StateDirectory(lmdb, path).open());
    expect(store.size).toBeGreaterThan(5);
    store.close();
    rmSync(path, { recursive: true });
  });
});
