/** Runs the scenarios of `crucible chaos` on one build, and combines their results. */
import {
  announcer,
  emptyReport,
  makeTarget,
  reportOf,
  runScenarioList,
  type ProfileName,
  type Scenario,
} from '../../chaos';
import type { TestRun } from '../../chaos/baseline/baseline';
import type { RunSettings } from '../../chaos/stage/test';
import { overallVerdict, verdictLabels, type PropertyResult, type RunReport } from '../../reports';
import { placeOf } from '../../reports/checkNames';
import { sum } from '../basics/lists';
import { progressOf, type Progress } from './baselineOptions';
import type { RunContext } from './runWithReport';

/** The time that the timed scenarios share if there is no deadline. */
export const TIMED_MINUTES = 5;
/** The time of each timed scenario in a quick run, or in a repeat that decides a regression. */
const SHORT_SECONDS = 20;

interface ScenarioOptions extends Pick<RunSettings, 'seed' | 'point' | 'disk'> {
  readonly selected: readonly Scenario[];
  readonly profile: ProfileName;
  readonly quick?: boolean;
  readonly short?: boolean;
  readonly members?: number;
  readonly plan?: string;
  readonly context: RunContext;
  readonly progress: Progress;
}

export async function runScenarios(run: TestRun, options: ScenarioOptions): Promise<RunReport> {
  const { target, only, signal, directory, deadlineSeconds, earlier } = run;
  const { selected, seed, profile, point, disk, context } = options;
  const progress = progressOf(run, options.progress);
  const line = (text: string): void => progress.line(text);
  const { announce = announcer(line) } = run;
  const places = only?.map(placeOf) ?? [undefined];
  // A check that all scenarios share may not say in which of them it failed.
  const scenarios = selected.filter(({ tests }) =>
    places.some((place) => place === undefined || tests.some(({ name }) => name === place)),
  );
  const timedSeconds = Math.min(
    TIMED_MINUTES * 60,
    only || options.quick ? SHORT_SECONDS * scenarios.length : Infinity,
  );
  const results = await runScenarioList({
    scenarios,
    seed,
    seconds: deadlineSeconds === undefined ? timedSeconds : 0,
    deadlineSeconds,
    isShort: options.quick === true || options.short === true,
    profile,
    memberCount: options.members,
    point,
    disk,
    planFile: options.plan,
    earlier,
    choice: target,
    signal,
    directory,
    makeCluster: async (place, settings) => makeTarget(target, place, settings, signal),
    ...(run.side === 'target' && { onTarget: context.onTarget }),
    onStatus: (text, parts) => progress.update(text, parts),
    onNotice: line,
    onScenario: ({ name }, outcomes) => {
      const checks = outcomes.flatMap(({ properties }) => properties);
      line(`${name}: ${summaryOf(checks, sum(outcomes.map(({ seconds }) => seconds)))}`);
      announce(name, checks);
    },
  });
  progress.update('writing the report');
  if (results.length === 0) return emptyReport(context, target.kind, 'nothing to do');
  const report = reportOf(results, { ...context, isNested: true });
  return {
    ...report,
    target: (results.find((result) => result.target.name !== 'none') ?? report).target,
  };
}

function summaryOf(checks: readonly PropertyResult[], seconds: number): string {
  const isSkipped = checks.length > 0 && checks.every(({ verdict }) => verdict === 'skipped');
  if (isSkipped) return checks[0]!.reason ?? 'skipped';
  return `${verdictLabels[overallVerdict(checks)]}, ${seconds.toFixed(0)} s`;
}
