/**
 * Built-in faults, which target single messages, members or leaders.
 *
 * Test plans draw fault arguments as numbers, before any member exists. Each number is later
 * decoded to the readable form used in hand-written plans. Both forms are accepted.
 */

import fc from 'fast-check';

import type { BuiltInFaultDefinition, FaultContext, FaultInjection } from './faultDefinition';
import { isLeaderLoss, LeaderLosses, leaderLosses, type LeaderLoss } from './leaderLoss';
import type { FaultTarget } from './memberViews';
import { TestMistake } from './testMistake';
import { changeText, type MemberChange } from './operator';
import { outage } from './outage';
import { blocked, crashAtPromise } from './raftFaults';
import type { MessageFault } from './storeEnvironment';

const SKIPPED_MESSAGES_LIMIT = 6;
/** Range from which members or partition sides are chosen; large enough to avoid modulo bias. */
const MEMBER_CHOICES = 2 ** 10;

/** Generates numbers without bias to small values, so that all members are targeted equally. */
function natBelow(limit: number): () => fc.Arbitrary<number> {
  return () => fc.noBias(fc.nat(limit - 1));
}

function hasNumbers(argument: unknown, ...names: readonly string[]): boolean {
  return names.every((name) =>
    Number.isFinite((argument as Record<string, unknown> | null)?.[name]),
  );
}

function messageFault(fault: MessageFault, description: string): BuiltInFaultDefinition<number> {
  return {
    arbitrary: natBelow(SKIPPED_MESSAGES_LIMIT),
    accepts: Number.isInteger,
    example: '0 to target the next message',
    prepare: (nth, { world, ms, onFired }) => ({
      text: `${nth === 0 ? 'the next message' : `message ${nth + 1} from now`} is ${description}`,
      inject: () => world.armMessageFault(fault, nth, ms, onFired),
      hasNoEffectYet: true,
    }),
    needsNoMembers: true,
  };
}

function memberFault(
  prepare: (member: FaultTarget, context: FaultContext) => FaultInjection,
): BuiltInFaultDefinition<number> {
  return {
    arbitrary: natBelow(MEMBER_CHOICES),
    decode: (choice, members) => choice % members,
    accepts: Number.isInteger,
    example: '1 for member 1',
    prepare: (member, context) => prepare(memberOf(context.members, member), context),
  };
}

function memberOf(members: readonly FaultTarget[], id: number): FaultTarget {
  const member = members[id];
  if (member !== undefined) return member;
  throw new TestMistake(`a fault targets member ${id}, but ids are 0 to ${members.length - 1}`);
}

/** Decodes a number to the members on one side of a partition. Stored plans use this encoding. */
function sideOf(choice: number, members: number): readonly number[] {
  // Exclude the empty side and the full side, because neither partitions anything.
  const side = 1 + (choice % Math.max(1, 2 ** members - 2));
  return Array.from({ length: members }, (_, id) => id).filter((id) => (side >> id) & 1);
}

function partition(isOneWay: boolean): BuiltInFaultDefinition<readonly number[]> {
  return {
    arbitrary: natBelow(MEMBER_CHOICES),
    decode: sideOf,
    accepts: Array.isArray,
    example: '[0, 1] for the members on one side of the partition',
    prepare: (sideIds, { world, members }) => {
      const others = members.map(({ id }) => id).filter((id) => !sideIds.includes(id));
      const side = sideIds.reduce((bits, id) => bits | (1 << memberOf(members, id).id), 0);
      const cut = { side, isOneWay };
      const description = isOneWay ? 'cannot receive from' : 'cut off from';
      return {
        text: `${sideIds.join(' and ')} ${description} ${others.join(' and ')}`,
        inject: () => world.partition(cut),
        heal: () => world.healPartition(cut),
        hasNoEffectYet: others.length === 0,
      };
    },
  };
}

/**
 * A crash right after a message. Lost state does most damage just after a message that relied on
 * it, while no other member has a copy. Randomly timed crashes rarely hit that moment.
 */
