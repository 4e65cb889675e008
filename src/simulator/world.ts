/**
 * A simulated cluster: members on simulated devices, their network, and the invariants. It runs the
 * events that the plan, nemesis and clients schedule, and passes each member's changes to the
 * invariants. The first violation ends the run, since later ones are only its consequences.
 */
import { HistoryRecorder } from '../history';
import { type Applied, SharedApplyCache } from '../reference/kv';
import type {
  ConfState,
  Entry,
  Index,
  NodeId,
  SnapshotMetadata,
  Term,
} from '../reference/raft/types';
import type { LogWork } from '../reference/storage/logStore';
import type { PeerMessage } from '../reference/transport/transport';
import { RemovalNotices } from './cluster/removalNotices';
import type { SimCluster } from './cluster/simCluster';
import {
  isInjectedDamage,
  isInjectedDiskError,
  noFailureInvariant,
} from './cluster/memberFailures';
import { ConfigAgreement, MemberRecords } from './invariants/membership';
import { ExactlyOnce } from './invariants/logs';
import { StateMachineSafety } from './invariants/stateMachineSafety';
import { WatchDelivery } from './invariants/watchDelivery';
import type { Report } from './invariants/invariant';
import type { RestartView } from './invariants/durableState';
import { InvariantSet } from './cluster/invariantSet';
import { Marks } from './trace/marks';
import { MessageJournal } from './trace/messageJournal';
import { Nemesis } from './nemesis/nemesis';
import type { SimPlan, SimOperation } from './plan/plan';
import { Streams } from './plan/prng';
import { Scheduler } from './devices/scheduler';
import { SimMember } from './cluster/simMember';
import { SimNetwork, type DropReason, type NetworkObserver } from './devices/simNetwork';
import { ProcessEvent } from './devices/simRuntime';
import { SimTrace, TraceKind, roleNames } from './trace/trace';

/** A violated invariant or history rule, with the details that show the violation. */
export interface SimViolation {
  readonly invariant: string;
  readonly sentence: string;
  readonly details: string;
  readonly timeMs: number;
  readonly event: number;
}

/** The options that a caller of `simulate` passes on to the world. */
export interface WorldOptions {
  /** Number of most recent trace records to keep. Default 256. */
  readonly recordsMax?: number;
  /** Number of most recent messages to keep for a diagram. Default 0. */
  readonly messagesMax?: number;
  /** Whether members share the results of applying entries. Default: in 7 of 8 seeds. */
  readonly sharesApplyCache?: boolean | undefined;
}

export interface WorldHooks {
  /** Called when a member goes down. */
  readonly memberDown?: (member: NodeId) => void;
  /** Sends an unplanned client operation at once. */
  readonly ask?: (operation: SimOperation) => void;
  /** Called for each entry that any member applies. */
  readonly applied?: (member: NodeId, entry: Entry, outcome: Applied | undefined) => void;
}

export class SimWorld implements SimCluster, NetworkObserver {
  readonly scheduler = new Scheduler();
  readonly trace: SimTrace;
  readonly marks = new Marks();
  readonly network: SimNetwork;
  readonly streams: Streams;
  readonly members: readonly SimMember[];
  readonly nemesis: Nemesis;
  readonly recorder: HistoryRecorder;
  readonly journal: MessageJournal | undefined;
  readonly applyCache: SharedApplyCache | undefined;
  violation: SimViolation | undefined;

  readonly report: Report = ({ name, sentence }, details) => {
    const { nowUs, events: event } = this.scheduler;
    this.violation ??= { invariant: name, sentence, details, timeMs: nowUs / 1000, event };
  };

  readonly stateMachines = new StateMachineSafety(this.report);
  readonly watches = new WatchDelivery(this.report, (at) => this.stateMachines.changesAt(at));
  private readonly exactlyOnce = new ExactlyOnce(this.report);
  private readonly configs = new ConfigAgreement(this.report);
  private readonly memberRecords = new MemberRecords(this.report);
  private readonly removalNotices: RemovalNotices = new RemovalNotices(this);
  readonly invariants: InvariantSet;
  /** Whether the current event wrote or synced the log, which may trigger a fault. */
  private touchedDisk = false;
  /** The `ProcessEvent` that is being handled. */
  private eventKind = 0;
  private newestLeader: { readonly member: SimMember; readonly term: Term } | undefined;

