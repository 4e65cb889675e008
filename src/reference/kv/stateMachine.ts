/**
 * The etcd v3 state machine: applies commands in log order and returns results and events.
 *
 * Machines that applied the same commands return the same results and hashes, regardless of their
 * stores, compaction progress and restarts. Each command is one atomic batch that includes the
 * applied index. Commands at or below that index are skipped, so replaying the log is safe. A
 * rejected command only advances the index.
 */

import type {
  SharedApplyCache,
  CommandEffects,
  MachinePosition,
  ApplyStep,
} from './sharedApplyCache';
import { decodeCommand, type Envelope } from './command';
import { commandRejection } from './commandRejection';
import { COMPACTION_START, compactionStep, sumsAt } from './compaction';
import {
  compactedAt,
  countersAt,
  CountersEntry,
  encodeSlowCounters,
  loadCounters,
  loadSlowCounters,
  slowCountersAt,
  withClusterHash,
  withLeases,
  type Counters,
  type SlowCounters,
} from './counters';
import { readHistoryPage, type HistoryOptions, type HistoryPage } from './history';
import { CLUSTER_KEY, CONF_KEY, SLOW_COUNTERS_KEY } from './layout';
import { findLease, keysOfLease, leaseOp, listLeases, replaceInSum } from './leaseTable';
import {
  applyClusterCommand as applyToCluster,
  changeMembership,
  clusterOf,
  encodeCluster,
  hashOfCluster,
  loadCluster,
  membershipRejection,
  type ClusterState,
} from './membership';
import { MemoryStore } from './store/memoryStore';
import { NewestCache } from './newestCache';
import { decodeConf, encodeConf } from '../raft/confCodec';
import type { Durability, OrderedStore, StoreOp } from './store/orderedStore';
import { assertNewestIndexed } from './newestCursor';
import { RangeCounts, RangeCursor } from './rangeReader';
import { NewestSource, readRange, type KeySink } from './reads';
import { kvErrors } from './kvErrors';
import { Restorer } from './restorer';
import { StoreSnapshot, type SnapshotSource } from './snapshot';
import { hashOfKeys, hashOfState } from './stateHash';
import type { StateMachineOptions } from './stateMachineOptions';
import { StateAudit } from './stateAudit';
import { checkRevision, readActions, runTxn, viewAtRevision, writeActions } from './txn';
import {
  withoutLogin,
  NO_LEASE,
  KvError,
  type Applied,
  type Command,
  type CommandResult,
  type Key,
  type LeaseCheckpoint,
  type LeaseId,
  type LeaseState,
  type MembershipChange,
  type RangeRequest,
  type RangeResult,
  type Revision,
  type TxnRequest,
  type TxnResult,
  type UserCommand,
} from './types';
import { checkDeleteRange, checkLeaseGrant, checkPut, checkRange, checkTxnLists } from './validate';
import { WriteSet } from './writeSet';
import type { ConfState, Index } from '../raft/types';

export class StateMachine {
  private store: OrderedStore;
  private entry: CountersEntry;
  private slow: SlowCounters;
  private clusterState: ClusterState;
  private readonly makeStore: () => OrderedStore;
  private readonly changesPerCommand: number;
  private readonly newest = new NewestCache();
  private readonly counts = new RangeCounts();
  private needsPrevKv: () => boolean = () => true;
  private readonly applyCache: SharedApplyCache | undefined;

  constructor(options: StateMachineOptions = {}) {
    this.makeStore = options.makeStore ?? (() => new MemoryStore());
    this.store = options.store ?? new MemoryStore();
    this.changesPerCommand = options.compactionChangesPerCommand ?? 16;
    this.applyCache = options.applyCache;
    this.entry = new CountersEntry(loadCounters(this.store));
    this.slow = loadSlowCounters(this.store);
    this.clusterState = loadCluster(this.store);
    if (this.keyCount > 0) assertNewestIndexed(this.store);
  }

  get appliedIndex(): Index {
    return this.counters.appliedIndex;
  }

  get revision(): Revision {
    return this.counters.revision;
  }

  /** The revision of the last compaction, or -1 before the first one. */
  get compactedRevision(): Revision {
    return this.slow.compacted;
  }

  /** Approximate size of the state: bytes of keys and values, including old versions. */
  get bytes(): number {
    return this.counters.bytes;
  }

