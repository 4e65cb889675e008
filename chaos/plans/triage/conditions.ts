/**
 * A condition is a trait of a plan, such as `restart` or `range with limit`, in a form that does
 * not depend on which step has it: alone, in a transaction, or as the fault of another step. The
 * trigger of a defect is the list of conditions without which its plan passes.
 *
 * Stored plans hold their triggers, so a condition must never be renamed.
 */
import { cached } from '../../../src/base/helpers/cached';
import { leavesOf, mapFields, op } from '../../../src/history';
import { create } from '../../../src/etcd/kubernetes/requests';
import { faultNames, lastingFaults, stepFaults } from '../format/faultShapes';
import { nameOfFlag } from '../format/flags';
import {
  deliveryFields,
  isFault,
  isRequest,
  type ClusterPlan,
  type Plan,
  type Step,
} from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import { without } from '../format/shapes';
import { traitsOfCluster, traitsOfStep } from '../format/traits';
import { onFewerMembers, type ShrinkLimits } from '../shrink/shrinkPlan';
import { simplerSteps } from '../shrink/simplerSteps';
import type { Counterexample } from './defects';

/** The traits that several steps have in common, and those that tell no defects apart. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  put: ['write'],
  delete: ['write', 'delete'],
  ...Object.fromEntries(faultNames.map((f) => [f, lastingFaults[f].conditions])),
  ...Object.fromEntries(
    Object.entries(stepFaults).map(([f, row]) => [`with ${f}`, row.conditions]),
  ),
  'under load': ['write', 'under load'],
  workload: ['write', 'workload'],
  'by snapshot': ['snapshot'],
  fill: ['alarm', 'NOSPACE'],
  alarmRaise: ['alarm'],
  'range with revision below 0': ['range with revision'],
  range: [],
  recover: [],
  compare: [],
  repeated: [],
  access: [],
  activity: [],
  section: [],
};
/** A member misses entries in any of these ways before it needs a snapshot. */
const absences = faultNames.map((f) => lastingFaults[f].conditions[0]!);
/** These flags only make a condition quick to reach. */
const meansOf: Readonly<Record<string, RegExp>> = { snapshot: /^--snapshot-/, NOSPACE: /^--quota/ };

/** A symptom often names the form of a request, although its defect does not depend on that. */
export const requestForms = ['txn', 'rangeStream'];

/** Only the last steps of a long plan are tried as the one that keeps a repeated condition. */
const PLACES_MAX = 4;
const NEGATIVE = / below 0$/;
const TWICE = ' twice';
const BEFORE = ' before ';
const KEY = 'key ';
const AT = 'at ';
const PAST_READ = 'range with revision';

/** Lists a condition as often as the step meets it. The more specific ones come last. */
export const conditionsOfStep = cached((step: Step): readonly string[] => {
  const traits = traitsOfStep(step.f === 'rangeStream' ? { ...step, f: 'range' } : step)
    .map((trait) => trait.replace(/^(?:txn: )+/, ''))
    .flatMap((trait) => synonyms[trait] ?? [...new Set([trait.replace(NEGATIVE, ''), trait])]);
  const watchOptions = Object.keys(step.f === 'watch' ? step.value : {});
  const once = [
    ...(step.f === 'rangeStream' ? [step.f] : []),
    ...(step.afterMs === undefined ? [] : ['concurrency']),
    ...traits,
    ...watchOptions.map((name) => `watch with ${name}`),
    ...(step.f === 'activity' && step.name !== 'writes' ? [`during ${step.name}`] : []),
  ];
  return 'times' in step && step.times > 1 ? [...once, ...once] : once;
});

/** Returns the conditions of each step, without the way in which a member came to lag. */
export function conditionsByStep({ steps }: Plan): readonly (readonly string[])[] {
  return steps.map((step, i) => {
    const own = conditionsOfStep(step);
    const healing = isFault(step) && steps.find(({ f }, at) => at > i && f === 'recover');
    return healing && 'bySnapshot' in healing ? own.filter((one) => !absences.includes(one)) : own;
  });
}

/** Returns the conditions of a plan's cluster and steps, with those that it meets repeatedly. */
export const conditionsOf = cached((plan: Plan): readonly string[] => {
  const all = conditionsByStep(plan).flat();
  const repeated = all.filter((one, i) => all.indexOf(one) < i).map((one) => one + TWICE);
  // A sweep chooses the size of its clusters, and never changes it.
  const ofCluster = plan.cluster.ledger ? [] : traitsOfCluster(plan.cluster);
  const own = ofCluster.filter((trait) => !all.some((one) => meansOf[one]?.test(trait)));
  return [...new Set([...own, ...all, ...repeated])];
});