  constructor(
    readonly plan: SimPlan,
    private readonly hooks: WorldHooks = {},
    { recordsMax, messagesMax = 0, sharesApplyCache }: WorldOptions = {},
  ) {
    const { scheduler } = this;
    this.trace = new SimTrace(scheduler, recordsMax);
    this.journal = messagesMax > 0 ? new MessageJournal(messagesMax) : undefined;
    this.recorder = new HistoryRecorder({
      clock: () => scheduler.nowUs * 1000,
      keepsReferences: true,
      meta: { name: `simulation ${plan.seed}` },
    });
    this.streams = new Streams(
      plan.timing === undefined ? plan.seed : `${plan.seed}#${plan.timing}`,
    );
    // The run is the same either way, but sharing would hide a member that computes a different
    // result. So one seed in eight shares nothing, and also encodes its messages to bytes.
    const shares = sharesApplyCache ?? this.streams.get('shared work').below(8) !== 0;
    this.applyCache = shares ? new SharedApplyCache() : undefined;
    const length = plan.members + (plan.spares ?? 0);
    const random = this.streams.get('network');
    this.network = new SimNetwork(length, plan.options.network, scheduler, random, this, !shares);
    this.members = Array.from({ length }, (_, i) => new SimMember(i + 1, this));
    this.invariants = new InvariantSet(this, this.report);
    this.nemesis = new Nemesis(this, hooks.ask);
  }

  /** Starts all members and schedules the faults. */
  begin(): void {
    for (const member of this.members) if (member.canStart) this.start(member);
    this.nemesis.plan(this.plan.faults);
  }

  /** Runs events until `untilMs`, a violation, or a total of `eventsMax` events. */
  run(untilMs: number, eventsMax = Infinity): void {
    const untilUs = untilMs * 1000;
    const { scheduler } = this;
    while (this.violation === undefined && scheduler.step(untilUs)) {
      if (scheduler.events >= eventsMax) return;
    }
  }

  /** The running leader with the highest term. */
  get leader(): SimMember | undefined {
    let leader: SimMember | undefined;
    for (const member of this.members) {
      if (!member.isUp || member.now.role !== 'leader') continue;
      if (leader === undefined || member.now.term > leader.now.term) leader = member;
    }
    return leader;
  }

  // Implementation of MemberObserver

  before(member: NodeId, kind: number): void {
    this.eventKind = kind;
    if (kind === ProcessEvent.timer) this.trace.note(TraceKind.timer, member);
    else if (kind === ProcessEvent.turn) this.trace.note(TraceKind.turn, member);
  }

  after(id: NodeId): void {
    const member = this.members[id - 1]!;
    const fields = member.refresh();
    this.invariants.handled(member, this.eventKind);
    if (fields === 0) {
      if (this.touchedDisk) this.nemesis.triggers.observe(member);
      this.touchedDisk = false;
      return;
    }
    this.touchedDisk = false;
    const { now, before } = member;
    this.trace.record(
      TraceKind.state,
      id,
      roleNames.indexOf(now.role),
      now.term,
      now.commitIndex,
      now.lastIndex,
      now.appliedIndex,
      now.revision,
    );
    this.invariants.changed(member, fields);
    if (now.role === 'leader' && before?.role !== 'leader') this.countElection(member);
    this.nemesis.triggers.observe(member);
    member.markChecked();
  }

  appending(member: NodeId, work: LogWork, previousTerm: Term | undefined): void {
    this.touchedDisk = true;
    for (const rule of this.invariants.onAppend) rule.onAppend!(member, work, previousTerm);
    const firstEntry = work.entries?.[0];
    const log = this.members[member - 1]!.log;
    this.trace.logWrite(member, work, log?.hardState);
    if (firstEntry !== undefined && log !== undefined && firstEntry.index <= log.lastIndex()) {
      this.marks.hit('conflicting tail replaced');
    }
  }

