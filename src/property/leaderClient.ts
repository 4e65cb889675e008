/** A client that finds the leader as real clients do: it tries one member after another. */

import type { Member } from './members';
import { isRefused, Refused, withoutStack } from './methods';
import type { StoreEnvironment } from './storeEnvironment';

/** Sends requests to whichever member considers itself the leader. */
export interface LeaderClient<T> {
  /**
   * Runs `run` on the leader. Until the operation times out, the next member is tried if one is
   * down or not the leader, or if `run` throws `Refused`. Other errors are not retried, because
   * the request may have taken effect.
   */
  ask<R>(label: string, run: (leader: T) => R | Promise<R>): Promise<R>;
}

/** Limits the rounds through all members per operation, so that long elections stay cheap. */
const ROUNDS_MAX = 100;

export function leaderClient<T>(
  world: StoreEnvironment,
  members: readonly Member<T>[],
  isLeader: (member: T) => boolean,
): LeaderClient<T> {
  const pause = (): Promise<void> =>
    world.promise((resolve) => world.after(Math.ceil(world.timeoutMs / ROUNDS_MAX), resolve));
  const ask: LeaderClient<T>['ask'] = async (label, run) => {
    const deadline = world.time.now + world.timeoutMs;
    // Each client starts with a different member, so that a stale leader also gets requests.
    const first = world.currentClient;
    for (let tries = 1; world.time.now < deadline; tries++) {
      const member = members[(first + tries - 1) % members.length]!;
      try {
        return await member.ask(label, (value) => {
          if (!isLeader(value)) throw withoutStack(Refused, `${member.name} is not the leader`);
          world.log(`${member.name} accepts ${label} as the leader`, member.id);
          world.leaders.reportSign(member.id, 'request', true);
          return run(value);
        });
      } catch (error) {
        if (!isRefused(error)) throw error;
      }
      if (tries % members.length === 0) await pause();
    }
    throw new Refused(`no leader accepted the request in ${world.timeoutMs} ms`);
  };
  return { ask };
}
