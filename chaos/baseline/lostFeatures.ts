/**
 * Finds the features that only the baseline serves. Generated cases leave out what a store rejects,
 * so a run without the conformance table would otherwise pass a build that has lost a service.
 */
import { defineCheck, findingOf } from '../../models';
import { failed, inconclusive, passed, type CheckResult } from '../../reports';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import { isInternalError } from '../../src/basics/internalError';
import { groupBy } from '../../src/basics/lists';
import { listed } from '../../src/basics/words';
import { nameOfFlag } from '../plans/format/flags';
import { featureNames, features, type FeatureName } from '../plans/draw/features';
import { withRejectedFeatures } from '../plans/format/fit';
import { kinds } from '../plans/format/kinds';
import { requestOf } from '../plans/format/plan';
import { describePlanned } from '../plans/format/traits';
import type { Scope } from '../plans/draw/drawPlan';
import type { Survey } from '../plans/draw/survey';
import { singleJobTest, tested, type Outcome, type Tested } from '../run/test';
import type { Pair } from './openBuild';

const SURVEY = 'survey';

function has(scope: Scope, name: FeatureName): boolean {
  return [...scope.features.values()].some((names) => names.includes(name));
}

function sampleOf(name: FeatureName): string {
  return describePlanned(requestOf(features[name].sample!));
}

function onlyOnBaseline({ target, baseline }: Pair<Survey>): readonly FeatureName[] {
  return featureNames.filter((name) => has(baseline.scope, name) && !has(target.scope, name));
}

/** Describes the features and flags that generated cases can use only on the baseline. */
export function undrawnOn(builds: Pair<Survey>): readonly string[] {
  const flagsOf = ({ scope }: Survey): readonly string[] =>
    Object.values(scope.flags).flat().map(nameOfFlag);
  const flags = flagsOf(builds.baseline).filter((one) => !flagsOf(builds.target).includes(one));
  const names = [...new Set([...onlyOnBaseline(builds), ...flags])];
  return names.length === 0 ? [] : [`generated cases with ${listed(names)}`];
}

/** Returns a failure for each sample request that only the target has rejected. */
export function lostFeatures(builds: Pair<Survey>): Tested {
  const sampled = withRejectedFeatures(builds.target.scope);
  const lost = onlyOnBaseline(builds).filter((name) => has(sampled, name));
  const bySample = groupBy(lost, (name) => canonicalJson(features[name].sample));
  const outcomeOf = (survey: Survey): Outcome => ({
    checks: [...bySample.values()].map(([name]) => featureResult(survey, name!)),
  });
  const test = singleJobTest({
    name: SURVEY,
    rerunsAtOnce: 4,
    job: () => ({ seconds: 1 }),
    run: ({ build, settings }) =>
      build.open(settings).then(outcomeOf, (error: Error) => {
        if (isInternalError(error)) throw error;
        return undefined;
      }),
  });
  return tested(test, outcomeOf(builds.target));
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
