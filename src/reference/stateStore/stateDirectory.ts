/**
 * The directory of a member's on-disk state: table files and a pointer to the current one.
 *
 *   current        the name of the table that a restart opens
 *   <n>.mdb        a table; any other than the current one is an unfinished snapshot restore
 *
 * A snapshot is restored into a new table, which takes effect when the pointer is replaced, so a
 * crash leaves the old state or the new one. Unreferenced tables are removed at the next start.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { DurableTable } from '../kv';
import { FileDisk } from '../storage/fileDisk';
import { LmdbTable } from './lmdbTable';
import type { Lmdb } from './loadLmdb';

const TABLE_NAME = /^(\d+)\.mdb$/;

export class StateDirectory {
  private current: string | undefined;
  private lastNumber = 0;
  private openTables = 0;
  private whenClosed: (() => void)[] = [];

  /** The caller must hold the lock on the member's data directory. */
  constructor(
    private readonly lmdb: Lmdb,
    private readonly path: string,
    /** Called when a transaction starts. The returned function is called once it is durable. */
    private readonly committing: () => () => void = () => () => undefined,
  ) {
    new FileDisk().createDirectory(path, 0o700);
    // After a kill the pointer may be unsynced, and the table that it replaced is removed below.
    syncPath(path);
    this.current = this.readPointer();
    for (const name of readdirSync(path)) {
      const number = TABLE_NAME.exec(name)?.[1];
      if (number !== undefined) this.lastNumber = Math.max(this.lastNumber, Number(number));
      // Remove unused tables and all lock files; the process that held the locks has exited.
      if (name !== 'current' && name !== this.current) rmSync(join(path, name), { force: true });
    }
  }

  /** Size of the current table's file, in bytes. */
  get bytes(): number {
    const { current } = this;
    return current === undefined ? 0 : statSync(join(this.path, current)).size;
  }

  /** Whether the directory contains a state store. */
  static exists(path: string): boolean {
    return existsSync(join(path, 'current'));
  }

  /** Opens the current table, creating one if there is none. Throws if it cannot be read. */
  open(): DurableTable {
    const { current } = this;
    if (current !== undefined) return this.openTable(current);
    const table = this.create();
    table.claim();
    return table;
  }

  /** Creates an empty table to restore a snapshot into. Calling its `claim` makes it current. */
  create(): DurableTable {
    return this.openTable(`${++this.lastNumber}.mdb`);
  }

  /** Resolves once every table is closed, including LMDB's threads. */
  closed(): Promise<void> {
    return new Promise((resolve) => {
      this.whenClosed.push(resolve);
      this.notifyIfClosed();
    });
  }

  private notifyIfClosed(): void {
    if (this.openTables > 0) return;
    for (const resolve of this.whenClosed.splice(0)) resolve();
  }

  private openTable(name: string): DurableTable {
    const path = join(this.path, name);
    checkTableFile(path);
    try {
      const table = LmdbTable.open(this.lmdb, path, {
        claim: () => this.setCurrent(name),
        committing: this.committing,
        closed: () => {
          if (name !== this.current) this.remove(name);
          this.openTables--;
          this.notifyIfClosed();
        },
      });
      this.openTables++;
      return table;
    } catch (error) {
      throw new Error(`opening the state in ${path}: ${(error as Error).message}`, {
        cause: error,
      });
    }
  }

  private readPointer(): string | undefined {
    let name: string;
    try {
      name = readFileSync(join(this.path, 'current'), 'utf8').trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
    if (TABLE_NAME.test(name)) return name;
    throw new Error(
      `${join(this.path, 'current')} is damaged: it contains ${JSON.stringify(name)}`,
    );
  }

  private setCurrent(name: string): void {
    if (name === this.current) return;
    const previous = this.current;
    const pointer = join(this.path, 'current');
    // LMDB does not sync a new table until its first transaction. Sync it now, so that after a
    // power failure the pointer cannot refer to a lost file.
    syncPath(join(this.path, name));
    syncPath(this.path);
    writeFileSync(`${pointer}.new`, `${name}\n`, { flush: true });
    renameSync(`${pointer}.new`, pointer);
    this.current = name;
    syncPath(this.path);
    // Open views can still read the old table; its space is freed when the last one is released.
    if (previous !== undefined) this.remove(previous);
  }

  private remove(name: string): void {
    for (const file of [name, `${name}-lock`]) rmSync(join(this.path, file), { force: true });
  }
}

function syncPath(path: string): void {
  const file = openSync(path, 'r');
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Offset of the magic number in an LMDB meta page. */
const MAGIC_OFFSET = 24;
const LMDB_MAGIC = 0xbeefc0de;
const metaOffsets = [0, 4096];

/** Checks a table file's magic numbers, because LMDB crashes the process on a foreign file. */
function checkTableFile(path: string): void {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  try {
    const word = Buffer.alloc(4);
    for (const offset of metaOffsets) {
      const bytesRead = readSync(file, word, 0, 4, offset + MAGIC_OFFSET);
      if (bytesRead === 4 && word.readUInt32LE() === LMDB_MAGIC) continue;
      throw new Error(`opening the state in ${path}: it is damaged at offset ${offset}`);
    }
  } finally {
    closeSync(file);
  }
}