  get keyCount(): number {
    return this.counters.keys;
  }

  get leaseCount(): number {
    return this.slow.leases;
  }

  /** Whether old versions still await removal; see `compactStep`. */
  get compactionPending(): boolean {
    return this.slow.cursor !== undefined;
  }

  /** The replicated cluster state: members, removed member ids, alarms and auth. */
  get cluster(): ClusterState {
    return this.clusterState;
  }

  /** The Raft configuration as of the last applied conf change, if the store has one. */
  get conf(): ConfState | undefined {
    const bytes = this.store.get(CONF_KEY);
    return bytes === undefined ? undefined : decodeConf(bytes);
  }

  /** The store's durability controls; undefined for an in-memory store. */
  get durability(): Durability | undefined {
    return this.store.durability;
  }

  /** Decodes the command in entry `index`. Throws CorruptData. */
  envelopeOf(index: Index, data: Uint8Array): Envelope {
    return this.applyCache?.envelopeOf(index, data) ?? decodeCommand(data);
  }

  /** Applies the command of entry `index`. Returns undefined if that index is already applied. */
  apply(command: Command, index: Index): Applied | undefined {
    if (index <= this.appliedIndex) return undefined;
    const hasPrevious = this.needsPrevKv();
    const before = this.position();
    const cached = this.applyCache?.stepFrom(before, index, command, hasPrevious);
    if (cached !== undefined) return this.applyCached(cached);
    const computed = this.compute(command, index, hasPrevious);
    this.applyCache?.add(index, command, { before, after: this.position(), hasPrevious, computed });
    return computed.applied;
  }

  /**
   * Sets a callback that says whether events need previous values (by default they do). Reading
   * those values is most of the cost of overwriting or deleting a large value.
   */
  setPrevKvPredicate(wanted: () => boolean): void {
    this.needsPrevKv = wanted;
  }

  /** Advances the applied index past an entry with no command, such as a new leader's no-op. */
  skip(index: Index): void {
    if (index <= this.appliedIndex) return;
    this.write([], countersAt(this.counters, index), this.slow);
  }

  /** Returns the error that this membership change would get if it were applied next, if any. */
  membershipRejection(change: MembershipChange): KvError | undefined {
    return membershipRejection(this.clusterState, change);
  }

  /** Applies a conf change entry: stores the new Raft configuration, and `change` if it is set. */
  applyMembership(index: Index, change: MembershipChange | undefined, conf: ConfState): void {
    if (index <= this.appliedIndex) return;
    const slow = this.slow;
    const ops: StoreOp[] = [{ key: CONF_KEY, value: encodeConf(conf) }];
    if (change !== undefined) this.putCluster(changeMembership(this.clusterState, change), ops);
    this.write(ops, countersAt(this.counters, index), slow);
  }

  /** Stores the Raft configuration again after a restore, because snapshots do not include it. */
  storeConf(conf: ConfState): void {
    this.write([{ key: CONF_KEY, value: encodeConf(conf) }], this.counters, this.slow, 0);
  }

  /** Replaces the members, and clears removed ids and alarms. Used when restoring a backup. */
  resetCluster(members: ClusterState['members']): void {
    const slow = this.slow;
    const ops: StoreOp[] = [{ key: CONF_KEY, value: undefined }];
    this.putCluster(clusterOf(members, [], [], this.clusterState.access), ops);
    this.write(ops, this.counters, slow, 0);
  }

  /** Serves a range request. Throws KvError. */
  range(request: RangeRequest): RangeResult {
    checkRange(request);
    checkRevision(this.txnBase(), request.revision);
    return readRange(viewAtRevision(this.txnBase(), request.revision), request);
  }

  /**
   * Starts an incremental range read, whose first step must run immediately. Keys passed to `sink`
   * are omitted from the result. Throws KvError.
   */
  startRange(request: RangeRequest, sink?: KeySink): RangeCursor {
    checkRange(request);
    checkRevision(this.txnBase(), request.revision);
    const { store, revision, keyCount, counts } = this;
    return new RangeCursor(store, request, revision, keyCount, counts, sink);
  }

