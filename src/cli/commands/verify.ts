/** `crucible verify`: runs the simulator, random requests, scripted situations and workloads. */
import { Command } from 'commander';
import {
  API_SERVER_TEST_NAME,
  profiles,
  scenarios,
  situations,
  workloadNames,
} from '../../../chaos';
import { sum } from '../../basics/lists';
import { onInterrupt } from '../../runtime/command/interrupt';
import { invocationOf, recordOptions } from '../invocation';
import { listOption, listTests } from '../listTests';
import { ProgressLine } from '../../runtime/command/progress';
import { positiveInteger } from '../numbers';
import { addRunOptions, allRowsOption, drawSeed, finishRun, type RunFlags } from '../runOutput';
import { nameListParser } from '../usage/names';
import { checkApiServerOption, type ApiServerFlags } from '../verify/apiServerOption';
import { checkMemberCount, membersOption } from '../verify/memberOptions';
import { profileOption } from '../verify/profileOption';
import { addAuthOption, addTargetArgument, addTargetOptions } from '../verify/targetOptions';
import { settleTarget, targetFromOptions } from '../verify/targetOptions';
import { runVerify, type VerifyRequest } from '../verify/verify';
import { addHelpSections, examples, paragraph, RUN_EXIT_CODES } from '../help/layout';
import { groupOptions } from '../help/optionGroups';
import { duration } from '../units';
import { Mistake, withoutOperand } from '../usage/mistake';

interface VerifyOptions extends ApiServerFlags, RunFlags {
  readonly seconds?: number;
  readonly minutes?: number;
  readonly simulationSeconds: number;
  readonly requestSeconds: number;
  readonly list?: boolean;
  readonly situationSeconds?: number;
  readonly situation?: readonly string[];
  readonly only?: readonly string[];
  readonly seeds?: number;
  readonly clients: number;
  readonly members?: number;
}

/** Default time for the workloads, which lets them end before the situations on two cores. */
const SECONDS_DEFAULT = 45;
const REQUEST_SECONDS_DEFAULT = 15;
const SIMULATION_SECONDS_DEFAULT = 15;
/** The simulator and the random requests each get at most this share of `--minutes`. */
const SHORT_PART_SHARE = 0.08;
/** A test chosen with `--situation` gets this many times its duration: two runs plus slack. */
const NAMED_TIME_FACTOR = 3;
const NAMED_SECONDS_MIN = 15;
const CLIENTS_DEFAULT = 10;
const partNames = ['simulation', 'requests', 'situations', 'workloads'];
const situationNames = situations.map(({ name }) => name);

const helpSections = [
  examples(
    ['The built-in reference store; needs only Node.js', 'crucible verify'],
    ['Three members of the etcd on PATH, for longer', 'crucible verify etcd --minutes 10'],
    ['Three containers of any etcd-compatible image', 'crucible verify image:registry/etcd:v3.6'],
    [
      'A live cluster: clients and checks, but no faults',
      'crucible verify --endpoints https://10.0.0.1:2379,https://10.0.0.2:2379 ' +
        '--cacert ca.pem --cert client.pem --key client-key.pem',
    ],
    [
      'A store that only has to serve Kubernetes',
      'crucible verify store.yaml --profile kubernetes',
    ],
    ['In CI: fail only on new findings', 'crucible verify etcd --known known.yaml'],
  ),
  paragraph('A time is a number in the unit of its flag, or a duration: 90s, 5m, 1h30m.'),
  paragraph(RUN_EXIT_CODES),
];

const optionGroups = {
  'Common options': '--target --endpoints --minutes --profile --known --update-known --seed --out',
  'What to run': '--list --only --workload --situation --clients --apiserver',
  'Time for each part':
    '--simulation-seconds --seeds --request-seconds --situation-seconds --seconds',
};

export function verifyCommand(): Command {
  const command = new Command('verify')
    .option(
      '--minutes <time>',
      'total time of the run; leaves out tests that do not fit, or repeats tests to fill it ' +
        '(default: as long as the short tests take, about 3)',
      duration('minutes'),
    )
    .addOption(profileOption())
    .addOption(listOption())
    .option(
      '--apiserver <path>',
      `kube-apiserver binary for the ${API_SERVER_TEST_NAME} workload; ` +
        'needs the kubernetes profile',
    )
    .option(
      '--workload <names>',
      `workloads to run: ${workloadNames.join(', ')} (default: set by the profile)`,
      nameListParser('workload', [...workloadNames, API_SERVER_TEST_NAME]),
    )
    .addOption(membersOption('the workloads and the crash sweep (default: 3; sweep: 3 and 1)'))
    .option('--clients <n>', 'concurrent clients', positiveInteger, CLIENTS_DEFAULT)
    .option(
      '--situation <names>',
      'situations (scripted tests, each on a new cluster) to run (default: all short ones)',
      nameListParser('situation', situationNames),
    )
    .option(
      '--only <parts>',
      `parts to run: ${partNames.join(', ')} (default: all)`,
      nameListParser('part', partNames),
    )
    .hook('preAction', () => {
      command.args.forEach(rejectTestName);
      settleTarget(command, command.args);
    })
    .action((_: unknown, options: VerifyOptions) => verify(options, command));
  addTimeOptions(addTargetArgument(command));
  addRunOptions(addAuthOption(addTargetOptions(command))).addOption(allRowsOption());
  return recordOptions(groupOptions(addHelpSections(command, ...helpSections), optionGroups));
}

