/** Adds a comparison to a report: the trial of each failure, and the changes of the record. */
import { defineCheck } from '../../../models';
import { inconclusive, needing, passed, type CheckResult, type RunReport } from '../../../reports';
import type { Trial } from '../../../reports/result/changes';
import type { BaselineComparison } from '../../../reports/result/runReport';
import { counted } from '../../../src/base/helpers/words';
import type { RecordResults } from '../../suites/record/results';
import { isOwnFailure } from './trials';

const comparedCheck = defineCheck({
  id: 'baseline/compared',
  title: 'Every finding was tried on the baseline, and the records of both builds were compared',
  failureTitle: 'The builds could not be compared',
  category: 'other',
  evidence: { responses: 1 },
});

/** A target may fail only its first start, and its later passes say nothing about the baseline. */
export const notComparedResult: CheckResult = inconclusive(
  comparedCheck,
  {},
  'the builds were not compared, because the first start of the target failed',
);

/** If several trials share a signature, the report keeps the first outcome in this order. */
const outcomes: readonly Trial['outcome'][] = [
  'regression',
  'untried',
  'both',
  'fixed',
  'undecided',
];

interface Compared extends Pick<BaselineComparison, 'target' | 'sinceAccepted' | 'onlyOnBaseline'> {
  readonly trials: readonly Trial[];
  /** Default: no record was compared. */
  readonly recorded?: RecordResults;
}

/** Adds a comparison to the report on the target. */
export function withComparison(report: RunReport, compared: Compared): RunReport {
  const { target, sinceAccepted, onlyOnBaseline, trials, recorded } = compared;
  const { checks = [], responses = [], record } = recorded ?? {};
  const findings = distinct([...trials, ...(recorded?.findings ?? [])]);
  const properties = [
    ...report.properties.map((result) => {
      const trial = findings.find(({ signature }) => signature === result.finding?.signature);
      return trial && isOwnFailure(result) ? { ...result, trial } : result;
    }),
    ...checks,
    comparedResult(findings, recorded),
  ];
  return {
    ...report,
    properties,
    baseline: { target, sinceAccepted, findings, responses, onlyOnBaseline, record },
  };
}

function distinct(trials: readonly Trial[]): readonly Trial[] {
  const sorted = trials.toSorted(
    (a, b) => outcomes.indexOf(a.outcome) - outcomes.indexOf(b.outcome),
  );
  return [...Map.groupBy(sorted, ({ signature }) => signature).values()].map(([first]) => first!);
}

/** Says whether the comparison did its work. Without that, "no regression" would prove nothing. */
export function comparedResult(
  trials: readonly Trial[],
  { record, doubt }: Partial<RecordResults> = {},
): CheckResult {
  const { facts = 0, parts = 0 } = record ?? {};
  // Programs read the first two counts by these older names.
  const evidence = { counts: { plans: parts, responses: facts, findings: trials.length } };
  const untried = trials.filter(({ outcome }) => outcome === 'untried');
  const reasons = [
    ...[...Map.groupBy(untried, ({ reason }) => reason)].map(
      ([reason, { length }]) => `${counted(length, 'finding')} could not be compared: ${reason}`,
    ),
    doubt,
  ].filter(Boolean);
  if (reasons.length > 0) return inconclusive(comparedCheck, evidence, reasons.join('; '));
  return passed(needing(comparedCheck, { plans: parts }), evidence);
}
