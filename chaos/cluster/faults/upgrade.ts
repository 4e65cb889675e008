/**
 * Plans a rolling upgrade: the order of version changes and the cluster's final version.
 *
 * The seed picks one of two outcomes. A completed upgrade downgrades one member on the way, if
 * there is time. An abandoned upgrade rolls back halfway, which etcd allows until all members are
 * upgraded. The run's other faults come between the steps, on a mixed-version cluster.
 */
import type { Random } from '../../time/random';
import type { RunningCluster } from '../targets/target';
import type { Fault } from './fault';
import type { NemesisStep } from './nemesis';
import { changeVersion } from './processFaults';

export interface UpgradePlan {
  readonly ends: 'older' | 'newer';
  readonly steps: readonly Fault[];
}

/** Typical duration of one step on etcd, including the wait for a common leader. */
export const UPGRADE_STEP_MS = 3_000;

const upgrade = (member: string): Fault => changeVersion({ member }, 'newer');
const downgrade = (member: string): Fault => changeVersion({ member }, 'older');

/** Plans the version changes of a rolling upgrade. Any that exceed `totalMs` run afterwards. */
export function planUpgrade(
  names: readonly string[],
  random: Random,
  totalMs: number,
): UpgradePlan {
  const order = random.shuffled(names);
  const stepsMax = Math.floor(totalMs / UPGRADE_STEP_MS);
  // A one-member cluster cannot roll back, since upgrading that member completes the upgrade.
  if (order.length > 1 && random.chance(0.5)) {
    const half = order.slice(0, Math.max(1, Math.min(order.length - 1, Math.floor(stepsMax / 2))));
    return { ends: 'older', steps: [...half.map(upgrade), ...half.map(downgrade)] };
  }
  const turns = Math.ceil(order.length / 2);
  const downgraded = order[turns - 1]!;
  const hasDowngrade = order.length > 1 && stepsMax >= order.length + 2;
  const first = order.slice(0, turns).map(upgrade);
  const detourSteps = hasDowngrade ? [downgrade(downgraded), upgrade(downgraded)] : [];
  return { ends: 'newer', steps: [...first, ...detourSteps, ...order.slice(turns).map(upgrade)] };
}

/** Spreads other faults evenly between the steps of an upgrade. */
export function interleave(
  { steps }: UpgradePlan,
  otherSteps: readonly NemesisStep[],
  random: Random,
): readonly NemesisStep[] {
  let startIndex = 0;
  return steps.flatMap((fault, i) => {
    const endIndex = Math.floor((otherSteps.length * (i + 1)) / steps.length);
    const stepsBetween = otherSteps.slice(startIndex, endIndex);
    startIndex = endIndex;
    const step = { quietMs: random.around(500), fault, holdMs: random.around(300) };
    return [step, ...stepsBetween];
  });
}

/** Returns the steps still needed to bring all members to the plan's final version. */
export function remainingSteps(
  { ends }: UpgradePlan,
  cluster: RunningCluster,
): readonly NemesisStep[] {
  const { versions } = cluster;
  if (versions === undefined) return [];
  const isDone = (name: string): boolean => versions.of(name).at(-1) === versions[ends];
  return cluster
    .members()
    .filter(({ name }) => !isDone(name))
    .map(({ name }) => ({ quietMs: 0, fault: changeVersion({ member: name }, ends), holdMs: 0 }));
}
