/**
 * One simulated member: the real driver, log, snapshots and state machine on a simulated disk,
 * clock and network. It can lose power, be killed, be paused and restart. Only the disk survives a
 * restart. Besides the member's public state, the simulator sees only what read-only hooks on the
 * log report: what is written and what is synced.
 */
import {
  MemoryTables,
  OverlayStore,
  StateMachine,
  type WatchHub,
  type Applied,
  type SharedApplyCache,
  type ClusterState,
  type MemberRecord,
} from '../../reference/kv';
import { membersOf } from '../../reference/raft';
import { confOf } from '../../reference/raft/confCodec';
import type {
  ConfState,
  Entry,
  Index,
  NodeId,
  SnapshotMetadata,
  Term,
} from '../../reference/raft/types';
import { bootstrapLog, isNewLog } from '../../reference/member/membership/bootstrap';
import { Driver } from '../../reference/member/driver';
import { followMembership } from '../../reference/member/membership/followMembership';
import { LogStore, type LogWork } from '../../reference/storage/logStore';
import { SnapshotStore } from '../../reference/storage/snapshotStore';
import type { PeerMessage } from '../../reference/transport/transport';
import { Field, type SimMemberState, type MemberView } from '../invariants/invariant';
import type { RestartView } from '../invariants/durableState';
import { DurabilityTracker } from '../devices/durabilityTracker';
import type { SimPlan } from '../plan/plan';
import type { Prng, Streams } from '../plan/prng';
import type { Scheduler } from '../devices/scheduler';
import { SimDisk } from '../../reference/storage/simulated/simDisk';
import { SimTransport, type SimNetwork } from '../devices/simNetwork';
import { SimClock, SimRuntime, type ProcessObserver } from '../devices/simRuntime';
import { simMemberRecord } from './membership';
import { newWatchHub } from './smallWatchHub';
import { replayRangeOf, StateOnDisk } from './stateOnDisk';

/** Callbacks through which a member reports its activity to the simulation. */
export interface MemberObserver extends ProcessObserver {
  appending(member: NodeId, work: LogWork, previousTerm: Term | undefined): void;
  synced(member: NodeId): void;
  /** Called before the log records a snapshot or a checkpoint of the state. */
  recordingSnapshot(member: NodeId, snapshot: SnapshotMetadata): void;
  /** The member takes a step that is safe only if its state is durable. */
  relying(member: NodeId, step: string, view: RestartView): void;
  applied(member: NodeId, entry: Entry, outcome: Applied | undefined): void;
  installed(member: NodeId, index: Index): void;
  delivered(member: NodeId, message: PeerMessage): void;
  /** The member was removed, but keeps running until voters confirm the removal. */
  removalPending(member: NodeId): void;
  /** The member learned of its removal and has stopped. */
  removed(member: NodeId): void;
  /** The member's log is empty after a compaction. */
  logEmptied(member: NodeId): void;
}

export interface MemberEnvironment extends MemberObserver {
  readonly plan: SimPlan;
  readonly streams: Streams;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  /** Apply results that the members share; undefined if each computes its own. */
  readonly applyCache: SharedApplyCache | undefined;
}

/** Default size of a log segment: small, so that a short run crosses segment boundaries. */
const SEGMENT_BYTES_MAX = 16 * 1024;
/** Size of the log cache: small, so that entries for a lagging follower come from the disk. */
const CACHE_BYTES_MAX = 32 * 1024;
/** Size of the state's write buffer: small, so that even a short run flushes it. */
const FLUSH_BYTES = 4 * 1024;

type MutableState = { -readonly [Name in keyof SimMemberState]: SimMemberState[Name] };

