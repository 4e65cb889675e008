/** `crucible verify`: runs generated tests, scripted situations, workloads and the simulator. */
import { Command, Option } from 'commander';
import {
  API_SERVER_TEST_NAME,
  defaultAmounts,
  EXPLORE,
  nothing,
  profiles,
  scenarios,
  situations,
  workloadNames,
  type Amount,
  type Amounts,
} from '../../../chaos';
import { quickSteps } from '../../../chaos/verify/quick';
import { onInterrupt } from '../../runtime/command/interrupt';
import { invocationOf, recordOptions } from '../invocation';
import { listOption, listTests } from '../listTests';
import { ProgressLine } from '../../runtime/command/progress';
import { positiveInteger } from '../numbers';
import { addRunOptions, allRowsOption, drawSeed, finishRun, type RunFlags } from '../runOutput';
import { nameListParser } from '../usage/names';
import { checkApiServerOption, type ApiServerFlags } from '../verify/apiServerOption';
import { checkMemberCount, membersOption } from '../verify/memberOptions';
import {
  profileOption,
  addAuthOption,
  addTargetArgument,
  addTargetOptions,
  settleTarget,
  targetFromOptions,
} from '../verify/targetOptions';
import { runVerify, type VerifyRequest } from '../verify/verify';
import { addHelpSections, examples, paragraph, RUN_EXIT_CODES } from '../help/layout';
import { groupOptions } from '../help/optionGroups';
import { duration } from '../units';
import { Mistake, withoutOperand } from '../usage/mistake';

interface VerifyOptions extends ApiServerFlags, RunFlags {
  readonly seconds?: number;
  readonly minutes?: number;
  readonly quick?: boolean;
  readonly step?: readonly string[];
  readonly simulationSeconds?: number;
  readonly requestSeconds?: number;
  readonly list?: boolean;
  readonly situationSeconds?: number;
  readonly situation?: readonly string[];
  readonly only?: readonly string[];
  readonly seeds?: number;
  readonly cases?: number;
  readonly clients: number;
  readonly members?: number;
}

const CLIENTS_DEFAULT = 10;
const partNames = ['simulation', EXPLORE, 'requests', 'situations', 'workloads'];
const situationNames = situations.map(({ name }) => name);

const helpSections = [
  examples(
    ['A first verdict in about a minute; needs only Node.js', 'crucible verify --quick'],
    ['All short tests on the built-in reference store', 'crucible verify'],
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
  'Common options':
    '--target --endpoints --quick --minutes --profile --known --update-known --seed --out',
  'What to run': '--list --only --step --workload --situation --clients --apiserver',
  'Work of each part':
    '--cases --simulation-seconds --seeds --request-seconds --situation-seconds --seconds',
};

export function verifyCommand(): Command {
  const command = new Command('verify')
    .addOption(quickOption())
    .addOption(stepOption())
    .option(
      '--minutes <time>',
      'deadline of the run; leaves out situations that do not fit, and fills spare time ' +
        '(default: none, and a fixed amount of work, which takes several minutes)',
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

function quickOption(): Option {
  const help =
    'run only four steps: fast-check against the model, kills, a lagging follower and memory';
  const selections = ['only', 'workload', 'situation', 'apiserver', 'cases'];
  const amounts = ['seconds', 'seeds', 'simulationSeconds', 'requestSeconds', 'situationSeconds'];
  return new Option('--quick', help).conflicts([...selections, ...amounts]);
}

function stepOption(): Option {
  return new Option('--step <names>', `steps of --quick to run: ${quickSteps.join(', ')}`)
    .argParser(nameListParser('step', quickSteps))
    .implies({ quick: true });
}

function addTimeOptions(command: Command): Command {
  const secondsOrZero = duration('seconds', { allowsZero: true });
  const { cases, simulation, requests, workloads } = defaultAmounts;
  return command
    .option(
      '--cases <n>',
      `number of generated cases of ${EXPLORE} (default: ${cases}, or none with --request-seconds)`,
      positiveInteger,
    )
    .option(
      '--simulation-seconds <time>',
      'time for the simulator, instead of --seeds; 0 skips it',
      secondsOrZero,
    )
    .option(
      '--seeds <n>',
      `number of simulations, for the reference store only (default: ${simulation.count})`,
      positiveInteger,
    )
    .option(
      '--request-seconds <time>',
      'time for random requests without faults; 0 skips them ' +
        `(default: until ${requests.count} sequences are compared with the model)`,
      secondsOrZero,
    )
    .option(
      '--situation-seconds <time>',
      'time for situations; 0 skips them (default: as long as they take)',
      secondsOrZero,
    )
    .option(
      '--seconds <time>',
      'total time for the workloads under faults ' +
        `(default: until each has ${workloads.count} operations and every kind of fault)`,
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
    isQuick: options.quick === true,
    steps: options.step,
    amounts: amountsOf(options),
    deadlineSeconds: options.minutes === undefined ? undefined : options.minutes * 60,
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

/** Returns the work of each part: its default, unless a flag gives a time or leaves it out. */
function amountsOf(options: VerifyOptions): Amounts {
  const { seeds, simulationSeconds, requestSeconds, situationSeconds, seconds } = options;
  const amountOf = <Part extends keyof Amounts>(part: Part, time: number | undefined) => {
    if (!isSelected(options, part)) return nothing;
    return time === undefined ? defaultAmounts[part] : { seconds: time };
  };
  const isCounted = seeds !== undefined && isSelected(options, 'simulation');
  const simulation: Amount = isCounted
    ? { count: seeds }
    : amountOf('simulation', simulationSeconds);
  // Commands from before `explore` limit all generated requests with this time, and stay as short.
  const isLimited = requestSeconds !== undefined && options.only?.includes(EXPLORE) !== true;
  const cases = options.cases ?? (isLimited ? 0 : defaultAmounts.cases);
  return {
    cases: isSelected(options, EXPLORE) ? cases : 0,
    simulation,
    requests: amountOf('requests', requestSeconds),
    situations: amountOf('situations', situationSeconds),
    workloads: amountOf('workloads', seconds),
  };
}