interface CrashAfterMessage {
  /** The member whose next message triggers the crash. */
  readonly afterMessageOf: number;
  /** Whether all members crash. */
  readonly all?: boolean;
  /** Number of consecutive messages that each trigger a crash. Default 1. */
  readonly times?: number;
}

/** Kinds of crash. Stored test plans contain indexes into this list, so only append to it. */
const crashKinds = [
  'for a while',
  'alone',
  'with all others',
  'alone',
  'in a loop',
  'in a loop',
] as const;
const CRASH_LOOP_COUNT = 3;

const crash: BuiltInFaultDefinition<number | CrashAfterMessage> = {
  arbitrary: natBelow(crashKinds.length * MEMBER_CHOICES),
  decode: (choice, members) => {
    const kind = crashKinds[Math.floor(choice / MEMBER_CHOICES)];
    const member = (choice % MEMBER_CHOICES) % members;
    if (kind === 'for a while') return member;
    if (kind === 'in a loop') return { afterMessageOf: member, times: CRASH_LOOP_COUNT };
    return { afterMessageOf: member, all: kind === 'with all others' };
  },
  accepts: (argument) => Number.isInteger(argument) || hasNumbers(argument, 'afterMessageOf'),
  example: '1 for member 1, or { afterMessageOf: 1 }',
  prepare: (argument, { members }) => {
    if (typeof argument === 'number') return crashOf(memberOf(members, argument));
    const member = memberOf(members, argument.afterMessageOf);
    const { all = false, times = 1 } = argument;
    const when = times === 1 ? 'the next message' : `each of the next ${times} messages`;
    const crashing = all ? 'all' : `${member.name}`;
    return {
      text: `${crashing} will crash after ${when} of ${member.name}`,
      inject: () => member.restartAfterMessage(all ? members : [member], times),
      isAnnouncement: true,
    };
  },
};

/** Crashes a member. If another fault has already crashed it, that fault also restarts it. */
function crashOf(member: FaultTarget): FaultInjection {
  const { name, isUp } = member;
  return {
    text: isUp ? `${name} crashes` : `${name} stays down`,
    inject: () => isUp && member.crash(),
    heal: () => isUp && member.start(),
    healedText: isUp ? `${name} restarts` : 'nothing changes',
    hasNoEffectYet: !isUp,
  };
}

/** Crashes the member at its next write, since a disk usually has no unsynced data to tear. */
function tornWrite(member: FaultTarget, { world, ms, onFired }: FaultContext): FaultInjection {
  let phase: 'waiting' | 'down' | 'over' = 'waiting';
  const heal = (): void => {
    const isDown = phase === 'down';
    phase = 'over';
    if (!isDown) return;
    world.log(`healed: ${member.name} restarts`);
    member.start();
  };
  const tear = (name: string): void => {
    if (phase !== 'waiting') return;
    phase = 'down';
    world.log(`FAULT ${member.name} crashes while writing "${name}"`);
    onFired();
    member.crash(true);
    world.after(ms, heal);
  };
  return {
    text: `the next write of ${member.name} will be torn`,
    inject: () => member.afterWrite(tear),
    heal,
    healsItself: true,
    isAnnouncement: true,
    hasNoEffectYet: true,
  };
}

const jumpsMs = [-1000, -50, -10, 10, 50, 1000] as const;

interface ClockJump {
  readonly member: number;
  readonly ms: number;
}

const clockJump: BuiltInFaultDefinition<ClockJump> = {
  arbitrary: natBelow(MEMBER_CHOICES * jumpsMs.length),
  decode: (choice, members) => ({
    member: Math.floor(choice / jumpsMs.length) % members,
    ms: jumpsMs[choice % jumpsMs.length]!,
  }),
  accepts: (argument) => hasNumbers(argument, 'member', 'ms'),
  example: '{ member: 1, ms: -50 }',
  prepare: ({ member: id, ms }, { members }) => {
    const member = memberOf(members, id);
    return {
      text: `the clock of ${member.name} jumps ${Math.abs(ms)} ms ${ms < 0 ? 'back' : 'ahead'}`,
      inject: () => member.jumpClock(ms),
    };
  },
};

