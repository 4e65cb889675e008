/** Keeps later cases away from known defects, so that a frequent one hides no rare ones. */
import { withoutPlans } from '../format/patterns';
import type { Plan } from '../format/plan';
import { isUsual } from '../format/requestTraits';
import { isSelfExplaining, type Symptom } from '../format/symptoms';
import { traitsOfStep } from '../format/traits';
import { conditionsOfStep } from '../triage/conditions';
import type { Result } from '../triage/investigation';
import { alwaysFails } from '../triage/rates';
import { onFewerMembers } from '../shrink/shrinkPlan';

/** These symptoms would recur in many requests, whose other fields must still be compared. */
const commonSymptoms: readonly Symptom[] = [
  'wrong-versions',
  'wrong-revision',
  'no-revision',
  'keys-only-lease:range',
  'keys-only-lease:txn',
  'wrong-response:leaseGrant',
];

/** Whether a wrong response leaves the state right, and is too common to be avoided. */
function isIgnorable({ plan, failure: { symptom, step, reply, ignored } }: Result): boolean {
  if (isSelfExplaining(symptom)) return true;
  if (step === undefined || reply?.type !== 'served' || ignored !== undefined) return false;
  if (commonSymptoms.includes(symptom)) return true;
  const isWrite = step.f === 'put' || step.f === 'delete';
  return isWrite && hasOnlyUsualSteps(plan);
}

function hasOnlyUsualSteps({ steps }: Plan): boolean {
  return steps.every((one) => isUsual(new Set(traitsOfStep(one))));
}

/** If only a final read is unusual, that is avoided, and not the plain writes before it. */
function withFailingRead({ plan, failure: { step } }: Result): Plan {
  const isFinalRead = step !== undefined && !plan.steps.includes(step);
  if (!isFinalRead || !hasOnlyUsualSteps(plan)) return plan;
  return { ...plan, steps: [...plan.steps, step] };
}

/**
 * Keeps a plan away from the defects that are understood. It ignores their symptom if that is
 * enough, and otherwise loses the steps that would complete their plans.
 */
export function avoiding(defects: readonly Result[], plan: Plan): Plan {
  const certain = defects.filter(
    ({ replays, trigger, knownBy }) =>
      alwaysFails(replays) || trigger !== undefined || knownBy === 'build',
  );
  const ignores = [...new Set(certain.filter(isIgnorable).map(({ failure }) => failure.symptom))];
  const avoided = certain.filter((defect) => !isIgnorable(defect)).map(withFailingRead);
  return { ...withoutPlans(avoided, plan), ...(ignores.length > 0 && { ignores }) };
}

/** Removes the steps that meet one of these conditions. */
export function withoutFlaws(flaws: readonly string[], steps: Plan['steps']): Plan['steps'] {
  return steps.filter((step) => !flaws.some((one) => conditionsOfStep(step).includes(one)));
}

/** Also moves the plan to the smallest of these sizes, if replication is among the flaws. */
export function planWithoutFlaws(
  flaws: readonly string[],
  sizes: readonly number[],
  plan: Plan,
): Plan {
  const [own = plan] = flaws.includes('several members') ? onFewerMembers(plan, sizes) : [];
  return { ...own, steps: withoutFlaws(flaws, own.steps) };
}
