/** Turns a comparison with a baseline into the checks that decide the exit code. */
import { defineCheck, findingKinds, findingOf } from '../../models';
import {
  failed,
  inconclusive,
  needing,
  passed,
  withSteps,
  type CheckResult,
  type PropertyResult,
} from '../../reports';
import type { ResponseChange, Trial } from '../../reports/changes';
import { describeTrial } from '../../reports/changeText';
import { counted } from '../../src/basics/words';
import { crashFinding } from '../checks/crash';
import { numbered } from '../plans/search/results';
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

/** Gives each failure its trial. Only a regression still fails the run. */
export function withTrials(
  results: readonly PropertyResult[],
  trials: readonly Trial[],
): readonly PropertyResult[] {
  const trialOf = (result: PropertyResult, path: readonly PropertyResult[]): Trial | undefined => {
    if (needsTrial(result))
      return trials.find(({ signature }) => signature === result.finding!.signature);
    const cause = results.find(({ id }) => id === result.symptomOf);
    return cause && !path.includes(cause) ? trialOf(cause, [...path, cause]) : undefined;
  };
  return results.map((result) => {
    const trial = trialOf(result, []);
    if (trial === undefined) return result;
    return {
      ...result,
      trial,
      ...(trial.outcome !== 'regression' && { known: describeTrial(trial) }),
    };
  });
}

/** Says whether the comparison did its work. Without that, "no regression" would prove nothing. */
export function comparedResult(
  trials: readonly Trial[],
  { counts, doubt }: ComparedResponses,
  planCount: number,
  needsResponses = true,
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
  const needed = { plans: planCount, responses: Number(needsResponses) };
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
export function changeResults(changes: readonly ResponseChange[]): readonly CheckResult[] {
  return changes.map(({ signature, title, lines }, i) => {
    const details = { signature: `changed:${signature}`, observed: title };
    const finding = findingOf(responsesCheck, {
      ...details,
      title: `${responsesCheck.failureTitle} (${signature})`,
    });
    return failed(numbered(responsesCheck, i + 1), {}, finding, { title, ...withSteps(lines) });
  });
}
