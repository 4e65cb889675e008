/** The faults that are on by default only for nodes that state their Raft promises. */

import fc from 'fast-check';

import { promiseEvents, type PromiseEvent } from './clusterEvents';
import type { BuiltInFaultDefinition } from './faultDefinition';
import type { MessageFault, MessageFilter } from './storeEnvironment';

export interface Blockage {
  /** A type of message, or a number n for the type that appears after n other types. */
  readonly type: string | number;
  readonly how: MessageFault;
  /** Limits the fault to messages from or to this member, modulo the number of members. */
  readonly member?: number;
}

const effects = { lost: 'lost', late: 'held back', doubled: 'repeated later' };
const messageFaults = Object.keys(effects) as MessageFault[];
/** Heartbeats, appends, votes and snapshots, with their responses. */
const MESSAGE_TYPES = 8;
const MEMBER_CHOICES = 60;

export const blocked: BuiltInFaultDefinition<Blockage> = {
  arbitrary: (settings) => {
    const allowed = messageFaults.filter((how) => how === 'late' || settings[how] === true);
    const fields = {
      // Few types are in use unless another fault causes an election.
      type: fc.oneof(fc.nat(MESSAGE_TYPES / 2 - 1), fc.nat(MESSAGE_TYPES - 1)),
      how: fc.constantFrom(...allowed),
    };
    const ofMember = { ...fields, member: fc.nat(MEMBER_CHOICES - 1) };
    return fc.noBias(fc.oneof(fc.record(fields), fc.record(ofMember))).map((one) => ({ ...one }));
  },
  accepts: (argument) => {
    const { type, how, member = 0 } = (argument ?? {}) as Blockage;
    const isType = typeof type === 'string' || Number.isInteger(type);
    return isType && messageFaults.includes(how) && Number.isInteger(member);
  },
  example: "{ type: 'append', how: 'lost', member: 1 }",
  prepare: ({ type, how, member }, { world, members, ms, onFired }) => {
    const target = member === undefined ? undefined : members[member % members.length];
    const scope = target === undefined ? '' : ` from or to ${target.name}`;
    const endMs = world.time.now + ms;
    const seen: string[] = [];
    const filter: MessageFilter = ({ from, to, label, type: name = label }) => {
      if (target !== undefined && from !== target.id && to !== target.id) return undefined;
      const isFirst = !seen.includes(name);
      if (isFirst) seen.push(name);
      if (name !== (typeof type === 'string' ? type : seen[type])) return undefined;
      if (isFirst) {
        world.log(`FAULT every "${name}"${scope} is ${effects[how]}`);
        onFired();
      }
      return { fault: how, ms: endMs - world.time.now };
    };
    return {
      text: `one type of message${scope} is ${effects[how]}`,
      inject: () => world.filters.add(filter),
      heal: () => world.filters.delete(filter),
      isAnnouncement: true,
      hasNoEffectYet: true,
    };
  },
};

export interface PromiseCrash {
  readonly type: PromiseEvent;
  /** Number of such promises that each cause a crash. Default 1. */
  readonly times?: number;
}

const CRASHES_MAX = 3;

export const crashAtPromise: BuiltInFaultDefinition<PromiseCrash> = {
  arbitrary: () => fc.noBias(fc.nat(promiseEvents.length * CRASHES_MAX - 1)),
  decode: (choice) => ({
    type: promiseEvents[choice % promiseEvents.length]!,
    times: 1 + Math.floor(choice / promiseEvents.length),
  }),
  accepts: (argument) => {
    const { type, times = 1 } = (argument ?? {}) as PromiseCrash;
    return promiseEvents.includes(type) && Number.isInteger(times);
  },
  example: "{ type: 'vote' }",
  prepare: ({ type, times = 1 }, { world, members, onFired }) => {
    let crashesLeft = times;
    const crash = (id: number): void => {
      if (crashesLeft-- <= 0) return;
      onFired();
      members[id]!.restartAfterMessage([members[id]!], 1);
      world.events.onNext(type, crash);
    };
    return {
      text: `a node will crash after its next ${type}`,
      inject: () => world.events.onNext(type, crash),
      heal: () => (crashesLeft = 0),
      healsItself: true,
      isAnnouncement: true,
      hasNoEffectYet: true,
    };
  },
};
