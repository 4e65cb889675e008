/** `crucible verify`: runs generated tests, scripted situations, workloads and the simulator. */
import type { Command } from 'commander';
import { API_SERVER_TEST_NAME, EXPLORE, workloadNames } from '../../../chaos';
import {
  allWorkloadNames,
  partNames,
  quickNames,
  scenarioNames,
  situationNames,
  testNames,
  usualWork,
} from '../../../chaos/run/catalogue';
import { presetOf, type Preset } from '../../../chaos/run/select';
import { invocationOf, recordOptions } from '../invocation';
import { listTests, listFlag } from '../listTests';
import { positiveInteger } from '../numbers';
import { rowsFlags } from '../runOutput';
import { nameListParser } from '../usage/names';
import { checkApiServerOption } from '../verify/apiServerOption';
import { parseMemberCount } from '../verify/memberOptions';
import { settleTarget } from '../verify/targetOptions';
import { runPreset } from '../runPreset';
import { examples, onRequest, paragraph, runExitCodes } from '../help/layout';
import { duration } from '../units';
import { Mistake, withoutOperand } from '../usage/mistake';
import { type Flags, type OptionsOf, newCommand, requireOnly } from '../flags';
import { allowHelp } from '../verify/liveCluster';
import { chaosInvocationOf, runChaos, scenarioFlags } from './chaos';

const helpSections = [
  paragraph(`Groups: ${partNames.join(', ')}. Workloads: ${workloadNames.join(', ')}.`),
  examples(
    ['A first verdict; needs only Node.js', 'crucible verify --quick'],
    ['Three members of the etcd on PATH, for longer', 'crucible verify etcd --minutes 10'],
    ['In CI: fail only on new findings', 'crucible verify etcd --known known.yaml'],
    ['One workload and one short test', 'crucible verify etcd --only txn,stored-leases'],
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
  ),
  onRequest(paragraph('A time is a number in the unit of its flag, or a duration: 90s, 1h30m.')),
  allowHelp,
  runExitCodes,
];

const optionGroups = {
  'Common options':
    '--target --endpoints --quick --minutes --only --list --profile --known --update-known ' +
    '--baseline --seed --json',
  'Work of each group':
    '--cases --simulation-seconds --seeds --request-seconds --situation-seconds --seconds ' +
    '--clients --apiserver',
};

const selections = ['workload', 'situation', 'apiserver', 'cases'];
const amounts = ['seconds', 'seeds', 'simulationSeconds', 'requestSeconds', 'situationSeconds'];
const secondsOrZero = duration('seconds', { allowsZero: true });
const { cases, seeds, sequences, operations } = usualWork;

const flags = {
  ...scenarioFlags,
  ...listFlag,
  ...rowsFlags,
  '--auth': 'enable authentication; workloads run as an etcd user other than root',
  '--quick': {
    help: `run only short forms of ${quickNames.join(', ')}`,
    conflicts: [...selections, ...amounts],
  },
  '--only <names>': {
    help: 'the tests to run; --list describes them',
    parse: nameListParser('test', testNames),
  },
  '--step <names>': { parse: nameListParser('test', quickNames), implies: { quick: true } },
  '--workload <names>': { parse: nameListParser('workload', allWorkloadNames) },
  '--situation <names>': { parse: nameListParser('short test', situationNames) },
  '--members <n>': {
    help: 'number of members for the workloads (default: 3) and crash-points (default: 3 and 1)',
    parse: parseMemberCount,
  },
  '--clients <n>': { help: 'concurrent clients', parse: positiveInteger, default: 10 },
  '--apiserver <path>':
    `kube-apiserver binary for the ${API_SERVER_TEST_NAME} workload; ` +
    'needs the kubernetes profile',
  '--cases <n>': {
    help:
      `number of generated tests of ${EXPLORE} ` +
      `(default: ${cases}, or none with --request-seconds)`,
    parse: positiveInteger,
  },
  '--simulation-seconds <time>': {
    help: 'time for the simulator, instead of --seeds; 0 skips it',
    parse: secondsOrZero,
  },
  '--seeds <n>': {
    help: `number of simulations, for the reference store only (default: ${seeds})`,
    parse: positiveInteger,
  },
  '--request-seconds <time>': {
    help:
      'time for random requests without faults; 0 skips them ' +
      `(default: until ${sequences} sequences are compared with the model)`,
    parse: secondsOrZero,
  },
  '--situation-seconds <time>': {
    help: 'time for the short tests; 0 skips them (default: as long as they take)',
    parse: secondsOrZero,
  },
  '--seconds <time>': {
    help:
      'total time for the workloads under faults ' +
      `(default: until each has ${operations} operations and every kind of fault)`,
    parse: duration('seconds'),
  },
} satisfies Flags;

type VerifyOptions = OptionsOf<typeof flags>;

export function verifyCommand(): Command {
  return recordOptions(newCommand('verify', flags, helpSections, optionGroups))
    .argument('[target]', 'the same as --target')
    // Extra operands get their own error.
    .allowExcessArguments()
    .hook('preAction', (command) => {
      command.args.forEach(rejectTestName);
      settleTarget(command, command.args);
    })
    .action(verify);
}

/** Rejects the name of a test in place of the target, and shows how to run that test. */
function rejectTestName(operand: string): void {
  if (!testNames.includes(operand)) return;
  throw new Mistake(`"${operand}" is not a target; select it with --only`, (words) => [
    ...withoutOperand(operand)(words),
    '--only',
    operand,
  ]);
}

async function verify(_: unknown, options: VerifyOptions, command: Command): Promise<void> {
  if (options.list === true) return listTests(options);
  const { only = [], workload = [] } = options;
  const preset = presetOf(options);
  if (preset === 'chaos') {
    const applicable = { ...scenarioFlags, '--only': {}, '--quick': {}, '--members': {} };
    requireOnly(command, applicable, 'long tests');
    return runChaos(only, options, chaosInvocationOf(command, only));
  }
  checkNames(only, preset);
  await checkApiServerOption({ ...options, workload: [...workload, ...only] });
  return runPreset(preset, options, invocationOf(command, []));
}

/** @throws Mistake if the run would do less than `--only` names. */
function checkNames(only: readonly string[], preset: Preset): void {
  const hasShortForm = (name: string): boolean => [...quickNames, ...scenarioNames].includes(name);
  if (preset === 'quick' && !only.every(hasShortForm)) {
    const message = `--quick has only these tests: ${quickNames.join(', ')}`;
    throw new Mistake(message, (words) => words.filter((word) => word !== '--quick'));
  }
  for (const [part, tests] of Object.entries({
    workloads: allWorkloadNames,
    situations: situationNames,
  })) {
    const named = only.find((name) => tests.includes(name));
    if (named !== undefined && only.includes(part))
      throw new Mistake(`--only takes either all ${part} or single ones, such as ${named}`);
  }
}
