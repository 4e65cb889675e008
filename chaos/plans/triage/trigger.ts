/** Measures the trigger of a defect, on the build and in the run that found it. */
import { op } from '../../../src/history';
import type { Plan } from '../format/plan';
import { isSelfExplaining } from '../format/symptoms';
import type { Failure } from '../execute/failure';
import type { ShrinkLimits } from '../shrink/shrinkPlan';
import {
  conditionsOf,
  conditionsOfStep,
  isCommonplace,
  keyConditionsOf,
  orderConditionsOf,
  pastConditionsOf,
  placeConditionsOf,
  requestForms,
  withoutCondition,
} from './conditions';
import { needsRepeat } from './confirmation';
import type { Counterexample } from './defects';

export interface TriggerOptions extends ShrinkLimits {
  /** Runs a plan until it has this failure, or has passed often enough. */
  readonly recurrence: (found: Counterexample, plan: Plan) => Promise<Counterexample | undefined>;
  /** Returns all failures of one whole run. */
  readonly failuresOf: (plan: Plan) => Promise<readonly Counterexample[]>;
  /** Whether another defect is known to have the symptom of a failure. */
  readonly hasKnownSymptom: (failure: Failure) => boolean;
}

/** Without one of these, a defect may show by another symptom. */
const forms = [...requestForms, 'several members'];
/** Kubernetes has no other form of a write, so no run can show that a defect needs this one. */
const OF_GUARD = /^(?:txn|compare mod)(?: twice)?$/;

export async function measureTrigger(
  given: Counterexample,
  options: TriggerOptions,
): Promise<readonly string[]> {
  let found = given;
  const lacking = async (condition: string): Promise<Counterexample | undefined> => {
    const plan = withoutCondition(found.plan, condition, options);
    return plan && options.recurrence(found, plan);
  };
  const isNeeded = new Map<string, boolean>();
  // Without one condition, a plan may meet another: two writes in place of a write and a delete.
  for (let left = conditionsOf(found.plan); left.length > 0;) {
    const condition = left[0]!;
    const again = await lacking(condition);
    isNeeded.set(condition, !again && !(await hasOtherForm(found, condition, options)));
    found = again ?? found;
    left = conditionsOf(found.plan).filter((one) => !isNeeded.has(one));
  }
  const isObserved = await showsElsewhere(found, options);
  const plan = isObserved ? { ...found.plan, steps: found.plan.steps.slice(0, -1) } : found.plan;
  const ignoresGuards = options.keepsRequests && found.failure.step?.f !== 'txn';
  const needed = conditionsOf(plan).filter(
    (condition) => isNeeded.get(condition) && !(ignoresGuards && OF_GUARD.test(condition)),
  );
  const trigger = [...needed, ...(isObserved ? [] : placeOf(found))];
  // If any write will do, the defect is in the final read that showed it.
  if (trigger.every(isCommonplace)) trigger.push(...pastConditionsOf(found));
  const keys = options.keepsRequests ? [] : keyConditionsOf(plan);
  // So few defects depend on their keys that the first passes are more likely to be chance.
  const [key] = keys;
  if (key !== undefined && !(await lacking(key)) && !(await lacking(key))) trigger.push(...keys);
  for (const order of orderConditionsOf(plan, trigger))
    if ((await lacking(order)) === undefined) trigger.push(order);
  return trigger;
}

/** The other symptom may be a second defect, so the remaining conditions are not measured on it. */
async function hasOtherForm(
  found: Counterexample,
  condition: string,
  options: TriggerOptions,
): Promise<boolean> {
  const plan = forms.includes(condition) && withoutCondition(found.plan, condition, options);
  if (!plan) return false;
  // Another symptom takes the place of the first one only if the two never show together.
  const own = (await options.failuresOf(found.plan)).map(({ failure }) => failure.symptom);
  const other = (await options.failuresOf(plan)).find(
    ({ failure }) => !own.includes(failure.symptom) && !isSelfExplaining(failure.symptom),
  );
  if (other === undefined) return false;
  return !needsRepeat(other.failure) || (await options.recurrence(other, other.plan)) !== undefined;
}

/** A plain read or write has no condition of its own, so its place stands for it. */
function placeOf(found: Counterexample): readonly string[] {
  const { step } = found.failure;
  const isPlain = step !== undefined && conditionsOfStep(step).every((one) => one === 'write');
  return isPlain ? placeConditionsOf(found) : [];
}

/** Whether the last step only observes a damage, which other requests would run into as well. */
async function showsElsewhere(found: Counterexample, options: TriggerOptions): Promise<boolean> {
  const { plan, failure } = found;
  const isAtEnd = found.phase === 'steps' && failure.step?.f === plan.steps.at(-1)?.f;
  if (!isAtEnd || failure.step === undefined || 'fault' in failure.step) return false;
  const before = plan.steps.slice(0, -1);
  if (options.keepsRequests || before.flatMap(conditionsOfStep).length === 0) return false;
  const key = 'key' in failure.step ? failure.step.key : 'a';
  const others = [op.range(key), op.put(key, '1')].filter(({ f }) => f !== failure.step!.f);
  const places = placeConditionsOf(found);
  const failures = await options.failuresOf({ ...plan, steps: [...before, ...others] });
  return failures.some(
    (one) =>
      (one.failure.symptom === failure.symptom ||
        !(options.hasKnownSymptom(one.failure) || isDoubtful(one.failure))) &&
      !placeConditionsOf(one).some((place) => places.includes(place)),
  );
}

/** A single run says nothing about a timeout, and a missing header shows in any plan. */
function isDoubtful(failure: Failure): boolean {
  return needsRepeat(failure) || isSelfExplaining(failure.symptom);
}
