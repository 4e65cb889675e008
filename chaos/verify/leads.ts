/**
 * Turns rows of the conformance table into work for the searches. A small incompatibility would
 * otherwise be met in a long plan, cost minutes of shrinking, and end the plans that meet it later.
 */
import type { Sequence } from '../plans/draw/sequences';
import type { Plan } from '../plans/format/plan';
import { isUsual } from '../plans/format/requestTraits';
import { traitsOfStep } from '../plans/format/traits';
import type { Attempt } from '../validate/attempts';

/** On a slow store, the lists go on growing while the searches run. */
export interface Leads {
  /** Resolves when the searches should begin. */
  readonly ready: Promise<unknown>;
  /** The requests of the wrong rows. `requests` runs them first, and has little to shrink. */
  readonly sequences: () => readonly Sequence[];
  /** The requests that most cases of `explore` leave out. */
  readonly flaws: () => readonly Plan[];
}

export function sequencesIn(attempts: readonly Attempt[]): readonly Sequence[] {
  return attempts.flatMap(({ result, plan }) => (result === 'wrong' && plan ? [plan.steps] : []));
}

export function flawsIn(attempts: readonly Attempt[]): readonly Plan[] {
  return attempts.flatMap(({ result, plan }): Plan | [] => {
    const step = plan?.steps.at(-1);
    if (step === undefined || plan!.isInvalid || result === 'noResponse') return [];
    // Without plain requests, or without all transactions, a case could find nothing.
    const traits = traitsOfStep(step).map((trait) => trait.replace(/^txn(?:: |$)/, ''));
    const isPlain = isUsual(new Set(traits.filter(Boolean)));
    return isPlain ? [] : { cluster: { members: 1 }, steps: [step] };
  });
}
