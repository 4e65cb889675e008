/** `crucible replay`: reruns a stored simulator failure, and checks that the run is identical. */
import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { simulate, type SimOutcome, type SimPlan } from '../../simulator';
import { exitCodes } from '../../runtime/command/exitCodes';
import { positiveInteger } from '../numbers';
import { outputClosed } from '../../runtime/command/brokenPipe';
import { renderRunLog, describeFailure, loadFailure } from '../../simulator/sweep/failure';
import { bugProbability, describeProbability } from '../../simulator/sweep/bugProbability';
import { judgeHistory } from '../../simulator/sweep/judge';
import { STEP_HELP, StepThrough } from '../../simulator/sweep/stepThrough';
import { type Flags, type OptionsOf, newCommand } from '../flags';

const replayFlags = {
  '--log': 'print the event log',
  '--step': 'step through the events, showing the state of each member',
  '--probability': 'estimate when the failure became inevitable, by rerunning with other seeds',
  '--lines <n>': {
    help: 'number of final log lines to show',
    parse: positiveInteger,
    default: 200,
  },
  '--json': {
    help: 'print the verdict and the violation as one JSON object',
    conflicts: ['log', 'step', 'probability'],
  },
} satisfies Flags;

type ReplayFlags = OptionsOf<typeof replayFlags>;

export function replayCommand(): Command {
  return newCommand('replay', replayFlags)
    .argument('<failure>', 'a replay.json that simulate or verify wrote')
    .action(async (path: string, flags: ReplayFlags) => {
      process.exitCode = await replay(path, flags);
    });
}

/** Replays a failure. Returns exit code 1 if the violation recurs, and 0 if it now passes. */
async function replay(path: string, flags: ReplayFlags): Promise<number> {
  const failure = loadFailure(path);
  const outcome = simulate(failure.plan, { judge: judgeHistory, recordsMax: 50_000 });
  const print = (text: string): void => void process.stdout.write(`${text}\n`);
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
  const prompt = (): void => void (isTerminal && process.stderr.write('step> '));
  if (isTerminal) process.stderr.write(`${STEP_HELP}\n`);
  prompt();
  for await (const line of createInterface({ input: process.stdin, signal: outputClosed })) {
    const text = stepper.command(line);
    if (text === undefined) return;
    process.stdout.write(`${text}\n`);
    prompt();
  }
}