  /** Runs a read-only transaction (see `isReadOnlyTxn`) without the log. Throws KvError. */
  readTxn(request: TxnRequest): TxnResult {
    checkTxnLists(request, Infinity);
    return runTxn(this.txnBase(), readActions(this.txnBase()), request);
  }

  /** Returns a page of events from revision `from` on. Throws KvError if `from` is compacted. */
  history(from: Revision, options: HistoryOptions = {}): HistoryPage {
    if (from < this.slow.compacted) throw kvErrors.compacted();
    return readHistoryPage(this.store, this.txnBase(), from, options);
  }

  lease(id: LeaseId): LeaseState | undefined {
    return findLease(this.store, id);
  }

  /** All leases, ordered by id. */
  leases(): readonly LeaseState[] {
    return listLeases(this.store);
  }

  /** The keys attached to a lease, in order. */
  leaseKeys(id: LeaseId): readonly Key[] {
    return keysOfLease(this.store, id);
  }

  /** Hashes the whole state in O(1). Machines that applied the same commands have equal hashes. */
  hash(): number {
    return hashOfState(this.counters, this.slow);
  }

  /** Hashes only the keys at a revision. Throws KvError for a compacted or future revision. */
  hashKv(revision: Revision = 0): number {
    checkRevision(this.txnBase(), revision);
    const atRevision = revision <= 0 ? this.revision : revision;
    const written =
      atRevision === this.revision ? this.counters.written : sumsAt(this.store, atRevision).written;
    return hashOfKeys(atRevision, written, this.slow);
  }

  /** Physically compacts at most `changesMax` changes. Returns true if more work remains. */
  compactStep(changesMax = 1000): boolean {
    if (this.compactionPending) this.write([], this.counters, this.slow, changesMax);
    return this.compactionPending;
  }

  /** Returns a point-in-time snapshot that stays readable during writes. It must be released. */
  snapshot(): SnapshotSource {
    return new StoreSnapshot(this.store.view(), this.counters, this.slow);
  }

  /** Starts an incremental scan that checks the stored data against its hashes and counts. */
  audit(): StateAudit {
    return new StateAudit(this.store.view(), this.counters, this.slow);
  }

  /** Starts restoring a snapshot. The state is replaced only once the snapshot is verified. */
  restorer(target: OrderedStore = this.makeStore()): Restorer {
    return new Restorer(target, () => {
      const oldStore = this.store;
      this.store = target;
      this.entry = new CountersEntry(loadCounters(target));
      this.slow = loadSlowCounters(target);
      this.clusterState = loadCluster(target);
      this.newest.clear();
      oldStore.close();
    });
  }

  close(): void {
    this.store.close();
  }

  private txnBase() {
    const { store, revision } = this;
    const newest = new NewestSource(store, this.newest);
    return { store, newest, revision, compacted: this.slow.compacted };
  }

  private get counters(): Counters {
    return this.entry.counters;
  }

  private position(): MachinePosition {
    return { entry: this.entry, slow: this.slow, cluster: this.clusterState };
  }

  private applyCached({ before, after, computed }: ApplyStep): Applied {
    const { ops, versions, applied } = computed;
    this.store.batch(ops, after.entry);
    this.entry = after.entry;
    this.slow = after.slow;
    if (after.cluster !== before.cluster) this.clusterState = after.cluster;
    for (const version of versions) this.newest.set(version);
    return applied;
  }

  private compute(command: Command, index: Index, hasPrevious: boolean): CommandEffects {
    const { store, counters, newest, slow, clusterState: cluster } = this;
    const writes = new WriteSet(store, counters, newest, hasPrevious);
    try {
      const rejection = commandRejection(cluster, command, store);
      if (rejection !== undefined) throw rejection;
      const result = this.execute(withoutLogin(command), writes);
      const { ops, versions, events } = writes;
      this.write(ops, writes.after(index), slow);
      for (const version of versions) newest.set(version);
      return { ops, versions, applied: { result, revision: this.revision, events } };
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      this.slow = slow;
      this.clusterState = cluster;
      this.skip(index);
      const applied = { result: error, revision: this.revision, events: [] };
      return { ops: [], versions: [], applied };
    }
  }