  synced(member: NodeId): void {
    this.trace.note(TraceKind.sync, member);
    const { stableTerm, stableIndex } = this.members[member - 1]!;
    this.trace.recordUnhashed(TraceKind.synced, member, stableTerm, stableIndex);
    this.touchedDisk = true;
    for (const invariant of this.invariants.onSync) invariant.synced!(member);
  }

  recordingSnapshot(member: NodeId, { index, conf }: SnapshotMetadata): void {
    this.checkConfig(member, index, conf);
  }

  relying(member: NodeId, step: string, view: RestartView): void {
    this.invariants.durableState.relying(member, step, view);
  }

  applied(member: NodeId, entry: Entry, outcome: Applied | undefined): void {
    const hash = this.members[member - 1]!.driver!.machine.hash();
    this.exactlyOnce.applied(entry);
    if (entry.type !== 'normal') {
      const { conf } = this.members[member - 1]!;
      if (this.hasSpares) this.configs.recordChange(member, entry.index, conf);
      this.configChanged(member);
      this.memberRecords.applied(member, entry, this.members[member - 1]!);
    }
    this.stateMachines.applied(member, entry, outcome, hash);
    this.hooks.applied?.(member, entry, outcome);
  }

  installed(member: NodeId, index: Index): void {
    this.marks.hit('snapshot installed');
    if (this.members.some(({ id }) => this.network.isCut(id, member))) {
      this.marks.hit('installed while cut off from some');
    }
    if (this.members[member - 1]!.driver!.node.applyingBytes > 0) {
      this.marks.hit('installed while entries wait');
    }
    this.checkConfig(member, index, this.members[member - 1]!.conf);
    this.configChanged(member);
    this.memberRecords.changedAt(member, index, this.members[member - 1]!);
    this.nemesis.triggers.trigger('installed', this.members[member - 1]!);
    const hash = this.members[member - 1]!.driver!.machine.hash();
    this.stateMachines.installed(member, index, hash);
  }

  removalPending(id: NodeId): void {
    this.removalNotices.awaitConfirmation(id);
  }

  removed(id: NodeId): void {
    this.marks.hit('removed member ended itself');
    const member = this.members[id - 1]!;
    member.isOutsideCluster = true;
    this.endProcess(member);
  }

  logEmptied(id: NodeId): void {
    const isLeader = this.members[id - 1]!.now.role === 'leader';
    this.marks.hit(isLeader ? 'leader with an empty log' : 'follower with an empty log');
  }

  private get hasSpares(): boolean {
    return this.plan.spares !== undefined;
  }

  /** Checks that a member's configuration at `index` equals that of the other members. */
  private checkConfig(id: NodeId, index: Index, conf: ConfState): void {
    if (this.hasSpares) this.configs.checkConfAt(id, index, conf);
  }

  /** Starts the members that the new configuration of member `id` has added. */
  private configChanged(id: NodeId): void {
    if (!this.hasSpares) return;
    const { conf } = this.members[id - 1]!;
    if (conf.votersOutgoing.length > 0) this.marks.hit('joint configuration');
    for (const member of this.members) {
      const isMember = conf.voters.includes(member.id) || conf.learners.includes(member.id);
      if (isMember && member.isOutsideCluster && member.incarnations === 0)
        this.nemesis.membership.join(member);
    }
  }

  failed(id: NodeId, error: unknown): void {
    const member = this.members[id - 1]!;
    if (isInjectedDamage(member, error)) {
      // The member detected the injected damage, and stays down as an operator would leave it.
      this.marks.hit('damaged log refused');
      member.isLost = true;
      this.endProcess(member);
      return;
    }
    if (isInjectedDiskError(member, error)) {
      // An injected disk error made the member exit, as it should.
      this.marks.hit('disk failed');
      member.diskFailuresHandled = member.disk.failuresSeen;
      this.endProcess(member);
      this.nemesis.failed(member);
      return;
    }
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.report(noFailureInvariant, `n${id} fails: ${text}`);
  }

