/** Compares a failure with the stored defects, by the rules and experiments of `sameness.ts`. */
import type { Tally } from '../../../reports/result/changes';
import type { ShrinkLimits } from '../shrink/shrinkPlan';
import { containsPlan } from '../format/patterns';
import type { Counterexample } from './defects';
import { alwaysFails } from './rates';
import { isSought } from './replay';
import type { Runs } from './runs';
import { hasTriggerOf, isAlike, runWithout } from './sameness';
import type { StoredDefect } from './stored';

export type Comparison =
  /** The failure, perhaps in a smaller plan, lacks a part of every stored trigger. */
  | { readonly outcome: 'new'; readonly found: Counterexample }
  /** `resembles` rests on a few runs, which are too few unless the stored plan is in this one. */
  | { readonly outcome: 'repeats' | 'resembles'; readonly stored: StoredDefect }
  | { readonly outcome: 'open' };

export interface ComparisonOptions extends ShrinkLimits {
  readonly stored: readonly StoredDefect[];
  readonly runs: Runs;
  readonly isParallel: boolean;
  /** Whether this build has a stored defect; undefined if its runs have no verdict. */
  readonly isPresent: (stored: StoredDefect) => Promise<boolean | undefined>;
  /** Whether the answer must be final, however many runs that takes. */
  readonly isFinal: boolean;
}

/** The passes of an experiment that has no control. A second race needs several runs to show. */
const passCounts = {
  /** The stored defect is a race, so another one may have caused this failure. */
  race: 10,
  /** The plan fails earlier anyway. */
  shadowed: 20,
};

export function couldExplain(stored: StoredDefect, found: Counterexample): boolean {
  const { shows, trigger, defect, hasWorsened } = stored;
  const category = shows.category ?? defect?.failure.kind.category;
  if (trigger === undefined || hasWorsened) return false;
  return hasTriggerOf({ ...shows, ...(category && { category }) }, trigger, found);
}

/** Returns the stored defects that need a trigger for this failure, the likeliest first. */
export function lackingTriggers(
  all: readonly StoredDefect[],
  found: Counterexample,
): StoredDefect[] {
  const likenessOf = ({ shows }: StoredDefect): number => Number(isAlike(shows, found.failure));
  return all
    .filter((stored) => stored.needsTriggerFor(found))
    .sort((a, b) => likenessOf(b) - likenessOf(a));
}

/** Returns the record of a plan of the defect that has this symptom, and is part of this plan. */
export function formIn({ defect, forms }: StoredDefect, found: Counterexample): Tally | undefined {
  // An exit names no step. If the case went on past the defect's steps, they did not cause it.
  const { step = found.phase === 'steps' ? found.plan.steps.at(-1) : undefined } = found.failure;
  return [...(defect ? [defect] : []), ...forms].find(
    ({ failure, plan }) =>
      failure.symptom === found.failure.symptom && containsPlan(found.plan, plan, step),
  )?.replays;
}

export async function compare(
  found: Counterexample,
  options: ComparisonOptions,
): Promise<Comparison> {
  let best: Comparison = { outcome: 'new', found };
  const rankOf = ({ shows }: StoredDefect): number => Number(isSought(shows, found.failure));
  for (const stored of options.stored.toSorted((a, b) => rankOf(b) - rankOf(a))) {
    if (!couldExplain(stored, found)) continue;
    const isPresent = await options.isPresent(stored);
    if (isPresent === undefined) best = { outcome: 'open' };
    // Only a run of an old plan says what harm it does.
    if (!isPresent || !couldExplain(stored, found)) continue;
    const comparison = await compareWith(stored, found, options);
    if (comparison !== undefined) return comparison;
  }
  return best;
}

/** Returns undefined if the experiment says nothing, because the failure hardly recurs. */
async function compareWith(
  stored: StoredDefect,
  found: Counterexample,
  options: ComparisonOptions,
): Promise<Comparison | undefined> {
  const form = formIn(stored, found);
  const isHint = form === undefined && !options.isFinal && !found.isShadowed;
  const isCertain = form !== undefined && alwaysFails(form);
  const fewPasses = isCertain || alwaysFails(stored.shows) ? 1 : passCounts.race;
  const { remaining, doubt } = await runWithout(stored.trigger!, found, {
    ...options,
    passCount: isHint || isCertain ? fewPasses : found.isShadowed ? passCounts.shadowed : undefined,
    run: (plan) => options.runs.hastily(found, plan),
  });
  const outcome = isHint ? 'resembles' : 'repeats';
  let result: Comparison = doubt === 'no verdict' ? { outcome: 'open' } : { outcome, stored };
  // A plan may have several triggers, so each smaller one is compared with the other defects.
  for (const smaller of remaining) {
    const others = options.stored.filter((other) => other !== stored);
    const comparison = await compare(smaller, { ...options, stored: others });
    if (comparison.outcome === 'new') return comparison;
    if (result.outcome === 'repeats') result = comparison;
  }
  if (remaining.length > 0 || doubt === undefined || doubt === 'no verdict') return result;
  // No experiment separates two races with the same trigger, so their symptom decides.
  const mayBeSame = doubt === 'rare' || isSought(stored.shows, found.failure);
  return mayBeSame && !alwaysFails(stored.shows) ? result : undefined;
}
