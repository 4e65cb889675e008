/**
 * Faults as data. Each fault includes its own end, so removing one never leaves another half done.
 * Targets such as 'leader' are resolved on injection, so they stay meaningful after shrinking.
 */
import { counted } from '../../base/helpers/words';
import { allNamesOf } from '../../reference/bytes/allNamesOf';

/**
 * The member that a fault affects: an id (from 1), or a role at injection time. `next` is the id
 * after the leader's: the member that stays connected if the leader keeps only one link.
 */
export type FaultTarget = number | 'leader' | 'follower' | 'next';

interface TimedFault<Kind extends string> {
  readonly kind: Kind;
  readonly atMs: number;
}

interface TargetedFault<Kind extends string> extends TimedFault<Kind> {
  readonly target: FaultTarget;
}

/** The machine loses power. */
export interface CrashFault extends TargetedFault<'crash'> {
  /** Time until the member restarts. Unsynced writes are lost or torn. */
  readonly downMs: number;
}

/** The process is killed (SIGKILL); written data survives in the operating system's cache. */
export interface KillFault extends TargetedFault<'kill'> {
  readonly downMs: number;
}

/** All members lose power at once; only synced data survives. */
export interface PowerLossFault extends TimedFault<'powerLoss'> {
  readonly downMs: number;
}

/** The process is paused while its clock keeps running (SIGSTOP). */
export interface PauseFault extends TargetedFault<'pause'> {
  readonly forMs: number;
}

/**
 * `split`: no messages pass between the group and the rest. `outbound`: none from the group.
 * `inbound`: none to the group. `bridge`: two halves connected only by the group's first member.
 * `ring`: each member reaches a different majority.
 */
export type PartitionShape = 'split' | 'outbound' | 'inbound' | 'bridge' | 'ring';

export interface PartitionFault extends TimedFault<'partition'> {
  readonly shape: PartitionShape;
  readonly group: readonly FaultTarget[];
  readonly forMs: number;
}

/** Messages from the target, to it, or both are held, and all arrive when the fault ends. */
export interface HoldFault extends TargetedFault<'hold'> {
  readonly direction: 'from' | 'to' | 'both';
  readonly forMs: number;
}

/** Every link loses and duplicates this extra percentage of its messages. */
export interface DisturbFault extends TimedFault<'disturb'> {
  readonly lossPercent: number;
  readonly duplicatePercent: number;
  readonly forMs: number;
}

/** Messages to the target take `delayMs` longer. */
export interface LatencyFault extends TargetedFault<'latency'> {
  readonly delayMs: number;
  readonly forMs: number;
}

/** Syncs of the target's disk take longer. */
export interface SlowDiskFault extends TargetedFault<'slowDisk'> {
  readonly syncMs: number;
  readonly forMs: number;
}

/**
 * A fault that is triggered by a rare state (`moment`) instead of a fixed time. It waits from
 * `atMs`, for up to `forMs`, and then affects the first member in that state once, for `downMs`.
 */
export interface HuntFault extends TimedFault<'hunt'> {
  readonly moment: HuntMoment;
  /**
   * `crash`: the member loses power. `isolate`: it is partitioned. `secede`: it and all added
   * members are partitioned from the initial members. `handOver`: it is asked to transfer
   * leadership. `change`: it is asked for a membership change.
   */
  readonly action: 'crash' | 'isolate' | 'secede' | 'handOver' | 'change';
  /**
   * How many other members stay connected to the target; messages to the rest are lost. For
   * `secede`: how many triggers to skip. For `handOver`: the transferee is `reach + 1` ids further.
   */
  readonly reach: number;
  readonly downMs: number;
  readonly forMs: number;
}

/**
 * - `elected`: a leader has just won.
 * - `appended`: a leader has synced an entry of its own term that at most one other member has.
 * - `oldTail`: a majority has an uncommitted old-term entry but none of the leader's (figure 8).
 * - `unsynced`: any member has written something that is not synced yet.
 * - `changing`: a leader has just applied a membership change, joint or not.
 * - `committed`: a leader has just committed an entry, and no other member knows yet.
 * - `torn`: any member has written a new term and entries, and synced neither.
 * - `proposed`: a leader has a membership change that is synced but not committed.
 * - `leaving`: a leader's TimeoutNow has just reached the transferee.
 * - `installing`: any member has just received a whole snapshot. `delivered`: its sender.
 * - `installed`: any member has just replaced its log with a snapshot that is not synced yet.
 */
