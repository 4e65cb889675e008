/**
 * Buffers one command's store operations, events and counters, so that they take effect atomically
 * or, if the command is rejected midway, not at all.
 *
 * All changes of a command share one new revision, ordered by `sub`. Reads see the buffered writes.
 */

import { noBytes } from '../bytes/byteStrings';
import { addHashes, zeroHash, type Hash64 } from './contentHash';
import { countersAt, CountersRecord, type Counters } from './counters';
import {
  attachmentPrefix,
  changeKey,
  decodePutRecord,
  deletedKv,
  encodeChangeRecord,
  encodeNewest,
  encodePutRecord,
  encodeTombstone,
  hashOfRecord,
  isTombstone,
  putEventKv,
  keyOfPrefix,
  leaseKey,
  newestKey,
  revisionOfVersion,
  versionPrefix,
  versionSuffix,
  type EncodedVersion,
} from './layout';
import type { NewestCache } from './newestCache';
import type { OrderedStore, StoreOp } from './store/orderedStore';
import { keyRange, NewestSource, type VersionSource } from './reads';
import {
  newestHead,
  newestVersion,
  visitSingle,
  type KeyRange,
  type StoredVersion,
  type VisitVersion,
} from './versions';
import { kvErrors } from './kvErrors';
import {
  NO_LEASE,
  type DeleteRangeRequest,
  type DeleteRangeResult,
  type Key,
  type KeyValue,
  type KvEvent,
  type LeaseId,
  type PutRequest,
  type PutResult,
  type Revision,
} from './types';

export class WriteSet implements VersionSource {
  ops: StoreOp[] = [];
  events: KvEvent[] = [];
  /** The key versions that this command has written, oldest first. */
  versions: StoredVersion[] = [];
  /** The revision that the command's changes get, if it makes any. */
  readonly revision: Revision;

  /** The newest version that this command wrote for each key. Built lazily from `versions`. */
  private own: Map<string, StoredVersion> | undefined;
  private indexedCount = 0;
  private keys: number;
  private bytes: number;
  private written: Hash64;
  private dead: Hash64;
  private deadNext = zeroHash;

  constructor(
    private readonly store: OrderedStore,
    private readonly before: Counters,
    private readonly cache: NewestCache,
    /** Whether events include previous values. */
    private readonly previousWanted: boolean,
  ) {
    this.revision = before.revision + 1;
    this.keys = before.keys;
    this.bytes = before.bytes;
    this.written = before.written;
    // The previous revision's tombstones become compactable once this revision exists.
    this.dead = addHashes(before.dead, before.deadNext);
  }

  /** Returns the counters as they will be after this write set is applied. */
  after(appliedIndex: number): Counters {
    if (this.versions.length === 0) return countersAt(this.before, appliedIndex);
    const { revision, keys, bytes, written, dead, deadNext } = this;
    return new CountersRecord(appliedIndex, revision, keys, bytes, written, dead, deadNext);
  }

  newest(prefix: string): StoredVersion | undefined {
    return this.cachedNewest(prefix) ?? newestVersion(this.store, prefix);
  }

  /** Returns the newest version of a live key. Its value may be missing unless `isValueWanted`. */
  private live(prefix: string, isValueWanted: boolean): StoredVersion | undefined {
    const newest =
      this.cachedNewest(prefix) ??
      (isValueWanted ? newestVersion(this.store, prefix) : newestHead(this.store, prefix));
    return newest === undefined || isTombstone(newest.record) ? undefined : newest;
  }

  /** Returns a key's newest version from the buffered writes or the cache, if present. */
  private cachedNewest(prefix: string): StoredVersion | undefined {
    return this.ownVersions()?.get(prefix) ?? this.cache.get(prefix);
  }

  scanLive(range: KeyRange, visit: VisitVersion): void {
    if (range.single) {
      visitSingle(this.newest(range.from), visit);
      return;
    }
    const source = new NewestSource(this.store, this.cache);
    const own = this.bufferedInRange(range);
    if (own.length === 0) {
      source.scanLive(range, visit);
      return;
    }
    let next = 0;
    let isScanning = true;
    const visitOwn = (version: StoredVersion): void => {
      next++;
      if (isTombstone(version.record)) return;
      const load = (): Uint8Array => version.record;
      isScanning = visit(version.prefix, version.storeKey, load, load) !== false;
    };
    source.scanLive(range, (prefix, storeKey, load, head) => {
      while (isScanning && next < own.length && own[next]!.prefix < prefix) visitOwn(own[next]!);
      if (!isScanning) return false;
      if (next < own.length && own[next]!.prefix === prefix) visitOwn(own[next]!);
      else isScanning = visit(prefix, storeKey, load, head) !== false;
      return isScanning;
    });
    while (isScanning && next < own.length) visitOwn(own[next]!);
  }

