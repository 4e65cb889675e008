/** A simulated disk that copies values on write. A crash loses some or all unsynced data. */

import { deepCopy } from '../history';

interface DiskEntry {
  readonly value: unknown;
  /** Sequence number of the write, so that a slow sync cannot restore an older value. */
  readonly order: number;
}

export class SyncedDisk {
  private written = new Map<string, DiskEntry>();
  private readonly synced = new Map<string, DiskEntry>();
  private writeCount = 0;

  read(name: string): unknown {
    return copyOf(this.written.get(name)?.value);
  }

  write(name: string, value: unknown): void {
    this.written.set(name, { value: copyOf(value), order: this.writeCount++ });
  }

  /** Snapshots the current writes and returns a function that makes them, or `names`, durable. */
  startSync(names: Iterable<string> = this.written.keys()): () => void {
    const written = Array.from(names, (name) => [name, this.written.get(name)] as const);
    return () => {
      for (const [name, entry] of written) {
        if (entry === undefined) continue;
        if (entry.order > (this.synced.get(name)?.order ?? -1)) this.synced.set(name, entry);
      }
    };
  }

  /** Drops unsynced data. If `random` is given, some of that data survives, possibly torn. */
  crash(random?: () => number): void {
    const after = new Map(this.synced);
    for (const [name, entry] of random === undefined ? [] : this.written) {
      const before = this.synced.get(name);
      if (entry === before || random!() < 0.5) continue;
      after.set(name, { ...entry, value: tear(before?.value, entry.value, random!) });
    }
    for (const [name, entry] of after) this.synced.set(name, entry);
    this.written = after;
  }
}

/** Like `deepCopy`, but several times as fast for the plain data that stores mostly write. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  if (Object.getPrototypeOf(value) !== Object.prototype || 'toJSON' in value)
    return deepCopy(value);
  const copy: Record<string, unknown> = { ...value };
  for (const name of Object.keys(copy)) {
    if (typeof copy[name] === 'object') copy[name] = copyOf(copy[name]);
  }
  return copy;
}

/** Whether a value is an array or bytes. Avoids `instanceof`, which fails across realms. */
function isSequence(value: unknown): value is readonly unknown[] | Uint8Array {
  return Array.isArray(value) || ArrayBuffer.isView(value);
}

/** Simulates a torn write: cuts a string, array or buffer somewhere in its appended part. */
function tear(before: unknown, after: unknown, random: () => number): unknown {
  const cut = (from: number, to: number): number => {
    // Often cut within the last 3 bytes, since such a record is easily mistaken as complete.
    const minLength = random() < 0.5 ? Math.max(from, to - 3) : from;
    return minLength + Math.floor(random() * (to - minLength + 1));
  };
  if (typeof after === 'string') {
    const start = typeof before === 'string' ? before : '';
    return after.startsWith(start) ? after.slice(0, cut(start.length, after.length)) : after;
  }
  if (isSequence(after)) {
    const oldLength = isSequence(before) ? before.length : 0;
    return oldLength <= after.length ? after.slice(0, cut(oldLength, after.length)) : after;
  }
  return after;
}
