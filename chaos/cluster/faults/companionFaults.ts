/**
 * Faults of companions, the processes that members depend on, such as a database or the cluster
 * behind a proxy. Members may reject requests or even exit meanwhile, but every response must be
 * correct and complete: the worst outcome is a truncated list without an error.
 */
import type { RunningCluster } from '../targets/target';
import type { UnitAction } from '../targets/memberUnit';
import { defineFault, untilAllFollowOneLeader, type Fault } from './fault';
import { inOrder, healCompanions, startStopped } from './healing';

/** Builds a fault that applies an action in parallel to all processes that members depend on. */
function companionFault(name: string, action: UnitAction | 'cut' | 'breakConnections'): Fault {
  const inject = async (cluster: RunningCluster, members: readonly string[]): Promise<void> => {
    for (const member of members) cluster.allowExit(member);
    const companions = cluster.companions!;
    // A companion process that has crashed cannot be signalled; healing restarts it.
    const liveCompanions = companions.list().filter(({ state }) => state !== 'down');
    await Promise.all(liveCompanions.map(async (one) => companions[action](one.name)));
  };
  return defineFault({
    name,
    needs: ['companion'],
    aim: 'all',
    colour: '#7a5c3e',
    inject,
    heal: inOrder(healCompanions, startStopped),
    verifyHealed: async (cluster, members, options) => {
      await untilAllFollowOneLeader(cluster, options);
      // Members could exit during the fault, but from now on an exit counts as a crash again.
      for (const member of members) cluster.allowExit(member, false);
    },
  });
}

/** Kills the companions. Healing restarts them with their data. */
export function killCompanion(): Fault {
  return companionFault('kill companion', 'kill');
}

/** Stops the companions gracefully. */
export function stopCompanion(): Fault {
  return companionFault('stop companion', 'stop');
}

/** Pauses the companions. Requests to them hang. */
export function pauseCompanion(): Fault {
  return companionFault('pause companion', 'pause');
}

/** Drops all traffic between members and companions. Neither side is notified. */
export function cutOffCompanion(): Fault {
  return companionFault('cut off companion', 'cut');
}

/** Resets the connections between members and companions. New connections work. */
export function resetCompanion(): Fault {
  return companionFault('reset companion', 'breakConnections');
}
