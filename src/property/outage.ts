/**
 * The fault behind the failover check: a minority is lost until the other members have served.
 * Every other fault ends by itself, so a store without replication would outlast them all.
 */

import fc from 'fast-check';

import type { BuiltInFaultDefinition } from './faultDefinition';
import { TestMistake } from './testMistake';

export interface Outage {
  readonly how: 'cut off' | 'crashed';
  readonly members: readonly number[];
}

/** The number of choices of a first member; large enough to avoid modulo bias. */
const FIRST_MEMBERS = 2 ** 10;

export const outage: BuiltInFaultDefinition<Outage> = {
  // A store that keeps its data in memory does not claim to survive a crash.
  arbitrary: ({ crash, partition }) => {
    const min = crash === true && partition === false ? FIRST_MEMBERS : 0;
    return fc.noBias(fc.integer({ min, max: (crash === true ? 2 : 1) * FIRST_MEMBERS - 1 }));
  },
  decode: (choice, count) => ({
    how: choice < FIRST_MEMBERS ? 'cut off' : 'crashed',
    members: Array.from({ length: Math.max(1, (count - 1) >> 1) }, (_, i) => (choice + i) % count),
  }),
  accepts: (argument) => {
    const { how, members } = (argument ?? {}) as Partial<Outage>;
    return (how === 'cut off' || how === 'crashed') && Array.isArray(members);
  },
  example: "{ how: 'cut off', members: [0] }",
  prepare: ({ how, members: ids }, { world, members }) => {
    const lost = members.filter(({ id }) => ids.includes(id));
    if (lost.length === 0 || 2 * lost.length >= members.length) {
      const got = `${JSON.stringify(ids)} of ${members.length}`;
      throw new TestMistake(`the failover check needs a minority of the members, got ${got}`);
    }
    const names = lost.map(({ name }) => name).join(' and ');
    const running = lost.filter(({ isUp }) => isUp);
    const side = lost.reduce((bits, { id }) => bits | (1 << id), 0);
    // A lone primary that clients could still reach would pass for a failover.
    const cut = { side, isOneWay: false, excludesClients: true };
    const isCut = how === 'cut off';
    return {
      text: `${names} ${how}, until the others have served`,
      healedText: `the outage of ${names}`,
      inject: () => (isCut ? world.partition(cut) : running.forEach((member) => member.crash())),
      heal: () => (isCut ? world.healPartition(cut) : running.forEach((member) => member.start())),
      healsItself: true,
      outage: {
        text: `${names} ${lost.length === 1 ? 'was' : 'were'} ${isCut ? 'cut off' : 'down'}`,
        survivors: members.map(({ id }) => id).filter((id) => !ids.includes(id)),
      },
    };
  },
};
