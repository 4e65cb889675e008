/**
 * Compaction removes versions that reads and watches can no longer request, in two phases.
 *
 * Logical compaction sets the compacted revision and takes effect at once. Physical compaction runs
 * in bounded steps: for each change up to that revision, it removes the superseded version, and the
 * change itself if it is a tombstone. Changes at exactly the compacted revision are kept, because a
 * watch may start there and must see its deletes; the next compaction revisits them. Physical
 * progress is not observable: reads, the content hash and snapshots all skip versions that await
 * removal.
 */

import { zeroHash } from './contentHash';
import {
  changeKey,
  CHANGE_PREFIX,
  decodeChangeRecord,
  isTombstone,
  lastChangeKey,
  revisionOfChange,
  revisionOfVersion,
  versionPrefix,
  versionSuffix,
  type ChangeRecord,
} from './layout';
import type { OrderedReader, StoreOp } from './store/orderedStore';
import { versionBefore } from './versions';
import type { Revision } from './types';

export interface CompactionStep {
  readonly ops: readonly StoreOp[];
  /** For each key whose tombstone this step removes, its prefix in the underlying store. */
  readonly removedPrefixes: readonly string[];
  /** Number of bytes that the operations remove from the store. */
  readonly bytes: number;
  /** Store key at which the next compaction step begins; undefined after the last step. */
  readonly cursor: string | undefined;
}

export const COMPACTION_START = CHANGE_PREFIX;

/** Compacts the next `changesMax` changes, starting at `cursor`. */
export function compactionStep(
  reader: OrderedReader,
  compacted: Revision,
  cursor: string,
  changesMax: number,
): CompactionStep {
  const ops: StoreOp[] = [];
  const removedPrefixes: string[] = [];
  let bytes = 0;
  const drop = (storeKey: string, value: Uint8Array): void => {
    ops.push({ key: storeKey, value: undefined });
    bytes += storeKey.length + value.length;
  };
  const changes: { readonly storeKey: string; readonly value: Uint8Array }[] = [];
  const end = `${lastChangeKey(compacted)}\0`;
  reader.scan(cursor, end, (storeKey, value) => {
    changes.push({ storeKey, value });
    return changes.length < changesMax;
  });
  for (const { storeKey, value } of changes) {
    const { revision, sub } = revisionOfChange(storeKey);
    const prefix = versionPrefix(decodeChangeRecord(value).key);
    const versionKey = prefix + versionSuffix(revision, sub);
    const previous = versionBefore(reader, prefix, versionKey);
    // Drop the superseded version, unless it is a tombstone: those are dropped further below.
    if (
      previous !== undefined &&
      !isTombstone(previous.record) &&
      revisionOfVersion(previous.storeKey) < compacted
    ) {
      drop(previous.storeKey, previous.record);
    }
    if (revision >= compacted) continue;
    drop(storeKey, value);
    const record = reader.get(versionKey);
    if (record === undefined || !isTombstone(record)) continue;
    drop(versionKey, record);
    removedPrefixes.push(prefix);
  }
  const last = changes.at(-1);
  const hasMore = last !== undefined && changes.length >= changesMax;
  return { ops, removedPrefixes, bytes, cursor: hasMore ? `${last.storeKey}\0` : undefined };
}

/** Returns the store key of the first change that a watch may still request. */
function firstRetainedChangeKey(compacted: Revision): string {
  return changeKey(Math.max(compacted, 0), 0);
}

/** Returns the hash sums that were stored for a revision, which must not be compacted. */
export function sumsAt(
  reader: OrderedReader,
  revision: Revision,
): Pick<ChangeRecord, 'written' | 'dead'> {
  const last = reader.floor(lastChangeKey(revision));
  if (last === undefined || last.key < firstRetainedChangeKey(revision)) {
    if (revision <= 1) return { written: zeroHash, dead: zeroHash };
    throw new Error(`revision ${revision} has no change record in the store`);
  }
  return decodeChangeRecord(last.value);
}
