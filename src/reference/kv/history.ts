/**
 * Reads past changes from the store in revision order, for watchers that start at an old revision
 * or have fallen behind. Pages are bounded and contain only whole revisions.
 */

import {
  deletedKv,
  decodeChangeRecord,
  isTombstone,
  lastChangeKey,
  revisionOfChange,
  changeKey,
  versionPrefix,
  versionSuffix,
} from './layout';
import type { OrderedReader } from './store/orderedStore';
import { toKeyValue } from './reads';
import { versionBefore } from './versions';
import type { KeyValue, KvEvent, Revision } from './types';

/** All changes of one revision, in their order. */
export interface RevisionEvents {
  readonly revision: Revision;
  readonly events: readonly KvEvent[];
}

export interface HistoryPage {
  readonly revisions: readonly RevisionEvents[];
  /** The first revision that is not in the page. */
  readonly next: Revision;
  /** Bytes of keys and values in the page, including the previous values (`prevKv`). */
  readonly bytes: number;
}

export interface HistoryOptions {
  /** Maximum number of revisions per page; at least 1. Default 1000. */
  readonly revisionsMax?: number;
  /** Soft limit on the page size: the revision that reaches it is the last. Default 4 MiB. */
  readonly bytesMax?: number;
  /** The last revision to read. Defaults to the newest revision. */
  readonly to?: Revision;
  /** Whether to read previous values too, which doubles the cost. Default true. */
  readonly prevKv?: boolean;
}

const REVISIONS_MAX = 1000;
const BYTES_MAX = 4 * 2 ** 20;

/**
 * Returns a page of revisions starting at `from`. Previous values are included on request, unless
 * they were compacted (the revision before the change is older than `compacted`).
 */
export function readHistoryPage(
  reader: OrderedReader,
  state: { readonly revision: Revision; readonly compacted: Revision },
  from: Revision,
  options: HistoryOptions,
): HistoryPage {
  const to = Math.min(options.to ?? state.revision, state.revision);
  const revisionsMax = options.revisionsMax ?? REVISIONS_MAX;
  const bytesMax = options.bytesMax ?? BYTES_MAX;
  const prevKvFrom = (options.prevKv ?? true) ? state.compacted : Infinity;
  const revisions: { revision: Revision; events: KvEvent[] }[] = [];
  let bytes = 0;
  let next = to + 1;
  let resumeKey: string | undefined = changeKey(Math.max(from, 0), 0);
  const end = `${lastChangeKey(to)}\0`;
  // Most revisions have one change, so read one more than `revisionsMax` to detect a full page.
  const batchSize = Math.min(CHANGES_PER_BATCH, revisionsMax + 1);
  while (resumeKey !== undefined) {
    // Collect the changes first: a scan callback must not read from the store.
    const changes = readChanges(reader, resumeKey, end, batchSize);
    resumeKey = changes.length < batchSize ? undefined : `${changes.at(-1)!.storeKey}\0`;
    for (const { storeKey, value } of changes) {
      const { revision, sub } = revisionOfChange(storeKey);
      let current = revisions.at(-1);
      if (current?.revision !== revision) {
        if (revisions.length >= revisionsMax || bytes >= bytesMax) {
          next = revision;
          resumeKey = undefined;
          break;
        }
        current = { revision, events: [] };
        revisions.push(current);
      }
      const event = eventOf(reader, prevKvFrom, decodeChangeRecord(value).key, revision, sub);
      current.events.push(event);
      bytes += bytesOfEvent(event);
    }
  }
  return { revisions, next: Math.max(next, from), bytes };
}

/** Estimates the memory that a buffered event uses. */
export function bytesOfEvent(event: KvEvent): number {
  return bytesOfKv(event.kv) + (event.prevKv === undefined ? 0 : bytesOfKv(event.prevKv));
}

/** Returns the size of key and value plus an estimate for the object overhead. */
function bytesOfKv(kv: KeyValue): number {
  return kv.key.length + kv.value.length + 64;
}

const CHANGES_PER_BATCH = 256;

function readChanges(reader: OrderedReader, from: string, end: string, changesMax: number) {
  const changes: { readonly storeKey: string; readonly value: Uint8Array }[] = [];
  reader.scan(from, end, (storeKey, value) => {
    changes.push({ storeKey, value });
    return changes.length < changesMax;
  });
  return changes;
}

function eventOf(
  reader: OrderedReader,
  prevKvFrom: Revision,
  key: string,
  revision: Revision,
  sub: number,
): KvEvent {
  const prefix = versionPrefix(key);
  const storeKey = prefix + versionSuffix(revision, sub);
  const record = reader.get(storeKey);
  if (record === undefined) {
    throw new Error(`the store has change (${revision}, ${sub}) but not the key version it wrote`);
  }
  const previous = revision > prevKvFrom ? versionBefore(reader, prefix, storeKey) : undefined;
  const prevKv =
    previous === undefined || isTombstone(previous.record) ? undefined : toKeyValue(previous);
  return isTombstone(record)
    ? { type: 'delete', kv: deletedKv(key, revision), prevKv }
    : { type: 'put', kv: toKeyValue({ prefix, storeKey, record }), prevKv };
}
