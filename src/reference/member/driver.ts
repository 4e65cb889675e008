/**
 * Runs one member: connects the Raft core to its log, its state machine and its peers.
 *
 * The driver does the I/O for the Raft core, as the core's README describes. It uses disk, network
 * and clock through interfaces and callbacks (never promises), so it also runs in the simulator.
 * All input of one event loop turn goes into the core first. At the end of the turn, `drain` takes
 * the core's Ready and starts sending, persisting and applying its contents.
 */
import type { Command, MembershipChange, StateMachine } from '../kv';
import { RaftNode } from '../raft';
import type { ConfState, Entry, Message, NodeId, PersistWork, Ready, Term } from '../raft/types';
import type { Runtime, Timer } from '../../base/runtime/runtime';
import type { LogStore } from '../storage/logStore';
import type { PeerMessage, Transport } from '../transport/transport';
import { ApplyLane } from './applyLane';
import { coreLog } from './coreLog';
import { Defragmenter, type DefragmentDone } from './snapshots/defragmenter';
import { loadOf, type DriverLoad } from './driverLoad';
import type { DriverHooks, DriverParts, DriverStatus } from './driverParts';
import { coreOptions, resolveDriverOptions, type ResolvedDriverOptions } from './driverOptions';
import { LeaderTransfers } from './membership/leaderTransfers';
import { Leases } from './leases/leases';
import { unappliedRevocations } from './leases/unappliedRevocations';
import { MembershipChanges, type MembershipOutcome } from './membership/membershipChanges';
import { MembershipNotifier } from './membership/membershipNotifier';
import { proposalErrorOf } from './proposalError';
import { NotServed } from './notServed';
import { PeerCalls } from './peerCalls';
import { PersistLane } from './persistLane';
import { Proposals, type CommandOutcome } from './proposals';
import { ReadBarriers, type BarrierOutcome } from './readBarriers';
import { recoverState } from './snapshots/recovery';
import { SnapshotInstaller } from './snapshots/snapshotInstaller';
import { SnapshotReceiver } from './snapshots/snapshotReceiver';
import { SnapshotSender } from './snapshots/snapshotSender';
import { SnapshotTaker, type SnapshotRequestDone } from './snapshots/snapshotTaker';

export type { DriverHooks, DriverLoad, DriverParts, DriverStatus };

export class Driver {
  readonly node: RaftNode;
  readonly machine: StateMachine;
  readonly calls: PeerCalls;
  readonly leases: Leases;
  private readonly options: ResolvedDriverOptions;
  private readonly log: LogStore;
  private readonly runtime: Runtime;
  private readonly transport: Transport;
  private readonly hooks: DriverHooks;
  readonly proposals: Proposals;
  readonly reads: ReadBarriers;
  private readonly membership: MembershipChanges;
  private readonly notifier: MembershipNotifier;
  private readonly transfers: LeaderTransfers;
  private readonly persistLane: PersistLane;
  private readonly applyLane: ApplyLane;
  private readonly sender: SnapshotSender;
  private readonly receiver: SnapshotReceiver;
  private readonly taker: SnapshotTaker;
  private readonly defragmenter: Defragmenter;
  private readonly installer: SnapshotInstaller;
  private conf: ConfState;
  private timer: Timer | undefined;
  private drainScheduled = false;
  private stopped = false;
  private hasFailed = false;
  // These closures are allocated once, because they run hundreds of thousands of times.
  private readonly drainTurn = (): void => {
    this.drainScheduled = false;
    this.guard(this.drain, undefined);
  };
  private readonly proposeBatch = (batch: readonly Uint8Array[]): NotServed | undefined =>
    proposalErrorOf(this.node.propose(batch), this.options.maxUncommittedBytes);
  private readonly requestReadIndex = (token: number): void => void this.node.readIndex(token);

