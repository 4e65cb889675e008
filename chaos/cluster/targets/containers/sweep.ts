/** Removes a cluster's containers and networks by label, after normal and killed runs alike. */
import { statusOf, type Engine } from './runtime';
import { decodeRunner, encodeRunner, livenessOf, thisRunner } from './runner';
import { waitUntil } from '../../../time/wait';

/** Label on everything that this program creates in an engine. */
export const PROJECT_LABEL = 'raft-crucible';
/** The cluster a container or network belongs to. */
export const CLUSTER_LABEL = 'raft-crucible.cluster';
/** The member a container belongs to. */
export const MEMBER_LABEL = 'raft-crucible.member';
const RUNNER_LABEL = 'raft-crucible.runner';

/** Age after which containers that were started from another machine count as leftovers. */
const FOREIGN_AGE_MAX_MS_DEFAULT = 24 * 60 * 60 * 1_000;
const REMOVE_LIMIT_MS = 30_000;

export function labelsOf(cluster: string): Readonly<Record<string, string>> {
  return {
    [PROJECT_LABEL]: 'true',
    [CLUSTER_LABEL]: cluster,
    [RUNNER_LABEL]: encodeRunner(thisRunner()),
  };
}

/** Ignores "not found" and "removal in progress", since both mean success here. */
function ignoreIfGone(error: unknown): void {
  if (![404, 409].includes(statusOf(error) ?? 0)) throw error;
}

/** Removes all containers and networks of a cluster, and returns how many there were. */
export async function removeCluster(engine: Engine, cluster: string): Promise<number> {
  const filters = { label: [`${CLUSTER_LABEL}=${cluster}`] };
  const removedIds = new Set<string>();
  const what = `the containers of cluster ${cluster} to be removed`;
  await waitUntil(what, REMOVE_LIMIT_MS, async () => {
    const containers = await engine.listContainers({ all: true, filters });
    for (const { Id } of containers) removedIds.add(Id);
    const remove = (id: string) => engine.getContainer(id).remove({ force: true, v: true });
    await Promise.all(containers.map(({ Id }) => remove(Id).catch(ignoreIfGone)));
    const networks = await engine.listNetworks({ filters });
    for (const { Id } of networks) {
      removedIds.add(Id);
      await engine.getNetwork(Id).remove().catch(ignoreIfGone);
    }
    return containers.length + networks.length === 0;
  });
  return removedIds.size;
}

/** Removes the clusters of dead processes, and old ones of other hosts. Returns their ids. */
export async function sweepDeadRunners(
  engine: Engine,
  foreignAgeMaxMs = FOREIGN_AGE_MAX_MS_DEFAULT,
): Promise<readonly string[]> {
  const filters = { label: [PROJECT_LABEL] };
  const [containers, networks] = await Promise.all([
    engine.listContainers({ all: true, filters }),
    engine.listNetworks({ filters }),
  ]);
  const resources = [
    ...containers.map(({ Labels, Created }) => ({ Labels, createdMs: Created * 1_000 })),
    ...networks.map(({ Labels, Created }) => ({ Labels, createdMs: Date.parse(Created) })),
  ];
  const orphans = new Set<string>();
  for (const { Labels = {}, createdMs } of resources) {
    const cluster = Labels[CLUSTER_LABEL];
    const runner = decodeRunner(Labels[RUNNER_LABEL]);
    if (cluster === undefined || runner === undefined) continue;
    const liveness = livenessOf(runner);
    const isOld = Date.now() - createdMs > foreignAgeMaxMs;
    if (liveness === 'dead' || (liveness === 'unknown' && isOld)) orphans.add(cluster);
  }
  for (const cluster of orphans) await removeCluster(engine, cluster);
  return [...orphans].sort();
}
