/**
 * Process faults, and what each one tests:
 * - kill: acknowledged writes must have reached at least the kernel's page cache;
 * - stop: a graceful shutdown must lose nothing and must transfer leadership;
 * - restart: a member that comes back at once must cope with its own stale connections;
 * - pause: a leader that is deposed while paused must not serve stale data when it resumes.
 */
import { each, faultsIn, forEachMember, type Aim, type Fault } from './fault';
import { resumePaused, startStopped } from './healing';

function signalFault(action: 'kill' | 'stop' | 'pause', aim: Aim, colour: string): Fault {
  const inject = each((cluster, name) => cluster[action](name));
  const heal = action === 'pause' ? resumePaused : startStopped;
  return faultsIn(colour)(action, aim, { needs: [action], inject, heal });
}

/** Kills the members with SIGKILL. Healing restarts them with their data. */
export function kill(aim: Aim = 'random'): Fault {
  return signalFault('kill', aim, '#d1495b');
}

/** Stops the members gracefully. Healing restarts them with their data. */
export function stop(aim: Aim = 'random'): Fault {
  return signalFault('stop', aim, '#c77d2e');
}

/** Kills the members and immediately restarts them. */
export function restart(aim: Aim = 'random'): Fault {
  return faultsIn('#b5651d')('restart', aim, {
    needs: ['kill'],
    inject: async (cluster, members) => {
      await forEachMember(members, (name) => cluster.kill(name));
      await forEachMember(members, (name) => cluster.start(name));
    },
    heal: startStopped,
  });
}

/** Suspends the members' processes. Healing resumes them. */
export function pause(aim: Aim = 'random'): Fault {
  return signalFault('pause', aim, '#8a63d2');
}

/** Stops the members, and later starts them with the `'newer'` (default) or `'older'` version. */
export function changeVersion(aim: Aim = 'random', to: 'older' | 'newer' = 'newer'): Fault {
  return faultsIn('#2a7f9e')(to === 'newer' ? 'upgrade' : 'downgrade', aim, {
    needs: ['stop', 'upgrade'],
    inject: each(async (cluster, name) => {
      await cluster.stop(name);
      // A member that can no longer be downgraded restarts as its current version.
      cluster.versions!.choose(name, cluster.versions![to]);
    }),
    heal: startStopped,
  });
}