  constructor(parts: DriverParts) {
    const options = resolveDriverOptions(parts.options);
    const { log, snapshots, machine, transport, runtime } = parts;
    this.options = options;
    this.log = log;
    this.machine = machine;
    this.transport = transport;
    this.runtime = runtime;
    this.hooks = parts.hooks ?? {};
    recoverState(log, snapshots, machine);
    const readLog = coreLog(log, machine, snapshots);
    this.node = new RaftNode(coreOptions(options, readLog, machine.appliedIndex, runtime));
    this.conf = this.node.conf;
    this.proposals = new Proposals(options.id, options, runtime);
    this.reads = new ReadBarriers(options, runtime);
    this.membership = new MembershipChanges({ node: this.node, machine, runtime, options });
    this.transfers = new LeaderTransfers(this.node, runtime, options);
    this.calls = new PeerCalls({
      id: options.id,
      runtime,
      timeoutMs: options.requestTimeoutMs,
      send: (message) => transport.send(message.to, message),
    });
    this.leases = new Leases(options, {
      node: this.node,
      machine,
      runtime,
      propose: (command, term, done) => this.propose(command, done, term),
      flushProposals: () => this.flushProposals(),
      unappliedRevocations: () => unappliedRevocations(this.node, machine.appliedIndex),
      readBarrier: (done) => this.readBarrier(done),
      send: (message) => transport.send(message.to, message),
    });
    const failed = (error: unknown): void => this.fail(error);
    const step = (message: Message): void => this.guard(this.step, message);
    this.persistLane = new PersistLane(log, {
      install: (work) => this.install(work),
      installed: ({ snapshot }) => this.installer.settle(snapshot!),
      acknowledge: (ack) => this.guard(this.acknowledge, ack),
      synced: (durationMs) => this.hooks.synced?.(durationMs),
      nowMs: () => runtime.nowMs(),
      failed,
    });
    const notifier = {
      id: options.id,
      machine,
      runtime,
      hooks: this.hooks,
      whenStable: (run: () => void) => this.persistLane.whenStable(run),
      end: () => {
        if (this.stopped) return;
        this.stop();
        this.hooks.removed?.();
      },
    };
    this.notifier = new MembershipNotifier(notifier, this.conf);
    this.applyLane = new ApplyLane(runtime, options.applyBatchEntries, {
      apply: (entry) => this.apply(entry),
      acknowledge: step,
      isBacklogged: () => this.defragmenter.isCopying || (machine.durability?.backlogged ?? false),
      // Do nothing during a defragmentation: the defragmenter itself resumes applying afterwards.
      whenDrained: (run) => {
        if (!this.defragmenter.isCopying) machine.durability?.whenDrained(run);
      },
      failed,
    });
    this.sender = new SnapshotSender(options.id, snapshots, runtime, options, {
      send: (chunk) => transport.send(chunk.to, chunk),
      report: (to, ok) => {
        this.node.reportSnapshot(to, ok);
        if (ok && this.sender.active === 0) this.taker.sent();
        this.scheduleDrain();
      },
    });
    this.installer = new SnapshotInstaller(machine, snapshots, runtime, failed);
    this.defragmenter = new Defragmenter(
      machine,
      runtime,
      () => this.conf,
      () => {
        this.taker.replaced();
        this.applyLane.resume();
      },
    );
    this.receiver = new SnapshotReceiver(snapshots, {
      send: (ack) => transport.send(ack.to, ack),
      prepare: (snapshot, done) => this.installer.prepare(snapshot, done),
      transfer: this.hooks.transfer,
      deliver: step,
      discard: (snapshot) => this.installer.discard(snapshot, this.taker.needsFile(snapshot)),
      core: this.node,
      failed,
    });
    this.taker = new SnapshotTaker(log, snapshots, machine, runtime, options, {
      conf: () => this.conf,
      holdIndex: () => this.sender.holdIndex(),
      failed,
    });
  }

  start(): void {
    this.transport.onMessage((message) => this.guard(this.receive, message));
    this.transport.onUnreachable((peer) => {
      if (this.stopped) return;
      this.node.reportUnreachable(peer);
      this.scheduleDrain();
    });
    this.scheduleTick();
    this.scheduleDrain();
  }

  /** Stops permanently. Pending requests fail, and nothing is written afterwards. */
  stop(): void {
    if (this.stopped) return;
    this.stopped = true;
    this.timer?.cancel();
    if (!this.hasFailed) this.persistLane.writeCommit();
    this.persistLane.stop();
    this.applyLane.stop();
    this.sender.stop();
    this.receiver.stop();
    this.installer.stop();
    this.taker.stop();
    this.defragmenter.cancel('the member is stopping');
    this.proposals.stop(new NotServed('stopped', false, 'the member is stopping'));
    this.leases.stop(new NotServed('stopped', false, 'the member is stopping'));
    this.reads.stop(new NotServed('stopped', true, 'the member is stopping'));
    this.transfers.stop(new NotServed('stopped', false, 'the member is stopping'));
    this.membership.stop((certain) => new NotServed('stopped', certain, 'the member is stopping'));
    this.calls.stop();
  }

