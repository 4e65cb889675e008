/** `crucible replay`: reruns the plan of a failure on a cluster, the simulator or a Go node. */
import { existsSync, realpathSync } from 'node:fs';
import { sep } from 'node:path';
import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { EXPLORE } from '../../../chaos';
import { simulate, type SimOutcome, type SimPlan } from '../../simulator';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { positiveInteger } from '../numbers';
import { outputClosed } from '../../base/runtime/command/brokenPipe';
import { orUsageError, UsageError } from '../../base/runtime/command/usageError';
import { readText } from '../../base/runtime/textFile';
import { renderRunLog, describeFailure, loadFailure } from '../../simulator/sweep/failure';
import { bugProbability, describeProbability } from '../../simulator/sweep/bugProbability';
import { judgeHistory } from '../../simulator/sweep/judge';
import { STEP_HELP, StepThrough } from '../../simulator/sweep/stepThrough';
import { type Flags, type OptionsOf, newCommand, requireOnly } from '../flags';
import { examples, paragraph, runExitCodes } from '../help/layout';
import { invocationOf, recordOptions } from '../invocation';
import { settleTarget } from '../verify/targetOptions';
import { runChaos, scenarioFlags } from './chaos';
import { nodeFlags, simulateNode } from './simulateNode';

const helpSections = [
  paragraph(
    'On a cluster, a plan runs up to 10 times, or until it fails. ' +
      'If its shrinking was cut short, the replay continues that.',
  ),
  examples(
    ['A finding, on your fixed build of etcd', 'crucible replay plan.json etcd:bin/etcd'],
    ['A failure of the simulator, with its events', 'crucible replay replay.json --log'],
    ['A failure of your Go node', 'crucible replay plan.json --node ./cmd/node'],
  ),
  runExitCodes,
];

const optionGroups = {
  'Common options': '--target --endpoints --baseline --known --log --step --node --json',
  'Plans of clusters': '--minutes',
  'Failures of the simulator': '--lines --probability',
  'Plans of Go nodes': '--members --checks --disk',
};

const simulatorFlags = {
  '--log': "print the simulator's event log",
  '--step': "step through the simulator's events",
  '--probability': 'estimate when the failure became inevitable, by rerunning with other seeds',
  '--lines <n>': {
    help: 'number of final log lines to show',
    parse: positiveInteger,
    default: 200,
  },
  '--json': {
    help: 'print the result as one JSON object',
    conflicts: ['log', 'step', 'probability'],
  },
} satisfies Flags;

const goNodeFlags = {
  '--node <path>': 'the Go node whose plan this is',
  '--members <n>': { ...nodeFlags['--members <n>'], help: 'number of nodes (default: 3)' },
  '--checks <list>': nodeFlags['--checks <list>'],
  '--disk <model>': nodeFlags['--disk <model>'],
} satisfies Flags;

const replayFlags = { ...scenarioFlags, ...simulatorFlags, ...goNodeFlags };

type ReplayFlags = OptionsOf<typeof replayFlags>;

export function replayCommand(): Command {
  return recordOptions(newCommand('replay', replayFlags, helpSections, optionGroups))
    .argument('<plan>', 'the plan file of a finding, or a replay.json')
    .argument('[target]', 'the same as --target')
    .action(replay);
}

async function replay(
  plan: string,
  target: string | undefined,
  flags: ReplayFlags,
  command: Command,
): Promise<void> {
  const { node } = flags;
  if (node === undefined && !isSimulatorFailure(plan)) {
    requireOnly(command, scenarioFlags, 'the plan of a cluster');
    settleTarget(command, command.args.slice(1));
    // The replay is a run of its own, so `latest` is about to lead elsewhere.
    const file = plan.split(sep).includes('latest') ? realpathSync(plan) : plan;
    const options = { ...command.opts<OptionsOf<typeof scenarioFlags>>(), plan: file };
    return runChaos([EXPLORE], options, invocationOf(command, [file]));
  }
  const subject = node === undefined ? 'a failure of the simulator' : 'a Go node';
  if (target !== undefined) throw new UsageError(`a target does not apply to ${subject}`);
  if (node === undefined) {
    requireOnly(command, simulatorFlags, subject);
    process.exitCode = await replaySimulation(plan, flags);
  } else {
    requireOnly(command, { ...goNodeFlags, '--env': {}, '--out': {}, '--json': {} }, subject);
    process.exitCode = await simulateNode(node, { ...flags, plan, from: 1, shrinkSeconds: 0 });
  }
}

/** Only looks for the format, so that the reader of that format can explain a damaged file. */
function isSimulatorFailure(path: string): boolean {
  if (!existsSync(path)) throw new UsageError(`${path}: no such file`);
  const text = orUsageError(path, () => readText(path));
  if (text.includes('"format"')) return /"format"\s*:\s*"crucible-failure"/.test(text);
  throw new UsageError(`${path} is not a plan or a replay.json. A Go node's plan needs --node`);
}

/** Returns exit code 1 if the violation recurs, and 0 if the plan now passes. */
async function replaySimulation(path: string, flags: ReplayFlags): Promise<number> {
  const failure = loadFailure(path);
  const outcome = simulate(failure.plan, { judge: judgeHistory, recordsMax: 50_000 });
  const print = (text: string): boolean => process.stdout.write(`${text}\n`);
  if (flags.log === true) print(renderRunLog(failure.plan, outcome, flags.lines));
  if (flags.step === true) await stepThrough(failure.plan, outcome);
  const { violation, hash } = outcome;
  const cleanExitCode = outcome.verdict === 'ok' ? exitCodes.ok : exitCodes.undecided;
  if (flags.json === true) {
    print(JSON.stringify({ verdict: outcome.verdict, violation, hash }));
    return violation === undefined ? cleanExitCode : exitCodes.violated;
  }
  if (violation === undefined) {
    print(
      `the plan of ${path} no longer violates ${failure.violation.invariant}: ` +
        `${outcome.verdict}${outcome.reason === undefined ? '' : `, ${outcome.reason}`}`,
    );
    return cleanExitCode;
  }
  print(describeFailure({ ...failure, violation, hash, events: outcome.events }));
  if (flags.probability === true) {
    print(describeProbability(bugProbability(failure.plan, violation)));
  }
  print(
    hash === failure.hash
      ? `identical to the recorded run (${hash})`
      : `differs from the recorded run: ${hash}, not ${failure.hash}; the code has changed since`,
  );
  return exitCodes.violated;
}

/** Runs the interactive `--step` mode. It prints prompts only on a terminal, not into a pipe. */
async function stepThrough(plan: SimPlan, outcome: SimOutcome): Promise<void> {
  const stepper = new StepThrough(outcome.records(), plan.members + (plan.spares ?? 0));
  const isTerminal = process.stdin.isTTY;
  const prompt = (): void => {
    if (isTerminal) process.stderr.write('step> ');
  };
  if (isTerminal) process.stderr.write(`${STEP_HELP}\n`);
  prompt();
  for await (const line of createInterface({ input: process.stdin, signal: outputClosed })) {
    const text = stepper.command(line);
    if (text === undefined) return;
    process.stdout.write(`${text}\n`);
    prompt();
  }
}