export type HuntMoment =
  | 'elected'
  | 'appended'
  | 'oldTail'
  | 'unsynced'
  | 'changing'
  | 'committed'
  | 'torn'
  | 'proposed'
  | 'leaving'
  | 'installing'
  | 'delivered'
  | 'installed';

/**
 * Sends client requests when a member enters the state `moment`, within `forMs` of `atMs`: one
 * write to that member, then repeated reads from every member, including deposed leaders.
 */
export interface AskFault extends TimedFault<'ask'> {
  readonly moment: HuntMoment;
  readonly key: number;
  /** How many more times every member is read after the first time. */
  readonly rounds: number;
  readonly everyMs: number;
  readonly forMs: number;
}

/**
 * The next disk operation of the given type fails once with EIO. The target exits, because the
 * contents of its disk are now unknown, and restarts after `downMs`.
 */
export interface DiskErrorFault extends TargetedFault<'diskError'> {
  readonly operation: 'append' | 'sync' | 'create' | 'rename' | 'remove';
  readonly downMs: number;
}

/** The target's disk has only `freeBytes` left (then ENOSPC) until the fault ends. */
export interface DiskFullFault extends TargetedFault<'diskFull'> {
  readonly freeBytes: number;
  readonly forMs: number;
}

/**
 * The target loses power, and a synced part of its log is damaged: `flip` changes a bit,
 * `misdirect` overwrites a block. It must reject that log and stay down. Only a minority is ever
 * damaged, so the others can always continue, and any failure is a bug.
 */
export interface DamageFault extends TargetedFault<'damage'> {
  readonly how: 'flip' | 'misdirect';
  /** Position of the damage, as a fraction of the log bytes that are known to be synced. */
  readonly place: number;
  readonly downMs: number;
}

/**
 * The target's monotonic clock runs `ratePercent` fast or slow, and its wall clock jumps by
 * `jumpMs` (back and forth every `strobeMs`). No decision may depend on the wall clock.
 */
export interface ClockFault extends TargetedFault<'clock'> {
  readonly ratePercent: number;
  readonly jumpMs: number;
  /** Interval between wall clock jumps; 0 for a single jump. */
  readonly strobeMs: number;
  readonly forMs: number;
}

/**
 * Holds the next `count` messages of one type to the target until the fault ends. With `copy`, they
 * are delivered normally and again at the end, as late duplicates.
 */
export interface CatchFault extends TargetedFault<'catch'> {
  readonly message:
    | 'append'
    | 'appendResponse'
    | 'vote'
    | 'voteResponse'
    | 'heartbeat'
    | 'snapshot'
    | 'timeoutNow';
  readonly count: number;
  /** If true, the messages are duplicated instead of delayed. Default false. */
  readonly copy?: boolean;
  readonly forMs: number;
}

/** The leader is asked to transfer leadership to the target. */
export interface TransferFault extends TargetedFault<'transfer'> {
  /** The member that receives the request, and forwards it to the leader. Default: the leader. */
  readonly asked?: FaultTarget;
  /** If true, the member retries until the request times out, as it does for `MoveLeader`. */
  readonly retries?: boolean;
  /** How long the fault lasts; no other leadership transfer is requested meanwhile. */
  readonly forMs: number;
}

/**
 * Requests a membership change. `add` and `addLearner` add the next spare member, `promote`
 * promotes a learner, `remove` removes the target, `replace` swaps it for a spare member, and
 * `demote` makes it a learner.
 */
export interface MembershipFault extends TimedFault<'membership'> {
  readonly change: 'add' | 'addLearner' | 'promote' | 'remove' | 'replace' | 'demote';
  readonly target: FaultTarget;
  /** The member that receives the request. */
  readonly asked: FaultTarget;
  /** How long the fault lasts; no other membership change is requested meanwhile. */
  readonly forMs: number;
}

/** A member loses power while it is receiving a snapshot. */
export interface InterruptFault extends TimedFault<'interrupt'> {
  /** Number of chunks that the member receives before it loses power. */
  readonly chunks: number;
  readonly downMs: number;
  readonly forMs: number;
}

export type SimFault =
  | CrashFault
  | KillFault
  | PowerLossFault
  | PauseFault
  | PartitionFault
  | HoldFault
  | DisturbFault
  | LatencyFault
  | SlowDiskFault
  | HuntFault
  | AskFault
  | DiskErrorFault
  | DiskFullFault
  | DamageFault
  | ClockFault
  | CatchFault
  | TransferFault
  | MembershipFault
  | InterruptFault;

