/** Resolves a fault's aim (`leader`, `minority`, ...) to member names when it is injected. */
import type { Random } from '../../time/random';
import { membersAndHelpers, TargetError, type RunningCluster } from '../targets/target';
import { WaitTimeout, waitFor } from '../../time/wait';
import { namesIn, type Aim } from './fault';

/** How long to wait for a leader election when targeting the leader. */
const LEADER_LIMIT_MS = 5_000;
const AIMS = "leader, follower, minority, majority, all, random or a list such as ['m1', 'm2']";

/**
 * Returns the members that an aim selects, in cluster order. If no leader is elected in time,
 * `leader` selects any running member, so that the fault is still injected.
 * @throws TargetError `wrongState` if no member is running.
 */
export async function resolveAim(
  aim: Aim,
  cluster: RunningCluster,
  random: Random,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  if (typeof aim === 'object') return namedTargets(namesIn(aim), cluster);
  const allNames = cluster.members().map(({ name }) => name);
  const runningNames = cluster
    .members()
    .filter(({ state }) => state === 'running')
    .map(({ name }) => name);
  if (runningNames.length === 0) throw new TargetError('wrongState', 'no member is running');
  const pick = (count: number): readonly string[] => {
    const chosenNames = new Set(random.shuffled(runningNames).slice(0, count));
    return allNames.filter((name) => chosenNames.has(name));
  };
  switch (aim) {
    case 'all':
      return runningNames;
    case 'random':
      return pick(1);
    case 'minority':
      // Pick at least one member, although a cluster of one or two then loses its quorum.
      return pick(Math.max(1, Math.floor((allNames.length - 1) / 2)));
    case 'majority':
      return pick(Math.floor(allNames.length / 2) + 1);
    case 'leader': {
      const leader = await leaderOrNone(cluster, signal);
      return leader === undefined ? pick(1) : [leader];
    }
    case 'follower': {
      const leader = await leaderOrNone(cluster, signal);
      const followers = runningNames.filter((name) => name !== leader);
      return followers.length === 0 ? pick(1) : [random.pick(followers)];
    }
    default: {
      throw new TargetError('noSuchMember', `unknown fault target "${String(aim)}"; use ${AIMS}`);
    }
  }
}

function namedTargets(names: readonly string[], cluster: RunningCluster): readonly string[] {
  const known = membersAndHelpers(cluster).map(({ name }) => name);
  if (names.length === 0)
    throw new TargetError('noSuchMember', `the fault targets no member; use ${AIMS}`);
  for (const name of names) {
    if (known.includes(name)) continue;
    const message = `there is no member called ${name}; the names are ${known.join(', ')}`;
    throw new TargetError('noSuchMember', message);
  }
  return known.filter((name) => names.includes(name));
}

async function leaderOrNone(
  cluster: RunningCluster,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  if (!cluster.capabilities.has('leader')) return undefined;
  try {
    const limitMs = LEADER_LIMIT_MS;
    return await waitFor(() => cluster.leader(500), { what: 'a leader', limitMs, signal });
  } catch (error) {
    if (error instanceof WaitTimeout) return undefined;
    throw error;
  }
}
