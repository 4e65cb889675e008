/** Finds nightly runs that have no verdict, so that incomplete results do not look like a pass. */
import { hasNoVerdict, type MissingRun } from '../result/runReport';
import { missingShards, missingRun } from '../result/shards';
import type { StoredRun } from '../result/storedRuns';

function runsWithoutVerdict(runs: readonly StoredRun[]): readonly StoredRun[] {
  return runs.filter(
    (run) =>
      run.missing === undefined &&
      hasNoVerdict(run.properties) &&
      !runs.some((other) => isSameWork(run, other) && !hasNoVerdict(other.properties)),
  );
}

/** Returns the runs that ended without a verdict, and the shards that never ran. */
export function missingRunsIn(runs: readonly StoredRun[]): readonly MissingRun[] {
  return [
    ...missingShards(runs),
    ...runs.flatMap(({ missing = [] }) => missing),
    ...runsWithoutVerdict(runs).map((run) => missingRun(run, run.title)),
  ];
}

/** Whether the runs did the same work, so that one is a retry of the other. */
export function isSameWork(a: StoredRun, b: StoredRun): boolean {
  return a.label === b.label && a.title === b.title && a.shard?.index === b.shard?.index;
}
