/** Dispatches member events to the invariants, except applied entries, which `World` handles. */
import type { RaftNode } from '../../reference/raft';
import type { SimCluster } from './simCluster';
import { BoundedAppends } from '../invariants/boundedAppends';
import { BoundedLog, LogMatching, StoredLog } from '../invariants/logs';
import { BoundedSnapshots, NeededSnapshots, HeldLog } from '../invariants/snapshots';
import {
  CampaignConfig,
  ElectionSafety,
  LeaderState,
  LeaderStays,
  VoteAudit,
} from '../invariants/elections';
import {
  CommitAgreement,
  LeaderCommits,
  LeaderCompleteness,
  PromptCommit,
} from '../invariants/commits';
import { DurablePromises } from '../invariants/durablePromises';
import { DurableQuorum } from '../invariants/durableQuorum';
import { DurableState } from '../invariants/durableState';
import { FreshReads, LeaderLease, LeasePromise, ServedReads } from '../invariants/reads';
import { EntryLedger } from '../invariants/ledger';
import { Monotonic } from '../invariants/monotonic';
import { OneChange, OneProposal } from '../invariants/membership';
import { OneTransfer, TransferTarget } from '../invariants/transfers';
import { ReplicationProgress, ShortCatchUp } from '../invariants/replication';
import {
  ANY_FIELD,
  Field,
  type Invariant,
  type MemberView,
  type Report,
} from '../invariants/invariant';
import { resolveDriverOptions } from '../../reference/member/driverOptions';
import {
  messageTypes,
  type Entry,
  type Index,
  type Message,
  type MessageType,
  type NodeId,
  type Term,
} from '../../reference/raft/types';
import type { SnapshotAck, SnapshotChunk } from '../../reference/transport/transport';
import type { SimPlan } from '../plan/plan';
import type { SimMember } from './simMember';
import { ProcessEvent } from '../devices/simRuntime';
import { nextLeaderOf } from '../../reference/member/membership/successor';

/** Safety margin: the fraction of the quorum check interval left after clock drift and pauses. */
const RESPONSE_FRACTION = 0.6;
/** Safety margin: the fraction of an election timeout (less a tick) left after clock drift. */
const LEASE_FRACTION = 0.9;
/** Lower bound on the size of a command. Entries without a command are rare. */
const COMMAND_BYTES_MIN = 16;
/** Most bytes of log entries that are read at once. */
const READ_BYTES = 1024 * 1024;

export class InvariantSet {
  private readonly onChange: readonly Invariant[];
  private readonly onSnapshot: readonly Invariant[];
  private readonly heldLog: HeldLog;
  /** Cache of the invariants to notify for each set of changed fields; usually only a few. */
  private readonly observers = new Array<readonly Invariant[] | undefined>(ANY_FIELD + 1);
  readonly onAppend: readonly Invariant[];
  readonly onSync: readonly Invariant[];
  /** The invariants that observe sent and arriving messages, by message type. */
  private readonly onSend: ReadonlyMap<MessageType, readonly Invariant[]>;
  private readonly onArrival: ReadonlyMap<MessageType, readonly Invariant[]>;
  /** The invariant on linearizable reads, which the simulated clients call directly. */
  readonly freshReads: FreshReads;
  readonly durableState: DurableState;
  private readonly transferTarget: TransferTarget;

