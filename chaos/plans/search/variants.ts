/** Decides whether two plans with one symptom show the same defect, from what each needs. */
import { op } from '../../../src/history';
import {
  deliveryFields,
  isFault,
  isRequest,
  requestOf,
  type Plan,
  type Step,
} from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import { featuresOfStep } from '../format/traits';
import { mayWrite } from '../run/expected';
import { ingredientsOf, type Counterexample } from './defects';

export interface Profile {
  readonly plan: Plan;
  /** The features and options that the plan uses. Only a minimal plan needs them all. */
  readonly needs: readonly string[];
  readonly isMinimal: boolean;
  /** Whether the plan was replayed, and never failed again. */
  readonly isUnrepeated: boolean;
}

export function isSubset(some: readonly string[], all: readonly string[]): boolean {
  return some.every((name) => all.includes(name));
}

/** Returns what a step does besides plain reads and writes, which can stand in for each other. */
function actionsOfStep(step: Step): readonly string[] {
  const ingredients = ingredientsOf(new Set(featuresOfStep(step)));
  if (step.f === 'access') return [step.value.change];
  if (step.f === 'call') return [step.rpc];
  if (step.f === 'recover') return [...(step.bySnapshot ? ['snapshot'] : []), ...ingredients];
  if (step.f === 'wait' || isFault(step) || isTxnOperation(step)) return ingredients;
  // The last reads of every case inspect the store, so such a step adds nothing.
  return isRequest(step) && !mayWrite(step) ? ingredients : [step.f];
}

export function actionsOf({ steps }: Plan): readonly string[] {
  return [...new Set(steps.flatMap(actionsOfStep))].sort();
}

/** A minimal plan needs all that it has, so it is another defect if it needs more, or less. */
export function isVariant(found: Profile, stored: Profile): boolean {
  const hasAll = isSubset(stored.needs, found.needs);
  const hasNoMore = isSubset(found.needs, stored.needs);
  if (!found.isMinimal) return hasAll || (hasNoMore && !stored.isMinimal);
  if (stored.isUnrepeated || !hasNoMore) return false;
  if (!isSubset(actionsOf(found.plan), actionsOf(stored.plan))) return false;
  return hasAll || !stored.isMinimal;
}

/** Returns a case on the cluster of a stored plan, with only the kinds of step that this has. */
export function narrowedTo(stored: Plan, { steps }: Plan): Plan {
  const actions = actionsOf(stored);
  const kept = steps.filter((step) => isSubset(actionsOfStep(step), actions));
  return { ...stored, steps: kept };
}

/** Returns the plan with its failing operation sent in other ways: alone, or in a transaction. */
export function otherForms({ plan, failure: { step } }: Counterexample): readonly Plan[] {
  const at = plan.steps.indexOf(step!);
  if (step === undefined || at < 0 || !isRequest(step)) return [];
  const request = requestOf({ ...step, padding: 0 });
  const [only, ...others] =
    request.f === 'txn'
      ? [...request.value.success, ...request.value.failure]
      : [request.f === 'rangeStream' ? ({ ...request, f: 'range' } as const) : request];
  if (only === undefined || others.length > 0 || !isTxnOperation(only)) return [];
  const delivery = Object.entries(step).filter(([name]) => deliveryFields.includes(name));
  const streamed = only.f === 'range' ? [{ ...only, f: 'rangeStream' } as const] : [];
  return [only, op.txn({ success: [only] }), ...streamed]
    .filter(({ f }) => f !== step.f)
    .map((form) => ({
      ...plan,
      steps: plan.steps.with(at, { ...form, ...Object.fromEntries(delivery) }),
    }));
}
