/** `crucible chaos`: runs fault scenarios on real clusters, and writes one report for all. */
import { Argument, Command, Option } from 'commander';
import { EXPLORE, hasTag, PlanFileError, readPlan, scenarios, situations } from '../../../chaos';
import type { ProfileName, Scenario } from '../../../chaos';
import { runScenarios, type ScenariosRequest } from '../chaos/runScenarios';
import { onInterrupt } from '../../runtime/command/interrupt';
import { invocationOf, recordOptions } from '../invocation';
import { listOption, listTests } from '../listTests';
import { ProgressLine } from '../../runtime/command/progress';
import { addRunOptions, drawSeed, finishRun, type RunFlags } from '../runOutput';
import { parseShard } from '../shard';
import type { Shard } from '../../basics/shard';
import { listed } from '../../basics/words';
import { UsageError } from '../../runtime/command/usageError';
import { checkMemberCount, membersOption } from '../verify/memberOptions';
import {
  profileOption,
  addTargetOptions,
  settleTarget,
  targetFromOptions,
} from '../verify/targetOptions';
import type { TargetOptions } from '../verify/targetOptions';
import { addHelpSections, examples, nameList, paragraph, RUN_EXIT_CODES } from '../help/layout';
import { groupOptions } from '../help/optionGroups';
import { duration } from '../units';
import { closest, unknownName } from '../usage/names';
import { adding, Mistake, replacing, withoutOperand } from '../usage/mistake';

interface ChaosCommandOptions extends TargetOptions, RunFlags {
  readonly all?: boolean;
  readonly list?: boolean;
  readonly minutes?: number;
  readonly short?: boolean;
  readonly strict?: boolean;
  readonly profile: ProfileName;
  readonly shard?: Shard;
  readonly members?: number;
  readonly point?: string;
  readonly disk?: ScenariosRequest['disk'];
  readonly plan?: string;
}

/** The time that the timed scenarios share if there is no deadline. */
const TIMED_MINUTES = 5;

const scenarioNames = scenarios.map(({ name }) => name);

const helpSections = [
  nameList(
    'Scenarios:',
    scenarios.map(({ name, promise }) => [name, promise]),
  ),
  examples(
    ['Generated cases on your build of etcd', 'crucible chaos explore etcd:bin/etcd --minutes 10'],
    ['Two scenarios on the built-in reference store', 'crucible chaos kill lag'],
    ['One scenario on three members of the etcd on PATH', 'crucible chaos memory --target etcd'],
    ['Crashes at every file system call', 'crucible chaos crashes --target etcd --minutes 3'],
    ['In containers', 'crucible chaos kill --runtime container'],
    ['A nightly job: the second of four shards', 'crucible chaos --all --minutes 30 --shard 2/4'],
  ),
  paragraph(RUN_EXIT_CODES),
];

const optionGroups = {
  'Common options':
    '--target --endpoints --all --list --minutes --short --profile --known --seed --out',
  'Power failures': '--disk',
  'Reproducing a finding': '--plan --point',
  'In CI': '--shard --strict --update-known',
};

export function chaosCommand(): Command {
  const command = new Command('chaos')
    .addArgument(new Argument('[scenarios...]', 'scenario names, and optionally the target'))
    .option('--all', 'run all scenarios')
    .addOption(listOption())
    .option(
      '--minutes <time>',
      'deadline of the run; the timed scenarios get the time that the others leave ' +
        `(default: no deadline, and ${TIMED_MINUTES} for the timed scenarios)`,
      duration('minutes'),
    )
    .addOption(profileOption())
    .addOption(membersOption('the timed scenarios (default: set by each scenario)'))
    .option('--plan <file>', `run one stored plan of ${EXPLORE}, up to 10 times or until it fails`)
    .option('--point <name>', 'repeat the attempt that a finding names, until it fails again')
    .addOption(
      new Option(
        '--disk <states>',
        'what a power failure of crashes and power may leave: the states of ext4 and XFS, all ' +
          'that POSIX allows, or that of a real loop disk ' +
          '(default: journal; for power as root, loop)',
      ).choices(['journal', 'posix', 'loop']),
    )
    .option('--short', 'write less data and shorten the waits, but run the same checks')
    .option('--strict', 'exit with code 64 if Docker is missing, instead of using processes')
    .option('--shard <i/n>', 'run every n-th scenario, starting with the i-th', parseShard)
    .hook('preAction', (self) => settleTarget(self, self.args.filter(isTarget)))
    .action(chaos);
  addHelpSections(addRunOptions(addTargetOptions(command)), ...helpSections);
  return recordOptions(groupOptions(command, optionGroups));
}

