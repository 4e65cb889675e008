/** Reads the keys of a backup from its file, to compare them with those of a live cluster. */
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';

import { KeyValue } from '../../../../src/api';
import { BoltFile } from '../boltFile';
import { ENTRIES_PER_TURN } from './backup';

export interface KeyState {
  readonly createRevision: number;
  readonly modRevision: number;
  /** The checksum of the value. */
  readonly checksum: number;
  readonly hasLease: boolean;
}

/** Keys are strings of bytes, with one character for each byte. */
export type KeyStates = ReadonlyMap<string, KeyState>;

export interface BackupKeys {
  readonly keys: KeyStates;
  /** The keys that no longer exist, as far as the backup's history is not compacted. */
  readonly deleted: ReadonlySet<string>;
}

/** The database stores each change under its revision, and appends one byte for a deletion. */
const REVISION_BYTES = 17;

export function keyStateOf({ createRevision, modRevision, value, lease }: KeyValue): KeyState {
  return {
    createRevision: Number(createRevision),
    modRevision: Number(modRevision),
    checksum: crc32(value),
    hasLease: lease !== 0n,
  };
}

export async function readBackupKeys(database: string, signal: AbortSignal): Promise<BackupKeys> {
  using file = new BoltFile(database);
  const keys = new Map<string, KeyState>();
  const deleted = new Set<string>();
  let count = 0;
  for (const [revision, change] of file.entries('key')) {
    const kv = KeyValue.decode(change);
    const key = kv.key.toString('latin1');
    if (revision.length > REVISION_BYTES) {
      keys.delete(key);
      deleted.add(key);
    } else {
      keys.set(key, keyStateOf(kv));
      deleted.delete(key);
    }
    if (++count % ENTRIES_PER_TURN === 0) await setImmediate(undefined, { signal });
  }
  return { keys, deleted };
}
