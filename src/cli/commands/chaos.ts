/** `crucible chaos`: runs fault scenarios on real clusters, and writes one report for all. */
import type { Command } from 'commander';
import { EXPLORE, hasTag, PlanFileError, readPlan, scenarios, type Scenario } from '../../../chaos';
import { scenarioNames, TIMED_MINUTES, verifyNames } from '../../../chaos/run/catalogue';
import { withOptions, type CliInvocation } from '../../../reports';
import { baselineFlags, diffFlag } from '../baselineOptions';
import { earlierFlag } from '../knownPlans';
import { invocationOf, recordOptions } from '../invocation';
import { listTests, listFlag } from '../listTests';
import { runFlags } from '../runOutput';
import type { Shard } from '../../base/helpers/shard';
import { listed } from '../../base/helpers/words';
import { UsageError } from '../../base/runtime/command/usageError';
import { parseMemberCount } from '../verify/memberOptions';
import { settleTarget, targetFlags, profileFlag } from '../verify/targetOptions';
import { examples, nameList, paragraph, runExitCodes } from '../help/layout';
import { duration } from '../units';
import { closest, unknownName } from '../usage/names';
import { adding, Mistake, replacing, withoutFlag, withoutOperand } from '../usage/mistake';
import { parseShard } from '../numbers';
import { type Flags, type OptionsOf, newCommand } from '../flags';
import { allowHelp } from '../verify/liveCluster';
import { runPreset } from '../runPreset';
import { printWarning } from '../output';

const helpSections = [
  nameList(
    'Long tests:',
    scenarios.map(({ name, promise }) => [name, promise]),
  ),
  paragraph(`Without --minutes, the timed tests share ${TIMED_MINUTES} minutes.`),
  examples(
    ['Generated tests on your build of etcd', 'crucible chaos explore etcd:bin/etcd --minutes 10'],
    ['Two long tests on the built-in reference store', 'crucible chaos kill lag'],
    ['One long test on three members of the etcd on PATH', 'crucible chaos memory --target etcd'],
    ['Crashes at every file system call', 'crucible chaos crashes --target etcd --minutes 3'],
    ['In containers', 'crucible chaos kill --runtime container'],
    ['A nightly job: the second of four shards', 'crucible chaos --all --minutes 30 --shard 2/4'],
  ),
  allowHelp,
  runExitCodes,
];

const optionGroups = {
  'Common options': '--target --all --list --quick --minutes --known --baseline --seed',
  'What to run': '--only --point --disk',
  'In CI': '--search-minutes --shard --strict --update-known',
};

/** The flags that also apply when `verify` or `replay` runs a scenario. */
export const scenarioFlags = {
  ...targetFlags,
  ...profileFlag,
  ...runFlags,
  ...earlierFlag,
  ...baselineFlags,
  ...diffFlag,
  '--minutes <time>': {
    help: 'deadline of the run; spare time goes to more tests, and --baseline may need longer',
    parse: duration('minutes'),
  },
} satisfies Flags;

const flags = {
  ...scenarioFlags,
  ...listFlag,
  '--members <n>': {
    help: 'number of members for the timed tests (default: set by each test)',
    parse: parseMemberCount,
  },
  '--search-minutes <time>': {
    help: 'time that the timed tests share; only their failures get the rest of --minutes',
    parse: duration('minutes'),
  },
  '--all': 'run all long tests',
  '--only <names>': 'long tests to run, as an alternative to the arguments',
  '--quick': 'write less data and shorten the waits, but run the same checks',
  // Unlike `--quick`, this leaves the timed scenarios their usual time.
  '--short': {},
  '--plan <file>': {},
  '--point <name>': 'repeat the fault that a finding names, until it fails again',
  '--disk <states>': {
    help:
      'what a power failure of crashes and power may leave: the states of ext4 and XFS, all ' +
      'that POSIX allows, or that of a real loop disk ' +
      '(default: journal; for power as root, loop)',
    choices: ['journal', 'posix', 'loop'],
  },
  '--strict': 'exit with code 64 if Docker is missing, instead of using processes',
  '--shard <i/n>': { help: 'run every n-th test, starting with the i-th', parse: parseShard },
} as const satisfies Flags;

