/**
 * A rolling upgrade as a plan: which member becomes which version, in order, and which version all
 * of them have at the end.
 *
 * The seed decides. An upgrade that is carried through goes one member back on the way, where there
 * is time; one that is given up goes back from half way, which etcd allows until all members are
 * newer. Between the steps come the other faults of the run, on a mixed cluster.
 */
import type { Random } from '../random';
import type { RunningCluster } from '../target';
import type { Fault } from './fault';
import type { NemesisStep } from './nemesis';
import { changeVersion } from './upgradeFaults';

export interface Upgrade {
  readonly ends: 'older' | 'newer';
  readonly steps: readonly Fault[];
}

/** What a step takes on a cluster of etcd, with the time until all members follow one leader. */
export const upgradeStepMs = 3_000;

function up(member: string): Fault {
  return changeVersion({ member }, 'newer');
}

function back(member: string): Fault {
  return changeVersion({ member }, 'older');
}

/** With less time than all members need, those that are left come when the time is over. */
export function planUpgrade(names: readonly string[], random: Random, totalMs: number): Upgrade {
  const order = random.shuffled(names);
  const stepsMax = Math.floor(totalMs / upgradeStepMs);
  // A single member is the whole cluster: it cannot go back.
  if (order.length > 1 && random.chance(0.5)) {
    const half = order.slice(0, Math.max(1, Math.min(order.length - 1, Math.floor(stepsMax / 2))));
    return { ends: 'older', steps: [...half.map(up), ...half.map(back)] };
  }
  const turns = Math.ceil(order.length / 2);
  const returning = order[turns - 1]!;
  const detour = order.length > 1 && stepsMax >= order.length + 2;
  const first = order.slice(0, turns).map(up);
  const around = detour ? [back(returning), up(returning)] : [];
  return { ends: 'newer', steps: [...first, ...around, ...order.slice(turns).map(up)] };
}

/** The steps of an upgrade with other faults between them, evenly. */
export function interleave(
  { steps }: Upgrade,
  others: readonly NemesisStep[],
  random: Random,
): readonly NemesisStep[] {
  let taken = 0;
  return steps.flatMap((fault, i) => {
    const until = Math.floor((others.length * (i + 1)) / steps.length);
    const between = others.slice(taken, until);
    taken = until;
    const step = { quietMs: random.around(500), fault, holdMs: random.around(300) };
    return [step, ...between];
  });
}

/** What is left to do until all members have the version with which the upgrade ends. */
export function restOf({ ends }: Upgrade, cluster: RunningCluster): readonly NemesisStep[] {
  const { versions } = cluster;
  if (versions === undefined) return [];
  const isThere = (name: string): boolean => versions.of(name).at(-1) === versions[ends];
  return cluster
    .members()
    .filter(({ name }) => !isThere(name))
    .map(({ name }) => ({ quietMs: 0, fault: (ends === 'newer' ? up : back)(name), holdMs: 0 }));
}
