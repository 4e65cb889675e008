/** The steps that undo each kind of fault. They do nothing to unaffected members. */
import { allNames, type Capability, type RunningCluster } from '../targets/target';
import { each, forEachMember, membersInState, type FaultStep } from './fault';

export const nothingToHeal: FaultStep = () => Promise.resolve();

/** Restores all links of the cluster, whether cut, slow or lossy. */
export const healLinks: FaultStep = (cluster) => cluster.mendAll();

export const thawDisks = each((cluster, name) => cluster.disk(name).thaw());

export const freeDiskSpace = each((cluster, name) => cluster.disk(name).release());

/** Removes memory, CPU and disk limits. */
export const liftLimits = each((cluster, name) => cluster.limit(name, {}));

export const correctClocks = each((cluster, name) => cluster.setClock(name, 0));

export const resumePaused: FaultStep = (cluster, members) =>
  forEachMember(membersInState(cluster, members, 'paused'), (name) => cluster.resume(name));

export const startStopped: FaultStep = (cluster, members) =>
  forEachMember(membersInState(cluster, members, 'down'), (name) => cluster.start(name));

/** Restarts or resumes the companion processes and restores the members' links to them. */
export const healCompanions: FaultStep = async ({ companions }) => {
  if (companions === undefined) return;
  companions.mendAll();
  const healings = companions.list().map(async ({ name, state }) => {
    if (state === 'down') await companions.start(name);
    else if (state === 'paused') await companions.resume(name);
  });
  await Promise.all(healings);
};

/** Runs heal steps in sequence, since a member can start only once its disk and limits allow it. */
export function inOrder(...steps: readonly FaultStep[]): FaultStep {
  return async (cluster, members) => {
    for (const step of steps) await step(cluster, members);
  };
}

/** The heal steps in order, each run only if the target has one of the listed capabilities. */
const healSteps: readonly (readonly [step: FaultStep, needsOneOf?: readonly Capability[]])[] = [
  [healLinks, ['partition']],
  [inOrder(thawDisks, freeDiskSpace), ['disk']],
  [correctClocks, ['clock']],
  [liftLimits, ['cpu', 'memory', 'slowDisk']],
  [healCompanions, ['companion']],
  [resumePaused],
  [startStopped],
];

/** Undoes all faults on the links and on the given members (default: all, and the helpers). */
export async function healEverything(
  cluster: RunningCluster,
  names: readonly string[] = allNames(cluster),
): Promise<void> {
  for (const [step, needs] of healSteps) {
    const isNeeded = needs?.some((need) => cluster.capabilities.has(need)) ?? true;
    if (isNeeded) await step(cluster, names);
  }
}