  private execute(command: UserCommand, writes: WriteSet): CommandResult {
    switch (command.kind) {
      case 'put':
        checkPut(command.request);
        return writes.put(command.request);
      case 'deleteRange':
        checkDeleteRange(command.request);
        return writes.deleteRange(command.request);
      case 'txn':
        checkTxnLists(command.request, Infinity);
        return runTxn(this.txnBase(), writeActions(this.txnBase(), writes), command.request);
      case 'compact':
        return this.compact(command.request.revision);
      case 'leaseGrant':
        return this.grant(command.id, command.ttlSeconds, writes);
      case 'leaseRevoke':
        return this.revoke(command.id, writes);
      case 'leaseCheckpoint':
        return this.checkpoint(command.checkpoints, writes);
      default: {
        const { state, result } = applyToCluster(this.clusterState, command);
        this.putCluster(state, writes.ops);
        return result;
      }
    }
  }

  private compact(revision: Revision): CommandResult {
    if (revision <= this.slow.compacted) throw kvErrors.compacted();
    if (revision > this.revision) throw kvErrors.futureRevision();
    const { dead } = sumsAt(this.store, revision);
    this.slow = compactedAt(this.slow, revision, dead, COMPACTION_START);
    return { kind: 'compact' };
  }

  private grant(id: LeaseId, ttlSeconds: number, writes: WriteSet): CommandResult {
    checkLeaseGrant(ttlSeconds);
    if (id === NO_LEASE) throw kvErrors.leaseNotFound();
    if (findLease(this.store, id) !== undefined) throw kvErrors.leaseExists();
    this.putLease(undefined, { id, ttlSeconds, remainingSeconds: 0 }, writes);
    return { kind: 'lease', id, ttlSeconds };
  }

  private revoke(id: LeaseId, writes: WriteSet): CommandResult {
    const lease = findLease(this.store, id);
    if (lease === undefined) throw kvErrors.leaseNotFound();
    for (const key of keysOfLease(this.store, id)) writes.deleteKey(key);
    this.putLease(lease, undefined, writes);
    return { kind: 'lease', id, ttlSeconds: lease.ttlSeconds };
  }

  /** Stores the remaining TTLs of leases that still exist. For duplicates, the last one wins. */
  private checkpoint(checkpoints: readonly LeaseCheckpoint[], writes: WriteSet): CommandResult {
    const remaining = new Map(checkpoints.map((item) => [item.id, item.remainingSeconds]));
    for (const [id, remainingSeconds] of remaining) {
      const lease = findLease(this.store, id);
      if (lease !== undefined) this.putLease(lease, { ...lease, remainingSeconds }, writes);
    }
    return { kind: 'lease', id: NO_LEASE, ttlSeconds: 0 };
  }

  private putLease(
    before: LeaseState | undefined,
    after: LeaseState | undefined,
    writes: WriteSet,
  ): void {
    writes.ops.push(leaseOp(before, after));
    const { leases, leaseSum } = this.slow;
    const count = leases + (after === undefined ? 0 : 1) - (before === undefined ? 0 : 1);
    this.slow = withLeases(this.slow, count, replaceInSum(leaseSum, before, after));
  }

  private putCluster(state: ClusterState, ops: StoreOp[]): void {
    this.clusterState = state;
    this.slow = withClusterHash(this.slow, hashOfCluster(state));
    ops.push({ key: CLUSTER_KEY, value: encodeCluster(state) });
  }

  /** Writes the changes, one step of any pending compaction, and the counters in one batch. */
  private write(
    ops: StoreOp[],
    counters: Counters,
    oldSlowCounters: SlowCounters,
    changesMax = this.changesPerCommand && this.changesPerCommand + ops.length,
  ): void {
    let after = counters;
    if (this.slow.cursor !== undefined && changesMax > 0) {
      const { compacted, cursor } = this.slow;
      const step = compactionStep(this.store, compacted, cursor, changesMax);
      for (const op of step.ops) ops.push(op);
      for (const prefix of step.removedPrefixes) this.newest.evict(prefix);
      after = countersAt(counters, counters.appliedIndex, counters.bytes - step.bytes);
      this.slow = slowCountersAt(this.slow, step.cursor);
    }
    if (this.slow !== oldSlowCounters) {
      ops.push({ key: SLOW_COUNTERS_KEY, value: encodeSlowCounters(this.slow) });
    }
    this.entry = new CountersEntry(after);
    this.store.batch(ops, this.entry);
  }
}
