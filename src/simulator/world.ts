/**
 * A simulated cluster: members on simulated devices, their network, and the invariants. It runs the
 * events that the plan, nemesis and clients schedule, and passes each member's changes to the
 * invariants. The first violation ends the run, since later ones are only its consequences.
 */
import type { Applied, KvEvent } from '../reference/kv';
import type { ConfState, Entry, Index, NodeId } from '../reference/raft/types';
import type { SnapshotMetadata, Term } from '../reference/raft/types';
import type { LogWork } from '../reference/storage/logStore';
import type { PeerMessage } from '../reference/transport/transport';
import { RemovalNotices } from './cluster/removalNotices';
import { Hunter } from './nemesis/hunter';
import { LeaderMarks } from './nemesis/leaderMarks';
import { isInjectedDamage, isInjectedDiskError } from './cluster/memberFailures';
import { noFailureInvariant } from './cluster/memberFailures';
import { ConfigAgreement, MemberRecords } from './invariants/membership';
import { ExactlyOnce } from './invariants/logs';
import { HeldLog } from './invariants/snapshots';
import { StateMachineSafety } from './invariants/stateMachineSafety';
import { WatchDelivery } from './invariants/watchDelivery';
import type { FreshReads } from './invariants/reads';
import type { Report } from './invariants/invariant';
import type { RestartView } from './invariants/durableState';
import { InvariantSet } from './invariants/invariantSet';
import { Marks } from './nemesis/marks';
import type { MessageJournal } from './trace/messageJournal';
import { leaderOf } from './cluster/leaderOf';
import { Nemesis } from './nemesis/nemesis';
import type { SimFault } from './plan/faults';
import type { SimPlan, SimOperation } from './plan/plan';
import { newMembers } from './cluster/newMembers';
import { drawsSharedWork } from './cluster/sharedWork';
import { Streams } from './plan/prng';
import { Scheduler } from './devices/scheduler';
import { coreMessage, type MemberObserver, type SimMember } from './cluster/simMember';
import { SimNetwork, type DropReason, type NetworkObserver } from './devices/simNetwork';
import { ProcessEvent } from './devices/simRuntime';
import { showSync, showWrite } from './trace/showWrite';
import { SimTrace, TraceKind } from './trace/trace';

/** A violated invariant or history rule, with the details that show the violation. */
export interface SimViolation {
  readonly invariant: string;
  readonly sentence: string;
  readonly details: string;
  readonly timeMs: number;
  readonly event: number;
}

export interface WorldParts {
  readonly plan: SimPlan;
  readonly recordFault: (fault: SimFault, phase: 'injected' | 'healed', targets: NodeId[]) => void;
  /** Called when a member goes down. */
  readonly memberDown: (member: NodeId) => void;
  /** Sends an unplanned client operation at once. */
  readonly ask: (operation: SimOperation) => void;
  /** Called for each entry that any member applies. */
  readonly applied?: (entry: Entry, outcome: Applied | undefined) => void;
  /** Whether members share the results of applying entries. By default the seed decides. */
  readonly sharesWork?: boolean | undefined;
}

const roleNames = ['follower', 'preCandidate', 'candidate', 'leader'] as const;

export class SimWorld implements MemberObserver, NetworkObserver {
  readonly scheduler = new Scheduler();
  readonly trace: SimTrace;
  readonly marks = new Marks();
  readonly network: SimNetwork;
  readonly streams: Streams;
  readonly members: readonly SimMember[];
  readonly nemesis: Nemesis;
  violation: SimViolation | undefined;

  private readonly removalNotices: RemovalNotices;
  private readonly hunter: Hunter;
  readonly watches: WatchDelivery;
  private readonly stateMachines: StateMachineSafety;
  private readonly exactlyOnce: ExactlyOnce;
  private readonly configs: ConfigAgreement;
  private readonly memberRecords: MemberRecords;
  private readonly heldLog: HeldLog;
  private readonly invariants: InvariantSet;
  /** Whether the current event wrote or synced the log, which may trigger a fault. */
  private touchedDisk = false;
  /** The `ProcessEvent` that is being handled. */
  private eventKind = 0;
  private readonly leaderMarks: LeaderMarks;

  constructor(
    private readonly parts: WorldParts,
    recordsMax?: number,
    private readonly journal?: MessageJournal,
  ) {
    const { plan } = parts;
    const { network } = plan.options;
    this.trace = new SimTrace(this.scheduler, recordsMax);
    this.streams = new Streams(plan.seed);
    const { sharesWork = drawsSharedWork(this.streams) } = parts;
    const memberCount = plan.members + (plan.spares ?? 0);
    const random = this.streams.get('network');
    this.network = new SimNetwork(memberCount, network, this.scheduler, random, this, !sharesWork);
    this.members = newMembers(plan, this, this, sharesWork);
    const report: Report = (invariant, details) => this.report(invariant, details);
    this.stateMachines = new StateMachineSafety(report);
    this.exactlyOnce = new ExactlyOnce(report);
    this.configs = new ConfigAgreement(report);
    this.memberRecords = new MemberRecords(report);
    const { snapshotHoldBytes = Infinity } = plan.options.member;
    this.heldLog = new HeldLog(report, snapshotHoldBytes, (id) => {
      return this.members[id - 1]!.log!.firstIndex();
    });
    this.watches = new WatchDelivery(report, (revision) => this.stateMachines.changesAt(revision));
    this.invariants = new InvariantSet(plan, this, report);
    this.leaderMarks = new LeaderMarks(this.marks, this.members);
    const roundTripUs = 2 * network.delayUsMax + plan.options.disk.syncUsMax;
    this.hunter = new Hunter({
      scheduler: this.scheduler,
      marks: this.marks,
      members: this.members,
      responseUs: Math.round(roundTripUs / 2),
      injectFault: (target, fault) => this.nemesis.injectTriggered(target, fault),
      interrupt: (target, fault) => this.nemesis.interrupt(target, fault),
    });
    this.removalNotices = new RemovalNotices({
      scheduler: this.scheduler,
      network: this.network,
      members: this.members,
      removed: (member) => this.removed(member),
    });
    this.nemesis = new Nemesis({
      scheduler: this.scheduler,
      network: this.network,
      trace: this.trace,
      marks: this.marks,
      members: this.members,
      initialMemberCount: plan.members,
      recordFault: parts.recordFault,
      start: (member) => this.start(member),
      stop: (member, mode) => this.stop(member, mode),
      setTrigger: (fault, active) => this.hunter.setArmed(fault, active),
      ask: parts.ask,
    });
  }

