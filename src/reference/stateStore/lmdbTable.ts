/**
 * A durable table in an LMDB file. LMDB's own thread writes and syncs transactions, and reads come
 * from the page cache. Only dirty pages use anonymous memory, so the data costs no heap.
 */
import { statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Database, RootDatabase } from 'lmdb';
import type { DurableTable, StoreOp, TableView, Visit, KeyVisitor, WriteDone } from '../kv';
import type { Lmdb } from './loadLmdb';
import { CHECKSUM_KEY, checksumAfter, checksumEntry, verifiedChecksum } from './tableChecksum';

/** Size of the memory map (address space, not memory). Too large to compute with a bit shift. */
const MMAP_BYTES = 64 * 1024 ** 3;
/** Key length limit, the same for all page sizes. LMDB allows 1,978 bytes with 4 KiB pages. */
const KEY_BYTES_MAX = 1900;
const PAGE_BYTES = 4096;
/** Limit on LMDB read transactions. This process needs one, plus one per open view. */
const READERS_MAX = 64;

/** Methods that Node's Buffer has but its type declarations omit. */
interface Latin1Buffer extends Buffer {
  latin1Write(text: string, offset: number): number;
  latin1Slice(from: number, to: number): string;
}

/** Passes values to LMDB as raw bytes. Decoding copies them, because LMDB reuses its buffer. */
const valueCodec = {
  encode: (value: Uint8Array): Uint8Array => value,
  decode: (bytes: Uint8Array): Uint8Array => {
    const copy = new Uint8Array(bytes.length);
    copy.set(viewOfBuffer(bytes));
    return copy;
  },
};