export class SimMember implements MemberView {
  readonly disk: SimDisk;
  private readonly tables: MemoryTables;
  private readonly stateOnDisk: StateOnDisk;
  /** The Raft driver of the running process; undefined while the member is down. */
  driver: Driver | undefined;
  log: LogStore | undefined;
  runtime: SimRuntime | undefined;
  /** Index of the last synced log entry. */
  stableIndex: Index = 0;
  /** The last synced term. */
  stableTerm: Term = 0;
  /** Number of times the member has been started. */
  incarnations = 0;
  /** Extra latency added to every sync. */
  extraSyncMs = 0;
  readonly clock: SimClock;
  /** Watch hub of the running process, used by the clients in watchers.ts. */
  watches: WatchHub | undefined;
  /** Whether a fault damaged the log. If the member then cannot start, `isLost` is set. */
  wasDamaged = false;
  isLost = false;
  /** True for a member that must not run, because it was not added yet or was removed. */
  isOutsideCluster: boolean;
  /** For each removed member: the list of voters that this member sends when rejecting it. */
  removed: ReadonlyMap<NodeId, readonly NodeId[]> = new Map();
  /** Number of injected disk failures that have already explained a crash of this member. */
  diskFailuresHandled = 0;

  private current: MutableState = newState();
  private previous: MutableState = newState();
  private hasPrevious = false;
  private readonly diskRandom: Prng;
  durability: DurabilityTracker | undefined;

  constructor(
    readonly id: NodeId,
    private readonly world: MemberEnvironment,
  ) {
    const { plan, streams, scheduler } = world;
    const drift = plan.options.clock.driftPercent / 100;
    this.isOutsideCluster = id > plan.members;
    this.clock = new SimClock(scheduler, 1 + drift * (2 * streams.get('clock').unit() - 1));
    this.diskRandom = streams.get(`disk ${id}`);
    this.disk = new SimDisk({
      schedule: (delayMs, run) => this.afterDisk(delayMs, run),
      random: (n) => this.diskRandom.below(n),
      syncDelayMs: plan.options.disk.syncUsMin / 1000,
      writesLate: world.applyCache !== undefined,
      onRemoved: (path) => {
        if (path.endsWith('.snap')) this.relyOnState(`deletes ${path}`);
      },
    });
    this.tables = new MemoryTables((run) => this.afterTransaction(run));
    this.tables.onClaimed = () => this.relyOnState('switches to a new state store');
    this.stateOnDisk = new StateOnDisk(this.disk, this.tables);
  }

  get isUp(): boolean {
    return this.driver !== undefined;
  }

  get canStart(): boolean {
    return !this.isLost && !this.isOutsideCluster;
  }

  /** The Raft configuration. The member must be running. */
  get conf(): ConfState {
    return this.driver!.node.conf;
  }

  /** Index and term of the last log entry; while the member is down, of the last synced one. */
  get lastLog(): { readonly index: Index; readonly term: Term } {
    const { lastIndex, term } = this.current;
    if (!this.isUp) return { index: this.stableIndex, term: this.stableTerm };
    return { index: lastIndex, term: this.termAt(lastIndex) ?? term };
  }

  /** The member records in this member's state machine. */
  get records(): readonly MemberRecord[] {
    return this.driver!.machine.cluster.members;
  }

  get isPaused(): boolean {
    return this.runtime?.isPaused ?? false;
  }

  get now(): SimMemberState {
    return this.current;
  }

  get before(): SimMemberState | undefined {
    return this.hasPrevious ? this.previous : undefined;
  }

  termAt(index: Index): Term | undefined {
    return this.driver?.node.termAt(index);
  }