/** Other keys would change what a permission or a raw call means, so those plans have none. */
export function keyConditionsOf({ steps }: Plan): readonly string[] {
  const keys = new Set<string>();
  if (steps.some(({ f }) => f === 'call' || f === 'access')) return [];
  for (const step of steps) mapFields(step, { key: (key) => (keys.add(key), key) });
  return [...keys].filter((key) => key !== '\0').map((key) => KEY + key);
}

/** Returns the orders in which the steps of a plan meet these conditions, one after the other. */
export function orderConditionsOf(plan: Plan, trigger: readonly string[]): readonly string[] {
  const sequence = conditionsByStep(plan).flatMap(
    (own) => own.findLast((one) => trigger.includes(one)) ?? [],
  );
  const pairs = sequence.slice(1).map((later, i) => [sequence[i]!, later]);
  return [...new Set(pairs.filter(([a, b]) => a !== b).map((pair) => pair.join(BEFORE)))];
}

/** Returns the kinds of read and write in which a failure showed: `at range`. */
export function placeConditionsOf({ failure: { step } }: Counterexample): readonly string[] {
  if (step?.f === 'rangeStream') return [`${AT}range`];
  return step && isTxnOperation(step) ? leavesOf(step).map(({ f }) => AT + f) : [];
}

/** The final checks read earlier revisions only after they have found the latest one correct. */
export function pastConditionsOf({ failure: { step } }: Counterexample): readonly string[] {
  return step && conditionsOfStep(step).includes(PAST_READ) ? [AT + PAST_READ] : [];
}

/** Returns what is the same in two failures with one cause, whichever plans they come from. */
export function marksOf({ symptom, kind, sent }: Counterexample['failure']): readonly string[] {
  return [...new Set([symptom, kind.kind, ...(sent ? conditionsOfStep(sent).toSorted() : [])])];
}

/** Whether nearly every plan meets a condition, so that needing it proves little. */
export function isCommonplace(condition: string): boolean {
  return /^(?:at \w+|write(?: twice)?)$/.test(condition);
}

export function meetsAll(found: Counterexample, trigger: readonly string[]): boolean {
  const { plan, used, failure } = found;
  const byStep = conditionsByStep(plan);
  const met = [
    ...conditionsOf(plan),
    ...(failure.request ? conditionsOfStep(failure.request) : []),
    ...placeConditionsOf(found),
    ...pastConditionsOf(found),
    ...traitsOfCluster(plan.cluster),
  ];
  // With a short log, any member that was absent may need a snapshot.
  if (used.has('snapshot')) met.push('snapshot');
  // Whichever request raised a revision that then went back, it was a write in that store.
  const hasWritten = failure.kind.kind === 'revisionsBack';
  return trigger.every((condition) => {
    if (condition.startsWith(KEY)) return keyConditionsOf(plan).includes(condition);
    const [earlier, later] = condition.split(BEFORE) as [string, string?];
    if (earlier === 'write' && hasWritten) return true;
    if (later === undefined) return met.includes(condition);
    const last = byStep.findLastIndex((own) => own.includes(later));
    return last < 0 || byStep.findIndex((own) => own.includes(earlier)) <= last;
  });
}

/** Changes a plan as little as possible. Returns undefined if no plan can lack the condition. */
export function withoutCondition(
  plan: Plan,
  condition: string,
  limits: ShrinkLimits,
): Plan | undefined {
  if (condition.startsWith(AT)) return undefined;
  if (condition.startsWith(KEY)) return withOtherKeys(plan);
  const [earlier, later] = condition.split(BEFORE) as [string, string?];
  if (later !== undefined) return reordered(plan, earlier, later);
  if (condition === 'several members')
    return onFewerMembers(plan, limits.sizes).find(({ cluster }) => cluster.members === 1);
  const name = condition.replace(TWICE, '');
  const byStep = conditionsByStep(plan);
  const keeping = (kept: number | undefined): Plan => {
    const steps = plan.steps.flatMap((step, i) =>
      byStep[i]!.includes(name) ? limited(step, name, Number(i === kept), limits) : step,
    );
    return { ...plan, cluster: clusterWithout(plan.cluster, condition), steps };
  };
  if (name === condition) return keeping(undefined);
  // One step keeps a repeated condition: the one that leaves the plan most of its others.
  const places = [...byStep.keys()].filter((i) => byStep[i]!.includes(name)).reverse();
  const plans = places.slice(0, PLACES_MAX).map(keeping);
  return plans.sort((a, b) => conditionsOf(b).length - conditionsOf(a).length)[0] ?? plan;
}

