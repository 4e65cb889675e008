/** `crucible verify`: runs generated tests, scripted situations, workloads and the simulator. */
import type { Command } from 'commander';
import {
  API_SERVER_TEST_NAME,
  defaultAmounts,
  EXPLORE,
  nothing,
  profiles,
  scenarios,
  situations,
  workloadNames,
  type Amounts,
} from '../../../chaos';
import { API } from '../../../chaos/validate/results';
import { quickSteps } from '../../../chaos/verify/quick';
import { startTask } from '../../runtime/command/interrupt';
import { baselineFlags, baselineFromOptions, diffFlag } from '../baselineOptions';
import { earlierFlag } from '../knownPlans';
import { invocationOf, recordOptions } from '../invocation';
import { listTests, listFlag } from '../listTests';
import { positiveInteger } from '../numbers';
import { finishRun, runFlags, rowsFlags, planOf } from '../runOutput';
import { nameListParser } from '../usage/names';
import { checkBinaries } from '../verify/binaryCheck';
import { checkApiServerOption } from '../verify/apiServerOption';
import { checkMemberCount, parseMemberCount } from '../verify/memberOptions';
import { settleTarget, targetFromOptions, targetFlags, profileFlag } from '../verify/targetOptions';
import { runVerify } from '../verify/verify';
import { examples, paragraph, runExitCodes } from '../help/layout';
import { duration } from '../units';
import { Mistake, withoutOperand } from '../usage/mistake';
import { type Flags, type OptionsOf, newCommand } from '../flags';
import { allowHelp } from '../verify/storeInUse';

const partNames = ['simulation', API, EXPLORE, 'requests', 'situations', 'workloads'];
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
    ['What a branch broke', 'crucible verify etcd:new/etcd --baseline etcd:old/etcd'],
    ['In CI: fail only on new findings', 'crucible verify etcd --known known.yaml'],
  ),
  paragraph('A time is a number in the unit of its flag, or a duration: 90s, 5m, 1h30m.'),
  runExitCodes,
];

const optionGroups = {
  'Common options':
    '--target --endpoints --quick --minutes --profile --known --update-known --seed --out',
  'What to run': '--list --only --step --workload --situation --clients --apiserver',
  'Work of each part':
    '--cases --simulation-seconds --seeds --request-seconds --situation-seconds --seconds',
};

const selections = ['only', 'workload', 'situation', 'apiserver', 'cases'];
const amounts = ['seconds', 'seeds', 'simulationSeconds', 'requestSeconds', 'situationSeconds'];
const secondsOrZero = duration('seconds', { allowsZero: true });
const { cases, simulation, requests, workloads } = defaultAmounts;

const flags = {
  ...targetFlags,
  ...profileFlag,
  ...listFlag,
  ...runFlags,
  ...earlierFlag,
  ...baselineFlags,
  ...diffFlag,
  ...rowsFlags,
  '--auth': 'enable authentication; workloads run as an etcd user other than root',
  '--quick': {
    help:
      'run only short steps: the conformance table, random requests, kills, a lagging ' +
      'follower, memory and a few generated cases',
    conflicts: [...selections, ...amounts],
  },
  '--step <names>': {
    help: `steps of --quick to run: ${quickSteps.join(', ')}`,
    parse: nameListParser('step', quickSteps),
    implies: { quick: true },
  },
  '--members <n>': {
    help: 'number of members for the workloads and the crash sweep (default: 3; sweep: 3 and 1)',
    parse: parseMemberCount,
  },
  '--clients <n>': { help: 'concurrent clients', parse: positiveInteger, default: 10 },
  '--minutes <time>': {
    help:
      'deadline of the run; starts every part first, shrinks last, and fills spare time ' +
      '(default: none, and a fixed amount of work, which takes several minutes)',
    parse: duration('minutes'),
  },
  '--apiserver <path>':
    `kube-apiserver binary for the ${API_SERVER_TEST_NAME} workload; ` +
    'needs the kubernetes profile',
  '--workload <names>': {
    help: `workloads to run: ${workloadNames.join(', ')} (default: set by the profile)`,
    parse: nameListParser('workload', [...workloadNames, API_SERVER_TEST_NAME]),
  },
  '--situation <names>': {
    help: 'situations (fixed tests, each on a new cluster) to run (default: all short ones)',
    parse: nameListParser('situation', situationNames),
  },
  '--only <parts>': {
    help: `parts to run: ${partNames.join(', ')} (default: all)`,
    parse: nameListParser('part', partNames),
  },
  '--cases <n>': {
    help:
      `number of generated cases of ${EXPLORE} ` +
      `(default: ${cases}, or none with --request-seconds)`,
    parse: positiveInteger,
  },
  '--simulation-seconds <time>': {
    help: 'time for the simulator, instead of --seeds; 0 skips it',
    parse: secondsOrZero,
  },
  '--seeds <n>': {
    help: `number of simulations, for the reference store only (default: ${simulation.count})`,
    parse: positiveInteger,
  },
  '--request-seconds <time>': {
    help:
      'time for random requests without faults; 0 skips them ' +
      `(default: until ${requests.count} sequences are compared with the model)`,
    parse: secondsOrZero,
  },
  '--situation-seconds <time>': {
    help: 'time for situations; 0 skips them (default: as long as they take)',
    parse: secondsOrZero,
  },
  '--seconds <time>': {
    help:
      'total time for the workloads under faults ' +
      `(default: until each has ${workloads.count} operations and every kind of fault)`,
    parse: duration('seconds'),
  },
} satisfies Flags;

type VerifyOptions = OptionsOf<typeof flags>;

export function verifyCommand(): Command {
  return (
    recordOptions(newCommand('verify', flags, [allowHelp, ...helpSections], optionGroups))
      .argument('[target]', 'the same as --target')
      // Extra operands get their own error.
      .allowExcessArguments()
      .hook('preAction', (command) => {
        command.args.forEach(rejectTestName);
        settleTarget(command, command.args);
      })
      .action(verify)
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

async function verify(_: unknown, options: VerifyOptions, command: Command): Promise<void> {
  if (options.list === true) return listTests(options);
  await checkApiServerOption(options);
  const { profile, apiserver, members } = options;
  using task = startTask();
  const baseline = baselineFromOptions(options);
  const target = targetFromOptions(options, task.print);
  checkMemberCount(target, members);
  const usual = [...profiles[profile].workloads, ...(apiserver ? [API_SERVER_TEST_NAME] : [])];
  const run = await runVerify({
    ...planOf(options, invocationOf(command, []), task),
    checkTargets: () => checkBinaries(target, baseline?.target, task),
    target,
    baseline,
    diff: options.diff,
    isQuick: options.quick === true,
    steps: options.step,
    hasTable: isSelected(options, API),
    amounts: amountsOf(options),
    situations: options.situation,
    profile,
    workloads: isSelected(options, 'workloads') ? (options.workload ?? usual) : [],
    apiServer: apiserver,
    clients: options.clients,
    memberCount: members,
  });
  finishRun(run, options, task);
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
  // Commands from before `explore` limit all generated requests with this time, and stay as short.
  const isLimited = requestSeconds !== undefined && options.only?.includes(EXPLORE) !== true;
  return {
    cases: isSelected(options, EXPLORE) ? (options.cases ?? (isLimited ? 0 : cases)) : 0,
    simulation: isCounted ? { count: seeds } : amountOf('simulation', simulationSeconds),
    requests: amountOf('requests', requestSeconds),
    situations: amountOf('situations', situationSeconds),
    workloads: amountOf('workloads', seconds),
  };
}