  delivered(member: NodeId, message: PeerMessage): void {
    const { trace } = this;
    if (message.kind === 'raft') {
      const raftMessage = message.message;
      trace.message(TraceKind.deliver, member, raftMessage);
      this.invariants.arriving(member, raftMessage);
      if (raftMessage.type === 'timeoutNow')
        this.nemesis.triggers.trigger('leaving', this.members[raftMessage.from - 1]!);
    } else if (message.kind === 'snapshotChunk') {
      const isLast = message.offset + message.data.length === message.totalBytes;
      this.nemesis.triggers.chunkReceived(this.members[member - 1]!, message.from, isLast);
      trace.record(
        TraceKind.chunk,
        member,
        message.from,
        message.snapshot.index,
        message.offset,
        message.data.length,
      );
    } else {
      trace.note(TraceKind.chunk, member);
      if (message.kind === 'snapshotAck') this.invariants.snapshotAckReceived(message);
    }
  }

  // Implementation of NetworkObserver

  sent(from: NodeId, message: PeerMessage): void {
    if (message.kind === 'raft') this.invariants.sent(from, message.message);
    if (message.kind !== 'snapshotChunk') return;
    this.invariants.snapshotSent(message);
    if (message.offset === 0) this.checkConfig(from, message.snapshot.index, message.snapshot.conf);
  }

  reached(message: PeerMessage, sentUs: number): void {
    if (message.kind === 'raft') this.journal?.add(message.message, sentUs, this.scheduler.nowUs);
  }

  dropped(message: PeerMessage, reason: DropReason): void {
    if (reason === 'lost') this.marks.hit('message lost');
    if (message.kind !== 'raft') return;
    this.journal?.add(message.message, this.scheduler.nowUs, undefined);
    this.trace.message(TraceKind.drop, message.message.to, message.message);
  }

  doubled(): void {
    this.marks.hit('message doubled');
  }

  respondedToStranger(): void {
    this.marks.hit('stranger answered');
  }

  overtook(): void {
    this.marks.hit('message overtaken');
  }

  private countElection(member: SimMember): void {
    const { member: previous = member, term = 0 } = this.newestLeader ?? {};
    this.marks.hit('leader elected');
    if (previous !== member) {
      this.marks.hit('leader replaced');
      if (previous.isUp && previous.now.role === 'leader') this.marks.hit('two leaders at a time');
    }
    if (member.now.term > term) this.newestLeader = { member, term: member.now.term };
  }

  start(member: SimMember): void {
    this.stateMachines.restarted(member.id);
    if (member.incarnations > 0) this.marks.hit('member restarted');
    this.trace.record(TraceKind.restart, member.id);
    member.start();
    if (!member.isUp) return;
    if (member.incarnations > 1 && (member.log?.snapshot()?.index ?? 0) > 0) {
      this.marks.hit('restart from a snapshot');
    }
    this.checkConfig(member.id, member.now.appliedIndex, member.conf);
    this.after(member.id);
  }

  stop(member: SimMember, mode: 'crash' | 'kill'): void {
    const { trace, marks } = this;
    trace.record(TraceKind.crash, member.id, mode === 'kill' ? 1 : 0);
    if (member.now.role === 'leader') marks.hit('leader crashed');
    if (member.log !== undefined && member.log.lastIndex() > member.stableIndex) {
      marks.hit('unsynced writes at a crash');
    }
    if ((member.log?.snapshot()?.index ?? 0) > 0) marks.hit('snapshot taken');
    if (mode === 'crash') member.crash();
    else member.kill();
    this.hooks.memberDown?.(member.id);
  }

  private endProcess(member: SimMember): void {
    if (member.isUp) this.stop(member, 'kill');
  }
}
