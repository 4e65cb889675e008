/** Writes the nightly report for the runs in a folder: HTML, Markdown, and a chat message. */
import { mkdirSync } from 'node:fs';
import { relative, resolve, sep } from 'node:path';

import type { Verdict } from '../result/runReport';
import { writeAtomically } from '../../src/base/runtime/writeAtomically';
import { withMovableFolder } from '../write/html/findingDetails';
import { writeNightsPage } from './nightsPage';
import { writeNightsSummary } from './nightsSummary';
import { withTrendChecks } from './backupTrend';
import { messageOf } from './message';
import { nightsOf, type Nights } from './nights';
import { nightHeadline, nightVerdict } from './headline';
import { storedRuns, type StoredRun, type StoredRuns } from '../result/storedRuns';

export interface NightsDocuments {
  /** The absolute path of each written file, by file name. */
  readonly paths: Readonly<Record<'index.html' | 'summary.md', string>>;
  /** Verdict of the latest nightly run; at best inconclusive if a store or shard is missing. */
  readonly verdict: Verdict;
  /** Verdict of the latest nightly run, ignoring the findings that earlier nights had. */
  readonly newVerdict: Verdict;
  readonly sentence: string;
  /** The chat message: the headline, the new findings, and further details. */
  readonly message: string;
}

export interface NightsOptions {
  /** The output directory. Default: the folder of the runs. */
  readonly out?: string;
  /** Transforms each run before it is shown, e.g. to mark known failures. */
  readonly mark?: (run: StoredRun) => StoredRun;
  /** Whether the job passes in spite of the findings of earlier nights. Default false. */
  readonly isOnlyNew?: boolean | undefined;
  /** Whether the last night has left out some targets on purpose. Default false. */
  readonly isPartial?: boolean;
  /** The command that accepts the findings, for the message. Default none. */
  readonly acceptCommand?: string;
}

/** The nights of a folder, and its runs with all their checks, newest first. */
export interface JudgedNights extends Nights {
  readonly runs: readonly StoredRun[];
}

/** Reads and writes no file, so that a night has a verdict and a message on a full disk too. */
export function judgeNights(stored: StoredRuns, options: NightsOptions): JudgedNights {
  const { mark = (run) => run, isPartial = false } = options;
  const runs = withTrendChecks(stored.runs, mark);
  return { ...nightsOf(runs, stored.unreadable), isPartial, runs };
}

export function writeNightsFiles(
  all: JudgedNights,
  folder: string,
  { out = folder, isOnlyNew = false }: NightsOptions,
): NightsDocuments['paths'] {
  const directory = resolve(out);
  mkdirSync(directory, { recursive: true });
  const steps = relative(directory, resolve(folder)).split(sep);
  // A page outside the folder is meant to be published, and the runs are private.
  const base = steps[0] === '..' ? undefined : steps.join('/');
  const paths = nightsPathsIn(out);
  const page = writeNightsPage(all, all.runs, base, isOnlyNew);
  writeAtomically(paths['index.html'], withMovableFolder(page, directory));
  writeAtomically(paths['summary.md'], writeNightsSummary(all));
  return paths;
}

export function nightsPathsIn(out: string): NightsDocuments['paths'] {
  return { 'index.html': resolve(out, 'index.html'), 'summary.md': resolve(out, 'summary.md') };
}

/** Writes the nightly report. Returns undefined if the folder contains no runs. */
export function writeNights(
  folder: string,
  options: NightsOptions = {},
): NightsDocuments | undefined {
  const all = judgeNights(storedRuns(folder), options);
  if (all.runs.length === 0) return undefined;
  return {
    paths: writeNightsFiles(all, folder, options),
    verdict: nightVerdict(all, false),
    newVerdict: nightVerdict(all, true),
    sentence: nightHeadline(all).sentence,
    message: messageOf(all, options.acceptCommand),
  };
}