  /** Starts a new process from the contents of the disk. */
  start(): void {
    const { id, world } = this;
    const { network, streams, scheduler } = world;
    this.incarnations++;
    this.hasPrevious = false;
    const runtime = new SimRuntime(id, scheduler, streams.get(`member ${id}`), world, this.clock);
    this.runtime = runtime;
    try {
      const log = this.openLog();
      const transport = new SimTransport(id, network, runtime, (message) =>
        world.delivered(id, message),
      );
      this.removed = transport.removed;
      const machine = this.openState();
      const watches = newWatchHub(machine, runtime, world.plan.options.watches);
      this.driver = new Driver({
        options: { ...world.plan.options.member, id },
        log,
        snapshots: SnapshotStore.open(this.disk, 'snapshots'),
        machine,
        transport,
        runtime,
        hooks: {
          applied: (entry, outcome) => {
            world.applied(id, entry, outcome);
            if (outcome === undefined || outcome.events.length === 0) return;
            watches.publish(outcome.revision, outcome.events);
          },
          installed: (index) => {
            world.installed(id, index);
            watches.restored();
          },
          membershipChanged: (cluster) => this.updatePeers(transport, cluster),
          removalPending: () => world.removalPending(id),
          removed: () => world.removed(id),
          failed: (error) => world.failed(id, error),
        },
      });
      // Watches start at the revision of the recovered state.
      watches.restored();
      this.watches = watches;
      this.updatePeers(transport, machine.cluster);
      network.connect(id, transport);
      this.driver.start();
    } catch (error) {
      // The process failed during startup. Kill it, which drops the pages of a failed sync.
      this.kill();
      world.failed(id, error);
      return;
    }
    this.refresh();
  }

  /** Simulates a power failure: unsynced data is randomly lost, torn or kept. */
  crash(): void {
    this.shutDown();
    this.disk.crash();
    this.disk.reopen();
  }

  /** Kills the process. Written data survives in the operating system's cache. */
  kill(): void {
    this.shutDown();
    this.disk.kill();
  }

  /** Reads the member's state after an event. Returns the changed fields as `Field` bits. */
  refresh(): number {
    const driver = this.driver;
    if (driver === undefined) return 0;
    const { node, machine } = driver;
    const oldState = this.current;
    let fields = this.hasPrevious ? 0 : Field.start;
    if (oldState.role !== node.role) fields |= Field.role;
    if (oldState.term !== node.term) fields |= Field.term;
    if (oldState.commitIndex !== node.commitIndex) fields |= Field.commitIndex;
    if (oldState.lastIndex !== node.lastIndex) fields |= Field.lastIndex;
    if (oldState.appliedIndex !== machine.appliedIndex) fields |= Field.appliedIndex;
    if (oldState.revision !== machine.revision) fields |= Field.revision;
    if (fields === 0) return 0;
    const newValues = this.previous;
    newValues.role = node.role;
    newValues.term = node.term;
    newValues.commitIndex = node.commitIndex;
    newValues.lastIndex = node.lastIndex;
    newValues.appliedIndex = machine.appliedIndex;
    newValues.revision = machine.revision;
    this.previous = oldState;
    this.current = newValues;
    return fields;
  }

  /** Records that the invariants have checked the member's current state. */
  markChecked(): void {
    this.hasPrevious = true;
  }

  private updatePeers(transport: SimTransport, cluster: ClusterState): void {
    followMembership(transport, cluster, this.id);
    // Also connect to Raft's configuration: static clusters and joint changes lack member records.
    for (const id of membersOf(this.conf)) transport.setPeer({ id });
  }

  private shutDown(): void {
    this.runtime?.kill();
    this.world.network.connect(this.id, undefined);
    this.driver = undefined;
    this.log = undefined;
    this.watches = undefined;
  }

  /** Opens an on-disk state for odd ids and an in-memory one for even ids, to mix both kinds. */
  private openState(): StateMachine {
    const { applyCache } = this.world;
    if (this.id % 2 === 0) return new StateMachine({ applyCache });
    const options = {
      flushBytes: FLUSH_BYTES,
      failed: (error: Error): void => this.driver?.fail(error),
    };
    return new StateMachine({
      applyCache,
      store: new OverlayStore(this.tables.open(), options),
      // A replacement store never flushes by itself: its caller fills and syncs it in chunks.
      makeStore: () => new OverlayStore(this.tables.create(), { failed: options.failed }),
    });
  }

