/**
 * Finds the step of a plan that first leaves the state wrong, and what that damage needs. The
 * trigger of a finding also has what its symptom needs, so one bug can have several triggers.
 */
import type { Plan } from '../../plans/format/plan';
import { isSelfExplaining } from '../../plans/format/symptoms';
import type { ShrinkLimits } from '../../plans/shrink/shrinkPlan';
import {
  conditionsByStep,
  conditionsOf,
  isCommonplace,
  withoutCondition,
} from '../../plans/triage/conditions';
import type { Counterexample } from '../../plans/triage/defects';
import { observe, type Runner } from '../../plans/triage/replay';
import type { Pair } from '../../plans/triage/sides';

/** Returns the first failure of a plan that leaves the state wrong, or else its last one. */
async function failureOn(runner: Runner, plan: Plan): Promise<Counterexample | undefined> {
  const all: Counterexample[] = [];
  await observe(runner, plan, {
    lastPhase: 'checks',
    goesPast: ({ leavesWrongState }) => !leavesWrongState,
    onOther: (found) => all.push(found),
  });
  return all.findLast(({ failure }) => !isSelfExplaining(failure.symptom));
}

/** Returns the failure of a plan, with any symptom that the baseline does not show there. */
export async function damageOf(
  builds: Pair<Runner>,
  plan: Plan,
): Promise<Counterexample | undefined> {
  const found = await failureOn(builds.target, plan);
  const old = found && (await failureOn(builds.baseline, plan));
  return old?.failure.symptom === found?.failure.symptom ? undefined : found;
}

/** Bisects a failing plan for its shortest beginning after which the final checks fail. */
export async function firstDamage(
  builds: Pair<Runner>,
  given: Counterexample,
): Promise<Counterexample> {
  let found = given;
  for (let passing = 0; found.plan.steps.length > passing + 1;) {
    const { steps } = found.plan;
    const length = Math.ceil((passing + steps.length) / 2);
    const plan = { ...found.plan, steps: steps.slice(0, length) };
    const earlier = await damageOf(builds, plan);
    if (earlier === undefined) passing = length;
    else found = { ...earlier, plan };
  }
  return found;
}

/** Returns what the damaging step does, apart from what nearly every plan does. */
export function culpritOf({ plan }: Counterexample): readonly string[] {
  const at = plan.steps.findLastIndex(({ f }) => f !== 'recover');
  return conditionsByStep(plan)
    .slice(at)
    .flat()
    .filter((condition) => !isCommonplace(condition));
}

/** Returns the conditions without which a plan does no damage. */
export async function triggerOfDamage(
  builds: Pair<Runner>,
  given: Plan,
  limits: ShrinkLimits,
): Promise<readonly string[]> {
  let plan = given;
  for (const condition of conditionsOf(given)) {
    const simpler =
      conditionsOf(plan).includes(condition) && withoutCondition(plan, condition, limits);
    if (simpler && (await damageOf(builds, simpler))) plan = simpler;
  }
  return conditionsOf(plan);
}
