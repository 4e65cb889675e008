/** The regressions that different tests have found are joined only by experiment. */
import { findingOf } from '../../../models';
import { regressionCount } from '../../../reports/result/changeText';
import { legacyFailure, reportWith } from '../../../reports/verdict/testing';
import type { Step } from '../../plans/format/plan';
import { planText } from '../../plans/format/planFile';
import {
  afterCompaction,
  compact,
  hasLimit,
  lost,
  put,
  read,
  storeWith,
  wrong,
  type Planted,
} from '../../plans/triage/testing';
import type { OpenedBuild } from '../../plans/search/openBuild';
import { withComparison } from './results';
import { withSameCauses } from './sameCause';
import type { RunReport } from '../../../reports';
import type { Failure } from '../../plans/execute/failure';

const target = { runs: 5, failures: 5 };

function failure(
  signature: string,
  steps: Step[],
  trigger?: string[],
  { symptom }: Pick<Failure, 'symptom'> = lost,
) {
  const shows = {
    signature,
    title: '',
    symptom,
    ...target,
    ...(trigger && { trigger }),
  };
  const plan = planText({ cluster: { members: 1 }, steps }, shows);
  const finding = findingOf(lost.kind, { observed: '', signature, plan });
  return legacyFailure(signature, '', { finding });
}

async function countOf(report: RunReport, ...defects: Planted[]) {
  const trials = report.properties.map(({ finding }) => {
    return { ...finding!, outcome: 'regression', target, baseline: target } as const;
  });
  const buildWith = (...own: Planted[]) =>
    ({
      scope: { features: new Map() },
      executorUntil: () => storeWith(...own),
    }) as unknown as OpenedBuild;
  const joined = await withSameCauses(withComparison(report, { target: report.target, trials }), {
    builds: { target: buildWith(...defects), baseline: buildWith() },
    signal: new AbortController().signal,
  });
  return regressionCount(joined);
}

it.each([
  ['needs', afterCompaction, '1 regression'],
  ['does not need', hasLimit, '2 regressions'],
])('a situation that %s the trigger of a search', async (_, fires, count) => {
  const report = reportWith(failure('a', [compact, read]), failure('b', [compact], ['compact']));
  expect(await countOf(report, [fires, lost])).toBe(count);
});

describe('two findings whose triggers differ', () => {
  const atCompaction: Planted = [({ f }) => f === 'compact', lost];
  const report = reportWith(
    failure('a', [put, compact], ['write', 'compact']),
    failure('b', [read, compact], ['range with limit', 'compact']),
  );

  it('are joined if the same kind of step does the first damage', async () => {
    expect(await countOf(report, atCompaction)).toBe('1 regression');
  });

  it('stay apart if one plan is damaged by another step', async () => {
    expect(await countOf(report, atCompaction, [hasLimit, lost])).toBe('2 regressions');
  });
});

it('a second bug stays apart, although it needs the whole trigger of the first', async () => {
  const report = reportWith(
    failure('a', [compact, put], ['compact']),
    failure('b', [compact, read], undefined, wrong),
  );
  const atWrite: Planted = [({ f }, before) => f === 'put' && before.length > 0, lost];
  expect(await countOf(report, atWrite, [afterCompaction, wrong])).toBe('2 regressions');
});
