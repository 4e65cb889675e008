/**
 * `crucible check HISTORY...`: checks recorded histories, including those of other tools.
 *
 * The format and model are detected from the content. A history that exceeds the budget or has no
 * operations is `unknown`, because neither shows that the store is correct.
 */

import type { Command } from 'commander';
import { registeredModels } from '../../../models';
import { escapeTerminal, escapeTerminalLines } from '../../base/helpers/escapes';
import { historyFormats, writableFormats } from '../../history';
import { outputClosed } from '../../base/runtime/command/brokenPipe';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import {
  checkInput,
  printWrapped,
  processIo,
  type CheckCommandOptions,
  type CheckIo,
  type InputResult,
} from '../check/checkInput';
import { checkInChild, mayExhaustHeap } from '../check/childCheck';
import { joinNote } from '../check/clientFiles';
import { BUDGET_MS_DEFAULT } from '../check/judgeHistory';
import { resolveOptions, type ResolvedOptions } from '../check/resolveOptions';
import { examples, nameList, runExitCodes } from '../help/layout';
import { UsageError } from '../../base/runtime/command/usageError';
import { ModelFileError } from '../../threads/modelModule';
import { bytesIn, duration } from '../units';
import { MIB } from '../../base/helpers/sizes';
import { anyPositive, atMost, countFromZero } from '../numbers';
import { type Flags, newCommand, type OptionsOf } from '../flags';

export type { CheckCommandOptions, CheckIo };

/** The exit codes of single inputs, by precedence: a violation outweighs an unreadable file. */
const exitPrecedence: readonly number[] = [
  exitCodes.violated,
  exitCodes.internal,
  exitCodes.usage,
  exitCodes.undecided,
];

/**
 * Checks all files, continuing after an unusable one, and returns the exit code. With `mayFork`,
 * large inputs are checked in a child process, which writes to the real standard output.
 */
export async function runCheck(
  files: readonly string[],
  options: CheckCommandOptions,
  io: CheckIo,
  mayFork = false,
): Promise<number> {
  let resolved: ResolvedOptions;
  try {
    resolved = await resolveOptions(files, options);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof ModelFileError)) throw error;
    io.err(`error: ${escapeTerminalLines(error.message)}\n`);
    return exitCodes.usage;
  }
  const results: InputResult[] = [];
  for (const paths of options.join === true ? [files] : files.map((file) => [file])) {
    if (outputClosed.aborted) break;
    const result = await (mayFork && mayExhaustHeap(paths)
      ? checkInChild(paths, options, io)
      : checkInput(paths, resolved, options, io));
    if (result.code === exitCodes.interrupted || result.code === exitCodes.brokenPipe)
      return result.code;
    results.push(result);
  }
  const note = joinNote(results.flatMap(({ extent }) => extent ?? []));
  if (note !== undefined && options.json === true) io.err(`note: ${escapeTerminal(note)}\n`);
  else if (note !== undefined) printWrapped(`note: ${note}`, io);
  return exitPrecedence.find((code) => results.some((one) => one.code === code)) ?? exitCodes.ok;
}

const helpSections = [
  nameList(
    'Models:',
    registeredModels.map(({ name, summary }) => [name, summary]),
  ),
  examples(
    ['The histories of the latest run', 'crucible check reports/runs/latest'],
    ['A Jepsen history, with a timeline', 'crucible check history.edn --html timeline.html'],
    ['Your own field names', 'crucible check mine.jsonl --fields value=data,answer=seen'],
  ),
  runExitCodes,
];

const optionGroups = {
  'Common options': '--model --format --fields --initial --join --html --json',
  'Reading and converting': '--missing --independent --no-independent --convert --out',
  Limits: '--budget-ms --memory-mib --nodes-max --threads',
};

const THREADS_MAX = 64;

const flags = {
  '-m, --model <name>':
    'name of a built-in model, or a file that exports a model (default: detect)',
  '--format <name>': `one of ${historyFormats.join(', ')} (default: detect)`,
  '--fields <names>': 'field names in the file, such as value=data,key=name,answer=seen',
  '--missing <text>': 'the result of a read that means "not found" (default: detect)',
  '--join': 'check all files as one history, such as one file per client',
  '--initial <value>':
    'initial state, as inline JSON or a file; an object gives the value of each key',
  '--independent': 'read values as Jepsen [key value] pairs (default: detect)',
  '--no-independent': 'do not read values as [key value] pairs',
  '--html <file>': 'write an HTML timeline with any counterexamples',
  '--convert <format>': `convert the history to one of ${writableFormats.join(', ')}`,
  '--out <path>': 'output path for --convert',
  '--json': 'print one line of JSON per history',
  '--budget-ms <time>': {
    help: 'time limit per history',
    parse: duration('milliseconds', { max: Number.MAX_VALUE }),
    default: BUDGET_MS_DEFAULT,
    defaultText: `${BUDGET_MS_DEFAULT / 1_000}s`,
  },
  '--memory-mib <size>': {
    help: 'memory limit of the search (default: 512MiB)',
    parse: (text: string) => bytesIn(text) / MIB || anyPositive(text),
  },
  '--nodes-max <n>': {
    help: 'maximum number of search states to visit (default: 20 million)',
    parse: (text: string) => Math.round(anyPositive(text)),
  },
  '--threads <n>': {
    help: 'worker threads; 0 for none (default: one per CPU, at most 8)',
    parse: atMost(THREADS_MAX, countFromZero),
  },
} satisfies Flags;

export function checkCommand(): Command {
  return newCommand('check', flags, helpSections, optionGroups)
    .argument('<history...>', 'history files, run directories, or - for standard input')
    .action(async (files: readonly string[], { memoryMib, ...rest }: OptionsOf<typeof flags>) => {
      const options = { ...rest, ...(memoryMib && { bytesMax: Math.round(memoryMib * MIB) }) };
      process.exitCode = await runCheck(files, options, processIo(options, process.stderr), true);
    });
}
