/**
 * The order in which a nightly job has made the runs in its folder. Their names and start times
 * come from the clock, and one night with a wrong clock would otherwise stay the newest.
 *
 * Invariant: each night records all runs of the folder, so a run that is not recorded came later.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { writeAtomically } from '../../src/base/runtime/writeAtomically';

export const ORDER_FILE = 'run-order.json';

/** Each list has directories of runs, oldest first. */
export interface RunOrder {
  readonly recorded: readonly string[];
  readonly later: readonly string[];
  /** Whether the record cannot be read, so that the clock gives the order. */
  readonly isDamaged: boolean;
}

/** The folders of older versions have no record. Returns undefined for a damaged one. */
function recordIn(root: string): readonly string[] | undefined {
  const file = join(root, ORDER_FILE);
  if (!existsSync(file)) return [];
  try {
    const { runs } = JSON.parse(readFileSync(file, 'utf8')) as { runs: unknown };
    return Array.isArray(runs) ? (runs as string[]) : undefined;
  } catch {
    return undefined;
  }
}

export function inRecordedOrder(root: string, directories: readonly string[]): RunOrder {
  const record = recordIn(root);
  const rest = new Set(directories);
  const recorded = (record ?? []).filter((path) => rest.delete(path));
  // Paths start with a timestamp.
  return { recorded, later: [...rest].sort(), isDamaged: record === undefined };
}

export function recordOrder(root: string, runs: readonly string[]): void {
  writeAtomically(join(root, ORDER_FILE), `${JSON.stringify({ runs }, undefined, 2)}\n`);
}
