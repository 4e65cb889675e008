/** Finds nightly runs that have no verdict, so that incomplete results do not look like a pass. */
import { hasNoVerdict, type MissingRun } from '../runReport';
import { missingShards, missingRun } from '../shards';
import type { StoredRun } from './storedRuns';

/** The start of a reason names the cause; the logs of all members may follow it. */
const REASON_LINES_MAX = 3;
const REASON_LENGTH_MAX = 400;

function runsWithoutVerdict(runs: readonly StoredRun[]): readonly StoredRun[] {
  return runs.filter(
    (run) =>
      run.missing === undefined &&
      hasNoVerdict(run.properties) &&
      !runs.some((other) => isSameWork(run, other) && !hasNoVerdict(other.properties)),
  );
}

/** Returns the distinct reasons for which runs ended without a verdict, one line each. */
export function missingReasonsIn(runs: readonly StoredRun[]): readonly string[] {
  const reasons = runsWithoutVerdict(runs).flatMap(({ properties }) => {
    const reason = properties.find((check) => check.verdict === 'unknown' && check.reason)?.reason;
    return reason?.split('\n', REASON_LINES_MAX).join(' ').slice(0, REASON_LENGTH_MAX) ?? [];
  });
  return [...new Set(reasons)];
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
function isSameWork(a: StoredRun, b: StoredRun): boolean {
  return a.label === b.label && a.title === b.title && a.shard?.index === b.shard?.index;
}