  /** Buffers a put. If it throws KvError, the whole write set must be discarded. */
  put(request: PutRequest): PutResult {
    const { key } = request;
    if (request.lease !== NO_LEASE && this.store.get(leaseKey(request.lease)) === undefined) {
      throw kvErrors.leaseNotFound();
    }
    const prefix = versionPrefix(key);
    const isValueWanted = this.previousWanted || request.prevKv || request.ignoreValue;
    const prev = this.live(prefix, isValueWanted);
    const prevKv =
      prev === undefined
        ? undefined
        : decodePutRecord(key, prev.storeKey, prev.record, isValueWanted);
    if ((request.ignoreValue || request.ignoreLease) && prevKv === undefined) {
      throw kvErrors.keyNotFound();
    }
    const lease = request.ignoreLease ? prevKv!.lease : request.lease;
    const kv: KeyValue = {
      key,
      createRevision: prevKv?.createRevision ?? this.revision,
      modRevision: this.revision,
      version: (prevKv?.version ?? 0) + 1,
      value: request.ignoreValue ? prevKv!.value : request.value,
      lease,
    };
    this.attach(key, prevKv?.lease ?? NO_LEASE, lease);
    const encoded = encodePutRecord(prefix, kv, this.versions.length);
    this.write(prefix, key, encoded, prev);
    if (prev === undefined) this.keys++;
    this.events = append(this.events, {
      type: 'put',
      kv: putEventKv(kv, encoded.record),
      prevKv: isValueWanted ? prevKv : undefined,
    });
    return { kind: 'put', prevKv: request.prevKv ? prevKv : undefined };
  }

  deleteRange(request: DeleteRangeRequest): DeleteRangeResult {
    const isValueWanted = this.previousWanted || request.prevKv;
    const liveKeys = this.liveInRange(keyRange(request.key, request.rangeEnd), isValueWanted);
    const prevKvs: KeyValue[] = [];
    for (const version of liveKeys) {
      const prevKv = this.deleteLive(version, isValueWanted);
      if (request.prevKv) prevKvs.push(prevKv);
    }
    return { kind: 'deleteRange', deleted: liveKeys.length, prevKvs };
  }

  /** Deletes one key if it is live. */
  deleteKey(key: Key): void {
    const newest = this.live(versionPrefix(key), this.previousWanted);
    if (newest !== undefined) this.deleteLive(newest, this.previousWanted);
  }

  private liveInRange(range: KeyRange, isValueWanted: boolean): readonly StoredVersion[] {
    if (range.single) {
      const newest = this.live(range.from, isValueWanted);
      return newest === undefined ? [] : [newest];
    }
    const liveKeys: StoredVersion[] = [];
    this.scanLive(range, (prefix, storeKey, load, head) => {
      liveKeys.push({ prefix, storeKey, record: isValueWanted ? load() : head() });
    });
    return liveKeys;
  }

  private deleteLive(prev: StoredVersion, isValueWanted: boolean): KeyValue {
    const { prefix } = prev;
    const key = keyOfPrefix(prefix);
    const prevKv = decodePutRecord(key, prev.storeKey, prev.record, isValueWanted);
    this.attach(key, prevKv.lease, NO_LEASE);
    const tombstone = encodeTombstone(prefix, this.revision, this.versions.length);
    this.write(prefix, key, tombstone, prev);
    // Watchers need this tombstone, so it becomes compactable only with the next revision.
    this.deadNext = addHashes(this.deadNext, tombstone.hash);
    this.keys--;
    const kv = deletedKv(key, this.revision);
    const event: KvEvent = { type: 'delete', kv, prevKv: isValueWanted ? prevKv : undefined };
    this.events = append(this.events, event);
    return prevKv;
  }

  private write(
    prefix: string,
    key: Key,
    { record, hash }: EncodedVersion,
    superseded: StoredVersion | undefined,
  ): void {
    const sub = this.versions.length;
    const storeKey = prefix + versionSuffix(this.revision, sub);
    this.written = addHashes(this.written, hash);
    if (superseded !== undefined) {
      const oldHash = hashOfRecord(superseded.record);
      if (revisionOfVersion(superseded.storeKey) === this.revision) {
        this.deadNext = addHashes(this.deadNext, oldHash);
      } else {
        this.dead = addHashes(this.dead, oldHash);
      }
    }
    const changeStoreKey = changeKey(this.revision, sub);
    const change = encodeChangeRecord(key, this.written, this.dead);
    const newest = isTombstone(record) ? undefined : encodeNewest(storeKey, record);
    this.ops = append(
      this.ops,
      { key: storeKey, value: record },
      { key: changeStoreKey, value: change },
      { key: newestKey(prefix), value: newest },
    );
    this.versions = append(this.versions, { prefix, storeKey, record });
    this.bytes += storeKey.length + record.length + changeStoreKey.length + change.length;
  }

  private attach(key: Key, from: LeaseId, to: LeaseId): void {
    if (from === to) return;
    if (from !== NO_LEASE) this.ops.push({ key: attachmentPrefix(from) + key, value: undefined });
    if (to !== NO_LEASE) this.ops.push({ key: attachmentPrefix(to) + key, value: noBytes });
  }

  /** Returns this command's newest version of each key, or undefined if it has written nothing. */
  private ownVersions(): ReadonlyMap<string, StoredVersion> | undefined {
    const { versions } = this;
    if (versions.length === 0) return undefined;
    this.own ??= new Map();
    for (; this.indexedCount < versions.length; this.indexedCount++) {
      const version = versions[this.indexedCount]!;
      this.own.set(version.prefix, version);
    }
    return this.own;
  }

  private bufferedInRange(range: KeyRange): StoredVersion[] {
    const inRange: StoredVersion[] = [];
    for (const version of this.ownVersions()?.values() ?? []) {
      const { prefix } = version;
      if (prefix >= range.from && prefix < range.to) inRange.push(version);
    }
    return inRange.sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
  }
}

/** Appends `items` to `list`. Returns `items` if `list` is empty, as `push` over-allocates. */
function append<Item>(list: Item[], ...items: Item[]): Item[] {
  if (list.length === 0) return items;
  for (const item of items) list.push(item);
  return list;
}
