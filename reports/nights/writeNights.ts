/** Writes the nightly report for the runs in a folder: HTML, Markdown, and a chat message. */
import { mkdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';

import type { Verdict } from '../result/runReport';
import { writeAtomically } from '../../src/base/runtime/writeAtomically';
import { withMovableFolder } from '../write/html/findingDetails';
import { writeNightsPage } from './nightsPage';
import { writeNightsSummary } from './nightsSummary';
import { withTrendChecks } from './backupTrend';
import { messageOf } from './message';
import { nightsOf } from './nights';
import { nightHeadline, nightVerdict } from './headline';
import { storedRuns, type StoredRun } from '../result/storedRuns';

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

/** Writes the nightly report. Returns undefined if the folder contains no runs. */
export function writeNights(
  folder: string,
  options: NightsOptions = {},
): NightsDocuments | undefined {
  const { out = folder, mark = (run) => run, isOnlyNew = false, isPartial = false } = options;
  const stored = storedRuns(folder);
  const runs = withTrendChecks(stored.runs, mark);
  if (runs.length === 0) return undefined;
  const all = { ...nightsOf(runs, stored.unreadable), isPartial };
  const directory = resolve(out);
  mkdirSync(directory, { recursive: true });
  const steps = relative(directory, resolve(folder)).split(sep);
  // A page outside the folder is meant to be published, and the runs are private.
  const base = steps[0] === '..' ? undefined : steps.join('/');
  const paths = {
    'index.html': join(directory, 'index.html'),
    'summary.md': join(directory, 'summary.md'),
  };
  const page = writeNightsPage(all, runs, base, isOnlyNew);
  writeAtomically(paths['index.html'], withMovableFolder(page, directory));
  writeAtomically(paths['summary.md'], writeNightsSummary(all));
  return {
    paths,
    verdict: nightVerdict(all, false),
    newVerdict: nightVerdict(all, true),
    sentence: nightHeadline(all).sentence,
    message: messageOf(all, options.acceptCommand),
  };
}
