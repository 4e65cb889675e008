/** The core of `crucible chaos`: runs scenarios and writes their report. */
import {
  announcer,
  makeTarget,
  runScenarioList,
  reportOf,
  emptyReport,
  TargetError,
  type ChaosResult,
  type ProfileName,
  type Scenario,
  type TargetChoice,
} from '../../../chaos';
import { overallVerdict, verdictLabels, type RunReport } from '../../../reports';
import {
  runWithReport,
  type FinishedRun,
  type RunContext,
  type ReportedRunPlan,
} from '../runWithReport';
import type { RunSettings } from '../../../chaos/stage';
import type { ProgressLine } from '../../runtime/command/progress';
import { UsageError } from '../../runtime/command/usageError';

export interface ScenariosRequest extends Omit<ReportedRunPlan, 'title' | 'target'> {
  readonly scenarios: readonly Scenario[];
  readonly target: TargetChoice;
  readonly seconds: number;
  readonly deadlineSeconds?: number | undefined;
  readonly isShort: boolean;
  readonly profile: ProfileName;
  readonly memberCount?: number | undefined;
  readonly point?: string | undefined;
  readonly disk?: RunSettings['disk'];
  readonly planFile?: string | undefined;
  /** Whether unavailable containers are an error. Default: fall back to processes. */
  readonly isStrict?: boolean;
  readonly progress: ProgressLine;
  readonly signal: AbortSignal;
}

export async function runScenarios(request: ScenariosRequest): Promise<FinishedRun> {
  const { scenarios, target } = request;
  const title = scenarios.length === 1 ? `chaos ${scenarios[0]!.name}` : 'chaos';
  const plan = { ...request, title, target: target.kind };
  return runWithReport(plan, (directory, context) => runAll(request, context, directory));
}

async function runAll(
  request: ScenariosRequest,
  { title, command, onTarget }: RunContext,
  directory: string,
): Promise<RunReport> {
  const { scenarios, seed, seconds, isShort, profile, signal, progress } = request;
  const { choice, caveat, note } = await resolveTarget(request, directory);
  if (note !== undefined) progress.line(note);
  const announce = announcer((line) => progress.line(line));
  const results = await runScenarioList({
    scenarios,
    seed,
    seconds,
    deadlineSeconds: request.deadlineSeconds,
    isShort,
    profile,
    memberCount: request.memberCount,
    point: request.point,
    disk: request.disk,
    planFile: request.planFile,
    signal,
    directory,
    makeCluster: async (place, options) => makeTarget(choice, place, options, signal),
    onTarget,
    onProgress: (text) => progress.update(text),
    onNotice: (text) => progress.line(text),
    onScenario: ({ name }, outcomes) => {
      progress.line(summaryOf(name, outcomes));
      announce(
        name,
        outcomes.flatMap(({ properties }) => properties),
      );
    },
  });
  progress.update('writing the report');
  const report =
    results.length > 0
      ? reportOf(results, { title, command, isNested: true })
      : emptyReport({ title, command }, choice.kind, 'nothing to do');
  const target = results.find((result) => result.target.name !== 'none')?.target ?? report.target;
  return {
    ...report,
    target,
    notes: note === undefined ? report.notes : [note, ...report.notes],
    ...(caveat === undefined ? {} : { caveat }),
  };
}

/** Returns the target to use. Without containers, it falls back to processes if that is allowed. */
async function resolveTarget(
  { target: choice, isStrict, signal }: ScenariosRequest,
  directory: string,
): Promise<{ readonly choice: TargetChoice; readonly caveat?: string; readonly note?: string }> {
  try {
    await makeTarget(choice, directory, {}, signal);
    return { choice };
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    const isContainer = 'runtime' in choice && choice.runtime === 'container';
    if (!isContainer || isStrict === true) throw new UsageError(error.message);
    return {
      choice: { ...choice, runtime: 'process' },
      caveat: 'on processes instead of containers',
      note: `using processes instead of containers: ${error.message}`,
    };
  }
}

function summaryOf(name: string, outcomes: readonly ChaosResult[]): string {
  const properties = outcomes.flatMap((result) => result.properties);
  const seconds = outcomes.reduce((sum, result) => sum + result.seconds, 0);
  const [first] = properties;
  const isSkipped = properties.every(({ verdict }) => verdict === 'skipped');
  if (first !== undefined && isSkipped) return `${name}: ${first.reason ?? 'skipped'}`;
  return `${name}: ${verdictLabels[overallVerdict(properties)]}, ${seconds.toFixed(0)} s`;
}
