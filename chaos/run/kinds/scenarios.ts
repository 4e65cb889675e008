/** A scenario as a test. The timed ones share the time that those of a fixed length leave. */
import { overallVerdict, skipped, verdictLabels } from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import type { ChaosResult } from '../../stage/options';
import type { Scenario } from '../../suites/harness/scenario';
import type { Job } from '../../time/schedule/job';
import { hasTag, notRunResult } from '../../stage';
import type { RunSettings } from '../../stage/test';
import { API } from '../../suites/table/results';
import { shares, TIMED_SECONDS_MIN } from '../../time/budget';
import { singleJobTest, type Session, type Test } from '../test';
import { SIMULATION } from './searches';

/** The time of each timed scenario in a quick run, or in a rerun. */
export const SHORT_SECONDS = 20;
/** The part of its usual duration that a scenario of a fixed length takes in its short form. */
const SHORT_FORM_FACTOR = 0.375;

export interface Series extends Partial<
  Pick<RunSettings, 'isShort' | 'point' | 'disk' | 'planFile'>
> {
  /** The scenarios that share the time. */
  readonly scenarios: readonly Scenario[];
  /** What the timed ones divide by their weights if there is no deadline. */
  readonly seconds: number;
  /** Whether they take no more than that under a deadline either. Default false. */
  readonly isLimited?: boolean;
  /** How a scenario of a fixed length starts among tests of other kinds. Default: no others. */
  readonly amongOthers?: Pick<Job, 'isFirstSlice' | 'isAlone'>;
}

export function isTimed({ tests }: Scenario): boolean {
  return hasTag(tests[0]!, 'timed');
}

/** The heaviest scenario gets the time that the others leave, but goes first if they leave none. */
export function orderOf(
  scenarios: readonly Scenario[],
  deadlineSeconds: number,
): readonly string[] {
  const timed = scenarios.filter(isTimed);
  const isTight = deadlineSeconds < TIMED_SECONDS_MIN * timed.length;
  if (isTight) timed.sort(({ weight: a = 1 }, { weight: b = 1 }) => b - a);
  return [...new Set([...timed, ...scenarios])].map(({ name }) => name);
}

export function scenarioTest(scenario: Scenario, series: Series): Test {
  const { name, promise: title, weight = 1 } = scenario;
  const { scenarios, amongOthers } = series;
  const usualSeconds = usualSecondsOf(scenario);
  const weights = sum(scenarios.filter(isTimed).map((one) => one.weight ?? 1));
  const timedSeconds = (series.seconds * weight) / Math.max(1, weights);
  const secondsMax = series.isLimited ? timedSeconds : Infinity;
  const isShortIn = (session: Session): boolean =>
    series.isShort || mustShorten(scenarios, session);
  return singleJobTest({
    name,
    rerunsAtOnce: isTimed(scenario) ? 2 : 1,
    job: (session) => {
      const ownSeconds = session.deadlineSeconds === undefined ? timedSeconds : 0;
      // The simulator blocks this process, and the table would wait for the end of a timed test.
      const after = session.jobs.get(SIMULATION) ?? session.jobs.get(API);
      const elastic = { isElastic: true, elasticSecondsMax: usualSeconds + secondsMax };
      if (isTimed(scenario))
        return { seconds: usualSeconds + ownSeconds, ...elastic, weight, after };
      const seconds = usualSeconds * (isShortIn(session) ? SHORT_FORM_FACTOR : 1);
      // A part of a fixed scenario proves nothing, so no other one is stopped to make room for it.
      return { kind: 'fixed', seconds, isFirstSlice: false, ...amongOthers };
    },
    run: async (session, { secondsLeft, report, ...slot }) => {
      const { build, settings, progress, deadlineSeconds } = session;
      if (isUnreachable(session)) return undefined;
      const checkShare = hasTag(scenario.tests[0]!, 'search') ? 0 : shares.checking;
      const spareSeconds = Math.max(0, (1 - checkShare) * secondsLeft() - usualSeconds);
      const isShort = isShortIn(session);
      const { runs, startError } = await build.scenario(scenario, {
        ...settings,
        ...series,
        ...slot,
        isShort,
        seconds: deadlineSeconds === undefined ? timedSeconds : Math.min(spareSeconds, secondsMax),
        onProgress: report,
        onNotice: progress.line,
      });
      if (!amongOthers) progress.line(`${name}: ${summaryOf(runs)}`);
      const note =
        'To meet --minutes, the long tests with a fixed amount of data ran as with --quick.';
      const rerun = { ...series, scenarios: [scenario], seconds: SHORT_SECONDS, isShort };
      return {
        runs,
        // In `verify`, such a scenario stands for the workloads.
        ...(startError &&
          amongOthers &&
          hasTag(scenario.tests[0]!, 'anySize') && { error: startError }),
        isUnreachable: startError?.code === 'notReady' && build.choice.kind === 'endpoints',
        warnings: isShort && !series.isShort ? [note] : [],
        again: () => scenarioTest(scenario, rerun),
      };
    },
    leftOut: (session) => {
      const check = { id: 'played', title };
      const result = isUnreachable(session)
        ? skipped(check, 'the endpoints did not respond')
        : session.scheduler.leftOutResult(check, name);
      return { runs: [notRunResult({ name, seed: session.settings.seed }, undefined, result)] };
    },
  });
}

function usualSecondsOf({ tests }: Scenario): number {
  return sum(tests.map(({ seconds }) => seconds));
}

function mustShorten(
  scenarios: readonly Scenario[],
  { deadlineSeconds = Infinity }: Session,
): boolean {
  const fixedSeconds = sum(scenarios.filter((one) => !isTimed(one)).map(usualSecondsOf));
  return fixedSeconds > (scenarios.some(isTimed) ? shares.fixedScenarios : 1) * deadlineSeconds;
}

/** Endpoints that do not respond would fail every later scenario in the same way. */
function isUnreachable({ outcomes }: Session): boolean {
  return [...outcomes.values()].some((outcome) => outcome.isUnreachable);
}

function summaryOf(runs: readonly ChaosResult[]): string {
  const checks = runs.flatMap(({ properties }) => properties);
  if (checks.every(({ verdict }) => verdict === 'skipped')) return checks[0]?.reason ?? 'skipped';
  const seconds = sum(runs.map((run) => run.seconds));
  return `${verdictLabels[overallVerdict(checks)]}, ${seconds.toFixed(0)} s`;
}
