/**
 * Finds the features that only the baseline serves. Generated cases leave out what a store rejects,
 * so a run without the conformance table would otherwise pass a build that has lost a service.
 */
import { isDeepStrictEqual } from 'node:util';

import { defineCheck, findingOf } from '../../models';
import { failed, inconclusive, passed, type CheckResult } from '../../reports';
import { featureNames, features, type FeatureName } from '../plans/draw/features';
import { withRejectedFeatures } from '../plans/format/fit';
import { kinds } from '../plans/format/kinds';
import { requestOf } from '../plans/format/plan';
import { describePlanned } from '../plans/format/traits';
import type { Scope } from '../plans/draw/drawPlan';
import type { Survey } from '../plans/draw/survey';

export const SURVEY = 'survey';

function has(scope: Scope, name: FeatureName): boolean {
  return [...scope.features.values()].some((names) => names.includes(name));
}

function sampleOf(name: FeatureName): string {
  return describePlanned(requestOf(features[name].sample!));
}

/** Returns one feature for each sample request that only the target has rejected. */
export function lostFeatures(target: Scope, baseline: Scope): readonly FeatureName[] {
  const sampled = withRejectedFeatures(target);
  const lost = featureNames.filter(
    (name) => has(baseline, name) && has(sampled, name) && !has(target, name),
  );
  const firstLike = (name: FeatureName): FeatureName | undefined =>
    lost.find((other) => isDeepStrictEqual(features[other].sample, features[name].sample));
  return lost.filter((name) => firstLike(name) === name);
}

export function featureResult({ scope, unanswered }: Survey, name: FeatureName): CheckResult {
  const check = defineCheck({
    ...kinds.rejected,
    id: `${SURVEY}/${name}`,
    title: `The feature "${name}" of generated cases is served, as by the baseline`,
    evidence: { operations: 1 },
  });
  if (unanswered.includes(name))
    return inconclusive(check, {}, `${sampleOf(name)} got no response`);
  if (has(scope, name)) return passed(check, { operations: 1 });
  const finding = findingOf(check, {
    signature: `unsupported:${name}`,
    title: `The store rejects ${sampleOf(name)}`,
    observed: `${sampleOf(name)} was rejected, so no case has used the feature "${name}"`,
    trigger: 'client',
  });
  return failed(check, { operations: 1 }, finding);
}