function addTimeOptions(command: Command): Command {
  const secondsOrZero = duration('seconds', { allowsZero: true });
  return command
    .option(
      '--simulation-seconds <time>',
      'time for the simulator (reference store only); 0 skips it',
      secondsOrZero,
      SIMULATION_SECONDS_DEFAULT,
    )
    .option(
      '--seeds <n>',
      'number of simulations, instead of --simulation-seconds',
      positiveInteger,
    )
    .option(
      '--request-seconds <time>',
      'time for random requests without faults; 0 skips them',
      secondsOrZero,
      REQUEST_SECONDS_DEFAULT,
    )
    .option(
      '--situation-seconds <time>',
      'time for situations; 0 skips them (default: as long as they take)',
      secondsOrZero,
    )
    .option(
      '--seconds <time>',
      `total time for the workloads under faults (default: ${SECONDS_DEFAULT})`,
      duration('seconds'),
    );
}

/** Rejects the name of a test in place of the target, and shows how to run that test. */
function rejectTestName(operand: string): void {
  const selectors = {
    '--situation': situationNames,
    '--workload': workloadNames,
    '--only': partNames,
  };
  const [flag] =
    Object.entries<readonly string[]>(selectors).find(([, names]) => names.includes(operand)) ?? [];
  if (flag !== undefined) {
    throw new Mistake(`"${operand}" is not a target; select it with ${flag}`, (words) => [
      ...withoutOperand(operand)(words),
      flag,
      operand,
    ]);
  }
  if (scenarios.some(({ name }) => name === operand)) {
    throw new Mistake(`"${operand}" is a scenario of chaos`, (words) => words.with(0, 'chaos'));
  }
}

async function verify(options: VerifyOptions, command: Command): Promise<void> {
  if (options.list === true) return listTests(options);
  await checkApiServerOption(options);
  const progress = new ProgressLine(process.stderr);
  using interrupt = onInterrupt((text) => progress.line(text));
  const request: VerifyRequest = {
    target: targetFromOptions(options, (line) => progress.line(line)),
    ...timesOf(options, command),
    situations: options.situation,
    profile: options.profile,
    workloads: isSelected(options, 'workloads')
      ? (options.workload ?? defaultWorkloads(options))
      : [],
    apiServer: options.apiserver,
    clients: options.clients,
    memberCount: options.members,
    seed: options.seed ?? drawSeed(),
    runsDirectory: options.out,
    invocation: invocationOf(command, []),
    known: options.known,
    announcements: options,
    progress,
    signal: interrupt.signal,
  };
  checkMemberCount(request.target, options.members);
  const { report, directory } = await runVerify(request);
  progress.clear();
  finishRun(report, directory, options, interrupt.signal.aborted);
}

function defaultWorkloads({ profile, apiserver }: VerifyOptions): readonly string[] {
  return [
    ...profiles[profile].workloads,
    ...(apiserver === undefined ? [] : [API_SERVER_TEST_NAME]),
  ];
}

function isSelected({ only }: VerifyOptions, part: string): boolean {
  return only?.includes(part) ?? true;
}

type Times = Pick<
  VerifyRequest,
  'simulation' | 'requestSeconds' | 'situationSeconds' | 'chaosSeconds' | 'endMs' | 'fitting'
>;

/** Divides the time among the parts. The flag for a single part overrides `--minutes`. */
function timesOf(options: VerifyOptions, command: Command): Times {
  const { minutes, seeds, seconds, situationSeconds } = options;
  const shortPart = (part: string, flag: 'simulationSeconds' | 'requestSeconds'): number => {
    if (!isSelected(options, part)) return 0;
    if (minutes === undefined || command.getOptionValueSource(flag) !== 'default')
      return options[flag];
    return Math.min(options[flag], minutes * 60 * SHORT_PART_SHARE);
  };
  const fitting = options.workload === undefined ? 'timesAndCount' : 'times';
  return {
    simulation:
      seeds !== undefined && isSelected(options, 'simulation')
        ? { seeds }
        : { seconds: shortPart('simulation', 'simulationSeconds') },
    requestSeconds: shortPart('requests', 'requestSeconds'),
    situationSeconds: isSelected(options, 'situations')
      ? (situationSeconds ?? namedSeconds(options) ?? 'all')
      : 0,
    chaosSeconds: seconds ?? SECONDS_DEFAULT,
    endMs: minutes === undefined ? undefined : performance.now() + minutes * 60_000,
    fitting: minutes === undefined || seconds !== undefined ? undefined : fitting,
  };
}

/** Returns the time for the situations that the user named: enough to run each of them twice. */
function namedSeconds({ situation: names, minutes }: VerifyOptions): number | undefined {
  if (names === undefined || minutes !== undefined) return undefined;
  const named = situations.filter(({ name }) => names.includes(name));
  return Math.max(NAMED_SECONDS_MIN, NAMED_TIME_FACTOR * sum(named.map(({ seconds }) => seconds)));
}
