/**
 * The defects that a search has found. They decide whether another failure is worth shrinking, and
 * which steps later cases leave out, so that a frequent defect does not hide the rare ones.
 */
import { candidateIssues } from '../../../reports/diagnosis/upstream';
import type { Script } from '../../../reports/runReport';
import type { Unsynced } from '../../../src/disk/crashState';
import { featuresOf } from '../format/requestFeatures';
import type { FeatureName } from '../draw/features';
import { requestOf, type Plan, type Step } from '../format/plan';
import type { Shown } from '../format/planFile';
import { isEtcdRequest } from '../format/requestShapes';
import { isUsual } from '../format/requestTraits';
import { isSelfExplaining, type Symptom } from '../format/symptoms';
import { featuresOfStep, traitsOfCluster, traitsOfStep } from '../format/traits';
import type { Phase } from '../run/caseResult';
import type { Failure } from '../run/failure';

/** A failure with the features that its case had used. */
export type Sighting = Pick<Counterexample, 'failure' | 'used'>;

/** A plan with what happened in one of its failing runs. */
export interface Counterexample {
  readonly plan: Plan;
  readonly failure: Failure;
  readonly used: ReadonlySet<FeatureName>;
  readonly script?: Script;
  readonly lines: readonly string[];
  readonly phase: Phase;
  readonly unsynced?: Unsynced | undefined;
}

export interface Defect extends Counterexample {
  /** How often the shrunk plan was run again, and how many of those runs failed in the same way. */
  readonly replays: { readonly runs: number; readonly failures: number };
  /** The number of the case that showed it first, from 1. */
  readonly caseNumber: number;
  readonly seconds: number;
  /** Where the plan is stored. */
  readonly planFile: string;
  /** Whether the plan always fails, and its shrinking came to an end. */
  readonly isMinimal: boolean;
  /** Set if the run knew the defect from the start: its names, and its plan if that is stored. */
  readonly earlier?: { readonly names: readonly string[]; readonly stored?: Stored };
  /** Tells its signature from that of a stored defect which only looks the same. */
  readonly distinction?: string;
}

/** A failure that counts only if it recurs, and whose retries did not finish. */
export type Unconfirmed = Pick<Defect, 'failure' | 'planFile'>;

export function describeUnconfirmed({ failure, planFile }: Unconfirmed): string {
  return (
    'a failure could not be confirmed, because its retries did not finish: ' +
    `${failure.actual}; expected: ${failure.expected}. Run it again with --plan ${planFile}`
  );
}

/** The content of a plan file, and the defect that it shows. */
export interface Stored {
  readonly text: string;
  readonly shows: Shown;
}

/** These features only change timing or appear in most plans, so they tell no defects apart. */
const incidental: readonly FeatureName[] = [
  'concurrency',
  'contention',
  'repetition',
  'data',
  'inspection',
  'flags',
  'load',
  'transactions',
];

/** These symptoms would recur in many requests, whose other fields must still be compared. */
const commonSymptoms: readonly Symptom[] = [
  'wrong-versions',
  'wrong-revision',
  'no-revision',
  'keys-only-lease:range',
  'keys-only-lease:txn',
  'wrong-response:leaseGrant',
];
const states: readonly FeatureName[] = ['alarms', 'quota', 'kill', 'stop', 'snapshot'];

/** Returns the features that a defect needs. A stop and a kill are both a restart. */
export function ingredientsOf(used: ReadonlySet<FeatureName>): readonly string[] {
  const needed = [...used].filter((name) => !incidental.includes(name));
  const names = needed.map((name) => (name === 'kill' || name === 'stop' ? 'restart' : name));
  const isImplied = (name: string): boolean =>
    (name === 'users' && used.has('auth')) || (name === 'restart' && used.has('snapshot'));
  return [...new Set(names)].filter((name) => !isImplied(name)).sort();
}

/** Returns the options of the failing request, if they tell its defect from others. */
export function optionsOf({ step, dependsOnRequest }: Failure): readonly string[] {
  if (step === undefined || dependsOnRequest !== true) return [];
  if (step.f === 'watch') return traitsOfStep(step).filter((trait) => trait.startsWith('watch '));
  const isKeyRequest = isEtcdRequest(step) && ['range', 'put', 'delete', 'txn'].includes(step.f);
  const options = isKeyRequest ? featuresOf([requestOf({ ...step, padding: 0 })])[0]! : [];
  return options.filter((option) => option !== 'txn' && option !== 'nested txn');
}

