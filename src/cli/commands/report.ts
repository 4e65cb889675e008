/** `crucible report`: regenerates a run's report, merges runs, or writes the nightly report. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import {
  mergeRuns,
  overallVerdict,
  readRun,
  writeNights,
  writeReports,
  chatMessageOf,
  type RunReport,
} from '../../../reports';
import { isOfOwnData } from '../../../reports/result/drills';
import { groupByNight } from '../../../reports/nights/grouping';
import { storedRuns } from '../../../reports/result/storedRuns';
import { withoutFixed } from '../../../reports/verdict/known/storedPlans';
import { notify, chatFlags } from '../notify';
import { accept, decideWith, knownFlags, type KnownFile } from '../knownOptions';
import { renderText, rowsFlags } from '../runOutput';
import { UsageError } from '../../base/runtime/command/usageError';
import { knownOptionsOf, wrappedSummary } from '../nightsReport';
import { examples } from '../help/layout';
import { Mistake } from '../usage/mistake';
import { type Flags, type OptionsOf, newCommand } from '../flags';
import { exitCodeOf } from '../../base/runtime/command/exitCodes';

const flags = {
  ...chatFlags,
  ...knownFlags,
  ...rowsFlags,
  '--out <dir>': 'output directory; required to merge runs',
  '--exit-code': 'exit with the worst verdict: 1 failed, 2 inconclusive',
  '--only-new': 'with --exit-code and a folder of runs: count only new findings',
  '--show': 'print the findings, instead of the paths of the regenerated files',
  '--json': 'print the report paths as JSON',
} satisfies Flags;

type ReportOptions = OptionsOf<typeof flags>;

const LATEST_RUN = 'reports/runs/latest';

const examplesHelp = examples(
  ['The findings of the latest run', 'crucible report'],
  ['Every check of that run, and why any was skipped', 'crucible report --rows'],
  ['One report for several runs', 'crucible report --out merged shard-1 shard-2 shard-3'],
  ['The nightly report: new and earlier findings', 'crucible report reports/runs'],
);

export function reportCommand(): Command {
  const groups = {
    'Common options': '--show --rows --known --update-known --out --exit-code --only-new --json',
  };
  return newCommand('report', flags, [examplesHelp], groups)
    .argument('[runs...]', `runs, or a folder of runs (default: show ${LATEST_RUN})`)
    .action((runs: readonly string[], options: ReportOptions) =>
      runs.length > 0 ? reportRuns(runs, options) : showLatest(options),
    );
}

async function showLatest(options: ReportOptions): Promise<void> {
  if (!existsSync(LATEST_RUN))
    throw new Mistake(`there is no ${LATEST_RUN}; name the directory of a run`);
  await reportRuns([LATEST_RUN], { ...options, show: true });
}

async function reportRuns(runs: readonly string[], options: ReportOptions): Promise<void> {
  if (runs.length > 1 && options.out === undefined) {
    throw new UsageError(`merging ${runs.length} runs needs an output directory: use --out`);
  }
  if (runs.length === 1 && isFolderOfRuns(runs[0]!) && (await reportNights(runs[0]!, options)))
    return;
  const directory = resolve(options.out ?? runs[0]!);
  const storedReport = await read(runs, options.out === undefined ? undefined : directory);
  // Without the file, a stored run keeps the excuses that it had.
  const report = options.known ? decideWith(storedReport, options.known) : storedReport;
  const paths = writeReports(report, directory);
  print(paths, options, () => renderText(report, directory, options));
  await notify({ message: chatMessageOf(report) }, options);
  if (options.exitCode === true) process.exitCode = exitCodeOf(overallVerdict(report.properties));
}

function print(
  paths: Readonly<Record<string, string>>,
  { json, show, rows }: ReportOptions,
  diagnosis: () => string,
): void {
  if (json) process.stdout.write(`${JSON.stringify(paths)}\n`);
  else process.stdout.write(show || rows ? diagnosis() : `${Object.values(paths).join('\n')}\n`);
}

/** Whether the path is a folder of runs: a directory without a result.json of its own. */
function isFolderOfRuns(path: string): boolean {
  const exists = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  return exists && !existsSync(join(path, 'result.json'));
}

/** Writes the nightly report for a folder of runs. @returns false if it contains no runs. */
async function reportNights(folder: string, options: ReportOptions): Promise<boolean> {
  const known = options.known?.isUpdated ? acceptNights(folder, options.known) : options.known;
  const { out = folder, onlyNew: isOnlyNew } = options;
  const documents = writeNights(folder, { ...knownOptionsOf(folder, known), out, isOnlyNew });
  if (documents === undefined) return false;
  const { paths } = documents;
  print(paths, options, () => wrappedSummary(readFileSync(paths['summary.md'], 'utf8')));
  await notify({ message: documents.message }, options);
  const verdict = options.onlyNew === true ? documents.newVerdict : documents.verdict;
  if (options.exitCode === true) process.exitCode = exitCodeOf(verdict);
  return true;
}

/** Accepts the findings of all runs in a folder, except those that a later run showed fixed. */
function acceptNights(folder: string, known: KnownFile): KnownFile {
  const all = storedRuns(folder).runs;
  const replaced = groupByNight(all).flatMap((night) => night.replaced);
  // An entry for one problem of a backup or a live cluster would accept every later one.
  const current = all.filter((run) => !replaced.includes(run) && !isOfOwnData(run));
  const runs = withoutFixed(current).filter(({ isInterrupted }) => !isInterrupted);
  return runs.length === 0 ? { ...known, isUpdated: false } : accept(runs, known);
}

async function read(runs: readonly string[], out: string | undefined): Promise<RunReport> {
  try {
    return await (out === undefined ? readRun(resolve(runs[0]!)) : mergeRuns(runs, out));
  } catch (error) {
    throw new UsageError(`${runs.join(', ')}: ${(error as Error).message}`);
  }
}
