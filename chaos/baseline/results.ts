/** Turns a comparison with a baseline into the checks that decide the exit code. */
import { defineCheck, findingKinds, findingOf, type Finding } from '../../models';
import { isSevere } from '../../models/check';
import {
  failed,
  inconclusive,
  needing,
  passed,
  withSteps,
  type CheckResult,
  type PropertyResult,
  type RunReport,
} from '../../reports';
import type { ResponseChange, Trial } from '../../reports/changes';
import { describeTrial } from '../../reports/changeText';
import type { BaselineComparison } from '../../reports/runReport';
import { groupBy } from '../../src/basics/lists';
import { counted } from '../../src/basics/words';
import { crashFinding } from '../checks/crash';
import { numbered } from '../plans/search/results';
import { noRuns } from '../plans/triage/rates';
import { CONFIRMING_RUNS, type ComparedResponses } from './responses';
import { needsTrial } from './trials';

const comparedCheck = defineCheck({
  id: 'baseline/compared',
  title: 'Every finding was tried on the baseline, and the responses of both builds were compared',
  failureTitle: 'The builds could not be compared',
  category: 'other',
  evidence: { responses: 1 },
});

const responsesCheck = defineCheck({
  id: 'baseline/same-responses',
  title: 'Every response is the same as that of the baseline',
  kind: 'changed',
  failureTitle: 'A response differs from that of the baseline',
  category: 'api',
  effect: 'Clients that rely on the earlier response may break.',
  evidence: { responses: 1 },
});

const aliveCheck = defineCheck({
  ...findingKinds.crash,
  id: 'baseline/alive',
  title: 'No plan that the baseline survives crashes a member',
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
  readonly responses: ComparedResponses;
  readonly failsOnChange: boolean;
}

/** Adds a comparison to the report on the target. */
export function withComparison(report: RunReport, compared: Compared): RunReport {
  const { target, sinceAccepted, onlyOnBaseline, responses } = compared;
  const crashes = crashesIn(responses);
  const findings = distinct([...compared.trials, ...crashes.map(({ trial }) => trial)]);
  const changes = responses.changes.filter(({ crash }) => crash === undefined);
  const isNew = (trial: Trial): boolean =>
    trial.outcome === 'regression' && findings.includes(trial);
  const properties = [
    ...withTrials(report.properties, findings, sinceAccepted !== undefined),
    ...crashes.flatMap(({ trial, result }) => (isNew(trial) ? result : [])),
    ...(compared.failsOnChange ? changeResults(changes) : []),
    comparedResult(findings, responses),
  ];
  return {
    ...report,
    properties,
    baseline: { target, sinceAccepted, findings, responses: changes, onlyOnBaseline },
  };
}

/** If the target is the accepted build, all of its defects are old, and none needs a run. */
export function comparedWithItself(report: RunReport): RunReport {
  const findings = distinct(
    report.properties.filter(needsTrial).map(({ finding }) => {
      const { signature, title } = finding!;
      return { signature, title, outcome: 'both', target: noRuns, baseline: noRuns };
    }),
  );
  return {
    ...report,
    properties: withTrials(report.properties, findings, true),
    baseline: { target: report.target, sinceAccepted: [], findings, responses: [] },
  };
}

function distinct(trials: readonly Trial[]): readonly Trial[] {
  const sorted = trials.toSorted(
    (a, b) => outcomes.indexOf(a.outcome) - outcomes.indexOf(b.outcome),
  );
  return [...groupBy(sorted, ({ signature }) => signature).values()].map(([first]) => first!);
}

/** Gives each failure its trial. A regression still fails the run, and at night a severe defect. */
function withTrials(
  results: readonly PropertyResult[],
  trials: readonly Trial[],
  isNightly: boolean,
): readonly PropertyResult[] {
  const causeOf = (
    result: PropertyResult,
    path: readonly PropertyResult[],
  ): Finding | undefined => {
    if (needsTrial(result)) return result.finding;
    const cause = results.find(({ id }) => id === result.symptomOf);
    return cause && !path.includes(cause) ? causeOf(cause, [...path, cause]) : undefined;
  };
  return results.map((result) => {
    const own = trials.find(({ signature }) => signature === result.finding?.signature);
    // The entry still accepts such a failure, but the report says that the baseline lacks it.
    if (result.known && own?.outcome === 'regression') return { ...result, trial: own };
    const cause = causeOf(result, []);
    const trial = trials.find(({ signature }) => signature === cause?.signature);
    if (trial === undefined) return result;
    const fails = trial.outcome === 'regression' || (isNightly && isSevere(cause!));
    return { ...result, trial, ...(!fails && { known: describeTrial(trial) }) };
  });
}

/** Says whether the comparison did its work. Without that, "no regression" would prove nothing. */
function comparedResult(
  trials: readonly Trial[],
  { counts, doubt, planCount }: ComparedResponses,
): CheckResult {
  const evidence = { counts: { ...counts, findings: trials.length } };
  const untried = trials.filter(({ outcome }) => outcome === 'untried');
  const reasons = [
    untried.length > 0 &&
      `${counted(untried.length, 'finding')} could not be compared: ${untried[0]!.reason}`,
    doubt !== undefined &&
      `the responses to ${counts.plans} of ${counted(planCount, 'plan')} were compared: ${doubt}`,
  ].filter(Boolean);
  if (reasons.length > 0) return inconclusive(comparedCheck, evidence, reasons.join('; '));
  const needed = { plans: planCount, responses: Math.min(1, planCount) };
  return passed(needing(comparedCheck, needed), evidence);
}

/** A crash that only one build has is a finding, and its requests may be a vulnerability. */
export function crashesIn({
  changes,
}: ComparedResponses): readonly { trial: Trial; result: CheckResult }[] {
  return changes
    .filter(({ crash }) => crash !== undefined)
    .map(({ crash: found, lines, planFile }, i) => {
      const { side, crash } = found!;
      const finding = crashFinding(crash, 'explore', planFile === undefined ? {} : { planFile });
      const { signature, title } = finding;
      const tallyOf = (one: string) => ({
        runs: CONFIRMING_RUNS,
        failures: one === side ? CONFIRMING_RUNS : 0,
      });
      const outcome = side === 'target' ? 'regression' : 'fixed';
      const trial = {
        signature,
        title,
        outcome,
        target: tallyOf('target'),
        baseline: tallyOf('baseline'),
      } as const;
      const check = numbered(aliveCheck, i + 1);
      return {
        trial,
        result: { ...failed(check, {}, finding, { title, ...withSteps(lines) }), trial },
      };
    });
}

/** Returns a failure for each changed response, for users who want any change to fail the run. */
function changeResults(changes: readonly ResponseChange[]): readonly CheckResult[] {
  return changes.map(({ signature, title, lines }, i) => {
    const details = { signature: `changed:${signature}`, observed: title };
    const finding = findingOf(responsesCheck, {
      ...details,
      title: `${responsesCheck.failureTitle} (${signature})`,
    });
    return failed(numbered(responsesCheck, i + 1), {}, finding, { title, ...withSteps(lines) });
  });
}