export type SimFaultKind = SimFault['kind'];

export const faultKinds = allNamesOf<SimFaultKind>()([
  'crash',
  'kill',
  'powerLoss',
  'pause',
  'partition',
  'hold',
  'disturb',
  'slowDisk',
  'hunt',
  'diskError',
  'diskFull',
  'damage',
  'clock',
  'catch',
  'transfer',
  'interrupt',
  'membership',
  'ask',
  'latency',
]);

/** Returns how long the effect of a fault lasts, in milliseconds. */
export function durationOf(fault: SimFault): number {
  return 'downMs' in fault ? fault.downMs : fault.forMs;
}

/** Describes a fault in one line, for reports and failure output. */
export function describeFault(fault: SimFault): string {
  const at = `${fault.atMs} ms`;
  const duration = `for ${durationOf(fault)} ms`;
  const target = 'target' in fault ? name(fault.target) : '';
  switch (fault.kind) {
    case 'crash':
    case 'kill':
      return `${at}: ${fault.kind} ${target} ${duration}`;
    case 'powerLoss':
      return `${at}: power loss of all members ${duration}`;
    case 'pause':
      return `${at}: pause ${target} ${duration}`;
    case 'partition':
      return `${at}: partition ${fault.shape} of {${fault.group.map(name).join(', ')}} ${duration}`;
    case 'hold':
      return `${at}: hold messages ${fault.direction} ${target} ${duration}`;
    case 'disturb':
      return (
        `${at}: lose ${fault.lossPercent}% and duplicate ${fault.duplicatePercent}% of messages ` +
        duration
      );
    case 'latency':
      return `${at}: messages to ${target} take ${fault.delayMs} ms longer ${duration}`;
    case 'slowDisk':
      return `${at}: syncs of ${target} take ${fault.syncMs} ms ${duration}`;
    case 'diskError':
      return `${at}: ${fault.operation} fails on ${target}, down ${fault.downMs} ms`;
    case 'diskFull':
      return `${at}: the disk of ${target} has only ${fault.freeBytes} bytes free ${duration}`;
    case 'damage':
      return `${at}: damage log of ${target} (${fault.how}), down ${fault.downMs} ms`;
    case 'clock':
      return (
        `${at}: clock of ${target} ${fault.ratePercent}% off, wall clock jumps ` +
        `${fault.jumpMs} ms${fault.strobeMs > 0 ? ` each ${fault.strobeMs} ms` : ''} ${duration}`
      );
    case 'catch':
      return (
        `${at}: ${fault.copy === true ? 'repeat' : 'hold'} ${fault.count} ${fault.message} ` +
        `to ${target} ${fault.copy === true ? 'after' : 'for'} ${fault.forMs} ms`
      );
    case 'transfer':
      return `${at}: ${describeTransfer(fault)}`;
    case 'membership':
      return `${at}: ${fault.change} (${target}), requested from ${name(fault.asked)}`;
    case 'interrupt':
      return `from ${at}: crash a member after ${counted(fault.chunks, 'snapshot chunk')}`;
    case 'hunt':
      return `from ${at}: ${describeTriggered(fault)}`;
    case 'ask':
      return (
        `from ${at}: in state '${fault.moment}', write k${fault.key}, read it on all members, ` +
        `then ${counted(fault.rounds, 'more time')}, every ${fault.everyMs} ms`
      );
  }
}

function describeTransfer({ target, asked, retries }: TransferFault): string {
  const via = asked === undefined ? '' : `, requested from ${name(asked)}`;
  return `transfer leadership to ${name(target)}${via}${retries === true ? ', with retries' : ''}`;
}

function describeTriggered({ action, moment, reach, downMs }: HuntFault): string {
  const member = `a member in state '${moment}'`;
  if (action === 'change') return `request a membership change from ${member}`;
  if (action === 'handOver') return `transfer leadership from ${member} to id +${reach + 1}`;
  const detail = action === 'secede' ? `after ${reach} skips` : `links kept: ${reach}`;
  return `${action} ${member}, ${detail}, for ${downMs} ms`;
}

function name(target: FaultTarget): string {
  if (target === 'next') return 'the member after the leader';
  return typeof target === 'number' ? `n${target}` : `the ${target}`;
}