  constructor(world: SimCluster, report: Report) {
    const { plan, members, marks } = world;
    const { snapshotHoldBytes = Infinity } = plan.options.member;
    this.heldLog = new HeldLog(report, snapshotHoldBytes, (id) =>
      members[id - 1]!.log!.firstIndex(),
    );
    this.durableState = new DurableState(report);
    this.transferTarget = new TransferTarget(report, () => marks.hit('transfer target removed'));
    const ledger = new EntryLedger();
    this.freshReads = new FreshReads(report, ledger);
    const all = newInvariants(world, report, ledger);
    this.onSend = byMessage(all, (invariant, type) => {
      return invariant.sent !== undefined && (invariant.sentTypes?.includes(type) ?? true);
    });
    this.onArrival = byMessage(all, (invariant, type) => {
      return invariant.arriving !== undefined && (invariant.arrivingTypes?.includes(type) ?? true);
    });
    this.onAppend = all.filter((invariant) => 'onAppend' in invariant);
    this.onSync = all.filter((invariant) => 'synced' in invariant);
    this.onChange = all.filter((invariant) => 'changed' in invariant);
    this.onSnapshot = all.filter((one) => 'snapshotBegun' in one || 'snapshotAcknowledged' in one);
  }

  /** Called after every event of a member, even one that changed none of its `Field`s. */
  handled({ id, driver }: SimMember, kind: number): void {
    if (driver === undefined) return;
    const { node } = driver;
    const isTimer = kind === ProcessEvent.timer;
    const event = isTimer ? 'timer' : kind === ProcessEvent.turn ? 'work' : 'request';
    this.transferTarget.observe(node, event);
    if (!isTimer || node.conf.learners.length === 0) return;
    this.transferTarget.checkSuccessor(id, node.conf, nextLeaderOf(node));
  }

  /** Notifies the invariants that a member has changed these `Field` bits. */
  changed(member: MemberView, fields: number): void {
    const observers = (this.observers[fields] ??= this.onChange.filter(
      ({ observedFieldBits = ANY_FIELD }) => ((observedFieldBits | Field.start) & fields) !== 0,
    ));
    for (const invariant of observers) invariant.changed!(member);
  }

  sent(member: NodeId, message: Message): void {
    for (const invariant of this.onSend.get(message.type)!) invariant.sent!(member, message);
  }

  arriving(member: NodeId, message: Message): void {
    for (const invariant of this.onArrival.get(message.type)!) invariant.arriving!(member, message);
  }

  /** Called when a snapshot chunk is sent. */
  snapshotSent({ from, to, snapshot, offset }: SnapshotChunk): void {
    this.heldLog.onChunkSent(from, to, snapshot.index);
    if (offset > 0) return;
    for (const invariant of this.onSnapshot) invariant.snapshotBegun?.(from, to, snapshot.index);
  }

  /** Called when a member acknowledges a snapshot chunk. */
  snapshotAckReceived({ from, to, index, term, done }: SnapshotAck): void {
    if (!done) return;
    for (const invariant of this.onSnapshot)
      invariant.snapshotAcknowledged?.(to, from, index, term);
  }
}

function byMessage(
  all: readonly Invariant[],
  observes: (invariant: Invariant, type: MessageType) => boolean,
): ReadonlyMap<MessageType, readonly Invariant[]> {
  return new Map(
    messageTypes.map((type) => [type, all.filter((invariant) => observes(invariant, type))]),
  );
}

