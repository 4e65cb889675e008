/** Runs the tests that the flags of `verify`, `chaos` or `replay` select, and prints the result. */
import { scenarios, TargetError, type TargetChoice } from '../../chaos';
import { NIGHT_MINUTES_MAX } from '../../chaos/time/budget';
import { thisMachine } from '../../chaos/time/machine';
import { runWithCoverage } from '../../chaos/cluster/coverage/reach';
import { buildOf } from '../../chaos/run/build';
import { titleOf } from '../../chaos/run/collect';
import { isTimed } from '../../chaos/run/kinds/scenarios';
import { run } from '../../chaos/run/run';
import { select, type Preset, type Selectors } from '../../chaos/run/select';
import type { Progress } from '../../chaos/run/test';
import type { CliInvocation, RunReport } from '../../reports';
import { ACCEPTED_PREFIX } from '../../reports/nights/builds';
import type { Shard } from '../base/helpers/shard';
import { startTask } from '../base/runtime/command/interrupt';
import { kubernetesCheck } from '../simulator/sweep/kubernetesCheck';
import { simulationCheck } from '../simulator/sweep/simulationCheck';
import { changesSince } from './acceptedBuild';
import { baselineFromOptions, type baselineFlags, type diffFlag } from './baselineOptions';
import type { OptionsOf } from './flags';
import { finishRun, planOf, type RunOptions } from './runOutput';
import { runWithReport } from './runWithReport';
import { checkBinaries } from './verify/binaryCheck';
import { checkMemberCount } from './verify/memberOptions';
import { targetFromOptions, type TargetOptions } from './verify/targetOptions';

type PresetOptions = Selectors &
  TargetOptions &
  RunOptions &
  OptionsOf<typeof baselineFlags & typeof diffFlag> & {
    readonly members?: number;
    readonly shard?: Shard;
    readonly strict?: true;
  };

/** All that a run starts or measures. Simulated jobs put fakes here. */
export const surroundings = { buildOf, checkBinaries, machine: thisMachine };

export async function runPreset(
  preset: Preset,
  given: PresetOptions,
  invocation: CliInvocation,
): Promise<void> {
  const options = preset === 'chaos' ? withNightLimit(given) : given;
  const { profile, members: memberCount, shard, diff, known } = options;
  using task = startTask();
  const { print, signal } = task;
  const progress: Progress = {
    update: (...status) => task.progress.update(...status),
    line: print,
  };
  const baseline = baselineFromOptions(options);
  const wanted = targetFromOptions(options, print);
  checkMemberCount(wanted, memberCount);
  const suite = select(
    preset,
    options,
    profile === 'kubernetes' ? kubernetesCheck : simulationCheck,
  );
  const plan = {
    // The limit of a night is none that its user has chosen.
    ...planOf(
      { ...options, minutes: options === given ? given.minutes : undefined },
      invocation,
      task,
    ),
    deadlineSeconds: options.minutes && options.minutes * 60,
    title: titleOf(suite, wanted.kind),
    target: wanted.kind,
    builds: { target: wanted, baseline: baseline?.target },
    shard,
    checkTargets: () => surroundings.checkBinaries(wanted, baseline?.target, task),
  };
  const finished = await runWithReport(plan, async (directory, { command, onTarget }) => {
    const { seed, earlier, deadlineSeconds } = plan;
    const note = preset === 'chaos' && (await fallbackNote(wanted, options, directory, signal));
    if (note) print(note);
    const runtime = note ? ({ runtime: 'process' } as const) : {};
    const runOn = async (target: TargetChoice): Promise<RunReport> => {
      await using build = surroundings.buildOf({ ...target, ...runtime }, signal);
      await using other =
        baseline && surroundings.buildOf({ ...baseline.target, ...runtime }, signal);
      const sinceAccepted = baseline?.isAccepted
        ? changesSince(baseline.target, target)
        : undefined;
      return await run(suite, {
        build,
        baseline: baseline && { ...baseline, build: other!, sinceAccepted },
        settings: { seed, profile, memberCount, directory, signal, earlier, onTarget },
        known: known?.entries,
        machine: surroundings.machine(),
        command,
        deadlineSeconds,
        progress,
      });
    };
    const report = await (diff
      ? runWithCoverage({ target: wanted, diff, directory }, runOn)
      : runOn(wanted));
    if (!note) return report;
    return {
      ...report,
      notes: [note, ...report.notes],
      caveat: 'on processes instead of containers',
    };
  });
  finishRun(finished, options, task);
}

/** A night has a default limit. In old copies of nightly.sh, `--minutes` is that of the search. */
function withNightLimit(options: PresetOptions): PresetOptions {
  const { baseline, minutes, searchMinutes, earlier, only = [] } = options;
  if (earlier !== undefined && searchMinutes && !minutes)
    return { ...options, minutes: Math.max(searchMinutes, NIGHT_MINUTES_MAX) };
  const isSearch = scenarios.every((one) => isTimed(one) || !only.includes(one.name));
  if (!baseline?.startsWith(ACCEPTED_PREFIX) || !minutes || searchMinutes || !isSearch)
    return options;
  return { ...options, searchMinutes: minutes, minutes: Math.max(minutes, NIGHT_MINUTES_MAX) };
}

/** Says why processes replace the containers, if they do. @throws if the target is unavailable. */
async function fallbackNote(
  choice: TargetChoice,
  { strict }: PresetOptions,
  directory: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  await using build = surroundings.buildOf(choice, signal);
  try {
    await build.makeCluster(directory, {});
    return undefined;
  } catch (error) {
    const isContainer = 'runtime' in choice && choice.runtime === 'container';
    if (!(error instanceof TargetError) || !isContainer || strict) throw error;
    return `using processes instead of containers: ${error.message}`;
  }
}