function clusterWithout(cluster: ClusterPlan, condition: string): ClusterPlan {
  const flags = (cluster.flags ?? []).filter(
    (flag) => nameOfFlag(flag) !== condition && !meansOf[condition]?.test(flag),
  );
  const rest = without(cluster, 'flags', condition === 'data' ? 'keys' : condition);
  return flags.length > 0 ? { ...rest, flags } : rest;
}

/** Simplifies a step until it meets a condition at most so often, and keeps most of its others. */
function limited(
  step: Step,
  condition: string,
  countMax: number,
  limits: ShrinkLimits,
): readonly Step[] {
  const countIn = (one: Step): number =>
    conditionsOfStep(one).filter((name) => name === condition).length;
  if (countIn(step) <= countMax) return [step];
  if (
    condition === 'txn' &&
    step.f === 'txn' &&
    !limits.keepsRequests &&
    leavesOf(step).length > 0
  ) {
    const delivery = Object.entries(step).filter(([name]) => deliveryFields.includes(name));
    return leavesOf(step).map((leaf) => ({ ...leaf, ...Object.fromEntries(delivery) }));
  }
  // The load may be needed only for one of its writes.
  if (condition === 'under load') {
    const write = limits.keepsRequests ? create('objects/z', '1') : op.put('z', '1');
    return [write, without(step, 'isUnderLoad')];
  }
  const varietyOf = (one: Step): number => new Set([condition, ...conditionsOfStep(one)]).size;
  const [simpler] = [...simplerSteps(step, limits), ...otherFormsOf(step)]
    .filter((one) => countIn(one) < countIn(step) && countIn(one) >= countMax)
    .sort((a, b) => varietyOf(b) - varietyOf(a) || countIn(a) - countIn(b));
  if (simpler !== undefined) return limited(simpler, condition, countMax, limits);
  // A request may be needed only to carry its fault.
  const { f, member } = ('fault' in step && isRequest(step) && step.fault) || {};
  const isKept = (f === 'kill' || f === 'power') && !synonyms[f]!.includes(condition);
  return isKept
    ? [{ f, member: member ?? ('member' in step ? step.member : 0) }, { f: 'recover' }]
    : [];
}

/** Returns the steps that do the same in a plainer way, which shrinking does not try. */
function otherFormsOf(step: Step): readonly Step[] {
  if (step.f === 'rangeStream') return [{ ...step, f: 'range' }];
  if (step.f === 'alarmRaise') {
    const alarm = step.value.alarm === 'NOSPACE' ? 'CORRUPT' : 'NOSPACE';
    return [{ ...step, value: { ...step.value, alarm } }];
  }
  if (step.f === 'range' && (step.value.limit ?? 0) < 0)
    return [{ ...step, value: { ...step.value, limit: 1 } }];
  if (step.f === 'delete' && step.value.end === undefined)
    return [{ ...step, f: 'put', value: { value: '1' } }];
  if (step.f !== 'activity' || step.fault === undefined) return [];
  return [{ ...step, name: 'writes', fault: without(step.fault, 'point', 'skip', 'state') }];
}

/** A common prefix keeps the order of the keys, and the contents of every range. */
function withOtherKeys(plan: Plan): Plan {
  const rename = (key: string): string => (key === '\0' ? key : `k${key}`);
  return { ...plan, steps: plan.steps.map((one) => mapFields(one, { key: rename, end: rename })) };
}

/** Moves the steps with the first condition behind the last one with the second. */
function reordered(plan: Plan, earlier: string, later: string): Plan | undefined {
  const byStep = conditionsByStep(plan);
  const isHealing = (at: number): boolean =>
    plan.steps[at]?.f === 'recover' && byStep[at]!.length === 0;
  const isMoved = (at: number): boolean =>
    isHealing(at) ? at > 0 && isMoved(at - 1) : byStep[at]!.includes(earlier);
  // One step that meets both conditions has no order to change.
  if (byStep.some((own) => own.includes(earlier) && own.includes(later))) return undefined;
  let end = byStep.findLastIndex((own) => own.includes(later)) + 1;
  while (isHealing(end)) end += 1;
  const head = plan.steps.slice(0, end);
  const steps = [
    ...head.filter((_, at) => !isMoved(at)),
    ...head.filter((_, at) => isMoved(at)),
    ...plan.steps.slice(end),
  ];
  return { ...plan, steps };
}
