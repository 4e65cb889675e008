/** `crucible verify`: runs generated tests, scripted situations, workloads and the simulator. */
import type { Command } from 'commander';
import {
  API_SERVER_TEST_NAME,
  defaultAmounts,
  EXPLORE,
  nothing,
  profiles,
  workloadNames,
  type Amounts,
} from '../../../chaos';
import { API } from '../../../chaos/validate/results';
import { quickSteps } from '../../../chaos/verify/quick';
import { startTask } from '../../runtime/command/interrupt';
import { baselineFromOptions } from '../baselineOptions';
import { invocationOf, recordOptions } from '../invocation';
import { listTests, listFlag } from '../listTests';
import { positiveInteger } from '../numbers';
import { finishRun, rowsFlags, planOf } from '../runOutput';
import { nameListParser } from '../usage/names';
import { checkBinaries } from '../verify/binaryCheck';
import { checkApiServerOption } from '../verify/apiServerOption';
import { checkMemberCount, parseMemberCount } from '../verify/memberOptions';
import { settleTarget, targetFromOptions } from '../verify/targetOptions';
import { runVerify } from '../verify/verify';
import { examples, onRequest, paragraph, runExitCodes } from '../help/layout';
import { duration } from '../units';
import { Mistake, withoutOperand } from '../usage/mistake';
import { type Flags, type OptionsOf, newCommand, requireOnly } from '../flags';
import { allowHelp } from '../verify/storeInUse';
import {
  allWorkloadNames,
  partNames,
  selectionOf,
  situationNames,
  testNames,
  type Selection,
} from '../testNames';
import { chaosInvocationOf, runChaos, scenarioFlags } from './chaos';

const helpSections = [
  paragraph(`Parts: ${partNames.join(', ')}. Workloads: ${workloadNames.join(', ')}.`),
  examples(
    ['A first verdict; needs only Node.js', 'crucible verify --quick'],
    ['Three members of the etcd on PATH, for longer', 'crucible verify etcd --minutes 10'],
    ['In CI: fail only on new findings', 'crucible verify etcd --known known.yaml'],
    ['One workload and one situation', 'crucible verify etcd --only txn,stored-leases'],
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
  'Work of each part':
    '--cases --simulation-seconds --seeds --request-seconds --situation-seconds --seconds ' +
    '--clients --apiserver',
};

const selections = ['workload', 'situation', 'apiserver', 'cases'];
const amounts = ['seconds', 'seeds', 'simulationSeconds', 'requestSeconds', 'situationSeconds'];
const secondsOrZero = duration('seconds', { allowsZero: true });
const { cases, simulation, requests, workloads } = defaultAmounts;

const flags = {
  ...scenarioFlags,
  ...listFlag,
  ...rowsFlags,
  '--auth': 'enable authentication; workloads run as an etcd user other than root',
  '--quick': {
    help: `run only short forms of ${quickSteps.join(', ')}`,
    conflicts: [...selections, ...amounts],
  },
  '--only <names>': {
    help: 'parts, workloads, situations or scenarios to run',
    parse: nameListParser('test', testNames),
  },
  '--step <names>': { parse: nameListParser('step', quickSteps), implies: { quick: true } },
  '--workload <names>': { parse: nameListParser('workload', allWorkloadNames) },
  '--situation <names>': { parse: nameListParser('situation', situationNames) },
  '--members <n>': {
    help: 'number of members for the workloads and the crash sweep (default: 3; sweep: 3 and 1)',
    parse: parseMemberCount,
  },
  '--clients <n>': { help: 'concurrent clients', parse: positiveInteger, default: 10 },
  '--apiserver <path>':
    `kube-apiserver binary for the ${API_SERVER_TEST_NAME} workload; ` +
    'needs the kubernetes profile',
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
    recordOptions(newCommand('verify', flags, helpSections, optionGroups))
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
  if (!testNames.includes(operand)) return;
  throw new Mistake(`"${operand}" is not a target; select it with --only`, (words) => [
    ...withoutOperand(operand)(words),
    '--only',
    operand,
  ]);
}

async function verify(_: unknown, options: VerifyOptions, command: Command): Promise<void> {
  if (options.list === true) return listTests(options);
  const selection = selectionOf(options);
  if (selection.scenarios) return verifyScenarios(selection.scenarios, options, command);
  await checkApiServerOption({ ...options, workload: selection.workloads ?? [] });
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
    steps: selection.steps,
    hasTable: isSelected(selection, API),
    amounts: amountsOf(options, selection),
    hasCaseCount: options.cases !== undefined,
    situations: selection.situations,
    profile,
    workloads: isSelected(selection, 'workloads') ? (selection.workloads ?? usual) : [],
    apiServer: apiserver,
    clients: options.clients,
    memberCount: members,
  });
  finishRun(run, options, task);
}

function verifyScenarios(
  names: readonly string[],
  options: VerifyOptions,
  command: Command,
): Promise<void> {
  const applicable = { ...scenarioFlags, '--only': {}, '--quick': {}, '--members': {} };
  requireOnly(command, applicable, 'scenarios');
  return runChaos(names, options, chaosInvocationOf(command, names));
}

function isSelected({ parts }: Selection, part: string): boolean {
  return parts?.includes(part) ?? true;
}

/** Returns the work of each part: its default, unless a flag gives a time or leaves it out. */
function amountsOf(options: VerifyOptions, selection: Selection): Amounts {
  const { seeds, simulationSeconds, requestSeconds, situationSeconds, seconds } = options;
  const amountOf = <Part extends keyof Amounts>(part: Part, time: number | undefined) => {
    if (!isSelected(selection, part)) return nothing;
    return time === undefined ? defaultAmounts[part] : { seconds: time };
  };
  const isCounted = seeds !== undefined && isSelected(selection, 'simulation');
  // Commands from before `explore` limit all generated requests with this time, and stay as short.
  const isLimited = requestSeconds !== undefined && selection.parts?.includes(EXPLORE) !== true;
  return {
    cases: isSelected(selection, EXPLORE) ? (options.cases ?? (isLimited ? 0 : cases)) : 0,
    simulation: isCounted ? { count: seeds } : amountOf('simulation', simulationSeconds),
    requests: amountOf('requests', requestSeconds),
    situations: amountOf('situations', situationSeconds),
    workloads: amountOf('workloads', seconds),
  };
}
