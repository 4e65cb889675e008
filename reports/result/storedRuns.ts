/**
 * Loads the runs in a folder, without their histories, for the nightly report.
 *
 * A run is a directory with a result.json. Runs may be nested in subfolders, such as one per
 * machine; a run's own directory is not searched for further runs.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { targetLabels } from './checkNames';
import { type StoredResult, reportIn } from './resultFile';
import { type RunReport, peakMemoryMiB } from './runReport';
import { inRecordedOrder } from './runOrder';
import { partition, sum } from '../../src/base/helpers/lists';

export interface StoredRun extends Omit<RunReport, 'histories' | 'series'> {
  /** The run's directory relative to the folder of all runs, with `/` as the separator. */
  readonly path: string;
  /** A short description of the run's target. */
  readonly label: string;
  readonly operations: number;
  readonly memoryMiB: number;
  /** Set by the night that has just made this run. It is not stored. */
  readonly isTonight?: true;
}

/** A directory whose result.json is corrupt or has another format version. */
export interface UnreadableRun {
  readonly path: string;
  /** Best estimate of when the result was written, in ISO 8601. */
  readonly writtenAt: string;
}

export interface StoredRuns {
  /** The readable runs, newest first. */
  readonly runs: readonly StoredRun[];
  readonly unreadable: readonly UnreadableRun[];
}

/** Only this many of the newest runs are read; older runs stay on disk. */
const RUNS_MAX = 500;
/** How many directory levels are searched for runs; enough for `<date>/<machine>/<run>`. */
const DEPTH_MAX = 3;

/** Finds the directories that contain a result. Skips `latest`, which is a link to one of them. */
export function runDirectories(root: string, subfolder = '', depth = 0): readonly string[] {
  const entries = readdirSync(join(root, subfolder), { withFileTypes: true });
  return entries
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
    .flatMap(({ name }) => {
      const path = subfolder === '' ? name : `${subfolder}/${name}`;
      if (existsSync(join(root, path, 'result.json'))) return [path];
      return depth + 1 < DEPTH_MAX ? runDirectories(root, path, depth + 1) : [];
    });
}

/** Returns when a run was written. Prefers the directory name, since copying changes file times. */
function timeOf(root: string, path: string): string {
  const [, day, clock] = /(\d{4}-\d\d-\d\d)(?:T(\d\d-\d\d-\d\d))?/.exec(path) ?? [];
  if (day !== undefined) return `${day}T${clock?.replaceAll('-', ':') ?? '23:59:59'}.999Z`;
  return statSync(join(root, path, 'result.json')).mtime.toISOString();
}

/** Reads a run's result.json. Returns `damaged` if unreadable, undefined if it is not ours. */
function readStored(root: string, path: string): Omit<StoredRun, 'label'> | 'damaged' | undefined {
  try {
    const text = readFileSync(join(root, path, 'result.json'), 'utf8');
    const stored = JSON.parse(text) as StoredResult;
    if (typeof stored?.formatVersion !== 'number') return undefined;
    const { series, histories, ...run } = reportIn(stored);
    const operations = sum(histories.map((history) => history.operations));
    if (!Array.isArray(run.faults) || typeof run.target.name !== 'string') return 'damaged';
    return { ...run, path, operations, memoryMiB: peakMemoryMiB(series) };
  } catch {
    return 'damaged';
  }
}

/** Labels runs that were not labelled together. `runs` begins with the newest. */
export function labelled(runs: readonly Omit<StoredRun, 'label'>[]): readonly StoredRun[] {
  const labels = targetLabels(runs);
  return runs.map((run, i) => ({ ...run, label: labels[i]! }));
}

/** Reads the runs in these directories, in the order given. */
export function readRuns(root: string, directories: readonly string[]): StoredRuns {
  const runs: Omit<StoredRun, 'label'>[] = [];
  const unreadable: UnreadableRun[] = [];
  for (const path of directories) {
    const run = readStored(root, path);
    if (run === 'damaged') unreadable.push({ path, writtenAt: timeOf(root, path) });
    else if (run !== undefined) runs.push(run);
  }
  return { runs: labelled(runs), unreadable };
}

/** Loads the runs stored in a folder and its subfolders. */
export function storedRuns(root: string): StoredRuns {
  const { recorded, later } = inRecordedOrder(root, runDirectories(root));
  const { runs, unreadable } = readRuns(root, [...recorded, ...later].slice(-RUNS_MAX).reverse());
  const [ofLater, ofRecorded] = partition(runs, ({ path }) => later.includes(path));
  const byStart = ofLater.toSorted((a, b) =>
    a.startedAt < b.startedAt ? 1 : a.startedAt > b.startedAt ? -1 : 0,
  );
  return { runs: labelled([...byStart, ...ofRecorded]), unreadable };
}