const leaderLoss: BuiltInFaultDefinition<readonly LeaderLoss[]> = {
  arbitrary: leaderLosses,
  accepts: (argument) => Array.isArray(argument) && argument.every(isLeaderLoss),
  example: "[{ how: 'cut off' }, { how: 'crashed', after: 2 }]",
  prepare: (losses, { world, members, ms, onFired }) => {
    const sequence = new LeaderLosses(losses, world, members, ms, onFired);
    return {
      text: `the next ${losses.length === 1 ? 'leader' : `${losses.length} leaders`} will be lost`,
      inject: () => sequence.start(),
      heal: () => sequence.end(),
      healsItself: true,
      isAnnouncement: true,
      hasNoEffectYet: true,
    };
  },
};

/** A membership change. The drawn number selects the member and whether it joins or leaves. */
const membership: BuiltInFaultDefinition<MemberChange> = {
  arbitrary: natBelow(2 * MEMBER_CHOICES),
  decode: (choice, members) => {
    const member = (choice % MEMBER_CHOICES) % members;
    return choice < MEMBER_CHOICES ? { joins: member } : { leaves: member };
  },
  accepts: (argument) => hasNumbers(argument, 'joins') || hasNumbers(argument, 'leaves'),
  example: '{ joins: 3 } or { leaves: 0 }',
  prepare: (change, { world, members }) => {
    memberOf(members, 'joins' in change ? change.joins : change.leaves);
    return {
      text: `the operator wants to ${changeText(change)}`,
      inject: () => world.reconfigure(change),
    };
  },
};

/** The built-in faults. Their doc comments appear in docs/reference/checks.md. */
export const builtInFaults = {
  /** Drops one message. */
  lost: messageFault('lost', 'lost'),
  /**
   * Delivers one message twice.
   *
   * Messages that `hop` awaits or that a client sent are exempt.
   */
  doubled: messageFault('doubled', 'sent twice'),
  /** Delays one message. */
  late: messageFault('late', 'delayed'),
  /**
   * Cuts some members off from the others.
   *
   * On ordered links their messages wait instead of being dropped.
   */
  partition: partition(false),
  /** Blocks only the incoming messages of some members. */
  oneWayPartition: partition(true),
  /** Restarts a member with only its synced data. */
  crash,
  /** Crashes a member during a disk write; each unsynced value is kept, lost or truncated. */
  tornWrites: memberFault(tornWrite),
  /** Pauses a member. */
  pause: memberFault((member, { ms }) => ({
    text: `${member.name} is paused for ${ms} ms`,
    inject: () => member.pause(ms),
  })),
  /**
   * Runs a member's clock at half speed.
   *
   * Turn it off for a store whose leases assume bounded clock drift.
   */
  slowClock: memberFault((member) => ({
    text: `the clock of ${member.name} runs at half speed`,
    inject: () => member.setClockRate(0.5),
    heal: () => member.setClockRate(1),
    healedText: `the clock of ${member.name} runs at full speed`,
  })),
  /** Shifts a member's wall clock, but not its timers. */
  clockJump,
  /**
   * Partitions, crashes or pauses up to four successive leaders.
   *
   * It uses those of the three faults that are turned on. If none is, it cuts the leader off.
   */
  leaderLoss,
  /**
   * Cuts off or crashes a minority until the others have served.
   *
   * The failover check turns it on. It crashes members only if `crash` is on.
   */
  outage,
  /** Adds or removes a voter. */
  membership,
  /**
   * Drops, holds back or later repeats every message of one type.
   *
   * It drops only if `lost` is on, and repeats only if `doubled` is on.
   */
  blocked,
  /** Restarts a node right after a campaign, a vote, a new acknowledgement or a commit. */
  crashAtPromise,
} as const satisfies Readonly<Record<string, BuiltInFaultDefinition>>;
