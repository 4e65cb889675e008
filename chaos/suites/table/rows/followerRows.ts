/** Rows of the members that do not lead. Every other row talks only to the leader. */
import { controlled } from './keyRows';
import { allWith, type RowDefinition } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { Watcher } from '../watcher';

/** A follower that is only sometimes behind must fail its row in every table. */
const ROUNDS = 10;

function atEachFollower(
  run: (leader: RowContext, follower: RowContext) => Promise<void>,
): RowDefinition['run'] {
  return async (ctx) => {
    for (const follower of await ctx.followers()) await run(ctx, follower);
  };
}

export const followerRows = allWith(
  { ...controlled, needsFollowers: true, isConcurrent: true },
  {
    'a follower reads the latest write': {
      source: 'guarantees: linearizability',
      run: atEachFollower(async (leader, follower) => {
        for (let round = 0; round < ROUNDS; round++) {
          await leader.write(`a=${round}`);
          await follower.get('a');
        }
      }),
    },
    'a follower accepts writes': {
      source: 'guarantees: linearizability',
      run: atEachFollower(async (leader, follower) => {
        await leader.write('a=1');
        follower.isSettingUp = false;
        await follower.write('a=2 b=2');
        await follower.remove('b');
        await leader.contentsOf('a', 'b');
      }),
    },
    'a follower sends the events of writes at the leader': {
      source: 'guarantees: watch APIs',
      run: atEachFollower(async (leader, follower) => {
        using watcher = new Watcher(follower);
        await watcher.createAfter(await leader.write('a=1'));
        await leader.remove('a');
        await leader.write('a=2 a=3');
        await watcher.complete();
      }),
    },
  },
);
