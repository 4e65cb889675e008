/** The steps that undo each kind of fault, shared by the faults and by `healEverything`. */
import { membersAndHelpers, type Capability, type RunningCluster } from '../target';
import { forEachMember, membersInState } from './fault';

/** Undoes one kind of fault. Does nothing to unaffected members. */
export type HealStep = (cluster: RunningCluster, members: readonly string[]) => Promise<void>;

/** Restores all links of the cluster, whether cut, slow or lossy. */
export const healLinks: HealStep = (cluster) => cluster.mendAll();

export const thawDisks: HealStep = (cluster, members) =>
  forEachMember(members, (name) => cluster.disk(name).thaw());

export const freeDiskSpace: HealStep = (cluster, members) =>
  forEachMember(members, (name) => cluster.disk(name).release());

/** Removes memory, CPU and disk limits. */
export const liftLimits: HealStep = (cluster, members) =>
  forEachMember(members, (name) => cluster.limit(name, {}));

export const correctClocks: HealStep = (cluster, members) =>
  forEachMember(members, (name) => cluster.setClock(name, 0));

export const resumePaused: HealStep = (cluster, members) =>
  forEachMember(membersInState(cluster, members, 'paused'), (name) => cluster.resume(name));

export const startStopped: HealStep = (cluster, members) =>
  forEachMember(membersInState(cluster, members, 'down'), (name) => cluster.start(name));

/** Restarts or resumes the companion processes and restores the members' links to them. */
export const healCompanions: HealStep = async ({ companions }) => {
  if (companions === undefined) return;
  companions.mendAll();
  await forEachMember(
    companions.list().map(({ name }) => name),
    async (name) => {
      const state = companions.list().find((companion) => companion.name === name)!.state;
      if (state === 'down') await companions.start(name);
      else if (state === 'paused') await companions.resume(name);
    },
  );
};

/** Runs heal steps in sequence, since a member can start only once its disk and limits allow it. */
export function inOrder(...steps: readonly HealStep[]): HealStep {
  return async (cluster, members) => {
    for (const step of steps) await step(cluster, members);
  };
}

/** The heal steps in order, each run only if the target has one of the listed capabilities. */
const healSteps: readonly (readonly [step: HealStep, needsOneOf?: readonly Capability[]])[] = [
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
  names: readonly string[] = membersAndHelpers(cluster).map(({ name }) => name),
): Promise<void> {
  for (const [step, needs] of healSteps) {
    const isNeeded = needs?.some((need) => cluster.capabilities.has(need)) ?? true;
    if (isNeeded) await step(cluster, names);
  }
}
