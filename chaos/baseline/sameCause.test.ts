/** The regressions that different tests have found are joined only by experiment. */
import { findingOf } from '../../models';
import { regressionCount } from '../../reports/changeText';
import { legacyFailure, reportWith } from '../../reports/diagnosis/testing';
import type { Step } from '../plans/format/plan';
import { planText } from '../plans/format/planFile';
import { afterCompaction, compact, hasLimit, lost, read, storeWith } from '../plans/triage/testing';
import type { OpenedBuild } from './openBuild';
import { withComparison } from './results';
import { withSameCauses } from './sameCause';

const target = { runs: 5, failures: 5 };

function failure(signature: string, steps: Step[], trigger?: string[]) {
  const shows = {
    signature,
    title: '',
    symptom: lost.symptom,
    ...target,
    ...(trigger && { trigger }),
  };
  const plan = planText({ cluster: { members: 1 }, steps }, shows);
  const finding = findingOf(lost.kind, { observed: '', signature, plan });
  return legacyFailure(signature, '', { finding });
}

it.each([
  ['needs', afterCompaction, '1 regression'],
  ['does not need', hasLimit, '2 regressions'],
])('a situation that %s the trigger of a search', async (_, fires, count) => {
  const report = reportWith(failure('a', [compact, read]), failure('b', [compact], ['compact']));
  const trials = report.properties.map(({ finding }) => {
    return { ...finding!, outcome: 'regression', target, baseline: target } as const;
  });
  const build = { scope: { features: new Map() }, groundUntil: () => storeWith([fires, lost]) };
  const joined = await withSameCauses(
    withComparison(report, { target: report.target, trials }),
    build as unknown as OpenedBuild,
    new AbortController().signal,
  );
  expect(regressionCount(joined)).toBe(count);
});