/** Whether an operand is meant as the target. The names of scenarios are plain words. */
function isTarget(operand: string): boolean {
  return (
    /[:/.]/.test(operand) || closest(operand, ['etcd', 'reference', 'localhost']) !== undefined
  );
}

async function chaos(
  operands: readonly string[],
  options: ChaosCommandOptions,
  command: Command,
): Promise<void> {
  if (options.list === true) return listTests(options);
  const { minutes, short, profile, seed = drawSeed(), shard, out, members, point } = options;
  const names = operands.filter((word) => !isTarget(word)).flatMap((word) => word.split(','));
  if (options.plan !== undefined && names.length === 0) names.push(EXPLORE);
  const selected = shardOf(selectScenarios(names, options.all === true), shard);
  checkPlan(options.plan, selected);
  checkPoint(point, selected);
  const progress = new ProgressLine(process.stderr);
  const target = targetFromOptions(options, (line) => progress.line(line));
  checkMemberCount(target, members);
  const fixed = selected.filter(({ tests }) => !hasTag(tests[0]!, 'anySize'));
  if (members !== undefined && fixed.length > 0)
    progress.line(`--members does not apply to ${listed(fixed.map(({ name }) => name))}.`);
  if (options.disk && !selected.some(({ name }) => name === 'crashes' || name === 'power'))
    progress.line('--disk applies only to crashes and power.');
  using interrupt = onInterrupt((text) => progress.line(text));
  const { report, directory } = await runScenarios({
    scenarios: selected,
    target,
    memberCount: members,
    point,
    disk: options.disk,
    planFile: options.plan,
    seconds: minutes === undefined ? TIMED_MINUTES * 60 : 0,
    deadlineSeconds: minutes === undefined ? undefined : minutes * 60,
    isShort: short === true,
    profile,
    seed,
    progress,
    signal: interrupt.signal,
    runsDirectory: out,
    invocation: invocationOf(
      command,
      selected.map(({ name }) => name),
    ),
    known: options.known,
    shard,
    announcements: options,
    isStrict: options.strict === true,
  });
  progress.clear();
  finishRun(report, directory, options, interrupt.signal.aborted);
}

function checkPlan(file: string | undefined, selected: readonly Scenario[]): void {
  if (file === undefined) return;
  if (selected.some(({ name }) => name !== EXPLORE))
    throw new UsageError(`--plan applies only to the scenario ${EXPLORE}`);
  try {
    readPlan(file);
  } catch (error) {
    throw error instanceof PlanFileError ? new UsageError(error.message) : error;
  }
}

function checkPoint(point: string | undefined, selected: readonly Scenario[]): void {
  const [only, ...others] = selected;
  if (point === undefined || (others.length === 0 && only?.isPoint?.(point))) return;
  const searches = scenarios.filter(({ isPoint }) => isPoint).map(({ name }) => name);
  throw new UsageError(
    others.length === 0 && only?.isPoint
      ? `"${point}" is not a point of ${only.name}; copy one from the report of a finding`
      : `--point needs exactly one of these scenarios: ${searches.join(', ')}`,
  );
}

function selectScenarios(names: readonly string[], all: boolean): readonly Scenario[] {
  const unknown = names.find((name) => !scenarioNames.includes(name));
  if (unknown !== undefined) throw unknownScenario(unknown);
  if (all) return scenarios;
  if (names.length > 0) return scenarios.filter(({ name }) => names.includes(name));
  const message = `name the scenarios to run (${scenarioNames.join(', ')}), or use --all`;
  throw new Mistake(message, adding(scenarioNames[0]!), adding('--all'));
}

function unknownScenario(typed: string): Mistake {
  if (typed === 'all') return new Mistake('unknown scenario "all"', replacing(typed, '--all'));
  if (situations.every(({ name }) => name !== typed))
    return unknownName('scenario', typed, scenarioNames);
  return new Mistake(`"${typed}" is a situation of verify`, (words) => [
    ...withoutOperand(typed)(words).with(0, 'verify'),
    ...`--only situations --situation ${typed}`.split(' '),
  ]);
}

/** Takes every n-th item, so that the long scenarios at the end are spread over the shards. */
export function shardOf<T>(items: readonly T[], shard: Shard | undefined): readonly T[] {
  if (shard === undefined) return items;
  return items.filter((_, i) => i % shard.count === shard.index - 1);
}