  /**
   * Proposes a command. `done` is called once, when it is applied locally or has failed. With
   * `leaderTerm`, it is proposed only if this member leads in that term.
   */
  propose(command: Command, done: (outcome: CommandOutcome) => void, leaderTerm?: Term): void {
    if (this.stopped) done(stoppedError());
    else if (this.proposals.add(command, done, leaderTerm)) this.scheduleDrain();
  }

  /** Proposes a membership change. `done` is called once. */
  changeMembership(change: MembershipChange, done: (outcome: MembershipOutcome) => void): void {
    if (this.stopped) return done(stoppedError());
    this.membership.propose(change, done);
    this.scheduleDrain();
  }

  /** Transfers leadership to a voter. `done` receives undefined once that voter is the leader. */
  transferLeader(to: NodeId, done: (outcome: BarrierOutcome) => void): void {
    if (this.stopped) return done(stoppedError());
    this.transfers.start(to, done);
    this.scheduleDrain();
  }

  /** Calls `done` with a stored snapshot that covers at least the current applied index. */
  requestSnapshot(done: SnapshotRequestDone): void {
    if (this.stopped) done(undefined);
    else this.taker.request(done);
  }

  /** Reclaims unused space in the state store. No entries are applied meanwhile. */
  defragment(done: DefragmentDone): void {
    if (this.stopped) done(new Error('the member is stopped'));
    else this.defragmenter.start(done);
  }

  /** Calls `done` with undefined once a linearizable read may be served from `machine`. */
  readBarrier(done: (outcome: BarrierOutcome) => void): void {
    if (this.stopped) return done(stoppedError());
    this.reads.add(done);
    this.scheduleDrain();
  }

  status(): DriverStatus {
    return {
      id: this.options.id,
      leader: this.node.leader,
      role: this.node.role,
      term: this.node.term,
      lastIndex: this.node.lastIndex,
      commitIndex: this.node.commitIndex,
      appliedIndex: this.machine.appliedIndex,
      revision: this.machine.revision,
      logBytes: this.log.bytes,
      stateBytes: this.machine.bytes,
      failed: this.hasFailed,
    };
  }

  load(): DriverLoad {
    const { node, proposals, sender, receiver } = this;
    return loadOf({ node, proposals, sender, receiver }, this.options);
  }

  /** Whether a snapshot transfer to a follower is currently delaying log compaction. */
  get isSendingSnapshot(): boolean {
    return this.sender.holdIndex() !== undefined;
  }

  /** Returns the snapshot transfer statistics for one peer. */
  snapshotsTo(id: NodeId): { readonly sent: number; readonly failed: number; sending: boolean } {
    return { ...this.sender.outcomesOf(id), sending: this.sender.isSendingTo(id) };
  }

  /** Runs a callback. An exception stops this member cleanly without crashing the process. */
  private guard<Argument>(run: (argument: Argument) => void, argument: Argument): void {
    if (this.stopped) return;
    try {
      run(argument);
    } catch (error) {
      this.fail(error);
    }
  }

  private readonly receive = (message: PeerMessage): void => {
    if (message.kind === 'raft') {
      // Snapshots arrive as chunks, so a bare Raft snapshot message is ignored.
      if (message.message.type !== 'snapshot') this.node.step(message.message);
    } else if (message.kind === 'snapshotChunk') {
      if (message.term >= this.node.term) this.receiver.receive(message);
    } else if (message.kind === 'snapshotAck') {
      this.sender.acknowledged(message);
    } else if (message.kind === 'call' || message.kind === 'answer') {
      this.calls.receive(message);
    } else {
      this.leases.receive(message);
    }
    this.scheduleDrain();
  };

  private scheduleTick(): void {
    this.timer = this.runtime.after(this.options.tickMs, () => {
      // Skip missed ticks: after a pause, a burst of them would start an election before the queued
      // heartbeats are read.
      this.scheduleTick();
      this.guard(this.tick, undefined);
    });
  }

  private readonly tick = (): void => {
    const now = this.runtime.nowMs();
    this.node.tick();
    if (this.node.role !== 'leader') this.sender.stop();
    this.sender.tick(now, (id) => this.node.progressOf(id)?.matchIndex ?? 0);
    this.proposals.tick(now);
    this.reads.tick(now, this.requestReadIndex);
    this.membership.tick(now);
    this.transfers.tick(now);
    this.calls.tick(now);
    this.leases.tick(now);
    this.receiver.tick();
    this.taker.tick(this.node.snapshotWanted);
    this.persistLane.tick();
    if (this.applyLane.isIdle) this.machine.compactStep(this.options.compactedPerTick);
    this.scheduleDrain();
  };

