/** Shared by the commands that test a cluster: seeds, output and exit codes. */
import { join, relative, resolve } from 'node:path';
import { InvalidArgumentError, Option, type Command } from 'commander';
import {
  causeRecord,
  createRunDirectory,
  diagnose,
  overallVerdict,
  renderDiagnosis,
  renderRows,
  RunDirectoryError,
  upgradeAdviceFor,
  type RunReport,
  type Verdict,
} from '../../reports';
import { pastable } from '../../reports/invocation';
import type { NotifyOptions } from './notify';
import { exitCodes } from '../runtime/command/exitCodes';
import { addKnownOptions, type KnownFile } from './knownOptions';
import { UsageError } from '../runtime/command/usageError';
import { shellWord } from '../basics/shell';
import { columnsOf, fitLines } from '../basics/wrap';

/** Options of the commands whose result is a stored run. */
export interface RunFlags extends NotifyOptions {
  readonly seed?: string;
  readonly out: string;
  readonly json?: boolean;
  readonly rows?: boolean;
  readonly known?: KnownFile;
}

export function addRunOptions(command: Command): Command {
  command
    .option('--seed <text>', 'seed of all random choices, to repeat a run (default: random)')
    .option('--out <dir>', 'directory of stored runs', 'reports/runs');
  addKnownOptions(command).option(
    '--on-finish <command>',
    'shell command to run at the end, for up to 60 s, with the result in CRUCIBLE_* variables',
  );
  return addNotifyOptions(command)
    .addOption(rowsOption())
    .option('--json', 'print the result as one JSON object');
}

export function addChatOptions(command: Command): Command {
  return command
    .option('--webhook <url>', 'post the result to a Slack-compatible webhook', parseHttpUrl)
    .option(
      '--report-url <url>',
      'URL of the report, to include in notifications (default: the CI job)',
      parseHttpUrl,
    );
}

export function addNotifyOptions(command: Command): Command {
  return addChatOptions(command)
    .option('--metrics-file <file>', 'write Prometheus metrics to this *.prom file', metricsFile)
    .addOption(nameOption());
}

export function nameOption(): Option {
  const help = 'name of the cluster in reports, messages and metrics';
  return new Option('--name <name>', help).argParser((text) => {
    if (/^[\w.-]{1,63}$/.test(text)) return text;
    throw new InvalidArgumentError(
      'It must be 1 to 63 letters, digits, dots, dashes or underscores.',
    );
  });
}

export function rowsOption(): Option {
  return new Option(
    '--rows',
    'print every check, the reasons for skips, and every finding in full',
  );
}

/** `--all` as an alias of `--rows`. Not for `chaos`, where `--all` selects the scenarios. */
export function allRowsOption(): Option {
  return new Option('--all', 'the same as --rows').implies({ rows: true });
}

function parseHttpUrl(text: string): string {
  if (/^https?:/i.test(text) && URL.canParse(text)) return text;
  throw new InvalidArgumentError('It must be a URL such as https://hooks.example.com/x.');
}

/** Parses `--metrics-file`. A name without `.prom` only warns: another program may read it. */
function metricsFile(file: string): string {
  if (!file.endsWith('.prom')) {
    const warning = "Prometheus' textfile collector only reads *.prom files";
    process.stderr.write(
      fitLines(`--metrics-file ${file}: ${warning}\n`, columnsOf(process.stderr)),
    );
  }
  return file;
}

/** Returns a random seed of up to 48 bits, which is short enough to type. */
export function drawSeed(): string {
  return Array.from({ length: 4 }, () => Math.floor(Math.random() * 4096).toString(16)).join('');
}

/** Creates the directory of a new run. Throws a `UsageError` if that is not possible. */
export function makeRunDirectory(root: string, startedAt: Date): string {
  try {
    return createRunDirectory(root, startedAt);
  } catch (error) {
    if (error instanceof RunDirectoryError) throw new UsageError(error.message);
    throw error;
  }
}

/** Prints the result and sets the exit code. */
export function finishRun(
  report: RunReport,
  directory: string,
  { json = false, rows = false }: RunFlags,
  interrupted: boolean,
): void {
  // A blank line separates the result from the progress lines above it.
  if (!json) process.stderr.write('\n');
  process.stdout.write(json ? asJson(report, directory) : renderText(report, directory, rows));
  setExitCode(overallVerdict(report.properties), interrupted);
}

export function setExitCode(verdict: Verdict, interrupted: boolean): void {
  if (verdict === 'fail') process.exitCode = exitCodes.violated;
  else if (interrupted) process.exitCode = exitCodes.interrupted;
  else if (verdict !== 'ok') process.exitCode = exitCodes.undecided;
}

/** Renders the findings; with `--rows`, in full and preceded by the table of all checks. */
export function renderText(report: RunReport, directory: string, hasRows: boolean): string {
  const colours = process.stdout.isTTY && process.env['NO_COLOR'] === undefined;
  const screen = { colours, columns: columnsOf(process.stdout) };
  const path = shortPath(directory);
  const text = hasRows
    ? `${renderRows(report, screen)}\n${renderDiagnosis(report, { ...screen, isFull: true })}`
    : renderDiagnosis(report, {
        ...screen,
        rowsCommand: pastable(`crucible report ${shellWord(path)} --rows`),
      });
  return `${text}report: ${join(path, 'index.html')}\n`;
}

/** Returns a relative path inside the working directory, and an absolute one outside it. */
function shortPath(directory: string): string {
  const path = relative(process.cwd(), directory) || '.';
  return path.startsWith('..') ? resolve(directory) : path;
}

function asJson(report: RunReport, directory: string): string {
  const { title, startedAt, seconds, command, target, seed, properties, faults, notes } = report;
  const verdict = overallVerdict(properties);
  const result = { title, verdict, directory, startedAt, seconds, command, target, seed };
  const rootCauses = diagnose(report);
  const [causes, upgrades] = [rootCauses.map(causeRecord), upgradeAdviceFor(rootCauses, target)];
  return `${JSON.stringify({ ...result, properties, faults, notes, causes, upgrades })}\n`;
}
