/**
 * An in-memory `DurableTable` for simulated members and tests. Completed writes survive a simulated
 * crash, and writes in progress are lost. The caller's `schedule` decides when a write completes.
 */
import type { DurableTable, TableView, WriteDone } from './durableTable';
import { KeyTree } from './keyTree';
import type { StoreOp, Visit, KeyVisitor } from './orderedStore';

type Tree = KeyTree<Uint8Array>;

/** Creates the in-memory tables of one member, and tracks which of them a restart opens. */
export class MemoryTables {
  /** Called after `claim` has made another table the current one. */
  onClaimed: () => void = () => undefined;
  private current: MemoryTable | undefined;

  /** `schedule` calls its argument when a simulated write becomes durable. */
  constructor(
    private readonly schedule: (run: () => void) => void,
    private readonly keyBytesMax = 64,
  ) {}

  /** The table that a restart opens; undefined before the first `open`. */
  get claimed(): MemoryTable | undefined {
    return this.current;
  }

  /** Opens the current table as a restarted process would. The first call creates an empty one. */
  open(): MemoryTable {
    this.current = (this.current ?? this.create()).reopened();
    return this.current;
  }

  create(): MemoryTable {
    const claim = (table: MemoryTable): void => {
      this.current = table;
      this.onClaimed();
    };
    return new MemoryTable(this.schedule, this.keyBytesMax, claim);
  }
}

export class MemoryTable implements DurableTable {
  private isWriting = false;

  constructor(
    private readonly schedule: (run: () => void) => void,
    readonly keyBytesMax: number,
    private readonly onClaim: (table: MemoryTable) => void,
    private tree: Tree = new KeyTree<Uint8Array>(),
  ) {}

  get entries(): number {
    return this.tree.size;
  }

  /** Simulates a restart: returns a new table with the durable contents, to replace this one. */
  reopened(): MemoryTable {
    const { schedule, keyBytesMax, onClaim, tree } = this;
    return new MemoryTable(schedule, keyBytesMax, onClaim, tree.clone());
  }

  get(key: string, isBorrowed?: boolean): Uint8Array | undefined {
    const value = this.tree.get(key);
    return isBorrowed === true && value !== undefined ? borrow(value) : value;
  }

  scan(from: string, to: string, visit: Visit): void {
    this.tree.scan(from, to, visit);
  }

  scanKeys(from: string, to: string, visit: KeyVisitor): void {
    scanTreeKeys(this.tree, from, to, visit);
  }

  scanBack(from: string, to: string, visit: Visit): void {
    this.tree.scanBack(from, to, visit);
  }

  write(ops: readonly StoreOp[], done: WriteDone): void {
    this.assertIdle();
    this.checkKeyLengths(ops);
    this.isWriting = true;
    this.schedule(() => {
      this.isWriting = false;
      this.put(ops);
      done(undefined);
    });
  }

  writeNow(ops: readonly StoreOp[]): void {
    this.assertIdle();
    this.checkKeyLengths(ops);
    this.put(ops);
  }

  view(): TableView {
    const tree = this.tree.clone();
    return {
      get: (key, isBorrowed) => {
        const value = tree.get(key);
        return isBorrowed === true && value !== undefined ? borrow(value) : value;
      },
      scan: (from, to, visit) => tree.scan(from, to, visit),
      scanKeys: (from, to, visit) => scanTreeKeys(tree, from, to, visit),
      scanBack: (from, to, visit) => tree.scanBack(from, to, visit),
      release: () => undefined,
    };
  }

  claim(): void {
    this.onClaim(this);
  }

  close(): void {
    this.assertIdle();
  }

  private assertIdle(): void {
    if (this.isWriting) throw new Error('a table write is already in progress');
  }

  private checkKeyLengths(ops: readonly StoreOp[]): void {
    for (const { key } of ops) {
      if (key.length >= 1 && key.length <= this.keyBytesMax) continue;
      throw new RangeError(`key length ${key.length} is outside 1..${this.keyBytesMax}`);
    }
  }

  private put(ops: readonly StoreOp[]): void {
    for (const { key, value } of ops) {
      if (value === undefined) this.tree.delete(key);
      else this.tree.set(key, value);
    }
  }
}

let borrowBuffer = new Uint8Array(64);

/** Copies a value into a shared buffer, like an engine that overwrites borrowed values. */
function borrow(value: Uint8Array): Uint8Array {
  if (value.length > borrowBuffer.length) borrowBuffer = new Uint8Array(2 * value.length);
  borrowBuffer.fill(0xee);
  borrowBuffer.set(value);
  return borrowBuffer.subarray(0, value.length);
}

function scanTreeKeys(tree: Tree, from: string, to: string, visit: KeyVisitor): void {
  tree.scan(from, to, (key, value) => visit(key, () => value));
}
