/** Tests of locks and elections in which members are killed. */
import { LockService } from '../../../src/api';
import { Background } from '../background';
import type { Situation } from '../situation';
import { checkLockUsers, LockUser } from './lockUsers';

const USER_COUNT = 6;
const FAULT_COUNT = 4;
const FAULT_EVERY_MS = 2_500;

export const locksUnderKills: Situation = {
  name: 'locks-while-members-end',
  promise: 'Locks and elections have one holder at a time, even while members are killed',
  failureTitle: 'A lock or an election was not safe while members were killed',
  category: 'locks',
  trigger: 'fault',
  isSentByKubernetes: false,
  needs: ['kill', 'ownStore'],
  seconds: 15,
  run: async (stage) => {
    const { client, cluster, names, random } = stage;
    // Skip the test at once on a store that has no locks.
    await stage.retried(() => client.call(LockService.unlock, { key: Buffer.from('none') }));
    const users = Array.from({ length: USER_COUNT }, (_, i) => new LockUser(client, random, i));
    await using working = new Background(stage, { count: USER_COUNT }, (i) => users[i]!.turn());
    for (let i = 0; i < FAULT_COUNT; i += 1) {
      await stage.sleep(FAULT_EVERY_MS);
      const leader = random.chance(0.5) ? await cluster.leader() : undefined;
      await stage.restart([leader ?? random.pick(names)], 'kill');
    }
    await stage.untilHealed();
    await stage.sleep(FAULT_EVERY_MS);
    await working.stop();
    return checkLockUsers(users);
  },
};