/** Whether every failure with this one's symptom is the same defect. */
export function isNamedBySymptom({ crash, symptom }: Failure): boolean {
  return crash !== undefined || isSelfExplaining(symptom);
}

export function needsOf({ failure, used }: Sighting): readonly string[] {
  return isSelfExplaining(failure.symptom) ? [] : [...ingredientsOf(used), ...optionsOf(failure)];
}

/** Whether the defect can be the cause of a failure in a case that used these features. */
export function explains(defect: Sighting, { failure, used }: Sighting): boolean {
  const { symptom, ignored, step: own } = defect.failure;
  if (isSelfExplaining(symptom) || isSelfExplaining(failure.symptom))
    return symptom === failure.symptom;
  const ofRequest: readonly FeatureName[] = own
    ? featuresOfStep(own).filter((name) => name !== 'nesting')
    : [];
  // A store that ignores a rule only in some state does so for many kinds of request.
  const isOfState =
    ignored !== undefined &&
    ignored === failure.ignored &&
    states.some((name) => defect.used.has(name) && !ofRequest.includes(name));
  if (symptom !== failure.symptom && !isOfState) return false;
  if (failure.proven !== undefined) return issuesOf(failure) === issuesOf(defect.failure);
  if (failure.crash !== undefined) return true;
  const traits = failure.step === undefined ? [] : traitsOfStep(failure.step);
  const present = [
    ...ingredientsOf(used),
    ...used,
    ...(used.has('snapshot') ? ['restart'] : []),
    ...(isOfState ? ofRequest : []),
  ];
  const ingredients = ingredientsOf(defect.used);
  // Only the failing request itself can have a defect of nesting, or of plain open-ended reads.
  const decisive = ['txn: nested', ...(ingredients.length === 0 ? ['range to the end'] : [])];
  const needed = own ? traitsOfStep(own).filter((trait) => decisive.includes(trait)) : [];
  return (
    ingredients.every((name) => present.includes(name)) &&
    [...optionsOf(defect.failure), ...needed].every((trait) => traits.includes(trait))
  );
}

/** One signature of a ledger can stand for several upstream issues, which its traits tell apart. */
function issuesOf({ proven }: Failure): string {
  return String(proven && candidateIssues(proven.check.id, proven.finding).map(({ id }) => id));
}

/** Whether a wrong response leaves the state right, and is too common to be avoided. */
function isIgnorable({ plan, failure: { symptom, step, reply, ignored } }: Defect): boolean {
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
function withFailingRead({ plan, failure: { step } }: Defect): Flaw {
  const isFinalRead = step !== undefined && !plan.steps.includes(step);
  if (!isFinalRead || !hasOnlyUsualSteps(plan)) return { plan };
  return { plan: { ...plan, steps: [...plan.steps, step] } };
}

/**
 * Keeps a plan away from the defects that always recur. It ignores their symptom if that is
 * enough, and otherwise loses the steps that would complete their plans.
 */
export function avoiding(defects: readonly Defect[], plan: Plan): Plan {
  const certain = defects.filter(
    ({ replays }) => replays.runs > 0 && replays.failures === replays.runs,
  );
  const ignores = [...new Set(certain.filter(isIgnorable).map(({ failure }) => failure.symptom))];
  const avoided = certain.filter((defect) => !isIgnorable(defect)).map(withFailingRead);
  return { ...withoutPlansOf(avoided, plan), ...(ignores.length > 0 && { ignores }) };
}

/** A plan that later ones should not contain. */
export type Flaw = Pick<Defect, 'plan'>;

/** Removes the steps that would complete the plan of one of these defects. */
export function withoutPlansOf(defects: readonly Flaw[], plan: Plan): Plan {
  const clusterTraits = traitsOfCluster(plan.cluster);
  const patterns = defects
    .filter((defect) =>
      traitsOfCluster(defect.plan.cluster).every((one) => clusterTraits.includes(one)),
    )
    .map((defect) => defect.plan.steps.map(patternOf));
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

/** Shrinking cannot turn one kind of operation into another, so the kind may be incidental. */
function patternOf(step: Step): readonly string[] {
  return traitsOfStep(step).filter((trait) => !/^txn: (?:put|range|delete|txn)$/.test(trait));
}