type ChaosOptions = OptionsOf<typeof flags>;

export function chaosCommand(): Command {
  return recordOptions(newCommand('chaos', flags, helpSections, optionGroups))
    .argument('[tests...]', 'names of long tests, and optionally the target')
    .hook('preAction', (self) => settleTarget(self, self.args.filter(isTarget)))
    .action(chaos);
}

/** Whether an operand is meant as the target. The names of scenarios are plain words. */
function isTarget(operand: string): boolean {
  return (
    /[:/.]/.test(operand) || closest(operand, ['etcd', 'reference', 'localhost']) !== undefined
  );
}

async function chaos(operands: string[], options: ChaosOptions, command: Command): Promise<void> {
  if (options.list === true) return listTests(options);
  const typed = operands.filter((word) => !isTarget(word)).concat(options.only ?? []);
  if (options.plan !== undefined && typed.length === 0) typed.push(EXPLORE);
  const wanted = typed.flatMap((word) => word.split(','));
  const selected = shardOf(selectScenarios(wanted, options.all === true), options.shard);
  const names = selected.map(({ name }) => name);
  await runChaos(names, options, chaosInvocationOf(command, names));
}

/** Returns the `chaos` command that runs these scenarios with the options of `command`. */
export function chaosInvocationOf(command: Command, names: readonly string[]): CliInvocation {
  return withOptions({ ...invocationOf(command, names), name: 'chaos' }, { '--only': undefined });
}

/** Runs the named scenarios, prints their result and sets the exit code. */
export function runChaos(
  only: readonly string[],
  options: Omit<ChaosOptions, 'only'>,
  invocation: CliInvocation,
): Promise<void> {
  const selected = scenarios.filter(({ name }) => only.includes(name));
  checkPlan(options.plan, selected);
  checkPoint(options.point, selected);
  const fixed = selected.filter(({ tests }) => !hasTag(tests[0]!, 'anySize'));
  if (options.members !== undefined && fixed.length > 0)
    printWarning(`--members does not apply to ${listed(fixed.map(({ name }) => name))}.`);
  if (options.disk && !only.includes('crashes') && !only.includes('power'))
    printWarning('--disk applies only to crashes and power.');
  return runPreset('chaos', { ...options, only }, invocation);
}

function checkPlan(file: string | undefined, selected: readonly Scenario[]): void {
  if (file === undefined) return;
  if (selected.some(({ name }) => name !== EXPLORE))
    throw new UsageError(`--plan applies only to the test ${EXPLORE}`);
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
      : `--point needs exactly one of these tests: ${searches.join(', ')}`,
  );
}

function selectScenarios(names: readonly string[], all: boolean): readonly Scenario[] {
  const unknown = names.find((name) => !scenarioNames.includes(name));
  if (unknown !== undefined) throw unknownScenario(unknown);
  if (all) return scenarios;
  if (names.length > 0) return scenarios.filter(({ name }) => names.includes(name));
  const message = `name the tests to run (${scenarioNames.join(', ')}), or use --all`;
  throw new Mistake(message, adding(scenarioNames[0]!), adding('--all'));
}

function unknownScenario(typed: string): Mistake {
  if (typed === 'all') return new Mistake('unknown test "all"', replacing(typed, '--all'));
  if (!verifyNames.includes(typed)) return unknownName('test', typed, scenarioNames);
  return new Mistake(`"${typed}" is a test of verify`, (words) => [
    ...withoutOperand(typed)(withoutFlag('--only')(words)).with(0, 'verify'),
    '--only',
    typed,
  ]);
}

/** Takes every n-th item, so that the long scenarios at the end are spread over the shards. */
export function shardOf<T>(items: readonly T[], shard: Shard | undefined): readonly T[] {
  if (shard === undefined) return items;
  return items.filter((_, i) => i % shard.count === shard.index - 1);
}