  /** Starts all members and schedules the faults. */
  begin(): void {
    for (const member of this.members) if (member.canStart) this.start(member);
    this.nemesis.plan(this.parts.plan.faults);
  }

  /** Runs events until `untilMs`, a violation, or a total of `eventsMax` events. */
  run(untilMs: number, eventsMax = Infinity): void {
    const untilUs = untilMs * 1000;
    const { scheduler } = this;
    while (this.violation === undefined && scheduler.step(untilUs)) {
      if (scheduler.events >= eventsMax) return;
    }
  }

  /** Returns every change to the store since its first revision. */
  changes(): KvEvent[] {
    return this.stateMachines.changes();
  }

  get freshReads(): FreshReads {
    return this.invariants.freshReads;
  }

  get leader(): SimMember | undefined {
    return leaderOf(this.members);
  }

  report(invariant: { readonly name: string; readonly sentence: string }, details: string): void {
    if (this.violation !== undefined) return;
    this.violation = {
      invariant: invariant.name,
      sentence: invariant.sentence,
      details,
      timeMs: this.scheduler.nowUs / 1000,
      event: this.scheduler.events,
    };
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
      if (this.touchedDisk) this.hunter.observe(member);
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
    if (now.role === 'leader' && before?.role !== 'leader') this.leaderMarks.elected(member);
    this.hunter.observe(member);
    member.markChecked();
  }

  threw(member: NodeId, error: unknown): void {
    this.failed(member, error);
  }

  appending(member: NodeId, work: LogWork, previousTerm: Term | undefined): void {
    this.touchedDisk = true;
    for (const rule of this.invariants.onAppend) rule.onAppend!(member, work, previousTerm);
    const firstEntry = work.entries?.[0];
    const log = this.members[member - 1]!.log;
    showWrite(this.trace, member, work, log?.hardState);
    if (firstEntry !== undefined && log !== undefined && firstEntry.index <= log.lastIndex()) {
      this.marks.hit('conflicting tail replaced');
    }
  }

  synced(member: NodeId): void {
    this.trace.note(TraceKind.sync, member);
    showSync(this.trace, this.members[member - 1]!);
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
    this.parts.applied?.(entry, outcome);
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
    this.hunter.installed(this.members[member - 1]!);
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
    return this.parts.plan.spares !== undefined;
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
        this.nemesis.join(member);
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
    const raftMessage = coreMessage(message);
    if (raftMessage !== undefined) {
      trace.message(TraceKind.deliver, member, raftMessage);
      this.invariants.arriving(member, raftMessage);
      if (raftMessage.type === 'timeoutNow') this.hunter.timeoutNowReceived(raftMessage.from);
    } else if (message.kind === 'snapshotChunk') {
      const isLast = message.offset + message.data.length === message.totalBytes;
      this.hunter.chunkReceived(this.members[member - 1]!, message.from, isLast);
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
    const raftMessage = coreMessage(message);
    if (raftMessage === undefined) {
      if (message.kind === 'snapshotChunk') {
        const { index, conf } = message.snapshot;
        this.heldLog.onChunkSent(from, message.to, index);
        this.invariants.snapshotSent(message);
        if (message.offset === 0) this.checkConfig(from, index, conf);
      }
      return;
    }
    this.invariants.sent(from, raftMessage);
  }

  reached(to: NodeId, message: PeerMessage, sentUs: number): void {
    this.journal?.add(this.scheduler.nowUs, sentUs, to, coreMessage(message), false);
  }

  dropped(_from: NodeId, to: NodeId, message: PeerMessage, reason: DropReason): void {
    if (reason === 'lost') this.marks.hit('message lost');
    const raftMessage = coreMessage(message);
    if (raftMessage === undefined) return;
    const { scheduler, trace } = this;
    this.journal?.add(scheduler.nowUs, scheduler.nowUs, to, raftMessage, true);
    trace.message(TraceKind.drop, to, raftMessage);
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

  private start(member: SimMember): void {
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

  private stop(member: SimMember, mode: 'crash' | 'kill'): void {
    const { trace, marks } = this;
    trace.record(TraceKind.crash, member.id, mode === 'kill' ? 1 : 0);
    if (member.now.role === 'leader') marks.hit('leader crashed');
    if (member.log !== undefined && member.log.lastIndex() > member.stableIndex) {
      marks.hit('unsynced writes at a crash');
    }
    if ((member.log?.snapshot()?.index ?? 0) > 0) marks.hit('snapshot taken');
    if (mode === 'crash') member.crash();
    else member.kill();
    this.parts.memberDown(member.id);
  }

  private endProcess(member: SimMember): void {
    if (member.isUp) this.stop(member, 'kill');
  }
}
