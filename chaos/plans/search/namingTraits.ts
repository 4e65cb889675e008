/** The traits that name a defect of `explore`: its features and options. Signatures hold them. */
import { requestOf, type Plan } from '../format/plan';
import { unusualTraitsOf } from '../format/unusualTraits';
import { isEtcdRequest } from '../format/requestShapes';
import { isSelfExplaining } from '../format/symptoms';
import { traitsOfSilence, traitsOfStep } from '../format/traits';
import type { Failure } from '../execute/failure';
import type { Counterexample } from '../triage/defects';
import type { FeatureName } from '../format/features';

/** These features only change timing or appear in most plans, so they tell no defects apart. */
const incidental: readonly FeatureName[] = [
  'concurrency',
  'contention',
  'repetition',
  'data',
  'inspection',
  'flags',
  'load',
  'traffic',
  'silence',
  'transactions',
];

/** Returns the features that a defect needs. A stop and a kill are both a restart. */
function ingredientsOf(used: ReadonlySet<FeatureName>): readonly string[] {
  const needed = [...used].filter((name) => !incidental.includes(name));
  const names = needed.map((name) => (name === 'kill' || name === 'stop' ? 'restart' : name));
  const isImplied = (name: string): boolean =>
    (name === 'users' && used.has('auth')) || (name === 'restart' && used.has('snapshot'));
  return [...new Set(names)].filter((name) => !isImplied(name)).sort();
}

/** Returns the options of the failing request, if they tell its defect from others. */
function optionsOf({ step, dependsOnRequest }: Failure): readonly string[] {
  if (step === undefined || dependsOnRequest !== true) return [];
  if (step.f === 'watch') return traitsOfStep(step).filter((trait) => trait.startsWith('watch '));
  const isKeyRequest = isEtcdRequest(step) && ['range', 'put', 'delete', 'txn'].includes(step.f);
  const options = isKeyRequest ? unusualTraitsOf([requestOf({ ...step, padding: 0 })])[0]! : [];
  return options.filter((option) => option !== 'txn' && option !== 'nested txn');
}

/** Returns who is silent in a plan, and beside which chores, which tells one hang from another. */
function silencesOf({ steps }: Plan): readonly string[] {
  const traits = steps.flatMap((step) => (step.f === 'silence' ? traitsOfSilence(step) : []));
  return [...new Set(traits)].sort().reverse();
}

export function namingTraitsOf({ failure, used, plan }: Counterexample): readonly string[] {
  if (isSelfExplaining(failure.symptom)) return [];
  return [...ingredientsOf(used), ...silencesOf(plan), ...optionsOf(failure)];
}
