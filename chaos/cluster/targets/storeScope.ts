/**
 * The key range and revision offset of one run within a store.
 *
 * A run owns a cluster that was started for it. A store that is already running holds other data,
 * so the run uses fresh keys and counts revisions from the one it found. Its history then looks
 * like that of an empty store and is checked just as strictly.
 */
import { FROM_KEY, fromInt64, prefixEnd, type EtcdClient } from '../../../src/etcd/client';

export interface StoreScope {
  /** Prefix of every key; empty if the run owns the whole store. */
  readonly keyPrefix: string;
  /** Key prefix of the whole run, which all of its workloads' prefixes start with. */
  readonly root: string;
  /** Offset to add to a revision in the recorded history to get the store's revision. */
  readonly revisionOffset: number;
}

/** The scope of a run that started its own store: no key prefix and no revision offset. */
export const wholeStoreScope: StoreScope = { keyPrefix: '', root: '', revisionOffset: 0 };

/** Revision of an empty store, at which every history starts. */
const FIRST_REVISION = 1;

/** Creates a key prefix whose history starts at the newest revision that any member reports. */
export async function createScope(
  client: EtcdClient,
  root: string,
  part: string,
  timeoutMs: number,
): Promise<StoreScope> {
  const keyPrefix = `${root}${part}/`;
  let newestRevision = FIRST_REVISION;
  for (const [endpoint] of client.endpoints.entries()) {
    const outcome = await client.range({ key: keyPrefix }, { endpoint, timeoutMs });
    if (outcome.type === 'ok') newestRevision = Math.max(newestRevision, outcome.revision);
  }
  return { keyPrefix, root, revisionOffset: newestRevision - FIRST_REVISION };
}

type KeyRange = Readonly<Record<'key' | 'end', string>>;

/** Returns the key range that covers all keys with the scope's prefix. */
export function rangeOfScope({ keyPrefix }: Pick<StoreScope, 'keyPrefix'>): KeyRange {
  if (keyPrefix === '') return { key: '\0', end: FROM_KEY };
  return { key: keyPrefix, end: prefixEnd(keyPrefix) };
}

/** Returns the key range that covers the keys of all workloads of the run. */
export function rangeOfRun({ root }: StoreScope): KeyRange {
  return rangeOfScope({ keyPrefix: root });
}

/**
 * Writes a marker key and returns its revision in the history. A watch has caught up once it gets
 * the marker's event; the store's newest revision may be another client's, which it never sees.
 */
export async function writeMarker(
  client: EtcdClient,
  scope: StoreScope,
  endpoint: number,
): Promise<number | undefined> {
  const outcome = await client.put({ key: `${scope.root}mark`, value: '' }, { endpoint });
  return outcome.type === 'ok' ? historyRevision(scope, outcome.revision) : undefined;
}

/** Strips the scope's prefix from a key; undefined if the key does not have it. */
export function keyIn({ keyPrefix }: StoreScope, key: string): string | undefined {
  return key.startsWith(keyPrefix) ? key.slice(keyPrefix.length) : undefined;
}

/** Converts a store revision to a history revision. 0 means "none" and stays 0. */
export function historyRevision({ revisionOffset }: StoreScope, revision: number | bigint): number {
  const number = typeof revision === 'bigint' ? fromInt64(revision) : revision;
  return number === 0 ? 0 : number - revisionOffset;
}

/** Converts a history revision to a store revision. */
export function revisionInStore({ revisionOffset }: StoreScope, revision: number): number {
  return revision > 0 ? revision + revisionOffset : revision;
}