  /** Schedules handling of the core's Ready. Call after anything that may have created work. */
  private scheduleDrain(): void {
    if (this.drainScheduled || this.stopped || !this.hasWork) return;
    this.drainScheduled = true;
    this.runtime.defer(this.drainTurn);
  }

  /** Whether `drain` has work. Most acks create none; skipping those halves the loop turns. */
  private get hasWork(): boolean {
    const { node, proposals, reads, persistLane } = this;
    return node.hasReady || proposals.hasBatch || reads.canFlush || persistLane.isDue;
  }

  private flushProposals(): void {
    const { role, term } = this.node;
    const leadingTerm = role === 'leader' ? term : undefined;
    this.proposals.flush(leadingTerm, this.proposeBatch);
  }

  private readonly drain = (): void => {
    this.flushProposals();
    this.reads.flush(this.requestReadIndex);
    while (this.node.hasReady && !this.stopped) this.handle(this.node.ready());
    this.persistLane.run();
    this.scheduleDrain();
  };

  private handle(ready: Ready): void {
    if (ready.soft !== undefined) {
      this.leases.leaderChanged();
      this.hooks.leaderChanged?.(ready.soft, this.node.term);
    }
    for (const message of ready.send) {
      if (message.type === 'snapshot') {
        this.sender.start(message);
        this.taker.transferBegan(message.snapshot!.index);
      } else this.transport.send(message.to, { kind: 'raft', message });
    }
    if (ready.persist !== undefined) this.persistLane.push(ready.persist);
    if (ready.apply !== undefined) this.applyLane.push(ready.apply);
    if (ready.reads.length > 0) this.reads.confirm(ready.reads, this.machine.appliedIndex);
  }

  private readonly step = (message: Message): void => {
    if (this.stopped) return;
    this.node.step(message);
    this.scheduleDrain();
  };

  /**
   * Delivers a message that waited for a disk sync. One from an earlier term is dropped: a newer
   * leader may have replaced the acknowledged entries within the same sync.
   */
  private readonly acknowledge = (ack: Message): void => {
    if (ack.to === this.options.id) this.step(ack);
    else if (ack.term >= this.node.term) {
      this.transport.send(ack.to, { kind: 'raft', message: ack });
    }
  };

  private apply(entry: Entry): void {
    const { appliedIndex } = this.machine;
    if (entry.index <= appliedIndex) return;
    if (entry.index !== appliedIndex + 1) {
      throw new Error(`cannot apply entry ${entry.index}: the applied index is ${appliedIndex}`);
    }
    if (entry.type !== 'normal') {
      this.conf = this.membership.apply(entry);
      this.leases.applied(entry.term);
      this.hooks.applied?.(entry, undefined);
      this.notifier.changed(this.conf);
    } else if (entry.data.length === 0) {
      this.machine.skip(entry.index);
      this.leases.applied(entry.term);
      this.hooks.applied?.(entry, undefined);
    } else {
      const { origin, sequence, command } = this.machine.envelopeOf(entry.index, entry.data);
      const outcome = this.machine.apply(command, entry.index);
      this.leases.applied(entry.term, command, outcome);
      this.hooks.applied?.(entry, outcome);
      if (outcome !== undefined) this.proposals.applied(origin, sequence, outcome);
    }
    this.reads.applied(entry.index);
    this.taker.applied(entry.data.length);
  }

  private install(work: PersistWork): void {
    const snapshot = work.snapshot!;
    this.defragmenter.cancel('a snapshot from the leader replaced the state');
    this.installer.install(snapshot);
    this.taker.replaced();
    this.applyLane.resume();
    this.conf = snapshot.conf;
    this.leases.restored();
    this.hooks.installed?.(snapshot.index);
    this.notifier.changed(this.conf);
    this.reads.applied(snapshot.index);
  }

  /** Stops the member after a fatal error. */
  fail(error: unknown): void {
    if (this.stopped) return;
    this.hasFailed = true;
    this.stop();
    this.hooks.failed?.(error);
  }
}

function stoppedError(): NotServed {
  return new NotServed('stopped', true, 'the member is stopped');
}