  private openLog(): LogStore {
    const { id, world } = this;
    const { members, spares = 0 } = world.plan;
    const voters = Array.from({ length: members }, (_, i) => i + 1);
    const log = LogStore.open(this.disk, 'wal', {
      ...(id <= members && spares === 0 && { bootstrap: confOf([voters, [], [], []], false) }),
      segmentBytesMax: this.world.plan.options.disk.segmentBytesMax ?? SEGMENT_BYTES_MAX,
      cacheBytesMax: CACHE_BYTES_MAX,
    });
    // Only a cluster whose membership can change has member records.
    if (id <= members && spares > 0 && isNewLog(log)) this.bootstrap(log, voters);
    const append = log.append.bind(log);
    const setSnapshot = log.setSnapshot.bind(log);
    const compact = log.compact.bind(log);
    const sync = log.sync.bind(log);
    const durability = new DurabilityTracker(this.disk, 'wal');
    this.durability = durability;
    log.append = (work) => {
      const first = work.entries?.[0];
      const previousTerm = first === undefined ? undefined : previousTermOf(log, work, first);
      world.appending(id, work, previousTerm);
      append(work);
      durability.appended();
      if (work.snapshot !== undefined) this.relyOnState('replaces its log with a snapshot');
    };
    log.setSnapshot = (snapshot) => {
      world.recordingSnapshot(id, snapshot);
      setSnapshot(snapshot);
      this.relyOnState('records a snapshot in its log');
    };
    log.compact = (index) => {
      compact(index);
      this.relyOnState('compacts its log');
      if (log.firstIndex() > log.lastIndex()) world.logEmptied(id);
    };
    log.sync = (done) => {
      const range = replayRangeOf(log);
      const { term } = log.hardState;
      const { claimed } = durability;
      const written = durability.written();
      sync((error) => {
        // Ask the disk whether the sync succeeded, in case the member ignores a failed sync.
        if (error === undefined && !this.disk.poisoned) {
          durability.synced(written, claimed);
          this.stableIndex = Math.min(range.to, log.lastIndex());
          this.stateOnDisk.syncedLog = range;
          this.stableTerm = term;
          world.synced(id);
        }
        done(error);
      });
    };
    this.stableIndex = log.lastIndex();
    this.stableTerm = log.hardState.term;
    this.stateOnDisk.syncedLog = replayRangeOf(log);
    this.log = log;
    return log;
  }

  private relyOnState(step: string): void {
    if (this.log === undefined) return;
    this.world.relying(this.id, step, this.stateOnDisk.view(replayRangeOf(this.log)));
  }

  /** Delays a state database write. The delay is fixed: a random draw would shift later draws. */
  private afterTransaction(run: () => void): void {
    const { syncUsMax, transactionMs = (3 * syncUsMax) / 1000 } = this.world.plan.options.disk;
    this.runtime?.after(transactionMs + this.extraSyncMs, run);
  }

  /** Bootstraps the log of a new cluster, and syncs it at once. */
  private bootstrap(log: LogStore, voters: readonly NodeId[]): void {
    const founders = voters.map((id) => simMemberRecord(id, false));
    bootstrapLog(log, founders, () => undefined);
    for (const name of this.disk.list('wal')) {
      const file = this.disk.open(`wal/${name}`);
      file.syncNow();
      file.close();
    }
  }

  private afterDisk(delayMs: number, run: () => void): void {
    const { syncUsMin, syncUsMax } = this.world.plan.options.disk;
    const jitterUs = this.diskRandom.below(syncUsMax - syncUsMin + 1);
    this.runtime?.after(delayMs + jitterUs / 1000 + this.extraSyncMs, run);
  }
}

/** Returns the term of the entry before `first`; it may come from a snapshot in the same write. */
function previousTermOf(log: LogStore, work: LogWork, first: Entry): Term | undefined {
  if (work.snapshot !== undefined && work.snapshot.index === first.index - 1) {
    return work.snapshot.term;
  }
  return log.term(first.index - 1);
}

function newState(): MutableState {
  return { role: 'follower', term: 0, commitIndex: 0, lastIndex: 0, appliedIndex: 0, revision: 0 };
}
