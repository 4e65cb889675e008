/** Shared by the commands that test a cluster: seeds, output and exit codes. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import {
  causeRecord,
  diagnose,
  overallVerdict,
  renderDiagnosis,
  renderRows,
  upgradeAdviceFor,
  type RunReport,
} from '../../reports';
import { adviceLines, nextCommandLines } from '../../reports/write/nextCommands';
import type { CliInvocation } from '../../reports/result/invocation';
import { notifyFlags } from './notify';
import { exitCodeOf } from '../base/runtime/command/exitCodes';
import { knownFlags } from './knownOptions';
import { earlierDefects } from './knownPlans';
import { sum } from '../base/helpers/lists';
import { columnsOf } from '../base/helpers/wrap';
import { jsonFlag, type Flags, type OptionsOf } from './flags';
import type { Task } from '../base/runtime/command/interrupt';
import type { FinishedRun } from './runWithReport';

/** A terminal has 24 lines by default, and the shell's prompt needs one. */
const ENDING_LINES_MAX = 23;

/** The flags of the commands whose result is a stored run. */
export const runFlags = {
  '--seed <text>': 'seed of all random choices, to repeat a run (default: random)',
  '--out <dir>': { help: 'directory of stored runs', default: 'reports/runs' },
  '--on-finish <command>':
    'shell command to run at the end, for up to 60 s, with the result in CRUCIBLE_* variables',
  '--rows': 'print every check, the reasons for skips, and every finding in full',
  ...knownFlags,
  ...notifyFlags,
  ...jsonFlag,
} satisfies Flags;

export type RunOptions = OptionsOf<typeof runFlags> & {
  readonly minutes?: number | undefined;
  readonly earlier?: string;
};

/** `--rows` with its alias. Not for `chaos`, where `--all` selects the scenarios. */
export const rowsFlags = {
  '--rows': runFlags['--rows'],
  '--all': { implies: { rows: true } },
} satisfies Flags;

/** Returns a random seed of up to 48 bits, which is short enough to type. */
function drawSeed(): string {
  return Array.from({ length: 4 }, () => Math.floor(Math.random() * 4096).toString(16)).join('');
}

/** Returns the part of a run's plan that is the same for all commands. */
export function planOf(options: RunOptions, invocation: CliInvocation, { progress, signal }: Task) {
  const { seed = drawSeed(), out: runsDirectory, known, minutes } = options;
  const limits = { signal, deadlineSeconds: minutes && minutes * 60 };
  const earlier = earlierDefects(options);
  return {
    invocation,
    seed,
    runsDirectory,
    known,
    earlier,
    announcements: options,
    progress,
    ...limits,
  };
}

/** Prints the result and sets the exit code. */
export function finishRun(
  { report, directory }: FinishedRun,
  options: RunOptions,
  task: Task,
): void {
  const { json = false } = options;
  task.progress.clear();
  // A blank line separates the result from the progress lines above it.
  if (!json) process.stderr.write('\n');
  process.stdout.write(json ? asJson(report, directory) : renderText(report, directory, options));
  process.exitCode = exitCodeOf(overallVerdict(report.properties), task.signal.aborted);
}

/** Renders the findings; with `--rows`, in full and preceded by the table of all checks. */
export function renderText(
  report: RunReport,
  directory: string,
  { rows, known }: Pick<RunOptions, 'rows' | 'known'>,
): string {
  const colours = process.stdout.isTTY && process.env['NO_COLOR'] === undefined;
  const columns = columnsOf(process.stdout);
  const screen = { colours, columns, isFull: rows === true };
  const path = shortPath(directory);
  const files = { directory: shortPath(asLatest(directory)), known };
  const next = [...(rows ? [] : nextCommandLines(report, files)), ...adviceLines(report)];
  const footer = [
    ...(next.length === 0 ? [] : ['', ...next]),
    `report: ${join(path, 'index.html')}`,
  ];
  // The terminal wraps a long command. A comparison lists its changes too, so it may need more.
  const footerHeight = sum(footer.map((line) => Math.ceil(line.length / columns) || 1));
  const linesMax = rows || report.baseline ? Infinity : ENDING_LINES_MAX - footerHeight;
  const text = [
    rows ? `${renderRows(report, screen)}\n` : '',
    renderDiagnosis(report, { ...screen, linesMax }),
    `${footer.join('\n')}\n`,
  ];
  // Findings hold absolute paths, so that programs can use them from any directory.
  return text.join('').replaceAll(resolve(directory) + sep, () => path + sep);
}

/** Returns the link `latest` beside a run, unless that leads to another run. */
function asLatest(directory: string): string {
  const latest = join(dirname(directory), 'latest');
  const isLatest = existsSync(latest) && realpathSync(latest) === realpathSync(directory);
  return isLatest ? latest : directory;
}

/** Returns a relative path inside the working directory, and an absolute one outside it. */
function shortPath(directory: string): string {
  const path = relative(process.cwd(), directory) || '.';
  return path.startsWith('..') ? resolve(directory) : path;
}

function asJson(report: RunReport, directory: string): string {
  const { title, startedAt, seconds, command, target, seed, properties, faults, notes } = report;
  const { replays, baseline, reach, api, drill, backup } = report;
  const verdict = overallVerdict(properties);
  const result = { title, verdict, directory, startedAt, seconds, command, target, seed };
  const rootCauses = diagnose(report);
  const [causes, upgrades] = [rootCauses.map(causeRecord), upgradeAdviceFor(rootCauses, target)];
  const details = { properties, faults, notes, causes, upgrades, replays, baseline, reach, api };
  return `${JSON.stringify({ ...result, ...details, drill, backup })}\n`;
}
