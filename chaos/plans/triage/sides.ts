/** The two builds of a comparison, and what a report says about a failure on one of them. */
import type { Finding } from '../../../models';
import type { Trial } from '../../../reports/result/changes';
import type { Compared } from './compareBuilds';

export type Side = 'target' | 'baseline';
export type Pair<T> = Readonly<Record<Side, T>>;

export function otherSide(side: Side): Side {
  return side === 'target' ? 'baseline' : 'target';
}

export function trialOf(
  { signature, title }: Pick<Finding, 'signature' | 'title'>,
  finder: Side,
  { outcome, own, other }: Compared,
  doubt?: string,
): Trial {
  const trial = { signature, title, target: other, baseline: other, [finder]: own };
  if (outcome === 'both') return { ...trial, outcome };
  if (outcome === 'only')
    return { ...trial, outcome: finder === 'target' ? 'regression' : 'fixed' };
  const reason = doubt ?? 'its runs were too few to tell whether the builds differ';
  // A failure of the target may be a regression, so the run has no verdict.
  return { ...trial, reason, outcome: finder === 'target' ? 'untried' : 'undecided' };
}
