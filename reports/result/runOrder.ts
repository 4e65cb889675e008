/**
 * The order in which a nightly job has made the runs in its folder. Their names and start times
 * come from the clock, and one night with a wrong clock would otherwise stay the newest.
 *
 * Invariant: each night records all runs of the folder, so a run that is not recorded came later.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { writeAtomically } from '../../src/base/runtime/writeAtomically';

const FILE_NAME = 'run-order.json';

/** Each list has directories of runs, oldest first. */
export interface RunOrder {
  readonly recorded: readonly string[];
  readonly later: readonly string[];
}

/** Without a readable record, as in the folders of older versions, the clock gives the order. */
function recordIn(root: string): readonly string[] {
  try {
    const { runs } = JSON.parse(readFileSync(join(root, FILE_NAME), 'utf8')) as { runs: string[] };
    return [...new Set(runs)];
  } catch {
    return [];
  }
}

export function inRecordedOrder(root: string, directories: readonly string[]): RunOrder {
  const rest = new Set(directories);
  const recorded = recordIn(root).filter((path) => rest.delete(path));
  // Paths start with a timestamp.
  return { recorded, later: [...rest].sort() };
}

export function recordOrder(root: string, runs: readonly string[]): void {
  writeAtomically(join(root, FILE_NAME), `${JSON.stringify({ runs }, undefined, 2)}\n`);
}
