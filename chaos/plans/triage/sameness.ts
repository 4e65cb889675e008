/**
 * Decides whether a failure repeats a known defect. It does if it goes away without each condition
 * of that defect's trigger, whatever its symptom, and does no worse harm. A panic needs no
 * experiment, since its message and its frames identify it.
 */
import { rankOf } from '../../../models/check';
import { isSameLocation } from '../../stage/checks/crash';
import { settleAll } from '../../time/wait';
import type { Plan } from '../format/plan';
import { encode } from '../format/shapes';
import { isOfEnvelope, isSelfExplaining } from '../format/symptoms';
import { traitsOfCluster } from '../format/traits';
import type { Failure } from '../execute/failure';
import type { ShrinkLimits } from '../shrink/shrinkPlan';
import {
  conditionsByStep,
  isCommonplace,
  keyConditionsOf,
  meetsAll,
  withoutCondition,
} from './conditions';
import type { Counterexample, DefectFacts } from './defects';
import { chanceLimits, failsFarMoreOften, noRuns, withRun } from './rates';
import { hasFailed, isSought, type Replayed } from './replay';

/** An experiment gives up after this many runs of each plan, or this many without a verdict. */
const ROUNDS_MAX = 60;
const DOUBTS_MAX = 4;

/**
 * Whether a failure is this defect, whatever its plan is. A patch moves lines, but within one build
 * they tell two panics apart, so `seen` is how the defect has failed on this build.
 */
export function isIdentical(
  known: DefectFacts,
  failure: Failure,
  seen: Failure = failure,
): boolean {
  const { crash, symptom } = failure;
  if (!isSought(known, failure)) return false;
  return crash
    ? crash.isPanic === true && crash.line === seen.crash?.line
    : isSelfExplaining(symptom);
}

/** Whether a failure has this symptom, though perhaps in another kind of request. */
export function isAlike(known: DefectFacts, failure: Failure): boolean {
  return known.symptom?.split(':')[0] === failure.symptom.split(':')[0];
}

/** Whether a failure could be a form of this defect, if it needs the same trigger. */
export function mayBeFormOf(known: DefectFacts, failure: Failure): boolean {
  const { crash, symptom, kind } = failure;
  const isWorse = known.category !== undefined && rankOf(kind.category) < rankOf(known.category);
  // A missing header or status code changes nothing else, so it explains nothing else.
  if (isWorse || isSelfExplaining(symptom) || isOfEnvelope(known.symptom ?? '')) return false;
  // One defect may reach its panic through another caller, but another panic is another defect.
  return !crash?.isPanic || known.crash === undefined || isSameLocation(known.crash, crash);
}

/** Whether a failure's plan has the whole trigger of a defect that it could be a form of. */
export function hasTriggerOf(
  known: DefectFacts,
  trigger: readonly string[],
  found: Counterexample,
): boolean {
  const { failure } = found;
  if (!mayBeFormOf(known, failure) || !meetsAll(found, trigger)) return false;
  // Nearly every failure needs a write, so such a trigger says nothing about other symptoms.
  if (!trigger.every(isCommonplace) || isSought(known, failure)) return true;
  const isInOtherForm = failure.step?.f === 'txn' || failure.step?.f === 'rangeStream';
  return isInOtherForm && isAlike(known, failure);
}

/** Two plans with the same outline give the same result in every experiment. */
export function outlineOf(plan: Plan): string {
  const steps = conditionsByStep(plan).map((own, i) => [plan.steps[i]!.f, ...own]);
  return JSON.stringify([traitsOfCluster(plan.cluster), steps, keyConditionsOf(plan)]);
}

/** Two failures with the same key repeat the same stored defect, or none. */
export function keyOf({ failure, plan }: Counterexample): string {
  return `${failure.symptom} ${failure.kind.category} ${outlineOf(plan)}`;
}

export interface Experiment extends ShrinkLimits {
  /** Runs a plan, and looks for the failure in question. */
  readonly run: (plan: Plan) => Promise<Replayed>;
  /** How many passes of each plan are enough. Default: the failing plan is run as a control. */
  readonly passCount: number | undefined;
  /** Whether the plans of one round may run side by side. */
  readonly isParallel: boolean;
}

export interface Outcome {
  /** The failure in each plan that has it in spite of a missing condition. */
  readonly remaining: readonly Counterexample[];
  /** The passes prove little if the failure is rare, and nothing if it hardly ever recurs. */
  readonly doubt?: 'rare' | 'unrepeated' | 'no verdict';
}

/** Runs a plan without each condition of a trigger, until its failure remains or is gone. */
export async function runWithout(
  trigger: readonly string[],
  found: Counterexample,
  experiment: Experiment,
): Promise<Outcome> {
  const { run, passCount, isParallel } = experiment;
  const plans = trigger.flatMap((condition) => {
    const plan = withoutCondition(found.plan, condition, experiment);
    return plan && !meetsAll({ ...found, plan, used: new Set() }, [condition]) ? plan : [];
  });
  const distinct = new Map(plans.map((plan) => [JSON.stringify(plan, encode), plan]));
  const control = { plan: found.plan, tally: noRuns, doubts: 0 };
  const remaining: Counterexample[] = [];
  let open = [...distinct.values()].map((plan) => ({ ...control, plan }));
  for (let round = 0; round < ROUNDS_MAX && open.length > 0; round++) {
    const runOne = async (arm: typeof control): Promise<void> => {
      const result = await run(arm.plan);
      arm.tally = withRun(arm.tally, hasFailed(result));
      arm.doubts = result.doubt === undefined ? 0 : arm.doubts + 1;
      if (result.found && arm !== control) remaining.push(withAllSteps(result.found, arm.plan));
    };
    // Until the failure has recurred, a pass without a condition would prove nothing.
    const arms = passCount ? open : [...(control.tally.failures > 0 ? open : []), control];
    if (isParallel) await settleAll(arms.map(runOne));
    else for (const arm of arms) await runOne(arm);
    if (arms.some(({ doubts }) => doubts >= DOUBTS_MAX)) return { remaining, doubt: 'no verdict' };
    const isGone = ({ tally }: typeof control): boolean =>
      passCount
        ? tally.runs >= passCount
        : failsFarMoreOften(control.tally, tally, chanceLimits.sameness);
    open = open.filter((arm) => arm.tally.failures === 0 && !isGone(arm));
  }
  return open.length === 0
    ? { remaining }
    : { remaining, doubt: control.tally.failures > 1 ? 'rare' : 'unrepeated' };
}

/** A run that failed early says nothing about the later steps, so the next experiment has them. */
function withAllSteps(found: Counterexample, plan: Plan): Counterexample {
  return found.plan.steps.length < plan.steps.length ? { ...found, plan } : found;
}