/** Wraps LMDB's buffer without copying. `subarray` would not do: its `length` is overridden. */
function viewOfBuffer({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}

/** Passes keys to LMDB as Latin-1, since they are binary strings with one character per byte. */
const keyEncoder = {
  writeKey: (key: string, target: Latin1Buffer, at: number): number =>
    at + target.latin1Write(key, at),
  readKey: (source: Latin1Buffer, from: number, to: number): string => source.latin1Slice(from, to),
};

type ReadOptions = { readonly transaction: ReturnType<Database['useReadTransaction']> } | undefined;

export interface LmdbTableOwner {
  claim(): void;
  /** Called when a transaction starts. The returned function is called once it is durable. */
  committing(): () => void;
  closed(): void;
}

export class LmdbTable implements DurableTable {
  readonly keyBytesMax = KEY_BYTES_MAX;
  private checksum = 0;
  private readonly lookup = (key: string): Uint8Array | undefined => this.get(key, true);

  private constructor(
    private readonly db: Db,
    private readonly path: string,
    private readonly owner: LmdbTableOwner,
  ) {}

  /** Opens the table file and reads all of it. Throws if it is damaged or cannot be opened. */
  static open(lmdb: Lmdb, path: string, owner: LmdbTableOwner): LmdbTable {
    const db = lmdb.open<Uint8Array, string>({
      path,
      noSubdir: true,
      encoder: valueCodec,
      keyEncoder,
      mapSize: MMAP_BYTES,
      pageSize: PAGE_BYTES,
      maxReaders: READERS_MAX,
      // Sync as part of the commit, so that a committed transaction is durable.
      overlappingSync: false,
      // With batching, a failed commit would cause an unhandled rejection inside LMDB.
      eventTurnBatching: false,
    });
    // The module lists each table that it has ever opened, and every snapshot brings a new one.
    lmdb.allDbs?.clear();
    const table = new LmdbTable(db, path, owner);
    try {
      table.checksum = verifiedChecksum(db.getKeys({ start: '\0' }), table.lookup);
      return table;
    } catch (error) {
      void db.close();
      throw error;
    }
  }

  get entries(): number {
    const { entryCount } = this.db.getStats() as { readonly entryCount: number };
    return entryCount - Number(this.lookup(CHECKSUM_KEY) !== undefined);
  }

  get(key: string, isBorrowed?: boolean): Uint8Array | undefined {
    return get(this.db, key, isBorrowed, undefined);
  }

  scan(from: string, to: string, visit: Visit): void {
    scan(this.db, from, to, visit, undefined);
  }

  scanKeys(from: string, to: string, visit: KeyVisitor): void {
    scanKeys(this.db, from, to, visit, undefined);
  }

  scanBack(from: string, to: string, visit: Visit): void {
    scanBack(this.db, from, to, visit, undefined);
  }

  write(changes: readonly StoreOp[], done: WriteDone): void {
    const ops = this.withChecksum(changes);
    const outcomes: Promise<boolean>[] = [];
    const committed = this.owner.committing();
    const transaction = this.db.batch(() => {
      for (const { key, value } of ops) {
        outcomes.push(value === undefined ? this.db.remove(key) : this.db.put(key, value));
      }
    });
    // If the transaction fails, every operation rejects; the first rejection is enough.
    Promise.all([transaction, ...outcomes])
      .then(() => {
        committed();
        this.db.resetReadTxn();
      })
      .catch(causeOf)
      .then((error) => done(error === undefined ? undefined : this.failure(error)))
      // An exception from `done` is a bug in the caller, not a failed write.
      .catch((callerError: unknown) =>
        queueMicrotask(() => {
          throw callerError;
        }),
      );
  }

  writeNow(changes: readonly StoreOp[]): void {
    const ops = this.withChecksum(changes);
    const committed = this.owner.committing();
    try {
      this.db.transactionSync(() => {
        for (const { key, value } of ops) {
          if (value === undefined) void this.db.remove(key);
          else void this.db.put(key, value);
        }
      });
      committed();
    } catch (error) {
      throw this.failure(error as Error);
    }
  }

  view(): TableView {
    const { db } = this;
    const transaction = db.useReadTransaction();
    const readOptions = { transaction };
    return {
      get: (key, isBorrowed) => get(db, key, isBorrowed, readOptions),
      scan: (from, to, visit) => scan(db, from, to, visit, readOptions),
      scanKeys: (from, to, visit) => scanKeys(db, from, to, visit, readOptions),
      scanBack: (from, to, visit) => scanBack(db, from, to, visit, readOptions),
      release: () => transaction.done(),
    };
  }

  claim(): void {
    this.owner.claim();
  }

  private withChecksum(changes: readonly StoreOp[]): readonly StoreOp[] {
    this.checksum = checksumAfter(this.checksum, changes, this.lookup);
    return [...changes, checksumEntry(this.checksum)];
  }

  /** LMDB reports a full disk as an I/O error, so add the free space to the message. */
  private failure(error: Error): Error {
    const { path } = this;
    const { bavail, bsize } = statfsSync(dirname(path));
    const text = `writing the state to ${path}: ${error.message}; `;
    return new Error(`${text}${bavail * bsize} bytes are free on its disk`, { cause: error });
  }

  close(): void {
    void this.db.close().then(() => this.owner.closed());
  }
}

/** Unwraps LMDB's error, whose real cause is the rejection of its `commitError` promise. */
async function causeOf(error: Error & { readonly commitError?: Promise<unknown> }): Promise<Error> {
  try {
    await error.commitError;
    return error;
  } catch (cause) {
    return cause as Error;
  }
}

/** LMDB's `getBinaryFast` accepts options, although its type declarations omit them. */
interface Db extends RootDatabase<Uint8Array, string> {
  getBinaryFast(key: string, options?: ReadOptions): Buffer | undefined;
}

function get(
  db: Db,
  key: string,
  isBorrowed: boolean | undefined,
  readOptions: ReadOptions,
): Uint8Array | undefined {
  if (isBorrowed !== true) return db.get(key, readOptions);
  const bytes = db.getBinaryFast(key, readOptions);
  return bytes === undefined ? undefined : viewOfBuffer(bytes);
}

function scan(db: Db, from: string, to: string, visit: Visit, readOptions: ReadOptions): void {
  if (from >= to) return;
  for (const { key, value } of db.getRange({ start: from, end: to, ...readOptions })) {
    if (visit(key, value) === false) return;
  }
}

/** Scans keys and loads values on demand. Reading only a key costs a sixth of a full entry. */
function scanKeys(
  db: Db,
  from: string,
  to: string,
  visit: KeyVisitor,
  readOptions: ReadOptions,
): void {
  if (from >= to) return;
  let currentKey = '';
  const load = (): Uint8Array => db.get(currentKey, readOptions)!;
  for (const key of db.getKeys({ start: from, end: to, ...readOptions })) {
    currentKey = key;
    if (visit(key, load) === false) return;
  }
}

function scanBack(db: Db, from: string, to: string, visit: Visit, readOptions: ReadOptions): void {
  if (from >= to) return;
  // A reverse scan ends at `from`. LMDB excludes the end by default, but it must be included.
  const options = { start: to, end: from, reverse: true, inclusiveEnd: true, ...readOptions };
  for (const { key, value } of db.getRange(options)) {
    if (key >= to) continue;
    if (visit(key, value) === false) return;
  }
}
