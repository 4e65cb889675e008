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
import { sum } from '../../src/base/helpers/lists';

export interface StoredRun extends Omit<RunReport, 'histories' | 'series'> {
  /** The run's directory relative to the folder of all runs, with `/` as the separator. */
  readonly path: string;
  /** A short description of the run's target. */
  readonly label: string;
  readonly operations: number;
  readonly memoryMiB: number;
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
function runDirectories(root: string, subfolder = '', depth = 0): readonly string[] {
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
    if (!Array.isArray(run.faults)) return 'damaged';
    return { ...run, path, operations, memoryMiB: peakMemoryMiB(series) };
  } catch {
    return 'damaged';
  }
}

/** Loads the runs stored in a folder and its subfolders. */
export function storedRuns(root: string): StoredRuns {
  // Paths start with a timestamp, so sorting by name selects the newest runs.
  const directories = [...runDirectories(root)].sort().reverse().slice(0, RUNS_MAX);
  const runs: Omit<StoredRun, 'label'>[] = [];
  const unreadable: UnreadableRun[] = [];
  for (const path of directories) {
    const run = readStored(root, path);
    if (run === 'damaged') unreadable.push({ path, writtenAt: timeOf(root, path) });
    else if (run !== undefined) runs.push(run);
  }
  runs.sort((a, b) => (a.startedAt < b.startedAt ? 1 : a.startedAt > b.startedAt ? -1 : 0));
  const labels = targetLabels(runs);
  return { runs: runs.map((run, i) => ({ ...run, label: labels[i]! })), unreadable };
}
