/** Finds the steps of a shrunk plan in a longer one: in their order, with any others between. */
import type { Plan, Step } from './plan';
import { traitsOfCluster, traitsOfStep } from './traits';

/** Removes the steps that would complete one of the shrunk plans. */
export function withoutPlans(shrunk: readonly Plan[], plan: Plan): Plan {
  const clusterTraits = traitsOfCluster(plan.cluster);
  const patterns = shrunk
    .filter(({ cluster }) => traitsOfCluster(cluster).every((one) => clusterTraits.includes(one)))
    .map(({ steps }) => steps.map(patternOf));
  const matched = patterns.map(() => 0);
  const steps = plan.steps.filter((step) => {
    const traits = traitsOfStep(step);
    const continues = patterns.map((pattern, i) =>
      pattern[matched[i]!]?.every((one) => traits.includes(one)),
    );
    if (continues.some((isNext, i) => isNext && matched[i] === patterns[i]!.length - 1))
      return false;
    for (const [i, isNext] of continues.entries()) if (isNext) matched[i]! += 1;
    return true;
  });
  return { ...plan, steps };
}

/** Whether a plan completes a shrunk one, and does so with `last` if it has that step. */
export function containsPlan(plan: Plan, shrunk: Plan, last: Step | undefined): boolean {
  const rest = withoutPlans([shrunk], plan).steps;
  if (last !== undefined && plan.steps.includes(last)) return !rest.includes(last);
  return rest.length < plan.steps.length;
}

/** Shrinking cannot turn one kind of operation into another, so the kind may be incidental. */
function patternOf(step: Step): readonly string[] {
  return traitsOfStep(step).filter((trait) => !/^txn: (?:put|range|delete|txn)$/.test(trait));
}