function newInvariants(
  { plan, members, scheduler }: SimCluster,
  report: Report,
  ledger: EntryLedger,
): readonly Invariant[] {
  const { snapshotEntries = Infinity } = plan.options.member;
  const options = resolveDriverOptions({ ...plan.options.member, id: 1 });
  const { electionTicks, tickMs } = options;
  const { transactionMs = 0 } = plan.options.disk;
  const memberOf = (id: NodeId): SimMember => members[id - 1]!;
  const logOf = (id: NodeId) => memberOf(id).log!;
  const nodeOf = (id: NodeId): RaftNode => memberOf(id).driver!.node;
  const requestedChanges = plan.faults.filter(
    (fault) => fault.kind === 'membership' && ['replace', 'demote'].includes(fault.change),
  );
  const voteAudit = new VoteAudit(report);
  const durableQuorum = new DurableQuorum(report, members.length);
  const nowMs = (): number => scheduler.nowUs / 1000;
  const leaseMs = LEASE_FRACTION * (electionTicks - 1) * tickMs;
  return [
    ...(options.leaseReads
      ? [new LeasePromise(report, leaseMs, nowMs, (id) => nodeOf(id).term)]
      : []),
    new ElectionSafety(report, (id, term) => voteAudit.votersFor(id, term)),
    voteAudit,
    new LogMatching(report, ledger),
    new LeaderCompleteness(report, ledger),
    new CommitAgreement(report, ledger),
    new LeaderCommits(report),
    new PromptCommit(report, (id) => nodeOf(id).progress),
    new LeaderStays(report, RESPONSE_FRACTION * electionTicks * tickMs, nowMs),
    durableQuorum,
    new ReplicationProgress(report, nodeOf, (id) => durableQuorum.stableIndex(id)),
    new BoundedLog(
      report,
      { snapshotEntries, catchUpEntries: catchUpEntriesOf(plan), transactionMs, tickMs },
      (id) => ({
        entries: logOf(id).lastIndex() - logOf(id).firstIndex() + 1,
        isSendingSnapshot: memberOf(id).driver!.isSendingSnapshot,
      }),
      nowMs,
    ),
    new BoundedSnapshots(report, (id) => memberOf(id).disk),
    new DurablePromises(report, members.length, logOf),
    new StoredLog(report, logOf),
    new OneChange(report, (id) => logViewOf(memberOf(id))),
    new CampaignConfig(report, (id, low) => entriesOf(memberOf(id), low)),
    new LeaderState(report, nodeOf),
    new LeaderLease(report, (term) => {
      const hasOlderLease = ({ driver }: SimMember): boolean =>
        driver !== undefined && driver.node.term < term && driver.node.hasLease;
      return members.filter(hasOlderLease).map(({ id }) => id);
    }),
    new ServedReads(report, (id) => memberOf(id).driver!.reads.awaitedIndex),
    new Monotonic(report),
    // The remaining invariants limit wasted work.
    new BoundedAppends(report, options),
    new ShortCatchUp(report, (id) => countTerms(memberOf(id))),
    new NeededSnapshots(report, nodeOf, nowMs),
    new OneTransfer(report, leaseMs, nowMs),
    new OneProposal(report, (id) => ledTermOf(nodeOf(id)), requestedChanges.length),
  ];
}

/** Counts the distinct terms in a member's log; equal terms are adjacent. */
function countTerms({ driver }: SimMember): number {
  if (driver === undefined) return 0;
  const { firstIndex, lastIndex } = driver.node;
  let count = 0;
  let term: Term | undefined;
  for (let index = firstIndex; index <= lastIndex; index++) {
    const entryTerm = driver.node.termAt(index);
    if (entryTerm !== term) count++;
    term = entryTerm;
  }
  return count;
}

/** Returns how many entries may be retained before a snapshot, by the count and byte limits. */
function catchUpEntriesOf({ options }: SimPlan): number {
  const { catchUpEntries = Infinity, catchUpBytes = Infinity } = options.member;
  return Math.min(catchUpEntries, Math.ceil(catchUpBytes / COMMAND_BYTES_MIN));
}

function logViewOf(member: SimMember) {
  const { node, machine } = member.driver!;
  return {
    leads: ledTermOf(node),
    appliedIndex: machine.appliedIndex,
    entriesFrom: (low: Index) => entriesOf(member, low),
  };
}

/** Returns the log entries on disk from `low` on, except those that Raft has since replaced. */
function entriesOf(member: SimMember, low: Index): readonly Entry[] {
  const log = member.log!;
  const first = Math.max(low, log.firstIndex());
  const written = log.entries(first, log.lastIndex() + 1, READ_BYTES) ?? [];
  return written.filter(({ index, term }) => member.termAt(index) === term);
}

function ledTermOf(node: RaftNode): Term | undefined {
  return node.role === 'leader' ? node.term : undefined;
}
